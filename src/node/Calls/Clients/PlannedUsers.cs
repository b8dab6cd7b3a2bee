using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Access;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Calls;

/// <summary>The users of a node as they will be after some commands, whose arguments are Latin-1. The real users do not change.</summary>
public sealed class PlannedUsers
{
    private readonly UserTable _users;

    // Snapshots. A deleted user is like a new one: off, and without rights.
    private readonly Dictionary<string, User> _changed = [];

    internal PlannedUsers(UserTable users) => _users = users;

    public SessionUser Of(SessionUser user) => _changed.GetValueOrDefault(user.Name) ?? user;

    /// <summary>Plans ACL SETUSER.</summary>
    public void Set(string name, string[] rules)
    {
        if (UserTable.IsName(name) && _users.PlanFrom(RightsOf(name), rules, out _) is { } rights) Put(name, rights);
    }

    /// <summary>Plans ACL DELUSER.</summary>
    public void Delete(string[] names)
    {
        if (Array.IndexOf(names, UserTable.DefaultName) >= 0) return;
        foreach (string name in names) Put(name, _users.PlanFrom(null, [], out _)!);
    }

    /// <summary>Plans CONFIG SET.</summary>
    public void SetOptions(string[] pairs)
    {
        for (int i = 1; i < pairs.Length; i += 2)
        {
            if (!pairs[i - 1].Equals("requirepass", StringComparison.OrdinalIgnoreCase)) continue;
            var rights = new UserRights(RightsOf(UserTable.DefaultName)!, _users.AllChannelsByDefault);
            rights.SetPassword(pairs[i].Length == 0 ? null : LosslessUtf8.GetString(Encoding.Latin1.GetBytes(pairs[i])));
            Put(UserTable.DefaultName, rights);
        }
    }

    /// <summary>Runs a login with these users, and returns its reply.</summary>
    public byte[] Try(Func<byte[]> login)
    {
        _users.Planned = _changed;
        try
        {
            return login();
        }
        finally
        {
            _users.Planned = null;
        }
    }

    private UserRights? RightsOf(string name) => (_changed.GetValueOrDefault(name) ?? _users.Find(name))?.Rights;

    private void Put(string name, UserRights rights) => _changed[name] = (User)new User(name, rights).Snapshot();
}
