using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>The arguments that all commands for ranges have.</summary>
internal sealed class RangeQuery
{
    public const string Options = "from to [LATEST] [FILTER_BY_TS timestamp:integer+] [FILTER_BY_VALUE values:{min:double max:double}] "
        + "[COUNT count:integer] [ALIGN alignment] [AGGREGATION aggregation:{aggregators";

    public const string AfterAggregators = " duration:integer [BUCKETTIMESTAMP position] [EMPTY]}]";
    public const string Syntax = Options + AfterAggregators;

    private const int MaxAggregators = 16;

    // The lists of aggregators, one for each key of TS.NRANGE, and where each ends.
    private readonly List<Aggregator> _aggregators = [];
    private readonly List<int> _listEnds = [];

    public long From { get; private set; }

    public long To { get; private set; }

    public bool IsReverse { get; private set; }

    public bool WantsLatest { get; private set; }

    /// <summary>The most rows of a series.</summary>
    public long Count { get; private set; }

    public SampleFilter Filter { get; private set; }

    public Buckets Buckets { get; private set; }

    /// <summary>What is added to the start of a bucket to give the timestamp of its row.</summary>
    public long RowOffset { get; private set; }

    public bool ReportsEmpty { get; private set; }

    /// <summary>Adds the aggregators of a list with commas. Returns the error, or null.</summary>
    public static string? ReadAggregators(ReadOnlySpan<byte> list, List<Aggregator> into)
    {
        int most = into.Count + MaxAggregators;
        foreach (Range name in list.Split((byte)','))
        {
            if (list[name].IsEmpty) return SeriesErrors.EmptyAggregator;
            if (into.Count == most) return SeriesErrors.ManyAggregators;
            into.Add(SeriesArguments.AggregatorOf(list[name]));
            if (into[^1] == Aggregator.None) return SeriesErrors.UnknownAggregator;
        }

        return null;
    }

    /// <summary>None if the samples themselves are wanted.</summary>
    public ReadOnlySpan<Aggregator> AggregatorsOf(int list = 0) =>
        _listEnds.Count == 0 ? default : CollectionsMarshal.AsSpan(_aggregators)[(list == 0 ? 0 : _listEnds[list - 1]).._listEnds[list]];

    /// <summary>The number of values in a row.</summary>
    public int WidthOf(int list = 0) => Math.Max(1, AggregatorsOf(list).Length);

    /// <summary>Asks for the first samples from a timestamp on.</summary>
    public void Reset(long from, long count)
    {
        (From, To, Count, IsReverse, WantsLatest, Filter, RowOffset, ReportsEmpty) =
            (from, long.MaxValue, count, false, false, default, 0, false);
        CommandServices.Shrink(_aggregators);
        CommandServices.Shrink(_listEnds);
    }

    /// <summary>Reads the ends of the range at <paramref name="first"/>, and the options after them. Returns the error, or null.</summary>
    public string? Read(SeriesArguments args, int first, bool isReverse, int lists = 1)
    {
        if (args.ReadEnds(first, out long from, out long to) is { } error) return error;
        Reset(from, long.MaxValue);
        args = args.Between(first + 2, args.End);
        (To, IsReverse, WantsLatest) = (to, isReverse, args.Has("LATEST"u8));
        bool aggregates = args.Has("AGGREGATION"u8, out int at);
        // "count" is also the name of an aggregator.
        return ReadCount(args.Between(first + 2, at).Has("COUNT"u8) ? args : args.Between(at + 1 + lists, args.End))
            ?? (aggregates ? ReadAggregation(args, at, lists) ?? ReadBucketOptions(args, at + lists + 2) : null)
            ?? ReadAlignment(args, first) ?? ReadFilters(args);
    }

    private string? ReadCount(in SeriesArguments args)
    {
        if (!args.Has("COUNT"u8, out int at)) return null;
        if (!args.TryLong(at + 1, out long count)) return at + 1 == args.End ? SeriesErrors.NoCount : SeriesErrors.Unreadable("COUNT");
        Count = count;
        return count < 1 ? SeriesErrors.BadCount : null;
    }

