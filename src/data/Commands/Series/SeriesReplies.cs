using System;
using System.Buffers.Binary;
using System.Buffers.Text;
using System.Runtime.InteropServices;
using Hexad.Core;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>The shapes that replies about series have in RESP2 and RESP3.</summary>
internal static class SeriesReplies
{
    private const int MaxValueBytes = 40, MaxSampleBytes = 32 + MaxValueBytes;
    private const ushort LineEnd = '\r' | '\n' << 8;

    /// <summary>Begins a map; in RESP2, an array with one array for each <see cref="Entry"/>.</summary>
    public static void Table(ReplyWriter reply, long entries)
    {
        if (reply.Resp3) reply.Map(entries);
        else reply.Array(entries);
    }

    /// <summary>Begins an entry of a table. Its values follow.</summary>
    public static void Entry(ReplyWriter reply, ReadOnlySpan<byte> name, int values)
    {
        if (!reply.Resp3) reply.Array(1 + values);
        reply.Bulk(name);
        reply.Tuple(values);
    }

    /// <summary>An empty value stands for a selected label that the series lacks.</summary>
    public static void Labels(ReplyWriter reply, ReadOnlySpan<byte> labels)
    {
        Table(reply, LabelReader.CountOf(labels));
        for (var label = new LabelReader(labels); label.MoveNext();)
        {
            Entry(reply, label.Name, values: 1);
            if (label.Value.IsEmpty) reply.Null();
            else reply.Bulk(label.Value);
        }
    }

    /// <summary>Writes rows of a timestamp and <paramref name="width"/> values, which may have an array of their own.</summary>
    public static void Rows(ReplyWriter reply, ReadOnlySpan<byte> rows, int width, bool isNested = false)
    {
        if (width == 1 && !isNested)
        {
            foreach (Sample sample in MemoryMarshal.Cast<byte, Sample>(rows)) Sample(reply, sample);
            return;
        }

        for (var numbers = new ElementReader(rows); !numbers.IsAtEnd;)
        {
            reply.Array(isNested ? 2 : 1 + width);
            reply.Integer(numbers.Int64());
            if (isNested) reply.Array(width);
            for (int i = 0; i < width; i++) reply.Target.Advance(Value(reply.Target.Reserve(MaxValueBytes), numbers.Double(), reply.Resp3));
        }
    }

    /// <summary>Writes an integer that has been formatted.</summary>
    public static void Integer(ReplyWriter reply, ReadOnlySpan<byte> digits)
    {
        Span<byte> to = reply.Target.Reserve(digits.Length + 3);
        to[0] = (byte)':';
        ShortBytes.Copy(digits, to[1..]);
        BinaryPrimitives.WriteUInt16LittleEndian(to[(1 + digits.Length)..], LineEnd);
        reply.Target.Advance(digits.Length + 3);
    }

    public static void Sample(ReplyWriter reply, Sample sample)
    {
        Span<byte> to = reply.Target.Reserve(MaxSampleBytes);
        "*2\r\n:"u8.CopyTo(to);
        Utf8Formatter.TryFormat((ulong)sample.Time, to[5..], out int digits);
        BinaryPrimitives.WriteUInt16LittleEndian(to[(5 + digits)..], LineEnd);
        reply.Target.Advance(7 + digits + Value(to[(7 + digits)..], sample.Value, reply.Resp3));
    }

    // As Redis: in RESP2 it is a simple string, in a notation of its own.
    private static int Value(Span<byte> to, double value, bool isResp3)
    {
        to[0] = isResp3 ? (byte)',' : (byte)'+';
        int length = ShortDecimal(value, to[1..]);
        if (length == 0) length = isResp3 ? NumberText.Double(value, to[1..]) : NumberText.DoubleOfSample(value, to[1..]);
        BinaryPrimitives.WriteUInt16LittleEndian(to[(1 + length)..], LineEnd);
        return length + 3;
    }

    // Most samples are at least 1 and have few places. Both notations agree on those. Returns 0 for any other.
    private static int ShortDecimal(double value, Span<byte> to)
    {
        const uint Scale = 10_000;
        double size = Math.Abs(value), scaled = Math.Round(size * Scale);
        if (size is not (>= 1 and < 4e9) || scaled / Scale != size) return 0;
        (ulong whole, ulong fraction) = Math.DivRem((ulong)double.ConvertToIntegerNative<long>(scaled), Scale);
        int at = value < 0 ? 1 : 0;
        to[0] = (byte)'-';
        Utf8Formatter.TryFormat((uint)whole, to[at..], out int digits);
        at += digits;
        if (fraction != 0) to[at++] = (byte)'.';
        for (uint rest = (uint)fraction; rest != 0; rest = rest % (Scale / 10) * 10) to[at++] = (byte)('0' + rest / (Scale / 10));
        return at;
    }
}
