using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Search;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Searching;

/// <summary>One index on one node, for the dashboard and the metrics.</summary>
public sealed record IndexReport(string Name, bool IsJson, long Documents, long Bytes, double Progress, long Failures, long Queries);

/// <summary>What a node reports about search. Queries are counted where they are coordinated.</summary>
public sealed class SearchFigures
{
    private const int MaxShown = 100;

    private readonly NodeState _node;
    private readonly LiveIndexes _indexes;
    private readonly RareWarnings _warnings = new();

    internal SearchFigures(NodeState node, LiveIndexes indexes) => (_node, _indexes) = (node, indexes);

    /// <summary>The first hundred indexes by name, which are the same on all nodes.</summary>
    public IEnumerable<IndexReport> Shown => Indexes.OrderBy(static index => index.Name, StringComparer.Ordinal).Take(MaxShown);

    private IEnumerable<IndexReport> Indexes => _indexes.All.Select(static live => new IndexReport(
        live.Entry.Name, live.Index.Definition.On == DocumentType.Json, live.Index.Documents.Count, live.Index.Bytes, live.Progress,
        live.Index.Failures.Count, live.QueryCount));

    /// <summary>The section "search" of INFO. As Redis: the names of the first six lines.</summary>
    public void AddSection(InfoText text)
    {
        List<IndexReport> all = [.. Indexes];
        Statistics counts = _node.Statistics;
        text.Section("Search");
        text.Line("search_number_of_indexes", all.Count);
        text.Line("search_number_of_active_indexes_indexing", all.Count(static index => index.Progress < 1));
        text.Line("search_total_num_docs_in_indexes", all.Sum(static index => index.Documents));
        text.Line("search_used_memory_indexes", all.Sum(static index => index.Bytes));
        text.Line("search_errors_indexing_failures", all.Sum(static index => index.Failures));
        text.Line("search_total_queries_processed", counts.SearchQueries);
        text.Line("search_failed_queries", counts.SearchFailures);
        text.Line("search_timeouts", counts.SearchTimeouts);
        text.Line("search_partial_results", counts.SearchPartialResults);
    }

    // RESP2 has no place for a warning, so the log has it too.
    internal void Count(SearchCall call, string? error, List<string> warnings)
    {
        Statistics counts = _node.Statistics;
        counts.SearchQueries++;
        if (error is not null) counts.SearchFailures++;
        if (error?.StartsWith(SearchErrors.TimeoutCode, StringComparison.Ordinal) ?? warnings.Contains(SearchErrors.TimeoutWarning))
            counts.SearchTimeouts++;
        if (warnings.Count == 0) return;
        counts.SearchPartialResults++;
        string line = $"A query of the index '{SearchErrors.Shown(call.Name)}' has returned a part of its result: {warnings[0]}";
        if (_warnings.Take(_node.Now.Monotonic, line) is { } warning) _node.Host.Log(LogLevel.Warning, warning);
    }
}
