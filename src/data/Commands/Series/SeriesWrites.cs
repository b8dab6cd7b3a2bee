// The commands that add and remove samples. What they propagate has the timestamp in place of "*", and follows a TS.CREATE if the series
// is new. A series from an old Redis may have no duplicate policy; then each sample is propagated with the one that was used.
using System;
using System.Collections.Generic;
using System.Runtime.CompilerServices;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;
using static Hexad.Commands.SeriesCalls;

namespace Hexad.Commands;

internal static class SeriesWrites
{
    private const string Creation = SeriesDefinition.EncodingSyntax + SeriesDefinition.Syntax;
    private const string Cost = "O(1) for each sample and rule. An older sample also costs its chunk, and the chunk totals of its buckets.";

    [Command("TS.ADD", arity: -4, Writes | Flags.Short, Group.Module, Since,
        syntax: "key:key timestamp value:double [ON_DUPLICATE on-duplicate-" + SeriesDefinition.Policies + "] " + Creation,
        Categories = Acl.TimeSeries, Summary = "Adds a sample to a time series, which is created if necessary.", Complexity = Cost)]
    [Key(1, Updated)]
    internal static void Add(ref CommandContext call) => End(call, AddOne(call));

    [Command("TS.MADD", arity: -4, Writes, Group.Module, Since, syntax: "samples:{key:key timestamp value:double}+",
        Categories = Acl.TimeSeries, Summary = "Adds samples to time series that exist.", Complexity = Cost,
        AcrossSlots = AcrossSlots.SplitAndCollect)]
    [Key(1, Updated, Last = -1, Step = 3)]
    internal static void AddMany(ref CommandContext call)
    {
        if (call.Count % 3 != 1)
        {
            call.Reply.Error(ErrorReplies.WrongArity(call.Row.FullName));
            return;
        }

        List<int> stored = SeriesWork.Of(call.Services).Indexes;
        SampleWriter writer = StoreOf(call.Db).Samples;
        var keys = new KeysAhead(call.Count, step: 3, withValues: true);
        bool usesClock = false, usesDefault = false;
        call.Reply.Array(call.Count / 3);
        for (int i = 1; i < call.Count; i += 3)
        {
            ReadOnlySpan<byte> key = call[i], time = call[i + 1];
            EntryRef entry = call.Db.Find(key, keys.Next(call, i));
            bool isSeries = IsSeries(entry);
            TimeSeries series = isSeries ? SeriesOf(entry) : default;
            if (isSeries) series.PrefetchEnd();
            if ((ReadSample(call, time, call[i + 2], out Sample sample) ?? (isSeries ? null : SeriesErrors.NotSeries)) is { } error)
            {
                call.Reply.Error(error);
                continue;
            }

            if (!TryStore(call, writer, key, ref entry, series, sample, PolicyOf(call, series))) continue;
            ReplyTime(call, time);
            call.Wrote(key, EventClass.Module, "ts.add");
            stored.Add(i);
            usesClock |= IsNow(time);
            usesDefault |= series.Settings.Duplicates == DuplicatePolicy.None;
        }

        if (usesDefault && call.Services.IsPropagating)
        {
            foreach (int index in stored) PropagateAdd(call, index, PolicyOf(call, SeriesOf(call.Db.Peek(call[index]))));
        }
        else if (stored.Count > 0 && (usesClock || stored.Count < call.Count / 3) && call.Services.IsPropagating)
        {
            call.Propagation.Instead(call.Db.Index, 1 + 3 * stored.Count);
            call.Propagation.Add("TS.MADD"u8);
            foreach (int index in stored) PropagateSample(call, index);
        }

        CommandServices.Shrink(stored);
    }

    [Command("TS.INCRBY", arity: -3, Writes | Flags.Short, Group.Module, Since,
        syntax: "key:key addend:double [TIMESTAMP timestamp] " + Creation, Categories = Acl.TimeSeries,
        Summary = "Adds a sample with the newest value of a time series plus a number.", Complexity = Cost)]
    [Key(1, Updated)]
    internal static void Increase(ref CommandContext call) => End(call, Increment(call, isDown: false));

    [Command("TS.DECRBY", arity: -3, Writes | Flags.Short, Group.Module, Since,
        syntax: "key:key subtrahend:double [TIMESTAMP timestamp] " + Creation, Categories = Acl.TimeSeries,
        Summary = "Adds a sample with the newest value of a time series minus a number.", Complexity = Cost)]
    [Key(1, Updated)]
    internal static void Decrease(ref CommandContext call) => End(call, Increment(call, isDown: true));

