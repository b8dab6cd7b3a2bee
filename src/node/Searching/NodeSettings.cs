using System;
using System.Collections.Generic;
using Hexad.Options;
using Hexad.Search;

namespace Hexad.Searching;

/// <summary>The options that the engine reads. A query takes those of its coordinator along, so that all shards parse it alike.</summary>
internal sealed class NodeSettings(NodeOptions options)
{
    private readonly SearchSettings _settings = new();

    public SearchSettings Current
    {
        get
        {
            (_settings.DefaultDialect, _settings.MinPrefix) = (options.SearchDefaultDialect, options.SearchMinPrefix);
            (_settings.MaxExpansions, _settings.MaxResults) = (options.SearchMaxExpansions, options.SearchMaxResults);
            (_settings.MinStemLength, _settings.DefaultScorer) = (options.SearchMinStemLength, (Scorer)options.SearchDefaultScorer);
            return _settings;
        }
    }

    public static TaggedWriter Write(TaggedWriter writer, SearchSettings settings) =>
        writer.List(ValuesOf(settings), value => writer.Number(value));

    public SearchSettings Read(TaggedReader reader)
    {
        List<int> values = reader.List(() => reader.UpTo());
        if (values is not [>= 1 and <= 4, _, _, _, _, <= (int)Scorer.Hamming, ..]) reader.Refuse();
        if (values is [_, _, _, _, _, _, > (int)Scorer.Bm25StdForms, ..]) reader.Refuse();
        return !reader.IsGood || ValuesOf(Current).AsSpan().SequenceEqual([.. values]) ? _settings : new SearchSettings
        {
            DefaultDialect = values[0],
            MinPrefix = values[1],
            MinStemLength = values[2],
            MaxExpansions = values[3],
            MaxResults = values[4],
            DefaultScorer = (Scorer)values[values.Count > 6 ? 6 : 5],
        };
    }

    // The sixth value is at most Hamming. A later scorer is the seventh.
    private static int[] ValuesOf(SearchSettings of) => of.DefaultScorer <= Scorer.Hamming
        ? [of.DefaultDialect, of.MinPrefix, of.MinStemLength, of.MaxExpansions, of.MaxResults, (int)of.DefaultScorer]
        : [of.DefaultDialect, of.MinPrefix, of.MinStemLength, of.MaxExpansions, of.MaxResults, (int)Scorer.Bm25Std, (int)of.DefaultScorer];
}
