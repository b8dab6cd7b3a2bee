using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Search.Excerpts;

namespace Hexad.Search;

/// <summary>An item of RETURN: a distance, or else a path.</summary>
internal sealed record ReturnedField(byte[] Name, string Source, string Path, int Distance);

/// <summary>The arguments of FT.SEARCH after the name of the index.</summary>
public sealed class SearchRequest
{
    private const int DefaultLimit = 10;

    private readonly IndexDefinition _index;
    private List<(string Source, byte[] Name)>? _returned;
    private Query? _query;

    private SearchRequest(IndexDefinition index, SearchSettings settings) => (_index, Options) = (index, new QueryOptions(settings));

    public Query Query => _query!;

    public QueryOptions Options { get; }

    /// <summary>Whether several shards must first add up their <see cref="TextStatistics"/>.</summary>
    public bool NeedsStatistics => NeedsScores && Query.UsesStatistics;

    internal bool NeedsScores => Limit > 0 && (HasScores || SortName is null);

    internal int Offset { get; private set; }

    internal int Limit { get; private set; } = DefaultLimit;

    internal bool HasContent { get; private set; } = true;

    internal bool HasScores { get; private set; }

    internal bool HasPayloads { get; private set; }

    internal bool HasSortKeys { get; private set; }

    internal bool ExplainsScores { get; private set; }

    internal string? SortName { get; private set; }

    internal int SortField { get; private set; } = -1;

    internal int SortDistance { get; private set; } = -1;

    internal bool SortsText { get; private set; }

    internal bool IsDescending { get; private set; }

    /// <summary>Null for the whole document.</summary>
    internal List<ReturnedField>? Returned { get; private set; }

    internal ExcerptOptions Excerpts { get; } = new();

    /// <summary>Returns the error reply, or null.</summary>
    public static string? Parse(IndexDefinition index, SearchSettings settings, IReadOnlyList<byte[]> arguments, out SearchRequest? request)
    {
        var cursor = new ArgumentCursor(arguments);
        var parsed = new SearchRequest(index, settings);
        byte[] text = cursor.Bytes("the query");
        while (cursor.HasMore) parsed.Take(cursor);
        string? error = cursor.Error ?? Query.Parse(index, text, parsed.Options, out parsed._query) ?? parsed.Resolve();
        request = error is null ? parsed : null;
        return error;
    }

    private void Take(ArgumentCursor cursor)
    {
        if (cursor.Accept("LIMIT")) TakeLimit(cursor);
        else if (cursor.Accept("NOCONTENT")) HasContent = false;
        else if (cursor.Accept("RETURN")) TakeReturn(cursor);
        else if (cursor.Accept("SORTBY")) TakeSort(cursor);
        else if (cursor.Accept("WITHSCORES")) HasScores = true;
        else if (Options.TryTake(cursor)) return;
        else if (cursor.Accept("WITHPAYLOADS")) HasPayloads = true;
        else if (cursor.Accept("WITHSORTKEYS")) HasSortKeys = true;
        else if (cursor.Accept("EXPLAINSCORE")) ExplainsScores = true;
        else if (cursor.Accept("FILTER")) TakeFilter(cursor, "FILTER", FieldType.Numeric);
        else if (cursor.Accept("GEOFILTER")) TakeFilter(cursor, "GEOFILTER", FieldType.Geo);
        // WITHOUTCOUNT permits an inexact total; it is always exact.
        else if (cursor.Accept("WITHCOUNT") || cursor.Accept("WITHOUTCOUNT")) return;
        else if (Excerpts.TryTake(cursor)) return;
        else cursor.Fail($"Unknown argument `{ArgumentCursor.Shown(cursor.Arguments[cursor.At])}` at position {cursor.At} for <main>");
    }

    private void TakeLimit(ArgumentCursor cursor)
    {
        const string NotNumeric = "LIMIT needs two numeric arguments";
        long offset = cursor.Integer("LIMIT", 0, long.MaxValue, NotNumeric), limit = cursor.Integer("LIMIT", 0, long.MaxValue, NotNumeric);
        int max = Options.Settings.MaxResults;
        if (limit == 0 && offset > 0) cursor.Fail("The `offset` of the LIMIT must be 0 when `num` is 0");
        if (limit > max || offset > max) cursor.Fail($"{(limit > max ? "LIMIT" : "OFFSET")} exceeds maximum of {max}");
        (Offset, Limit) = ((int)offset, (int)limit);
    }

