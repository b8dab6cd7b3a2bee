// Who may run calls here. A caller names the user of each call, so it can act as any. It is a node that has announced its token on the
// bus, and one of these holds:
//
//   - cluster-bus-secret is enforced, and the token is signed with it
//   - the default user needs no password and may do everything, so there is nothing to gain
//   - its certificate, or masteruser and masterauth, name a user who may run CLUSTER CALLS
//
// tls-cluster is not enough: the bus accepts every certificate of the authority, also those of applications.
using System;
using System.Collections.Generic;
using System.Security.Cryptography;
using System.Text;
using Hexad.Access;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;

namespace Hexad.Calls;

/// <summary>What a caller has shown. It is judged again and again, since secrets and users change.</summary>
/// <param name="Secret">That with which it has signed its token; empty if there was none.</param>
/// <param name="Certified">The user of its certificate.</param>
/// <param name="User">The user that it has logged in as.</param>
/// <param name="Digest">That of the password.</param>
internal sealed record Credentials(string Secret, User? Certified, User? User, byte[] Digest);

/// <summary>Decides whether another node may run calls on this one.</summary>
public sealed class CallAccess(NodeState node, UserTable users)
{
    /// <summary>What lets nodes call each other.</summary>
    public const string Advice = "Give all nodes the same cluster-bus-secret, without accepting \"none\", "
        + "or set masterauth and masteruser to a user with a password and the right +cluster|calls";

    private readonly CommandRow _command = node.Commands.FindFull("cluster|calls"u8)!;

    /// <summary>Whether a node that is configured like this one admits it without a user.</summary>
    public bool NeedsNoLogin => !BusGreeting.NeedsNoSecret(node.Options) || IsOpen(users.Default.Rights);

    /// <summary>False for a snapshot, and for a user that has been deleted.</summary>
    public bool Exists(SessionUser user) => users.Find(user.Name) == user;

    public PlannedUsers PlanUsers() => new(users);

    /// <inheritdoc cref="UserTable.CloseIfRevoked"/>
    public void CloseIfRevoked(Session session) => users.CloseIfRevoked(session);

    /// <summary>Whether nodes that are configured like this one are known to refuse each other's calls.</summary>
    internal bool RefusesItself => node.Options.TlsAuthClientsUser == TlsUserField.Off && !AdmitsItselfNow;

    /// <summary>The name and the password with which this node logs in; empty without <c>masterauth</c>.</summary>
    internal string[] Login => node.Options.MasterAuth is { Length: > 0 } password ? [NameOr(node.Options.MasterUser), password] : [];

    internal bool RequiresLogin => users.RequiresLogin;

    private bool AdmitsItselfNow => AdmitsItself(new Dictionary<OptionId, string>(), name => users.Find(name)?.Rights);

    /// <summary>Whether CONFIG SET with these values would end the calls between nodes that are configured like this one.</summary>
    public bool LocksOut(IReadOnlyDictionary<OptionId, string> values)
    {
        var rights = new UserRights(users.Default.Rights, users.AllChannelsByDefault);
        if (values.TryGetValue(OptionId.RequirePass, out string? password)) rights.SetPassword(password.Length == 0 ? null : password);
        return LocksOut(values, name => name == UserTable.DefaultName ? rights : users.Find(name)?.Rights);
    }

    /// <summary>The same for ACL SETUSER. Rules with an error change nothing.</summary>
    public bool LocksOut(string user, IEnumerable<string> rules) => users.Plan(user, rules, out _) is { } rights
        && LocksOut(new Dictionary<OptionId, string>(), name => name == user ? rights : users.Find(name)?.Rights);

    /// <summary>The same for ACL DELUSER.</summary>
    public bool LocksOut(IReadOnlySet<string> deleted) => !deleted.Contains(UserTable.DefaultName)
        && LocksOut(new Dictionary<OptionId, string>(), name => deleted.Contains(name) ? null : users.Find(name)?.Rights);

    /// <summary>The same for a whole set of users.</summary>
    public bool LocksOutWith(Func<string, UserRights?> rightsOf) => LocksOut(new Dictionary<OptionId, string>(), rightsOf);