    private string? ReadAggregation(in SeriesArguments args, int at, int lists)
    {
        bool hasDuration = args.TryLong(at + lists + 1, out long duration);
        if (lists == 1 && !hasDuration) return SeriesErrors.Unreadable("AGGREGATION");
        for (int i = at + 1; i <= at + lists; i++)
        {
            if (lists > 1 && (i == args.End || args.TryLong(i, out _))) return SeriesErrors.AggregatorsPerKey;
            if (ReadAggregators(args[i], _aggregators) is { } error) return error;
            _listEnds.Add(_aggregators.Count);
        }

        Buckets = new Buckets(duration, 0);
        if (hasDuration) return duration <= 0 ? SeriesErrors.BadDuration : null;
        bool hasMore = SeriesArguments.AggregatorOf(args[at + lists + 1]) != Aggregator.None;
        return hasMore ? SeriesErrors.AggregatorsPerKey : SeriesErrors.Unreadable("AGGREGATION");
    }

    private string? ReadBucketOptions(in SeriesArguments args, int afterDuration)
    {
        ReportsEmpty = args.Has("EMPTY"u8, out int at);
        if (ReportsEmpty && at - afterDuration is not (0 or 2)) return SeriesErrors.MisplacedEmpty;
        if (!args.Has("BUCKETTIMESTAMP"u8, out at)) return null;
        if (at - afterDuration is not (0 or 1)) return SeriesErrors.MisplacedBucketTime;
        if (++at == args.End) return args.WrongArity;
        if (IsEnd(args, at)) RowOffset = Buckets.Duration;
        else if (args.Is(at, "~"u8) || args.Is(at, "mid"u8)) RowOffset = Buckets.Duration / 2;
        else if (!IsStart(args, at)) return SeriesErrors.UnknownParameter("BUCKETTIMESTAMP");
        return null;
    }

    private string? ReadAlignment(in SeriesArguments args, int first)
    {
        if (!args.Has("ALIGN"u8, out int at)) return null;
        if (++at == args.End) return args.WrongArity;
        bool isStart = IsStart(args, at), isEnd = IsEnd(args, at);
        long alignment = isStart ? From : To;
        if (!isStart && !isEnd && !args.TryTime(at, out alignment)) return SeriesErrors.UnknownParameter("ALIGN");
        Buckets = Buckets with { Alignment = alignment };
        return _listEnds.Count == 0 ? SeriesErrors.AlignAlone
            : isStart && args.Is(first, "-"u8) ? SeriesErrors.AlignToOpenStart
            : isEnd && args.Is(first + 1, "+"u8) ? SeriesErrors.AlignToOpenEnd
            : null;
    }

    private string? ReadFilters(in SeriesArguments args)
    {
        if (args.Has("FILTER_BY_VALUE"u8, out int at))
        {
            if (at + 2 >= args.End) return SeriesErrors.Incomplete("FILTER_BY_VALUE");
            if (!args.TryDouble(at + 1, out double min)) return SeriesErrors.Unreadable("MIN");
            if (!args.TryDouble(at + 2, out double max)) return SeriesErrors.Unreadable("MAX");
            Filter = Filter with { Values = (min, max) };
        }

        if (!args.Has("FILTER_BY_TS"u8, out at)) return null;
        List<long> times = [];
        while (args.TryTime(++at, out long time)) times.Add(time);
        times.Sort();
        Filter = Filter with { Times = [.. times] };
        return times.Count == 0 ? SeriesErrors.Incomplete("FILTER_BY_TS") : null;
    }

    private static bool IsStart(in SeriesArguments args, int at) => args.Is(at, "-"u8) || args.Is(at, "start"u8);

    private static bool IsEnd(in SeriesArguments args, int at) => args.Is(at, "+"u8) || args.Is(at, "end"u8);
}
