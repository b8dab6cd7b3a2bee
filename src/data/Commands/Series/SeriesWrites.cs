// The commands that add and remove samples. What they propagate has the timestamp in place of "*", and follows a TS.CREATE if the series
// is new.
using System;
using System.Collections.Generic;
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
        Categories = Acl.TimeSeries, Summary = "Adds samples to time series that exist.", Complexity = Cost, Traits = Traits.KeyByKey)]
    [Key(1, Updated, Last = -1, Step = 3)]
    internal static void AddMany(ref CommandContext call)
    {
        if (call.Count % 3 != 1)
        {
            call.Reply.Error(ErrorReplies.WrongArity(call.Row.FullName));
            return;
        }

        List<int> stored = SeriesWork.Of(call.Services).Indexes;
        var keys = new KeysAhead(call.Count, step: 3);
        bool usesClock = false;
        call.Reply.Array(call.Count / 3);
        for (int i = 1; i < call.Count; i += 3)
        {
            EntryRef entry = call.Db.Find(call[i], keys.Next(call, i));
            if (IsSeries(entry)) SeriesOf(entry).PrefetchEnd();
            string? error = ReadSample(call, i + 1, out Sample sample) ?? (IsSeries(entry) ? null : SeriesErrors.NotSeries);
            End(call, error);
            if (error is not null || !TryStore(call, call[i], entry, sample, SeriesOf(entry).Settings.Duplicates)) continue;
            call.Wrote(call[i], EventClass.Module, "ts.add");
            stored.Add(i);
            usesClock |= IsNow(call[i + 1]);
        }

        if (stored.Count > 0 && (usesClock || stored.Count < call.Count / 3) && call.Services.IsPropagating)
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

    private static string? ReadSample(in CommandContext call, int index, out Sample sample)
    {
        string? badTime = ReadTime(call, call[index], out long time);
        bool isValue = SeriesArguments.TryValue(call[index + 1], out double value);
        sample = new Sample(time, value);
        return isValue ? badTime : SeriesErrors.BadValue;
    }

    private static string? AddOne(in CommandContext call)
    {
        if (ReadSample(call, 2, out Sample sample) is { } error) return error;
        EntryRef entry = call.FindForWrite(call[1]);
        bool isNew = !entry.Found;
        if (isNew && SeriesSetup.CreateForSample(call, firstOption: 4) is { } refusal) return refusal;
        if (isNew) entry = call.FindForWrite(call[1]);
        if (!IsSeries(entry)) return SeriesErrors.NotSeries;
        DuplicatePolicy own = SeriesOf(entry).Settings.Duplicates, policy = own;
        if (!isNew && call.Count > 4 && SeriesDefinition.ReadPolicy(new SeriesArguments(call, 4), "ON_DUPLICATE"u8, ref policy) is { } bad)
            return bad;
        if (!TryStore(call, call[1], entry, sample, policy)) return null;
        call.Wrote(call[1], EventClass.Module, "ts.add");
        if (!(isNew || call.Count > 4 || IsNow(call[2])) || !call.Services.IsPropagating) return null;
        call.Propagation.Instead(call.Db.Index, policy == own ? 4 : 6);
        call.Propagation.Add("TS.ADD"u8);
        PropagateSample(call, 1);
        if (policy == own) return null;
        call.Propagation.Add("ON_DUPLICATE"u8);
        call.Propagation.Add(SeriesDefinition.NameOf(policy));
        return null;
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
        if (!TryStore(call, call[1], entry, new Sample(time, double.IsNaN(value) ? Sample.NaN : value), DuplicatePolicy.Last)) return null;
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

    // Replies, and returns whether the sample was stored.
    private static bool TryStore(in CommandContext call, ReadOnlySpan<byte> key, EntryRef entry, Sample sample, DuplicatePolicy policy)
    {
        TimeSeries series = SeriesOf(entry);
        if (policy == DuplicatePolicy.None) policy = SeriesDefinition.DefaultsOf(call.Services.Options).Duplicates;
        if (policy == DuplicatePolicy.Last && IsIgnored(series, sample))
        {
            call.Reply.Integer(series.LastTime);
            return false;
        }

        if (sample.Time <= series.LastTime) return TryStoreOlder(call, key, entry, sample, policy);
        CollectionEdit edit = call.Db.Edit(ref entry);
        StoreOf(call.Db).Samples.Append(series, sample);
        edit.Commit(ref entry);
        call.Reply.Integer(sample.Time);
        if (series.HasRules) Compaction.Appended(call, key, series, sample);
        return true;
    }

    private static bool IsIgnored(TimeSeries series, Sample sample) =>
        sample.Time >= series.LastTime && !series.IsEmpty && sample.Time - series.LastTime <= series.Settings.IgnoredTime
        && Math.Abs(sample.Value - series.Newest!.Value.Value) <= series.Settings.IgnoredChange;

    private static bool TryStoreOlder(in CommandContext call, ReadOnlySpan<byte> key, EntryRef entry, Sample sample, DuplicatePolicy policy)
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
        call.Reply.Integer(sample.Time);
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
