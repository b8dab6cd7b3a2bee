using System;
using System.Collections.Generic;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Hexad.Core;
using Hexad.Structures;
using Hexad.Wire.Bus;

namespace Hexad.Search;

/// <summary>What the scorers need of a document.</summary>
internal record struct DocumentWeights(float Score, int Length, int MaxFrequency);

/// <summary>
/// The keys of an index, with their document numbers. A key keeps its number through all changes. The number of a removed key is used
/// again once every query that was open at the removal has ended, so a query that yields never takes one key for another.
/// </summary>
public sealed class DocumentTable
{
    private readonly NumberedNames _keys;
    private readonly NativeArray<ulong> _live;
    private readonly SparseArray<ushort> _slots;
    private readonly SparseArray<DocumentWeights> _weights;
    private readonly SparseArray<long> _deadlinesMs;
    private readonly OrderedPairs _byDeadline;
    private readonly NativeArray<int> _removed;
    private readonly NativeArray<(int Count, long Length)> _bySlot;
    private readonly SlotSet _usedSlots = new();

    // For each open query, the number of removals before it. They ascend.
    private readonly List<long> _pins = [];
    private long _removalCount;
    private int _heldCount;

    internal DocumentTable(IndexMemory memory, KeyHasher hasher, KeySlots keySlots)
    {
        (Memory, KeySlots) = (memory, keySlots);
        (_keys, _live, _slots, _weights) = (new(memory, hasher), new(memory), new(memory), new(memory));
        (_deadlinesMs, _byDeadline, _removed, _bySlot) = (new(memory), new(memory), new(memory), new(memory));
    }

    public KeySlots KeySlots { get; }

    public int Count => _keys.Count;

    /// <summary>All document numbers are less than this.</summary>
    public int End => _keys.End;

    internal IndexMemory Memory { get; }

    internal long TotalLength { get; private set; }

    internal ReadOnlySpan<ulong> Live => _live.Span;

    /// <summary>Whether <see cref="ReleaseSome"/> has removed keys to free, which no query needs any more.</summary>
    public bool HasUnneededKeys => _heldCount > (_pins.Count == 0 ? 0 : _removalCount - _pins[0]);

    public bool IsLive(int document) => (_live.Get(document >> 6) >> document & 1) != 0;

    public ReadOnlySpan<byte> KeyOf(int document) => _keys[document];

    /// <summary>Brings the names of a few keys into the cache.</summary>
    internal void FetchKeys(ReadOnlySpan<int> documents) => _keys.Fetch(documents);

    public int SlotOf(int document) => _slots.Get(document);

    /// <summary>The number of a key, or -1.</summary>
    public int Find(ReadOnlySpan<byte> key) => _keys.Find(key);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal DocumentWeights WeightsOf(int document) => _weights.Get(document);

    internal int Add(ReadOnlySpan<byte> key)
    {
        ReleaseSome();
        return Enter(_keys.Add(key));
    }

    internal void AddAt(int document, ReadOnlySpan<byte> key) => Enter(_keys.AddAt(document, key));

    internal void Remove(int document)
    {
        SetWeights(document, default);
        SetDeadline(document, 0);
        CountInSlot(document, -1, 0);
        _live[document >> 6] &= ~(1UL << document);
        _weights.Remove(document);
        _keys.Unlink(document);
        _removed.Add(document);
        (_removalCount, _heldCount) = (_removalCount + 1, _heldCount + 1);
        ReleaseSome();
    }

    internal void SetWeights(int document, DocumentWeights weights)
    {
        int growth = weights.Length - _weights[document].Length;
        TotalLength += growth;
        CountInSlot(document, 0, growth);
        _weights[document] = weights;
    }

    /// <summary>Notes when the key or the first of its fields expires; 0 for never.</summary>
    internal void SetDeadline(int document, long deadlineMs)
    {
        long oldMs = _deadlinesMs.Get(document);
        if (oldMs == deadlineMs) return;
        if (oldMs != 0) _byDeadline.Remove(new((ulong)oldMs, document));
        if (deadlineMs == 0) _deadlinesMs.Remove(document);
        else _byDeadline.Add(new((ulong)(_deadlinesMs.Reach(document) = deadlineMs), document));
    }

