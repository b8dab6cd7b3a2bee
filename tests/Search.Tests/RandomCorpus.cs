using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.RegularExpressions;

namespace Hexad.Search.Tests;

internal sealed record RandomDocument(string[] Title, string[] Body, string[] Tags, int? Price, (double East, double North) Place)
{
    public string[] Words { get; } = [.. Title, .. Body];

    public string[] Fields =>
    [
        "title", string.Join(' ', Title).ToUpperInvariant(), "body", string.Join(", the ", Body), "tags", string.Join(" , ", Tags),
        "place", $"{Place.East},{Place.North}", .. Price is null ? Array.Empty<string>() : ["price", $"{Price}"],
    ];
}

/// <summary>A query, and what it means, written as plainly as possible.</summary>
internal sealed record RandomQuery(string Text, Func<RandomDocument, bool> Matches);

/// <summary>Seeded documents and queries. The only stemming of their words is the removal of a final s.</summary>
internal sealed class RandomCorpus(int seed)
{
    public const string Schema = "SCHEMA title TEXT WEIGHT 2 body TEXT tags TAG price NUMERIC INDEXMISSING SORTABLE place GEO";

    private static readonly string[] Vocabulary =
        [.. from a in "bkm" from b in "aou" from c in "lrm" from d in "kpt" from end in (string[])["", "s"] select $"{a}{b}{c}{d}{end}"];

    private readonly Random _random = new(seed);

    public int Below(int end) => _random.Next(end);

    public string Word() => Vocabulary[(int)(Vocabulary.Length * Math.Pow(_random.NextDouble(), 4))];

    public RandomDocument Document() => new(
        Words(Below(3)), Words(Below(200) == 0 ? 400 : Below(12)), Words(Below(3)), Below(9) == 0 ? null : Below(1000) - 100,
        (Below(360) - 179.5, Below(168) - 83.5));

    public RandomQuery Query(int dialect, int depth = 3)
    {
        if (depth == 0 || Below(4) == 0) return Below(2) == 0 ? Text(dialect) : Clause(dialect);
        RandomQuery a = Query(dialect, depth - 1), b = Query(dialect, depth - 1);
        return Below(7) switch
        {
            0 or 1 => new($"({a.Text}) ({b.Text})", document => a.Matches(document) && b.Matches(document)),
            2 => new($"-({a.Text})", document => !a.Matches(document)),
            3 => new($"({a.Text}) (~({b.Text}))", a.Matches),
            _ => new($"({a.Text}) | ({b.Text})", document => a.Matches(document) || b.Matches(document)),
        };
    }

    private string[] Words(int count) => [.. Enumerable.Range(0, count).Select(_ => Word())];

    private RandomQuery Text(int dialect)
    {
        string a = Word(), b = Word();
        while (IsForm(a, b)) b = Word();
        int slop = Below(3);
        return Below(dialect == 1 ? 10 : 11) switch
        {
            0 => new($"@title:{a}", document => document.Title.Any(word => IsForm(word, a))),
            1 => new($"\"{a} {b}\"", document => document.Words.Zip(document.Words.Skip(1)).Contains((a, b))),
            2 =>
                new($"({a} {b})=>{{$slop:{slop}}}", document => Follows(document.Words, a, b, slop) || Follows(document.Words, b, a, slop)),
            3 => new($"({a} {b})=>{{$slop:{slop};$inorder:true}}", document => Follows(document.Words, a, b, slop)),
            4 => AnyWord($"{a[..3]}*", word => word.StartsWith(a[..3], StringComparison.Ordinal)),
            5 => AnyWord($"*{a[1..]}", word => word.EndsWith(a[1..], StringComparison.Ordinal)),
            6 => AnyWord($"*{a[1..3]}*", word => word.Contains(a[1..3], StringComparison.Ordinal)),
            7 => AnyWord($"%{a}%", word => IsWithin(word, a, 1)),
            10 => AnyWord($"w'{a[0]}?{a[2]}*s'", word => Regex.IsMatch(word, $"^{a[0]}.{a[2]}.*s$")),
            _ => AnyWord(a, word => IsForm(word, a)),
        };
    }

    private RandomQuery Clause(int dialect)
    {
        string a = Word(), b = Word();
        int low = Below(1000) - 100, high = low + 1 + Below(Below(2) == 0 ? 5 : 900), km = 1 + Below(Below(4) == 0 ? 15_000 : 2000);
        (double East, double North) centre = (Below(360) - 179.25, Below(168) - 83.25);
        return Below(dialect == 1 ? 5 : 8) switch
        {
            0 => new($"@tags:{{{a} | {b.ToUpperInvariant()}}}", document => document.Tags.Contains(a) || document.Tags.Contains(b)),
            1 => new($"@tags:{{{a[..2]}*}}", document => document.Tags.Any(tag => tag.StartsWith(a[..2], StringComparison.Ordinal))),
            2 => new($"@price:[{low} ({high}]", document => document.Price >= low && document.Price < high),
            3 => new($"@price:[({low} +inf]", document => document.Price > low),
            4 => new($"@place:[{centre.East} {centre.North} {km} km]", document => Kilometers(centre, document.Place) <= km),
            5 => new($"@price<={low}", document => document.Price <= low),
            6 => new($"@price!={low}", document => document.Price != low),
            _ => new("ismissing(@price)", document => document.Price is null),
        };
    }

    public static bool IsWithin(string a, string b, int edits) => edits >= 0 && (a.Length == 0 || b.Length == 0
        ? a.Length + b.Length <= edits
        : IsWithin(a[1..], b[1..], edits - (a[0] == b[0] ? 0 : 1)) || IsWithin(a[1..], b, edits - 1) || IsWithin(a, b[1..], edits - 1));

    private static RandomQuery AnyWord(string text, Func<string, bool> matches)
    {
        HashSet<string> words = [.. Vocabulary.Where(matches)];
        return new(text, document => words.Overlaps(document.Words));
    }

    private static bool IsForm(string a, string b) => string.CompareOrdinal(a, 0, b, 0, 4) == 0;

    private static bool Follows(string[] words, string a, string b, int slop) =>
        words.Where((word, at) => IsForm(word, a) && words.Skip(at + 1).Take(slop + 1).Any(next => IsForm(next, b))).Any();

    private static double Kilometers((double East, double North) a, (double East, double North) b) => 6372.797560856 * Math.Acos(
        double.SinPi(a.North / 180) * double.SinPi(b.North / 180)
        + double.CosPi(a.North / 180) * double.CosPi(b.North / 180) * double.CosPi((a.East - b.East) / 180));
}
