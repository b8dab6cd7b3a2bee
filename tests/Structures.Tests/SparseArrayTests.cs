using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Memory;
using Xunit;

namespace Hexad.Structures.Tests;

/// <summary>Arrays against a sorted dictionary.</summary>
public sealed class SparseArrayTests : IDisposable, INodeGuard
{
    private static readonly string[] Values =
    [
        "", "a", "1234567", "\u00ff\0\r\n\u0080\u00ff\u00ff", "12345678", "-12345678", "012345678", "2305843009213693951",
        "2305843009213693952", "-2305843009213693952", "-2305843009213693953", "-1.2345e+10", "123456789.12345", "123456789.123456",
        "eeeeeeeeeeeeeee", "eight by", new('v', 5000),
    ];

    private readonly SlabAllocator _slabs = new();
    private readonly CollectionMemory _memory;
    private readonly SparseArrays _arrays;
    private readonly SortedDictionary<ulong, string> _model = [];
    private SeededRandom _random = new(1);
    private NodeCapture? _capture;
    private nint _root;

    public SparseArrayTests()
    {
        _memory = new CollectionMemory(_slabs);
        _arrays = new SparseArrays(_memory);
        _root = _arrays.Create();
    }

    public static TheoryData<ulong> Seeds => [1, 2, 3, 4];

    public void Dispose() => _slabs.Dispose();

    void INodeGuard.BeforeChange(nint node) => _capture!.Take(node);

    [Fact]
    public void An_element_is_an_integer_if_its_text_is_one()
    {
        const string Characters = "0001234567899--/:.\0\u00b0\u00ff";
        IEnumerable<string> random = Enumerable.Range(0, 50_000).Select(i => string.Concat(
            Enumerable.Range(0, _random.Below(10)).Select(_ => Characters[_random.Below(i % 2 == 0 ? 14 : Characters.Length)])));
        foreach (byte[] text in random.Concat(Values).Select(Encoding.Latin1.GetBytes))
        {
            bool isInteger = NumberText.TryInt64(text, out long expected);
            Assert.Equal(isInteger, ArraySlot.TryInteger(ArraySlot.Create(_slabs, text), out long number));
            if (isInteger) Assert.Equal(expected, number);
        }
    }

    [Fact]
    public unsafe void Short_integers_are_added_up_as_one_by_one()
    {
        string[] odd = [.. Values, "0", "00", "07", "-5", "-0", "1/", ":1", "12 ", "1\u00b0", "9999999"];
        for (int round = 0; round < 3000; round++)
        {
            byte[][] texts = [.. Enumerable.Range(0, _random.Below(64)).Select(_ => Encoding.Latin1.GetBytes(
                _random.Below(25) == 0 ? odd[_random.Below(odd.Length)] : $"{_random.Below(10_000_000) >> _random.Below(24)}"))];
            long[] plain = [.. texts.TakeWhile(static text => text.Length < 8 && NumberText.TryInt64(text, out _)).Select(
                static text => long.Parse(text))];
            fixed (ulong* slots = texts.Select(text => ArraySlot.Create(_slabs, text)).ToArray())
            {
                Assert.Equal(plain.Length, ArraySlot.AddShortIntegers(slots, texts.Length, out (long, long, long) totals));
                Assert.Equal((plain.Sum(), plain.Append(long.MaxValue).Min(), plain.Append(long.MinValue).Max()), totals);
            }
        }
    }

