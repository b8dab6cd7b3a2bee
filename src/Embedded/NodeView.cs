using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Engine;

namespace Hexad.Embedded;

/// <summary>What a node of a cluster knows at a moment.</summary>
/// <param name="Node">The node.</param>
/// <param name="Id">Its id.</param>
/// <param name="ServesSlots">Whether it takes itself for a primary with slots.</param>
/// <param name="Epoch">The epoch in which it got them.</param>
/// <param name="IsWell">Whether the cluster is in order in its eyes, and it has the data of its primary if it is a replica.</param>
/// <param name="Lost">The nodes that do not answer it, or do not follow their primary.</param>
/// <param name="Owners">The owners of the slots: the first slot of each range with its owner.</param>
internal sealed record NodeView(HexadNode Node, NodeId Id, bool ServesSlots, ulong Epoch, bool IsWell, NodeId[] Lost,
    (int First, NodeId Owner)[] Owners)
{
    /// <summary>Its primary, if it is a replica.</summary>
    internal NodeId? Primary { get; private init; }

    /// <summary>Whether its options let it take over from a primary.</summary>
    internal bool MayBeElected { get; private init; }

    /// <summary>Asks a node, on its thread.</summary>
    internal static NodeView Of(HexadNode node, Node asked)
    {
        ClusterModule cluster = asked.Cluster!;
        ClusterMachine machine = cluster.Machine;
        ReplicationStatus replication = asked.Replication.Status;
        bool follows = machine.Myself.IsPrimary || (replication.PrimaryLinkUp && replication.HasData);
        follows &= asked.Durable!.Status.State is MemberState.Off or MemberState.Primary or MemberState.InSync;
        NodeId[] lost = [.. machine.Nodes.All.Where(static other => !other.IsInTouch).Select(static other => other.Id)];
        return new NodeView(node, machine.Myself.Id, machine.Myself.ServesSlots, machine.Myself.ConfigEpoch, machine.IsHealthy && follows,
            lost, OwnersOf(machine.Slots))
        {
            Primary = machine.Myself.Primary?.Id,
            MayBeElected = asked.State.Options.MayFailOver(),
        };
    }

    /// <summary>Whether all slots are served by nodes that are here, everybody knows that, and no replica is behind.</summary>
    internal static bool IsHealthy(NodeView[] views)
    {
        if (views.Length == 0) return false;
        HashSet<NodeId> here = [.. views.Select(static view => view.Id)];
        HashSet<NodeId> primaries = [.. views.Where(static view => view.ServesSlots).Select(static view => view.Id)];
        return views[0].Owners.All(range => primaries.Contains(range.Owner))
            && views.All(view => view.IsWell && !view.Lost.Any(here.Contains) && view.Owners.AsSpan().SequenceEqual(views[0].Owners));
    }

    /// <summary>A line for an error message.</summary>
    public override string ToString() =>
        $"{Node} ({Id}): {(ServesSlots ? "primary" : "replica")} of shard {Node.Shard}, {(IsWell ? "healthy" : "not healthy")}"
        + (Lost.Length == 0 ? "" : $", not in touch: {string.Join(' ', Lost)}");

    private static (int, NodeId)[] OwnersOf(SlotMap slots)
    {
        var owners = new List<(int First, NodeId Owner)>();
        for (int slot = 0; slot < SlotIndex.Count; slot++)
        {
            NodeId owner = slots.Owner(slot)?.Id ?? default;
            if (owners.Count == 0 || owners[^1].Owner != owner) owners.Add((slot, owner));
        }

        return [.. owners];
    }
}
