// The users of a node. The default user, to which new connections belong, always exists.
//
//   requirepass ─▶ the default user's password
//   user lines of the configuration, or the ACL file ─▶ all users (start, ACL LOAD) ─▶ CONFIG REWRITE, ACL SAVE
//   ACL SETUSER, ACL DELUSER ─▶ one user
//
// Rules are applied to a copy of the user's rights, which replaces them if all rules are valid. Sessions refer to their user, so a change
// takes effect on open connections at once. It may also close connections, among them that of the client who has asked for it: a command
// replies first.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Security.Cryptography;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Messaging;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Access;

/// <summary>The users of a node, by name. Names have one character for each byte.</summary>
public sealed class UserTable
{
    public const string DefaultName = "default";


    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly SortedDictionary<string, User> _users = new(StringComparer.Ordinal);

    // The rights that the users have had since the start, while they may be outdated.
    private HashSet<UserRights>? _unconfirmed;

    public UserTable(NodeState node, ServingModule serving)
    {
        _node = node;
        _serving = serving;
        Default = new User(DefaultName, UndefinedDefault());
        _users.Add(DefaultName, Default);
    }

    /// <summary>Raised with the lines of ACL LIST that the files have, when the running node has loaded or saved them.</summary>
    public event Action<string[]>? Filed;

    /// <summary>The user of new connections.</summary>
    public User Default { get; }

    /// <summary>All users, by name.</summary>
    public IReadOnlyCollection<User> All => _users.Values;

    /// <summary>Whether new connections have to authenticate.</summary>
    public bool RequiresLogin => !Default.Rights.HasNoPassword || !Default.Rights.IsOn;

    /// <summary>Whether new selectors allow all channels (acl-pubsub-default).</summary>
    public bool AllChannelsByDefault => _node.Options.AclPubSubDefault == PubSubDefault.AllChannels;

    /// <summary>Changes the users and options of all nodes; null outside cluster mode.</summary>
    public ISharedSettings? Shared { get; set; }

    /// <summary>While a transaction tries a login: the users that it is going to change. Otherwise null.</summary>
    public IReadOnlyDictionary<string, User>? Planned { get; set; }

    /// <summary>Whether the cluster may have revoked what these users allow. Only <see cref="NodeLogin"/> is accepted then.</summary>
    public bool AreUnconfirmed => _unconfirmed is not null;

    /// <summary>The user as which this node logs in to others, and the digest of its password if it has one.</summary>
    public (string Name, byte[]? Digest) NodeLogin => _node.Options.MasterAuth is not { Length: > 0 } password ? (DefaultName, null) : (
        _node.Options.MasterUser is { Length: > 0 } name ? Encoding.Latin1.GetString(LosslessUtf8.GetBytes(name)) : DefaultName,
        SHA256.HashData(LosslessUtf8.GetBytes(password)));

    /// <summary>Whether a user may have this name.</summary>
    public static bool IsName(string name) => !UserRules.HasSpaces(name);

    /// <summary>The user of this name, or null.</summary>
    public User? Find(string name) => Planned?.GetValueOrDefault(name) ?? _users.GetValueOrDefault(name);

    /// <summary>
    /// The user with this name and password, if it is on; null otherwise. An unknown name costs as much as a wrong password, so that the
    /// duration does not reveal which users exist.
    /// </summary>
    public User? Authenticate(ReadOnlySpan<byte> name, ReadOnlySpan<byte> password, bool isOnUnixSocket = false)
    {
        User? user = Find(Encoding.Latin1.GetString(name));
        if (AreUnconfirmed && !isOnUnixSocket
            && !(user?.Name == NodeLogin.Name & CryptographicOperations.FixedTimeEquals(SHA256.HashData(password), NodeLogin.Digest)))
            return null;
        UserRights rights = (user ?? Default).Rights;
        return rights.HasPassword(SHA256.HashData(password)) & rights.IsOn ? user : null;
    }

    /// <summary>Returns what raises <see cref="Filed"/> with the present users, once the files have them.</summary>
    public Action BeginFiling()
    {
        string[] lines = [.. All.Select(static user => $"{user}")];
        return () => Filed?.Invoke(lines);
    }

    /// <summary>The node starts with users that may be outdated.</summary>
    public void Doubt()
    {
        _unconfirmed = [];
        foreach (User user in All) _unconfirmed.Add(user.Rights);
    }

    /// <summary>The users are up to date. Connections that have got a user which has changed meanwhile are closed.</summary>
    public void Confirm()
    {
        (HashSet<UserRights> before, _unconfirmed) = (_unconfirmed!, null);
        foreach (Session session in _serving.Sessions.ToArray())
        {
            bool hasLoggedIn = (session.Flags & (SessionFlags.Unconfirmed | SessionFlags.Unauthenticated)) == SessionFlags.Unconfirmed;
            if (hasLoggedIn && session.User is User user && !before.Contains(user.Rights))
                _serving.Sessions.Close(session, CloseMode.AfterFlush);
            else session.Flags &= ~SessionFlags.Unconfirmed;
        }
    }

