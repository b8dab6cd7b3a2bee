// The commands that define series and rules.
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;
using static System.FormattableString;
using static Hexad.Commands.SeriesCalls;

namespace Hexad.Commands;

internal static class SeriesSetup
{
    [Command("TS.CREATE", arity: -2, Writes, Group.Module, Since,
        syntax: "key:key " + SeriesDefinition.EncodingSyntax + SeriesDefinition.Syntax, Categories = Acl.TimeSeries,
        Summary = "Creates an empty time series.", Complexity = "O(L) where L is the number of labels.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Insert)]
    internal static void Create(ref CommandContext call) => End(call, CreateSeries(call));

    [Command("TS.ALTER", arity: -2, Writes, Group.Module, Since, syntax: "key:key " + SeriesDefinition.Syntax, Categories = Acl.TimeSeries,
        Summary = "Changes the options of a time series, or replaces its labels.",
        Complexity = "O(L+C) where L is the number of labels, and C that of the chunks beyond the retention.")]
    [Key(1, Updated)]
    internal static void Alter(ref CommandContext call) => End(call, AlterSeries(call));

    [Command("TS.CREATERULE", arity: -5, Writes, Group.Module, Since,
        syntax: "source:key destination:key AGGREGATION aggregator duration:integer [alignment:integer]", Categories = Acl.TimeSeries,
        Summary = "Makes a time series aggregate its future samples into another one.", Complexity = "O(R) for a series with R rules.",
        AcrossSlots = AcrossSlots.Refused)]
    [Key(1, Updated | KeyFlags.Access)]
    [Key(2, Updated)]
    internal static void CreateRule(ref CommandContext call) => End(call, ReadRule(call, out CompactionRule rule) ?? AddRule(call, rule));

    [Command("TS.DELETERULE", arity: 3, Removes, Group.Module, Since, syntax: "source:key destination:key", Categories = Acl.TimeSeries,
        Summary = "Removes a compaction rule, and keeps its destination.", Complexity = "O(R) for a series with R rules.",
        AcrossSlots = AcrossSlots.Refused)]
    [Key(1, Updated)]
    [Key(2, Updated)]
    internal static void DeleteRule(ref CommandContext call) => End(call, RemoveRule(call));

    /// <summary>Creates the series of a call that adds its first sample, with the rules of <c>ts-compaction-policy</c>.</summary>
    public static string? CreateForSample(in CommandContext call, int firstOption)
    {
        SeriesSettings settings = SeriesDefinition.DefaultsOf(call.Services.Options);
        ElementBuffer labels = SeriesWork.Of(call.Services).Labels;
        if (SeriesDefinition.Read(new SeriesArguments(call, firstOption), ref settings, labels) is { } error) return error;
        Store(call, call[1], settings, labels.Bytes);
        IReadOnlyList<PolicyRule> rules = call.Services.Options.SeriesCompaction.Rules;
        for (int i = 0; i < rules.Count; i++) AddRuleOfPolicy(call, rules[i], labels);
        return null;
    }

    private static string? CreateSeries(in CommandContext call)
    {
        SeriesSettings settings = SeriesDefinition.DefaultsOf(call.Services.Options);
        ElementBuffer labels = SeriesWork.Of(call.Services).Labels;
        if (SeriesDefinition.Read(new SeriesArguments(call, 2), ref settings, labels) is { } error) return error;
        if (call.FindForWrite(call[1]).Found) return SeriesErrors.KeyExists;
        Store(call, call[1], settings, labels.Bytes);
        call.Wrote(call[1], EventClass.Module, "ts.create");
        return Ok(call);
    }

    private static string? AlterSeries(in CommandContext call)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        SeriesSettings settings = IsSeries(entry) ? SeriesOf(entry).Settings : default;
        ElementBuffer labels = SeriesWork.Of(call.Services).Labels;
        var args = new SeriesArguments(call, 2);
        if ((SeriesDefinition.Read(args, ref settings, labels) ?? Check(entry)) is { } error) return error;
        CollectionEdit edit = call.Db.Edit(ref entry);
        TimeSeries series = SeriesOf(entry);
        StoreOf(call.Db).Alter(series, settings with { IsPlain = series.Settings.IsPlain });
        if (args.Has("LABELS"u8)) StoreOf(call.Db).SetLabels(series, labels.Bytes);
        edit.Commit(ref entry);
        call.Wrote(call[1], EventClass.Module, "ts.alter");
        return Ok(call);
    }

    private static string? ReadRule(in CommandContext call, out CompactionRule rule)
    {
        rule = default;
        var args = new SeriesArguments(call, 3);
        if (call.Count is not (6 or 7) || !args.Is(3, "AGGREGATION"u8)) return args.WrongArity;
        if (!args.TryLong(5, out long duration)) return SeriesErrors.Unreadable("AGGREGATION");
        List<Aggregator> aggregators = [];
        if (RangeQuery.ReadAggregators(args[4], aggregators) is { } error) return error;
        if (duration <= 0) return SeriesErrors.BadDuration;
        long alignment = 0;
        if (call.Count == 7 && !args.TryTime(6, out alignment)) return SeriesErrors.Unreadable("alignTimestamp");
        rule = new CompactionRule(aggregators[0], new Buckets(duration, alignment));
        return aggregators.Count > 1 ? SeriesErrors.SeveralInRule : null;
    }

    private static string? AddRule(in CommandContext call, in CompactionRule rule)
    {
        if (call[1].SequenceEqual(call[2])) return SeriesErrors.RuleToItself;
        var links = new SeriesLinks(call);
        EntryRef entry = call.FindForWrite(call[1]);
        if (Check(entry) is { } noSource) return noSource;
        TimeSeries source = SeriesOf(entry);
        if (links.SourceOf(call[1], source).Found) return SeriesErrors.SourceIsDestination;
        entry = call.FindForWrite(call[2]);
        if (Check(entry) is { } noDestination) return noDestination;
        TimeSeries destination = SeriesOf(entry);
        if (links.CountRules(call[2], destination) > 0) return SeriesErrors.DestinationIsSource;
        if (links.SourceOf(call[2], destination).Found) return SeriesErrors.DestinationIsTaken;
        if (links.CountRules(call[1], source) == TimeSeries.MaxRules) return SeriesErrors.ManyRules;
        links.Link(call[1], call[2], rule);
        call.Wrote(call[1], EventClass.Module, "ts.createrule:src");
        call.Wrote(call[2], EventClass.Module, "ts.createrule:dest");
        return Ok(call);
    }

    private static string? RemoveRule(in CommandContext call)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (Check(entry) is { } error) return error;
        var links = new SeriesLinks(call);
        TimeSeries source = SeriesOf(entry);
        int index = source.RuleFor(call[2]);
        if (index < 0 || !links.DestinationOf(call[1], source.Rules[index]).Found) return SeriesErrors.NoRule;
        links.Unlink(call[1], call[2]);
        call.Wrote(call[1], EventClass.Module, "ts.deleterule:src");
        call.Wrote(call[2], EventClass.Module, "ts.deleterule:dest");
        return Ok(call);
    }

