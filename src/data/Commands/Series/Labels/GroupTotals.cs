using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>The values that the series of a group have at one timestamp. Every reducer follows from it, so each shard sends one.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct GroupRow(long time, Moments values)
{
    public const int Bytes = 56;

    public long Time = time;
    public Moments Values = values;

    // As Redis: the sum of no numbers is NaN here.
    public readonly Sample Reduce(Aggregator reducer) =>
        new(Time, reducer == Aggregator.Sum && Values.Count == 0 ? Sample.NaN : Values.ValueOf(reducer));
}

/// <summary>
/// Adds up the rows of a group by their timestamps. Series usually have the same ones, so each row is expected after the one before, in a
/// list. Timestamps that fall between those of the list go into a tree.
/// </summary>
internal sealed class GroupTotals(SeriesWork work)
{
    private const int RowsAtOnce = 512, HeldBytesPerRow = 128;

    // Timestamps are negated in a reverse query.
    private readonly int _sign = work.Query.IsReverse ? -1 : 1;
    private readonly List<GroupRow> _list = [];
    private readonly SortedDictionary<long, Moments> _between = [];
    private int _expected;

    /// <summary>Adds the first of some samples, or of some rows of other totals. Returns the bytes that it has taken.</summary>
    public int AddSome(ReadOnlySpan<byte> rows, bool areSamples)
    {
        rows = rows[..Math.Min(rows.Length, RowsAtOnce * (areSamples ? Sample.Bytes : GroupRow.Bytes))];
        if (areSamples)
            AddSamples(MemoryMarshal.Cast<byte, Sample>(rows));
        else
            foreach (GroupRow row in MemoryMarshal.Cast<byte, GroupRow>(rows)) Add(row.Time * _sign, row.Values);
        work.Spend(rows.Length / sizeof(long));
        work.HasRoom((long)(_list.Count + _between.Count) * HeldBytesPerRow);
        return rows.Length;
    }

    /// <summary>Moves the first rows, up to COUNT, to those of the work: as they are, or as samples if there is a reducer.</summary>
    public IEnumerable<SliceEnd> Drain(Aggregator reducer)
    {
        using IEnumerator<KeyValuePair<long, Moments>> between = _between.GetEnumerator();
        bool hasBetween = between.MoveNext();
        for (int next = 0, count = 0; next < _list.Count && count < work.Query.Count; count++)
        {
            bool isBetween = hasBetween && between.Current.Key < _list[next].Time;
            Write(isBetween ? new GroupRow(between.Current.Key, between.Current.Value) : _list[next++], reducer);
            if (isBetween) hasBetween = between.MoveNext();
            if (work.Spend(SeriesWork.ValueWork)) yield return default;
        }

        _list.Clear();
        _between.Clear();
    }

    private void Write(GroupRow row, Aggregator reducer)
    {
        row.Time *= _sign;
        if (reducer == Aggregator.None) work.Append(MemoryMarshal.AsBytes<GroupRow>([row]));
        else work.Append(MemoryMarshal.AsBytes<Sample>([row.Reduce(reducer)]));
    }

    private void AddSamples(ReadOnlySpan<Sample> samples)
    {
        for (int i = 0; i < samples.Length;)
        {
            Add(samples[i].Time * _sign, Moments.Of(samples[i].Value));
            Span<GroupRow> list = CollectionsMarshal.AsSpan(_list);
            int next = _expected;
            for (i++; i < samples.Length && next < list.Length && list[next].Time == samples[i].Time * _sign; i++)
                list[next++].Values.Add(samples[i].Value);
            _expected = next;
        }
    }

    private void Add(long time, in Moments values)
    {
        Span<GroupRow> list = CollectionsMarshal.AsSpan(_list);
        if (list.IsEmpty || time > list[^1].Time)
        {
            _list.Add(new GroupRow(time, values));
            return;
        }

        int index = _expected < list.Length && list[_expected].Time == time ? _expected : list.BinarySearch(new Sought(time));
        if (index >= 0)
        {
            list[index].Values.Add(values);
            _expected = index + 1;
            return;
        }

        Moments sum = _between.GetValueOrDefault(time);
        sum.Add(values);
        _between[time] = sum;
        work.Spend(SeriesWork.KeyWork);
    }

    private readonly struct Sought(long time) : IComparable<GroupRow>
    {
        public int CompareTo(GroupRow other) => time.CompareTo(other.Time);
    }
}
