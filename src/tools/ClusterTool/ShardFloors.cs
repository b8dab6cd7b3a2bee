using System;
using System.Collections.Generic;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>Finds the shards of a cluster that are below their floor of two copies.</summary>
public sealed class ShardFloors(Endpoint entrance, Credentials credentials)
{
    /// <summary>Calls an action for the primary of each, right after it has said so.</summary>
    public void ForEachBelow(Action<ClusterNode, DurabilityStatus> action)
    {
        using ClusterMap? map = ClusterMap.LoadLiving(entrance, ClusterLog.Quiet(), credentials);
        foreach (ClusterNode primary in map?.Masters ?? [])
            if (primary.TryAskDurability(out DurabilityStatus? shard) && shard is { IsBelowFloor: true }) action(primary, shard);
    }

    /// <summary>Why no clients may be sent there yet, or null. Such a shard keeps following, so its lag shows nothing.</summary>
    public string? WhyNoWrites(string cluster)
    {
        List<string> alone = [];
        ForEachBelow((primary, _) => alone.Add(primary.Address));
        return alone.Count == 0 ? null
            : $"{cluster} would accept no writes, since no replica of {string.Join(", ", alone)} is in sync. "
                + "Try again when one has caught up.";
    }
}
