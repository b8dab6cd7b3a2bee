using System.Collections.Generic;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// A primary that starts again has what its file had. If it was killed, that is less than what its replicas have, and if it
/// served at once and they followed, acknowledged writes that are alive on a replica would be gone. So it hears its
/// replicas first, and hands over to the one that has most if that is more than it has itself.
///
///     start ──▶ loading, hearing the replicas for two seconds ──▶ nobody has more ─────────────────▶ serves
///                                                            └──▶ one has more: hands over ──▶ its replica
///                                                                   └── no majority in 30 seconds, or not done in five ──▶ serves
///
/// Until then it serves nobody, and no replica gets a copy of its data. A primary that is alone in its shard has nothing to wait for.
/// Replicas that are no Hexad nodes cannot be asked to take over; they are heard and no more. If it has nothing, and only a replica with
/// <c>replica-priority 0</c> has the data, it waits for an operator, also while that replica is down, and after a hand-over has failed.
///
/// A primary that died soon after its election may have files that end before it: as a replica, it had not written them yet, or could not.
/// Its predecessor has the rest then, and nodes.conf does not list that node as a replica yet. So all members of the shard are heard.
/// </summary>
internal sealed class Comeback(ClusterState state)
{
    private const int HearingMs = 2_000;
    private const int TurnMs = 30_000;

    private readonly List<ClusterNode> _members = [];

    // The replicas that this primary has begun to wait for, and that may still have the data.
    private readonly List<ClusterNode> _keepers = [];
    private MonotonicMs _since;
    private MonotonicMs _loadedAt;
    private bool _handsOver;

    // The history that this node has loaded, or has followed as a replica.
    private ReplicationId _inherited;

    /// <summary>Whether it has not been decided yet who goes on.</summary>
    public bool IsOpen => _members.Count > 0;

    /// <summary>Why only an operator can decide it; null otherwise.</summary>
    public string? WhyHeldBack { get; private set; }

    /// <summary>The node starts, with what nodes.conf says.</summary>
    public void Begin()
    {
        ClusterNode me = state.Myself;
        _since = state.Now;
        if (!me.ServesSlots) return;
        foreach (ClusterNode node in state.Nodes.Each)
            if (node.Primary == me || (node.ShardId == me.ShardId && !node.ServesSlots)) _members.Add(node);
    }

    /// <summary>Looks whether it can be decided now.</summary>
    public void Look()
    {
        if (!IsOpen) NoteHistory();
        else if (!state.Myself.ServesSlots || state.Role.IsMember) Close();
        else if (_handsOver) CloseIfGivenUp();
        else if (!state.Replication.IsLoading)
        {
            if (_loadedAt.Value == 0) (_loadedAt, _inherited) = (state.Now, state.Replication.History);
            if (!_members.Exists(IsAwaited)) Decide();
        }
    }

    // For the next start: a snapshot can be older than the history that the replicas have followed.
    private void NoteHistory()
    {
        if (state.Replication.IsLoading) return;
        if (state.Myself.IsReplica) _inherited = state.Replication.History;
        ReplicationId own = state.Myself.ServesSlots && state.Replication.History != _inherited ? state.Replication.History : default;
        if (own == state.OwnHistory) return;
        state.OwnHistory = own;
        state.Save(isUrgent: true);
    }

    // The predecessor becomes a replica when it hears of the election.
    private bool IsAwaited(ClusterNode member) => member.HadHealthyLink && member.Primary == state.Myself
        ? member.Is(HexadFlags.Loading) && state.Now - _loadedAt < HearingMs
        : state.Now - _since < HearingMs;

