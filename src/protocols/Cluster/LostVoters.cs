using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// The voters that an operator has given up: forgotten nodes, those that have been silent since a takeover of their shard, and spares
/// that have been silent since any takeover. Without a majority of other voters, no vote can change the list. Silence alone never
/// counts: such voters may go on behind a partition.
/// </summary>
internal sealed class LostVoters(ClusterState state)
{
    private const int SilentMs = 3_000;

    // Gossip may still introduce a voter that is unknown, but has not just been forgotten.
    private const int UnknownMs = 30_000;

    private readonly Dictionary<NodeId, MonotonicMs> _givenUpAt = [];
    private (VoterList List, MonotonicMs Since)? _blocked;

    /// <summary>An operator takes over the shard of this node.</summary>
    public void GiveUpShard(ClusterNode member)
    {
        ClusterNode primary = member.Primary ?? member;
        foreach (ClusterNode node in state.Nodes.Each)
            if (!node.IsMyself && (node == primary || node.Primary == primary || IsSpare(node))) _givenUpAt[node.Id] = state.Now;
    }

    /// <summary>An operator takes these slots from their owners.</summary>
    public void GiveUpOwners(SlotSet slots)
    {
        foreach (ClusterNode node in state.Nodes.Each)
            if (!node.IsMyself && node.Slots.Overlaps(slots.Bits)) GiveUpShard(node);
    }

    /// <summary>Whether a node has been silent since the takeover that gave it up.</summary>
    public bool Has(ClusterNode node) => _givenUpAt.TryGetValue(node.Id, out MonotonicMs at) && node.DataReceived <= at;

    /// <summary>
    /// Whether the list has no majority without the lost voters, and all others have replied since, so that none has a newer list. Asks
    /// the nodes that have not.
    /// </summary>
    public bool ConfirmLostMajority()
    {
        VoterList list = state.Voters.List;
        if (list is { Members: [], IsSettled: true } || !state.Myself.ServesSlots || state.Role.IsInDoubt || IsMajorityLeft())
        {
            _blocked = null;
            return false;
        }

        if (_blocked is not { } blocked || blocked.List != list) _blocked = blocked = (list, state.Now);
        NodeId[] listed = [.. list.Members, .. list.Former ?? []];
        return HaveOthersReplied(blocked.Since) && state.Now - blocked.Since >= (Array.Exists(listed, IsUnknown) ? UnknownMs : SilentMs);
    }

    private static bool IsSpare(ClusterNode node) => node.IsPrimary && node.Slots.Count == 0;

    private bool IsMajorityLeft()
    {
        Electorate.Tally left = state.Voters.Count();
        foreach (ClusterNode node in state.Nodes.Each)
            if (!Has(node)) left.Add(node);
        return left.IsMajority;
    }

    private bool HaveOthersReplied(MonotonicMs since)
    {
        // Nobody has confirmed that a spare is stopped. Its vote is harmless only if no replica is left that it could elect.
        bool haveReplied = true, needsMembers = false;
        foreach (ClusterNode node in state.Nodes.Each) needsMembers |= IsSpare(node) && state.Voters.Has(node) && Has(node);
        foreach (ClusterNode node in state.Nodes.Each)
        {
            if (needsMembers && !node.IsPrimary && !Has(node)) return false;
            bool isNeeded = state.Voters.Has(node) || (needsMembers && !IsSpare(node));
            if (node.IsMyself || !isNeeded || node.AnsweredPingSent >= since) continue;
            haveReplied &= Has(node);
            if (node.PingSent.Value == 0) state.Packets.SendGossip(node.Link, PacketType.Ping);
        }

        return haveReplied;
    }

    private bool IsUnknown(NodeId id) => state.Nodes.Find(id) is null && !state.Nodes.IsForgotten(id, state.Time.Wall);
}
