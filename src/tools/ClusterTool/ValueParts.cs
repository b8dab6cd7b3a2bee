using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>Sends a large payload with RESTORE-PART, since a node closes the connection at an argument above its limit.</summary>
public static class ValueParts
{
    /// <summary>The least <c>proto-max-bulk-len</c>: every node takes a payload up to this size in one RESTORE.</summary>
    public const int WholeBytes = 1 << 20;

    /// <summary>The length of the RDB version and the checksum at the end of a payload.</summary>
    public const int FooterBytes = 10;

    private const int PartBytes = 128 * 1024, PartsInFlight = 32;
    private const long DefaultLimitBytes = 512L << 20;

    /// <summary>The size of the largest payload that a node takes in one RESTORE.</summary>
    public static long LimitOf(ClusterNode node) =>
        node.TryRequest(out Reply reply, out _, "CONFIG", "GET", "proto-max-bulk-len") && reply.Elements is [_, var limit]
            ? CNumber.Integer(limit.Text) : DefaultLimitBytes;

    /// <summary>Returns the reply that the RESTORE would get; null after an error that is not accepted, which is printed.</summary>
    /// <param name="target">The node.</param>
    /// <param name="restore"><c>RESTORE key ttl payload [options]</c>.</param>
    /// <param name="isAccepted">Whether an error reply is no reason to fail.</param>
    /// <param name="log">For errors.</param>
    public static Reply? Restore(ClusterNode target, byte[][] restore, Func<Reply, bool> isAccepted, ClusterLog log)
    {
        (byte[] key, byte[] payload, byte[][] options) = (restore[1], restore[3], restore[4..]);
        if (payload.Length <= WholeBytes) return target.CallAll([restore], isAccepted)?[0];
        byte[][] replace = Array.FindAll(options, static option => option.AsSpan().SequenceEqual("REPLACE"u8));
        if (target.Call(Step(key, "BEGIN"u8, replace)) is not { } begun) return null;
        if (!begun.IsError)
        {
            foreach (byte[][][] parts in Parts(key, payload).Chunk(PartsInFlight))
            {
                // The first error ends the value, and the later ones follow from it.
                if (target.CallAll(parts, static _ => true) is not { } replies) return null;
                if (replies.Find(static reply => reply.IsError) is not { } error) continue;
                if (isAccepted(error)) return error;
                log.Bad($"Node {target.Address} replied with error:\n{error.Text}");
                return null;
            }

            return target.CallAll([Step(key, "END"u8, [restore[2], .. options])], isAccepted)?[0];
        }

        if (isAccepted(begun)) return begun;
        // Redis and Valkey take no parts, and neither does a node with such a replica.
        bool exists = begun.StartsWith("BUSYKEY"u8);
        if (!exists && payload.Length <= LimitOf(target)) return target.CallAll([restore], isAccepted)?[0];
        log.Bad(exists ? $"Node {target.Address} replied with error:\n{begun.Text}"
            : $"[ERR] The value of {QuotedText.Quote(key)} has {payload.Length} bytes, and node {target.Address} takes no parts: "
                + $"{begun.Text}\nRaise proto-max-bulk-len and client-query-buffer-limit above that size, and run this command again.");
        return null;
    }

    private static IEnumerable<byte[][]> Parts(byte[] key, byte[] payload)
    {
        byte[] version = Encoding.ASCII.GetBytes($"{BinaryPrimitives.ReadUInt16LittleEndian(payload.AsSpan(^FooterBytes))}");
        return payload.Chunk(PartBytes).Select(part => Step(key, "ADD"u8, [version, part]));
    }

    private static byte[][] Step(byte[] key, ReadOnlySpan<byte> step, byte[][] arguments) =>
        ["RESTORE-PART"u8.ToArray(), key, step.ToArray(), .. arguments];
}
