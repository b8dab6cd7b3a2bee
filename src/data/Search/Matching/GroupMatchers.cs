using System;
using System.Linq;

namespace Hexad.Search;

/// <summary>Asks its rarest child first, and each further one only about what is left. With a slop it then compares positions.</summary>
internal sealed class AndMatcher(QueryPlan plan, QueryNode node, Matcher[] children, int slop, bool isInOrder) : SetMatcher(plan, node)
{
    private readonly Matcher[] _rarestFirst = [.. children];
    private readonly bool _isPhrase = node is AndNode { IsExact: true };
    private Proximity? _proximity;
    private long? _estimate;

    public override Matcher[] Children => children;

    public override long Estimate => _estimate ??= children.Select(child => child.Estimate).Min();

    protected override string Kind => "INTERSECT";

    protected override bool Scans => false;

    public override void Arrange(long candidates)
    {
        Array.Sort(_rarestFirst, static (a, b) => a.Estimate.CompareTo(b.Estimate));
        foreach (Matcher child in _rarestFirst)
        {
            child.Arrange(candidates);
            candidates = Math.Min(candidates, child.Estimate);
        }
    }

    public override int Skip(int from) => _rarestFirst[0].Skip(from);

    public override void Score(in WindowBits documents, double weight, double[] scores)
    {
        if (!IsCurrent) return;
        WindowBits both = Matched;
        both.IntersectWith(documents);
        // Sums are formed in the order of the query, which is the same on every shard.
        foreach (Matcher child in children) child.Score(both, weight * Weight, scores);
    }

    public override void AddPositions(int offset)
    {
        if (Has(offset)) base.AddPositions(offset);
    }

    protected override void Narrow()
    {
        foreach (Matcher child in _rarestFirst)
        {
            WindowBits left = default;
            child.Match(Matched, ref left);
            Matched = left;
            if (left.IsEmpty) return;
        }

        if (slop < 0 || children.Length < 2) return;
        _proximity ??= new Proximity(Plan, this);
        for (int i = 0; _isPhrase && i < children.Length; i++) ((TermMatcher)children[i]).SiftPhrase(i, ref Matched);
        for (int offset = Matched.Next(0); offset < Window.MaxWidth; offset = Matched.Next(offset + 1))
        {
            if (!_proximity.IsWithin(offset, slop, isInOrder)) Matched.Remove(offset);
        }
    }
}

internal class OrMatcher(QueryPlan plan, QueryNode node, Matcher[] children) : Matcher(plan, node)
{
    private readonly UnionQueue? _queue = children.Length >= UnionQueue.MinMembers ? new(plan, children) : null;
    private long? _estimate;

    public override Matcher[] Children => children;

    public override long Estimate => _estimate ??= children.Sum(child => child.Estimate);

    public override bool SkipsToMatches => Array.TrueForAll(children, static child => child.SkipsToMatches);

    public override ReadOnlySpan<Matcher> Present => _queue is null ? children : _queue.Present;

    protected override bool Scans => false;

    protected override string Kind => children.Length == 0 ? "EMPTY" : "UNION";

    public override int Skip(int from)
    {
        if (_queue is not null) return _queue.Skip(from);
        int first = PostingCursor.End;
        foreach (Matcher child in children) first = Math.Min(first, child.Skip(from));
        return first;
    }

    public override bool Has(int offset)
    {
        foreach (Matcher child in Present)
        {
            if (child.Has(offset)) return true;
        }

        return false;
    }

    public override void Score(in WindowBits documents, double weight, double[] scores)
    {
        if (Plan.Query.Options.Scorer == Scorer.DisMax) ScoreBest(documents, weight * Weight, scores);
        else foreach (Matcher child in Present) child.Score(documents, weight * Weight, scores);
    }

    protected override void Find(in WindowBits candidates, ref WindowBits into)
    {
        _queue?.EnterWindow();
        foreach (Matcher child in Present) child.Match(candidates, ref into);
    }

    private void ScoreBest(in WindowBits documents, double weight, double[] scores)
    {
        double[] best = Window.RentScores(), own = Window.RentScores();
        foreach (Matcher child in Present)
        {
            child.Score(documents, weight, own);
            for (int i = documents.Next(0); i < Window.MaxWidth; i = documents.Next(i + 1))
                (best[i], own[i]) = (Math.Max(best[i], own[i]), 0);
        }

        for (int i = documents.Next(0); i < Window.MaxWidth; i = documents.Next(i + 1)) (scores[i], best[i]) = (scores[i] + best[i], 0);
        Window.Work += documents.Count * Present.Length;
        Window.Return(best);
        Window.Return(own);
    }
}

internal sealed class NotMatcher(QueryPlan plan, QueryNode node, Matcher child) : SetMatcher(plan, node)
{
    public override Matcher[] Children { get; } = [child];

    protected override string Kind => "NOT";

    protected override bool Scans => false;

    public override void Score(in WindowBits documents, double weight, double[] scores)
    {
    }

    public override void AddPositions(int offset)
    {
    }

    protected override void Narrow()
    {
        WindowBits unwanted = default;
        Children[0].Match(Matched, ref unwanted);
        for (int i = 0; i < WindowBits.WordCount; i++) Matched[i] &= ~unwanted[i];
    }
}

internal sealed class OptionalMatcher(QueryPlan plan, QueryNode node, Matcher child) : SetMatcher(plan, node)
{
    public override Matcher[] Children { get; } = [child];

    protected override string Kind => "OPTIONAL";

    protected override bool Scans => false;

    public override void Score(in WindowBits documents, double weight, double[] scores) =>
        Children[0].Score(documents, weight * Weight, scores);

    protected override void Narrow()
    {
        WindowBits found = default;
        Children[0].Match(Matched, ref found);
    }
}
