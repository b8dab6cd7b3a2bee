using System;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// An orderly change of roles while both live (CLUSTER FAILOVER, and the hand-over of a primary that is to stop).
///
///     replica                              primary
///     MFSTART ───────────────────────────▶ holds its writers back
///             ◀─────── PING, flag PAUSED,  the offset stands still
///     applies the stream up to it
///     asks for votes, flag FORCEACK ─────▶ (and all others)
///     wins, takes the slots, PONG ───────▶ becomes its replica
///
/// All of it must be done in five seconds; the writers are held back for at most ten.
/// A primary that stops begins at the second line, with TAKEOVER in the PING's badge; so does one that has started again
/// with less than the replica has, which then has nothing to wait for. The replica asks back with a PING: TAKEOVER may have waited in its
/// sockets while it was paused, and the primary may have started again since.
/// </summary>
internal sealed class ManualFailover(ClusterState state)
{
    public const int TimeoutMs = 5_000;
    private const int RepeatMs = 100;
    private const int HeardMs = 2_000;

    private MonotonicMs _end;
    private MonotonicMs _nextPing;
    private ReplicationOffset? _target;
    private bool _handOver;
    private bool _started;
    private bool _hadData;

    // On the primary: the replica whose request waits until the clients are prepared.
    private ClusterNode? _requester;

    // The primary must have answered a PING of this time or later.
    private MonotonicMs _confirmedFrom;

    /// <summary>On the primary: the replica that takes over.</summary>
    public ClusterNode? Successor { get; private set; }

    /// <summary>Whether one is going on, on either side.</summary>
    public bool IsRunning => _end.Value != 0;

    /// <summary>
    /// On the replica: it may ask for votes now, and count them. Not while its data has made way for a snapshot: it would
    /// win with nothing.
    /// </summary>
    public bool CanStart =>
        _started && (state.Replication.HasData || !_hadData) && (_target is not { } target || state.Replication.Offset >= target);

    /// <summary>
    /// On the primary: the replica with the most data among those that it can reach, that it has heard lately, that are not stopping
    /// themselves, and that <paramref name="isFit"/> accepts. Replicas that are not Hexad nodes do not take over on request.
    /// With <paramref name="canCatchUp"/>, this node has all data, so that priority comes first.
    /// </summary>
    public ClusterNode? BestSuccessor(Predicate<ClusterNode> isFit, bool canCatchUp = false)
    {
        ClusterNode? best = null;
        foreach (ClusterNode replica in state.Myself.ReplicaList)
        {
            bool canTakeOver = replica is { IsFailed: false, IsSuspected: false, Link.Up: true }
                && (replica.Flags & NodeFlags.NoFailover) == 0
                && replica.Badge is not null && !replica.Is(HexadFlags.Empty | HexadFlags.Stopping) && isFit(replica)
                && state.Now - replica.BadgeReceived <= HeardMs + state.NodeTimeoutMs / 2;
            if (!canTakeOver) continue;
            best ??= replica;
            int preference = canCatchUp || replica.Offset == best.Offset ? replica.ComparePriority(best) : 0;
            if (preference < 0 || (preference == 0 && replica.Offset > best.Offset)) best = replica;
        }

        return best;
    }

    /// <summary>On the replica: CLUSTER FAILOVER, after its checks. FORCE does not wait for the primary.</summary>
    public void Request(ClusterNode primary, bool force)
    {
        Open();
        if (force)
        {
            state.Notice("Forced failover user request accepted.");
            _started = true;
            state.ElectionDue = true;
        }
        else
        {
            state.Notice("Manual failover user request accepted.", EventKind.Change);
            state.Packets.SendManualFailoverStart(primary);
        }
    }

    /// <summary>On the primary: a replica asked for it, or it was picked by a hand-over.</summary>
    public void Begin(ClusterNode successor, bool handOver)
    {
        if (!handOver && !IsRunning && !state.Effects.TryPrepareHandOver())
        {
            _requester = successor;
            return;
        }

        Open();
        _handOver = handOver;
        Successor = successor;
        state.Effects.PauseWrites(state.Now + 2 * TimeoutMs);
        if (!handOver) state.Notice($"Manual failover requested by replica {ClusterState.Name(successor)}.", EventKind.Change);
    }

    /// <summary>On the primary: says again and again that the offset stands still.</summary>
    public void PingSuccessor()
    {
        _nextPing = state.Now + RepeatMs;
        state.Packets.SendGossip(Successor?.Link, PacketType.Ping, _handOver ? HexadFlags.TakeOver : HexadFlags.None);
    }

    /// <summary>On the replica: a packet of the primary with the flag PAUSED.</summary>
    public void PausedAt(ClusterNode primary, ReplicationOffset offset, bool takeOver)
    {
        if (!IsRunning && takeOver)
        {
            state.Notice("The primary of this replica is handing over to it.");
            Open();
            _confirmedFrom = state.Now;
        }

        if (!IsRunning || _target is not null) return;
        if (primary.AnsweredPingSent < _confirmedFrom)
        {
            if (takeOver) state.Packets.SendGossip(primary.Link, PacketType.Ping);
            return;
        }

        _target = offset;
        state.Notice($"Received replication offset for paused master manual failover: {offset}");
        Check();
    }

    /// <summary>Once a step: the time limit, the offset, the repeated ping.</summary>
    public void Tick()
    {
        if (_requester is { } requester)
        {
            _requester = null;
            if (requester.Primary == state.Myself && state.Myself.IsPrimary) Begin(requester, handOver: false);
        }

        if (!IsRunning) return;
        if (_end < state.Now)
        {
            state.Log(ClusterLogLevel.Warning, "Manual failover timed out.", EventKind.Change);
            Reset();
            return;
        }

        if (Successor is not null && state.Myself.IsPrimary && state.Now >= _nextPing) PingSuccessor();
        Check();
    }

    /// <summary>Ends it, however it stands.</summary>
    public void Reset()
    {
        if (Successor is not null) state.Effects.ResumeWrites();
        _end = default;
        _nextPing = default;
        _target = null;
        _handOver = false;
        Successor = _requester = null;
        _started = false;
        _hadData = false;
        _confirmedFrom = default;
    }

    public void NodeRemoved(ClusterNode node)
    {
        if (Successor == node || _requester == node) Reset();
    }

    private void Open()
    {
        Reset();
        _end = state.Now + TimeoutMs;
        _hadData = state.Replication.HasData;
    }

    private void Check()
    {
        if (_started || !state.Myself.IsReplica || _target is not { } target || state.Replication.Offset < target) return;
        _started = true;
        state.ElectionDue = true;
        state.Notice("All master replication stream processed, manual failover can start.");
    }
}
