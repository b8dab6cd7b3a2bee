// Connections to the bus port that have not sent a packet of a known node yet. Everybody can open such connections, so their number is
// limited. A new connection always gets one: that of the connection that has been silent longest.
//
//   accepted ─▶ stranger ─┬─ packet of a known node ─▶ peer, without these limits
//                         └─ limit reached, or packet too long ─▶ closed
//
// Only a few packets of each stranger are read in each tick, so that a flood of packets does not delay clients.
//
// Connections from the addresses of known nodes, and of nodes that CLUSTER MEET has introduced, do not count towards the limit. So
// connections from elsewhere cannot keep them out.
using System.Collections.Generic;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Bus;

namespace Hexad.Clustering;

/// <summary>Limits the resources that strangers can use.</summary>
internal sealed class BusStrangers(NodeState node, ClusterModule part)
{
    // Room for MEET from a large cluster: that carries a tenth of its nodes, and every one that it suspects.
    private const int MinPacketBytes = 16 * 1024;
    private const int Places = 32;

    /// <summary>Number of packets that are read of a stranger between two ticks. A newcomer sends a few a second.</summary>
    public const int PacketsPerTick = 16;

    // A node that reconnects may still have an old connection whose end has not been noticed yet.
    private const int ReservedForNode = 2;

    private readonly List<(BusLink Link, bool HasReservedPlace)> _all = [];
    private readonly RareWarnings _warnings = new();

    /// <summary>Whether a packet of this length may be taken from a link.</summary>
    public bool MayTake(BusLink link, int packetBytes) =>
        packetBytes <= MinPacketBytes + (part.Machine.Nodes.Count * BusPacket.GossipLength) || !IsStranger(link);

    /// <summary>A new connection. If it has no reserved place and is one too many, the oldest silent one of its kind is closed.</summary>
    public void Add(BusLink link)
    {
        _all.RemoveAll(other => !IsStranger(other.Link) && !other.Link.IsPaused);
        int reserved = NodesAt(link.Address) * ReservedForNode;
        foreach ((BusLink other, bool hasReserved) in _all)
            if (hasReserved && other.Address == link.Address) reserved--;
        _all.Add((link, reserved > 0));
        if (reserved > 0) return;

        int taken = 0;
        BusLink? oldest = null;
        foreach ((BusLink other, bool hasReserved) in _all)
        {
            if (hasReserved) continue;
            taken++;
            if (other != link && (oldest is null || (oldest.HasSpoken && !other.HasSpoken))) oldest = other;
        }

        // With address translation, all nodes may connect from unknown addresses, so there must be room for all of them.
        if (taken <= Places + part.Machine.Nodes.Count) return;
        oldest!.Refuse();
        Warn($"Too many connections to the cluster bus port come from no known node. For each new one the oldest is closed. The last " +
            $"came from {link.Address}.");
    }

    /// <summary>Logs what strangers cause, once a minute at most: they must not fill the disk.</summary>
    public void Warn(string text)
    {
        if (_warnings.Take(node.Now.Monotonic, text) is { } warning) node.Host.Log(LogLevel.Warning, warning);
    }

    /// <summary>Reads on from those that have used their share.</summary>
    public void Tick()
    {
        foreach ((BusLink link, _) in _all.ToArray()) link.Resume();
    }

    /// <summary>Whether nobody knows yet which node is at the other end.</summary>
    public bool IsStranger(BusLink link) => !link.IsClosed && part.Machine.FindLink(link.Id) is { Node: null };

    private int NodesAt(string address)
    {
        int count = 0;
        foreach (ClusterNode known in part.Machine.Nodes.All)
            if (!known.IsMyself && known.Address == address) count++;
        return count;
    }
}
