using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using Hexad.Core;
using Hexad.Durability;

namespace Hexad.ChangeRules;

/// <summary>A change at its position, and the bytes that it takes in a reply.</summary>
public readonly record struct PlacedChange<T>(ChangePosition Position, T Change, int Bytes);

/// <summary>What a reader asks of a member.</summary>
/// <param name="Firsts">Those of a <see cref="Source"/>.</param>
/// <param name="After">The position that the reader has.</param>
/// <param name="End">The last one that it wants.</param>
/// <param name="MaxCount">A limit on the changes.</param>
/// <param name="MaxBytes">A limit on their bytes, which the last one may exceed.</param>
public sealed record PageRequest(SlotStamps Firsts, ChangePosition After, ChangePosition End, int MaxCount, long MaxBytes)
{
    public SlotRanges Slots => Firsts.Slots;
}

/// <summary>
/// The first changes behind a position. It gets the writes in the order of the stream, from before the first that has the position's
/// stamp or a later one. Their stamps are not in order, so it keeps the lowest, and is complete when a mark has closed them.
/// </summary>
public sealed class ChangePage<T>(PageRequest request, bool isSingleShard, ChangeRule disabled = ChangeRule.None)
{
    private const int FewCounts = 256;

    private readonly Dictionary<long, int> _counts = [];
    private readonly List<PlacedChange<T>> _changes = [];
    private long _bytes;
    private int _sortedCount, _maxCounts = FewCounts;

    /// <summary>The page has all changes up to this position.</summary>
    public ChangePosition End { get; private set; } = request.End;

    /// <summary>What <see cref="Finish"/> has returned.</summary>
    public IReadOnlyList<PlacedChange<T>> Changes => _changes;

    /// <summary>The slots of which a flush is a change.</summary>
    public IEnumerable<int> FlushedSlots
    {
        get
        {
            foreach (SlotRange range in request.Slots.Ranges)
                for (int slot = range.First; slot <= range.Last; slot++)
                    if (slot == 0 || (!isSingleShard && (disabled & ChangeRule.FlushEachSlot) == 0)) yield return slot;
        }
    }

    /// <summary>Whether writes with this stamp have to be counted.</summary>
    public bool Concerns(long stamp) => stamp >= request.After.NextStamp && stamp <= End.Stamp;

    /// <summary>Counts a write, whose slot is that of its keys, or 0 without keys. True if it belongs into the page.</summary>
    public bool TryPlace(long stamp, int slot, out ChangePosition position)
    {
        position = default;
        // Sorted by slot, RENAME a b could come before SET b.
        if (isSingleShard && (disabled & ChangeRule.OneSlot) == 0) slot = 0;
        if (!Concerns(stamp) || request.Firsts[slot] is var first && (first.IsNone || stamp < first)) return false;
        ref int count = ref CollectionsMarshal.GetValueRefOrAddDefault(_counts, unchecked(stamp * SlotIndex.Count + slot), out _);
        position = ChangePosition.Of(stamp, slot, ++count);
        return position > request.After && position <= End;
    }

    /// <summary>Adds a change that has got its position from <see cref="TryPlace"/>, or from another page.</summary>
    public void Add(PlacedChange<T> change)
    {
        if (change.Position > End) return;
        _changes.Add(change);
        _bytes += change.Bytes;
        if (_changes.Count > 2L * request.MaxCount || _bytes > 2 * request.MaxBytes) Trim();
    }

    /// <summary>Whether no more writes are needed, now that a mark names this stamp as closed.</summary>
    public bool IsCompleteAt(long closed)
    {
        if (_changes.Count > request.MaxCount || _bytes > request.MaxBytes) Trim();
        if (_counts.Count > _maxCounts && closed >= request.After.Stamp && closed < End.Stamp) DropCounts(closed);
        return closed >= End.Stamp;
    }

    /// <summary>Ends the page earlier, as where one of those ends that it is merged from.</summary>
    public void EndAt(ChangePosition end)
    {
        if (end < End) End = end;
    }

    /// <summary>The changes up to <see cref="End"/>, in order.</summary>
    public IReadOnlyList<PlacedChange<T>> Finish()
    {
        Trim();
        return _changes;
    }

    /// <summary>Of a finished page: the number of later changes with its last stamp, up to a limit, and the last position.</summary>
    public (int Count, ChangePosition End) RestOfStamp(int maxCount)
    {
        int count = 0;
        long first = unchecked(End.Stamp * SlotIndex.Count);
        foreach (long slot in _counts.Keys.Select(it => unchecked(it - first)).Where(it => it >= End.Slot && it < SlotIndex.Count).Order())
        {
            int all = _counts[unchecked(first + slot)];
            count += slot == End.Slot ? Math.Max(0, all - End.Count) : all;
            if (count > maxCount) return (maxCount, ChangePosition.Of(End.Stamp, (int)slot, all - (count - maxCount)));
        }

        return (count, ChangePosition.EndOf(End.Stamp));
    }

    // No write follows under a closed stamp, and a small table stays in the cache. Keys can wrap around, so their distance counts.
    private void DropCounts(long closed)
    {
        foreach (long key in _counts.Keys)
            if (unchecked(key - (closed + 1) * SlotIndex.Count) < 0) _counts.Remove(key);
        _maxCounts = FewCounts + 2 * _counts.Count;
    }

    private void Trim()
    {
        Sort();
        int kept = 0;
        for (_bytes = 0; kept < _changes.Count && _changes[kept].Position <= End; kept++)
        {
            if (kept < request.MaxCount && _bytes < request.MaxBytes) _bytes += _changes[kept].Bytes;
            else End = _changes[--kept].Position;
        }

        _changes.RemoveRange(kept, _changes.Count - kept);
        _sortedCount = kept;
    }

    // Only what overlaps the new changes is sorted again. Their positions are the keys, which is faster than a comparer.
    private void Sort()
    {
        Span<PlacedChange<T>> changes = CollectionsMarshal.AsSpan(_changes);
        if (_sortedCount == changes.Length) return;
        ChangePosition least = changes[^1].Position;
        foreach (ref PlacedChange<T> change in changes[_sortedCount..])
            if (change.Position < least) least = change.Position;
        int first = _sortedCount;
        while (first > 0 && changes[first - 1].Position > least) first--;
        changes = changes[first..];
        var keys = new ChangePosition[changes.Length];
        for (int i = 0; i < keys.Length; i++) keys[i] = changes[i].Position;
        keys.AsSpan().Sort(changes);
    }
}