    private void TakeSort(ArgumentCursor cursor)
    {
        if (SortName is not null) cursor.Fail("Multiple SORTBY steps are not allowed");
        SortName = cursor.Text("SORTBY");
        IsDescending = !cursor.Accept("ASC") && cursor.Accept("DESC");
    }

    private void TakeReturn(ArgumentCursor cursor)
    {
        var items = new ArgumentCursor(cursor.Counted("RETURN", 3 * SearchLimits.ListItems));
        _returned = [];
        while (items.HasMore)
        {
            byte[] source = items.Bytes("RETURN"), name = items.Accept("AS") ? items.Bytes("AS") : source;
            if (!_returned.Exists(other => name.AsSpan().SequenceEqual(other.Name))) _returned.Add((LosslessUtf8.GetString(source), name));
        }

        if (items.Error is not null) cursor.Fail("RETURN path AS name - must be accompanied with NAME");
    }

    private void TakeFilter(ArgumentCursor cursor, string option, FieldType type)
    {
        string name = cursor.Text(option);
        int field = _index.IndexOf(name);
        if (field < 0 || _index.Fields[field].Type != type) cursor.Fail($"Unknown Field '{ArgumentCursor.Shown(name)}' for {option}");
        if (Options.Filters.Count == SearchLimits.ListItems) cursor.Fail($"More than {SearchLimits.ListItems} filters");
        FieldNode node = type == FieldType.Numeric
            ? new RangeNode(TakeBound(cursor, "lower"), TakeBound(cursor, "upper")) { Field = field }
            : new CircleNode(cursor.Real("<lon>"), cursor.Real("<lat>"), cursor.Real("<radius>"), cursor.Text(option).ToLowerInvariant())
            {
                Field = field,
            };
        cursor.Fail((node as CircleNode)?.Error);
        Options.Filters.Add(node);
    }

    private static RangeBound TakeBound(ArgumentCursor cursor, string side)
    {
        byte[] text = cursor.Bytes("FILTER");
        bool isExcluded = text is [(byte)'(', ..];
        if (!FloatText.TryParse(text.AsSpan(isExcluded ? 1 : 0), out double value) || double.IsNaN(value))
        {
            cursor.Fail($"Bad {side} range: {ArgumentCursor.Shown(text)}");
        }

        return new(value, isExcluded);
    }

    private string? Resolve()
    {
        if (ExplainsScores && !HasScores) return "EXPLAINSCORE must be accompanied with WITHSCORES";
        if (SortName is not null)
        {
            if (SortName is ['@', ..] && _index.IndexOf(SortName) < 0) SortName = SortName[1..];
            (SortField, SortDistance) = (_index.IndexOf(SortName), Query.IndexOfDistance(SortName));
            if (SortField < 0 && SortDistance < 0) return $"Property `{ArgumentCursor.Shown(SortName)}` not loaded nor in schema";
            SortsText = SortField >= 0 && _index.Fields[SortField].Type != FieldType.Numeric;
        }

        HasContent &= _returned is not [];
        // As RediSearch: distances come first, then the field of SORTBY.
        Returned = _returned?.ConvertAll(item => FieldOf(item.Source, item.Name));
        if (Returned is { Count: > 1 }) Returned = [.. Returned.OrderBy(item => item.Distance >= 0 ? 0 : item.Source == SortName ? 1 : 2)];
        if (Excerpts.IsUsed && Options.Expands) return "HIGHLIGHT and SUMMARIZE cannot be combined with FORMAT EXPAND";
        return Excerpts.IsUsed ? Excerpts.Check(_index) : null;
    }

    internal ReturnedField FieldOf(string source, byte[] name) =>
        new(name, source, _index.IndexOf(source) is >= 0 and int field ? _index.Fields[field].Path : source, Query.IndexOfDistance(source));
}
