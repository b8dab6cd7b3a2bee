using System;
using System.Collections.Generic;
using Hexad.Search.Vectors;

namespace Hexad.Search;

/// <summary>A parsed query, with the other forms of its words. It depends only on the definition, so all nodes parse it alike.</summary>
public sealed class Query
{
    internal static readonly string TooLong = $"The query is longer than {SearchLimits.QueryBytes} bytes";
    internal static readonly string TooDeep = $"The query is nested more than {SearchLimits.QueryDepth} levels deep";

    private readonly List<string> _distanceNames = [];
    private readonly List<TermNode> _words = [];
    private int _synonymCount;
    private bool _hasWeighedTerms;
    private string? _error;

    private Query(IndexDefinition definition, QueryOptions options, QueryNode root, VectorNode? nearest)
    {
        (Definition, Options, Nearest) = (definition, options, nearest);
        if (nearest is not null) Check(nearest);
        UInt128 fields = options.InFields is { Count: > 0 } ? 0 : UInt128.MaxValue;
        foreach (string name in options.InFields ?? [])
            fields |= definition.IndexOf(name) is >= 0 and int at ? definition.TextBitOf(at) : 0;
        if (options.Filters.Count > 0) root = new AndNode([.. options.Filters, root]);
        Root = Expand(root, fields, null, 0);
    }

    public IndexDefinition Definition { get; }

    public QueryOptions Options { get; }

    /// <summary>With <see cref="Nearest"/>, its filter.</summary>
    public QueryNode Root { get; }

    public VectorNode? Nearest { get; }

    /// <summary>The names of the distances that results have; that of <see cref="Nearest"/> is the first.</summary>
    public IReadOnlyList<string> DistanceNames => _distanceNames;

    /// <summary>Whether the score of a document depends on the other documents.</summary>
    public bool UsesStatistics =>
        Options.Scorer is < Scorer.DisMax or Scorer.Bm25StdForms && (_hasWeighedTerms || Options.Scorer == Scorer.Bm25);

    internal string Language => Options.Language ?? Definition.Language;

    /// <summary>Returns the error reply, or null.</summary>
    public static string? Parse(IndexDefinition definition, ReadOnlySpan<byte> text, QueryOptions options, out Query? query)
    {
        query = null;
        if (text.Length > SearchLimits.QueryBytes) return TooLong;
        var tokens = new QueryLexer(text, options);
        QueryNode root = new QueryParser(definition, tokens, options).Parse(out VectorNode? nearest);
        if (tokens.Error is not null) return tokens.Error;
        var parsed = new Query(definition, options, root, nearest);
        if (parsed._error is null) query = parsed;
        return parsed._error;
    }

    /// <summary>The words as the query has them, without their other forms.</summary>
    public IEnumerable<TermNode> Words() => _words;

    internal int IndexOfDistance(string? name) => name is null ? -1 : _distanceNames.IndexOf(name);

    // Hands the fields down to the words, adds their other forms, and checks what the grammar cannot.
    private QueryNode Expand(QueryNode node, UInt128 fields, bool? isPhonetic, int depth)
    {
        if (depth > SearchLimits.QueryDepth) _error ??= TooDeep;
        if (_error is not null) return node;
        if (node is not FieldNode) node.TextFields &= fields;
        isPhonetic = node.IsPhonetic ?? isPhonetic;
        _hasWeighedTerms |= node is TermNode or PatternNode or TagNode || (node is AllNode && (Nearest is null || depth > 0));
        switch (node)
        {
            case TermNode word:
                _words.Add(word);
                if (word.Text.Length == 0 && (word.TextFields & Definition.EmptyFields) == 0) _error = ClauseParser.NeedsIndexEmpty;
                return word.IsVerbatim || Options.IsVerbatim || word.Text.Length == 0 ? word : WithForms(word, isPhonetic);
            case GroupNode { Members: var members }:
                for (int i = 0; i < members.Count; i++) members[i] = Expand(members[i], node.TextFields, isPhonetic, depth + 1);
                break;
            case VectorNode vector:
                Check(vector);
                break;
        }

        return node;
    }

    private QueryNode WithForms(TermNode word, bool? isPhonetic)
    {
        List<QueryNode> forms = [word];
        Analyzer analyzer = Options.Settings.Analyzer;
        UInt128 fields = word.TextFields;
        bool hasSounds = (fields & Definition.PhoneticFields) != 0;
        if (isPhonetic is not null && !hasSounds) _error = "field does not support phonetics";
        if (Options.Expander is null or TermKind.Synonym)
        {
            foreach (byte[] group in Definition.GroupsOf(word.Text)) Add(group);
            if ((_synonymCount += forms.Count - 1) > SearchLimits.QueryNodes)
                _error = $"The query has more than {SearchLimits.QueryNodes} terms";
        }

        if (Options.Expander is null or TermKind.Sound && (isPhonetic ?? hasSounds)) Add(analyzer.SoundOf(word.Text));
        if (fields != UInt128.MaxValue) fields &= Definition.StemmedFields;
        if (Options.Expander is null or TermKind.Stem && fields != 0)
        {
            // A word that is its own stem is indexed only as a word.
            ReadOnlySpan<byte> stem = analyzer.StemOf(Language, word.Text);
            Add(stem);
            if (!stem[1..].SequenceEqual(word.Text)) Add(stem[1..]);
        }

        return forms.Count == 1 ? word : new OrNode(forms) { TextFields = word.TextFields, IsOneWord = true };

        void Add(ReadOnlySpan<byte> text) => forms.Add(new TermNode(text.ToArray()) { IsExpansion = true, TextFields = fields });
    }

    private void Check(VectorNode node)
    {
        _error ??= VectorHints.Read(Definition.Fields[node.Field].Vector!, node, out _);
        if (node.Count > Options.Settings.MaxResults) _error ??= $"KNN exceeds maximum of {Options.Settings.MaxResults}";
        if (node.DistanceName is not { } name) return;
        if (Definition.IndexOf(name) >= 0) _error ??= $"Property `{ArgumentCursor.Shown(name)}` already exists in schema";
        if (_distanceNames.Contains(name)) _error ??= $"Property `{ArgumentCursor.Shown(name)}` specified more than once";
        _distanceNames.Add(name);
    }
}
