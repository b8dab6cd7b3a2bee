using System;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// How often a node pings which other. A peer that reads short packets is pinged no more often than something depends on it:
///
///     voters      two at each beat, in turn; more if that is needed to reach each within half a node timeout
///     close       the shard, and a node that a voter suspects or that this one has voted for: every half node timeout
///     distant     all others: about three a second together, each after half a node timeout at least and two at most
///
/// A beat is 250 ms, or a quarter of the node timeout if that is less. Since the turns are spread, half of the voters have always answered
/// within a quarter of the node timeout (<see cref="Lease"/>), and one of them soon pings a node that has fallen silent.
///
/// The full pace is for every other peer, and for a peer that has not been pinged since this node has changed: voters every beat, but at
/// most a hundred a second, and all others every half node timeout, as in Redis.
/// </summary>
internal sealed class PingPace(ClusterState state)
{
    private const int LongestBeatMs = 250;
    private const int FullPacePerVoterMs = 10;
    private const int FewestPerBeat = 2;
    private const int DistantPerNodeMs = 300;
    private const int HurryMs = 1_000;

    private MonotonicMs _hurriesUntil;
    private MonotonicMs _nextBeat;
    private int _turn;

    /// <summary>Whether a node that has not failed owes an answer. This node may be cut off, and needs to hear from all.</summary>
    public bool IsUneasy { get; set; }

    /// <summary>When the next beat is due; never if no voter is pinged in turn.</summary>
    public MonotonicMs NextDue { get; private set; }

    /// <summary>Whether all voters get the full pace.</summary>
    public bool IsHurried => state.Now < _hurriesUntil;

    private long BeatMs => Math.Min(LongestBeatMs, state.NodeTimeoutMs / 4);

    /// <summary>Something waits for the answers of voters: they get the full pace for a second.</summary>
    public void Hurry() => _hurriesUntil = state.Now + HurryMs;

    /// <summary>Whether the node reads short packets, and has been pinged since this one has changed.</summary>
    public bool IsQuiet(ClusterNode node) =>
        node.Link is { ReadsShortPackets: true } link && link.PingedVersion == state.Packets.NewsVersion;

    /// <summary>Whether the node is pinged in turn, at a beat. Members of durable shards need no lease from each other.</summary>
    public bool HasTurns(ClusterNode node) => node.Link is { ReadsShortPackets: true } && !node.InHandshake
        && state.Voters.PingsOften(node) && !(state.Role.IsMember && node.Is(HexadFlags.Member));

    /// <summary>How long after its last answer a node is pinged at the latest.</summary>
    public long IntervalMs(ClusterNode node)
    {
        long timeoutMs = state.NodeTimeoutMs, closeMs = state.Records.PingMsOf(node);
        bool isQuiet = IsQuiet(node);
        if (state.Voters.PingsOften(node) && (!isQuiet || IsHurried))
            return Math.Min(closeMs, Math.Max(BeatMs, (state.Size - 1) * FullPacePerVoterMs));
        if (!isQuiet || IsUneasy || IsClose(node)) return closeMs;
        return Math.Clamp((long)state.Nodes.Count * DistantPerNodeMs, timeoutMs / 2, timeoutMs * 2);
    }

    /// <summary>Pings the next of the voters that have turns, if it is time. A tick shortly before the beat saves a wake-up.</summary>
    public void Beat(int voters)
    {
        long beatMs = BeatMs;
        if (voters > 0 && _nextBeat - state.Now <= beatMs / 2)
        {
            _nextBeat = (_nextBeat > state.Now + (-beatMs / 2) ? _nextBeat : state.Now) + beatMs;
            long roundMs = state.NodeTimeoutMs / 2;
            PingInTurn(Math.Max(FewestPerBeat, (voters * beatMs + roundMs - 1) / roundMs));
        }

        NextDue = voters > 0 ? _nextBeat : new MonotonicMs(long.MaxValue);
    }

    private bool IsClose(ClusterNode node) => HasTurns(node) || node.Root == state.Myself.Root || node.ShardId == state.Myself.ShardId
        || state.Records.IsPartner(node) || node.Primary?.VotedFor == node.Id || node.Reports.HasVoter(state);

    private void PingInTurn(long count)
    {
        ReadOnlySpan<ClusterNode> nodes = state.Nodes.Each;
        for (int left = nodes.Length; left > 0 && count > 0; left--)
        {
            _turn = (_turn + 1) % nodes.Length;
            ClusterNode node = nodes[_turn];
            if (node.PingSent.Value != 0 || !HasTurns(node)) continue;
            state.Packets.SendGossip(node.Link, PacketType.Ping);
            count--;
        }
    }
}
