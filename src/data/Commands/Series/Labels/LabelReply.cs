using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using System.Text;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>Merges what the shards have found (<see cref="LabelSearch"/>) by name, reduces the groups, and writes the reply.</summary>
/// <param name="query">The query. The rows of its work count as one more part.</param>
/// <param name="parts">The answers of shards.</param>
public sealed class LabelReply(LabelQuery query, IReadOnlyList<byte[]> parts)
{
    private const int Own = -1;

    private readonly SeriesWork _work = query.Work;
    private readonly List<Position> _entries = [];

    private bool IsGrouped => query.Reducer != Aggregator.None;

    private bool HasRanges => query.Kind is LabelQueryKind.Range or LabelQueryKind.ReverseRange;

    private int Width => HasRanges ? _work.Query.WidthOf() : 1;

    public IEnumerable<SliceEnd> Write(ReplyWriter reply)
    {
        if (!_work.HasRoom(parts.Sum(static part => (long)part.Length))) yield break;
        foreach (SliceEnd end in Merge(reply.Resp3)) yield return end;
        if (_work.Error is not null) yield break;
        if (query.ListsNames) reply.Set(_entries.Count);
        else SeriesReplies.Table(reply, _entries.Count);
        foreach (Position entry in _entries)
        {
            WriteHead(reply, At(entry));
            for (int at = 0; HasRanges && !_work.Print(reply, At(entry).Rows, ref at, Width);) yield return default;
            if (_work.Spend(SeriesWork.KeyWork + At(entry).Labels.Length / 4)) yield return default;
        }
    }

    private IEnumerable<SliceEnd> Merge(bool isResp3)
    {
        var fronts = new PriorityQueue<Position, Position>(Comparer<Position>.Create((a, b) =>
            At(a).Name.SequenceCompareTo(At(b).Name) is not 0 and var order ? order : a.Part - b.Part));
        for (int part = Own; part < parts.Count; part++) Offer(fronts, new Position(part, 0, BytesOf(part).Length));
        for (List<Position> equal = []; fronts.Count > 0; equal.Clear())
        {
            do equal.Add(fronts.Dequeue()); while (fronts.Count > 0 && At(fronts.Peek()).Name.SequenceEqual(At(equal[0]).Name));
            foreach (Position taken in equal) Offer(fronts, taken with { Start = taken.Start + At(taken).Size });
            if (!IsGrouped) _entries.Add(equal[0]);
            else foreach (SliceEnd end in Reduce(equal, isResp3)) yield return end;
            if (_work.Spend(SeriesWork.KeyWork * equal.Count)) yield return default;
        }
    }

    private void Offer(PriorityQueue<Position, Position> fronts, Position next)
    {
        if (next.Start == next.End) return;
        int rowBytes = IsGrouped ? GroupRow.Bytes : SeriesWork.RowBytes(Width);
        if (next.Part == Own || FoundSeries.IsValid(BytesOf(next.Part)[next.Start..], rowBytes)) fronts.Enqueue(next, next);
        else _work.Error = SeriesErrors.BadAnswer;
    }

    // Adds a record with the name, the labels and the samples that the group has in the reply.
    private IEnumerable<SliceEnd> Reduce(List<Position> group, bool isResp3)
    {
        var totals = new GroupTotals(_work);
        var keys = new PriorityQueue<byte[], byte[]>(LabelFilter.Order);
        foreach (Position part in group)
        {
            for (int at = 0; at < At(part).Rows.Length; at += totals.AddSome(At(part).Rows[at..], areSamples: false))
                if (_work.IsSpent) yield return default;
            for (int at = 0; at < At(part).Sources.Length;)
            {
                byte[] key = new ElementReader(At(part).Sources[at..]).Bytes().ToArray();
                keys.Enqueue(key, key);
                at += sizeof(int) + key.Length;
                if (_work.Spend(SeriesWork.ValueWork)) yield return default;
            }
        }

        List<byte> sources = [], joined = [];
        while (keys.TryDequeue(out byte[]? key, out _))
        {
            if (sources.Count > 0) joined.Add((byte)',');
            joined.AddRange(key);
            AddField(sources, key);
            if (_work.Spend(SeriesWork.KeyWork)) yield return default;
        }

        byte[] value = At(group[0]).Name.ToArray();
        int start = _work.Rows.Length, rows = FoundSeries.Begin(
            _work, [.. query.Label!, (byte)'=', .. value], query.Shown(LabelsOf(value, joined, isResp3)),
                CollectionsMarshal.AsSpan(sources));
        foreach (SliceEnd end in totals.Drain(query.Reducer)) yield return end;
        FoundSeries.End(_work, rows);
        _entries.Add(new Position(Own, start, _work.Rows.Length));
    }

    // In RESP3, the reducer and the sources have places of their own, and are labels only if they are selected.
    private Span<byte> LabelsOf(byte[] value, List<byte> sources, bool isResp3)
    {
        List<byte> labels = [];
        AddField(labels, query.Label);
        AddField(labels, value);
        if (isResp3 && query.WantsAllLabels) return CollectionsMarshal.AsSpan(labels);
        AddField(labels, "__reducer__"u8);
        AddField(labels, Encoding.ASCII.GetBytes(SeriesArguments.NameOf(query.Reducer)));
        AddField(labels, "__source__"u8);
        AddField(labels, CollectionsMarshal.AsSpan(sources));
        return CollectionsMarshal.AsSpan(labels);
    }

    private static void AddField(List<byte> fields, ReadOnlySpan<byte> bytes)
    {
        fields.AddRange(MemoryMarshal.AsBytes<int>([bytes.Length]));
        fields.AddRange(bytes);
    }

    // All of an entry but the rows of a range.
    private void WriteHead(ReplyWriter reply, FoundSeries found)
    {
        if (query.ListsNames)
        {
            reply.Bulk(found.Name);
            return;
        }

        bool hasOrigin = HasRanges && reply.Resp3;
        SeriesReplies.Entry(reply, found.Name, !hasOrigin ? 2 : IsGrouped ? 4 : 3);
        SeriesReplies.Labels(reply, found.Labels);
        if (hasOrigin) WriteOrigin(reply, found.Sources);
        if (HasRanges) return;
        if (found.Rows.IsEmpty) reply.Array(0);
        else SeriesReplies.Sample(reply, MemoryMarshal.Read<Sample>(found.Rows));
    }

    private void WriteOrigin(ReplyWriter reply, ReadOnlySpan<byte> sources)
    {
        ReadOnlySpan<Aggregator> aggregators = IsGrouped ? [query.Reducer] : _work.Query.AggregatorsOf();
        reply.Map(1);
        reply.Bulk(IsGrouped ? "reducers"u8 : "aggregators"u8);
        reply.Array(aggregators.Length);
        foreach (Aggregator aggregator in aggregators) reply.Bulk(SeriesArguments.NameOf(aggregator));
        if (!IsGrouped) return;
        reply.Map(1);
        reply.Bulk("sources"u8);
        reply.Array(FoundSeries.CountFields(sources, int.MaxValue));
        for (var keys = new ElementReader(sources); !keys.IsAtEnd;) reply.Bulk(keys.Bytes());
    }

    private ReadOnlySpan<byte> BytesOf(int part) => part == Own ? _work.Rows.Written : parts[part];

    private FoundSeries At(Position position) => new(BytesOf(position.Part)[position.Start..]);

    // A record, and the end of the records of its part.
    private readonly record struct Position(int Part, int Start, int End);
}
