using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>All that a cluster has, as its application reads it. Nobody may write meanwhile.</summary>
internal sealed class Contents
{
    public const string Index = "docs", Library = "shared";

    /// <summary>The prefix of keys that expire within seconds. They need only have an expiration.</summary>
    public const string Sessions = "session:";

    public const long NoExpiration = -1;

    private const int Databases = 2, KeysPerPipeline = 200, PatienceMs = 30_000;

    private readonly Dictionary<(Key, string), string> _values = [];

    /// <summary>What a copy must have alike, also the ids in streams.</summary>
    private readonly SortedDictionary<string, string[]> _exact = new(StringComparer.Ordinal);

    /// <summary>The keys of the writers.</summary>
    public Dictionary<Key, (string Cell, string Value)[]> Cells { get; } = [];

    public List<string> OtherKeys { get; } = [];

    public static string[] LibraryLoad(string name, int version) =>
        ["FUNCTION", "LOAD", "REPLACE", $"#!lua name={name}\nredis.register_function('{name}', function() return {version} end)"];

    public static Contents Of(ClusterLife life, Endpoint endpoint)
    {
        using var caller = new Caller(life, Role.Operator);
        var known = life.Ledger.Keys.ToDictionary(static key => (key.Database, key.Name));
        var contents = new Contents();
        string[][] shared = Ask(0, [["FUNCTION", "LIST", "LIBRARYNAME", Library, "WITHCODE"], ["FT._LIST"]]);
        (contents._exact["the library"], contents._exact["the list of indexes"]) = (shared[0], shared[1]);
        for (int database = 0; database < Databases; database++)
            foreach (string[] names in Ask(database, [["KEYS", "*"]])[0].Chunk(KeysPerPipeline)) Read(database, names);
        return contents;

        void Read(int database, string[] names)
        {
            // Unlike GET, MGET takes a key of any type.
            string[][] replies = Ask(database, names.SelectMany(name =>
                (string[][])[known.GetValueOrDefault((database, name))?.Read ?? ["MGET", name], ["PEXPIRETIME", name]]));
            foreach ((string name, string[][] pair) in names.Zip(replies.Chunk(2)))
            {
                if (known.TryGetValue((database, name), out Key? key)) contents.Add(key, pair[0], long.Parse(pair[1][0]));
                else contents.AddOther(database, name, pair[0][0], long.Parse(pair[1][0]));
            }
        }

        string[][] Ask(int database, IEnumerable<string[]> commands)
        {
            Reply replies = Reply.Null();
            ClusterLife.Eventually(Rule.NoFalseOk, PatienceMs, () =>
            {
                replies = caller.Pipeline(endpoint, [["SELECT", $"{database}"], .. commands]);
                return replies.IsError ? $"{endpoint} serves no reads: {replies.Text}" : null;
            });
            return [.. replies.Elements.Skip(1).Select(static reply => Caller.Words(reply).ToArray())];
        }
    }

    /// <summary>Adds a key of the writers, with the strings of the reply to <see cref="Key.Read"/>.</summary>
    public void Add(Key key, string[] words, long expirationMs = NoExpiration)
    {
        (string Cell, string Value)[] cells = [.. key.CellsIn(words)];
        IEnumerable<string> exact = key.Prefix is Key.Indexed or Key.Set
            ? cells.Select(static each => $"{each.Cell}={each.Value}").Order(StringComparer.Ordinal) : words;
        _exact[key.Name] = [.. exact, $"the expiration {expirationMs}"];
        Cells[key] = expirationMs == NoExpiration ? cells : [.. cells, (Key.Expiration, $"{expirationMs}")];
        foreach ((string cell, string value) in Cells[key]) _values[(key, cell)] = value;
    }

    public void AddOther(int database, string name, string value, long expirationMs = NoExpiration)
    {
        if (name.StartsWith(Sessions) && expirationMs != NoExpiration) return;
        OtherKeys.Add(name.StartsWith(Sessions) ? $"{name} without an expiration" : name);
        _exact[$"{name} of database {database}"] = [value, $"the expiration {expirationMs}"];
    }

    public string? ValueOf(Key key, string cell) => _values.GetValueOrDefault((key, cell));

    /// <summary>Whether the contents prove that an effect has taken place, which they never do for a deletion.</summary>
    public bool Shows(Effect effect) => effect.Value is not null && ValueOf(effect.Key, effect.Cell) == effect.Value;

    /// <summary>Says how this copy differs from its original; null if it does not. Keys of later generations do not count.</summary>
    public string? DifferenceFrom(Contents original, int lastGeneration = int.MaxValue)
    {
        foreach ((string name, string[] expected) in original._exact)
        {
            if (!_exact.TryGetValue(name, out string[]? found)) return $"lacks {name}";
            int same = found.AsSpan().CommonPrefixLength(expected);
            if (same < Math.Max(found.Length, expected.Length))
                return $"has '{found.ElementAtOrDefault(same)}' in {name}, in place of '{expected.ElementAtOrDefault(same)}'";
        }

        IEnumerable<string> later = Cells.Keys.Where(key => key.Generation > lastGeneration).Select(static key => key.Name);
        return _exact.Keys.Except(original._exact.Keys).Except(later).FirstOrDefault() is { } extra ? $"also has {extra}" : null;
    }
}
