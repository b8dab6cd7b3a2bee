using System;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;
using static Hexad.Commands.SeriesCalls;

namespace Hexad.Commands;

/// <summary>
/// Brings rules and destinations up to date after an edit of their source. Nothing of this is propagated: replicas, also those of Redis,
/// have the rules and do the same.
/// </summary>
internal static class Compaction
{
    public static void Appended(in CommandContext call, ReadOnlySpan<byte> key, TimeSeries source, Sample sample)
    {
        foreach (ref CompactionRule rule in source.Rules)
        {
            call.Services.WriteShowsIn(rule.Destination);
            if (rule.Add(sample) is { } closed) Put(call, key, rule, closed);
        }
    }

    /// <summary>Samples from one timestamp to another were inserted, replaced or removed. None is left between the two.</summary>
    public static void Revised(in CommandContext call, ReadOnlySpan<byte> key, TimeSeries source, long from, long to)
    {
        SampleReader reader = ReaderOf(call, source);
        foreach (ref CompactionRule rule in source.Rules)
        {
            call.Services.WriteShowsIn(rule.Destination);
            TimeBucket first = rule.Buckets.Around(from), last = rule.Buckets.Around(to);
            if (first.End < last.Start) Remove(call, key, rule, first.End, last.Start - 1);
            Refresh(call, key, source, reader, ref rule, first);
            if (last != first) Refresh(call, key, source, reader, ref rule, last);
            if (rule.Aggregator != Aggregator.Twa) continue;
            // The line to the nearest number on either side has changed, too.
            if (reader.NumberBefore(from) is { } before && rule.Buckets.Around(before.Time) is var earlier && earlier != first
                && earlier.Start >= source.Floor) Refresh(call, key, source, reader, ref rule, earlier);
            if (to < source.LastTime && rule.Buckets.Around(reader.NumberAfter(to)?.Time ?? source.LastTime) is var later && later != last)
                Refresh(call, key, source, reader, ref rule, later);
        }
    }

    private static void Refresh(
        in CommandContext call, ReadOnlySpan<byte> key, TimeSeries source, SampleReader reader, ref CompactionRule rule, TimeBucket bucket)
    {
        if (bucket.Last >= source.LastTime)
        {
            // After the newest samples were removed, an earlier bucket is open again.
            rule.Reopen(reader, source.Newest);
            Remove(call, key, rule, source.IsEmpty ? bucket.Start : rule.Open.Start, bucket.Start);
        }
        else if (rule.Compute(reader, bucket) is { } value) Put(call, key, rule, new Sample(bucket.Start, value));
        else Remove(call, key, rule, bucket.Start, bucket.Start);
    }

    private static void Put(in CommandContext call, ReadOnlySpan<byte> key, in CompactionRule rule, Sample sample)
    {
        if (new SeriesLinks(call).DestinationOf(key, rule) is not { Found: true } found || sample.Time < SeriesOf(found).Floor) return;
        EntryRef entry = call.Db.Find(rule.Destination);
        CollectionEdit edit = call.Db.Edit(ref entry);
        StoreOf(call.Db).Samples.Put(SeriesOf(entry), sample);
        edit.Commit(ref entry);
        call.Wrote(rule.Destination, EventClass.Module, "ts.add:dest");
        call.Services.LinkedKeyChanged(call.Db, rule.Destination);
    }

    private static void Remove(in CommandContext call, ReadOnlySpan<byte> key, in CompactionRule rule, long from, long to)
    {
        if (new SeriesLinks(call).DestinationOf(key, rule) is not { Found: true } entry || from > SeriesOf(entry).LastTime) return;
        CollectionEdit edit = call.Db.Edit(ref entry);
        long removed = StoreOf(call.Db).Samples.Remove(SeriesOf(entry), from, to);
        edit.Commit(ref entry);
        if (removed == 0) return;
        call.Changed(rule.Destination);
        call.Services.LinkedKeyChanged(call.Db, rule.Destination);
    }
}
