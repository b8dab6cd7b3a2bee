// What the output of a durable shard's primary waits for. Calls note their needs on the link; the commit point asks for them when it seals.
//
//   a write, a push, KEYS, SCAN, DBSIZE, SORT      the end of the stream
//   a read of keys                                 the last write to their slots
//   any call on data that added nothing            in addition the lease, or else a round trip to the in-sync members
//   PING, INFO, CLUSTER, CONFIG …                  nothing: an operator has to see a shard that is stalled
//
// The offset of a write is known only when it has been propagated. Until the next seal, its slot is marked as open.
using System;
using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Keyspace;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>A place in the stream of a term, for data that leaves the node in another way than as a reply.</summary>
public readonly record struct CommitBarrier(ITermCommit Term, ReplicationOffset Offset)
{
    /// <summary>Whether the writes before it are committed, and the node was the only primary when the barrier was set.</summary>
    public bool IsPassed => Term.Committed >= Offset;
}

/// <summary>The second source of the commit point: the in-sync members of a durable shard.</summary>
public sealed class ReplyGate(NodeState node, ServingModule serving) : IReplyGate
{
    /// <summary>An offset that is always committed.</summary>
    internal const long Nothing = long.MinValue;

    /// <summary>The end of the stream at the next seal.</summary>
    private const long Open = long.MaxValue;

    private readonly PauseSwitch _pause = new(serving.Pause, "failover_in_progress");
    private readonly PauseSwitch _floorPause = new(serving.Pause, "waiting_for_second_copy");
    private readonly List<int> _openSlots = [];
    private readonly OffsetTimer _commitTimer = new();
    private long[] _writtenBySlot = [];
    private long _writtenAnywhere;
    private ITermCommit? _term;
    private FloorState _followedFloor;

    // While the last write to any slot is committed, a read saves the look into the table, which misses the processor's cache.
    private long _writtenToSlots;
    private bool _areSlotsCommitted;

    // Of the seal in progress.
    private long _end;
    private long? _forReads;

    /// <summary>Whether this node is the primary of a running term. Otherwise nothing is noted, and nothing waits.</summary>
    public bool IsOn => _term is not null;

    /// <summary>Whether durability lets this node serve as a primary: a member of a durable shard may only in its own term.</summary>
    public bool MayServe => IsOn || !node.IsDurableMember;

    /// <inheritdoc/>
    public bool HasOpenReplies => serving.Commit.HasOpenNeeds;

    /// <summary>Whether the replicas can commit without this node's own file, so that it may lack committed writes.</summary>
    public bool CommitsByMajority => _term is { NeedsOwnSync: false };

    /// <summary>The end of the stream when the running term began.</summary>
    internal long TermStart { get; private set; }

    /// <summary>The number of terms that this node has lost.</summary>
    public long EndedTerms { get; private set; }

    /// <summary>The offset up to which output may leave.</summary>
    public long Committed => _term is null ? long.MaxValue : _term.Committed.Value;

    /// <summary>While this node's log has failed: output that waits for a later offset would wait until the disk is mended.</summary>
    internal long? CommitLimit => _term?.CommitLimit?.Value;

    /// <summary>The offset that output waits for if it depends on all writes that have been propagated.</summary>
    public long StreamEnd => _term is null ? Nothing : _term.StreamEnd.Value;

    /// <summary>Whether a write is committed with fewer copies than the floor or <c>min-replicas-to-write</c> asks for.</summary>
    public bool HasTooFewReplicas => _term is { Floor: FloorState.Refusing }
        || (node.Options is { MinReplicasToWrite: > 0, MinReplicasMaxLagSeconds: > 0 }
            && _term?.InSyncReplicas < node.Options.MinReplicasToWrite);

    /// <summary>Whether output that waits for an offset may leave.</summary>
    public bool IsCommitted(long offset) => offset <= Committed;

