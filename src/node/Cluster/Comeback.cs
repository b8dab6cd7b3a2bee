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
///                                                                   └── a majority has not agreed in five seconds ──▶ serves
///
/// Until then it serves nobody, and no replica gets a copy of its data. A primary that is alone in its shard has nothing to wait for.
/// Replicas that are no Hexad nodes cannot be asked to take over; they are heard and no more.
///
/// A primary that died soon after its election may have files that end before it: as a replica, it had not written them yet, or could not.
/// Its predecessor has the rest then, and nodes.conf does not list that node as a replica yet. So all members of the shard are heard.
/// </summary>
internal sealed class Comeback(ClusterState state)
{
    private const int HearingMs = 2_000;

    private readonly List<ClusterNode> _members = [];
    private MonotonicMs _since;
    private MonotonicMs _loadedAt;
    private bool _handsOver;
    private bool _lackedMajority;

    /// <summary>Whether it has not been decided yet who goes on.</summary>
    public bool IsOpen => _members.Count > 0;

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
        if (!IsOpen) return;
        if (!state.Myself.ServesSlots) Close();
        else if (_handsOver) WatchHandOver();
        else if (!state.Replication.IsLoading)
        {
            if (_loadedAt.Value == 0) _loadedAt = state.Now;
            if (!_members.Exists(IsAwaited)) Decide();
        }
    }

    // The predecessor becomes a replica when it hears of the election.
    private bool IsAwaited(ClusterNode member) => member.HadHealthyLink && member.Primary == state.Myself
        ? member.Is(HexadFlags.Loading) && state.Now - _loadedAt < HearingMs
        : state.Now - _since < HearingMs;

    private void Decide()
    {
        ManualFailover failover = state.ManualFailover;
        ClusterNode? better = failover.BestSuccessor(IsContinuation);
        if (state.Replication.Offset.Value == 0 && state.Neighbours.HasNoKeys) better ??= failover.BestSuccessor(static _ => true);
        // However old the data of a replica is: what counts is that this primary has less.
        if (better is null || better.Offset <= state.Replication.Offset)
        {
            Close();
            return;
        }

        (_handsOver, _lackedMajority) = (true, false);
        state.Notice($"Replica {ClusterState.Name(better)} has newer data (offset {better.Offset}) than this restarted primary (offset " +
            $"{state.Replication.Offset}). Handing over to it.");
        failover.Begin(better, handOver: true);
        failover.PingSuccessor();
    }

    /// <summary>
    /// Whether the offset of a replica can be compared with ours. Otherwise its data may be that of another shard, or consist of writes
    /// that an election has dropped.
    /// </summary>
    private bool IsContinuation(ClusterNode replica) =>
        replica.Is(HexadFlags.HasFollowed) || replica.Badge?.History == PacketBuilder.HistoryOf(state.Replication.History);

    private void WatchHandOver()
    {
        _lackedMajority |= !ReachesMajority();
        if (state.ManualFailover.IsRunning) return;
        // Without a majority it could not serve either: giving up would only overwrite the replica.
        if (_lackedMajority)
        {
            Decide();
            return;
        }

        state.Log(ClusterLogLevel.Warning, $"No replica has taken over. Continuing as primary with offset {state.Replication.Offset}.");
        Close();
    }

    private bool ReachesMajority()
    {
        Electorate.Tally reached = state.Voters.Count();
        foreach (ClusterNode node in state.Nodes.Each)
            if (node.IsMyself || node is { HadHealthyLink: true, IsFailed: false, IsSuspected: false }) reached.Add(node);
        return reached.IsMajority;
    }

    private void Close()
    {
        _members.Clear();
        state.HealthDue = true;
    }
}
