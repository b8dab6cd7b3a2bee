// With appendfsync always, the primary of a durable shard appends its writes and sends them to the replicas in groups. So all members
// sync the same bytes at the same time, and each wakes once for them. A group stays open
//
//   while nobody waits for it, as for the deletion of a transaction's decision
//   while the group before it is synced here, since it could not be committed earlier anyway
//   until that one is committed, if the replicas take little longer than this node. Across a slow network, groups overlap
//   after that, while each iteration adds to it: the clients that have just got their replies write again
//
// Where a majority commits, a group waits for no more than the commit of the one before it. If this node's disk is still busy then, the
// replicas get the group at once, and the file gets it later, together with what has followed.
//
// A write on an idle shard leaves at once. All this only delays bytes, as a slow disk and network could, so no promise depends on it.
using Hexad.Core;
using Hexad.Options;

namespace Hexad.Serving;

/// <summary>Decides when the writes of a durable shard go to the append-only file and to the replicas.</summary>
public sealed class GroupCommit(NodeState node, ServingModule serving)
{
    /// <summary>The longest time that a group stays open. The replicas must get the stream also if this node's disk has stalled.</summary>
    public const int MaxOpenMs = 10;

    private const int MaxGatheringUs = 300;

    // Where a majority commits, groups do not overlap to save less than this: smaller groups cost all members more.
    private const int NearUs = 750;

    private static readonly MonotonicMs Never = new(long.MaxValue);

    // The open group. It begins at an offset of the stream.
    private Stage _stage;
    private long _start, _postponedBytes;
    private MonotonicMs _deadline;
    private (long SinceUs, long End) _gathered;

    // The end of the last closed group that the file lacked, in the stream and in the file.
    private (long Offset, long Position) _last = (ReplyGate.Nothing, 0);

    // One closed group at a time is measured, from its sync to its commit.
    private (long End, long ClosedAtUs, long? SyncUs)? _measured;
    private bool _areReplicasNear;

    private enum Stage { Empty, Postponed, BehindLast, Gathering }

    /// <summary>Whether writes are grouped. Otherwise those of each iteration leave at its end.</summary>
    public bool IsOn => Gate.IsOn && node.Options is { AppendOnly: true, AppendFsync: AppendFsync.Always };

    /// <summary>When <see cref="TryClose"/> has to be called again.</summary>
    public MonotonicMs NextWake => _stage == Stage.Empty ? Never : _stage == Stage.Gathering ? node.Now.Monotonic : _deadline;

    /// <summary>Whether the disk was busy when the last group was closed and is free now, while the commit may need it.</summary>
    public bool IsAppendDue =>
        Gate.CommitsByMajority && !Log.IsSyncing && Log.Safe < _last.Position && !Gate.IsCommitted(_last.Offset);

    private bool IsBehindLast => Gate.CommitsByMajority
        ? !Gate.IsCommitted(_last.Offset) && (Log.IsSyncing || _areReplicasNear)
        : Log.IsSyncing || (_areReplicasNear && _measured is not null);

    private ReplyGate Gate => serving.Commit.Gate;

    private ICommitSource Log => serving.Commit.Log;

    /// <summary>Nobody waits for the stream from this offset to its present end, so it can share the sync of later writes.</summary>
    public void Postpone(long from) => _postponedBytes += Gate.StreamEnd - from;

    /// <summary>After the seal of an iteration: whether the writes so far are appended and sent now.</summary>
    public bool TryClose()
    {
        long end = Gate.StreamEnd;
        if (!IsOn)
        {
            (_stage, _start, _postponedBytes, _measured, _last) = (Stage.Empty, end, 0, null, (ReplyGate.Nothing, 0));
            return true;
        }

        if (Gate.CommitsByMajority) Gate.Refresh();
        Measure();
        if (_stage == Stage.Empty) _deadline = node.Now.Monotonic + MaxOpenMs;
        Stage next = NextStage(end);
        if (next == Stage.Gathering) _gathered = (_stage == next ? _gathered.SinceUs : node.Now.MonotonicUs, end);
        _stage = next;
        if (next != Stage.Empty) return false;
        if (Log is { IsBehind: true, IsSyncing: false }) _measured ??= (end, node.Now.MonotonicUs, null);
        if (Log.IsBehind && end > _start) _last = (end, Log.End);
        (_start, _postponedBytes) = (end, 0);
        return true;
    }

    /// <summary>Output waits, perhaps for what was postponed.</summary>
    internal void Hurry() => _postponedBytes = 0;

    // In a pause, a hand-over or a shutdown waits for the replicas to have everything.
    private Stage NextStage(long end)
    {
        if (end <= _start || node.Now.Monotonic >= _deadline || (node.Conditions & (uint)NodeConditions.Paused) != 0) return Stage.Empty;
        if (end - _start == _postponedBytes) return Stage.Postponed;
        if (IsBehindLast) return Stage.BehindLast;
        bool mayGrow = _stage == Stage.Gathering
            ? end > _gathered.End && node.Now.MonotonicUs - _gathered.SinceUs < MaxGatheringUs
            : _stage == Stage.BehindLast || serving.Commit.HasDue;
        return mayGrow ? Stage.Gathering : Stage.Empty;
    }

    private void Measure()
    {
        if (_measured is not { } group) return;
        if (group.SyncUs is null && Log.IsSyncing && !(Gate.CommitsByMajority && Gate.IsCommitted(group.End))) return;
        long tookUs = node.Now.MonotonicUs - group.ClosedAtUs, syncUs = group.SyncUs ?? tookUs;
        Gate.Refresh();
        bool areNear = tookUs <= syncUs * 3 / 2 || (Gate.CommitsByMajority && tookUs <= syncUs + NearUs);
        if (Gate.IsCommitted(group.End)) (_measured, _areReplicasNear) = (null, areNear);
        else _measured = group with { SyncUs = syncUs };
    }
}
