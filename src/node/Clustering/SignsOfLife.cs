// The packets that the host sends on a connection of the cluster bus while its node is busy.
//
// They overtake the packets that the node has signed and not yet sent. So they have their own keys and numbers, and share no state with the
// node: the host may make them on another thread. The keys stay when the connection changes its secret, since a sign could also overtake
// that change. Whoever still knew the old secret and could write into the connection would only delay a failover.
using System;
using System.Collections.Generic;
using System.Security.Cryptography;
using Hexad.Options;
using Hexad.Serving.Seam;

namespace Hexad.Clustering;

/// <summary>Makes and checks the signs of life of one connection.</summary>
public sealed class SignsOfLife
{
    private const int MinIntervalMs = 20, MaxIntervalMs = 250, IntervalsPerTimeout = 8;

    private readonly BusSeal? _seal;

    /// <summary>For a connection whose greeting has ended.</summary>
    internal SignsOfLife(BusGreeting greeting)
    {
        if (greeting.Secret is { } secret)
            _seal = new BusSeal(KeyFrom(greeting.SendingKey(secret)), KeyFrom(greeting.ReceivingKey(secret)));
    }

    // "RCmb", length (4 bytes), version 1 (2), unused (2), the light type 0x4859 (2), unused (2).
    private static ReadOnlySpan<byte> Packet => [0x52, 0x43, 0x6D, 0x62, 0, 0, 0, 16, 0, 1, 0, 0, 0xC8, 0x59, 0, 0];

    public static bool IsSign(ReadOnlySpan<byte> packet) => packet.SequenceEqual(Packet);

    /// <summary>
    /// Several signs fit into the shorter timeout, and a command gets as much time as a script. A primary that has given way in a script
    /// gets none: it has stopped its heartbeats so that any replica can be elected, and signs would stand in for them.
    /// </summary>
    public static BusyPlan PlanFor(NodeOptions options, IReadOnlyDictionary<string, string> passedProbes, bool hasGivenWay)
    {
        long timeoutMs = Math.Min(options.ClusterDurableTimeoutMs, options.ClusterNodeTimeoutMs);
        int intervalMs = (int)Math.Clamp(timeoutMs / IntervalsPerTimeout, MinIntervalMs, MaxIntervalMs);
        long limitMs = options.ClusterDurableScriptTimeoutMs == 0 ? long.MaxValue : options.ClusterDurableScriptTimeoutMs;
        return new BusyPlan(intervalMs, hasGivenWay ? 0 : limitMs, passedProbes);
    }

    /// <inheritdoc cref="Link.SignOfLife"/>
    internal byte[] Next() => _seal is null ? [.. Packet] : [.. Packet, .. _seal.Sign(Packet)];

    /// <summary>Whether this is the code of the peer's next sign.</summary>
    internal bool TryReceive(ReadOnlySpan<byte> code) => _seal?.IsValid(Packet, code) != false;

    private static byte[] KeyFrom(byte[] packetKey) => HMACSHA256.HashData(packetKey, "busy"u8);
}
