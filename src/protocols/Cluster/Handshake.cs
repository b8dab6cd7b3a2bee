using System.Net;
using Hexad.Core;
using Hexad.Options;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// How two nodes get to know each other. Whoever is told to meet an address makes up an id, connects and sends MEET;
/// whoever gets MEET from a stranger does the same with PING. The answer carries the true id, and the strangers are
/// nodes of one cluster from then on. A PING introduces only a node that a durable shard expects (<see cref="Introductions"/>).
/// </summary>
internal sealed class Handshake(ClusterState state, FailureDetector failures, GossipReader gossip)
{
    private bool _isOwnAddressSure;

    /// <summary>CLUSTER MEET. False if the address is none; a handshake that is going on already is no error.</summary>
    public bool Start(string address, long port, long busPort)
    {
        if (!IPAddress.TryParse(address, out IPAddress? parsed) || !IsFullAddress(address)) return false;
        if (port is <= 0 or > 65535 || busPort is <= 0 or > 65535) return false;
        string normal = parsed.ToString();
        if (state.Nodes.HandshakeWith(normal, (int)port, (int)busPort, state.Options.TlsCluster) is not null) return true;
        Add(normal, (int)port, 0, (int)busPort, NodeFlags.Handshake | NodeFlags.Meet);
        return true;
    }

    /// <summary>MEET from a stranger, or PING from one that is expected.</summary>
    public void Met(ClusterLink link, in BusPacket packet)
    {
        string address = packet.Address.Length > 0 ? packet.Address : link.PeerAddress;
        if (address.Length == 0 || packet.BusPort == 0 || IsForeign(packet, address, packet.Port)) return;
        if (state.Nodes.HandshakeWith(address, packet.Port, packet.BusPort, state.Options.TlsCluster) is null)
        {
            Add(address, packet.Port, packet.OtherPort, packet.BusPort, NodeFlags.Handshake);
            state.Save();
        }

        gossip.Read(null, packet);
    }

    /// <summary>
    /// nodes.conf may name the address that this node had before it was started anew: the one that it is bound to counts.
    /// </summary>
    public void CheckOwnAddress()
    {
        string bound = state.Options.SourceAddress;
        if (state.Myself.Address.Length == 0 || bound.Length == 0) return;
        SetOwnAddress(bound);
        _isOwnAddressSure = true;
    }

    /// <summary>
    /// This node learns its own address from where others reach it: when it has none, when it is met, and once after a start,
    /// since it may have moved. The first known node decides then. Loopback does not replace an address that others can use.
    /// </summary>
    public void LearnOwnAddress(ClusterLink link, bool met)
    {
        ClusterNode me = state.Myself;
        if (!link.Inbound || !string.IsNullOrEmpty(state.Options.ClusterAnnounceIp) || link.LocalAddress.Length == 0) return;
        bool mayHaveMoved = !_isOwnAddressSure && link.Node is not null && (!IsLoopback(link.LocalAddress) || IsLoopback(me.Address));
        if (!met && !mayHaveMoved && me.Address.Length > 0) return;
        _isOwnAddressSure = true;
        SetOwnAddress(link.LocalAddress);
    }

    /// <summary>
    /// The answer of a node in handshake, on the link that we opened. False if the node is gone afterwards: it was one
    /// that we know already.
    /// </summary>
    public bool Answered(ClusterLink link, ClusterNode? known, in BusPacket packet)
    {
        ClusterNode node = link.Node!;
        if (known is not null || packet.Sender.IsNone || state.Nodes.Find(packet.Sender) is not null)
        {
            if (known is not null) UpdateAddress(known, link, packet);
            state.RemoveNode(node);
            return false;
        }

        if (IsForeign(packet, node.Address, node.Port))
        {
            state.RemoveNode(node);
            return false;
        }

        // It takes the groups when the answer to its own packet arrives. The next connection asks again.
        if (state.KeyGroups.MayAdopt(packet))
        {
            state.Close(link);
            failures.ConnectLater(node, link);
            return false;
        }

        if (FindRobbed(packet) is { } robbed)
        {
            state.Log(
                ClusterLogLevel.Warning,
                $"Node {packet.Sender} at {node.Address}:{node.Port} may not join: it claims slots of {ClusterState.Name(robbed)} and " +
                    $"would take them, and the keys in them would be deleted. " +
                "Make it give them up first, with CLUSTER RESET.");
            state.RemoveNode(node);
            return false;
        }

        state.Nodes.Rename(node, packet.Sender);
        node.Clear(NodeFlags.Handshake | NodeFlags.Meet);
        node.Set(GossipReader.OneRole(packet.Flags & (NodeFlags.Primary | NodeFlags.Replica)));
        node.DataReceived = state.Now;
        state.Gossip.Note(node);
        state.Log(ClusterLogLevel.Debug, $"Handshake with node {node.Id} completed.");
        state.Save();
        return true;
    }

