using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.RegularExpressions;

namespace Hexad.Life;

/// <summary>A key that collects the names of the writes to it, such as <c>w17</c>.</summary>
internal sealed partial record Key(int Database, string Prefix, int Episode)
{
    /// <summary>The prefixes of the indexed keys, and of the key group.</summary>
    public const string Indexed = "doc", Grouped = "jobs";

    private static readonly (string Prefix, string Write, string Read)[] Types =
    [
        (Indexed, "HSET {0} {1} x", "HKEYS {0}"),
        (Grouped, "RPUSH {0} {1}", "LRANGE {0} 0 -1"),
        ("set", "SADD {0} {1}", "SMEMBERS {0}"),
        ("ranks", "ZADD {0} 1 {1}", "ZRANGE {0} 0 -1"),
        ("events", "XADD {0} * name {1}", "XRANGE {0} - +"),
        ("text", "APPEND {0} {1}", "GET {0}"),
        ("scripted", "EVAL return(redis.call('lpush',KEYS[1],ARGV[1])) 1 {0} {1}", "LRANGE {0} 0 -1"),
    ];

    public string Name => $"{Prefix}:{Episode}:{Database}";

    public string[] Read => string.Format(Type.Read, Name).Split(' ');

    private (string Prefix, string Write, string Read) Type => Array.Find(Types, type => type.Prefix == Prefix);

    /// <summary>Each episode has its own keys, so that a restore of missing keys brings back all writes of the earlier ones.</summary>
    public static Key Draw(Dice dice, int database, int episode) => new(database, dice.Of(Types).Prefix, episode);

    public static IEnumerable<string> WritesIn(string text) => WriteName().Matches(text).Select(static match => match.Value);

    public string[] Write(string name) => string.Format(Type.Write, Name, name).Split(' ');

    [GeneratedRegex(@"w\d+")]
    private static partial Regex WriteName();
}
