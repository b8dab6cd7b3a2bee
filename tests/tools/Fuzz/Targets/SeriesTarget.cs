using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;

namespace Hexad.Fuzz.Targets;

/// <summary>
/// A time series from any payload, beside a destination and a source that name it: what is taken must work with all commands of its
/// type, also at the largest timestamp, and survive a dump.
/// </summary>
internal sealed class SeriesTarget : NodeTarget
{
    private const string Last = "9223372036854775807";

    private static readonly string[] Links =
    [
        "TS.CREATE key", "TS.CREATE d LABELS a 1", "TS.CREATERULE key d AGGREGATION sum 10", "DEL key",
        "TS.CREATE key", "TS.CREATE s", "TS.CREATERULE s key AGGREGATION twa 7", "DEL key",
    ];

    // They run in MULTI, where a read does not yield.
    private static readonly string[] Calls =
    [
        "TS.INFO key DEBUG", "TS.GET key LATEST", "TS.GET d LATEST", "TS.READ key + MAX_COUNT 3", "TS.ADD key 5 1 ON_DUPLICATE SUM",
        "TS.MADD key 1000 nan key 2000 -0 key 0 1e308 s 1 1 s 9 2", "TS.INCRBY key 1e308 TIMESTAMP 2000", "TS.DEL key 3 8",
        "TS.RANGE key - + LATEST COUNT 50 AGGREGATION twa,last,std.s,range 3 EMPTY", "TS.REVRANGE key 1 999 FILTER_BY_VALUE -1 9 COUNT 50",
        $"TS.NREVRANGE 2 key d - {Last} LATEST COUNT 50 ALIGN end AGGREGATION first countAll {Last} BUCKETTIMESTAMP + EMPTY",
        "TS.MRANGE - + LATEST COUNT 50 WITHLABELS FILTER a=1 GROUPBY a REDUCE var.p", "TS.QUERYLABELS LABELS", "COPY key copy",
        $"TS.ADD key {Last} 2", "TS.ALTER key RETENTION 5", $"TS.DEL key {Last} +", "TS.MADD key 7 1 key 4000 1 key 3999 1",
        "RENAME key other", "RENAME d e", "RENAME other key", "TS.DELETERULE key e", "TS.CREATERULE key e AGGREGATION avg 2",
    ];

    public override string Name => "series";

    public override void Run(ReadOnlySpan<byte> bytes)
    {
        SeededRandom dice = DiceOf(bytes);
        QuietNode node = Empty(dice);
        foreach (string call in Links) node.Run(Words(call));
        if (!Restore(node, bytes.ToArray())) return;
        node.Run(Words("MULTI"));
        foreach (string call in Calls.Where(_ => dice.Below(4) > 0)) node.Run(Words(call));
        byte[] replies = node.Run(Words("EXEC"));
        Must(replies is [(byte)'*', ..] && Replies.Flat(replies).Count > 0, "the transaction has not run");
        node.Run(Words("DEL copy"));
        Finish(node);
    }

    protected override IEnumerable<byte[]> OwnSeeds()
    {
        var node = new QuietNode();
        node.Run(Words("CONFIG SET rdbcompression no"));
        string many = "TS.MADD"
            + string.Concat(Enumerable.Range(1, 140).Select(static i => $" k {i * i} {(i % 9 == 0 ? "nan" : $"{i}.5")}"));
        foreach (string aggregator in (string[])["twa", "avg", "range", "first", "std.p", "countNaN"])
        {
            yield return Dumped(node, $"TS.CREATE k {(aggregator == "avg" ? "ENCODING UNCOMPRESSED" : "RETENTION 9000")} LABELS a 1",
                "TS.CREATE d", $"TS.CREATERULE k d AGGREGATION {aggregator} 10 3",
                aggregator == "twa" ? many : "TS.MADD k 1 2 k 7 nan k 20 3");
        }

        yield return Dumped(node, "TS.CREATE s", "TS.CREATE k", "TS.CREATERULE s k AGGREGATION min 5", "TS.MADD s 1 1 s 8 2");
        node.Node.Dispose();
    }

    private static byte[][] Words(string line) => Array.ConvertAll(line.Split(' '), Encoding.ASCII.GetBytes);
}
