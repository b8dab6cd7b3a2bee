using System;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// How a node votes. The rules that make it safe: one vote an epoch, never for an epoch that is not the
/// newest, and the vote leaves only when that is on disk; a primary that may have been replaced is no voter
/// (<see cref="WhyNotThisMajority"/>); and a candidate that does not know who votes is refused. The rest is to let the right one win
/// quickly.
/// </summary>
internal sealed class Ballot(ClusterState state)
{
    private const int SiblingHeardMs = 1_000;
    private const int RightReplicaMs = 2_000;

    /// <summary>How many votes were given.</summary>
    public long Given { get; private set; }

    /// <summary>A replica asks for a vote.</summary>
    public void Asked(ClusterNode candidate, in BusPacket request)
    {
        if (!state.Voters.Has(state.Myself) || IsAnswered(candidate, request)) return;
        bool force = (request.MessageFlags & MessageFlags.ForceVote) != 0;
        string? refusal = WhyNotNow(request) ?? WhyNotThisOne(candidate, force)
            ?? WhyNotItsVoters(candidate) ?? WhyNotThisMajority(candidate)
            ?? WhyNotTheseSlots(request) ?? state.Pledges.WhyNot(candidate.Primary!, request.Slots);
        if (refusal is not null)
        {
            state.Log(ClusterLogLevel.Warning, $"Failover auth denied to {ClusterState.Name(candidate)}: {refusal}", EventKind.Change);
            if (candidate.Link is { ReadsShortPackets: true } && WhyNotNow(request) is not null && WhyNotThisOne(candidate, force) is null)
                state.Packets.SendGossip(candidate.Link, PacketType.Pong, HexadFlags.EpochTaken);
            return;
        }

        ClusterNode primary = candidate.Primary!;
        bool again = primary.VotedFor == candidate.Id && state.Now - primary.VotedAt <= state.NodeTimeoutMs * 2;
        Vote(candidate);
        state.Packets.SendVote(candidate, again);
        state.Notice($"Failover auth granted to {ClusterState.Name(candidate)} for epoch {state.CurrentEpoch}");
    }

    /// <summary>This replica asks for votes in a new epoch: if it is a voter, and would vote for itself as for another, it does.</summary>
    public bool IsForMyself(bool force)
    {
        ClusterNode me = state.Myself;
        ClusterNode primary = me.Primary!;
        if (!state.Voters.Has(me) || WhyNotThisOne(me, force) is not null || state.Pledges.WhyNot(primary, primary.Slots.Bits) is not null)
            return false;
        Vote(me);
        return true;
    }

    private void Vote(ClusterNode candidate)
    {
        ClusterNode primary = candidate.Primary!;
        state.LastVoteEpoch = state.CurrentEpoch;
        (primary.VotedAt, primary.VotedFor) = (state.Now, candidate.Id);
        Given++;
        state.Save(sync: true);
    }

    /// <summary>The same request, which came on the other link too.</summary>
    private bool IsAnswered(ClusterNode candidate, in BusPacket request) =>
        request.CurrentEpoch == state.LastVoteEpoch && candidate.Primary is { } primary && primary.VotedFor == candidate.Id
            && primary.VotedAt.Value != 0;

    /// <summary>Why this node cannot vote in the epoch of a request, whoever asks.</summary>
    public string? WhyNotNow(in BusPacket request)
    {
        if (request.CurrentEpoch < state.CurrentEpoch)
            return $"reqEpoch ({request.CurrentEpoch}) < curEpoch({state.CurrentEpoch})";
        return state.LastVoteEpoch == state.CurrentEpoch ? $"already voted for epoch {state.CurrentEpoch}" : null;
    }

    /// <summary>Why the votes that a candidate counts could be those of the wrong nodes.</summary>
    public string? WhyNotItsVoters(ClusterNode candidate) =>
        candidate.VotersVersion < state.Voters.List.Version ? "its list of voters is not the newest" : null;

    private string? WhyNotThisOne(ClusterNode candidate, bool force)
    {
        if (candidate.IsPrimary) return "it is a master node";
        if (candidate.Primary is not { } primary) return "I don't know its master";
        if (!candidate.IsMyself && !candidate.KnowsRecords && state.DurableSlots.IsDurable(primary)) return "its shard is durable";
        if (!force && !Succession.HasLost(state, primary)) return "its master is up";
        return WhyNotAgain(candidate, primary) ?? (force ? null : WhyAnotherIsBetter(candidate, primary));
    }

