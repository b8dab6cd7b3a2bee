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
using System.Collections.Generic;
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
    private byte[]? _secret;
    private bool _connects;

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

    /// <summary>The signatures of the connection after a greeting; null if none was needed.</summary>
    public BusSeal? Seal
    {
        get
        {
            if (_secret is null) return null;
            (byte[] forth, byte[] back) = (Proof("forth"), Proof("back"));
            return _connects ? new BusSeal(forth, back) : new BusSeal(back, forth);
        }
    }

    /// <summary>
    /// Whether a connection with this greeting would be accepted now: the secrets may have changed since.
    /// </summary>
    public bool IsValid => _secret is null ? AcceptsStrangers : Secrets().Exists(secret => secret.AsSpan().SequenceEqual(_secret));

    /// <summary>This node has connected. Returns whether packets may be sent at once.</summary>
    public bool Begin()
    {
        if (node.Options.ClusterBusSecret is not { Length: > 0 } mine) return true;
        _connects = true;
        _secret = LosslessUtf8.GetBytes(mine);
        var hello = new byte[Magic.Length + NonceBytes + IdBytes];
        Magic.CopyTo(hello);
        node.Host.FillSecret(_nonces.AsSpan(0, NonceBytes));
        _nonces.AsSpan(0, NonceBytes).CopyTo(hello.AsSpan(Magic.Length));
        IdOf(_secret).CopyTo(hello.AsSpan(Magic.Length + NonceBytes));
        send(hello);
        return false;
    }

    /// <summary>Reads what has come; <paramref name="used"/> is how much of it belonged to the greeting.</summary>
    public Result Read(ReadOnlySpan<byte> bytes, out int used)
    {
        used = 0;
        if (_connects) return ReadChallenge(bytes, ref used);
        return _secret is null ? ReadHello(bytes, ref used) : ReadProof(bytes, ref used);
    }

    private Result ReadHello(ReadOnlySpan<byte> bytes, ref int used)
    {
        if (bytes.Length == 0) return Result.Waits;
        if (bytes[0] != Magic[0]) return AcceptsStrangers ? Result.Done : Result.Refused;
        if (bytes.Length < Magic.Length + NonceBytes + IdBytes) return Result.Waits;
        ReadOnlySpan<byte> id = bytes.Slice(Magic.Length + NonceBytes, IdBytes);
        foreach (byte[] secret in Secrets())
            if (id.SequenceEqual(IdOf(secret))) _secret = secret;

        if (_secret is null || !bytes.StartsWith(Magic)) return Result.Refused;
        bytes.Slice(Magic.Length, NonceBytes).CopyTo(_nonces);
        node.Host.FillSecret(_nonces.AsSpan(NonceBytes));
        send([.. _nonces.AsSpan(NonceBytes), .. Proof("accepts")]);
        used = Magic.Length + NonceBytes + IdBytes;
        return ReadProof(bytes[used..], ref used);
    }

    private Result ReadChallenge(ReadOnlySpan<byte> bytes, ref int used)
    {
        if (bytes.Length < NonceBytes + Sha256.Length) return Result.Waits;
        bytes[..NonceBytes].CopyTo(_nonces.AsSpan(NonceBytes));
        used = NonceBytes + Sha256.Length;
        if (!CryptographicOperations.FixedTimeEquals(bytes[NonceBytes..used], Proof("accepts"))) return Result.Refused;
        send(Proof("connects"));
        return Result.Done;
    }

    private Result ReadProof(ReadOnlySpan<byte> bytes, ref int used)
    {
        if (bytes.Length < Sha256.Length) return Result.Waits;
        used += Sha256.Length;
        return CryptographicOperations.FixedTimeEquals(bytes[..Sha256.Length], Proof("connects")) ? Result.Done : Result.Refused;
    }

    private List<byte[]> Secrets()
    {
        var secrets = new List<byte[]>();
        foreach (string? text in (string?[])[node.Options.ClusterBusSecret, node.Options.ClusterBusAcceptedSecret])
            if (text is not (null or "" or NoSecret)) secrets.Add(LosslessUtf8.GetBytes(text));
        return secrets;
    }

    private bool AcceptsStrangers => NeedsNoSecret(node.Options);

    /// <summary>Whether a node can join the bus without a secret.</summary>
    public static bool NeedsNoSecret(NodeOptions options) => NeedsNoSecret(options.ClusterBusSecret, options.ClusterBusAcceptedSecret);

    /// <summary>The same for values of the two options.</summary>
    public static bool NeedsNoSecret(string? secret, string? accepted) => string.IsNullOrEmpty(secret) || accepted == NoSecret;

    private byte[] Proof(string role) => Hmac.Of(_secret, [.. Encoding.ASCII.GetBytes(role), .. _nonces]);

    private static byte[] IdOf(byte[] secret) => Hmac.Of(secret, "id"u8)[..IdBytes];

    /// <summary>What is wrong with the options that protect the cluster bus; null if nothing is.</summary>
    public static string? WhyUnprotected(NodeOptions options)
    {
        if (options.ClusterBusSecret == NoSecret) return "cluster-bus-secret cannot be \"none\": an empty string means no secret";
        return !NeedsNoSecret(options) || options.TlsCluster || !options.ClusterBusPortProtectedMode ? null
            : "cluster-bus-port-protected-mode is on, and everybody could connect to the cluster bus: set cluster-bus-secret or " +
                "tls-cluster, and do not accept \"none\"";
    }
}
