using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// How a replica becomes the primary.
///
///     idle ── primary failed ──▶ comparing ── all siblings answered, or 100 ms ──▶ waiting for its rank
///                                                                                        │ rank 0: at once
///      won ◀── majority ── asking ◀──────────────────────────────────────────────────────┘
///                            │  ▲
///                            └──┘ 500 ms without a majority: a new epoch
///
/// The rank is how many siblings have more of the data. Shards that have failed together take turns (<see cref="ElectionQueue"/>), and a
/// request that has met another is repeated sooner. A manual failover goes straight to asking. Safety does not rest
/// on any of the delays: a voter votes once an epoch, and its vote leaves only when that is on disk.
/// </summary>
internal sealed class Election(ClusterState state, SlotClaims claims, Ballot ballot)
{
    private const int CompareMs = 100;
    private const int RankDelayMs = 500;
    private const int RetryMs = 500;
    private const int RetryJitterMs = 100;
    private const int RelogMs = 10_000;
    private const int DeferMs = 3_000;
    private const int LateVotesMs = 20;
    private const int MostEarlyRetries = 8;

    private enum Phase
    {
        Idle,
        Comparing,
        Waiting,
        Asking,
    }

    private readonly HashSet<NodeId> _votes = [];
    private readonly ElectionQueue _queue = new(state);
    private Phase _phase;
    private MonotonicMs _since;
    private MonotonicMs _eligibleAt;
    private int _rank;
    private int _attempts;
    private long _retryAfterMs;
    private ulong _epoch;
    private string _lastReason = "";
    private MonotonicMs _lastReasonAt;

    /// <summary>How many elections this node began: for counters of the simulator.</summary>
    public long Started { get; private set; }

    /// <summary>Whether one is going on.</summary>
    public bool IsRunning => _phase != Phase.Idle;

    /// <summary>Whether this replica's data would let it stand if its primary failed now.</summary>
    public static bool IsEligible(ClusterState state)
    {
        if (!state.Options.MayFailOver() || state.Stopping || !state.Myself.IsReplica || state.Role.IsBound) return false;
        return HasFitData(state);
    }

    /// <summary>Whether this replica has its primary's data, and that is recent enough.</summary>
    public static bool HasFitData(ClusterState state) => DataIsFresh(state) && !IsTooEmpty(state);

    /// <summary>Looks where the election stands and goes on if it can.</summary>
    public void Step()
    {
        state.ElectionDue = false;
        if (!IsNeeded(out bool manual))
        {
            Stop();
            return;
        }

        if (!manual && !IsFit()) return;
        switch (_phase)
        {
            case Phase.Idle when manual:
                Ask(force: true);
                break;
            case Phase.Idle:
                Compare();
                break;
            case Phase.Comparing when manual || state.Now - _since >= CompareMs || AllSiblingsAnswered():
                Rank(manual);
                break;
            case Phase.Waiting:
                Wait(manual);
                break;
            case Phase.Asking:
                Count(manual);
                break;
        }
    }

    /// <summary>A vote came. It counts once a voter, for the epoch that we asked with, from nodes that may vote.</summary>
    public void Voted(ClusterNode voter, ulong epoch)
    {
        if (_phase != Phase.Asking || epoch != _epoch) return;
        _votes.Add(voter.Id);
        state.ElectionDue = true;
    }

    /// <summary>
    /// A voter cannot vote in the epoch of the request. The answers of the others have had as long to come: when that time has passed once
    /// more without a majority, a new epoch is tried.
    /// </summary>
    public void CameTooLate(ClusterNode voter, ulong epoch)
    {
        if (_phase != Phase.Asking || epoch < _epoch || _attempts > MostEarlyRetries || _votes.Contains(voter.Id)) return;
        _retryAfterMs = Math.Min(_retryAfterMs, (state.Now - _since) * 2 + LateVotesMs);
    }

    /// <summary>Another replica asks for votes.</summary>
    public void Requested(ClusterNode candidate, ulong epoch)
    {
        if (candidate.Primary is { } primary && epoch > primary.LastRequest.Epoch) primary.LastRequest = (epoch, state.Now);
        Defer(candidate);
        state.ElectionDue |= _phase == Phase.Waiting;
    }

    /// <summary>
    /// A replica asks for votes. If it is a sibling that comes before this node, it gets the time to win: requests of this node would only
    /// take votes from it. But not for ever, since it may not reach enough voters.
    /// </summary>
    private void Defer(ClusterNode candidate)
    {
        if (_phase is not (Phase.Waiting or Phase.Asking) || state.ManualFailover.IsRunning) return;
        if (state.Myself.Primary is not { IsFailed: true } primary || candidate.Primary != primary) return;
        if (state.Now - primary.FailedAt > DeferMs || !ComesBefore(candidate)) return;
        (_phase, _eligibleAt) = (Phase.Waiting, state.Now + RetryMs + RetryJitterMs);
    }