    /// <inheritdoc/>
    public void TermBegan(ITermCommit term)
    {
        Invariant.That(_term is null && serving.Dispatcher.Depth == 0);
        (_term, TermStart) = (term, term.StreamEnd.Value);
        _commitTimer.Clear();
        if (_writtenBySlot.Length == 0) _writtenBySlot = new long[SlotIndex.Count];
        Array.Fill(_writtenBySlot, Nothing);
        (_writtenAnywhere, _writtenToSlots, _areSlotsCommitted) = (Nothing, Nothing, true);
        _openSlots.Clear();
    }

    /// <inheritdoc/>
    public void TermEnded()
    {
        if (_term is null) return;
        EndedTerms++;
        serving.Commit.FailUncommitted();
        SwitchedOff();
    }

    /// <inheritdoc/>
    public void GiveUpWaiting() => serving.Commit.FailWaitingReplies();

    /// <inheritdoc/>
    public void SwitchedOff()
    {
        _term = null;
        FollowFloor();
    }

    /// <inheritdoc/>
    public void FollowFloor()
    {
        FloorState floor = _term?.Floor ?? FloorState.Met;
        if (floor == _followedFloor) return;
        _followedFloor = floor;
        node.Set(NodeConditions.BelowFloor, floor == FloorState.Refusing);
        if (floor == FloorState.Waiting) _floorPause.HoldWrites();
        else _floorPause.End();
    }

    /// <inheritdoc/>
    public void Pause(bool isPaused)
    {
        if (isPaused) _pause.Begin(PauseScope.Everything, new MonotonicMs(long.MaxValue));
        else _pause.End();
        if (isPaused) serving.Handover.Expect(_pause);
    }

    /// <summary>The reply that a session gets next shows data beyond the keys of its call.</summary>
    public void ReadsEverything(Session session)
    {
        if (IsOn) Need(serving.Dispatcher.ClientOf(session), Open, readAt: Open);
    }

    /// <summary>The same for a link without a session.</summary>
    internal static void ReadsEverything(Link link) => link.Commit.Need(Open, readAt: Open);

    /// <summary>Sets a barrier behind all writes, which must have been propagated. Null if no term is running.</summary>
    public CommitBarrier? SetBarrier() => _term is null ? null : new CommitBarrier(_term, _term.RoundTrip());

    /// <summary>Whether the term of a barrier is still running.</summary>
    public bool IsRunning(CommitBarrier barrier) => ReferenceEquals(barrier.Term, _term);

    /// <summary>
    /// A call of <paramref name="client"/>, or of its script, has run and is not propagated yet. <paramref name="key"/> is the hash of its
    /// first key, if that is known.
    /// </summary>
    internal void Ran(Session client, CommandRow row, in Arguments call, KeyHash key, bool hasChanged)
    {
        if ((row.Flags & DataFlags.Uses) == 0) return;
        bool writes = (row.Flags & Flags.Write) != 0;
        if (writes && hasChanged) Wrote(client);
        // The hash of a key has no slot in a single shard.
        long written = !key.IsNone && row.Keys.Length == 1 && row.LastKey == row.FirstKey && NamesKeys(row.Keys[0])
            ? Use(node.Options.ClusterSingleShard ? node.KeySlots.Of(call[row.FirstKey]).Value : key.Slot, writes)
            : UseAll(row, call, writes);
        Need(client, Math.Max(written, _writtenAnywhere), writes ? _term!.StreamEnd.Value : Open);
    }

    /// <summary>A session gets the reply to a call that has waited.</summary>
    internal void WaitEnded(Session session)
    {
        CommandRow? row = session.LastCommand;
        if (row is null || (row.Flags & DataFlags.Uses) != 0 || row.Group == Group.Transactions) ReadsEverything(session);
        if (IsOn && row?.Has(Traits.MigratesKeys) == true) Wrote(session);
    }