    /// <summary>A document whose deadline has passed, or -1.</summary>
    internal int FirstDue(UnixMs now) =>
        now.Value > 0 && _byDeadline.From(default, (ulong)now.Value - 1) is [var first, ..] ? first.Number : -1;

    /// <summary>Whether all documents are in these slots. Slots are counted from the first such question on.</summary>
    internal bool IsWithin(SlotSet? slots)
    {
        if (slots is null || slots.Count == SlotIndex.Count || Count == 0) return true;
        if (_bySlot.Length == 0)
        {
            _bySlot.Resize(SlotIndex.Count);
            for (int document = 0; document < End; document++)
            {
                if (IsLive(document)) CountInSlot(document, 1, _weights[document].Length);
            }
        }

        ReadOnlySpan<ulong> used = MemoryMarshal.Cast<byte, ulong>(_usedSlots.Bits), given = MemoryMarshal.Cast<byte, ulong>(slots.Bits);
        ulong outside = 0;
        for (int i = 0; i < used.Length; i++) outside |= used[i] & ~given[i];
        return outside == 0;
    }

    internal (long Count, long Length) TotalsOf(SlotSet? slots)
    {
        if (slots is null || IsWithin(slots)) return (Count, TotalLength);
        long count = 0, length = 0;
        for (int slot = 0; slot < SlotIndex.Count; slot++)
        {
            if (slots.Has(slot)) (count, length) = (count + _bySlot[slot].Count, length + _bySlot[slot].Length);
        }

        return (count, length);
    }

    /// <summary>Keeps the numbers and keys of documents that are removed from now on, until <see cref="Unpin"/>.</summary>
    internal long Pin()
    {
        _pins.Add(_removalCount);
        return _removalCount;
    }

    internal void Unpin(long pin)
    {
        _pins.Remove(pin);
        ReleaseSome();
    }

    internal bool FreeSlice(ref SliceBudget budget)
    {
        _heldCount = 0;
        _live.Free();
        _removed.Free();
        _bySlot.Free();
        return _slots.FreeSlice(ref budget) && _weights.FreeSlice(ref budget) && _deadlinesMs.FreeSlice(ref budget)
            && _keys.FreeSlice(ref budget) && _byDeadline.FreeSlice(ref budget);
    }

    internal void ReleaseSome()
    {
        const int MaxAtOnce = 1024;
        for (int i = 0; i < MaxAtOnce && HasUnneededKeys; i++)
        {
            int document = _removed[_removed.Length - _heldCount--];
            _keys.Release(document);
            _slots.Remove(document);
        }

        if (_heldCount > _removed.Length / 2) return;
        _removed.Span[^_heldCount..].CopyTo(_removed.Span);
        _removed.Resize(_heldCount);
    }

    private int Enter(int document)
    {
        _live.Reach(document >> 6) |= 1UL << document;
        _slots.Reach(document) = KeySlots.Of(KeyOf(document)).Value;
        _weights.Reach(document) = default;
        CountInSlot(document, 1, 0);
        return document;
    }

    private void CountInSlot(int document, int count, int length)
    {
        if (_bySlot.Length == 0) return;
        int slot = _slots[document];
        _bySlot[slot].Length += length;
        if ((_bySlot[slot].Count += count) == 0) _usedSlots.Remove(slot);
        else _usedSlots.Add(slot);
    }
}

/// <summary>The order of ties, which is the same on any number of shards: the shorter key first, so that doc:9 precedes doc:10.</summary>
public static class KeyOrder
{
    public static int Compare(ReadOnlySpan<byte> a, ReadOnlySpan<byte> b) =>
        a.Length != b.Length ? a.Length - b.Length : a.SequenceCompareTo(b);
}
