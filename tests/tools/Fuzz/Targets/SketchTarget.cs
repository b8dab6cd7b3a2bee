using System;
using System.Collections.Generic;
using System.Text;

namespace Hexad.Fuzz.Targets;

/// <summary>
/// Filters and sketches from any payload, or from any header of LOADCHUNK: what is taken must work with all commands of its type, and
/// survive a dump.
/// </summary>
internal sealed class SketchTarget : NodeTarget
{
    private static readonly string[][] Makers =
    [
        ["BF.INSERT k CAPACITY 3 ITEMS a b c d e"], ["CF.INSERT k CAPACITY 4 ITEMS a b c d e f g"],
        ["CMS.INITBYDIM k 4 2", "CMS.INCRBY k a 3"], ["TOPK.RESERVE k 2 2 2 0.9", "TOPK.ADD k a b c a"],
        ["TDIGEST.CREATE k COMPRESSION 1", "TDIGEST.ADD k 3 1 2 4 5 6 7 8 9 10 11 12 13 14 15 16 17"],
    ];

    // Those of other types get an error. Filters are not made to grow: a header may give them any expansion.
    private static readonly string[] Calls =
    [
        "BF.MEXISTS key a z", "BF.INFO key", "BF.DEBUG key", "BF.SCANDUMP key 1", "BF.LOADCHUNK key 3 ab", "CF.COUNT key a",
        "CF.DEL key a", "CF.DEL key g", "CF.COMPACT key", "CF.INFO key", "CF.SCANDUMP key 2", "CF.LOADCHUNK key 3 ab", "CMS.INCRBY key a 7",
        "CMS.MERGE key 2 key key WEIGHTS 2 -1", "CMS.QUERY key a", "TOPK.INCRBY key z 100000 a 1", "TOPK.LIST key WITHCOUNT",
        "TOPK.COUNT key a", "TDIGEST.QUANTILE key 0 0.3 1", "TDIGEST.CDF key 2 9.5", "TDIGEST.TRIMMED_MEAN key 0.1 0.9",
        "TDIGEST.BYREVRANK key 1", "TDIGEST.ADD key 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16", "TDIGEST.MERGE key 1 key",
    ];

    public override string Name => "sketch";

    public override void Run(ReadOnlySpan<byte> bytes)
    {
        QuietNode node = Empty(DiceOf(bytes));
        node.Run(Words("CONFIG SET maxmemory 4mb"));
        bool isTaken = Restore(node, bytes.ToArray()) || Load(node, "BF", bytes) || Load(node, "CF", bytes);
        if (!isTaken) return;
        foreach (string call in Calls) _ = Replies.Flat(node.Run(Words(call)));
        node.Run(Words("CONFIG SET maxmemory 0"));
        Finish(node);
    }

    protected override IEnumerable<byte[]> OwnSeeds()
    {
        var node = new QuietNode();
        foreach (string[] lines in Makers)
        {
            yield return Dumped(node, lines);
            if (lines is [var only]) yield return Replies.Flat(node.Run(Words($"{only[..2]}.SCANDUMP k 0")))[^1]!;
        }

        node.Node.Dispose();
    }

    private static bool Load(QuietNode node, string family, ReadOnlySpan<byte> header) =>
        Replies.Is(node.Run([.. Words($"{family}.LOADCHUNK key 1"), header.ToArray()]), "+OK\r\n");

    private static byte[][] Words(string line) => Array.ConvertAll(line.Split(' '), Encoding.ASCII.GetBytes);
}
