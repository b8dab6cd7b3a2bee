using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Bench.TextSearch;

/// <summary>Documents of 40 words on average, from 100,000 words by Zipf's law, with one of 100 categories and a price.</summary>
internal sealed class ZipfCorpus
{
    public static readonly string[] Create =
        "FT.CREATE i SCHEMA title TEXT body TEXT category TAG SORTABLE price NUMERIC SORTABLE".Split(' ');

    private const int WordCount = 100_000, Categories = 100, Prices = 100_000;

    private readonly Random _random = new(1);
    private readonly string[] _words;

    public ZipfCorpus()
    {
        string[] endings = ["", "", "", "", "", "s", "ed", "ing"];
        _words =
            [.. Enumerable.Range(0, WordCount).Select(_ => Syllable() + Syllable() + Pick("kmpt") + endings[_random.Next(endings.Length)])];
    }

    /// <summary>
    /// The words of queries are drawn like those of documents, but not from the ten most frequent, which would be stop words.
    /// </summary>
    public (string Name, Func<string[]> Draw)[] Queries =>
    [
        ("word", () => Search(Word(10))),
        ("AND", () => Search($"{Word(10)} {Word(10)}")),
        ("OR", () => Search($"{Word(10)}|{Word(10)}")),
        ("phrase", () => Search(Phrase())),
        ("prefix", () => Search($"{Word(10)[..3]}*")),
        ("tag", () => Search($"@category:{{c{Rank(0, Categories)}}}")),
        ("range with SORTBY", () => [.. Search(Range()), "SORTBY", "price"]),
        ("GROUPBY", () => ["FT.AGGREGATE", "i", Range(), .. "GROUPBY 1 @category REDUCE COUNT 0 REDUCE AVG 1 @price DIALECT 2".Split(' ')]),
        ("GROUPBY of a word's matches", () => ["FT.AGGREGATE", "i", Word(10), .. "GROUPBY 1 @category REDUCE COUNT 0".Split(' ')]),
        ("GROUPBY of a loaded field", () => ["FT.AGGREGATE", "i", Word(10), .. "LOAD 1 title GROUPBY 1 @title REDUCE COUNT 0".Split(' ')]),
    ];

    public IEnumerable<string[]> Documents(int count) => Enumerable.Range(0, count).Select(i => new[]
    {
        "HSET", $"doc:{i}", "title", Text(5), "body", Text(_random.Next(10, 61)), "category", $"c{Rank(0, Categories)}",
        "price", $"{_random.Next(Prices)}",
    });

    private static string[] Search(string query) => ["FT.SEARCH", "i", query, "DIALECT", "2"];

    // RediSearch takes a doubled word for a single one.
    private string Phrase() => (Word(10), Word(10)) is var (first, second) && first != second ? $"\"{first} {second}\"" : Phrase();

    private string Range()
    {
        int low = _random.Next(Prices);
        return $"@price:[{low} {low + Prices / 50}]";
    }

    private char Pick(string letters) => letters[_random.Next(letters.Length)];

    private string Syllable() => $"{Pick("bcdfghjklmnprstvwz")}{Pick("aeiou")}{Pick("   lnr")}".TrimEnd();

    private int Rank(int first, int end) => (int)((first + 1) * Math.Pow((end + 1.0) / (first + 1), _random.NextDouble())) - 1;

    private string Word(int firstRank) => _words[Rank(firstRank, WordCount)];

    private string Text(int words) => string.Join(' ', Enumerable.Range(0, words).Select(_ => Word(0)));
}
