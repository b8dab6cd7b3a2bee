using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Search.Aggregation;

/// <summary>
/// Turns steps into stages, and names into columns. Up to the first GROUPBY, a field of the schema is loaded when a step names it.
/// Errors go to the cursor.
/// </summary>
internal sealed class PlanBuilder(IndexDefinition definition, QueryOptions options, ArgumentCursor cursor)
{
    public const string KeyName = "__key", ScoreName = "__score";
    private const int DefaultSortedRows = 10;

    private readonly List<Stage> _stages = [];
    private readonly List<RowStep> _steps = [];
    private readonly Dictionary<string, int> _names = [];
    private readonly OrderedDictionary<string, int> _shown = [];
    private int _allContent = -1;
    private bool _isGrouped, _isCounted;

    public static string TooManyProperties => $"ERR a row may have at most {AggregateLimits.Properties} properties";

    public List<Column> Columns { get; private set; } = [new(ColumnKind.Key)];

    public int Add(Column column)
    {
        if (Columns.Count > AggregateLimits.Properties) cursor.Fail(TooManyProperties);
        Columns.Add(column);
        return Columns.Count - 1;
    }

    public int Name(string name, int column, bool isShown = true)
    {
        if (isShown) _shown[name] = column;
        return _names[name] = column;
    }

    public void Load(string path, string name)
    {
        RequireDocuments();
        int field = definition.IndexOf(path);
        if (path == KeyName) Name(name, Add(new(ColumnKind.Key)));
        else if (field >= 0) LoadField(field, name, prefersSortText: false);
        else if (_names.TryGetValue(path, out int column)) Name(name, column);
        else LoadColumn(name, new(ColumnKind.Content, path));
    }

    public void LoadAll()
    {
        RequireDocuments();
        if (_allContent < 0) _allContent = Add(new(ColumnKind.AllContent));
    }

    /// <summary>An APPLY, or without a name a FILTER.</summary>
    public void Apply(byte[] text, string? name)
    {
        var parser = new ExpressionParser(text, ColumnOf, options.Parameters);
        _steps.Add(new(parser.Parse(), name is null ? -1 : Name(name, Add(new(ColumnKind.Computed)))));
        _isCounted &= name is not null;
        cursor.Fail(parser.Error);
    }

    public void Group(List<string> keys, List<ReducerCall> reducers)
    {
        int[] columns = [.. keys.Select(key => Require(key, "No such property `", "`"))];
        List<Column> after = [new(ColumnKind.Computed)];
        End(new GroupStage(Columns, [.. _steps], columns, [.. reducers.Select(ReducerOf)], after));
        (Columns, _allContent, _isGrouped) = (after, -1, true);
        _names.Clear();
        _shown.Clear();
        foreach (string name in keys.Concat(reducers.Select(static reducer => reducer.Name)))
        {
            if (_names.ContainsKey(name)) cursor.Fail($"Property `{ArgumentCursor.Shown(name)}` specified more than once");
            Name(name, Add(new(ColumnKind.Computed)));
        }
    }

    public void Arrange(Arrangement step)
    {
        SortKey[] keys =
            [.. step.Keys.Select(key => new SortKey(Require(key.Name, "Property `", "` not loaded nor in schema"), key.IsDescending))];
        // As Redis: documents that tie follow the direction of the last key.
        var place = new SortKey(Row.Place, _stages.Count == 0 && keys is [.., { IsDescending: true }]);
        int end = int.CreateSaturating((long)step.Offset + (step.Count ?? DefaultSortedRows));
        End(new SortStage(Columns, [.. _steps], [.. keys, place], step.Offset, end));
        _isCounted = true;
    }

    /// <summary>The share of a score in the best one, for rows that come from a sorter, best first.</summary>
    public static Func<Value[], Value> ShareOfBest(int score)
    {
        double best = 0;
        return row => (best = Math.Max(best, row[score].Number)) > 0 ? row[score].Number / best : 0;
    }

    /// <summary>BM25STD.NORM needs the best score of all shards, so all rows go to the coordinator.</summary>
    public void Normalize(int score)
    {
        End(SortStage.Best(Columns, new(score, IsDescending: true), int.MaxValue));
        Func<Value[], Value> share = ShareOfBest(score);
        _steps.Add(new(row => share(row.Values), score));
    }

    public void End(Stage stage)
    {
        _stages.Add(stage);
        _steps.Clear();
        _isCounted = false;
    }

