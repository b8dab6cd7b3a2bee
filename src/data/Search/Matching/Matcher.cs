using System;
using System.Linq;
using System.Numerics;
using Hexad.Structures;

namespace Hexad.Search;

/// <summary>
/// Evaluates a node of a query, one <see cref="Window"/> at a time: first which of the candidates match, then, for the documents that the
/// whole query has matched, what the node adds to their scores. So loops run over postings and words of bits, with one virtual call for
/// a window instead of one for a document.
/// </summary>
internal abstract class Matcher(QueryPlan plan, QueryNode node)
{
    private long _matchedIn = -1;
    private long _matchCount;

    /// <summary>About the number of matches, from <see cref="Arrange"/> on.</summary>
    public virtual long Estimate => plan.Index.Documents.Count;

    public virtual Matcher[] Children => [];

    /// <summary>The children that may have a match in this window, in the order of the query.</summary>
    public virtual ReadOnlySpan<Matcher> Present => Children;

    /// <summary>The number of matchers from here down that work for each candidate, from <see cref="Arrange"/> on.</summary>
    public int ScanCount => (Scans ? 1 : 0) + Children.Sum(static child => child.ScanCount);

    /// <summary>Whether the result of <see cref="Skip"/> is always a match, and cheap to find.</summary>
    public virtual bool SkipsToMatches => false;

    protected QueryPlan Plan => plan;

    protected Window Window => plan.Window;

    protected double Weight => node.Weight;

    /// <summary>The name in FT.PROFILE.</summary>
    protected abstract string Kind { get; }

    /// <summary>Whether its work follows the candidates, and not its own matches.</summary>
    protected virtual bool Scans => true;

    /// <summary>Whether it has been asked about this window. An intersection does not ask on once nothing is left.</summary>
    protected bool IsCurrent => _matchedIn == plan.WindowCount;

    /// <summary>Chooses how to work, given the number of candidates to expect.</summary>
    public virtual void Arrange(long candidates)
    {
        foreach (Matcher child in Children) child.Arrange(candidates);
    }

    /// <summary>Does the work that precedes the first window. Returns true when it is done.</summary>
    public virtual bool Prepare(ref SliceBudget budget) => true;

    /// <summary>No document from <paramref name="from"/> up to the result matches.</summary>
    public virtual int Skip(int from) => from;

    /// <summary>Adds the candidates that match to a set.</summary>
    public void Match(in WindowBits candidates, ref WindowBits into)
    {
        _matchedIn = plan.WindowCount;
        plan.Window.Work += QueryPlan.WorkPerUnit / 4;
        if (plan.Query.Options.Profiles) MatchAndCount(candidates, ref into);
        else Find(candidates, ref into);
    }

    /// <summary>Whether a candidate of this window has matched.</summary>
    public abstract bool Has(int offset);

    /// <summary>Adds to the scores of those documents that it has matched.</summary>
    public abstract void Score(in WindowBits documents, double weight, double[] scores);

    /// <summary>Appends the positions of the words that have matched in a document to those of the window.</summary>
    public virtual void AddPositions(int offset)
    {
        foreach (Matcher child in Present) child.AddPositions(offset);
    }

    public QueryProfile Profile() => new(
        Kind, node is GroupNode or TagNode ? "" : node is TermNode term ? QueryExplanation.TextOf(term.Text)
            : QueryExplanation.Describe(plan.Query.Definition, node),
        _matchCount, Estimate, Array.ConvertAll(Children, child => child.Profile()));

    protected abstract void Find(in WindowBits candidates, ref WindowBits into);

    private void MatchAndCount(in WindowBits candidates, ref WindowBits into)
    {
        WindowBits found = default;
        Find(candidates, ref found);
        _matchCount += found.Count;
        into.UnionWith(found);
    }
}

/// <summary>
/// A matcher that keeps its matches of the window as bits. Unless it says otherwise, it scores as a condition without words.
/// </summary>
internal abstract class SetMatcher(QueryPlan plan, QueryNode node) : Matcher(plan, node)
{
    protected WindowBits Matched;

    /// <summary>Whether BM25STD counts it as a word that every document has once.</summary>
    protected virtual bool CountsAsWord => false;

    public override bool Has(int offset) => IsCurrent && Matched.Has(offset);

    public override void Score(in WindowBits documents, double weight, double[] scores)
    {
        Scoring scoring = Plan.Scoring;
        if (!IsCurrent || (scoring.IsStandard && !CountsAsWord)) return;
        (DocumentTable table, int start) = (Plan.Index.Documents, Window.Start);
        for (int word = 0, end = (Window.End - start) / 64; word < end; word++)
        {
            for (ulong bits = Matched[word] & documents[word]; bits != 0; bits &= bits - 1)
            {
                int offset = word * 64 + BitOperations.TrailingZeroCount(bits), length = table.WeightsOf(start + offset).Length;
                scores[offset] += scoring.Of(weight * Weight, 1, length);
                Plan.Explanation?.Add(scoring.Explain(Kind, weight * Weight, 1, 1, length));
            }
        }
    }

    protected sealed override void Find(in WindowBits candidates, ref WindowBits into)
    {
        Matched = candidates;
        Narrow();
        into.UnionWith(Matched);
    }

    /// <summary>Removes what does not match from <see cref="Matched"/>.</summary>
    protected abstract void Narrow();
}