    // As Redis: there is no rule if the name of its destination is taken, or has another slot.
    private static void AddRuleOfPolicy(in CommandContext call, PolicyRule rule, ElementBuffer labels)
    {
        byte[] name = Encoding.ASCII.GetBytes(SeriesArguments.NameOf((Aggregator)rule.Aggregator).ToUpperInvariant());
        byte[] duration = Encoding.ASCII.GetBytes(Invariant($"{rule.DurationMs}"));
        byte[] alignment = rule.AlignmentMs == 0 ? [] : Encoding.ASCII.GetBytes(Invariant($"_{rule.AlignmentMs}"));
        byte[] key = [.. call[1], (byte)'_', .. name, (byte)'_', .. duration, .. alignment];
        var links = new SeriesLinks(call);
        if (!links.MayLink(call[1], key) || call.Db.Peek(key).Found) return;
        labels.Clear();
        for (var own = new LabelReader(SeriesOf(call.Db.Peek(call[1])).Labels); own.MoveNext();)
            SeriesDefinition.TryAddLabel(labels, own.Name, own.Value);
        SeriesDefinition.TryAddLabel(labels, "aggregation"u8, name);
        SeriesDefinition.TryAddLabel(labels, "time_bucket"u8, duration);
        SeriesSettings usual = SeriesDefinition.DefaultsOf(call.Services.Options);
        bool isPlain = call.Services.Options.SeriesEncoding == SeriesEncoding.Uncompressed;
        Store(call, key, new SeriesSettings(rule.RetentionMs, 0, 0, usual.ChunkBytes, usual.Duplicates, isPlain), labels.Bytes);
        links.Link(call[1], key, new CompactionRule((Aggregator)rule.Aggregator, new Buckets(rule.DurationMs, rule.AlignmentMs)));
        links.Changed(key);
        Propagation to = call.Propagation;
        to.Instead(call.Db.Index, 7);
        to.Add("TS.CREATERULE"u8);
        to.Add(call[1]);
        to.Add(key);
        to.Add("AGGREGATION"u8);
        to.Add(name);
        to.Add(duration);
        to.Add(rule.AlignmentMs);
    }
}