    [Command("TS.DEL", arity: 4, Removes, Group.Module, Since, syntax: "key:key from to", Categories = Acl.TimeSeries,
        Summary = "Removes the samples of a time series between two timestamps.", Complexity = "O(C) for a range of C chunks.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Delete)]
    internal static void Delete(ref CommandContext call) => End(call, Remove(call));

    private static bool IsNow(ReadOnlySpan<byte> time) => time is [(byte)'*'];

    private static string? ReadTime(in CommandContext call, ReadOnlySpan<byte> text, out long time)
    {
        if (NumberText.TryInt64(text, out time)) return time < 0 ? SeriesErrors.NegativeTime : null;
        time = call.Now.Value;
        return IsNow(text) ? null : SeriesErrors.BadTime;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static string? ReadSample(in CommandContext call, ReadOnlySpan<byte> timeText, ReadOnlySpan<byte> valueText, out Sample sample)
    {
        string? badTime = SampleText.TryUsualTime(timeText, out long time) ? null : ReadTime(call, timeText, out time);
        bool isValue = SampleText.TryValue(valueText, out double value);
        sample = new Sample(time, value);
        return isValue ? badTime : SeriesErrors.BadValue;
    }

    // A number has only one valid text, so that is copied.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void ReplyTime(in CommandContext call, ReadOnlySpan<byte> text)
    {
        if (IsNow(text)) call.Reply.Integer(call.Now.Value);
        else SeriesReplies.Integer(call.Reply, text);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static DuplicatePolicy PolicyOf(in CommandContext call, TimeSeries series) =>
        series.Settings.Duplicates is not DuplicatePolicy.None and var own ? own : SeriesDefinition.PolicyOf(call.Services.Options);

    private static string? AddOne(in CommandContext call)
    {
        if (ReadSample(call, call[2], call[3], out Sample sample) is { } error) return error;
        EntryRef entry = call.FindForWrite(call[1]);
        bool isNew = !entry.Found;
        if (isNew && SeriesSetup.CreateForSample(call, firstOption: 4) is { } refusal) return refusal;
        if (isNew) entry = call.FindForWrite(call[1]);
        if (!IsSeries(entry)) return SeriesErrors.NotSeries;
        TimeSeries series = SeriesOf(entry);
        DuplicatePolicy policy = PolicyOf(call, series);
        if (!isNew && call.Count > 4 && SeriesDefinition.ReadPolicy(new SeriesArguments(call, 4), "ON_DUPLICATE"u8, ref policy) is { } bad)
            return bad;
        if (!TryStore(call, StoreOf(call.Db).Samples, call[1], ref entry, series, sample, policy)) return null;
        ReplyTime(call, call[2]);
        call.Wrote(call[1], EventClass.Module, "ts.add");
        bool isOwn = policy == series.Settings.Duplicates;
        if ((isNew || call.Count > 4 || !isOwn || IsNow(call[2])) && call.Services.IsPropagating)
            PropagateAdd(call, 1, isOwn ? null : policy);
        return null;
    }

    private static void PropagateAdd(in CommandContext call, int index, DuplicatePolicy? policy)
    {
        call.Propagation.Instead(call.Db.Index, policy is null ? 4 : 6);
        call.Propagation.Add("TS.ADD"u8);
        PropagateSample(call, index);
        if (policy is null) return;
        call.Propagation.Add("ON_DUPLICATE"u8);
        call.Propagation.Add(SeriesDefinition.NameOf(policy.Value));
    }

    private static void PropagateSample(in CommandContext call, int index)
    {
        call.Propagation.Add(call[index]);
        if (IsNow(call[index + 1])) call.Propagation.Add(call.Now.Value);
        else call.Propagation.Add(call[index + 1]);
        call.Propagation.Add(call[index + 2]);
    }

    private static string? Increment(in CommandContext call, bool isDown)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (entry.Found && !IsSeries(entry)) return SeriesErrors.WrongType;
        var args = new SeriesArguments(call, 3);
        if (!args.TryDouble(2, out double change)) return SeriesErrors.BadIncrement;
        if (ReadTime(call, args.Has("TIMESTAMP"u8, out int at) ? args[at + 1] : "*"u8, out long time) is { } badTime) return badTime;
        if (!entry.Found && SeriesSetup.CreateForSample(call, firstOption: 3) is { } refusal) return refusal;
        if (!entry.Found) entry = call.FindForWrite(call[1]);
        Sample newest = SeriesOf(entry).Newest.GetValueOrDefault();
        if (time < newest.Time) return SeriesErrors.IncrementInPast;
        if (double.IsNaN(newest.Value)) return SeriesErrors.IncrementOfNaN;
        double value = isDown ? newest.Value - change : newest.Value + change;
        var sample = new Sample(time, double.IsNaN(value) ? Sample.NaN : value);
        if (!TryStore(call, StoreOf(call.Db).Samples, call[1], ref entry, SeriesOf(entry), sample, DuplicatePolicy.Last)) return null;
        call.Reply.Integer(time);
        // As Redis: these two events are of the generic class.
        call.Wrote(call[1], EventClass.Generic, isDown ? "ts.decrby" : "ts.incrby");
        if (!call.Services.IsPropagating) return null;
        call.Propagation.Instead(call.Db.Index, 5);
        call.Propagation.Add(isDown ? "TS.DECRBY"u8 : "TS.INCRBY"u8);
        call.Propagation.Add(call[1]);
        call.Propagation.Add(call[2]);
        call.Propagation.Add("TIMESTAMP"u8);
        call.Propagation.Add(time);
        return null;
    }

    // Returns whether the sample was stored. If not, it has replied.
    private static bool TryStore(in CommandContext call, SampleWriter writer, ReadOnlySpan<byte> key, ref EntryRef entry,
        TimeSeries series, Sample sample, DuplicatePolicy policy)
    {
        if (policy == DuplicatePolicy.Last && IsIgnored(series, sample))
        {
            call.Reply.Integer(series.LastTime);
            return false;
        }

        if (sample.Time <= series.LastTime) return TryStoreOlder(call, key, ref entry, sample, policy);
        CollectionEdit edit = call.Db.Edit(ref entry);
        writer.Append(series, sample);
        edit.Commit(ref entry);
        if (series.HasRules) Compaction.Appended(call, key, series, sample);
        return true;
    }

    private static bool IsIgnored(TimeSeries series, Sample sample) =>
        sample.Time >= series.LastTime && !series.IsEmpty && sample.Time - series.LastTime <= series.Settings.IgnoredTime
        && Math.Abs(sample.Value - series.Newest!.Value.Value) <= series.Settings.IgnoredChange;

    private static bool TryStoreOlder(
        in CommandContext call, ReadOnlySpan<byte> key, ref EntryRef entry, Sample sample, DuplicatePolicy policy)
    {
        TimeSeries series = SeriesOf(entry);
        Sample next = (sample.Time == series.LastTime ? series.Newest : ReaderOf(call, series).SampleFrom(sample.Time))!.Value;
        double? value = next.Time == sample.Time ? Resolve(policy, next.Value, sample.Value) : sample.Value;
        if (value is null || sample.Time < series.Floor)
        {
            call.Reply.Error(value is null ? SeriesErrors.Duplicate : SeriesErrors.TooOld);
            return false;
        }

        CollectionEdit edit = call.Db.Edit(ref entry);
        StoreOf(call.Db).Samples.Put(series, sample with { Value = value.Value });
        edit.Commit(ref entry);
        if (series.HasRules) Compaction.Revised(call, key, series, sample.Time, sample.Time);
        return true;
    }

    // As Redis: with FIRST and LAST, a number wins against NaN. The other policies refuse to combine the two.
    private static double? Resolve(DuplicatePolicy policy, double old, double added) => policy switch
    {
        DuplicatePolicy.First => double.IsNaN(old) ? added : old,
        DuplicatePolicy.Last => double.IsNaN(added) ? old : added,
        _ when double.IsNaN(old) != double.IsNaN(added) => null,
        DuplicatePolicy.Min => old < added ? old : added,
        DuplicatePolicy.Max => old > added ? old : added,
        DuplicatePolicy.Sum => old + added,
        _ => null,
    };

    private static string? Remove(in CommandContext call)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if ((new SeriesArguments(call, 2).ReadEnds(2, out long from, out long to) ?? Check(entry)) is { } error) return error;
        TimeSeries series = SeriesOf(entry);
        foreach (ref CompactionRule rule in series.Rules)
        {
            if (rule.Buckets.Around(from).Start < series.Floor && new SeriesLinks(call).DestinationOf(call[1], rule).Found)
                return SeriesErrors.DeletionBeyondRetention;
        }

        to = Math.Min(to, series.LastTime);
        if (!(ReaderOf(call, series).SampleFrom(from)?.Time <= to))
        {
            call.Reply.Integer(0);
            return null;
        }

        entry = call.FindForWrite(call[1]);
        CollectionEdit edit = call.Db.Edit(ref entry);
        long removed = StoreOf(call.Db).Samples.Remove(series, from, to);
        edit.Commit(ref entry);
        call.Reply.Integer(removed);
        Compaction.Revised(call, call[1], series, from, to);
        call.Wrote(call[1], EventClass.Module, "ts.del", removed);
        return null;
    }
}