    private void Decide()
    {
        ManualFailover failover = state.ManualFailover;
        ClusterNode? better = failover.BestSuccessor(IsContinuation);
        bool hasNothing = state.Replication.Offset.Value == 0 && state.Neighbours.HasNoKeys;
        if (hasNothing) better ??= failover.BestSuccessor(static _ => true);
        bool hasMore = better is not null && (better.Offset > state.Replication.Offset || _keepers.Contains(better));
        _keepers.RemoveAll(HasNoDataForMe);
        if (hasNothing && !hasMore) _keepers.AddRange(_members.FindAll(IsNewKeeper));
        ExplainWait();
        if (!hasMore && _keepers.Count > 0) return;
        // However old the data of a replica is: what counts is that this primary has less.
        if (better is null || !hasMore)
        {
            Close();
            return;
        }

        if (!IsMyTurn() && state.Now - _loadedAt < TurnMs) return;
        if (!ReachesMajority())
        {
            GiveUp();
            return;
        }

        _handsOver = true;
        state.Notice($"Replica {ClusterState.Name(better)} has newer data (offset {better.Offset}) than this restarted primary (offset " +
            $"{state.Replication.Offset}). Handing over to it.");
        failover.Begin(better, handOver: true);
        failover.PingSuccessor();
    }

    private bool IsNewKeeper(ClusterNode member) => member is { Services.Priority: 0, Offset.Value: > 0 } && IsReached(member)
        && !HasNoDataForMe(member) && !_keepers.Contains(member);

    // A replica that starts calls itself empty until it has loaded its files.
    private bool HasNoDataForMe(ClusterNode member) => member.Primary != state.Myself || state.Nodes.Find(member.Id) != member
        || (member.Is(HexadFlags.Empty) && !member.Is(HexadFlags.Loading));

    private void ExplainWait()
    {
        string? reason = _keepers.Count == 0 ? null
            : $"This primary has restarted without data. Only {ClusterState.Name(_keepers[0])} has it, and had replica-priority 0. Send " +
                "that replica CLUSTER FAILOVER FORCE, or raise its priority: either keeps the data. If it is lost for good, send this " +
                "primary CLUSTER FORGET with its id";
        if (reason is not null && reason != WhyHeldBack) state.Log(ClusterLogLevel.Warning, reason + ".");
        WhyHeldBack = reason;
    }

    /// <summary>
    /// Whether the offset of a replica can be compared with ours. Otherwise its data may be that of another shard, or consist of writes
    /// that an election or an earlier restart has dropped.
    /// </summary>
    private bool IsContinuation(ClusterNode replica) => IsIn(_inherited, replica) || IsIn(state.OwnHistory, replica);

    private static bool IsIn(ReplicationId history, ClusterNode node) =>
        !history.IsNone && node.Badge?.History == PacketBuilder.HistoryOf(history);

    /// <summary>A primary that has voted for its successor votes for no other. So those that start together go by their ids.</summary>
    private bool IsMyTurn()
    {
        foreach (ClusterNode node in state.Nodes.Each)
            if (IsReached(node) && node.Is(HexadFlags.ComingBack) && node.Id.CompareTo(state.Myself.Id) < 0) return false;
        return ReachesMajority();
    }

    private bool ReachesMajority()
    {
        Electorate.Tally reached = state.Voters.Count();
        foreach (ClusterNode node in state.Nodes.Each)
            if (node.IsMyself || IsReached(node)) reached.Add(node);
        return reached.IsMajority;
    }

    private static bool IsReached(ClusterNode node) => node is { HadHealthyLink: true, IsFailed: false, IsSuspected: false };

    private void CloseIfGivenUp()
    {
        if (!state.ManualFailover.IsRunning) GiveUp();
    }

    private void GiveUp()
    {
        _handsOver = false;
        if (_keepers.Count > 0) return;
        state.Log(ClusterLogLevel.Warning,
            $"A replica has newer data, but has not taken over. Continuing as primary with offset {state.Replication.Offset}.");
        Close();
    }

    private void Close()
    {
        _members.Clear();
        _keepers.Clear();
        WhyHeldBack = null;
        state.HealthDue = true;
    }
}
