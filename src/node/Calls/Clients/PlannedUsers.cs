using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Access;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Calls;

/// <summary>The users of a node as they will be after some changes. The real users stay as they are.</summary>
public sealed class PlannedUsers
{
    private readonly UserTable _users;

    // Null for a deleted user.
    private readonly Dictionary<string, User?> _changed = [];

    internal PlannedUsers(UserTable users) => _users = users;

    /// <summary>Whether AUTH without a name can succeed.</summary>
    public bool HasDefaultPassword => Find(UserTable.DefaultName) is User { Rights.HasNoPassword: false };

    /// <summary>Adds a wrong password to ACL LOG.</summary>
    public static void LogFailure(ServingModule serving, Session session, string name) => ((Permissions)serving.AccessControl).Log
        .Add(SessionText.Of(session), Denial.Auth, CallOrigin.Multi, "AUTH"u8, Encoding.Latin1.GetBytes(name));

    public SessionUser? Find(string name) => _changed.TryGetValue(name, out User? user) ? user : _users.Find(name);

    /// <summary>The user with this name and password, if it is on; otherwise null.</summary>
    public SessionUser? Authenticate(string name, ReadOnlySpan<byte> password)
    {
        if (!_changed.TryGetValue(name, out User? user)) return _users.Authenticate(Encoding.Latin1.GetBytes(name), password);
        return user is { Rights.IsOn: true } && user.Rights.HasPassword(Sha256.Of(password)) ? user : null;
    }

    /// <summary>False if a rule is invalid.</summary>
    public bool TrySet(string name, IEnumerable<string> rules)
    {
        if (!UserTable.IsName(name) || _users.PlanFrom((User?)Find(name), rules, out _) is not { } rights) return false;
        _changed[name] = new User(name, rights);
        return true;
    }

    public void Delete(string name) => _changed[name] = null;
}
