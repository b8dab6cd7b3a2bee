using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Processes;

namespace Hexad.Bench.TextSearch;

/// <summary>
/// nDCG@10 of two scorers, and of SQLite's FTS5 with Porter's stemmer. The distinct words of a query are joined by OR. The aims: three
/// shards reply as one does, and BM25STD.FORMS is level with FTS5 on NPL, and behind it nowhere beyond the 95% confidence interval.
/// </summary>
internal static class Relevance
{
    private const double WantedOfDefaultOnNpl = 0.385;
    private const int Top = 10, Slots = 16384;

    public static bool Run(GivenOptions given)
    {
        JudgedCollection[] collections = JudgedCollection.FindAll(given.Required("collection"));
        if (collections.Length == 0) throw new UsageException("--collection has none of NPL, Cranfield, CACM, CISI and Medline");
        using SearchServer one = Member(given), a = Member(given), b = Member(given), c = Member(given);
        Join([one]);
        Join([a, b, c]);
        Console.WriteLine("| collection | documents | queries | BM25STD | BM25STD.FORMS | FTS5 | FORMS - FTS5 | equal on three shards |");
        Console.WriteLine("|---|---|---|---|---|---|---|---|");
        string sqlite = given.Text("sqlite", "sqlite3");
        return collections.Count(collection => Compare(collection, [one], [a, b, c], sqlite)) == collections.Length;
    }

    private static SearchServer Member(GivenOptions given) => new(given.Server("server"), "--cluster-enabled", "yes");

    private static int ShareOf(SearchServer[] shards) => (Slots + shards.Length - 1) / shards.Length;

    private static void Join(SearchServer[] shards)
    {
        int share = ShareOf(shards);
        foreach ((int i, SearchServer shard) in shards.Index())
        {
            shard.Call("CLUSTER", "ADDSLOTSRANGE", $"{i * share}", $"{Math.Min(Slots, (i + 1) * share) - 1}");
            if (i > 0) shard.Call("CLUSTER", "MEET", "127.0.0.1", $"{shards[0].Port}");
        }

        Patience.Until(() => shards.All(shard => shard.Call("CLUSTER", "INFO").Text.Contains("cluster_state:ok")), "the cluster is up");
    }

    private static bool Compare(JudgedCollection collection, SearchServer[] single, SearchServer[] shards, string sqlite)
    {
        JudgedQuery[] queries = collection.Queries;
        string[][] calls =
        [
            .. from scorer in (string[])["BM25STD", "BM25STD.FORMS"]
               from text in queries.Select(static query => string.Join('|', query.Words))
               select new[] { "FT.SEARCH", "i", text, "NOCONTENT", "WITHSCORES", "DIALECT", "2", "SCORER", scorer },
        ];
        string[][] alone = Search(single, collection, calls), spread = Search(shards, collection, calls);
        double[] GainsOf(IEnumerable<string[]> replies) =>
            [.. queries.Zip(replies, static (query, reply) => GainOf(query, reply.Where(static (_, i) => i % 2 == 1)))];
        double[] usual = GainsOf(alone), forms = GainsOf(alone.Skip(queries.Length));
        double[] peer = [.. queries.Zip(SearchWithSqlite(sqlite, collection), GainOf)];
        double[] leads = [.. forms.Zip(peer, static (own, other) => own - other)];
        double lead = leads.Average();
        double margin = 1.96 * Math.Sqrt(leads.Sum(one => Math.Pow(one - lead, 2)) / (leads.Length - 1) / leads.Length);
        int equal = alone.Zip(spread).Count(static pair => pair.First.SequenceEqual(pair.Second));
        Console.WriteLine($"| {collection.Name} | {collection.Documents.Length:N0} | {queries.Length} | {usual.Average():F3} "
            + $"| {forms.Average():F3} | {peer.Average():F3} | {lead:+0.000;-0.000} ± {margin:F3} | {equal} of {calls.Length} |");
        return equal == calls.Length
            && (collection.Name == JudgedCollection.Npl ? lead >= 0 && usual.Average() >= WantedOfDefaultOnNpl : lead + margin >= 0);
    }

    private static double GainOf(JudgedQuery query, IEnumerable<string> found) =>
        Discounted(found.Select(query.Relevant.Contains)) / Discounted(query.Relevant.Select(static _ => true));

    private static double Discounted(IEnumerable<bool> ranking) =>
        ranking.Take(Top).Select(static (isRelevant, i) => isRelevant ? 1 / Math.Log2(i + 2) : 0).Sum();

    private static string[][] Search(SearchServer[] shards, JudgedCollection collection, string[][] calls)
    {
        shards[0].Call("FT.CREATE", "i", "SCHEMA", "text", "TEXT");
        var slots = shards[0].Send(collection.Documents.Select(document => new[] { "CLUSTER", "KEYSLOT", document.Id }));
        foreach ((int i, SearchServer shard) in shards.Index())
        {
            shard.Send(collection.Documents.Where((_, at) => slots[at].Integer / ShareOf(shards) == i)
                .Select(one => new[] { "HSET", one.Id, "text", one.Text }));
        }

        string[][] replies = [.. shards[^1].Send(calls).Select(reply => reply.Elements.Select(element => element.Text).ToArray())];
        shards[0].Call("FT.DROPINDEX", "i", "DD");
        return replies;
    }

    private static IEnumerable<string[]> SearchWithSqlite(string program, JudgedCollection collection)
    {
        string[] script =
        [
            "CREATE VIRTUAL TABLE t USING fts5(text, tokenize = porter); BEGIN;",
            .. collection.Documents.Select(static one => $"INSERT INTO t(rowid, text) VALUES({one.Id}, '{one.Text.Replace("'", "''")}');"),
            "COMMIT;",
            .. collection.Queries.Select(static query => "SELECT group_concat(rowid) FROM (SELECT rowid FROM t "
                + $"WHERE t MATCH '\"{string.Join("\" OR \"", query.Words)}\"' ORDER BY rank LIMIT {Top});"),
        ];
        Outcome outcome = Shell.Run(program, ["-bail", ":memory:"], string.Join('\n', script));
        if (outcome.Code != 0) throw new InvalidOperationException($"{program}: {outcome}");
        return outcome.Output.Split('\n').Select(static line => line.Split(','));
    }
}
