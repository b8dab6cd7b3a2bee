using System;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// The elements of a running SORT: copies, since the keyspace is searched for other keys in the meantime. The buffers are reused from call
/// to call.
/// </summary>
internal sealed class SortRows
{
    private const int ChunkBytes = 64 * 1024;
    private const int MaxKeptRows = 16 * 1024;

    private readonly RowOrder _order = new();
    private int _sortedCount;
    private byte[] _chunk = [];
    private int _used;
    private Row[] _rows = new Row[64];

    /// <summary>A range of bytes in one of the chunks; no text if <paramref name="Chunk"/> is null.</summary>
    private readonly record struct Text(byte[]? Chunk, int At, int Length)
    {
        public ReadOnlySpan<byte> Bytes => new(Chunk, At, Length);
    }

    private struct Row
    {
        public Text Element;
        public Text By;
        public double Score;
    }

    /// <summary>The number of elements.</summary>
    public int Count { get; private set; }

    /// <summary>Removes all elements.</summary>
    public void Clear()
    {
        if (_rows.Length > MaxKeptRows) _rows = new Row[64];
        else Array.Clear(_rows, 0, Count);
        if (_chunk.Length > ChunkBytes) _chunk = new byte[ChunkBytes];
        Count = _used = _sortedCount = 0;
        _order.Reset(0);
    }

    public void Add(ListpackElement element)
    {
        Span<byte> scratch = stackalloc byte[DecimalText.MaxBytes];
        Add(element.WriteText(scratch));
    }

    public void Add(ReadOnlySpan<byte> element)
    {
        if (Count == _rows.Length) Array.Resize(ref _rows, Count * 2);
        _rows[Count].Element = Keep(element);
        Count++;
    }

    /// <summary>The bytes of an element. After sorting, the index is its rank; elements that are added later follow.</summary>
    public ReadOnlySpan<byte> ElementAt(int index) => _rows[index < _sortedCount ? _order[index] : index].Element.Bytes;

    /// <summary>Sets the number by which to sort an element; the default is 0.</summary>
    public void SetScore(int index, double score) => _rows[index].Score = score;

    /// <summary>Sets the text by which to sort an element. Elements without one come first.</summary>
    public void SetBy(int index, ReadOnlySpan<byte> text) => _rows[index].By = Keep(text);

    /// <summary>Sorts by numbers, and by the elements if these are equal.</summary>
    public void SortByScore(bool descending)
    {
        _order.Reset(_sortedCount = Count);
        for (int i = 0; i < Count; i++) _order.Add(Directed(RowOrder.KeyOf(_rows[i].Score), descending), i);
        _order.Sort(new TextOrder(_rows, descending, bySet: false, wholly: true));
    }

    /// <summary>Sorts by the texts that were set, or by the elements themselves.</summary>
    /// <param name="descending">Whether to sort in descending order.</param>
    /// <param name="bySet">Whether texts were set.</param>
    /// <param name="wholly">Whether to compare texts to their end instead of up to a zero byte.</param>
    public void SortByText(bool descending, bool bySet, bool wholly)
    {
        var texts = new TextOrder(_rows, descending, bySet, wholly);
        _order.Reset(_sortedCount = Count);
        for (int i = 0; i < Count; i++) _order.Add(Directed(RowOrder.KeyOf(texts.BytesOf(i)), descending), i);
        _order.Sort(texts);
    }

    private Text Keep(ReadOnlySpan<byte> bytes)
    {
        if (_chunk.Length - _used < bytes.Length)
        {
            _chunk = new byte[Math.Max(ChunkBytes, bytes.Length)];
            _used = 0;
        }

        ShortBytes.Copy(bytes, _chunk.AsSpan(_used));
        var kept = new Text(_chunk, _used, bytes.Length);
        _used += bytes.Length;
        return kept;
    }

    private static ulong Directed(ulong key, bool descending) => descending ? ~key : key;

    // As Redis, which uses a merge sort: equal elements keep their order, also in descending order.
    private readonly struct TextOrder(Row[] rows, bool descending, bool bySet, bool wholly) : IRowTies
    {
        public bool IsBefore(int row, int other) => (descending ? Compare(other, row) : Compare(row, other)) < 0;

        // As Redis, which compares C strings in the C locale.
        public ReadOnlySpan<byte> BytesOf(int row)
        {
            ReadOnlySpan<byte> text = TextOf(row).Bytes;
            int end = wholly ? -1 : text.IndexOf((byte)0);
            return end < 0 ? text : text[..end];
        }

        private Text TextOf(int row) => bySet ? rows[row].By : rows[row].Element;

        private int Compare(int x, int y) => TextOf(x).Chunk is null || TextOf(y).Chunk is null
            ? (TextOf(x).Chunk is null ? 0 : 1) - (TextOf(y).Chunk is null ? 0 : 1)
            : BytesOf(x).SequenceCompareTo(BytesOf(y));
    }
}