    /// <summary>A link gets output that no call of its client has asked for.</summary>
    internal void Pushed(Link link)
    {
        if (SessionTable.Of(link) is not { } session) return;
        link.Commit.HasPushes = true;
        Need(session, Open, readAt: Nothing);
    }

    /// <summary>A key has changed without a call that names it.</summary>
    internal void KeyChanged(ReadOnlySpan<byte> key) => Use(node.KeySlots.Of(key).Value, writes: true);

    /// <summary>Any key may have changed.</summary>
    internal void EverythingChanged() => _writtenAnywhere = Open;

    /// <summary>A seal begins: all writes have been propagated.</summary>
    internal void BeginSeal()
    {
        _end = _term!.StreamEnd.Value;
        _forReads = null;
        bool hasWrites = _openSlots.Count > 0 || _writtenAnywhere == Open;
        if (hasWrites && _end > Committed) _commitTimer.Start(_term.StreamEnd, serving.Dispatcher.Clock.LatestUs);
        if (_writtenAnywhere == Open) _writtenAnywhere = _end;
        for (int i = 0; i < _openSlots.Count; i++) _writtenBySlot[_openSlots[i]] = _writtenToSlots = _end;
        _openSlots.Clear();
        _areSlotsCommitted = _writtenToSlots <= Committed;
    }

    /// <summary>The offset that the open output of a link waits for.</summary>
    internal long OffsetOf(Link link)
    {
        // The stream must not wait for those who confirm it, also if their session was a client's a moment ago.
        if (!link.Commit.HasNeeds || link.Owner is Session { IsClient: false }) return Nothing;
        long offset = Math.Min(link.Commit.NeededOffset, _end);
        long readAt = link.Commit.ReadAt;
        if (readAt == Nothing || offset > readAt) return offset;
        _forReads ??= _term!.HasLease(serving.Dispatcher.Clock.FreshTime) ? Nothing : _term.RoundTrip().Value;
        return Math.Max(offset, _forReads.Value);
    }

    /// <summary>Updates <see cref="Committed"/> with this node's own progress.</summary>
    internal void Refresh()
    {
        _term?.Refresh();
        if (_term is not null) _commitTimer.Stop(_term.Committed, node.Now, node.Statistics.Waits.Commits);
    }

    // SORT reads keys that follow from the data, and the cursor of CLUSTERSCAN only routes.
    private static bool NamesKeys(KeySpec spec) => spec.Begin != KeyBegin.Unknown && (spec.Flags & KeyFlags.NotKey) == 0;

    private static void Need(Session session, long offset, long readAt)
    {
        if (session.Link is { } link && (session.Flags & SessionFlags.SkipsCommit) == 0) link.Commit.Need(offset, readAt);
    }

    private static void Wrote(Session session)
    {
        if (session.Link is { } link && (session.Flags & SessionFlags.SkipsCommit) == 0) link.Commit.HasWrites = true;
    }

    // Returns the offset of the last write to a slot, if that may not be committed.
    private long Use(int slot, bool writes)
    {
        if (!writes && _areSlotsCommitted) return Nothing;
        if (!writes || _writtenBySlot[slot] == Open) return _writtenBySlot[slot];
        _areSlotsCommitted = false;
        _openSlots.Add(slot);
        return _writtenBySlot[slot] = Open;
    }

    private long UseAll(CommandRow row, in Arguments call, bool writes)
    {
        // The calls of a script are noted one by one.
        if (row.Group == Group.Scripting && !writes) return Nothing;
        long written = Nothing;
        bool hasKeys = false;
        for (var keys = new CallKeys(row, call); keys.MoveNext(); hasKeys = true)
            written = Math.Max(written, Use(keys.SlotBy(node.KeySlots), writes));
        if (!hasKeys && writes) EverythingChanged();
        foreach (KeySpec spec in row.Keys) hasKeys &= NamesKeys(spec);
        return hasKeys ? written : Open;
    }
}
