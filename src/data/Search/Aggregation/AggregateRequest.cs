using System.Collections.Generic;
using System.Linq;

namespace Hexad.Search.Aggregation;

/// <summary>FT.AGGREGATE.</summary>
public sealed class AggregateRequest : PipelineRequest
{
    private readonly Plan _plan;

    private AggregateRequest(Query query, bool scores, Plan plan, CursorOptions? cursor) =>
        (Sources, _plan, Cursor) = ([new(query, plan.Stages[0], scores)], plan, cursor);

    /// <summary>The arguments begin with the query.</summary>
    public static string? Parse(
        IndexDefinition definition, QueryOptions options, IReadOnlyList<byte[]> arguments, out PipelineRequest? request)
    {
        request = null;
        var cursor = new ArgumentCursor(arguments);
        var steps = new StepParser(cursor);
        byte[] text = cursor.Bytes("FT.AGGREGATE");
        bool scores = false;
        while (cursor.HasMore)
        {
            if (cursor.Accept("ADDSCORES")) scores = true;
            // The total is always exact.
            else if (!steps.TryTake() && !cursor.Accept("WITHCOUNT") && !cursor.Accept("WITHOUTCOUNT") && !options.TryTake(cursor))
                cursor.Fail($"Unknown argument `{ArgumentCursor.Shown(arguments[cursor.At])}` at position {cursor.At} for <main>");
        }

        if (cursor.Error is not null) return cursor.Error;
        if (Query.Parse(definition, text, options, out Query? query) is { } error) return error;
        var plan = new PlanBuilder(definition, options, cursor);
        int[] distances = [.. query!.DistanceNames.Select((name, i) => plan.Name(name, plan.Add(new(ColumnKind.Distance, Position: i))))];
        int score = scores ? plan.Name(PlanBuilder.ScoreName, plan.Add(new(ColumnKind.Score))) : -1;
        if (query.Nearest is { } nearest) plan.End(SortStage.Best(plan.Columns, new(distances[0]), nearest.Count));
        if (scores && options.Scorer == Scorer.Bm25StdNorm) plan.Normalize(score);
        steps.AddTo(plan);
        if (cursor.Error is null) request = new AggregateRequest(query, scores, plan.Build(), steps.Cursor);
        return cursor.Error;
    }

    internal override IEnumerable<(IEnumerable<Value[]?> Rows, long Total, Plan Plan)> Continue(Collector[] collectors) =>
        [(collectors[0].Drain(), collectors[0].Seen, _plan with { Stages = _plan.Stages[1..] })];
}
