using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Bench.Limits;

/// <summary>
/// The limits of search in docs/reference/limits.md. Each call is sent at its limit, and with one more.
/// </summary>
internal static class SearchProbes
{
    private const string Row = "an index or a query of search";

    public static IEnumerable<Probe> All =>
    [
        new(Row, "", Indexes),
        new(Row, "--search-max-prefix-expansions 1000", Queries),
        new(Row, "", Aggregations),
    ];

    private static void Indexes(Trial trial)
    {
        Pass(trial, 1024, "1024 fields", static n => ["FT.CREATE", $"fields{n}", "SCHEMA", .. Fields(n, "TAG")]);
        Pass(trial, 128, "128 TEXT fields", static n => ["FT.CREATE", $"texts{n}", "SCHEMA", .. Fields(n, "TEXT")]);
        foreach (string list in (string[])["PREFIX", "STOPWORDS"])
            Pass(trial, 1024, list, n => ["FT.CREATE", $"{list}{n}", list, $"{n}", .. Words(n), "SCHEMA", "t", "TEXT"]);
        Pass(trial, 255, "255 characters", static n => ["FT.SUGADD", "suggestions", new('w', n), "1"]);
    }

    private static void Queries(Trial trial)
    {
        CreateIndex(trial);
        Pass(trial, 1 << 20, "query is longer", static n => ["FT.SEARCH", "i", new('w', n)]);
        Pass(trial, 16_384, "16384 terms", static n => ["FT.SEARCH", "i", string.Join('|', Words(n))]);
        Pass(trial, 127, "nested", static n => ["FT.SEARCH", "i", Nested(n, "word")]);
        Pass(trial, 256, "256 bytes", static n => ["FT.SEARCH", "i", "*" + new string('w', n)]);
        Pass(trial, 1_000_000, "LIMIT exceeds", static n => ["FT.SEARCH", "i", "*", "LIMIT", "0", $"{n}"]);
        Pass(trial, 1_000_000, "OFFSET exceeds", static n => ["FT.SEARCH", "i", "*", "LIMIT", $"{n}", "1"]);
        Pass(trial, 3072, "RETURN", static n => ["FT.SEARCH", "i", "*", "RETURN", $"{n}", .. Words(n)]);
        Pass(trial, 256, "256 words", static n => ["FT.SPELLCHECK", "i", string.Join(' ', Words(n))]);
        Pass(trial, 1000, "more than 1000 terms", n =>
        {
            trial.Prepare("HSET", "k", "t", string.Join(' ', Words(n)));
            return ["FT.SEARCH", "i", "word*"];
        });
    }

    private static void Aggregations(Trial trial)
    {
        CreateIndex(trial);
        Pass(trial, 256, "256 steps", static n => Aggregate([.. Words(n).SelectMany(static _ => (string[])["FILTER", "@n > 0"])]));
        Pass(trial, 1024, "1024 properties", static n => Aggregate(["LOAD", $"{n}", .. Words(n)]));
        Pass(trial, 1024, "1024 operands", static n => Aggregate("APPLY", string.Join('+', Enumerable.Repeat(1, n)), "AS", "x"));
        Pass(trial, 128, "128 deep", static n => Aggregate("APPLY", Nested(n, "1"), "AS", "x"));
        Pass(trial, 1000, "RANDOM_SAMPLE", static n => Aggregate("GROUPBY", "0", "REDUCE", "RANDOM_SAMPLE", "2", "@n", $"{n}"));
        string[] cursor = Aggregate("LOAD", "1", "@n", "WITHCURSOR", "COUNT", "1");
        for (int i = 0; i < 128; i++) trial.Prepare(cursor);
        trial.Refused("INDEX_CURSOR_LIMIT", cursor);
    }

    private static void CreateIndex(Trial trial)
    {
        trial.Prepare("FT.CREATE", "i", "SCHEMA", "t", "TEXT", "n", "NUMERIC");
        trial.Prepare("HSET", "k", "t", "word", "n", "1");
        trial.Prepare("HSET", "other", "n", "2");
    }

    private static void Pass(Trial trial, int limit, string error, Func<int, string[]> call)
    {
        trial.Below(call(limit));
        trial.Refused(error, call(limit + 1));
    }

    private static string[] Aggregate(params string[] steps) => ["FT.AGGREGATE", "i", "*", .. steps];

    private static IEnumerable<string> Words(int count) => Enumerable.Range(0, count).Select(static i => $"word{i}");

    private static IEnumerable<string> Fields(int count, string type) => Words(count).SelectMany(name => (string[])[name, type]);

    private static string Nested(int depth, string text) => new string('(', depth) + text + new string(')', depth);
}
