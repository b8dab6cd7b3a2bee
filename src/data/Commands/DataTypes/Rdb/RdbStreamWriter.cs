// Writes a stream in the form that RdbStreamReader describes, from the pieces of a snapshot (see StreamTree), which have the same order.
// This is the third form, or the second one, which Redis 7.0 reads and which lacks the time when a consumer was last active. An
// extended stream has the fifth form.
using System;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class RdbStreamWriter
{
    /// <summary>Writes one part.</summary>
    public static void Part(RdbBuffer buffer, ReadOnlySpan<byte> bytes, bool withActiveTimes)
    {
        for (var reader = new ElementReader(bytes); !reader.IsAtEnd;)
        {
            switch ((StreamPiece)reader.Byte())
            {
                case StreamPiece.Pack: Pack(buffer, ref reader); break;
                case StreamPiece.Facts: Facts(buffer, ref reader); break;
                case StreamPiece.Group: Group(buffer, ref reader); break;
                case StreamPiece.Pending: Pending(buffer, ref reader); break;
                case StreamPiece.Consumers or StreamPiece.ReleasedCount: buffer.LengthOf(reader.Int64()); break;
                case StreamPiece.Consumer: Consumer(buffer, ref reader, withActiveTimes); break;
                case StreamPiece.Limits: Numbers(buffer, ref reader, named: false, count: 3); break;
                case StreamPiece.Producer: Numbers(buffer, ref reader, named: true, count: 1); break;
                case StreamPiece.Produced: Numbers(buffer, ref reader, named: true, count: 2); break;
                case StreamPiece.Totals: Numbers(buffer, ref reader, named: false, count: 2); break;
                default: Ids(buffer, ref reader); break;
            }
        }
    }

    private static void Pack(RdbBuffer buffer, ref ElementReader reader)
    {
        Span<byte> key = stackalloc byte[StreamId.Bytes];
        Id(ref reader).WriteBigEndian(key);
        buffer.String(key);
        buffer.String(reader.Bytes());
    }

    private static void Facts(RdbBuffer buffer, ref ElementReader reader)
    {
        // Length; last, first and greatest deleted ID; entries added; groups.
        Numbers(buffer, ref reader, named: false, count: 9);
    }

    private static void Group(RdbBuffer buffer, ref ElementReader reader)
    {
        // Last ID, entries read, pending entries.
        reader.Int64();
        Numbers(buffer, ref reader, named: true, count: 4);
    }

    private static void Numbers(RdbBuffer buffer, ref ElementReader reader, bool named, int count)
    {
        if (named) buffer.String(reader.Bytes());
        for (int i = 0; i < count; i++) buffer.Unsigned((ulong)reader.Int64());
    }

    private static void Pending(RdbBuffer buffer, ref ElementReader reader)
    {
        Span<byte> key = stackalloc byte[StreamId.Bytes];
        reader.Int64();
        for (long left = reader.Int64(); left > 0; left--)
        {
            Id(ref reader).WriteBigEndian(key);
            buffer.Raw(key);
            long deliveredMs = reader.Int64(), deliveries = reader.Int64();
            bool isReleased = reader.Int64() == 0;
            buffer.Int64(isReleased ? 0 : (ulong)deliveredMs);
            buffer.Unsigned((ulong)deliveries);
        }
    }

    private static void Consumer(RdbBuffer buffer, ref ElementReader reader, bool withActiveTime)
    {
        reader.Int64();
        buffer.String(reader.Bytes());
        buffer.Int64((ulong)reader.Int64());
        long active = reader.Int64();
        if (withActiveTime) buffer.Int64((ulong)active);
        buffer.LengthOf(reader.Int64());
    }

    private static void Ids(RdbBuffer buffer, ref ElementReader reader)
    {
        Span<byte> key = stackalloc byte[StreamId.Bytes];
        for (long left = reader.Int64(); left > 0; left--)
        {
            Id(ref reader).WriteBigEndian(key);
            buffer.Raw(key);
        }
    }

    private static StreamId Id(ref ElementReader reader) => new((ulong)reader.Int64(), (ulong)reader.Int64());
}
