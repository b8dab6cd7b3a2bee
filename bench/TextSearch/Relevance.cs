using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Processes;

namespace Hexad.Bench.TextSearch;

/// <summary>
/// The NPL collection of Vaswani and Cameron (National Physical Laboratory), in the TREC format in which PyTerrier has it:
/// corpus/doc-text.trec, query-text.trec and qrels. The distinct words of a query are joined by OR, and the server drops the stop words.
/// </summary>
internal static class Relevance
{
    private const double WantedGain = 0.385;
    private const int Top = 10, Slots = 16384;

    public static bool Run(GivenOptions given)
    {
        string folder = given.Text("collection", ".");
        (string Id, string Text)[] documents = Read(folder, "corpus/doc-text.trec", @"<DOCNO>(\d+)</DOCNO>([^<]*)");
        (string Id, string Text)[] queries = Read(folder, "query-text.trec", @"<num>(\d+)</num><title>([^<]*)");
        ILookup<string, string> relevant =
            File.ReadLines(Path.Combine(folder, "qrels")).Select(line => line.Split(' ')).ToLookup(row => row[0], row => row[2]);
        string[][] calls = [.. queries.Select(query => new[]
        {
            "FT.SEARCH", "i", string.Join('|', Regex.Matches(query.Text, @"\w+").DistinctBy(word => word.Value)), "NOCONTENT", "WITHSCORES",
            "DIALECT", "2",
        })];
        using SearchServer one = Member(given), a = Member(given), b = Member(given), c = Member(given);
        string[][] alone = Search([one], documents, calls), spread = Search([a, b, c], documents, calls);
        double gain = queries.Zip(alone, (query, found) => Gain(found.Where((_, i) => i % 2 == 1).Select(relevant[query.Id].Contains))
            / Gain(relevant[query.Id].Select(_ => true))).Average();
        int equal = alone.Zip(spread).Count(pair => pair.First.SequenceEqual(pair.Second));
        Console.WriteLine($"{documents.Length} documents: nDCG@10 {gain:F4}");
        Console.WriteLine($"Three shards give the same total, top ten and scores for {equal} of {queries.Length} queries");
        return gain >= WantedGain && equal == queries.Length;
    }

    private static SearchServer Member(GivenOptions given) => new(given.Server("server"), "--cluster-enabled", "yes");

    private static (string, string)[] Read(string folder, string file, string pattern) =>
        [.. Regex.Matches(File.ReadAllText(Path.Combine(folder, file)), pattern)
            .Select(match => (match.Groups[1].Value, match.Groups[2].Value))];

    private static double Gain(IEnumerable<bool> ranking) =>
        ranking.Take(Top).Select((isRelevant, i) => isRelevant ? 1 / Math.Log2(i + 2) : 0).Sum();

    private static string[][] Search(SearchServer[] shards, (string Id, string Text)[] documents, string[][] calls)
    {
        int share = (Slots + shards.Length - 1) / shards.Length;
        foreach ((int i, SearchServer shard) in shards.Index())
        {
            shard.Call("CLUSTER", "ADDSLOTSRANGE", $"{i * share}", $"{Math.Min(Slots, (i + 1) * share) - 1}");
            if (i > 0) shard.Call("CLUSTER", "MEET", "127.0.0.1", $"{shards[0].Port}");
        }

        Patience.Until(() => shards.All(shard => shard.Call("CLUSTER", "INFO").Text.Contains("cluster_state:ok")), "the cluster is up");
        shards[0].Call("FT.CREATE", "i", "SCHEMA", "text", "TEXT");
        var slots = shards[0].Send(documents.Select(document => new[] { "CLUSTER", "KEYSLOT", document.Id }));
        foreach ((int i, SearchServer shard) in shards.Index())
        {
            shard.Send(documents.Where((_, at) => slots[at].Integer / share == i)
                .Select(one => new[] { "HSET", one.Id, "text", one.Text }));
        }

        return [.. shards[^1].Send(calls).Select(reply => reply.Elements.Select(element => element.Text).ToArray())];
    }
}
