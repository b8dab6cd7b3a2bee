using System;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>The way in for packets: finds the sender of each, and passes it to the parts that it concerns.</summary>
internal sealed class Inbox(
    ClusterState state, SlotClaims claims, FailureDetector failures, GossipReader gossip, Handshake handshake, Election election,
    Ballot ballot)
{
    private const ulong MaxEpoch = 1UL << 62;

    /// <summary>The node from which a message about a record has come; null if it is not to be delivered.</summary>
    public ClusterNode? RecordSender(ClusterLink link, in BusPacket packet)
    {
        // The first PING on this link may still wait for the sender's disk.
        if (link.Node is null && packet.RecordSender != state.Myself.Id) link.Named = packet.RecordSender;
        return FindSender(link, packet) is { } sender && state.Records.Accepts(sender, packet) ? sender : null;
    }

    /// <summary>Any other packet.</summary>
    public void Handle(ClusterLink link, in BusPacket packet)
    {
        // An epoch near the end of its range is a lie, and believing it would leave no room for the next one.
        if (!packet.IsLight && Math.Max(packet.CurrentEpoch, packet.ConfigEpoch) > MaxEpoch) return;
        if (!packet.IsLight && packet.Sender == state.Myself.Id)
        {
            HandleOwn(link, packet);
            return;
        }

        ClusterNode? sender = FindSender(link, packet);
        if (link.Inbound && sender is not null && !packet.IsLight && packet.Sender != sender.Id)
        {
            // The node at the other end was reset and has a new id: it has to introduce itself again.
            state.Close(link);
            return;
        }

        if (sender is { InHandshake: false } && state.SingleShard.IsOfAnotherShard(packet)) return;
        // Another node that answers at its address is no sign of its life.
        if (sender is not null && (packet.IsLight || packet.Sender == sender.Id)) failures.Heard(sender);
        if (sender is { InHandshake: false } && !packet.IsLight)
        {
            TakeHeader(sender, packet);
            failures.ReplicaReported(sender);
        }

        HandleByType(link, sender, packet);
    }

    private void HandleByType(ClusterLink link, ClusterNode? sender, in BusPacket packet)
    {
        switch (packet.Type)
        {
            case PacketType.Ping or PacketType.Meet:
                HandlePing(link, sender, packet);
                break;
            case PacketType.Pong:
                HandleGossip(link, sender, packet);
                if (sender is not null && ((packet.Badge?.HexadFlags ?? 0) & HexadFlags.EpochTaken) != 0)
                    election.CameTooLate(sender, packet.CurrentEpoch);
                break;
            case PacketType.Fail when sender is not null:
                if (state.Nodes.Find(packet.FailedNode) is { } failed)
                    failures.FailReported(failed, sender, ((packet.Badge?.HexadFlags ?? 0) & HexadFlags.FastFailure) != 0);
                break;
            case PacketType.Publish or PacketType.PublishShard when sender is not null:
                state.Effects.Publish(packet.Channel, packet.Message, packet.Type == PacketType.PublishShard);
                break;
            case PacketType.VoteRequest when sender is not null:
                election.Requested(sender, packet.CurrentEpoch);
                ballot.Asked(sender, packet);
                break;
            case PacketType.Vote when sender is not null:
                election.Voted(sender, packet.CurrentEpoch);
                state.Transfer.Voted(sender, packet.CurrentEpoch);
                state.VoterChange.Voted(sender, packet.CurrentEpoch);
                break;
            case PacketType.ManualFailoverStart when sender is not null && sender.Primary == state.Myself && !state.Role.IsBound:
                state.ManualFailover.Begin(sender, handOver: false);
                state.ManualFailover.PingSuccessor();
                break;
            case PacketType.Update when sender is not null && ((packet.Badge?.HexadFlags ?? 0) & HexadFlags.SlotRequest) != 0:
                state.Transfer.Asked(sender, packet);
                break;
            case PacketType.Update when sender is not null && ((packet.Badge?.HexadFlags ?? 0) & HexadFlags.VoterRequest) != 0:
                state.VoterChange.Asked(sender, packet);
                break;
            case PacketType.Update when sender is not null && packet.UpdateNode == state.Myself.Id:
                state.Transfer.Noted(sender, packet);
                break;
            case PacketType.Update when sender is not null:
                claims.Updated(packet);
                break;
        }
    }

    /// <summary>This node was told to meet itself: it answers, and then sees that the answer is its own.</summary>
    private void HandleOwn(ClusterLink link, in BusPacket packet)
    {
        if (packet.Type is PacketType.Ping or PacketType.Meet) state.Packets.SendGossip(link, PacketType.Pong);
        else if (link.Node is { InHandshake: true } node) state.RemoveNode(node);
        else if (link is { Inbound: false, Node: not null }) handshake.WrongNode(link, packet);
    }

    /// <summary>Whom a packet comes from: whoever the link belongs to, else whoever it names, if we know that one.</summary>
    private ClusterNode? FindSender(ClusterLink link, in BusPacket packet)
    {
        if (link.Node is { InHandshake: false } owner) return owner;
        if (!packet.IsLight) link.Named = packet.Sender;
        ClusterNode? named = state.Nodes.Find(link.Named);
        if (named is null || named.InHandshake || !link.Inbound) return named;
        if (named.InboundLink is { } older) state.Close(older);
        named.InboundLink = link;
        link.Node = named;
        return named;
    }

    /// <summary>What every packet of a known node says: epochs, offset, standing.</summary>
    private void TakeHeader(ClusterNode sender, in BusPacket packet)
    {
        if (packet.Sender != sender.Id) return;
        state.CurrentEpoch = Math.Max(state.CurrentEpoch, Math.Max(packet.CurrentEpoch, packet.ConfigEpoch));
        if (packet.ConfigEpoch > sender.ConfigEpoch)
        {
            sender.ConfigEpoch = packet.ConfigEpoch;
            state.Save(sync: true);
        }

        if (IsOvertaken(sender, packet)) return;
        sender.Offset = packet.Offset;
        sender.OffsetReceived = state.Now;
        sender.ReportsClusterDown = packet.ClusterDown;
        if (packet.Badge is { } badge) state.TakeStatus(sender, badge);
        if ((packet.MessageFlags & MessageFlags.ExtensionData) != 0) sender.Set(NodeFlags.Extensions);
    }

    /// <summary>
    /// What a node had, and what it wanted, is told by its newest words only: these may have been overtaken on the other link, and who has
    /// just started remembers none but the config epoch. That orders only claims to slots: a replica announces the epoch of its primary,
    /// and returns to its own when it is reset.
    /// </summary>
    private static bool IsOvertaken(ClusterNode sender, in BusPacket packet) =>
        (packet.Badge is not null && PacketStamp.Of(packet).IsOlderThan(sender.LastStamp))
        || (packet.ClaimsPrimary && packet.ConfigEpoch < sender.ConfigEpoch
            && (sender.Slots.Count > 0 || packet.Slots.ContainsAnyExcept((byte)0)));

    private void LookAtHandOver(ClusterNode sender, in BusPacket packet)
    {
        if (state.Role.IsBound) return;
        if (state.Myself.Primary != sender || (packet.MessageFlags & MessageFlags.Paused) == 0 || IsOvertaken(sender, packet)) return;
        bool takeOver = packet.Badge is { } badge && (badge.HexadFlags & HexadFlags.TakeOver) != 0;
        state.ManualFailover.PausedAt(sender, packet.Offset, takeOver);
    }

    private void HandlePing(ClusterLink link, ClusterNode? sender, in BusPacket packet)
    {
        bool meet = packet.Type == PacketType.Meet;
        handshake.LearnOwnAddress(link, meet);
        if (sender is null && (meet || state.Introductions.Expects(packet.Sender))) handshake.Met(link, packet);
        else if (sender is null) state.Rejoin.Pinged(link, packet, handshake);
        state.Packets.SendGossip(link, PacketType.Pong);
        HandleGossip(link, sender, packet);
    }

    private void HandleGossip(ClusterLink link, ClusterNode? sender, in BusPacket packet)
    {
        if (!link.Inbound && link.Node is { } node)
        {
            if (node.InHandshake)
            {
                if (!handshake.Answered(link, sender, packet)) return;
                sender = node;
                TakeHeader(node, packet);
            }
            else if (node.Id != packet.Sender)
            {
                handshake.WrongNode(link, packet);
                return;
            }
        }

        if (sender is not null) TakeFlags(sender, packet.Flags);
        if (sender is { InHandshake: false } && packet.Type == PacketType.Ping) handshake.UpdateAddress(sender, link, packet);
        if (!link.Inbound && link.Node is { } answering && packet.Type == PacketType.Pong) failures.Answered(answering, link, packet);
        if (sender is null) return;
        LookAtHandOver(sender, packet);
        claims.Heard(sender, link, packet);
        gossip.Read(sender, packet);
        gossip.ReadExtensions(sender, packet);
    }

    private static void TakeFlags(ClusterNode sender, NodeFlags flags)
    {
        const NodeFlags own = NodeFlags.NoFailover | NodeFlags.LightHeaders;
        sender.Clear(own);
        sender.Set(flags & own);
    }
}
