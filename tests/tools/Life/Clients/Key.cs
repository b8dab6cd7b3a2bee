using System.Collections.Generic;
using System.Linq;
using System.Text.RegularExpressions;

namespace Hexad.Life;

/// <summary>
/// A key of the writers, whose prefix gives its type. It is judged as a set of cells: one for each element, which has the name of the write
/// that has added it, such as <c>w17</c>; one that writes overwrite; and one for the expiration.
/// </summary>
/// <param name="Sibling">Tells apart the plain keys that one command writes.</param>
internal sealed partial record Key(int Database, string Prefix, int Generation, int? Sibling = null)
{
    /// <summary>The prefixes. Hashes are indexed, and one kind of list is in a key group.</summary>
    public const string Indexed = "doc", Grouped = "jobs", Set = "set", Ranks = "ranks", Stream = "events", Text = "text",
        Scripted = "scripted", Plain = "value";

    /// <summary>The cells that are no elements.</summary>
    public const string Latest = "latest", Expiration = "expiration";

    /// <summary>The value of an element that has neither a score nor a value.</summary>
    public const string Present = "present";

    public static readonly string[] Prefixes = [Indexed, Grouped, Set, Ranks, Stream, Text, Scripted, Plain];

    public string Name => $"{Prefix}{Sibling}:{Generation}:{Database}";

    /// <summary>Whether its elements are in the order of their writes.</summary>
    public bool IsSequence => Prefix is Grouped or Stream or Text or Scripted;

    public string[] Read => Prefix switch
    {
        Indexed => ["HGETALL", Name],
        Grouped or Scripted => ["LRANGE", Name, "0", "-1"],
        Set => ["SMEMBERS", Name],
        Ranks => ["ZRANGE", Name, "0", "-1", "WITHSCORES"],
        Stream => ["XRANGE", Name, "-", "+"],
        _ => ["GET", Name],
    };

    public static IEnumerable<string> WritesIn(string text) => WriteName().Matches(text).Select(static match => match.Value);

    /// <summary>Takes the strings of the reply to <see cref="Read"/> apart.</summary>
    public IEnumerable<(string Cell, string Value)> CellsIn(string[] words) => Prefix switch
    {
        Indexed or Ranks => words.Chunk(2).Select(static pair => (pair[0], pair[1])),
        Stream => words.Chunk(3).Select(static entry => (entry[1], entry[2])),
        Text => words[0].TrimEnd(',').Split(',').Select(static name => (name, Present)),
        Plain => [(Latest, words[0])],
        _ => words.Select(static name => (name, Present)),
    };

    public override string ToString() => Name;

    [GeneratedRegex(@"w\d+")]
    private static partial Regex WriteName();
}
