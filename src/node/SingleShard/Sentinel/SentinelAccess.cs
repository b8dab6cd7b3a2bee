using System;
using System.Security.Cryptography;
using Hexad.Access;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.SingleShard;

/// <summary>Who may ask on the sentinel port, and who may cause a failover there.</summary>
internal sealed class SentinelAccess(NodeState node, UserTable users, Permissions permissions)
{
    /// <summary>Whether a client has to log in first.</summary>
    public bool HasPassword => !string.IsNullOrEmpty(node.Options.SentinelPassword);

    /// <summary>Whether protected mode lets a client in.</summary>
    public bool Admits(Link link) => !node.Options.ProtectedMode || HasPassword || link.IsLocal;

    /// <summary>
    /// Accepts the password of the port, or the name and password of one of the node's users; <paramref name="user"/> is that one.
    /// </summary>
    public bool TryLogIn(ReadOnlySpan<byte> name, ReadOnlySpan<byte> password, Link link, out User? user)
    {
        user = users.Authenticate(name, password);
        // A user without a password would make that of the port useless.
        if (HasPassword && user is { Rights.HasNoPassword: true }) user = null;
        bool isOfPort = HasPassword && name.SequenceEqual("default"u8) && CryptographicOperations.FixedTimeEquals(
            Sha256.Of(password), Sha256.Of(LosslessUtf8.GetBytes(node.Options.SentinelPassword!)));
        if (user is not null || isOfPort) return true;
        permissions.Log.Add($"addr={link.Remote} laddr={link.Local}", Denial.Auth, CallOrigin.TopLevel, "AUTH"u8, name);
        return false;
    }

    /// <summary>Whether a client that has logged in as this user, or as none, could run CLUSTER FAILOVER on the client port.</summary>
    public bool MayFailOver(User? user, Link link)
    {
        if (user is null && (users.RequiresLogin || (node.Options.ProtectedMode && !link.IsLocal))) return false;
        user ??= users.Default;
        var call = new Arguments("CLUSTERFAILOVER"u8, [new ArgumentRange(0, 7), new ArgumentRange(7, 8)]);
        return user.Rights.IsOn && permissions.Check(user, node.Commands.Find(call)!, call, 0, out _) == Denial.None;
    }
}
