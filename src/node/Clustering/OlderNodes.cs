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
    private readonly List<ClusterNode> _found = [];
    private ClusterNode[] _reported = [];

    /// <summary>What they can read. Tests take features away, since a release need not add any.</summary>
    public FeatureSet Features { get; set; } = Commands.Features.OfLastRelease;

    internal void Look(ClusterMachine machine, OlderMembers members)
    {
        if (Features == Commands.Features.Own) return;
        _found.Clear();
        ClusterNode myself = machine.Myself;
        IReadOnlyList<ClusterNode> all = machine.Nodes.All;
        for (int i = 0; i < all.Count && myself.IsPrimary; i++)
        {
            ClusterNode node = all[i];
            if (!node.IsOlderHexad) continue;
            if (node.Primary == myself || (node.IsPrimary && !node.ServesSlots && node.ShardId == myself.ShardId))
                _found.Add(node);
        }

        if ((_found.Count == 0 && _reported.Length == 0) || _found.SequenceEqual(_reported)) return;
        _reported = [.. _found];
        members.SetInCluster(_found.Select(older => new OlderMember($"node {older.Id} at {older.Address}:{older.Port}", Features)));
    }
}
