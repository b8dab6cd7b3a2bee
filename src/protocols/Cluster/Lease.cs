using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Cluster;

/// <summary>
/// How long a primary may go on serving without an answer. It can be replaced only when a majority of the primaries with slots
/// has heard nothing from it for a node timeout. Who answered a PING heard it after it was sent, so until a node timeout after that
/// nobody has taken this node's place, even if it is cut off or paused right after:
///
///     PING sent ─────── this node serves, for a node timeout ───────▶│
///         └─▶ heard ─────── not suspected, for a node timeout ───────────▶│ suspected, elected, replaced
///              └─▶ PONG
///
/// Acknowledged writes are then lost only as with a crash: those that the replica had not received yet.
/// Fast suspicion does not wait for the timeout; it rests on the replicas' word that this process is gone.
/// </summary>
internal sealed class Lease(ClusterState state)
{
    /// <summary>The end of a lease that does not end.</summary>
    public static readonly MonotonicMs Never = new(long.MaxValue);

    private readonly List<(MonotonicMs At, ClusterNode Voter)> _answered = [];

    /// <summary>Until when this node may serve: never ends for a replica, and for the only primary with slots.</summary>
    public MonotonicMs End { get; private set; }

    /// <summary>Whether this node may serve now.</summary>
    public bool Holds => state.Now < End;

    /// <summary>Whether it had a lease and it has ended; none has been granted yet to a primary that has just started.</summary>
    public bool HasLapsed => End.Value != 0 && !Holds;

    /// <summary>Whether less than half of it is left.</summary>
    public bool IsRunningOut => End != Never && End - state.Now < state.NodeTimeoutMs / 2;

    /// <summary>This node gets its first slots, from voters that heard it at this time or later.</summary>
    public void Begin(MonotonicMs heardAt)
    {
        if (End == Never) End = heardAt + state.NodeTimeoutMs;
    }

    /// <summary>A voter has answered, or who votes has changed. What a majority has granted stays granted.</summary>
    public void Renew()
    {
        if (!state.Myself.ServesSlots || state.Voters.IsAlone || !state.Rules.NeedsLease || state.Role.IsMember)
        {
            End = Never;
            return;
        }

        // Its first slots, or the first other primary: from now on it has to be answered.
        if (End == Never) End = state.Now + state.NodeTimeoutMs;
        MonotonicMs answered = NewestOfMajority();
        if (answered.Value != 0 && answered + state.NodeTimeoutMs > End) End = answered + state.NodeTimeoutMs;
    }

    /// <summary>When the newest PINGs were sent that a majority has answered, this node included; zero if they extend nothing.</summary>
    private MonotonicMs NewestOfMajority()
    {
        _answered.Clear();
        Electorate.Tally later = state.Voters.Count();
        foreach (ClusterNode node in state.Nodes.Each)
        {
            if (!state.Voters.Has(node) || state.Voters.IsInDoubt(node)) continue;
            MonotonicMs at = node.IsMyself ? state.Now : node.AnsweredPingSent;
            if (at + state.NodeTimeoutMs <= End) continue;
            _answered.Add((at, node));
            later.Add(node);
        }

        if (!later.IsMajority) return default;
        _answered.Sort(static (one, other) => other.At.CompareTo(one.At));
        Electorate.Tally tally = state.Voters.Count();
        foreach ((MonotonicMs at, ClusterNode voter) in _answered)
        {
            tally.Add(voter);
            if (tally.IsMajority) return at;
        }

        return default;
    }
}
