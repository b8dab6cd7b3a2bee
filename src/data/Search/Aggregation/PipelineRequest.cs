using System;
using System.Collections.Generic;

namespace Hexad.Search.Aggregation;

/// <summary>A query with the stage that its matches pass on each shard. FT.HYBRID has two, whose names its warnings give.</summary>
internal sealed record Source(Query Query, Stage Stage, bool Scores, string? Name = null);

/// <summary>A parsed FT.AGGREGATE or FT.HYBRID.</summary>
public abstract class PipelineRequest
{
    public QueryOptions Options => Sources[0].Query.Options;

    /// <summary>The query whose scores need the statistics of all shards, if any.</summary>
    public Query? Scored => Array.Find(Sources, static source => source.Scores && source.Query.UsesStatistics)?.Query;

    /// <summary>That of its query; for FT.HYBRID, of the one for text.</summary>
    public Scorer Scorer => Sources[0].Query.Options.Scorer;

    public CursorOptions? Cursor { get; private protected init; }

    internal Source[] Sources { get; private protected init; } = [];

    /// <summary>For each result, its first rows and the stages that they still have to pass.</summary>
    internal abstract IEnumerable<(IEnumerable<Value[]?> Rows, long Total, Plan Plan)> Continue(Collector[] collectors);
}
