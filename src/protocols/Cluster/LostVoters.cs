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

    private readonly Dictionary<NodeId, (MonotonicMs At, bool IsSpare)> _givenUp = [];
    private (VoterList List, MonotonicMs Since)? _blocked;

    /// <summary>An operator takes over the shard of this node.</summary>
    public void GiveUpShard(ClusterNode member)
    {
        ClusterNode primary = member.Primary ?? member;
        foreach (ClusterNode node in state.Nodes.Each)
        {
            bool isMember = node == primary || node.Primary == primary;
            // A primary that has been taken over looks like a spare, and stays a lost member.
            if (node.IsMyself || !(isMember || (IsSpare(node) && !Has(node)))) continue;
            _givenUp[node.Id] = (state.Now, IsSpare: !isMember);
        }
    }

    /// <summary>An operator takes these slots from their owners.</summary>
    public void GiveUpOwners(SlotSet slots)
    {
        foreach (ClusterNode node in state.Nodes.Each)
            if (!node.IsMyself && node.Slots.Overlaps(slots.Bits)) GiveUpShard(node);
    }

    /// <summary>Whether a node has been silent since the takeover that gave it up.</summary>
    public bool Has(ClusterNode node) => _givenUp.TryGetValue(node.Id, out var loss) && node.DataReceived <= loss.At;

    /// <summary>
    /// Whether the list has no majority without the lost voters, and all others have replied since, so that none has a newer list. Asks
    /// the nodes that have not.
    /// </summary>
    public bool ConfirmLostMajority()
    {
        VoterList list = state.Voters.List;
        // Nobody has confirmed that a spare is stopped. Its vote is harmless only if no replica is left that it could elect.
        bool losesSpares = !IsReplicaLeft();
        if (list is { Members: [], IsSettled: true } || !state.Myself.ServesSlots || state.Role.IsInDoubt || IsMajorityLeft(losesSpares))
        {
            _blocked = null;
            return false;
        }

        if (_blocked is not { } blocked || blocked.List != list) _blocked = blocked = (list, state.Now);
        NodeId[] listed = [.. list.Members, .. list.Former ?? []];
        return HaveOthersReplied(blocked.Since, losesSpares)
            && state.Now - blocked.Since >= (Array.Exists(listed, IsUnknown) ? UnknownMs : SilentMs);
    }

    private static bool IsSpare(ClusterNode node) => node.IsPrimary && node.Slots.Count == 0;

    private bool IsLost(ClusterNode node, bool losesSpares) => Has(node) && (losesSpares || !_givenUp[node.Id].IsSpare);

    private bool IsReplicaLeft()
    {
        foreach (ClusterNode node in state.Nodes.Each)
            if (!node.IsPrimary && !Has(node)) return true;
        return false;
    }

    private bool IsMajorityLeft(bool losesSpares)
    {
        Electorate.Tally left = state.Voters.Count();
        foreach (ClusterNode node in state.Nodes.Each)
            if (!IsLost(node, losesSpares)) left.Add(node);
        return left.IsMajority;
    }

    private bool HaveOthersReplied(MonotonicMs since, bool losesSpares)
    {
        bool haveReplied = true;
        foreach (ClusterNode node in state.Nodes.Each)
        {
            if (node.IsMyself || !state.Voters.Has(node) || node.AnsweredPingSent >= since) continue;
            haveReplied &= IsLost(node, losesSpares);
            if (node.PingSent.Value == 0) state.Packets.SendGossip(node.Link, PacketType.Ping);
        }

        return haveReplied;
    }

    private bool IsUnknown(NodeId id) => state.Nodes.Find(id) is null && !state.Nodes.IsForgotten(id, state.Time.Wall);
}
