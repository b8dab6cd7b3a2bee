using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using System.Text;
using Hexad.Core;

namespace Hexad.RandomCalls;

/// <summary>
/// Draws calls on vector sets. Their declared syntax is too loose to draw from: the number of components, and most options, must fit the
/// key. With fewer than ten names, a search in any server's graph is exact.
/// </summary>
public sealed class VectorCalls(SeededRandom random, string keyPrefix = "", int nameCount = 8, int dimensions = 3)
{
    private static readonly string[] Kinds = ["v8", "v32", "v1", "vr"];
    private static readonly string[] Operators = "+ - * / % ** < <= > >= == != in in and && or ||".Split(' ');

    private static readonly string[] Operands =
    [
        ".a", ".a", ".b", ".b", ".c_d", "0", "1", "2", "-3", "2.5", "1e2", "'x'", "\"2\"", "''", "'xy\\'z'", "null ", "[]",
        "[1, 'x', -3]", "[\"2\",]",
    ];

    private static readonly string[] Mistakes = ["(", ")", "!", "1", "'", "[1 2]", "1.2.3", "1e-3", "true", ". ", "=", "#", "[null]"];

    private static readonly string[] JsonValues =
    [
        "0", "1", "2", "-3", "2.5", "1e2", "true", "false", "null", "\"x\"", "\"2\"", "\"\"", "\"wxy\"", "\"x\\n\\\"\"", "[]",
        "[1, \"x\", null]", "[[2], true]", "{\"a\": \"}\"}", "[{}]", "[1,", "tru", "1x",
    ];

    /// <summary>The keys: one for each quantization, and one with a projection.</summary>
    public IEnumerable<string> Keys => Kinds.Select(kind => keyPrefix + kind);

    /// <summary>The next call of any kind.</summary>
    public string[] Next()
    {
        string kind = random.Pick(Kinds), key = keyPrefix + kind;
        return random.Below(20) switch
        {
            < 7 => NextWrite(),
            < 12 => ["VSIM", key, .. random.Percent(30) ? ["ELE", Name()] : Vector(kind), .. SearchOptions(kind)],
            12 => ["VEMB", key, Name(), .. Maybe(50, "RAW")],
            13 => [random.Pick("VGETATTR", "VISMEMBER"), key, Name()],
            14 => [random.Pick("VCARD", "VDIM", "VINFO", "TYPE"), key],
            15 => ["VLINKS", key, Name(), .. Maybe(50, "WITHSCORES")],
            16 => ["VRANDMEMBER", key, .. Maybe(70, $"{random.Below(16) - 4}")],
            _ => ["VRANGE", key, Bound("-"), Bound("+"), .. Maybe(50, $"{random.Below(6) - 1}")],
        };
    }

    /// <summary>The next call that may change a key.</summary>
    public string[] NextWrite()
    {
        string kind = random.Pick(Kinds), key = keyPrefix + kind;
        if (random.Percent(20)) return ["VREM", key, Name()];
        if (random.Percent(15)) return ["VSETATTR", key, Name(), random.Percent(20) ? "" : Attributes()];
        string[] settings = kind switch { "v32" => ["NOQUANT"], "v1" => ["BIN", "M", "8"], _ => Maybe(20, "Q8") };

        // Redis does not count the attributes that come with CAS.
        string[] last = random.Percent(70) ? ["SETATTR", Attributes()] : Maybe(30, "CAS");
        return ["VADD", key, .. Maybe(kind == "vr" ? 100 : 0, "REDUCE", $"{dimensions}"), .. Vector(kind), Name(), .. settings,
            .. Maybe(20, "EF", "50"), .. last];
    }

    /// <summary>A filter expression; some are invalid.</summary>
    public string Filter(int depth = 2)
    {
        if (random.Percent(2)) return random.Pick(Mistakes);
        if (depth == 0 || random.Percent(10)) return random.Pick(Operands);
        string space = random.Percent(90) ? " " : "";
        string both = string.Join(space, Filter(depth - 1), random.Pick(Operators), Filter(depth - 1));
        return random.Pick(both, both, $"({both})", $"!({both})", $"not {both}");
    }

    /// <summary>Attributes with the fields that filters name; some are damaged.</summary>
    public string Attributes() =>
        $"{{{string.Join(", ", Enumerable.Range(0, 4).Select(_ => $"\"{random.Pick("a", "b", "c_d")}\": {random.Pick(JsonValues)}"))}}}";

    private string[] SearchOptions(string kind) =>
    [
        .. Maybe(50, "WITHSCORES"), .. Maybe(30, "WITHATTRIBS"), .. Maybe(15, "TRUTH"), .. Maybe(50, "NOTHREAD"), .. Maybe(15, "EF", "50"),
        .. Maybe(15, "EPSILON", "0.3"), .. Maybe(50, "FILTER", Filter()), .. Maybe(15, "FILTER-EF", "500"),

        // Binary vectors have few distances, so a count would cut among equals.
        .. Maybe(kind == "v1" ? 0 : 30, "COUNT", $"{1 + random.Below(5)}"),
    ];

    private string[] Vector(string kind)
    {
        float[] components = [.. Enumerable.Range(0, kind == "vr" ? 2 * dimensions + 1 : dimensions)
            .Select(_ => (random.Below(20_000) - 10_000) / 1000f)];
        return random.Percent(50)
            ? ["FP32", Encoding.Latin1.GetString(MemoryMarshal.AsBytes<float>(components))]
            : ["VALUES", $"{components.Length}", .. components.Select(component => $"{component}")];
    }

    private string Name() => $"e{random.Below(nameCount)}";

    private string Bound(string open) => random.Pick(open, open, "[" + Name(), "(" + Name());

    private string[] Maybe(int percent, params string[] arguments) => random.Percent(percent) ? arguments : [];
}
