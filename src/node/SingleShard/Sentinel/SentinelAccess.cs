using System;
using System.Security.Cryptography;
using System.Text;
using Hexad.Access;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.SingleShard;

/// <summary>Who may ask on the sentinel port, and who may do more there.</summary>
internal sealed class SentinelAccess(NodeState node, UserTable users, Permissions permissions, TlsModule tls)
{
    /// <summary>Whether the port has a password of its own.</summary>
    public bool HasPassword => !string.IsNullOrEmpty(node.Options.SentinelPassword);

    /// <summary>Whether clients log in as they do at the port that the sentinel names.</summary>
    public bool SharesLogins => node.Options.SentinelPortTarget != SentinelTarget.Port;

    /// <summary>Whether a client has to log in first.</summary>
    public bool RequiresLogin => HasPassword || (SharesLogins && users.RequiresLogin);

    /// <summary>Whether the node cannot tell a right password from a revoked one yet.</summary>
    public bool AwaitsUsers => SharesLogins && users.AreUnconfirmed;

    /// <summary>The user that a client is by its certificate, or null.</summary>
    public User? UserOf(Link link) => SharesLogins ? tls.UserOf(link, session: null) : null;

    /// <summary>Whether the user of a client has been deleted.</summary>
    public bool HasLostUser(SentinelClient client) => client.User is { } user && users.Find(user.Name) != user;

    /// <summary>Whether protected mode lets a client in.</summary>
    public bool Admits(Link link) => !node.Options.ProtectedMode || RequiresLogin || link.IsLocal;

    /// <summary>
    /// Accepts the password of the port, or the name and password of one of the node's users; <paramref name="user"/> is that one.
    /// </summary>
    public bool TryLogIn(ReadOnlySpan<byte> name, ReadOnlySpan<byte> password, Link link, out User? user)
    {
        user = users.Authenticate(name, password);
        // A user without a password would make that of the port useless.
        if (HasPassword && user is { Rights.HasNoPassword: true }) user = null;
        bool isOfPort = HasPassword && name.SequenceEqual("default"u8) && CryptographicOperations.FixedTimeEquals(
            SHA256.HashData(password), SHA256.HashData(LosslessUtf8.GetBytes(node.Options.SentinelPassword!)));
        if (user is not null || isOfPort)
        {
            link.Login = user is null ? null : new PasswordLogin(user.Name, SHA256.HashData(password));
            return true;
        }

        permissions.Log.Add($"addr={link.Remote} laddr={link.Local}", Denial.Auth, CallOrigin.TopLevel, "AUTH"u8, name);
        return false;
    }

    /// <summary>Whether a client could run this call on the client port, with the login that it has here.</summary>
    public bool MayRun(SentinelClient client, string[] words)
    {
        if (users.AreUnconfirmed) return false;
        if (client.User is null && (users.RequiresLogin || (node.Options.ProtectedMode && !client.Link.IsLocal))) return false;
        User user = client.User ?? users.Default;
        Arguments call = ArgumentsOf(words);
        return user.Rights.IsOn && permissions.Check(user, node.Commands.Find(call)!, call, 0, out _) == Denial.None;
    }

    /// <summary>Words in Latin-1 as a call.</summary>
    public static Arguments ArgumentsOf(string[] words)
    {
        var ranges = new ArgumentRange[words.Length];
        for (int i = 0, start = 0; i < words.Length; start += words[i++].Length) ranges[i] = new ArgumentRange(start, words[i].Length);
        return new Arguments(Encoding.Latin1.GetBytes(string.Concat(words)), ranges);
    }
}