    [Theory]
    [InlineData(0, 0, 699)]
    [InlineData(5, 63, 64)]
    [InlineData(70, 100, 600)]
    public void A_range_has_the_elements_between_the_gaps(int gapEvery, int from, int to)
    {
        int[] indexes = [.. Enumerable.Range(0, 700).Where(i => gapEvery == 0 || i % gapEvery != 0)];
        foreach (int index in indexes) _arrays.Set(_root, (ulong)index, Encoding.ASCII.GetBytes($"{index}"));
        var found = new List<(long, long)>();
        for (var cursor = new ArrayCursor(_root, (ulong)from, (ulong)to); cursor.MoveNext() && cursor.TryInteger(out long number);)
            found.Add(((long)cursor.Index, number));
        Assert.Equal(indexes.Where(i => i >= from && i <= to).Select(static i => ((long)i, (long)i)), found);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Random_changes_keep_the_array_equal_to_its_model_and_freeing_returns_all_memory(ulong seed)
    {
        _random = new SeededRandom(seed);
        for (int step = 1; step <= 3000; step++)
        {
            Change();
            ulong from = Index(), to = Index();
            IEnumerable<KeyValuePair<ulong, string>> within = _model.Where(e => e.Key >= Math.Min(from, to) && e.Key <= Math.Max(from, to));
            if (step % 20 == 0) Assert.Equal(from > to ? within.Reverse() : within, Elements(_root, from, to));
            if (step % 300 == 0) CompareWhole();
        }

        Free(_root);
        Assert.Equal(0, _slabs.UsedBytes);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_capture_has_the_elements_of_its_start_whatever_changes_meanwhile(ulong seed)
    {
        _random = new SeededRandom(seed);
        for (int round = 0; round < 20; round++)
        {
            for (int i = 0; i < 60; i++) Change();
            Set(Index());
            SparseArrays.SetCursor(_root, seed);
            KeyValuePair<ulong, string>[] before = [.. _model];
            using var pieces = new ElementBuffer();
            (_capture, _memory.Guard) = (_arrays.BeginCapture(_root), this);
            SparseArrays.SetCursor(_root, 0);
            do Change();
            while (!_capture.Copy(pieces, 1 + _random.Below(300)));
            _capture.Dispose();
            _memory.Guard = null;
            Assert.Equal(before, Read(pieces, cursor: seed).OrderBy(element => element.Key));
        }
    }

    [Fact]
    public void Neighbouring_numbers_take_less_than_nine_bytes_each()
    {
        const int Count = 100_000;
        for (ulong i = 0; i < Count; i++) _arrays.Set(_root, i, Encoding.ASCII.GetBytes($"{i}.{i % 1000}"));
        Assert.InRange(_slabs.UsedBytes, 8 * Count, 9 * Count);
    }

    private static List<KeyValuePair<ulong, string>> Elements(nint root, ulong from, ulong to)
    {
        List<KeyValuePair<ulong, string>> found = [];
        byte[] room = new byte[SparseArrays.RoomBytes];
        for (var cursor = new ArrayCursor(root, from, to); cursor.MoveNext();)
            found.Add(new(cursor.Index, Encoding.Latin1.GetString(cursor.Value(room))));
        return found;
    }

    private static List<KeyValuePair<ulong, string>> Read(ElementBuffer pieces, ulong cursor)
    {
        var reader = new ArrayPieceReader(pieces.Bytes);
        Assert.True(reader.MoveNext());
        Assert.Equal((ArrayPiece.Cursor, cursor), (reader.Piece, reader.Number));
        List<KeyValuePair<ulong, string>> found = [];
        while (reader.MoveNext())
            if (reader.Piece == ArrayPiece.Element) found.Add(new(reader.Number, Encoding.Latin1.GetString(reader.Value)));
        return found;
    }

    private ulong Index() => _random.Below(10) switch
    {
        0 => SparseArrays.MaxIndex - (ulong)_random.Below(300),
        1 => _random.Next() >> 1,
        _ => (ulong)_random.Below(1200),
    };

    private void Set(ulong index)
    {
        string value = Values[_random.Below(Values.Length)];
        Assert.Equal(!_model.ContainsKey(index), _arrays.Set(_root, index, Encoding.Latin1.GetBytes(value)));
        _model[index] = value;
    }

    private void Change()
    {
        ulong index = Index();
        int kind = _random.Below(100);
        if (kind < 50) Set(index);
        else if (kind < 60) for (int left = _random.Below(300); left > 0 && index <= SparseArrays.MaxIndex; left--) Set(index++);
        else if (kind < 90) Remove(index, index);
        else if (kind < 96) Remove(index, index + Math.Min((ulong)_random.Below(400), SparseArrays.MaxIndex - index));
        else if (kind < 99) Remove(Math.Max(index, 1000), SparseArrays.MaxIndex);
        else if (_model.Count > 0) Unroll(index % (_model.Keys.Last() + 1), (ulong)_random.Below(2000) + 1);
    }

    private void Remove(ulong first, ulong last)
    {
        ulong[] within = [.. _model.Keys.Where(index => index >= first && index <= last)];
        Assert.Equal(within.Length, _arrays.Remove(_root, first, last));
        foreach (ulong index in within) _model.Remove(index);
    }

    private void Unroll(ulong newest, ulong most)
    {
        ulong length = _model.Keys.Last() + 1;
        Stack<string> kept = [];
        for (ulong at = newest; (ulong)kept.Count < most && _model.Remove(at, out string? value); at = at == 0 ? length - 1 : at - 1)
            kept.Push(value);
        _model.Clear();
        foreach (string value in kept) _model.Add((ulong)_model.Count, value);
        Assert.Equal(kept.Count, _arrays.Unroll(_root, newest, most));
    }

    private void CompareWhole()
    {
        ulong path = 0;
        do
        {
            var budget = new SliceBudget(3);
            path = _arrays.Relocate(ref _root, path, ref budget);
        }
        while (path != 0);
        nint copy = _arrays.Duplicate(_root);
        _arrays.Validate(_root);
        _arrays.Validate(copy);
        Assert.Equal(_model.Count == 0 ? 0 : _model.Keys.Last() + 1, SparseArrays.LengthOf(copy));
        Assert.Equal(_model, Elements(copy, 0, SparseArrays.MaxIndex));
        using var pieces = new ElementBuffer();
        for (UInt128 cursor = 0; (cursor = _arrays.CopyPage(copy, cursor, pieces, 1 + _random.Below(2000))) != 0;)
            Assert.NotEqual(0, pieces.Count);
        Assert.Equal(_model, Read(pieces, cursor: 0));
        Free(copy);
    }

    private void Free(nint root)
    {
        for (var budget = new SliceBudget(2); !_arrays.FreeSlice(root, ref budget);) budget = new SliceBudget(2);
    }
}
