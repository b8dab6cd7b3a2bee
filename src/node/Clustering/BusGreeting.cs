// How two nodes prove to each other, before the first packet on a connection of the cluster bus, that they know cluster-bus-secret.
//
//     who connects                                       who accepts
//     "HexadBus", 16 random bytes, id of the secret ───▶ which of mine is it?
//     right?  ◀────────── 16 random bytes, HMAC of both numbers
//     HMAC of both numbers, and then packets ──────────▶ right? then packets are read
//
// The secret itself never travels, and each proof is good for one connection only. The packets that follow are signed (BusSeal), but not
// encrypted: for that there is tls-cluster.
using System;
using System.Security.Cryptography;
using System.Text;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;

namespace Hexad.Clustering;

/// <summary>The greeting at the start of one connection.</summary>
public sealed class BusGreeting(NodeState node, Action<byte[]> send)
{
    /// <summary>The value of <c>cluster-bus-accepted-secret</c> that admits nodes without a secret.</summary>
    public const string NoSecret = "none";

    private const int NonceBytes = 16;
    private const int IdBytes = 8;

    private static ReadOnlySpan<byte> Magic => "HexadBus"u8;

    private readonly byte[] _nonces = new byte[2 * NonceBytes];

    /// <summary>What came of the bytes so far.</summary>
    public enum Result
    {
        /// <summary>More have to come.</summary>
        Waits,

        /// <summary>The other side knows the secret, or needs none: packets follow.</summary>
        Done,

        /// <summary>It does not.</summary>
        Refused,
    }

    /// <summary>The secret that the connecting node has named; null before that, and if none is needed.</summary>
    public string? Secret { get; private set; }

    /// <summary>Whether this node has begun the greeting.</summary>
    public bool IsOutbound { get; private set; }

    /// <summary>Whether a connection with this secret, or with none, would be accepted now.</summary>
    public bool Accepts(string? secret) =>
        secret is null ? AcceptsStrangers : secret == node.Options.ClusterBusSecret || secret == node.Options.ClusterBusAcceptedSecret;

    /// <summary>The key that a secret gives for the packets that this node sends on the connection.</summary>
    public byte[] SendingKey(string secret) => Derive(secret, IsOutbound ? "forth" : "back");

    /// <summary>The same for those that it receives.</summary>
    public byte[] ReceivingKey(string secret) => Derive(secret, IsOutbound ? "back" : "forth");

    /// <summary>This node has connected. Returns whether packets may be sent at once.</summary>
    public bool Begin()
    {
        if (node.Options.ClusterBusSecret is not { Length: > 0 } mine) return true;
        IsOutbound = true;
        Secret = mine;
        var hello = new byte[Magic.Length + NonceBytes + IdBytes];
        Magic.CopyTo(hello);
        node.Host.FillSecret(_nonces.AsSpan(0, NonceBytes));
        _nonces.AsSpan(0, NonceBytes).CopyTo(hello.AsSpan(Magic.Length));
        IdOf(mine).CopyTo(hello.AsSpan(Magic.Length + NonceBytes));
        send(hello);
        return false;
    }

    /// <summary>Reads what has come; <paramref name="used"/> is how much of it belonged to the greeting.</summary>
    public Result Read(ReadOnlySpan<byte> bytes, out int used)
    {
        used = 0;
        if (IsOutbound) return ReadChallenge(bytes, ref used);
        return Secret is null ? ReadHello(bytes, ref used) : ReadProof(bytes, ref used);
    }

    private Result ReadHello(ReadOnlySpan<byte> bytes, ref int used)
    {
        if (bytes.Length == 0) return Result.Waits;
        if (bytes[0] != Magic[0]) return AcceptsStrangers ? Result.Done : Result.Refused;
        if (bytes.Length < Magic.Length + NonceBytes + IdBytes) return Result.Waits;
        Secret = FindSecret(bytes.Slice(Magic.Length + NonceBytes, IdBytes));
        if (Secret is null || !bytes.StartsWith(Magic)) return Result.Refused;
        bytes.Slice(Magic.Length, NonceBytes).CopyTo(_nonces);
        node.Host.FillSecret(_nonces.AsSpan(NonceBytes));
        send([.. _nonces.AsSpan(NonceBytes), .. Proof("accepts")]);
        used = Magic.Length + NonceBytes + IdBytes;
        return ReadProof(bytes[used..], ref used);
    }

    private Result ReadChallenge(ReadOnlySpan<byte> bytes, ref int used)
    {
        if (bytes.Length < NonceBytes + SHA256.HashSizeInBytes) return Result.Waits;
        bytes[..NonceBytes].CopyTo(_nonces.AsSpan(NonceBytes));
        used = NonceBytes + SHA256.HashSizeInBytes;
        if (!CryptographicOperations.FixedTimeEquals(bytes[NonceBytes..used], Proof("accepts"))) return Result.Refused;
        send(Proof("connects"));
        return Result.Done;
    }

    private Result ReadProof(ReadOnlySpan<byte> bytes, ref int used)
    {
        if (bytes.Length < SHA256.HashSizeInBytes) return Result.Waits;
        used += SHA256.HashSizeInBytes;
        return CryptographicOperations.FixedTimeEquals(bytes[..SHA256.HashSizeInBytes], Proof("connects")) ? Result.Done : Result.Refused;
    }

    /// <summary>The secret of this node that has an id; null if none has.</summary>
    public string? FindSecret(ReadOnlySpan<byte> id)
    {
        foreach (string? secret in (string?[])[node.Options.ClusterBusSecret, node.Options.ClusterBusAcceptedSecret])
            if (secret is not (null or "" or NoSecret) && id.SequenceEqual(IdOf(secret))) return secret;
        return null;
    }

    private bool AcceptsStrangers => NeedsNoSecret(node.Options);

    /// <summary>Whether a node can join the bus without a secret.</summary>
    public static bool NeedsNoSecret(NodeOptions options) => NeedsNoSecret(options.ClusterBusSecret, options.ClusterBusAcceptedSecret);

    /// <summary>The same for values of the two options.</summary>
    public static bool NeedsNoSecret(string? secret, string? accepted) => string.IsNullOrEmpty(secret) || accepted == NoSecret;

    private byte[] Proof(string role) => Derive(Secret!, role);

    private byte[] Derive(string secret, string role) =>
        HMACSHA256.HashData(LosslessUtf8.GetBytes(secret).AsSpan(), [.. Encoding.ASCII.GetBytes(role), .. _nonces]);

    /// <summary>What names a secret on the wire.</summary>
    public static byte[] IdOf(string secret) => HMACSHA256.HashData(LosslessUtf8.GetBytes(secret), "id"u8)[..IdBytes];

    /// <summary>What is wrong with the options that protect the cluster bus; null if nothing is.</summary>
    public static string? WhyUnprotected(NodeOptions options)
    {
        if (options.ClusterBusSecret == NoSecret) return "cluster-bus-secret cannot be \"none\": an empty string means no secret";
        return !NeedsNoSecret(options) || options.TlsCluster || !options.ClusterBusPortProtectedMode ? null
            : "cluster-bus-port-protected-mode is on, and everybody could connect to the cluster bus: set cluster-bus-secret or " +
                "tls-cluster, and do not accept \"none\"";
    }
}
