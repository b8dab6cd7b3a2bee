using System;
using System.Collections.Generic;
using System.Runtime.CompilerServices;
using Hexad.Structures;

namespace Hexad.Search;

/// <summary>The matchers of a query on one index, and what they share. A unit of a budget is about a microsecond of their work.</summary>
internal sealed class QueryPlan(SearchIndex index, Query query, SearchScope scope, bool scores) : IDisposable
{
    public const int WorkPerUnit = 128;

    // A window cannot be interrupted, so these bound its time and memory.
    private const int MaxWindowWork = 1 << 27, MaxPositions = 1 << 24;

    private readonly long _pin = index.Documents.Pin();
    private Matcher? _root;
    private long _version;
    private long _expansionCount;
    private int _foundCount;
    private bool _isDisposed;

    public SearchIndex Index => index;

    public Query Query => query;

    public SearchScope Scope => scope;

    public Window Window { get; } = index.Settings.TakeWindow();

    public Matcher Root => _root ?? new OrMatcher(this, new NothingNode(), []);

    public List<TermMatcher> Terms { get; } = [];

    /// <summary>The other matchers that have something to prepare.</summary>
    public List<Matcher> Clauses { get; } = [];

    /// <summary>The searches that give the <see cref="Query.DistanceNames"/>.</summary>
    public SearchMatcher?[] Distances { get; } = new SearchMatcher?[query.DistanceNames.Count];

    public Scoring Scoring { get; set; }

    /// <summary>Where the matchers describe their scores, for EXPLAINSCORE.</summary>
    public List<string>? Explanation { get; set; }

    /// <summary>Whether the windows only make the filter of a KNN, for which nothing is scored.</summary>
    public bool OnlyFilters { get; set; }

    public int MatcherCount { get; private set; }

    /// <summary>Whether the positions of words decide about matches.</summary>
    public bool HasSlop { get; private set; }

    public long WindowCount { get; set; }

    /// <summary>Grows when cursors become void: the index has changed, or the query goes back to an earlier document.</summary>
    public long Epoch { get; set; }

    /// <summary>Whether the index has changed since the matchers were made.</summary>
    public bool HasChanged { get; private set; }

    public DocumentSet Changed { get; } = index.BeginChangeLog();

    public DocumentSet Added { get; } = index.BeginAdditionLog();

    public bool IsWithinSlots { get; private set; }

    public string? Error { get; private set; }

    public void Fail(string? error) => Error ??= error;

    /// <summary>Begins each step. Returns false after an error, or if the budget is spent before the query can go on.</summary>
    public bool Resume(ref SliceBudget budget)
    {
        if (index.IsDropped) Fail("The index was dropped while the query was running");
        if (Error is not null || !index.Settle(ref budget)) return false;
        if (_root is not null && _version == index.Version) return true;
        (_version, HasChanged, IsWithinSlots) = (index.Version, _root is not null, index.Documents.IsWithin(scope.Slots));
        Epoch++;
        index.UsedDialects |= 1 << query.Options.Dialect;
        _root ??= Build(query.Root, scores, isNegated: false);
        return true;
    }

    /// <summary>Expands the patterns, and counts the documents of the terms. Returns true when that is done without an error.</summary>
    public bool FindTerms(bool counts, ref SliceBudget budget)
    {
        for (; _foundCount < Terms.Count && Error is null; _foundCount++)
        {
            TermMatcher term = Terms[_foundCount];
            if (!term.Expand(ref budget)) return false;
            if (counts && (!IsWithinSlots || term.IsCounting) && !term.CountWithin(scope.Slots!, ref budget)) return false;
        }

        return Error is null;
    }

    public bool CountExpansion(int bytes)
    {
        const int BytesPerTerm = 1024;
        if ((_expansionCount += 1 + bytes / BytesPerTerm) <= index.Settings.MaxExpansions) return true;
        Fail($"Max prefix expansions limit was reached: the patterns of the query match more than {index.Settings.MaxExpansions} terms");
        return false;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool SpendOnPositions(int work)
    {
        if ((Window.Work += work) <= MaxWindowWork && Window.Positions.Count <= MaxPositions) return true;
        Fail("The query compares too many positions of words");
        return false;
    }

    public void Dispose()
    {
        if (_isDisposed) return;
        _isDisposed = true;
        foreach (Matcher clause in Clauses) (clause as SearchMatcher)?.Dispose();
        index.EndChangeLog(Changed);
        index.EndAdditionLog(Added);
        index.Documents.Unpin(_pin);
        index.Settings.Return(Window);
    }

    private Matcher Build(QueryNode node, bool keepsHits, bool isNegated, int tagField = -1)
    {
        MatcherCount++;
        switch (node)
        {
            case TermNode or PatternNode:
                TermDictionary terms = tagField < 0 ? index.Words : ((TagIndex)index.Fields[tagField].Index!).Tags;
                Terms.Add(new TermMatcher(this, node, terms, tagField) { KeepsHits = keepsHits, IsNegated = isNegated });
                return Terms[^1];
            case AndNode and:
                bool isInOrder = and.IsExact || (and.IsInOrder ?? query.Options.IsInOrder);
                int slop = and.IsExact ? 0 : and.Slop >= 0 ? and.Slop : query.Options.Slop;
                if (slop < 0 && isInOrder) slop = int.MaxValue;
                HasSlop |= slop >= 0;
                return new AndMatcher(this, node, BuildAll(and.Members, keepsHits || slop >= 0, isNegated), slop, isInOrder);
            case OrNode { IsOneWord: true } forms when query.Options.Scorer == Scorer.Bm25StdForms:
                return new FormsMatcher(this, forms, BuildAll(node.Children, keepsHits, isNegated));
            case OrNode:
                return new OrMatcher(this, node, BuildAll(node.Children, keepsHits, isNegated));
            case NotNode:
                return new NotMatcher(this, node, Build(node.Children[0], keepsHits: false, isNegated: true));
            case OptionalNode:
                return new OptionalMatcher(this, node, Build(node.Children[0], keepsHits, isNegated));
            case AllNode:
                return new AllMatcher(this, node);
            case NothingNode:
            case FieldNode clause when query.Definition.Fields[clause.Field].Has(FieldOptions.NoIndex):
                return new OrMatcher(this, node, []);
            case TagNode tag:
                return new OrMatcher(this, node, BuildAll(tag.Tags, keepsHits, isNegated, tag.Field));
            case MissingNode missing:
                return new MissingMatcher(this, missing);
            case FieldNode clause when index.Fields[clause.Field].Index is RangeIndex values:
                Clauses.Add(new RangeMatcher(this, clause, values));
                return Clauses[^1];
            default:
                var search = new SearchMatcher(this, (FieldNode)node);
                if (node is VectorNode { DistanceName: { } name }) Distances[query.IndexOfDistance(name)] = search;
                Clauses.Add(search);
                return search;
        }
    }

    private Matcher[] BuildAll(IReadOnlyList<QueryNode> nodes, bool keepsHits, bool isNegated, int tagField = -1)
    {
        var matchers = new Matcher[nodes.Count];
        for (int i = 0; i < matchers.Length; i++) matchers[i] = Build(nodes[i], keepsHits, isNegated, tagField);
        return matchers;
    }
}
