using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Processes;
using Hexad.Search.Tests;

namespace Hexad.Bench.TextSearch;

/// <summary>
/// The random documents and queries of the tests, on Hexad and on RediSearch. Where their matches differ, the naive scan says which is
/// right, and a second index without stems says whether the other forms of words are the cause. Scores are compared for queries without
/// patterns, for which RediSearch scores whichever term it meets first.
/// </summary>
internal static class Agreement
{
    private const int DocumentCount = 500, Examples = 4;

    public static bool Run(GivenOptions given)
    {
        var corpus = new RandomCorpus(given.Number("seed", 1));
        Dictionary<string, RandomDocument> documents =
            Enumerable.Range(0, DocumentCount).ToDictionary(i => $"k{i}", _ => corpus.Document());
        using SearchServer ours = new(given.Server("server")), peer = SearchServer.Peer(given);
        foreach (SearchServer server in (SearchServer[])[ours, peer])
        {
            server.Call($"FT.CREATE i {RandomCorpus.Schema}".Split(' '));
            server.Call($"FT.CREATE plain {RandomCorpus.Schema.Replace("TEXT", "TEXT NOSTEM", StringComparison.Ordinal)}".Split(' '));
            server.AwaitIndex();
            server.Send(documents.Select(string[] (pair) => ["HSET", pair.Key, .. pair.Value.Fields]));
        }

        var outcomes = new List<(string Kind, string Example)>();
        string[] scorers = ["BM25STD", "BM25", "TFIDF", "TFIDF.DOCNORM", "DISMAX"];
        for (int i = 0; i < given.Number("queries", 5000); i++)
        {
            (int dialect, string scorer) = (1 + i % 3, scorers[i % scorers.Length]);
            RandomQuery query = corpus.Query(dialect, i % 4);
            string[] call =
                ["FT.SEARCH", "i", query.Text, .. $"NOCONTENT WITHSCORES LIMIT 0 1000 DIALECT {dialect} SCORER {scorer}".Split(' ')];
            Dictionary<string, double> own = Scores(ours, call), other = Scores(peer, call);
            HashSet<string> expected = [.. documents.Keys.Where(key => query.Matches(documents[key]))];
            string counts = $"{query.Text}: scan {expected.Count}, Hexad {own.Count}, RediSearch {other.Count}";
            outcomes.Add(!expected.SetEquals(own.Keys) ? ("Hexad differs from the scan", counts)
                : !expected.SetEquals(other.Keys)
                    ? ("RediSearch differs from the scan" + CauseOf(ours, peer, call, hasScores: false), counts)
                : query.Text.AsSpan().ContainsAny('*', '%') ? ("same matches of patterns", "")
                : expected.FirstOrDefault(key => Math.Abs(own[key] - other[key]) > 1e-9) is { } key
                    ? ($"other scores, {scorer}{CauseOf(ours, peer, call, hasScores: true)}",
                        $"{query.Text}: {key} {own[key]:F4} and {other[key]:F4}")
                    : ($"same matches and scores, {scorer}", ""));
        }

        foreach (IGrouping<string, string> kind in outcomes.GroupBy(one => one.Kind, one => one.Example).OrderBy(kind => kind.Key))
        {
            Console.WriteLine($"{kind.Count(),6} {kind.Key}");
            foreach (string example in kind.Where(text => text != "").OrderBy(text => text.Length).Take(Examples))
                Console.WriteLine($"\t{example}");
        }

        return !outcomes.Exists(one => one.Kind.StartsWith("Hexad", StringComparison.Ordinal));
    }

    // RediSearch takes the neighbours of a group with a slop into that group, unless an OR is between them.
    private static string CauseOf(SearchServer ours, SearchServer peer, string[] call, bool hasScores)
    {
        string apart = Regex.Replace(call[2], @"\(\w+ \w+\)=>\{[^}]*\}", "($0) | nothing");
        return Agree(call[2]) ? ", but not without stems" : Agree(apart) ? ", but not with each slop kept apart" : ", for another reason";

        bool Agree(string query)
        {
            string[] plain = [call[0], "plain", query, .. call[3..], "VERBATIM"];
            Dictionary<string, double> own = Scores(ours, plain), other = Scores(peer, plain);
            return own.Count == other.Count
                && own.All(pair => other.TryGetValue(pair.Key, out double score) && (!hasScores || Math.Abs(pair.Value - score) <= 1e-9));
        }
    }

    private static Dictionary<string, double> Scores(SearchServer server, string[] call) =>
        server.Call(call).Elements.Skip(1).Chunk(2).DistinctBy(pair => pair[0].Text)
            .ToDictionary(pair => pair[0].Text, pair => double.Parse(pair[1].Text));
}
