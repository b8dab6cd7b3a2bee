using System;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;

namespace Hexad.Backup;

/// <summary>Warns of the compaction rules that a cluster cannot keep in force. False follows an error, which is printed.</summary>
internal sealed class SplitRules(ClusterMap map, KeyGroups groups, ClusterLog log)
{
    /// <summary>Looks at the selected database of a server.</summary>
    public bool Warn(ClusterNode source, Func<ReadOnlySpan<byte>, bool> isWanted)
    {
        if (map.Nodes[0].IsSingleShard || !source.TryRequest(out Reply known, out _, "COMMAND", "INFO", "TS.INFO")
            || known.Elements is not [{ IsNull: false }]) return true;
        // Redis 5 can have time series, but its SCAN has no TYPE.
        if (!source.TryRequest(out _, out _, "SCAN", "0", "TYPE", "string")) return true;
        // A warning must not need a right that the transfer does not need.
        if (SeriesRule.SplitBy(groups, source, skipsRefused: true) is not { } rules) return false;
        foreach (SeriesRule rule in rules.Where(rule => isWanted(rule.Source) || isWanted(rule.Destination)))
            log.Warn($"*** The compaction rule {rule} is not in force in this cluster, where these keys have two slots.");
        return true;
    }

    public bool Warn(LoadedPart part, Func<ReadOnlySpan<byte>, bool> isWanted) => part.Server.Ask(out Reply has, "DEBUG", "DUMP-CONTENTS")
        && (has.Find("time-series")!.Integer == 0
            || part.Databases.TrueForAll(database => part.Server.InDatabase(database, () => Warn(part.Server, isWanted))));
}
