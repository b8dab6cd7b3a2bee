using System.Collections.Generic;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// A primary that starts again has what its file had. If it was killed, that is less than what its replicas have, and if it
/// served at once and they followed, acknowledged writes that are alive on a replica would be gone. So it hears its
/// replicas first, and hands over to the one that has most if that is more than it has itself.
///
///     start ──▶ loading, hearing the replicas, two seconds at most ──▶ nobody has more ───────────────▶ serves
///                                                                 └──▶ one has more: hands over ──▶ its replica
///                                                                                └── not done in five seconds ──▶ serves
///
/// Until then it serves nobody, and no replica gets a copy of its data. A primary that is alone in its shard has nothing to wait for.
/// Replicas that are no Hexad nodes cannot be asked to take over; they are heard and no more.
///
/// A primary that died soon after its election may have files that end before it: as a replica, it had not written them yet, or could not.
/// Its predecessor has the rest then. nodes.conf lists that node as a member of the shard, but not as a replica: a latecomer.
/// </summary>
internal sealed class Comeback(ClusterState state)
{
    private const int HearingMs = 2_000;

    private readonly List<ClusterNode> _latecomers = [];
    private MonotonicMs _since;
    private MonotonicMs _loadedAt;
    private bool _handsOver;

    /// <summary>Whether it has not been decided yet who goes on.</summary>
    public bool IsOpen { get; private set; }

    /// <summary>The node starts, with what nodes.conf says.</summary>
    public void Begin()
    {
        ClusterNode me = state.Myself;
        if (!me.ServesSlots) return;
        foreach (ClusterNode node in state.Nodes.Each)
            if (node.ShardId == me.ShardId && node.Primary != me && !node.ServesSlots) _latecomers.Add(node);
        _since = state.Now;
        IsOpen = me.ReplicaList.Count + _latecomers.Count > 0;
    }

    /// <summary>Looks whether it can be decided now.</summary>
    public void Look()
    {
        if (!IsOpen) return;
        if (!state.Myself.ServesSlots) Close();
        else if (_handsOver) CloseIfGivenUp();
        else if (!state.Replication.IsLoading)
        {
            if (_loadedAt.Value == 0) _loadedAt = state.Now;
            bool isHeard = AllHeard() || state.Now - _since >= HearingMs;
            if (isHeard && (!IsLatecomerLoading() || state.Now - _loadedAt >= HearingMs)) Decide();
        }
    }

    private bool AllHeard()
    {
        foreach (ClusterNode replica in state.Myself.ReplicaList)
            if (!replica.HadHealthyLink) return false;
        // A latecomer becomes a replica when it hears of the election.
        return _latecomers.TrueForAll(node => node.Primary == state.Myself);
    }

    private bool IsLatecomerLoading() => _latecomers.Exists(node => node.Primary == state.Myself && node.Is(HexadFlags.Empty));

    /// <summary>
    /// Whether a replica has more than this primary, however old its data is. One that has not followed this node may have a larger
    /// offset from writes that an election has dropped. A log names the history that this node wrote last, and so tells the two cases
    /// apart; a snapshot can be of any earlier history.
    /// </summary>
    private bool HasMore(ClusterNode replica)
    {
        ReplicationStatus mine = state.Replication;
        bool knowsHistory = state.Options.AppendOnly && mine.Offset.Value > 0;
        bool continuesMine = replica.Is(HexadFlags.HasFollowed) || replica.Badge?.History == PacketBuilder.HistoryOf(mine.History);
        return replica.Offset > mine.Offset && (continuesMine || !knowsHistory);
    }

    private void Decide()
    {
        if (state.ManualFailover.BestSuccessor(HasMore) is not { } better)
        {
            Close();
            return;
        }

        _handsOver = true;
        state.Notice($"Replica {ClusterState.Name(better)} has newer data (offset {better.Offset}) than this restarted primary (offset " +
            $"{state.Replication.Offset}). Handing over to it.");
        state.ManualFailover.Begin(better, handOver: true);
        state.ManualFailover.PingSuccessor();
    }

    private void CloseIfGivenUp()
    {
        if (state.ManualFailover.IsRunning) return;
        state.Log(ClusterLogLevel.Warning, $"No replica has taken over. Continuing as primary with offset {state.Replication.Offset}.");
        Close();
    }

    private void Close()
    {
        IsOpen = false;
        _latecomers.Clear();
        state.HealthDue = true;
    }
}
