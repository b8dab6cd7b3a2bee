using System.Collections.Generic;
using System.Linq;

namespace Hexad.RandomCalls;

/// <summary>Calls that create a small value of each type in each encoding. <c>K</c> stands for the key.</summary>
public static class SampleValues
{
    // Longer than an element of a listpack may be.
    private static readonly string Long = new('x', 70);

    private static readonly string[] Recipes =
    [
        "SET K 12", "SET K hello", $"SET K {Long}", "PFADD K a b", "PFADD K a b; PFDEBUG TODENSE K",
        "RPUSH K a b c 1", $"RPUSH K a b c 1 {new string('x', 9000)}",
        "SADD K 1 2 3", "SADD K a b 1", $"SADD K a b 1 {Long}",
        "ZADD K 1 a 2 b 3 1", $"ZADD K 1 a 2 b 3 {Long}",
        "HSET K a 1 b x", "HSET K a 1 b x; HEXPIRE K 9000 FIELDS 1 a", $"HSET K a 1 b {Long}",
        $"HSET K a 1 b {Long}; HEXPIRE K 9000 FIELDS 1 a",
        "XGROUP CREATE K g 0 MKSTREAM",
        "XADD K 1 f v; XADD K 2 f v; XADD K IDMP p 1 * f v; XGROUP CREATE K g 0; XREADGROUP GROUP g c1 COUNT 2 STREAMS K >; "
            + "XNACK K g FAIL IDS 1 2",
        "ARSET K 0 a 1 2.5; ARSET K 70000 b", """JSON.SET K $ {"a":[1,2],"b":"x","c":true,"d":1}""", "JSON.SET K $ 7",
        "FT.SUGADD K a 1 PAYLOAD p; FT.SUGADD K b 2",
        "VADD K VALUES 2 1 2 a SETATTR {}; VADD K VALUES 2 3 1 b",
        "BF.MADD K a b", "CF.INSERT K ITEMS a b", "CMS.INITBYDIM K 8 2; CMS.INCRBY K a 1", "TOPK.RESERVE K 2; TOPK.ADD K a b c",
        "TS.ADD K 1 1.5 DUPLICATE_POLICY SUM LABELS a 1; TS.ADD K 8 2",
        "TDIGEST.CREATE K; TDIGEST.ADD K 1 2 3",
    ];

    /// <summary>The number of samples.</summary>
    public static int Count => Recipes.Length;

    /// <summary>The calls that create a sample under a key that does not exist.</summary>
    public static IEnumerable<string[]> CallsOf(int sample, string key) =>
        Recipes[sample].Split("; ").Select(call => call.Split(' ').Select(word => word == "K" ? key : word).ToArray());
}
