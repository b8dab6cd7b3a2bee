using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;
using Hexad.Wire.Bus;
using static Hexad.Commands.SeriesCalls;

namespace Hexad.Commands;

/// <summary>
/// One node's part of a query by labels. It finds the keys, and then reads their series in order, as <see cref="FoundSeries"/>. A series
/// that matches from the first slice to the last is found once.
/// </summary>
/// <param name="query">The query.</param>
/// <param name="slots">The slots to cover; null for all keys.</param>
/// <param name="mayRead">Whether the caller may read a key; null if any.</param>
public sealed class LabelSearch(LabelQuery query, SlotSet? slots, Func<ReadOnlySpan<byte>, bool>? mayRead)
{
    private const int IndexedAtOnce = 64, HeldBytesPerHit = 96;

    private readonly SeriesWork _work = query.Work;

    // A heap sorts in steps of any size.
    private readonly PriorityQueue<Hit, Hit> _hits = new();
    private readonly SortedSet<byte[]> _names = new(LabelFilter.Order);
    private long _heldBytes;

    public IEnumerable<SliceEnd> Run()
    {
        foreach (SliceEnd end in Find()) yield return end;
        foreach (SliceEnd end in query.Reducer == Aggregator.None ? ReadSeries() : ReadGroups()) yield return end;
        foreach (byte[] name in _names)
        {
            FoundSeries.Begin(_work, name);
            if (_work.Spend(SeriesWork.ValueWork)) yield return default;
        }
    }

    // If the contents of the database are replaced meanwhile, it goes on with the new ones.
    private IEnumerable<SliceEnd> Find()
    {
        for (LabelIndex? index = null; index?.IsOn(_work.Db) != true;)
        {
            while (!TryCatchUp(index = LabelIndex.Of(_work.Db)))
                if (_work.Spend(IndexedAtOnce * SeriesWork.KeyWork)) yield return default;
            foreach (ulong? term in query.Filter.NarrowestIn(index.Postings))
            {
                StreamId cursor = default;
                while (index.IsOn(_work.Db) && index.Postings.TryNext(term, ref cursor, out ReadOnlySpan<byte> key))
                {
                    Consider(key);
                    if (_work.Spend(SeriesWork.KeyWork)) yield return default;
                }
            }
        }
    }

    private bool TryCatchUp(LabelIndex index)
    {
        var budget = new SliceBudget(IndexedAtOnce);
        return index.CatchUp(ref budget) || (slots is not null && !index.Lacks(slots.Has));
    }

    // The key is in the memory of the index, so the look-up must not remove it.
    private void Consider(ReadOnlySpan<byte> key)
    {
        if (slots?.Has(_work.Db.KeySlots.Of(key).Value) == false) return;
        if (!Matches(_work.Db.With(ExpiredKeys.Hide).Peek(key), out TimeSeries series)) return;
        var label = new LabelReader(series.Labels);
        if (mayRead?.Invoke(key) == false)
        {
            if (!query.ListsNames) _work.Error = SeriesErrors.NoPermission;
        }
        else if (query.Kind == LabelQueryKind.Labels)
        {
            while (query.Label is null ? label.MoveNext() : label.MoveTo(query.Label))
            {
                byte[] name = (query.Label is null ? label.Name : label.Value).ToArray();
                if (_names.Add(name)) _work.HasRoom(_heldBytes += HeldBytesPerHit + name.Length);
                _work.Spend(SeriesWork.KeyWork);
            }
        }
        else if (query.Label is null || label.MoveTo(query.Label))
        {
            var hit = new Hit(label.Value.ToArray(), key.ToArray());
            _hits.Enqueue(hit, hit);
            _work.HasRoom(_heldBytes += HeldBytesPerHit + hit.Group.Length + hit.Key.Length);
        }
    }

    private bool Matches(EntryRef entry, out TimeSeries series)
    {
        series = IsSeries(entry) ? SeriesOf(entry) : default;
        if (!IsSeries(entry)) return false;
        _work.Spend((long)query.Filter.Count * series.Labels.Length / 16);
        return query.Filter.Accepts(series.Labels);
    }

    // A series can have several of the terms.
    private byte[] TakeKey()
    {
        Hit hit = _hits.Dequeue();
        while (_hits.Count > 0 && _hits.Peek().CompareTo(hit) == 0) _hits.Dequeue();
        return hit.Key;
    }

    private IEnumerable<SliceEnd> ReadSeries()
    {
        while (_hits.Count > 0)
        {
            byte[] key = TakeKey();
            if (query.Kind == LabelQueryKind.Keys) FoundSeries.Begin(_work, key);
            else if (Matches(_work.Db.Find(key), out TimeSeries series))
            {
                int start = _work.Rows.Length, rows = FoundSeries.Begin(_work, key, query.Shown(series.Labels));
                bool exists = true;
                _work.Scan.Begin();
                if (query.Kind == LabelQueryKind.Newest) AddNewest(key, series);
                else for (; exists && !_work.Scan.Step(key, series); exists = Matches(_work.Db.Peek(key), out series)) yield return default;
                FoundSeries.End(_work, rows);
                if (!exists || (query.ExcludesEmpty && _work.Rows.Length == rows)) _work.Rows.Truncate(start);
            }

            if (_work.Spend(2 * SeriesWork.KeyWork)) yield return default;
        }
    }

    private void AddNewest(byte[] key, TimeSeries series)
    {
        Sample? latest = query.WantsLatest ? new SeriesLinks(_work.Services, _work.Db).LatestOf(key, series) : null;
        if ((latest ?? series.Newest) is { } sample) _work.Append(MemoryMarshal.AsBytes<Sample>([sample]));
    }

    private IEnumerable<SliceEnd> ReadGroups()
    {
        var totals = new GroupTotals(_work);
        using var sources = new ElementBuffer();
        for (; _hits.Count > 0; sources.Clear())
        {
            byte[] group = _hits.Peek().Group;
            int start = _work.Rows.Length;
            for (; _hits.Count > 0 && _hits.Peek().Group.AsSpan().SequenceEqual(group); _work.Rows.Truncate(start))
            {
                byte[] key = TakeKey();
                bool exists;
                _work.Scan.Begin();
                while ((exists = Matches(_work.Db.Find(key), out TimeSeries series)) && !_work.Scan.Step(key, series)) yield return default;
                if (exists) sources.Add(key);
                for (int at = start; exists && at < _work.Rows.Length; at += totals.AddSome(_work.Rows.Written[at..], areSamples: true))
                    if (_work.IsSpent) yield return default;
                if (_work.Spend(2 * SeriesWork.KeyWork)) yield return default;
            }

            if (sources.Length == 0) continue;
            int rows = FoundSeries.Begin(_work, group, sources: sources.Bytes);
            foreach (SliceEnd end in totals.Drain(Aggregator.None)) yield return end;
            FoundSeries.End(_work, rows);
        }
    }

    private readonly record struct Hit(byte[] Group, byte[] Key) : IComparable<Hit>
    {
        public int CompareTo(Hit other) =>
            Group != other.Group && Group.AsSpan().SequenceCompareTo(other.Group) is not 0 and var order
                ? order
                : Key.AsSpan().SequenceCompareTo(other.Key);
    }
}