    /// <summary>
    /// The node at the end of our link is not the one that lived there. If it is one of ours that we have lost, this is where it lives now.
    /// The other one's address is unknown; if it has a host name, that may lead to it. A single shard keeps the address while a new node
    /// has it (<see cref="Rejoin"/>).
    /// </summary>
    public void WrongNode(ClusterLink link, in BusPacket packet)
    {
        ClusterNode node = link.Node!;
        if (!link.IsDetour && state.Nodes.Find(packet.Sender) is { IsMyself: false, Link: not { Up: true } } found)
            UpdateAddress(found, link, packet);
        state.Close(link);
        // Who is not where it was is suspected like any node that does not answer, so that its replica can replace it.
        if (node.PingSent.Value == 0) node.PingSent = state.Now;
        bool mayBeFound = (node.Hostname.Length > 0 || link.IsDetour) && !state.Rejoin.IsHeir(node, packet);
        if (state.Rejoin.AnsweredFor(node, packet) || mayBeFound)
        {
            failures.ConnectLater(node, link);
            return;
        }

        node.Set(NodeFlags.NoAddress);
        node.FormerAddress = node.Address;
        (node.Address, node.Port, node.TlsPort, node.BusPort) = ("", 0, 0, 0);
        state.Save();
    }

    /// <summary>A known node speaks from another address than the one that we have.</summary>
    public void UpdateAddress(ClusterNode node, ClusterLink link, in BusPacket packet)
    {
        if (link == node.Link || !state.Rules.FollowsAddresses) return;
        string address = packet.Address.Length > 0 ? packet.Address : link.PeerAddress;
        if (address.Length == 0) address = link.Node?.Address ?? "";
        (int port, int tlsPort) = gossip.Ports(packet.Port, packet.OtherPort);
        if (address.Length == 0 || packet.BusPort == 0) return;
        if (node.Address == address && node.Port == port && node.TlsPort == tlsPort && node.BusPort == packet.BusPort) return;

        string before = ClusterState.Name(node);
        (node.Address, node.Port, node.TlsPort, node.BusPort) = (address, port, tlsPort, packet.BusPort);
        node.HadHealthyLink = false;
        state.Close(node.Link);
        node.Clear(NodeFlags.NoAddress);
        node.NextConnectAt = default;
        state.Gossip.Note(node);
        state.Notice($"Address updated for node {before}, now {address}:{node.ClusterPort(state.Options.TlsCluster)}", EventKind.Change);
        state.HealthDue = true;
        state.Save();
    }

    /// <summary>
    /// The first living primary that would lose slots to a stranger, or to the stranger's primary; null if there is none. As
    /// soon as the stranger is known, its greater epoch decides, here and on every node that hears of it by gossip.
    /// </summary>
    private ClusterNode? FindRobbed(in BusPacket packet)
    {
        NodeId claimant = packet.ClaimsPrimary ? packet.Sender : packet.Primary;
        for (int slot = 0; slot < SlotIndex.Count; slot++)
        {
            if (!SlotSet.Has(packet.Slots, slot) || state.Slots.IsUnclaimed(slot)) continue;
            ClusterNode owner = state.Slots.Owner(slot)!;

            // Of two equal epochs one is raised later, which may be the stranger's.
            if (owner.Id != claimant && owner.ConfigEpoch <= packet.ConfigEpoch && !owner.IsFailed && !owner.IsSuspected) return owner;
        }

        return null;
    }

    private void SetOwnAddress(string address)
    {
        if (state.Myself.Address == address) return;
        state.Myself.Address = address;
        state.Notice($"IP address for this node updated to {address}");
        state.Save();
    }

    private static bool IsLoopback(string address) => IPAddress.TryParse(address, out IPAddress? parsed) && IPAddress.IsLoopback(parsed);

    private void Add(string address, int port, int otherPort, int busPort, NodeFlags flags)
    {
        (int plain, int tls) = gossip.Ports(port, otherPort);
        var node = new ClusterNode(new NodeId(state.SeededRandom.Id()), flags, state.Now)
        {
            Address = address,
            Port = plain,
            TlsPort = tls,
            BusPort = busPort,
            ShardId = state.SeededRandom.Id(),
        };
        state.Nodes.Add(node);
        failures.Connect(node);
    }

    /// <summary>"127.1" and "1" parse as addresses too, but inet_pton takes only four parts, and so does Redis.</summary>
    private static bool IsFullAddress(string text) => text.Contains(':') || text.Split('.').Length == 4;

    private bool IsForeign(in BusPacket packet, string address, int port)
    {
        string? reason = state.SingleShard.WhyForeign(packet)
            ?? (state.KeyGroups.MayAdopt(packet) ? null : state.KeyGroups.WhyForeign(packet));
        if (reason is null) return false;
        state.Log(ClusterLogLevel.Warning, $"Node {packet.Sender} at {address}:{port} may not join: {reason}.");
        return true;
    }
}
