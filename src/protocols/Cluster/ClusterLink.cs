using System.Collections.Generic;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>One connection of the bus. Each pair of nodes has two: either opens one, and pings on its own.</summary>
public sealed class ClusterLink
{
    internal ClusterLink(long id, bool inbound, StepTime now) =>
        (Id, Inbound, CreatedAt, CreatedWall, Up) = (id, inbound, now.Monotonic, now.Wall, inbound);

    /// <summary>The name by which machine and host speak of it.</summary>
    public long Id { get; }

    /// <summary>Whether the other node opened it.</summary>
    public bool Inbound { get; }
    public UnixMs CreatedWall { get; }

    /// <summary>The node at the other end; null while an inbound link has not said who it is.</summary>
    public ClusterNode? Node { get; internal set; }

    /// <summary>
    /// Whom the last full packet named. It may have come while the two nodes were still getting to know each other, and a short packet
    /// names nobody.
    /// </summary>
    internal NodeId Named { get; set; }

    /// <summary>Bytes that wait to be sent, as the host last reported.</summary>
    public long QueuedBytes { get; set; }

    /// <summary>Whether this node has opened it, and a PONG has come on it.</summary>
    internal bool IsAnswered { get; set; }

    /// <summary>Whether the other end is one of the <see cref="OutdatedPeers"/>.</summary>
    internal bool IsOutdated { get; set; }

    /// <summary>Its least timeout, which follows the time of recent answers (<see cref="Dialer"/>).</summary>
    internal long PatienceMs { get; set; }

    /// <summary>Whether the connection stands.</summary>
    public bool Up { get; internal set; }

    /// <summary>Whether it was opened to the node's <see cref="ClusterNode.Detour"/>, not to its address.</summary>
    internal bool IsDetour { get; init; }

    /// <summary>When the oldest PING that has no answer on this link was sent; zero if all are answered.</summary>
    internal MonotonicMs PingSent { get; set; }

    /// <summary>Whether a PING, PONG or MEET has been sent on it. Before that, the other end accepts only short packets.</summary>
    internal bool HasIntroduced { get; set; }

    /// <summary>The nodes that <see cref="Introductions"/> has named on it; null for none.</summary>
    internal HashSet<NodeId>? Introduced { get; set; }

    /// <summary>The description in the last full packet that has come on it; null if the other end has no short packets.</summary>
    internal SelfDescription? HeardDescription { get; set; }

    /// <summary>Whether the other end reads short packets. Each connection has to say so: the node may have been replaced.</summary>
    internal bool ReadsShortPackets => HeardDescription is not null;

    /// <summary>Whether the other end has said on this connection that it reads signs of life.</summary>
    public bool ReadsSignsOfLife { get; internal set; }

    /// <summary>The description in the last full packet that has left on it, and its sequence number; null before the first.</summary>
    internal byte[]? SentDescription { get; set; }
    internal ulong SentDescriptionIn { get; set; }

    /// <summary>The <see cref="PacketBuilder.NewsVersion"/> of the last PING on it.</summary>
    internal long PingedVersion { get; set; }

    internal MonotonicMs CreatedAt { get; }
    internal string PeerAddress { get; init; } = "";
    internal string LocalAddress { get; init; } = "";
    internal PacketStamp LastStamp { get; set; }
}

/// <summary>All links by their number. Numbers are never used twice, so that late news of a dead link finds nothing.</summary>
internal sealed class LinkTable
{
    private readonly Dictionary<long, ClusterLink> _links = [];
    private long _last;

    /// <summary>Changes whenever a link is added or removed.</summary>
    public long Version => (_last * 2) - _links.Count;

    public ClusterLink? Find(long id) => _links.GetValueOrDefault(id);

    public ClusterLink Open(ClusterNode node, StepTime now)
    {
        Invariant.That(node.Link is null);
        var link = new ClusterLink(++_last, inbound: false, now) { Node = node, IsDetour = node.Detour is not null };
        _links.Add(link.Id, link);
        node.Link = link;
        return link;
    }

    public ClusterLink Accept(StepTime now, string peerAddress, string localAddress)
    {
        var link = new ClusterLink(++_last, inbound: true, now) { PeerAddress = peerAddress, LocalAddress = localAddress };
        _links.Add(link.Id, link);
        return link;
    }

    /// <summary>
    /// Forgets the link. When a node has none left and does not number its packets, their order starts anew: it may have
    /// started again. A Hexad node says itself when it has.
    /// </summary>
    public void Remove(ClusterLink link)
    {
        _links.Remove(link.Id);
        if (link.Node is not { } node) return;
        if (node.Link == link) node.Link = null;
        if (node.InboundLink == link) node.InboundLink = null;
        if (node.Link is not { Up: true } && node.InboundLink is null && node.LastStamp.Sequence == 0) node.LastStamp = default;
    }
}
