//   SEARCH query [SCORER s] [YIELD_SCORE_AS name]
//   VSIM @field $vector [KNN n K k …|RANGE n RADIUS r …] [FILTER [n] query [POLICY p] [BATCH_SIZE n]] [YIELD_SCORE_AS name]
//   [COMBINE RRF n [CONSTANT c] …|LINEAR n [ALPHA a] [BETA b] …]
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Search.Vectors;

namespace Hexad.Search.Aggregation;

/// <summary>The clauses that FT.HYBRID has before its steps. VSIM becomes a query of the ordinary language, with parameters.</summary>
internal sealed class HybridClauses(IndexDefinition definition, QueryOptions options, ArgumentCursor cursor)
{
    private const string Yield = "YIELD_SCORE_AS", Own = "__vsim_";

    private readonly Dictionary<string, byte[]> _attributes = [];
    private byte[] _text = [], _vector = [], _filter = [(byte)'*'];
    private byte[]? _radius;
    private string _field = "";

    public string? TextName { get; private set; }

    public string? VectorName { get; private set; }

    public string? FusedName { get; private set; }

    public VectorMetric Metric { get; private set; }

    public int Nearest { get; private set; } = 10;

    public int Window { get; private set; } = 20;

    public double Constant { get; private set; } = 60;

    /// <summary>Of the text and the vector in LINEAR; null for RRF.</summary>
    public double[]? Weights { get; private set; }

    public static void Refuse(ArgumentCursor arguments, string clause) =>
        arguments.Fail($"Unknown argument `{ArgumentCursor.Shown(arguments.Bytes(clause))}` in {clause}");

    public void TakeQueries()
    {
        cursor.Accept("2");
        if (!cursor.Accept("SEARCH")) cursor.Fail("SEARCH argument is required");
        _text = cursor.Bytes("SEARCH");
        while (cursor.HasMore && !cursor.Sees("VSIM"))
        {
            if (cursor.Accept(Yield)) TextName = cursor.Text(Yield);
            else if (!cursor.Sees("SCORER") || !options.TryTake(cursor)) Refuse(cursor, "SEARCH");
        }

        if (!cursor.Accept("VSIM")) cursor.Fail("VSIM argument is required");
        (_field, _vector) = (StepParser.PropertyOf(cursor.Text("VSIM")), cursor.Bytes("VSIM"));
        if (definition.IndexOf(_field) is >= 0 and int field && definition.Fields[field].Vector is { } vector) Metric = vector.Metric;
        else cursor.Fail($"Expected a VECTOR field `{ArgumentCursor.Shown(_field)}`");
        if (cursor.Sees("KNN") || cursor.Sees("RANGE")) TakeMethod(cursor.Text("VSIM").ToUpperInvariant());
        if (cursor.Accept(Yield)) VectorName = cursor.Text(Yield);
        if (cursor.Accept("FILTER")) TakeFilter();
        if (cursor.Accept(Yield)) VectorName = cursor.Text(Yield);
    }

    public void TakeFusion()
    {
        Weights = cursor.Accept("LINEAR") ? [0.3, 0.7] : null;
        if (Weights is null && !cursor.Accept("RRF")) Refuse(cursor, "COMBINE");
        ArgumentCursor inner = Counted("COMBINE") ?? new([]);
        while (inner.HasMore)
        {
            if (inner.Accept("WINDOW")) Window = (int)inner.Integer("WINDOW", 1, options.Settings.MaxResults);
            else if (inner.Accept(Yield)) FusedName = inner.Text(Yield);
            else if (Weights is null && inner.Accept("CONSTANT")) Constant = inner.Real("CONSTANT");
            else if (Weights is not null && inner.Accept("ALPHA")) Weights[0] = inner.Real("ALPHA");
            else if (Weights is not null && inner.Accept("BETA")) Weights[1] = inner.Real("BETA");
            else Refuse(inner, "COMBINE");
        }

        cursor.Fail(Constant < 0 ? "CONSTANT must not be negative" : inner.Error);
        if (cursor.Accept(Yield)) FusedName = cursor.Text(Yield);
    }