    /// <summary>Takes the primary's place: after an election, or because the operator says so.</summary>
    public void ReplacePrimary()
    {
        ClusterNode me = state.Myself;
        Invariant.That(me is { IsReplica: true, Primary: not null });
        ClusterNode old = me.Primary;
        claims.MakePrimary(me);
        int taken = 0;
        for (int slot = 0; slot < SlotIndex.Count; slot++)
        {
            if (state.Slots.Owner(slot) != old) continue;
            taken++;
            state.Slots.Release(slot);
            state.Slots.Assign(slot, me);
        }

        state.Report(new Takeover(taken, old.Id, ClusterState.Label(old), SilentMs(old)));
        state.Slots.Reroute();
        state.ManualFailover.Reset();
        Stop();
        state.HealthDue = true;
        state.Save(sync: true);
        state.Packets.BroadcastPong();
    }

    /// <summary>
    /// How long a primary has been gone. If its process ended, its connections were closed at once, long before a packet was missed.
    /// </summary>
    private long? SilentMs(ClusterNode primary)
    {
        if (!primary.IsFailed && !primary.IsSuspected) return null;
        MonotonicMs lost = primary.LinkLostAt.Value > 0 ? primary.LinkLostAt : primary.DataReceived;
        return state.Now - lost;
    }

    /// <summary>Forgets everything about the election that was going on.</summary>
    public void Stop()
    {
        _phase = Phase.Idle;
        _attempts = 0;
        state.CountsVotesUntil = default;
        _votes.Clear();
    }

    private bool IsNeeded(out bool manual)
    {
        manual = state.ManualFailover is { IsRunning: true, CanStart: true };
        return state.Myself is { IsReplica: true, Primary: { } primary }
            && primary.Slots.Count > 0
            && !state.Role.IsBound && state.Refusals.WhyNoElection(primary) is null
            && (primary.IsFailed || manual)
            && (state.Options.MayFailOver() || manual);
    }

    private bool IsFit()
    {
        string? reason = null;
        if (!DataIsFresh(state))
        {
            reason = "Disconnected from master for longer than allowed. " +
                "Please check the 'cluster-replica-validity-factor' configuration option.";
        }
        else if (IsTooEmpty(state))
        {
            reason = "This replica has never received the data of its primary.";
        }
        else if (state.Stopping)
        {
            reason = "This node is shutting down.";
        }

        if (reason is null) return true;
        Explain(reason);
        return false;
    }

    /// <summary>
    /// As Redis: the data may be as old as a ping period and the node timeout times the validity factor. Data from files is too old.
    /// </summary>
    private static bool DataIsFresh(ClusterState state)
    {
        int factor = state.Options.ClusterReplicaValidityFactor;
        if (factor == 0) return true;
        if (state.Replication.HasData && !state.HasBeenCurrent) return false;
        // A busy primary acknowledges nothing, so this replica has missed nothing in that time.
        long age = state.Replication.DataAgeMs - (state.Myself.Primary?.BusyMs ?? 0);
        if (age > state.NodeTimeoutMs) age -= state.NodeTimeoutMs;
        return age <= state.Options.ReplPingPeriodSeconds * 1000L + state.NodeTimeoutMs * factor;
    }

    /// <summary>
    /// A replica that never had data would make the shard's data vanish, unless there was none: and only the primary itself
    /// can have said that. If it said so after it was taken for failed, it is back, and nothing is won by replacing it.
    /// </summary>
    private static bool IsTooEmpty(ClusterState state)
    {
        if (state.Replication.HasData) return false;
        if (state.Myself.Primary is not { } primary) return false;
        bool primaryWasEmpty = primary.OffsetReceived.Value != 0 && primary.Offset.Value == 0
            && (primary.Badge is null || primary.Is(HexadFlags.Empty));
        return !primaryWasEmpty || IsBack(state, primary);
    }

    private static bool IsBack(ClusterState state, ClusterNode primary)
        => primary.IsFailed && primary.OffsetReceived > primary.FailedAt && state.Now - primary.OffsetReceived <= state.NodeTimeoutMs;

    private void Compare()
    {
        _phase = Phase.Comparing;
        _since = state.Now;
        Started++;
        state.Packets.BroadcastPong();
        foreach (ClusterNode sibling in state.Myself.Primary!.ReplicaList)
        {
            if (!sibling.IsMyself) state.Packets.SendGossip(sibling.Link, PacketType.Ping);
        }

        if (AllSiblingsAnswered()) Rank(manual: false);
    }

    private bool AllSiblingsAnswered()
    {
        foreach (ClusterNode sibling in state.Myself.Primary!.ReplicaList)
        {
            if (sibling.IsMyself || sibling.IsFailed || sibling.IsSuspected || sibling.Link is not { Up: true }) continue;
            if (sibling.OffsetReceived < _since) return false;
        }

        return true;
    }

