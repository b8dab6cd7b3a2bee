using System.Collections.Generic;
using System.Linq;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Serving;

namespace Hexad.Clustering;

/// <summary>
/// Finds the members of this primary's shard that run an older Hexad: its replicas, also while they are down, and a predecessor that has
/// not returned yet. Each counts until it is heard in a newer version, or is forgotten.
/// </summary>
public sealed class OlderNodes
{
    private readonly List<(ClusterNode Node, FeatureSet Features)> _found = [];
    private (ClusterNode Node, FeatureSet Features)[] _reported = [];

    /// <summary>What an older Hexad can read, by its flags on the bus.</summary>
    public static FeatureSet FeaturesOf(ClusterNode older) =>
        older.ReadsValueParts ? Features.OfVersion04 : older.HasRedis88Features ? Features.OfVersion03 : Features.OfVersion01;

    internal void Look(ClusterMachine machine, OlderMembers members)
    {
        _found.Clear();
        ClusterNode myself = machine.Myself;
        IReadOnlyList<ClusterNode> all = machine.Nodes.All;
        for (int i = 0; i < all.Count && myself.IsPrimary; i++)
        {
            ClusterNode node = all[i];
            if (!node.IsOlderHexad) continue;
            if (node.Primary == myself || (node.IsPrimary && !node.ServesSlots && node.ShardId == myself.ShardId))
                _found.Add((node, FeaturesOf(node)));
        }

        if ((_found.Count == 0 && _reported.Length == 0) || _found.SequenceEqual(_reported)) return;
        _reported = [.. _found];
        members.SetInCluster(_found.Select(static older =>
            new OlderMember($"node {older.Node.Id} at {older.Node.Address}:{older.Node.Port}", older.Features)));
    }
}
