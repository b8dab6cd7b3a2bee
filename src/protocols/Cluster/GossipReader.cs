using System;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// What others say about others: who does not answer, where someone lives now, who there is. And what they say about
/// themselves beyond the header: names, shard, whom they forgot.
/// </summary>
internal sealed class GossipReader(ClusterState state, FailureDetector failures, SlotClaims claims)
{
    private const int ClockSlackMs = 500;

    private const NodeFlags TakenFromGossip = NodeFlags.Primary | NodeFlags.Replica | NodeFlags.Suspected | NodeFlags.Failed |
        NodeFlags.NoFailover | NodeFlags.MigrateTo | NodeFlags.Extensions | NodeFlags.LightHeaders;

    /// <summary>The gossip of a packet; <paramref name="sender"/> may still be in its handshake.</summary>
    public void Read(ClusterNode? sender, in BusPacket packet)
    {
        for (int i = 0; i < packet.GossipCount; i++)
        {
            GossipEntry entry = packet.Gossip(i, withAddress: false);
            if (entry.Node.IsNone) continue;
            bool isHealthy = (entry.Flags & (NodeFlags.Suspected | NodeFlags.Failed)) == 0 && entry.PongReceivedSeconds > 0;
            if (isHealthy && sender is { IsMyself: false }) state.Nodes.Clocks.Hear(state, sender, entry.PongReceivedSeconds * 1000L);
            if (state.Nodes.Find(entry.Node) is { } node)
            {
                if (node.IsMyself) continue;
                ReadKnown(sender, node, entry);
                if (MayHaveMoved(node, entry)) TakeAddress(node, packet.Gossip(i));
            }
            else if (sender is not null)
            {
                Meet(packet.Gossip(i));
            }
        }
    }

    /// <summary>The extensions of a packet of a known node.</summary>
    public void ReadExtensions(ClusterNode sender, in BusPacket packet)
    {
        var said = new Announcement();
        string moves = "";
        bool hasShard = false;
        HexId shard = sender.Root.ShardId;
        foreach (Extension extension in packet.Extensions)
        {
            switch (extension.Type)
            {
                case ExtensionType.Hostname when AddressText.IsHostName(extension.Text):
                    said = said with { Hostname = extension.Text };
                    break;
                case ExtensionType.HumanName when AddressText.IsNodeName(extension.Text):
                    said = said with { HumanName = extension.Text };
                    break;
                case ExtensionType.Machine when AddressText.IsNodeName(extension.Text):
                    said = said with { Machine = extension.Text };
                    break;
                case ExtensionType.Zone when ZoneText.Decode(extension.Text) is { } zone:
                    said = said with { Zone = zone };
                    break;
                case ExtensionType.ClientAddressV4 when AddressText.IsIpV4(extension.Text):
                    said = said with { ClientAddressV4 = extension.Text };
                    break;
                case ExtensionType.ClientAddressV6 when AddressText.IsIpV6(extension.Text):
                    said = said with { ClientAddressV6 = extension.Text };
                    break;
                case ExtensionType.ClientPort:
                    said = said with { ClientPort = extension.Port };
                    break;
                case ExtensionType.ClientTlsPort:
                    said = said with { ClientTlsPort = extension.Port };
                    break;
                case ExtensionType.Voters when VoterList.Parse(extension.Text) is { } voters:
                    state.VoterChange.Heard(sender, voters);
                    break;
                case ExtensionType.CallToken when extension.Text.Length > 0:
                    sender.CallToken = extension.Text;
                    break;
                case ExtensionType.SlotMoves:
                    moves = extension.Text;
                    break;
                case ExtensionType.ShardId:
                    (shard, hasShard) = (extension.Id, true);
                    break;
                case ExtensionType.ForgottenNode:
                    Forget(new NodeId(extension.Id), extension.ForgetSeconds);
                    break;
            }
        }

        if (state.Nodes.Find(sender.Id) != sender) return;
        state.SingleShard.Heard(sender, SingleShardRules.TextIn(packet, ExtensionType.SingleShard));
        state.KeyGroups.Heard(sender, SingleShardRules.TextIn(packet, ExtensionType.KeyGroups));
        // A node that has just started sends neither its shard nor its place before it has heard that we know extensions.
        if (!hasShard) said = said with { Machine = sender.Announced.Machine, Zone = sender.Zone };
        if (sender.Announced != said)
        {
            sender.Announced = said;
            state.Save();
        }

        // A replica may not know yet which shard its primary is.
        claims.SetShard(sender, sender.IsReplica ? sender.Root.ShardId : shard);
        if (sender != state.Myself.Primary || moves == SlotMoves.Describe(state.Slots)) return;
        SlotMoves.Take(state.Slots, state.Nodes, moves);
        state.Save();
    }

