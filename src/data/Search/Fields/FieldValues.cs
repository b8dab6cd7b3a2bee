using System;
using System.Collections.Generic;
using System.IO.Hashing;
using System.Linq;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Search;

/// <summary>
/// What a document has at a path: the field of a hash, or the matches of a JSON path.
/// Contract: it points into the native memory of the key, and is valid until the keyspace changes.
/// </summary>
public sealed unsafe class FieldValues
{
    private const int KeptPlaces = 4096, ManyItems = 65_536, NumbersInBlock = 256;

    private readonly byte[] _digits = new byte[DecimalText.MaxBytes];
    private readonly List<JsonPlace> _matches = [];
    private readonly List<JsonPlace> _items = [];
    private byte* _text;
    private int _length;

    /// <summary>0 if the document lacks the field.</summary>
    public int Count { get; private set; }

    public bool IsJson { get; private set; }

    /// <summary>The number of values, with arrays replaced by their elements, and without nulls.</summary>
    public int ItemCount => IsJson ? Items.Count : Count;

    private List<JsonPlace> Items
    {
        get
        {
            if (_items.Count > 0) return _items;
            foreach (JsonPlace match in _matches)
            {
                for (int i = 0; i < (match.Value.IsArray ? match.Value.Count : 1); i++)
                {
                    JsonPlace item = match.Value.IsArray ? match.Child(i) : match;
                    if (item.Value.Kind != JsonKind.Null) _items.Add(item);
                }
            }

            return _items;
        }
    }

    /// <summary>The field of a hash, or a JSON string or boolean; empty for other JSON values.</summary>
    public ReadOnlySpan<byte> Text(int index) =>
        IsJson ? TextOf(in Json(index)) : _text is null ? _digits.AsSpan(0, _length) : new(_text, _length);

    public ref readonly JsonValue Json(int index) => ref _matches[index].Value;

    public ReadOnlySpan<byte> ItemText(int index) => IsJson ? TextOf(in Item(index)) : Text(0);

    public ref readonly JsonValue Item(int index) => ref Items[index].Value;

    public bool TryGetNumber(int item, out double number)
    {
        if (!IsJson) return FloatText.TryParse(Text(0), out number) && !double.IsNaN(number);
        number = Item(item).IsNumber ? Item(item).Real : 0;
        return Item(item).IsNumber;
    }

    /// <summary>The texts of the items, in memory of their own.</summary>
    internal IEnumerable<ReadOnlyMemory<byte>> CopyTexts()
    {
        int[] starts = new int[ItemCount + 1];
        for (int i = 1; i < starts.Length; i++) starts[i] = starts[i - 1] + ItemText(i - 1).Length;
        byte[] all = new byte[starts[^1]];
        for (int i = 0; i < starts.Length - 1; i++) ItemText(i).CopyTo(all.AsSpan(starts[i]));
        return Enumerable.Range(0, starts.Length - 1).Select(ReadOnlyMemory<byte> (i) => all.AsMemory(starts[i]..starts[i + 1]));
    }

    /// <summary>Returns an error unless all items are strings.</summary>
    internal string? CheckTexts(bool allowsBooleans)
    {
        for (int i = 0, count = IsJson ? ItemCount : 0; i < count; i++)
        {
            JsonKind kind = Item(i).Kind;
            if (kind != JsonKind.Text && !(allowsBooleans && kind == JsonKind.Bool)) return "Invalid JSON type: the field takes strings";
        }

        return null;
    }

    /// <summary>A hash of the values, which is 0 only if there are none.</summary>
    internal ulong Fingerprint(ulong seed)
    {
        if (!IsJson) return Count == 0 ? 0 : XxHash3.HashToUInt64(Text(0), (long)seed) | 1;
        long items = 0;
        foreach (JsonPlace match in _matches) items += match.Value.IsArray ? match.Value.Count : 0;
        // Snapshots have the fingerprints, so another hash for all fields would index every document of an older one again.
        foreach (JsonPlace match in _matches)
            seed = items > ManyItems && match.Value.IsArray ? MixInBlocks(seed, match.Value.Items) : Mix(seed, in match.Value);
        return Count == 0 ? 0 : seed | 1;
    }

    internal void Clear() => (Count, IsJson) = (0, false);

    internal void Set(ListpackElement element)
    {
        (Count, IsJson) = (1, false);
        _text = element.IsInteger ? null : (byte*)Unsafe.AsPointer(ref MemoryMarshal.GetReference(element.Bytes));
        _length = element.IsInteger ? element.CopyTo(_digits) : element.Length;
    }

    internal void Set(ReadOnlySpan<JsonPlace> matches)
    {
        (Count, IsJson) = (matches.Length, true);
        _matches.Clear();
        _items.Clear();
        if (_matches.Capacity + _items.Capacity > KeptPlaces) _matches.Capacity = _items.Capacity = 0;
        _matches.AddRange(matches);
    }

    private static ReadOnlySpan<byte> TextOf(ref readonly JsonValue value) =>
        value.Kind == JsonKind.Text ? value.Text : value.Kind != JsonKind.Bool ? default : value.IsTrue ? "true"u8 : "false"u8;

    // Many times as fast for numbers.
    private static ulong MixInBlocks(ulong hash, ReadOnlySpan<JsonValue> items)
    {
        Span<double> block = stackalloc double[NumbersInBlock];
        hash += (ulong)items.Length;
        while (!items.IsEmpty)
        {
            int count = 0;
            for (; count < Math.Min(items.Length, block.Length) && items[count].IsNumber; count++) block[count] = items[count].Real;
            hash = count == 0 ? Mix(hash, in items[0]) : XxHash3.HashToUInt64(MemoryMarshal.AsBytes(block[..count]), (long)hash);
            items = items[Math.Max(1, count)..];
        }

        return hash;
    }

    private static ulong Mix(ulong hash, ref readonly JsonValue value)
    {
        double number = value.IsNumber ? value.Real : value.IsContainer ? value.Count : value.IsTrue ? 1 : 0;
        hash =
            XxHash3.HashToUInt64(value.Kind == JsonKind.Text ? value.Text : new(&number, sizeof(double)), (long)hash) + (ulong)value.Kind;
        if (!value.IsArray) return hash;
        foreach (ref readonly JsonValue item in value.Items) hash = Mix(hash, in item);
        return hash;
    }
}