    /// <summary>
    /// Redis votes once in two node timeouts about a failed primary. Here the same candidate may ask again at once, with
    /// a new epoch (its first request may have failed to reach the others), and another one after a second.
    /// </summary>
    private string? WhyNotAgain(ClusterNode candidate, ClusterNode primary)
    {
        if (primary.VotedAt.Value == 0 || primary.VotedFor == candidate.Id) return null;
        long wait = Math.Min(Succession.RequestMs, state.NodeTimeoutMs * 2) - (state.Now - primary.VotedAt);
        return wait > 0 ? $"can't vote about this master before {wait} milliseconds" : null;
    }

    /// <summary>
    /// Who voted for a primary's successor and was then cut off does not know whether it has won: if it has, that primary is one voter
    /// too many, and two majorities could elect in the same epoch. If it is this node itself, it votes for nobody else. If it is another,
    /// this node votes only where a majority can be had without it.
    /// </summary>
    public string? WhyNotThisMajority(ClusterNode candidate)
    {
        if (state.Voters.List.FollowsSlots && state.Role.IsInDoubt) return "my durable shard may have another primary";
        if (MayBeReplaced(state.Myself, candidate)) return "I voted to replace myself, and the result of that election is not known yet";
        Electorate.Tally certain = state.Voters.Count();
        ClusterNode? doubtful = null;
        foreach (ClusterNode voter in state.Nodes.All)
        {
            if (!state.Voters.Has(voter) || voter.IsFailed || voter.IsSuspected) continue;
            if (MayBeReplaced(voter, candidate)) doubtful = voter;
            else certain.Add(voter);
        }

        if (doubtful is null || certain.IsMajority) return null;
        return $"I voted to replace {ClusterState.Name(doubtful)}, the result of that election is not known yet, and there is no " +
            $"majority without that node";
    }

    private bool MayBeReplaced(ClusterNode voter, ClusterNode candidate) =>
        voter.VotedFor != candidate.Id && state.Voters.IsInDoubt(voter);

    /// <summary>
    /// The right replica wins: one that is known to have less than a living sibling of the same history is refused, for
    /// two seconds a failure at most, so that a wrong belief about the sibling cannot leave the shard without a primary.
    /// </summary>
    private string? WhyAnotherIsBetter(ClusterNode candidate, ClusterNode primary)
    {
        if (candidate.Badge is not { } badge) return null;
        if (primary.IsFailed && state.Now - primary.FailedAt > RightReplicaMs) return null;
        foreach (ClusterNode sibling in primary.ReplicaList)
        {
            if (candidate.ComparePriority(sibling) < 0) continue;
            if (sibling.IsMyself && sibling != candidate && Election.IsEligible(state)
                && PacketBuilder.HistoryOf(state.Replication.History) == badge.History
                && state.Rules.CompareData(state.Replication.Offset, candidate.Offset) > 0)
                return $"its offset {candidate.Offset} is behind mine, {state.Replication.Offset}";
            if (sibling == candidate || sibling.IsFailed || sibling.IsSuspected || !sibling.Is(HexadFlags.IsEligible)) continue;
            if (sibling.Badge?.History != badge.History || state.Now - sibling.BadgeReceived > SiblingHeardMs) continue;
            if (state.Rules.CompareData(sibling.Offset, candidate.Offset) > 0)
                return $"its offset {candidate.Offset} is behind its sibling {sibling.Id} at {sibling.Offset}";
        }

        return null;
    }

    private string? WhyNotTheseSlots(in BusPacket request)
    {
        ReadOnlySpan<byte> slots = request.Slots;
        // The candidate may have been away since before its shard was switched on.
        if (state.DurableSlots.HasAny(slots)) return "its slots belong to a durable shard";
        for (int slot = SlotSet.Next(slots, 0, present: true); slot < SlotIndex.Count; slot = SlotSet.Next(slots, slot + 1, present: true))
        {
            if (state.Slots.IsUnclaimed(slot)) continue;
            ulong epoch = state.Slots.Owner(slot)!.ConfigEpoch;
            if (epoch > request.ConfigEpoch) return $"slot {slot} epoch ({epoch}) > reqEpoch ({request.ConfigEpoch})";
        }

        return null;
    }
}