    /// <summary>The bus may be signed and not encrypted. Reading a token there is then of no use without the secret.</summary>
    internal static string ProofOf(ClusterNode caller, ClusterNode target, string? secret) =>
        secret is null or "" or BusGreeting.NoSecret ? caller.CallToken!
        : Convert.ToHexStringLower(
            HMACSHA256.HashData(LosslessUtf8.GetBytes(secret), Encoding.Latin1.GetBytes($"calls{target.Id}{caller.CallToken}")));

    /// <summary>The secret with which a caller has signed its token: empty if it needs none, null if the proof is wrong.</summary>
    internal string? SecretOf(ReadOnlySpan<byte> proof, ClusterNode caller, ClusterNode myself)
    {
        if (caller.CallToken is null) return null;
        string own = node.Options.ClusterBusSecret ?? "";
        string accepted = node.Options.ClusterBusAcceptedSecret is { Length: > 0 } other ? other : own;
        foreach (string secret in (ReadOnlySpan<string>)[own, accepted])
        {
            if (CryptographicOperations.FixedTimeEquals(proof, Encoding.Latin1.GetBytes(ProofOf(caller, myself, secret))))
                return secret == BusGreeting.NoSecret ? "" : secret;
        }

        return null;
    }

    internal Credentials WithLogin(Credentials shown, ReadOnlySpan<byte> name, ReadOnlySpan<byte> password) =>
        shown with { User = users.Authenticate(name, password), Digest = SHA256.HashData(password) };

    internal bool Admits(Credentials shown)
    {
        (string? own, string? accepted) = (node.Options.ClusterBusSecret, node.Options.ClusterBusAcceptedSecret);
        if (!BusGreeting.NeedsNoSecret(own, accepted)) return shown.Secret.Length > 0 && (shown.Secret == own || shown.Secret == accepted);
        return IsOpen(users.Default.Rights) || MayCall(shown.Certified?.Rights)
            || (shown.User?.Rights is { } rights && MayCall(rights) && rights.HasPassword(shown.Digest));
    }

    private static bool IsOpen(UserRights rights) => rights is { IsOn: true, HasNoPassword: true, IsUnrestricted: true };

    private static string NameOr(string? name) => name is { Length: > 0 } ? name : UserTable.DefaultName;

    // The command needs no login, so Selector.Allows is true for every user. And everybody can log in as one without a password.
    private bool MayCall(UserRights? rights)
    {
        if (rights is not { IsOn: true }) return false;
        if (rights.HasNoPassword) return rights.IsUnrestricted;
        foreach (Selector selector in rights.Selectors)
            if (selector.HasCommand(_command)) return true;
        return false;
    }

    // Which user the certificate of this node names is not known here.
    private bool LocksOut(IReadOnlyDictionary<OptionId, string> values, Func<string, UserRights?> rightsOf) =>
        node.Options.TlsAuthClientsUser == TlsUserField.Off && AdmitsItselfNow && !AdmitsItself(values, rightsOf);

    private bool AdmitsItself(IReadOnlyDictionary<OptionId, string> values, Func<string, UserRights?> rightsOf)
    {
        NodeOptions options = node.Options;
        string? secret = Value(OptionId.ClusterBusSecret, options.ClusterBusSecret);
        if (!BusGreeting.NeedsNoSecret(secret, Value(OptionId.ClusterBusAcceptedSecret, options.ClusterBusAcceptedSecret))) return true;
        if (IsOpen(rightsOf(UserTable.DefaultName)!)) return true;
        string name = Encoding.Latin1.GetString(LosslessUtf8.GetBytes(NameOr(Value(OptionId.MasterUser, options.MasterUser))));
        return Value(OptionId.MasterAuth, options.MasterAuth) is { Length: > 0 } password && rightsOf(name) is { } rights
            && MayCall(rights) && rights.HasPassword(SHA256.HashData(LosslessUtf8.GetBytes(password)));

        string? Value(OptionId id, string? present) => values.TryGetValue(id, out string? value) ? value : present;
    }
}
