using System;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// What this node does not know about its own votes. A node that voted for a primary's successor and was then cut off cannot tell whether
/// the successor has won. If it has, that primary is one voter too many: with its vote a stale minority would look like a majority. So a
/// primary that may have been replaced counts in no majority, neither in an election (<see cref="Ballot"/>) nor for the right to serve
/// (<see cref="Lease"/>).
/// </summary>
internal static class Succession
{
    /// <summary>How long a vote is taken to count, unless its candidate says that it still does. After that, another one may ask.</summary>
    public const int RequestMs = 1_000;

    /// <summary>How long a candidate counts the votes for a request at most: slow disks and networks need time.</summary>
    public static long LongestRequestMs(ClusterState state) => Math.Max(RequestMs, state.NodeTimeoutMs * 2);

    /// <summary>
    /// Whether this node itself has lost a failed primary. FAIL messages are not enough: a process that was paused reads old ones, and asks
    /// for votes. While the answers of this node extend the primary's <see cref="Lease"/>, it does not vote to replace it; a majority that
    /// has heard nothing for a node timeout can elect without it. If the primary refuses connections, nobody waits.
    /// </summary>
    public static bool HasLost(ClusterState state, ClusterNode primary)
    {
        if (!primary.IsFailed && !primary.IsSuspected) return false;
        return state.SilenceMs(primary) > state.NodeTimeoutMs || (primary.FailedFast && primary.LinkLostAt.Value != 0);
    }

    /// <summary>
    /// Whether this node voted for a successor of that voter, and has not heard since then that the successor is still a replica.
    /// </summary>
    public static bool MayBeReplaced(ClusterState state, ClusterNode voter)
    {
        if (voter.VotedAt.Value == 0 || state.Nodes.Find(voter.VotedFor) is not { IsReplica: true } successor) return false;
        // A replica knows about its own election: it goes on while the primary is taken for failed, or an operator wants it.
        if (successor.IsMyself) return successor.Primary == voter && (voter.IsFailed || state.ManualFailover.IsRunning);
        long countsMs = successor.Is(HexadFlags.CountsVotes) ? LongestRequestMs(state) : RequestMs;
        return successor.OffsetReceived - voter.VotedAt <= countsMs && !OthersWouldKnow(state, voter.VotedAt);
    }

    // When no request is valid any more, a winner has told the other voters.
    private static bool OthersWouldKnow(ClusterState state, MonotonicMs votedAt)
    {
        MonotonicMs over = votedAt + LongestRequestMs(state);
        foreach (ClusterNode node in state.Nodes.Each)
            if (state.Voters.Has(node) && !node.IsMyself && node.OffsetReceived <= over) return false;
        return true;
    }
}