    private void Rank(bool manual)
    {
        _rank = manual ? 0 : MyRank();
        _eligibleAt = state.Now + _rank * RankDelayMs;
        _phase = Phase.Waiting;
        _queue.Join(_attempts, lostEpoch: _attempts > 0 ? _epoch : 0);
        state.Notice($"Start of election delayed for {_rank * RankDelayMs} milliseconds (rank #{_rank}, offset " +
            $"{state.Replication.Offset}).");
        Wait(manual);
    }

    private void Wait(bool manual)
    {
        int rank = manual ? 0 : MyRank();
        if (rank > _rank)
        {
            _eligibleAt += (rank - _rank) * RankDelayMs;
            state.Notice($"Replica rank updated to #{rank}, added {(rank - _rank) * RankDelayMs} milliseconds of delay.");
            _rank = rank;
        }

        if (manual || (state.Now >= _eligibleAt && _queue.IsMyTurn())) Ask(force: manual);
        else Explain("Waiting the delay before I can start a new failover.", isExpected: true);
    }

    /// <summary>The number of eligible siblings that are preferred, have more, or have the same and the smaller id.</summary>
    private int MyRank()
    {
        int rank = 0;
        foreach (ClusterNode sibling in state.Myself.Primary!.ReplicaList) rank += !sibling.IsMyself && ComesBefore(sibling) ? 1 : 0;
        return rank;
    }

    private bool ComesBefore(ClusterNode sibling)
    {
        if (sibling.IsFailed || sibling.IsSuspected || (sibling.Flags & NodeFlags.NoFailover) != 0) return false;
        if (sibling.Badge is not null && !sibling.Is(HexadFlags.IsEligible)) return false;
        if (sibling.ComparePriority(state.Myself) is not 0 and int preference) return preference < 0;
        int order = state.Rules.CompareData(sibling.Offset, state.Replication.Offset);
        return order > 0 || (order == 0 && sibling.Badge is not null && sibling.Id.CompareTo(state.Myself.Id) < 0);
    }

    private void Ask(bool force)
    {
        state.CurrentEpoch = state.Rules.NextEpoch(state.CurrentEpoch);
        _epoch = state.CurrentEpoch;
        List<ClusterNode> silent = _attempts > 0 ? SilentVoters() : [];
        _votes.Clear();
        _phase = Phase.Asking;
        _since = state.Now;
        state.CountsVotesUntil = state.Now + Succession.LongestRequestMs(state);
        _attempts++;
        _retryAfterMs = RetryDelayMs();
        if (_attempts > 1 || force) Started++;
        if (ballot.IsForMyself(force)) _votes.Add(state.Myself.Id);
        state.Notice($"Starting a failover election for epoch {_epoch}.");
        state.Save(sync: true);
        state.HealthDue = true;
        state.Packets.BroadcastVoteRequest(force, silent);
    }

    /// <summary>
    /// Who may vote, lives as far as we know, and did not: perhaps our link to it is dead and it does not get what we ask.
    /// </summary>
    private List<ClusterNode> SilentVoters()
    {
        var silent = new List<ClusterNode>();
        foreach (ClusterNode node in state.Nodes.Each)
        {
            if (state.Voters.Has(node) && !node.IsMyself && !node.IsFailed && !_votes.Contains(node.Id)) silent.Add(node);
        }

        return silent;
    }

    private void Count(bool manual)
    {
        Electorate.Tally tally = state.Voters.Count(_votes);
        if (tally.IsMajority && state.Now < state.CountsVotesUntil)
        {
            Win();
            return;
        }

        if (state.Now - _since < _retryAfterMs) return;
        Explain("Waiting for votes, but majority still not reached.", isExpected: true);
        state.Notice($"Needed quorum: {tally.Needed}. Number of votes received so far: {_votes.Count}");
        Rank(manual);
    }

    /// <summary>Half a second at first, so that a lost request costs little; later as long as Redis waits.</summary>
    private long RetryDelayMs()
    {
        long ceilingMs = Math.Max(4_000, state.NodeTimeoutMs * 4);
        long delayMs = _attempts <= 4 ? RetryMs : Math.Min(ceilingMs, (long)RetryMs << Math.Min(10, _attempts - 4));
        return delayMs + state.SeededRandom.Below(RetryJitterMs);
    }

    private void Win()
    {
        state.Notice("Failover election won: I'm the new master.");
        if (state.Myself.ConfigEpoch < _epoch)
        {
            state.Myself.ConfigEpoch = state.ElectedEpoch = _epoch;
            state.Notice($"configEpoch set to {_epoch} after successful failover");
        }

        ReplacePrimary();
    }

    private void Explain(string reason, bool isExpected = false)
    {
        if (reason == _lastReason && state.Now - _lastReasonAt < RelogMs) return;
        bool early = state.Myself.Primary is { IsFailed: true } primary
            && state.Now - primary.FailedAt < state.NodeTimeoutMs + 5_000;
        _lastReason = reason;
        if (early && isExpected) return;
        _lastReasonAt = state.Now;
        bool isPlanned = isExpected && state.ManualFailover.IsRunning;
        state.Notice($"Currently unable to failover: {reason}", isPlanned ? EventKind.Detail : EventKind.Trouble);
    }
}
