using System;
using System.Collections.Generic;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Search;

/// <summary>
/// A field whose values are ordered keys of 64 bits, never 0. They are kept twice: sorted, for narrow ranges, and by document, for wide
/// ranges, for sorting and for removal.
/// </summary>
internal abstract class RangeIndex(IndexMemory memory, FieldDefinition field) : FieldIndex, IManyValues
{
    private readonly ByteColumn _further = new(memory);

    public OrderedPairs Sorted { get; } = new(memory);

    /// <summary>The first key of each document; 0 if it has none.</summary>
    public SparseArray<ulong> First { get; } = new(memory);

    public bool MayHaveSeveral => _further.Count > 0;

    public ReadOnlySpan<ulong> FurtherOf(int document) => MemoryMarshal.Cast<byte, ulong>(_further[document]);

    public override string? Check(FieldValues values)
    {
        for (int i = 0, count = values.ItemCount; i < count; i++)
        {
            if (KeyOf(values, i) == 0) return Complaint(values, i);
        }

        return null;
    }

    public override void Add(int document, FieldValues values)
    {
        int count = values.ItemCount;
        if (count == 0) return;
        Span<ulong> keys = count <= 8 ? stackalloc ulong[8] : new ulong[count];
        for (int i = 0; i < count; i++)
        {
            keys[i] = KeyOf(values, i);
            if (!field.Has(FieldOptions.NoIndex)) Sorted.Add(new(keys[i], document));
        }

        Keep(document, keys[..count]);
    }

    public override void Remove(int document)
    {
        if (First.Get(document) == 0) return;
        Sorted.Remove(new(First[document], document));
        foreach (ulong key in FurtherOf(document)) Sorted.Remove(new(key, document));
        First.Remove(document);
        _further.Clear(document);
    }

    public long RemovalBytes(int document) => _further[document].Length;

    public IEnumerable<int> Replace(int document, FieldValues values)
    {
        ulong[] keys = new ulong[values.ItemCount];
        for (int i = 0; i < keys.Length; i++) keys[i] = KeyOf(values, i);
        return Replace(document, keys);
    }

    public override bool FreeSlice(ref SliceBudget budget) =>
        First.FreeSlice(ref budget) && Sorted.FreeSlice(ref budget) && _further.FreeSlice(ref budget);

    public override ulong Digest(DocumentTable documents)
    {
        ulong sum = 0;
        for (OrderedPair next = default; Sorted.From(next, ulong.MaxValue) is [.., var last] pairs; next = last.Successor)
        {
            foreach ((ulong key, int document) in pairs)
                sum += XxHash3.HashToUInt64(documents.KeyOf(document), (long)key) ^ First[document];
        }

        return sum;
    }

    /// <summary>0 if the item is not valid.</summary>
    protected abstract ulong KeyOf(FieldValues values, int item);

    protected abstract string Complaint(FieldValues values, int item);

    private IEnumerable<int> Replace(int document, ulong[] keys)
    {
        ulong[] further = [.. FurtherOf(document)];
        _further.Clear(document);
        Remove(document);
        foreach (ulong key in further)
        {
            Sorted.Remove(new(key, document));
            yield return 1;
        }

        foreach (ulong key in field.Has(FieldOptions.NoIndex) ? [] : keys)
        {
            Sorted.Add(new(key, document));
            yield return 1;
        }

        if (keys.Length > 0) Keep(document, keys);
    }

    private void Keep(int document, ReadOnlySpan<ulong> keys)
    {
        First.Reach(document) = keys[0];
        if (keys.Length > 1) _further.Set(document, MemoryMarshal.AsBytes(keys[1..]));
    }
}

internal sealed class NumericIndex(IndexMemory memory, FieldDefinition field) : RangeIndex(memory, field)
{
    private const ulong Sign = 1UL << 63;

    /// <summary>Keys are in the order of their numbers.</summary>
    public static ulong KeyOf(double number) =>
        number < 0 ? ~BitConverter.DoubleToUInt64Bits(number) : BitConverter.DoubleToUInt64Bits(number) | Sign;

    /// <summary>NaN for 0.</summary>
    public static double NumberOf(ulong key) => BitConverter.UInt64BitsToDouble(key >= Sign ? key - Sign : ~key);

    protected override ulong KeyOf(FieldValues values, int item) => values.TryGetNumber(item, out double number) ? KeyOf(number) : 0;

    protected override string Complaint(FieldValues values, int item) =>
        values.IsJson ? "Invalid JSON type: the field takes numbers" : $"Invalid numeric value: '{ArgumentCursor.Shown(values.Text(0))}'";
}

/// <summary>The key of a point is its geohash, as GEOADD makes it, plus one.</summary>
internal sealed class GeoIndex(IndexMemory memory, FieldDefinition field) : RangeIndex(memory, field)
{
    protected override ulong KeyOf(FieldValues values, int item)
    {
        ReadOnlySpan<byte> text = values.ItemText(item).Trim((byte)' ');
        int gap = text.IndexOfAny(", "u8);
        return gap > 0 && FloatText.TryParse(text[..gap], out double longitude)
            && FloatText.TryParse(text[(gap + 1)..].TrimStart((byte)' '), out double latitude) && GeoHash.IsValid(new(longitude, latitude))
                ? (ulong)GeoHash.ScoreOf(new(longitude, latitude)) + 1
                : 0;
    }

    protected override string Complaint(FieldValues values, int item) =>
        $"Invalid geo string: '{ArgumentCursor.Shown(values.ItemText(item))}'";
}
