using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.RandomCalls;

/// <summary>Draws writes to suggestions, and to filters and sketches that are so small that they expand, collide and compress.</summary>
public sealed class SketchWrites(SeededRandom random, string keyPrefix)
{
    // Letters stand for keys; i for an item, n for a small number, * for several numbers.
    private static readonly string[] Shapes =
    [
        "BF.RESERVE b 0.1 4", "BF.ADD b i", "BF.MADD b *", "BF.INSERT b CAPACITY 2 ITEMS *", "BF.LOADCHUNK b 3 ab",
        "CF.RESERVE c 8 EXPANSION n", "CF.ADD c i", "CF.ADDNX c i", "CF.INSERT c CAPACITY 4 ITEMS *", "CF.INSERTNX c ITEMS *",
        "CF.DEL c i", "CF.COMPACT c", "CF.LOADCHUNK c 3 ab",
        "CMS.INITBYDIM m 8 2", "CMS.INITBYPROB m 0.25 0.3", "CMS.INCRBY m i n i n", "CMS.MERGE m 2 m m WEIGHTS n 1",
        "TOPK.RESERVE t 3 2 2 0.9", "TOPK.RESERVE t 2", "TOPK.ADD t *", "TOPK.INCRBY t i n i n",
        "TDIGEST.CREATE d COMPRESSION 1", "TDIGEST.CREATE d", "TDIGEST.ADD d *", "TDIGEST.ADD d *", "TDIGEST.MERGE d 1 d COMPRESSION 2",
        "TDIGEST.RESET d", "FT.SUGADD s i n", "FT.SUGADD s i n INCR PAYLOAD i", "FT.SUGDEL s i",
    ];

    private static readonly string[] Letters = ["b", "c", "m", "t", "d", "s"];

    public IEnumerable<string> Keys => Letters.Select(KeyOf);

    public string[] NextWrite() => [.. random.Pick(Shapes).Split(' ').SelectMany(Fill)];

    private string KeyOf(string letter) => $"{keyPrefix}sketch-{letter}";

    private string[] Fill(string word) => word switch
    {
        "i" => [$"{random.Below(20)}"],
        "n" => [$"{random.Below(4)}"],
        "*" => [.. Enumerable.Range(0, 1 + random.Below(20)).Select(_ => $"{random.Below(20)}")],
        _ => [Array.IndexOf(Letters, word) < 0 ? word : KeyOf(word)],
    };
}
