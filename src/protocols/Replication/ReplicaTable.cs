using System;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Replication;

/// <summary>The replicas of this node, in the order in which they connected.</summary>
public sealed class ReplicaTable
{
    private readonly List<Replica> _all = [];

    /// <summary>The replicas.</summary>
    public IReadOnlyList<Replica> All => _all;

    /// <summary>The number of replicas.</summary>
    public int Count => _all.Count;

    /// <summary>Adds a replica.</summary>
    public void Add(Replica replica)
    {
        Invariant.That(!_all.Contains(replica));
        _all.Add(replica);
    }

    /// <summary>Removes a replica; false if it is not in the table.</summary>
    public bool Remove(Replica replica) => _all.Remove(replica);

    /// <summary>Whether a replica waits for a snapshot.</summary>
    public bool AnyWaits()
    {
        foreach (Replica replica in _all)
            if (replica.Stage == ReplicaStage.WaitingForSnapshot) return true;
        return false;
    }

    /// <summary>The lowest offset that a replica still needs; <paramref name="end"/> if none needs an earlier one.</summary>
    public ReplicationOffset SlowestReader(ReplicationOffset end)
    {
        foreach (Replica replica in _all)
            if (replica.NeedsStream && replica.KeepFrom < end) end = replica.KeepFrom;
        return end;
    }

    /// <summary>
    /// The number of replicas that are online and have acknowledged within <paramref name="maxLagSeconds"/> (min-replicas-max-lag).
    /// </summary>
    public int CountGood(MonotonicMs now, int maxLagSeconds)
    {
        int good = 0;
        foreach (Replica replica in _all)
            if (replica.IsOnline && replica.LagSeconds(now) <= maxLagSeconds) good++;
        return good;
    }

    /// <summary>Number of replicas that have acknowledged this offset (WAIT).</summary>
    public int CountAcknowledged(ReplicationOffset offset, bool synced = false)
    {
        int count = 0;
        foreach (Replica replica in _all)
        {
            if (replica is not { Stage: ReplicaStage.Online, HasAcknowledged: true }) continue;
            if ((synced ? replica.Synced : replica.Acknowledged) >= offset) count++;
        }

        return count;
    }

    /// <summary>
    /// Whether a snapshot for the waiting replicas should start now: when enough of them wait, when one has waited for the whole delay, or
    /// when all expected replicas are connected. So a single replica does not wait for others that may never connect, unless the options
    /// say how many to wait for.
    /// </summary>
    /// <param name="now">The time.</param>
    /// <param name="expected">The expected number of replicas, including the connected ones.</param>
    /// <param name="delaySeconds">The option <c>repl-diskless-sync-delay</c>.</param>
    /// <param name="enough">The option <c>repl-diskless-sync-max-replicas</c>; 0: no limit.</param>
    public bool ShouldStartSnapshot(MonotonicMs now, int expected, int delaySeconds, int enough)
    {
        int waiting = 0;
        long maxMs = 0;
        foreach (Replica replica in _all)
        {
            if (replica.Stage != ReplicaStage.WaitingForSnapshot) continue;
            waiting++;
            maxMs = Math.Max(maxMs, now - replica.WaitingSince);
        }

        if (waiting == 0) return false;
        bool isComplete = _all.Count >= expected && (enough == 0 || expected > 0);
        return isComplete || (enough > 0 && waiting >= enough) || maxMs >= delaySeconds * 1000L;
    }
}
