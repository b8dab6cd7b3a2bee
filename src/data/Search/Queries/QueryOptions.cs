using System;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Search;

public enum Scorer : byte
{
    Bm25Std,
    Bm25StdNorm,
    Bm25StdTanh,
    Bm25,
    TfIdf,
    TfIdfDocNorm,
    DisMax,
    DocScore,
    Hamming,
    Bm25StdForms,
}

/// <summary>The arguments that say how a query is read and scored, in all commands that take one.</summary>
public sealed class QueryOptions(SearchSettings settings)
{
    private const int MaxDialect = 4, MaxTanhFactor = 10_000;

    private static readonly string[] ScorerNames =
        ["BM25STD", "BM25STD.NORM", "BM25STD.TANH", "BM25", "TFIDF", "TFIDF.DOCNORM", "DISMAX", "DOCSCORE", "HAMMING", "BM25STD.FORMS"];

    public SearchSettings Settings => settings;

    public Dictionary<string, byte[]> Parameters { get; } = [];

    public int Dialect { get; set; } = settings.DefaultDialect;

    public Scorer Scorer { get; set; } = settings.DefaultScorer;

    public long? TimeoutMs { get; set; }

    public bool IsVerbatim { get; set; }

    public bool KeepsStopWords { get; set; }

    /// <summary>PLAINPARAMS: a parameter is text as a person has typed it, with any number of words and without escapes.</summary>
    public bool HasPlainParameters { get; private set; }

    /// <summary>Whether the parts of the query count their matches for FT.PROFILE.</summary>
    public bool Profiles { get; set; }

    /// <summary>FORMAT EXPAND: JSON values are returned as maps and arrays instead of as text.</summary>
    public bool Expands { get; private set; }

    public string? Language { get; private set; }

    internal int Slop { get; private set; } = -1;

    internal bool IsInOrder { get; private set; }

    internal int TanhFactor { get; private set; } = 4;

    internal List<byte[]>? InKeys { get; private set; }

    internal List<string>? InFields { get; private set; }

    internal byte[]? Payload { get; private set; }

    /// <summary>The only kind of term to which words expand; null for all kinds.</summary>
    internal TermKind? Expander { get; private set; }

    /// <summary>The conditions of FILTER and GEOFILTER.</summary>
    internal List<QueryNode> Filters { get; } = [];

    public static Scorer? ScorerOf(string name) =>
        Array.IndexOf(ScorerNames, name.ToUpperInvariant()) is >= 0 and int at ? (Scorer)at : null;

    /// <summary>Returns the error if the format does not fit the index or the client's protocol.</summary>
    public string? CheckFormat(IndexDefinition index, bool resp3) =>
        !Expands ? null
        : !resp3 ? "EXPAND format is only supported with RESP3"
        : index.On != DocumentType.Json ? "EXPAND format is only supported with JSON" : null;

    /// <summary>Takes the option at a position, if it is one of these. It may have an error then.</summary>
    public bool TryTake(IReadOnlyList<byte[]> arguments, ref int at, out string? error)
    {
        var cursor = new ArgumentCursor(arguments, at);
        bool isTaken = TryTake(cursor);
        (at, error) = (cursor.At, cursor.Error);
        return isTaken;
    }

    internal bool TryTake(ArgumentCursor cursor)
    {
        const string BadDialect = "DIALECT requires a non negative integer >=1 and <= 4";
        if (cursor.Accept("DIALECT")) Dialect = (int)cursor.Integer("DIALECT", 1, MaxDialect, BadDialect);
        else if (cursor.Accept("PARAMS")) TakeParameters(cursor);
        else if (cursor.Accept("VERBATIM")) IsVerbatim = true;
        else if (cursor.Accept("NOSTOPWORDS")) KeepsStopWords = true;
        else if (cursor.Accept("PLAINPARAMS")) HasPlainParameters = true;
        else if (cursor.Accept("INORDER")) IsInOrder = true;
        else if (cursor.Accept("SLOP")) Slop = (int)cursor.Integer("SLOP", -1, int.MaxValue);
        else if (cursor.Accept("TIMEOUT"))
            TimeoutMs = cursor.Integer("TIMEOUT", 0, int.MaxValue, "TIMEOUT requires a non negative integer");
        else if (cursor.Accept("INKEYS")) InKeys = cursor.Counted("INKEYS", SearchLimits.QueryNodes);
        else if (cursor.Accept("INFIELDS")) InFields = cursor.CountedTexts("INFIELDS");
        else if (cursor.Accept("PAYLOAD")) Payload = cursor.Bytes("PAYLOAD");
        else if (cursor.Accept("BM25STD_TANH_FACTOR")) TanhFactor = (int)cursor.Integer("BM25STD_TANH_FACTOR", 1, MaxTanhFactor);
        else if (cursor.Accept("LANGUAGE")) TakeLanguage(cursor);
        else if (cursor.Accept("SCORER")) TakeScorer(cursor);
        else if (cursor.Accept("EXPANDER")) TakeExpander(cursor);
        else if (cursor.Accept("FORMAT")) TakeFormat(cursor);
        else return false;
        return true;
    }

    private void TakeFormat(ArgumentCursor cursor)
    {
        Expands = cursor.Accept("EXPAND");
        if (!Expands && !cursor.Accept("STRING")) cursor.Fail($"FORMAT {ArgumentCursor.Shown(cursor.Bytes("FORMAT"))} is not supported");
    }

    private void TakeLanguage(ArgumentCursor cursor)
    {
        Language = ArgumentCursor.Shown(cursor.Bytes("LANGUAGE")).ToLowerInvariant();
        if (!Analyzer.IsLanguage(Language)) cursor.Fail($"No such language {Language}{Analyzer.RemarkOn(Language)}");
    }

    private void TakeScorer(ArgumentCursor cursor)
    {
        string name = ArgumentCursor.Shown(cursor.Bytes("SCORER"));
        if (ScorerOf(name) is { } scorer) Scorer = scorer;
        else cursor.Fail($"No such scorer {name}");
    }

    private void TakeExpander(ArgumentCursor cursor)
    {
        if (cursor.Accept("SBSTEM")) Expander = TermKind.Stem;
        else if (cursor.Accept("SYNONYM")) Expander = TermKind.Synonym;
        else if (cursor.Accept("PHONETIC")) Expander = TermKind.Sound;
        else if (!cursor.Accept("DEFAULT")) cursor.Fail($"No such expander {ArgumentCursor.Shown(cursor.Bytes("EXPANDER"))}");
    }

    private void TakeParameters(ArgumentCursor cursor)
    {
        if (Parameters.Count > 0) cursor.Fail("Multiple PARAMS are not allowed. Parameters can be defined only once");
        List<byte[]> items = cursor.Counted("PARAMS", 2 * SearchLimits.QueryNodes);
        if (items.Count == 0 || items.Count % 2 != 0) cursor.Fail("Parameters must be specified in PARAM VALUE pairs");
        for (int i = 0; i + 1 < items.Count; i += 2)
        {
            if (Parameters.TryAdd(LosslessUtf8.GetString(items[i]), items[i + 1])) continue;
            cursor.Fail($"Duplicate parameter `{ArgumentCursor.Shown(items[i])}`");
        }
    }
}
