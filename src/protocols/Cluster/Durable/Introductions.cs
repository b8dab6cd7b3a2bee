using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Cluster;

/// <summary>
/// Lets the nodes of one record meet. Regular gossip takes a second or more for that, and replicas that do not know each other when their
/// primary dies could never elect.
///
///     the primary ── PONG with gossip about the record's other nodes, and then the record ──▶ each of its nodes
///     a node that has missed that PONG ◀── PING of a stranger that its record names: it begins a handshake
///
/// Nobody sends MEET, which would bring a node back that an operator has reset or forgotten.
/// </summary>
internal sealed class Introductions(ClusterState state)
{
    /// <summary>Those of the others that a node has not heard of on the present link to it. A broken link may have lost a packet.</summary>
    public List<ClusterNode> NewsFor(NodeId receiver, IEnumerable<NodeId> others)
    {
        if (state.Nodes.Find(receiver) is not { KnowsRecords: true, Link: { Up: true } link }) return [];
        return [.. others.Where(id => id != receiver && link.Introduced?.Contains(id) != true).Select(id => state.Nodes.Find(id))
            .OfType<ClusterNode>().Where(static node => node is { IsMyself: false, HasAddress: true })];
    }

    public void Send(NodeId receiver, List<ClusterNode> news)
    {
        if (state.Nodes.Find(receiver)?.Link is not { Up: true } link) return;
        (link.Introduced ??= []).UnionWith(news.Select(static node => node.Id));
        state.Packets.SendIntroduction(link, news);
    }

    /// <summary>Whether the PING of an unknown node counts as a MEET.</summary>
    public bool Expects(NodeId stranger) =>
        state.Shards?.Record?.Nodes.Contains(stranger) == true && !state.Nodes.IsForgotten(stranger, state.Time.Wall);
}
