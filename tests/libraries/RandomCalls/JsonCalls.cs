using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.RandomCalls;

/// <summary>Draws writes to JSON documents. Their declared syntax is too loose to draw from: paths and values are strings there.</summary>
public sealed class JsonCalls(SeededRandom random, string keyPrefix = "")
{
    private static readonly string[] Names = ["a", "b", "c", "a_longer_name"];

    private static readonly string[] Scalars =
        ["0", "-3", "1.5", "0.30000000000000004", "9007199254740993", "true", "false", "null", "\"ab\"", "\"a longer\\ntext\""];

    private static readonly string[] Steps =
    [
        ".a", ".b", ".c", "..a", "..b", ".*", ".*", "..*", "..*", "[0]", "[-1]", "[1:]", "['b','a']", "[?(@.a)]", "..[?(@>0)]",
        "..[?(@=~'^a')]",
    ];

    public IEnumerable<string> Keys => [keyPrefix + "j1", keyPrefix + "j2"];

    public string[] NextWrite()
    {
        string key = random.Pick([.. Keys]), index = $"{random.Below(4) - 1}";
        return random.Below(20) switch
        {
            0 or 1 or 2 or 3 => ["JSON.SET", key, "$", Map(3)],
            4 => ["JSON.SET", key, Path(), Value(2), .. random.Pick<string[]>([], ["NX"], ["XX"], ["FPHA", "FP16"])],
            5 => ["JSON.MSET", key, Path(), Value(1), random.Pick([.. Keys]), "$", Map(2)],
            6 or 7 => ["JSON.MERGE", key, random.Pick("$", Path()), Value(2)],
            8 or 9 or 10 => [random.Pick("JSON.DEL", "JSON.FORGET", "JSON.CLEAR"), key, Path()],
            11 or 12 or 13 => [random.Pick("JSON.NUMINCRBY", "JSON.NUMMULTBY", "JSON.NUMPOWBY"), key, Path(), random.Pick("2", "0.5", "3")],
            14 => ["JSON.TOGGLE", key, Path()],
            15 => ["JSON.STRAPPEND", key, Path(), "\"more\\t\""],
            16 => ["JSON.ARRAPPEND", key, Path(), Value(1), Value(0)],
            17 => ["JSON.ARRINSERT", key, Path(), index, Value(1)],
            18 => ["JSON.ARRPOP", key, Path(), index],
            _ => ["JSON.ARRTRIM", key, Path(), index, $"{random.Below(4) - 1}"],
        };
    }

    private string Path() => random.Pick("$", "$", "") + random.Pick(Steps) + (random.Percent(30) ? random.Pick(Steps) : "");

    private string Value(int depth) => depth == 0 || random.Percent(30) ? random.Pick(Scalars)
        : random.Percent(50) ? Map(depth) : $"[{string.Join(',', Enumerable.Range(0, random.Below(5)).Select(_ => Value(depth - 1)))}]";

    private string Map(int depth) =>
        $"{{{string.Join(',', Names.Where(_ => random.Percent(70)).Select(name => $"\"{name}\":{Value(depth - 1)}"))}}}";
}
