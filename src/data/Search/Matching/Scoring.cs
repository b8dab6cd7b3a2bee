using System;
using System.Runtime.CompilerServices;

namespace Hexad.Search;

/// <summary>
/// The formulas of the scorers for one term, with N documents of which n have it, f times in this one.
///
/// <code>
/// BM25STD   ln(1 + (N - n + 0.5) / (n + 0.5)) * f * 2.2 / (f + 1.2 * (0.25 + 0.75 * length / average length))
/// .FORMS    the same, for all forms of a word together: see <see cref="FormsMatcher"/>
/// BM25      floor(log2(1 + (N + 1) / n)) * f / (f + 1.2 * (0.5 + 0.5 * average length))
/// TFIDF     floor(log2(1 + (N + 1) / n)) * f
/// DISMAX    f
/// </code>
///
/// As RediSearch: the constants and the argument of ln have single precision, because clients compare scores digit by digit.
/// </summary>
internal readonly struct Scoring
{
    private const float K1 = 1.2f, B = 0.75f;

    private readonly Scorer _scorer;
    private readonly long _documentCount;
    private readonly double _averageLength;

    public Scoring(Scorer scorer, long documentCount, long totalLength) =>
        (_scorer, _documentCount, _averageLength) = (scorer, documentCount, totalLength <= 0 ? 1 : (double)totalLength / documentCount);

    public bool IsStandard => _scorer is <= Scorer.Bm25StdTanh or Scorer.Bm25StdForms;

    public long DocumentCount => _documentCount;

    public double RarityOf(long count) =>
        IsStandard ? Math.Log(1 + (Math.Max(0, _documentCount - count) + 0.5f) / (count + 0.5f))
        : _scorer == Scorer.DisMax ? 1 : Math.ILogB(1 + (_documentCount + 1.0) / Math.Max(1, count));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public double Of(double weightedRarity, double frequency, int length) =>
        IsStandard ? weightedRarity * frequency * (K1 + 1) / (frequency + K1 * (1 - B + B * length / _averageLength))
        : _scorer == Scorer.Bm25 ? weightedRarity * frequency / (frequency + K1 * (0.5 + 0.5 * _averageLength))
        : weightedRarity * frequency;

    public string Explain(string term, double weight, double rarity, int frequency, int length) =>
        $"{term}: {Of(weight * rarity, frequency, length):F2} from weight {weight:F2}, IDF {rarity:F2}, frequency {frequency}"
        + (IsStandard || _scorer == Scorer.Bm25 ? $", length {length}, average length {_averageLength:F2}" : "");
}
