using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.ClusterTool;

/// <summary>A compaction rule between two time series. A sharded cluster keeps it in force only if both keys have one slot.</summary>
public sealed record SeriesRule(byte[] Source, byte[] Destination)
{
    /// <summary>
    /// The rules in the selected database of a node that these groups would split; null after a printed error. With
    /// <paramref name="skipsRefused"/>, a series that the node does not show to this user is left out.
    /// </summary>
    public static List<SeriesRule>? SplitBy(KeyGroups groups, ClusterNode node, bool skipsRefused = false)
    {
        List<SeriesRule> split = [];
        return KeyScan.Run(node, Add, "TYPE", "TSDB-TYPE") ? split : null;

        // A series may have expired or been deleted since the scan.
        bool Add(byte[][] keys)
        {
            byte[][][] questions = Array.ConvertAll(keys, static key => (byte[][])["TS.INFO"u8.ToArray(), key]);
            if (node.CallAll(questions, error => skipsRefused || error.StartsWith("ERR "u8)) is not { } reports) return false;
            split.AddRange(keys.Zip(reports).Where(static each => !each.Second.IsError)
                .SelectMany(static each => each.Second.Find("rules")!.Elements,
                    static (each, rule) => new SeriesRule(each.First, rule.Elements[0].Bytes))
                .Where(rule => groups.SlotOf(rule.Source) != groups.SlotOf(rule.Destination)));
            return true;
        }
    }

    public override string ToString() => $"from {QuotedText.Quote(Source)} to {QuotedText.Quote(Destination)}";
}
