using System.Collections.Generic;
using System.Linq;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>The parts of the output of <c>check</c> that other commands print too.</summary>
internal static class HealthPrinter
{
    /// <summary>Prints the shards, with their faults and risks; returns whether there are no faults.</summary>
    /// <remarks><paramref name="isCovered"/>: whether every slot has an owner that responds.</remarks>
    public static bool ShowShards(this ClusterLog log, ObservedCluster cluster, bool isCovered = true)
    {
        var shards = new ShardHealth(cluster, log.Commands);
        List<Finding> losses = isCovered ? [] : [.. shards.Losses()];
        if (shards.Count == 0)
        {
            foreach (Finding loss in losses) log.Bad($"[ERR] {loss.ToLine()}");
            return losses.Count == 0;
        }

        log.Step(">>> Check durability...");
        foreach (string line in shards.Lines) log.Line(line);

        List<Finding> faults = [.. shards.Faults(), .. losses];
        foreach (Finding risk in shards.Risks()) log.Warn($"[WARNING] {risk.ToLine()}");
        if (shards.Unsynced is { Length: > 0 } unsynced)
        {
            log.Note($"The shards of {unsynced} do not sync every write. If all members of one crash at once, it stops until an operator "
                + "accepts the loss. With appendonly yes and appendfsync always, it starts again by itself.");
        }

        foreach (Finding fault in faults) log.Bad($"[ERR] {fault.ToLine()}");
        if (faults.Count == 0 && !isCovered) log.Bad($"[ERR] Some slots are in no shard. To fix it: {shards.Recover}");
        else if (faults.Count == 0) log.Good($"[OK] {shards.Count} durable {(shards.Count == 1 ? "shard serves" : "shards serve")}.");
        return faults.Count == 0 && isCovered;
    }

    /// <summary>Prints what the loss of a zone or a machine would stop.</summary>
    public static void ShowOutages(this ClusterLog log, ObservedCluster cluster)
    {
        var outages = new OutageForecast(cluster, log.Commands);
        foreach (Finding finding in outages.Findings()) log.Warn($"[WARNING] {finding.ToLine()}");
        foreach (string note in ((string?[])[outages.SingleCopies, outages.SingleZone]).OfType<string>()) log.Note(note);
    }
}