    public Plan Build()
    {
        if (!_isCounted || _steps.Count > 0)
            End(new SortStage(Columns, [.. _steps], [new(Row.Place)], 0, int.MaxValue) { Counts = !_isCounted });
        List<Output> outputs = [.. _shown.Select(pair => new Output(
            LosslessUtf8.GetBytes(pair.Key), pair.Value, options.Expands && Columns[pair.Value].Kind == ColumnKind.JsonMatches))];
        if (_allContent >= 0) outputs.Add(new(null, _allContent, options.Expands));
        return new(_stages, outputs);
    }

    private void RequireDocuments()
    {
        if (_isGrouped) cursor.Fail("LOAD cannot be applied after projectors or reducers");
    }

    private int Require(string name, string errorStart, string errorEnd)
    {
        int column = ColumnOf(name);
        if (column < 0) cursor.Fail(errorStart + ArgumentCursor.Shown(name) + errorEnd);
        return column;
    }

    private int ColumnOf(string name)
    {
        if (_names.TryGetValue(name, out int column)) return column;
        if (_isGrouped) return -1;
        if (name == KeyName) return Name(name, Add(new(ColumnKind.Key)));
        if (name == ExpressionParser.MatchedTerms) return Name(name, Add(new(ColumnKind.MatchedTerms)), isShown: false);
        bool hasAll = _allContent >= 0 && definition.On == DocumentType.Hash;
        if (definition.IndexOf(name) is >= 0 and int field) return LoadField(field, name, prefersSortText: !hasAll);
        return hasAll ? LoadColumn(name, new(ColumnKind.Content, name)) : -1;
    }

    private int LoadField(int position, string name, bool prefersSortText)
    {
        FieldDefinition field = definition.Fields[position];
        bool isSortText = field.Has(FieldOptions.Sortable) && (prefersSortText || field.Has(FieldOptions.Unnormalized));
        ColumnKind kind = field.Type == FieldType.Numeric ? ColumnKind.Number : isSortText ? ColumnKind.SortText : ColumnKind.Content;
        return LoadColumn(name, new(kind, field.Path, position));
    }

    // Steps see the first match of a JSON path. From dialect 3 on, the reply shows all.
    private int LoadColumn(string name, Column column)
    {
        int position = Name(name, Add(column));
        if (definition.On == DocumentType.Json && (options.Dialect >= 3 || options.Expands))
            _shown[name] = Add(column with { Kind = ColumnKind.JsonMatches });
        return position;
    }

    private Func<Account, Reducer> ReducerOf(ReducerCall call)
    {
        var arguments = new ArgumentCursor(call.Arguments);
        string function = ArgumentCursor.Shown(call.Function).ToUpperInvariant();
        int Property() => arguments.Text(function) is var name && arguments.Error is null
            ? Require(StepParser.PropertyOf(name), "Property is not present in document or pipeline: `", "`") : -1;
        int column = function == "COUNT" ? -1 : Property();
        double fraction = function == "QUANTILE" ? arguments.Real(function) : 0;
        // The resolution of an estimate, which the exact result meets.
        if (function == "QUANTILE" && arguments.HasMore) arguments.Integer(function, 1, int.MaxValue);
        if (fraction is < 0 or > 1) arguments.Fail("Percentage must be between 0.0 and 1.0");
        int size = function == "RANDOM_SAMPLE" ? (int)arguments.Integer(function, 0, AggregateLimits.SampleItems) : 0;
        SortKey? by = function == "FIRST_VALUE" && arguments.Accept("BY")
            ? new(Property(), !arguments.Accept("ASC") && arguments.Accept("DESC")) : null;
        Func<Account, Reducer>? create = function switch
        {
            "COUNT" => static _ => new Count(),
            "SUM" or "AVG" => _ => new Sum(column, isAverage: function == "AVG"),
            "MIN" or "MAX" => _ => new Extreme(column, isMax: function == "MAX"),
            "STDDEV" => _ => new Deviation(column),
            "QUANTILE" => account => new Quantile(account, column, fraction),
            "COUNT_DISTINCT" or "TOLIST" => account => new Distinct(account, column, isList: function == "TOLIST"),
            "COUNT_DISTINCTISH" => account => new DistinctEstimate(account, column),
            "FIRST_VALUE" => account => new FirstValue(account, column, by),
            "RANDOM_SAMPLE" => account => new Sample(account, column, size),
            _ => null,
        };
        if (arguments.HasMore) arguments.Fail($"Unknown argument `{ArgumentCursor.Shown(call.Arguments[arguments.At])}` for {function}");
        cursor.Fail(create is null ? $"No such reducer: {function}" : arguments.Error);
        return create!;
    }
}