    /// <summary>Reads what <see cref="UserRights.ToString"/> returns; null if a rule is invalid.</summary>
    public UserRights? Parse(string rules)
    {
        var rights = new UserRights(_node.Commands, allChannelsByDefault: false);
        return UserFile.Rules(rules.Split(' '))?.TrueForAll(rule => UserRules.Apply(rights, rule) is null) == true ? rights : null;
    }

    /// <summary>The rights that a user would have after these rules, also if it does not exist yet; null if there is an error.</summary>
    public UserRights? Plan(string name, IEnumerable<string> rules, out string error) => PlanFrom(Find(name)?.Rights, rules, out error);

    /// <summary>The user of a <see cref="SessionUser.Reference"/>, or null.</summary>
    public User? Resolve(string reference) => reference.Split(' ') is not [string name, .. { Length: > 0 } rules] ? Find(reference)
        : PlanFrom(null, rules, out _) is { } rights ? new User(name, rights) : null;

    /// <summary>Like <see cref="Plan"/>, from any rights or from null for a new user.</summary>
    public UserRights? PlanFrom(UserRights? present, IEnumerable<string> rules, out string error)
    {
        error = "";
        if (UserRules.Join(rules, out string unclosed) is not { } joined)
        {
            error = $"Unmatched parenthesis in acl selector starting at '{unclosed}'.";
            return null;
        }

        UserRights rights = present is null ? new(_node.Commands, AllChannelsByDefault) : new(present, AllChannelsByDefault);
        foreach (string rule in joined)
        {
            if (UserRules.Apply(rights, rule) is not { } fault) continue;
            error = $"Error in ACL SETUSER modifier '{rule}': {fault}";
            return null;
        }

        return rights;
    }

    /// <summary>
    /// Creates a user, or replaces its rights. Its connections that have subscribed to a channel that it loses are closed.
    /// </summary>
    public void Set(string name, UserRights rights)
    {
        if (Find(name) is not { } user)
        {
            _users.Add(name, new User(name, rights));
            return;
        }

        user.Rights = rights;
        foreach (Session session in SessionsOf(user))
        {
            session.User = user;
            if (ReferenceEquals(user, Default) && !RequiresLogin) session.Flags &= ~SessionFlags.Unauthenticated;
            CloseIfOverhearing(session);
        }
    }

    /// <summary>
    /// Closes a connection that would go on receiving what its user may not receive: messages of a channel, or the commands of others
    /// (MONITOR). Its user, or the rights of its user, have changed.
    /// </summary>
    public void CloseIfOverhearing(Session session)
    {
        UserRights rights = ((User)session.User!).Rights;
        if (rights.IsUnrestricted) return;
        bool monitors = (session.Flags & SessionFlags.Monitor) != 0 && !rights.AllowsCommand(_node.Commands["monitor"u8]);
        if (monitors || PubSubModule.AnySubscription(session, (channel, isPattern) => !rights.AllowsChannel(channel, isPattern)))
            _serving.Sessions.Close(session, CloseMode.AfterFlush);
    }

    /// <summary>For a session that has had other users: closes it if its own is gone, or may not receive what it would.</summary>
    public void CloseIfRevoked(Session session)
    {
        if (session.IsClosing || session.User!.IsUnrestricted) return;
        if (Find(session.User.Name) == session.User) CloseIfOverhearing(session);
        else _serving.Sessions.Close(session, CloseMode.AfterFlush);
    }

    /// <summary>Deletes a user, and closes its connections.</summary>
    public void Delete(string name)
    {
        if (!_users.Remove(name, out User? user)) return;
        // The rest of a transaction may still follow.
        user.Rights = new UserRights(_node.Commands, allChannelsByDefault: false);
        foreach (Session session in SessionsOf(user))
        {
            session.User = user;
            _serving.Sessions.Close(session, CloseMode.AfterFlush);
        }
    }

    /// <summary>
    /// Replaces all users. Connections of users that are gone are closed, those of the others have their new rights.
    /// </summary>
    public void Replace(SortedDictionary<string, UserRights> users)
    {
        foreach (User user in new List<User>(All))
            if (!ReferenceEquals(user, Default) && !users.ContainsKey(user.Name)) Delete(user.Name);
        // Without a default user in the file, Redis would ignore requirepass, and let everybody in.
        Set(DefaultName, users.GetValueOrDefault(DefaultName) ?? UndefinedDefault());
        foreach ((string name, UserRights rights) in users)
            if (name != DefaultName) Set(name, rights);
    }

    /// <summary>Sets the password of the default user: requirepass has changed, or the node starts.</summary>
    public void SetDefaultPassword(string? password)
    {
        var rights = new UserRights(Default.Rights, AllChannelsByDefault);
        rights.SetPassword(password);
        Set(DefaultName, rights);
    }

    private Session[] SessionsOf(User user) =>
        user.WasUsed ? Array.FindAll(_serving.Sessions.ToArray(), session => ReferenceEquals(session.User, user)) : [];

    /// <summary>The rights of the default user where nothing defines it: everything, with the password of requirepass.</summary>
    public UserRights UndefinedDefault()
    {
        var rights = new UserRights(_node.Commands, allChannelsByDefault: true) { IsOn = true };
        rights.SetPassword(_node.Options.RequirePass);
        rights.Selectors[0].SetAllKeys(true);
        rights.Selectors[0].SetAllCommands(true);
        return rights;
    }
}