    /// <summary>Needs the parameters, which come last.</summary>
    public (Query? Text, Query? Vector) ParseQueries()
    {
        Query? text = WithoutVectors(_text, "SEARCH"), filter = WithoutVectors(_filter, "FILTER");
        if (_vector is [(byte)'$', .. var name] && !options.Parameters.TryGetValue(LosslessUtf8.GetString(name), out _vector!))
            cursor.Fail($"No such parameter `{ArgumentCursor.Shown(name)}`");
        if (cursor.Error is not null) return default;
        UnweighTags(text!.Root);
        string field =
            string.Concat(_field.Select(static letter => letter > '~' || Tokenizer.IsLetter((byte)letter) ? $"{letter}" : $"\\{letter}"));
        string attributes = string.Concat(_attributes.Select(pair => $"; ${pair.Key}: {Parameter(pair.Key, pair.Value)}"));
        string? condition = filter!.Root is AllNode ? null : $"({LosslessUtf8.GetString(_filter)})";
        string tail = $"{Parameter("vector", _vector)}]=>{{$YIELD_DISTANCE_AS: {Own}distance{attributes}}}";
        string query = _radius is null
            ? $"{condition ?? "*"}=>[KNN {Nearest} @{field} {tail}"
            : $"@{field}:[VECTOR_RANGE {Parameter("radius", _radius)} {tail} {condition}";
        cursor.Fail(Query.Parse(definition, LosslessUtf8.GetBytes(query), options, out Query? vector));
        return (text, vector);
    }

    // As Redis: here tags only filter, while in FT.SEARCH they add to the score.
    private static void UnweighTags(QueryNode node)
    {
        if (node is TagNode) node.Weight = 0;
        foreach (QueryNode child in node.Children) UnweighTags(child);
    }

    private static bool HasVectors(QueryNode node) => node is VectorNode || node.Children.Any(HasVectors);

    private Query? WithoutVectors(byte[] text, string clause)
    {
        cursor.Fail(Query.Parse(definition, text, options, out Query? query));
        if (query is not null && (query.Nearest is not null || HasVectors(query.Root)))
            cursor.Fail($"Vector expressions are not allowed in FT.HYBRID {clause}");
        return query;
    }

    private string Parameter(string name, byte[] value)
    {
        options.Parameters[Own + name] = value;
        return $"${Own}{name}";
    }

    private void TakeMethod(string method)
    {
        bool isRange = method == "RANGE";
        if (isRange) Nearest = int.MaxValue;
        ArgumentCursor inner = Counted(method) ?? new([]);
        while (inner.HasMore)
        {
            if (!isRange && inner.Accept("K")) Nearest = (int)inner.Integer("K", 1, options.Settings.MaxResults);
            else if (isRange && inner.Accept("RADIUS")) _radius = inner.Bytes("RADIUS");
            else if (inner.Accept(Yield)) VectorName = inner.Text(Yield);
            else if (Array.Find(isRange ? ["EPSILON"] : ["EF_RUNTIME", "SHARD_K_RATIO"], (string name) => inner.Accept(name)) is { } taken)
                _attributes[taken] = inner.Bytes(taken);
            else Refuse(inner, method);
        }

        cursor.Fail(inner.Error ?? (isRange && _radius is null ? "Missing required argument RADIUS" : null));
    }

    private void TakeFilter()
    {
        ArgumentCursor inner = Counted("FILTER") ?? cursor;
        _filter = inner.Bytes("FILTER");
        while (inner.HasMore)
        {
            if (inner.Accept("POLICY")) _attributes["HYBRID_POLICY"] = inner.Accept("ADHOC") ? [.. "ADHOC_BF"u8] : inner.Bytes("POLICY");
            else if (inner.Accept("BATCH_SIZE")) _attributes["BATCH_SIZE"] = inner.Bytes("BATCH_SIZE");
            else if (inner == cursor) break;
            else Refuse(inner, "FILTER");
        }

        cursor.Fail(inner.Error);
    }

    private ArgumentCursor? Counted(string clause) =>
        cursor.HasMore && NumberText.TryInt64(cursor.Arguments[cursor.At], out _)
            ? new(cursor.Counted(clause, SearchLimits.ListItems)) : null;
}
