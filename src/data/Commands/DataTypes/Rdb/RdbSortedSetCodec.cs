using System;
using System.Buffers.Text;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// Sorted sets:
///
/// <code>
/// SortedSetListpack   listpack of members and scores
/// SortedSet2          members, then for each: string, score f64 (little-endian)
/// SortedSet           members, then for each: string, score as text with its length
/// SortedSetZiplist    ziplist of members and scores
/// </code>
/// </summary>
internal sealed class RdbSortedSetCodec : RdbCodec
{
    private static readonly RdbFormat[] KnownFormats =
    [
        new(RdbType.SortedSet, ObjectEncoding.SkipList, IsCounted: true),
        new(RdbType.SortedSet2, ObjectEncoding.SkipList, IsCounted: true),
        new(RdbType.SortedSetZiplist, ObjectEncoding.SkipList, "Zset ziplist integrity check failed."),
        new(RdbType.SortedSetListpack, ObjectEncoding.Listpack, "Zset listpack integrity check failed."),
    ];

    public override ObjectType Type => ObjectType.SortedSet;

    public override RdbFormat[] Formats => KnownFormats;

    public override byte CodeOf(ObjectEncoding encoding, RdbForm form) =>
        encoding == ObjectEncoding.Listpack ? RdbType.SortedSetListpack : RdbType.SortedSet2;

    public override void Write(RdbBuffer buffer, RdbForm form, ObjectEncoding encoding, ReadOnlySpan<byte> part)
    {
        if (encoding == ObjectEncoding.Listpack)
        {
            buffer.String(part);
            return;
        }

        for (var reader = new ElementReader(part); !reader.IsAtEnd;)
        {
            buffer.String(reader.Bytes());
            buffer.Int64((ulong)reader.Int64());
        }
    }

    public override bool Read(RdbFormat format, ref RdbCursor cursor, RdbScratch scratch, ElementBuffer items)
    {
        if (!format.IsCounted) return base.Read(format, ref cursor, scratch, items);
        ReadOnlySpan<byte> member = cursor.String(scratch.First);
        double score = format.Code == RdbType.SortedSet2 ? BitConverter.Int64BitsToDouble(cursor.Int64()) : TextScore(ref cursor);
        if (double.IsNaN(score)) cursor.Refuse();
        if (!cursor.IsGood) return false;
        items.Add(member);
        items.Add(score);
        return false;
    }

    protected override bool TryBlock(RdbFormat format, ReadOnlySpan<byte> block, ElementBuffer items)
    {
        if (format.Code == RdbType.SortedSetZiplist) return TryZiplist(block, items, hasPairs: true);
        if (!PackedCheck.IsSortedSet(block)) return false;
        if (!Listpack.IsEmpty(block)) items.AddRaw(block);
        return true;
    }

    protected override bool TryZiplistElement(ReadOnlySpan<byte> element, bool isValue, ElementBuffer items)
    {
        if (!isValue)
        {
            items.Add(element);
            return true;
        }

        bool isScore = FloatText.TryParse(element, out double score);
        items.Add(score);
        return isScore;
    }

    private static double TextScore(ref RdbCursor cursor)
    {
        const byte NotANumber = 253, PlusInfinity = 254, MinusInfinity = 255;
        byte length = cursor.Byte();
        if (length == PlusInfinity) return double.PositiveInfinity;
        if (length == MinusInfinity) return double.NegativeInfinity;
        if (length == NotANumber) return double.NaN;
        ReadOnlySpan<byte> text = cursor.Take(length);
        if (cursor.IsGood && Utf8Parser.TryParse(text, out double score, out int read) && read == length) return score;
        cursor.Refuse();
        return 0;
    }
}
