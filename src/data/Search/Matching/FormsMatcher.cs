using System;

namespace Hexad.Search;

/// <summary>
/// A word and its other forms, which BM25STD.FORMS scores as one term. The other scorers add a score for each form, so an occurrence of
/// "running" counts twice (as itself and as +run), and one of "run" counts once, with the IDF of that spelling alone.
///
/// <code>
/// query   running
/// terms   +run      running, runs     ┐ disjoint: the index has no stem for a word that is its own stem, or is short.
///         run       run               ┘ Their frequencies add up.
///         running, ~group, &lt;sound     overlap with these, so the greatest frequency counts
/// </code>
///
/// The documents of disjoint forms are not counted together, which would read both lists whole. Their number is estimated as if the forms
/// occurred independently, from the counts of all shards.
/// </summary>
internal sealed class FormsMatcher(QueryPlan plan, OrNode node, Matcher[] forms) : OrMatcher(plan, node, forms)
{
    private readonly TermNode _word = (TermNode)node.Members[0];
    private readonly byte[]? _stem =
        (node.Members.Find(static form => form is TermNode { Text: [(byte)TermKind.Stem, ..] }) as TermNode)?.Text;
    private double? _rarity;

    public override void Score(in WindowBits documents, double weight, double[] scores)
    {
        if (!IsCurrent) return;
        double[] sums = Window.RentScores(), greatest = Window.RentScores();
        WindowBits matched = default;
        foreach (Matcher member in Present)
        {
            var form = (TermMatcher)member;
            form.AddFrequencies(documents, IsDisjoint(form) ? sums : null, greatest, ref matched);
        }

        (Scoring scoring, DocumentTable table, double rarity) = (Plan.Scoring, Plan.Index.Documents, _rarity ??= EstimateRarity());
        weight *= Weight * _word.Weight;
        for (int offset = matched.Next(0); offset < Window.MaxWidth; offset = matched.Next(offset + 1))
        {
            double frequency = double.MaxNative(sums[offset], greatest[offset]);
            int length = table.WeightsOf(Window.Start + offset).Length;
            scores[offset] += scoring.Of(weight * rarity, frequency, length);
            Plan.Explanation?.Add(
                scoring.Explain(QueryExplanation.TextOf(_word.Text), weight, rarity, int.CreateSaturating(frequency), length));
            (sums[offset], greatest[offset]) = (0, 0);
        }

        Window.Return(sums);
        Window.Return(greatest);
    }

    private bool IsDisjoint(TermMatcher form) => _stem is not null && Plan.Index.Words.KindOf(form.Text) switch
    {
        TermKind.Stem => true,
        TermKind.Word => form.Text.Length < Plan.Index.MinStemLength || form.Text.SequenceEqual(_stem.AsSpan(1)),
        _ => false,
    };

    private double EstimateRarity()
    {
        double all = Math.Max(1, Plan.Scoring.DocumentCount), shareWithout = 1;
        long greatest = 0;
        foreach (Matcher member in Children)
        {
            var form = (TermMatcher)member;
            greatest = Math.Max(greatest, form.WholeCount);
            if (IsDisjoint(form)) shareWithout *= Math.Max(0, 1 - form.WholeCount / all);
        }

        return Plan.Scoring.RarityOf(Math.Max(greatest, (long)Math.Round(all * (1 - shareWithout))));
    }
}
