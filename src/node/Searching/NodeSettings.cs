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
        return !reader.IsGood || ValuesOf(Current).AsSpan().SequenceEqual([.. values]) ? _settings : new SearchSettings
        {
            DefaultDialect = values[0],
            MinPrefix = values[1],
            MinStemLength = values[2],
            MaxExpansions = values[3],
            MaxResults = values[4],
            DefaultScorer = (Scorer)values[5],
        };
    }

    private static int[] ValuesOf(SearchSettings of) =>
        [of.DefaultDialect, of.MinPrefix, of.MinStemLength, of.MaxExpansions, of.MaxResults, (int)of.DefaultScorer];
}
