using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Search.Vectors;

namespace Hexad.Search.Aggregation;

/// <summary>
/// FT.HYBRID. Each shard sends its best matches of the text query and its nearest vectors. The coordinator keeps a window of each, so ranks
/// are those of the whole cluster, gives each document one score, and lets the documents pass the steps, best first.
/// </summary>
public sealed class HybridRequest : PipelineRequest
{
    private const int DefaultRows = 10;

    private readonly HybridClauses _clauses;
    private readonly Plan _plan;
    private readonly Func<Value[], Value>? _normalized;
    private readonly int _key, _measure, _textScore, _similarity, _fused;

    private HybridRequest(HybridClauses clauses, Query text, Query vector, StepParser steps, PlanBuilder plan)
    {
        (_clauses, Cursor) = (clauses, steps.Cursor);
        int Yielded(string? name) =>
            name is null ? plan.Add(new(ColumnKind.Computed)) : plan.Name(name, plan.Add(new(ColumnKind.Computed)));
        _key = plan.Name(PlanBuilder.KeyName, plan.Add(new(ColumnKind.Key)), isShown: !steps.Loads);
        _fused = plan.Name(PlanBuilder.ScoreName, Yielded(clauses.FusedName), isShown: !steps.Loads && clauses.FusedName is null);
        (_textScore, _similarity) = (Yielded(clauses.TextName), Yielded(clauses.VectorName));
        // The score in rows of the text query, and the distance in the others.
        _measure = plan.Add(new(ColumnKind.Score));
        if (text.Options.Scorer == Scorer.Bm25StdNorm) _normalized = PlanBuilder.ShareOfBest(_measure);
        steps.AddTo(plan);
        if (!steps.IsLimited && Cursor is null) plan.Arrange(new() { Count = DefaultRows });
        _plan = plan.Build();
        List<Column> columns = _plan.Stages[0].Columns, vectorColumns = [.. columns];
        vectorColumns[_measure] = new(ColumnKind.Distance);
        Sources =
        [
            new(text, SortStage.Best(columns, new(_measure, IsDescending: true), clauses.Window), Scores: true, "SEARCH"),
            new(vector, SortStage.Best(vectorColumns, new(_measure), Math.Min(clauses.Window, clauses.Nearest)), Scores: false, "VSIM"),
        ];
    }

    /// <summary>The arguments begin with SEARCH.</summary>
    public static string? Parse(
        IndexDefinition definition, QueryOptions options, IReadOnlyList<byte[]> arguments, out PipelineRequest? request)
    {
        request = null;
        options.Dialect = Math.Max(2, options.Dialect);
        var cursor = new ArgumentCursor(arguments);
        var clauses = new HybridClauses(definition, options, cursor);
        var steps = new StepParser(cursor);
        clauses.TakeQueries();
        while (cursor.HasMore)
        {
            if (cursor.Accept("COMBINE")) clauses.TakeFusion();
            // NOSORT allows any order.
            else if (!steps.TryTake() && !cursor.Accept("NOSORT") && !options.TryTake(cursor)) HybridClauses.Refuse(cursor, "FT.HYBRID");
        }

        if (cursor.Error is not null || clauses.ParseQueries() is not ({ } text, { } vector)) return cursor.Error;
        var parsed = new HybridRequest(clauses, text, vector, steps, new PlanBuilder(definition, options, cursor));
        if (cursor.Error is null) request = parsed;
        return cursor.Error;
    }

    // As Redis: with cursors there is no fusion, and each query has its own.
    internal override IEnumerable<(IEnumerable<Value[]?> Rows, long Total, Plan Plan)> Continue(Collector[] collectors) =>
        Cursor is null ? [(Fuse(collectors), 0, _plan)] : collectors.Select((rows, i) => (Ranked(rows, isText: i == 0), 0L, _plan));

    private IEnumerable<Value[]?> Ranked(Collector collector, bool isText) => collector.Drain().Select(row =>
    {
        if (row is null) return null;
        double distance = row[_measure].Number;
        if (isText) row[_fused] = row[_textScore] = _normalized?.Invoke(row) ?? row[_measure];
        else row[_fused] = row[_similarity] = _clauses.Metric == VectorMetric.L2 ? 1 / (1 + distance) : (2 - distance) / 2;
        return row;
    });

    private IEnumerable<Value[]?> Fuse(Collector[] collectors)
    {
        Dictionary<Value, Value[]> documents = [];
        for (int source = 0; source < collectors.Length; source++)
        {
            foreach (Value[]? row in Ranked(collectors[source], isText: source == 0))
            {
                yield return null;
                if (row is null) continue;
                double share = _clauses.Weights is { } weights
                    ? weights[source] * row[_fused].Number : 1 / (_clauses.Constant + row[Row.Place].Number);
                if (documents.TryGetValue(row[_key], out Value[]? other))
                    (row[_textScore], share) = (other[_textScore], share + other[_fused].Number);
                row[_fused] = share;
                row[Row.Place] = Value.ListOf(-share, row[_key].Number, row[_key]);
                documents[row[_key]] = row;
            }
        }

        foreach (Value[] row in documents.Values) yield return row;
    }
}
