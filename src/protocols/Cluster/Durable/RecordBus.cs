using System;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// Carries the messages about records of durable shards, between nodes that announce <see cref="HexadFlags.KnowsRecords"/>.
///
/// They are light packets: without epochs or slots they reveal nothing of nodes.conf, and need not wait for it in the
/// <see cref="Outbox"/>. Each names its sender and its receiver, since an address can lead to another node than expected. They are no sign
/// of life for the <see cref="FailureDetector"/>: a node whose disk holds back its PONGs is still replaced as a primary of the other kind.
/// </summary>
internal sealed class RecordBus(ClusterState state)
{
    private const int PartnerMs = 30_000;
    private const int LinkTimeoutMs = 4_000;
    private const int PingMs = 1_000;

    private long _formVersion;

    /// <summary>Whether nodes.conf has the form that older releases refuse.</summary>
    public bool HoldsRecords { get; private set; }

    /// <summary>Whether a link or a role has changed since the shard's rules were last notified.</summary>
    public bool HavePeersChanged { get; set; }

    /// <summary>Changes the form of nodes.conf. Later messages wait for the file.</summary>
    public void SetHoldsRecords(bool holds)
    {
        if (holds == HoldsRecords) return;
        (HoldsRecords, _formVersion) = (holds, state.Outbox.Version + 1);
        state.Save(sync: true);
    }

    /// <summary>nodes.conf was loaded in that form.</summary>
    public void Loaded() => HoldsRecords = true;

    public void Send(ClusterNode node, ReadOnlySpan<byte> message)
    {
        node.RecordTrafficAt = state.Now;
        ClusterLink? link = node.Link is { Up: true } ? node.Link : node.InboundLink;
        if (link is null || !node.KnowsRecords) return;
        byte[] packet = PacketWriter.Record(state.Myself.Id, node.Id, message);
        if (state.Outbox.SavedVersion < _formVersion) state.Outbox.Send(link, PacketType.Module, packet);
        else state.Outbox.SendAtOnce(link, PacketType.Module, packet);
    }

    /// <summary>Whether a message that has come from this node is to be delivered.</summary>
    public bool Accepts(ClusterNode sender, in BusPacket packet)
    {
        if (sender.IsMyself || sender.InHandshake || packet.RecordSender != sender.Id || packet.RecordReceiver != state.Myself.Id)
            return false;
        sender.RecordTrafficAt = state.Now;
        SetRefuses(sender, false);
        return true;
    }

    /// <summary>Notes whether the last connection to a node was refused.</summary>
    public void SetRefuses(ClusterNode node, bool refuses)
    {
        HavePeersChanged |= node.Refuses != refuses;
        node.Refuses = refuses;
    }

    /// <summary>What stands in for the node timeout in the care of links: a durable shard must not wait that long for a new one.</summary>
    public long LinkTimeoutMsOf(ClusterNode node) => IsPartner(node) ? Math.Min(state.NodeTimeoutMs, LinkTimeoutMs) : state.NodeTimeoutMs;

    /// <summary>The longest time between two PINGs to a node.</summary>
    public long PingMsOf(ClusterNode node) => IsPartner(node) ? Math.Min(state.NodeTimeoutMs / 2, PingMs) : state.NodeTimeoutMs / 2;

    /// <summary>Whether messages about records have recently gone to a node or come from it.</summary>
    public bool IsPartner(ClusterNode node) => node.RecordTrafficAt.Value != 0 && state.Now - node.RecordTrafficAt < PartnerMs;
}