    private void ReadKnown(ClusterNode? sender, ClusterNode node, in GossipEntry entry)
    {
        bool bad = (entry.Flags & (NodeFlags.Suspected | NodeFlags.Failed)) != 0;
        if (sender is not null && sender != node && (sender.IsPrimary || state.Voters.Has(sender))) Report(sender, node, bad);
        if (bad) return;

        if (node.PingSent.Value == 0 && node.Link is not { ReadsShortPackets: true } && !node.Reports.HasVoter(state))
        {
            long pongMs = entry.PongReceivedSeconds * 1000L;
            MonotonicMs pong = state.FromWallMs(pongMs);
            // Hearsay must not stretch the interval in which voters are pinged.
            bool usable = pongMs > 0 && pongMs <= state.Time.Wall.Value + ClockSlackMs && !state.Voters.PingsOften(node)
                && !state.Records.IsPartner(node);
            if (usable && pong > node.PongReceived) node.PongReceived = pong;
        }
    }

    private static bool MayHaveMoved(ClusterNode node, in GossipEntry entry) => (node.IsFailed || node.IsSuspected || !node.HasAddress)
        && (entry.Flags & (NodeFlags.Suspected | NodeFlags.Failed | NodeFlags.NoAddress)) == 0;

    private void Report(ClusterNode sender, ClusterNode node, bool bad)
    {
        if (!bad)
        {
            if (node.Reports.Remove(sender))
                state.Log(ClusterLogLevel.Verbose,
                    $"Node {ClusterState.Name(sender)} reported node {ClusterState.Name(node)} is back online.");
            return;
        }

        if (node.Reports.Add(sender, state.Now))
            state.Log(ClusterLogLevel.Verbose,
                $"Node {ClusterState.Name(sender)} reported node {ClusterState.Name(node)} as not reachable.");
        failures.Reported(node);
    }

    /// <summary>A node that we cannot reach, or whose address we do not know, lives elsewhere, says one that can reach it.</summary>
    private void TakeAddress(ClusterNode node, in GossipEntry entry)
    {
        (int port, int tlsPort) = Ports(entry.Port, entry.OtherPort);
        bool same = node.BusPort == entry.BusPort && node.Port == port && node.TlsPort == tlsPort &&
            string.Equals(node.Address, entry.Address, StringComparison.OrdinalIgnoreCase);
        // This node may have moved to where the other one lived: who has not heard of that sends us to ourselves.
        bool here = entry.Address == state.Myself.Address && entry.BusPort == state.Myself.BusPort;
        if (same || here || entry.Address.Length == 0) return;
        state.Close(node.Link);
        (node.Address, node.Port, node.TlsPort, node.BusPort) = (entry.Address, port, tlsPort, entry.BusPort);
        node.HadHealthyLink = false;
        node.Clear(NodeFlags.NoAddress);
        state.Gossip.Note(node);
        state.Save();
    }

    private void Meet(in GossipEntry entry)
    {
        if ((entry.Flags & NodeFlags.NoAddress) != 0 || state.Nodes.IsForgotten(entry.Node, state.Time.Wall)) return;
        if (entry.Address.Length == 0 || entry.BusPort == 0) return;
        (int port, int tlsPort) = Ports(entry.Port, entry.OtherPort);
        var node = new ClusterNode(entry.Node, OneRole(entry.Flags & TakenFromGossip), state.Now)
        {
            Address = entry.Address,
            Port = port,
            TlsPort = tlsPort,
            BusPort = entry.BusPort,
            ShardId = state.SeededRandom.Id(),
            DataReceived = state.Now,
        };
        if (node.IsFailed) node.FailedAt = state.Now;
        state.Nodes.Add(node);
        state.Gossip.Note(node);
        failures.Connect(node);
        state.Save();
    }

    /// <summary>Who says that it is both is taken for a primary; its next packet says what it is.</summary>
    internal static NodeFlags OneRole(NodeFlags flags) =>
        (flags & NodeFlags.Primary) != 0 ? flags & ~NodeFlags.Replica : flags;

    private void Forget(NodeId id, ulong seconds)
    {
        if (state.Nodes.Find(id) is not { IsMyself: false } node || state.Myself.Primary == node) return;
        state.Nodes.Forget(id, new UnixMs(state.Time.Wall.Value + (long)Math.Min(seconds, 3600) * 1000));
        state.RemoveNode(node);
        state.HealthDue = true;
        state.Save();
    }

    internal (int Port, int TlsPort) Ports(int first, int other) => state.Options.TlsCluster ? (other, first) : (first, other);
}
