using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>What a query by labels returns.</summary>
public enum LabelQueryKind : byte
{
    Keys, Labels, Newest, Range, ReverseRange,
}

/// <summary>The arguments of TS.QUERYINDEX, TS.QUERYLABELS, TS.MGET, TS.MRANGE or TS.MREVRANGE. Those of a range are in the work.</summary>
public sealed class LabelQuery(LabelQueryKind kind, SeriesWork work)
{
    public const string FilterSyntax = "[labels:(WITHLABELS | SELECTED_LABELS selected+)] FILTER filter+";
    public const string RangeSyntax = RangeQuery.Syntax + " [EXCLUDEEMPTY] " + FilterSyntax + " [GROUPBY group:{label REDUCE reducer}]";

    private const int MaxSelected = 50;

    private static readonly string[] AfterSelected =
    [
        "", "WITHLABELS", "AGGREGATION", "LIMIT", "GROUPBY", "REDUCE", "FILTER", "FILTER_BY_VALUE", "FILTER_BY_TS", "COUNT", "EXCLUDEEMPTY",
        "ALIGN", "LATEST",
    ];

    private readonly List<byte[]> _selected = [];

    public SeriesWork Work => work;

    internal LabelQueryKind Kind => kind;

    internal LabelFilter Filter { get; } = new();

    /// <summary>The label of GROUPBY, or the one whose values are listed.</summary>
    internal byte[]? Label { get; private set; }

    /// <summary>None without GROUPBY.</summary>
    internal Aggregator Reducer { get; private set; }

    internal bool WantsAllLabels { get; private set; }

    internal bool WantsLatest { get; private set; }

    internal bool ExcludesEmpty { get; private set; }

    internal bool ListsNames => kind is LabelQueryKind.Keys or LabelQueryKind.Labels;

    /// <summary>Reads a call. Returns the error, or null.</summary>
    public string? Read(CommandRow row, in Arguments call)
    {
        var args = new SeriesArguments(row.FullName, call, 1, call.Count);
        if (kind == LabelQueryKind.Keys) return Filter.Read(args, 1, args.End);
        if (kind == LabelQueryKind.Labels) return ReadListing(args);
        bool hasFilter = args.Has("FILTER"u8, out int filter);
        SeriesArguments options = args.Between(1, filter);
        (WantsLatest, ExcludesEmpty) = (options.Has("LATEST"u8), options.Has("EXCLUDEEMPTY"u8));
        if (kind == LabelQueryKind.Newest)
            return hasFilter ? ReadSelection(options) ?? Filter.Read(args, filter + 1, args.End) : args.WrongArity;
        string? error = work.Query.Read(options, 1, kind == LabelQueryKind.ReverseRange);
        if ((error ??= hasFilter ? ReadSelection(options) : SeriesErrors.NoFilter) is not null) return error;
        bool isGrouped = args.Has("GROUPBY"u8, out int group);
        if (group <= filter + 1) return group < filter ? SeriesErrors.GroupBeforeFilter : SeriesErrors.EmptyFilter;
        return Filter.Read(args, filter + 1, group) ?? (isGrouped ? ReadGroup(args, group) : null);
    }

    /// <summary>The labels that the reply shows of these, until the next call. As Redis: a selected name matches in any case.</summary>
    internal ReadOnlySpan<byte> Shown(ReadOnlySpan<byte> labels)
    {
        if (WantsAllLabels) return labels;
        work.Labels.Clear();
        foreach (byte[] name in _selected)
        {
            var label = new LabelReader(labels);
            bool isFound = label.MoveTo(name);
            if (!isFound) label = new LabelReader(labels);
            while (!isFound && label.MoveNext()) isFound = Ascii.EqualsIgnoreCase(label.Name, name);
            if (!work.HasRoom((long)work.Labels.Length + name.Length + label.Value.Length)) break;
            work.Labels.Add(isFound ? label.Name : name);
            work.Labels.Add(isFound ? label.Value : default);
        }

        return work.Labels.Bytes;
    }

    private string? ReadListing(in SeriesArguments args)
    {
        bool listsValues = args.Is(1, "VALUES"u8);
        if (!listsValues && !args.Is(1, "LABELS"u8)) return SeriesErrors.UnknownListing;
        int filter = listsValues ? 3 : 2;
        if (listsValues) Label = args[2].ToArray();
        if (args.End <= filter) return args.End < filter ? args.WrongArity : null;
        if (!args.Is(filter, "FILTER"u8)) return SeriesErrors.FilterExpected;
        return filter + 1 == args.End ? SeriesErrors.EmptyListingFilter : Filter.Read(args, filter + 1, args.End);
    }

    private string? ReadSelection(in SeriesArguments args)
    {
        WantsAllLabels = args.Has("WITHLABELS"u8);
        if (!args.Has("SELECTED_LABELS"u8, out int at)) return null;
        if (WantsAllLabels) return SeriesErrors.BothLabelOptions;
        while (++at < args.End && SeriesArguments.NumberOf(args[at], AfterSelected) == 0)
        {
            if (_selected.Count == MaxSelected) return SeriesErrors.ManySelected;
            _selected.Add(args[at].ToArray());
        }

        return _selected.Count == 0 ? SeriesErrors.NoneSelected : null;
    }

    private string? ReadGroup(in SeriesArguments args, int at)
    {
        if (ExcludesEmpty || args.Between(at + 2, args.End).Has("EXCLUDEEMPTY"u8)) return SeriesErrors.GroupWithoutEmpty;
        if (args.End != at + 4 || !args.Is(at + 2, "REDUCE"u8)) return args.WrongArity;
        (Label, Reducer) = (args[at + 1].ToArray(), SeriesArguments.AggregatorOf(args[at + 3]));
        if (Reducer is Aggregator.None or Aggregator.First or Aggregator.Last or Aggregator.Twa) return SeriesErrors.BadReducer;
        return work.Query.WidthOf() > 1 ? SeriesErrors.GroupOfSeveral : null;
    }
}
