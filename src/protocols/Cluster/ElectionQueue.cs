using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// Orders the elections of shards that have lost their primaries together. A voter votes once in an epoch, and only in the newest, so
/// requests that leave at the same time take votes from each other. They leave in the order of the primaries' ids instead: a replica asks
/// when it has seen the requests before its own, which have reached the voters by then. It does not wait for their results.
///
///     shard 1   ask in 8 ──▶ votes ──▶ won
///     shard 2        └─▶ ask in 9 ──▶ votes ──▶ won
///     shard 3                 └─▶ ask in 10 ──▶ votes ──▶ won
///
/// A shard that does not use its turn within 100 ms is passed over, so no shard depends on another. Safety does not rest on this order.
/// </summary>
internal sealed class ElectionQueue(ClusterState state)
{
    private const int TurnMs = 100;
    private const int MostDoublings = 3;
    private const int RecentMs = 500;

    private readonly HashSet<ClusterNode> _passed = [];
    private ClusterNode? _first;
    private MonotonicMs _firstSince;
    private MonotonicMs _joinedAt;
    private ulong _lostEpoch;
    private long _turnMs;

    /// <summary>
    /// This replica wants to ask. Requests up to <paramref name="lostEpoch"/>, in which it has failed, may have failed with it. Turns grow
    /// with the attempts, since a slow disk holds requests back for longer.
    /// </summary>
    public void Join(int attempts, ulong lostEpoch)
    {
        (_first, _joinedAt, _lostEpoch) = (null, state.Now, lostEpoch);
        _turnMs = TurnMs << Math.Min(attempts, MostDoublings);
        _passed.Clear();
    }

    /// <summary>Whether this replica may ask now.</summary>
    public bool IsMyTurn()
    {
        while (First() is { } first)
        {
            if (first != _first) (_first, _firstSince) = (first, state.Now);
            if (state.Now - _firstSince < _turnMs) return false;
            _passed.Add(first);
        }

        return true;
    }

    private ClusterNode? First()
    {
        ClusterNode mine = state.Myself.Primary!, first = mine;
        foreach (ClusterNode node in state.Nodes.Each)
            if (IsLost(node) && node.Id.CompareTo(first.Id) < 0 && IsWaiting(node)) first = node;
        return first == mine ? null : first;
    }

    // Refused connections reveal a killed process before FAIL arrives.
    private static bool IsLost(ClusterNode node) => (node.IsFailed || node.IsSuspected || node.Refuses) && node.ServesSlots;

    private bool IsWaiting(ClusterNode primary)
    {
        bool hasAsked = primary.LastRequest.Epoch > _lostEpoch && _joinedAt - primary.LastRequest.At < RecentMs;
        return !hasAsked && !_passed.Contains(primary) && primary.ReplicaList.Exists(static replica =>
            replica is { Link.Up: true, IsFailed: false, IsSuspected: false } && replica.Is(HexadFlags.IsEligible));
    }
}
