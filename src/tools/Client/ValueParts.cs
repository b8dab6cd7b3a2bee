using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.Linq;
using System.Text;

namespace Hexad.Client;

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
    public static long LimitOf(Func<IEnumerable<byte[][]>, List<Reply>?> call) =>
        call([["CONFIG"u8.ToArray(), "GET"u8.ToArray(), "proto-max-bulk-len"u8.ToArray()]]) is [{ Elements: [_, var limit] }]
            ? CNumber.Integer(limit.Text) : DefaultLimitBytes;

    /// <summary>Returns the reply that the RESTORE would get, which may be an error; null if a call has returned null.</summary>
    /// <param name="restore"><c>RESTORE key ttl payload [options]</c>.</param>
    /// <param name="call">Sends commands to the node, and returns all their replies.</param>
    public static Reply? Restore(byte[][] restore, Func<IEnumerable<byte[][]>, List<Reply>?> call)
    {
        (byte[] key, byte[] payload, byte[][] options) = (restore[1], restore[3], restore[4..]);
        if (payload.Length <= WholeBytes) return call([restore])?[0];
        byte[][] replace = Array.FindAll(options, static option => option.AsSpan().SequenceEqual("REPLACE"u8));
        if (call([Step(key, "BEGIN"u8, replace)]) is not [var begun]) return null;
        if (begun.IsError)
        {
            if (begun.StartsWith("BUSYKEY"u8) || begun.StartsWith("OOM "u8) || CallError.IsTransient(begun)) return begun;
            // Redis and Valkey take no parts, and neither does a node with such a replica.
            return payload.Length <= LimitOf(call) ? call([restore])?[0] : Reply.Scalar(ReplyKind.Error,
                $"{begun.Text}\nSo it takes no parts, and the value of {QuotedText.Quote(key)} has {payload.Length} bytes. "
                + "Raise proto-max-bulk-len and client-query-buffer-limit above that size, and run this command again.");
        }

        foreach (byte[][][] parts in Parts(key, payload).Chunk(PartsInFlight))
        {
            if (call(parts) is not { } replies) return null;
            // The first error ends the value, and the later ones follow from it.
            if (replies.Find(static reply => reply.IsError) is { } error) return error;
        }

        return call([Step(key, "END"u8, [restore[2], .. options])])?[0];
    }

    private static IEnumerable<byte[][]> Parts(byte[] key, byte[] payload)
    {
        byte[] version = Encoding.ASCII.GetBytes($"{BinaryPrimitives.ReadUInt16LittleEndian(payload.AsSpan(^FooterBytes))}");
        return payload.Chunk(PartBytes).Select(part => Step(key, "ADD"u8, [version, part]));
    }

    private static byte[][] Step(byte[] key, ReadOnlySpan<byte> step, byte[][] arguments) =>
        ["RESTORE-PART"u8.ToArray(), key, step.ToArray(), .. arguments];
}
