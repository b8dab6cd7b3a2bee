// Clients that are blocked until a key has a value, and how they are served.
//
//   command finds nothing ─▶ Block ─▶ a position in the queue of each of its keys, and one deadline
//   any command changes a key ─▶ KeyChanged ─▶ the key's queue, if it has one, is ready
//   the command has ended ─▶ Serve: ready queues in order, clients in order ─▶ their calls run again
//
//   db 0:  "jobs"  ─▶ [client 7] [client 9]      client 9 is in both queues,
//          "mail"  ─▶ [client 9]                 and leaves both when it is served
//
// The queues are native memory (NameQueues): one call can wait for a million keys.
//
// A call that is served and finds nothing after all joins the ends of the queues again, with its old deadline. All other clients of the
// queue are served in the same round, so the order does not change.
// While no client is blocked this costs nothing: KeyChanged is not called then.
using System;
using System.Collections.Generic;
using System.Runtime.CompilerServices;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Serving.Seam;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>The sessions that are blocked on keys.</summary>
public sealed class KeyWaits : IModule, ISessionWait, IDisposable
{
    private const int ClusterCheckMs = 100, LongestClusterCheckMs = 1_000, WaitersCheckedPerMs = 5;
    private readonly NodeState _node;
    private readonly ServingModule _serving;
    // The tag of a queue: whether the queue is ready, and the number of clients that also wait for the key to be deleted.
    private const int ReadyFlag = 1;
    private const int OneWithoutKey = 2;

    private readonly NameQueues _queues;
    private readonly Dictionary<long, Waiter> _waiters = [];

    // Their numbers are negative, unlike those of sessions.
    private readonly Dictionary<long, (IKeyWaiter Waiter, MemberPositions Place)> _others = [];
    private readonly SortedSet<(MonotonicMs Until, long Id)> _deadlines = [];
    private readonly SortedSet<(MonotonicMs When, long Id)> _again = [];
    private readonly List<QueuedName> _ready = [];
    private QueuePosition _servedNext;
    private int _readyServed;
    private long _callBytes, _lastOther;
    private Waiter? _runsAgain;
    private bool _isServing;
    private MonotonicMs _nextClusterCheck;

    public KeyWaits(NodeState node, ServingModule serving, SeededRandom random)
    {
        _node = node;
        _serving = serving;
        _queues = new NameQueues(random);
        serving.Sessions.Ended += session =>
        {
            if (_waiters.TryGetValue(session.Id, out Waiter? waiter)) Leave(waiter);
        };
    }

    /// <summary>Whether any client is blocked.</summary>
    public bool Any => _waiters.Count > 0 || _others.Count > 0;

    /// <summary>Memory of the calls that wait, and of the names of their keys.</summary>
    public long MemoryBytes => _callBytes + _queues.MemoryBytes;

    /// <summary>Memory of the call of a blocked session, with the names of its keys.</summary>
    public long MemoryOf(Session session) =>
        _waiters.TryGetValue(session.Id, out Waiter? waiter) ? waiter.Call.MemoryBytes + waiter.Places.NameBytes : 0;

    /// <summary>Whether a transaction of the primary is being applied. Waiting clients are served only after it.</summary>
    public bool IsHeld { get; set; }

    /// <summary>Lines of INFO clients.</summary>
    public void AddInfo(InfoText text)
    {
        int all = 0, withoutKey = 0;
        for (int db = 0; db < _node.Databases.VisibleCount; db++)
        {
            all += _queues.CountOf(db);
            for (QueuedName queue = _queues.FirstOf(db); queue.Exists; queue = NameQueues.Next(queue))
                if (NameQueues.TagOf(queue) >= OneWithoutKey) withoutKey++;
        }

        text.Line("clients_in_timeout_table", _deadlines.Count);
        text.Line("total_blocking_keys", all);
        text.Line("total_blocking_keys_on_nokey", withoutKey);
    }

    /// <inheritdoc/>
    public MonotonicMs NextWake
    {
        get
        {
            if (_waiters.Count == 0) return new MonotonicMs(long.MaxValue);
            MonotonicMs next = _deadlines.Count > 0 ? _deadlines.Min.Until : new MonotonicMs(long.MaxValue);
            if (_again.Count > 0 && _again.Min.When < next && _serving.Pause.Scope == PauseScope.None) next = _again.Min.When;
            return _serving.Router is not null && _nextClusterCheck < next ? _nextClusterCheck : next;
        }
    }

    /// <inheritdoc/>
    public void Start()
    {
    }

    /// <summary>
    /// Ends waits whose timeout has expired, runs calls again that asked for it, and in cluster mode redirects clients whose slot has
    /// moved.
    /// </summary>
    public void Tick()
    {
        MonotonicMs now = _node.Now.Monotonic;
        while (_deadlines.Count > 0 && _deadlines.Min.Until <= now)
        {
            // That nothing has come is known only where the slot is served.
            Waiter waiter = _waiters[_deadlines.Min.Id];
            if (_serving.Router is not null && RedirectionOf(waiter) is { } elsewhere) Refuse(waiter, elsewhere);
            else Unblock(waiter.Session, withError: false);
        }

        RunDue(now);
        if (_serving.Router is null || _waiters.Count == 0 || now < _nextClusterCheck) return;
        _nextClusterCheck = now + Math.Clamp(_waiters.Count / WaitersCheckedPerMs, ClusterCheckMs, LongestClusterCheckMs);
        bool isAnyRedirected = false;
        foreach (Waiter waiter in _waiters.Values) isAnyRedirected = isAnyRedirected || RedirectionOf(waiter) is not null;
        if (!isAnyRedirected) return;
        foreach (Waiter waiter in Snapshot())
            if (RedirectionOf(waiter) is { } redirection) Refuse(waiter, redirection);
    }

    private string? RedirectionOf(Waiter waiter) => _serving.Router!.BlockedRedirection(
        waiter.Session, waiter.Row, NameQueues.TextOf(NameQueues.NameOf(NameQueues.FirstOf(waiter.Places))))
        ?? (_serving.ChangeLog is null || ChangeStreamName.RefusalOf(_serving, waiter.Session.Db, waiter.Row, waiter.Call.Words) is null
            ? null : "UNBLOCKED The log of changes has been switched on, so this is no longer the name of a key");

    // Each runs once: a call that blocks again has a later time.
    private void RunDue(MonotonicMs now)
    {
        for (int left = _again.Count; left > 0 && _again.Count > 0 && _again.Min.When <= now; left--)
        {
            if (_isServing || _serving.Dispatcher.Depth > 0 || _serving.Pause.Scope != PauseScope.None) return;
            RunAgain(_waiters[_again.Min.Id]);
        }
    }

    /// <summary>Blocks the session of the running call until it is served. The call is saved, to run again.</summary>
    public void Block(Session session, in CommandContext call, in KeyWait wait)
    {
        Invariant.That(wait.KeyCount > 0 && !_waiters.ContainsKey(session.Id));
        Waiter waiter = _runsAgain is { } again && ReferenceEquals(again.Session, session) ? again : Begin(session, call, wait);
        for (int i = 0; i < wait.KeyCount; i++) Join(waiter, call.Db.Index, call.Arguments[wait.FirstKey + i]);
        if (wait.AgainInMs <= long.MaxValue / 2)
        {
            waiter.AgainAt = _node.Now.Monotonic + wait.AgainInMs;
            _again.Add((waiter.AgainAt, session.Id));
        }

        _waiters.Add(session.Id, waiter);
        _callBytes += waiter.Call.MemoryBytes;
        session.Wait(this);
    }

    private Waiter Begin(Session session, in CommandContext call, in KeyWait wait)
    {
        var saved = new SavedCall(call.Arguments, _serving.Dispatcher.RunningBytes);
        // A part of the present millisecond has passed, and a timeout must not end early.
        MonotonicMs until = wait.TimeoutMs == 0
            ? new MonotonicMs(long.MaxValue)
            : _node.Now.Monotonic + Math.Min(wait.TimeoutMs, long.MaxValue / 2) + 1;
        if (until.Value != long.MaxValue) _deadlines.Add((until, session.Id));
        return new Waiter(session, call.Row, saved, wait.Type, wait.AlsoWithoutKey) { Until = until, AtTimeout = wait.AtTimeout };
    }

    /// <summary>Adds a waiter without a session to the queue of a key. Returns its number.</summary>
    public long Join(int db, ReadOnlySpan<byte> key, IKeyWaiter waiter)
    {
        MemberPositions place = default;
        QueuedName queue = _queues.Join(db, key, --_lastOther, ref place);
        if (waiter.WaitsAlsoWithoutKey) NameQueues.TagOf(queue) += OneWithoutKey;
        _others.Add(_lastOther, (waiter, place));
        return _lastOther;
    }

    /// <summary>Removes such a waiter.</summary>
    public void Leave(long number)
    {
        if (_others.Remove(number, out (IKeyWaiter Waiter, MemberPositions Place) other))
            Leave(ref other.Place, other.Waiter.WaitsAlsoWithoutKey);
    }

    /// <summary>A key has changed, or has been created or deleted: clients that wait for it are served after the running command.</summary>
    public void KeyChanged(Database db, ReadOnlySpan<byte> key)
    {
        QueuedName queue = _queues.Find(db.Index, key);
        if (queue.Exists) MakeReady(queue);
    }

    /// <summary>Whether anybody waits for a key.</summary>
    public bool HasWaiters(int db, ReadOnlySpan<byte> key) => _queues.Find(db, key).Exists;

    /// <summary>All keys of a database, or of all databases if it is null, have been replaced.</summary>
    public void DatabaseChanged(Database? db)
    {
        for (int i = 0; i < _node.Databases.VisibleCount; i++)
        {
            if (db is not null && db.Index != i) continue;
            for (QueuedName queue = _queues.FirstOf(i); queue.Exists; queue = NameQueues.Next(queue)) MakeReady(queue);
        }
    }

    /// <summary>
    /// Serves the clients of ready keys. Does nothing while a command runs or clients are paused; it is called again afterwards.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Serve()
    {
        if (_ready.Count > 0) ServeReady();
    }

    private void ServeReady()
    {
        if (_isServing || IsHeld || _serving.Dispatcher.Depth > 0 || _serving.Pause.Scope != PauseScope.None) return;
        _isServing = true;
        _serving.Dispatcher.Clock.CatchUp();
        while (_readyServed < _ready.Count)
        {
            QueuedName queue = _ready[_readyServed++];
            NameQueues.TagOf(queue) &= ~ReadyFlag;
            Serve(queue);
            _queues.LetGo(queue);
        }

        _ready.Clear();
        _readyServed = 0;
        _isServing = false;
    }

    /// <inheritdoc/>
    public void Unblock(Session session, bool withError)
    {
        Waiter waiter = _waiters[session.Id];
        Leave(waiter);
        _serving.Dispatcher.CountUnblocked(session, waiter.Row, withError);
        if (withError) session.EndWait(static reply => reply.Error("UNBLOCKED client unblocked via CLIENT UNBLOCK"u8));
        else session.EndWait(waiter.AtTimeout ?? (static reply => reply.NullArray()));
    }

    /// <summary>
    /// This node has become a replica, where no client can be served. As Redis: they get an error, and their connections are closed.
    /// </summary>
    public void RoleChanged()
    {
        foreach (Waiter waiter in Snapshot())
        {
            if (!_serving.Commit.ClosesSilently(waiter.Session.Link))
                Refuse(waiter, "UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)");
            _serving.Sessions.Dismiss(waiter.Session);
        }
    }

    private Waiter[] Snapshot()
    {
        var all = new Waiter[_waiters.Count];
        _waiters.Values.CopyTo(all, 0);
        Array.Sort(all, static (a, b) => a.Session.Id.CompareTo(b.Session.Id));
        return all;
    }

    private void Refuse(Waiter waiter, string error)
    {
        Leave(waiter);
        _serving.Dispatcher.CountUnblocked(waiter.Session, waiter.Row, failed: true);
        waiter.Session.Link?.Carrier?.Refused(error);
        waiter.Session.EndWait(reply => reply.Error(error));
    }

    // Serves the clients that are in the queue now. A call that runs may end other waits: Leave then advances _servedNext.
    private void Serve(QueuedName queue)
    {
        Database db = _node.Databases[NameQueues.SpaceOf(queue)];
        long end = _queues.NextOrder;
        for (QueuePosition place = NameQueues.FirstIn(queue); place.Exists && NameQueues.OrderOf(place) < end; place = _servedNext)
        {
            _servedNext = NameQueues.NextIn(place);
            EntryRef entry = db.PeekRaw(NameQueues.TextOf(queue));
            bool isThere = entry.Found && !db.IsExpired(entry);
            if (!isThere && NameQueues.TagOf(queue) < OneWithoutKey) break;
            long member = NameQueues.MemberOf(place);
            if (member < 0 && _others[member].Waiter.TakesTurn()) break;
            if (member < 0) continue;
            Waiter waiter = _waiters[member];
            if (_serving.PlannedStops?.IsLeaving(waiter.Session) == true) continue;
            if (_serving.ApplicationPause.IsOn && _serving.ApplicationPause.Defers(waiter.Session, waiter.Row, waiter.Call.Words)) continue;
            if (waiter.AlsoWithoutKey || (isThere && entry.Type == waiter.Type)) RunAgain(waiter);
        }

        _servedNext = default;
    }

    // A call that blocks again keeps its waiter and its deadline: one entry in a stream runs the calls of all consumers of a group.
    private void RunAgain(Waiter waiter)
    {
        Session session = waiter.Session;
        if (session.Link is { HasInputEnded: true })
        {
            // The client has given up. Its link is still open only for the replies to earlier calls.
            _serving.Sessions.Close(session, CloseMode.AfterFlush);
            return;
        }

        LeaveQueues(waiter);
        session.EndWait();
        _runsAgain = waiter;
        int readyBefore = _ready.Count;
        _serving.Dispatcher.RunAgain(session, waiter.Row, waiter.Call);
        _runsAgain = null;
        if (!ReferenceEquals(session.WaitsFor, this)) DropDeadline(waiter);
        if ((session.Flags & SessionFlags.Blocked) != 0) ForgetReady(readyBefore);
    }

    // A call that found nothing may still have changed its key (XREADGROUP creates a consumer). That must not make the key ready again:
    // two such calls would wake each other for ever.
    private void ForgetReady(int from)
    {
        for (int i = from; i < _ready.Count; i++)
        {
            NameQueues.TagOf(_ready[i]) &= ~ReadyFlag;
            _queues.LetGo(_ready[i]);
        }

        _ready.RemoveRange(from, _ready.Count - from);
    }

    // A key that is named twice counts once.
    private void Join(Waiter waiter, int db, ReadOnlySpan<byte> key)
    {
        int before = waiter.Places.Count;
        QueuedName queue = _queues.Join(db, key, waiter.Session.Id, ref waiter.Places);
        if (waiter.AlsoWithoutKey && waiter.Places.Count > before) NameQueues.TagOf(queue) += OneWithoutKey;
    }

    private void Leave(Waiter waiter)
    {
        DropDeadline(waiter);
        LeaveQueues(waiter);
    }

    private void DropDeadline(Waiter waiter)
    {
        if (waiter.Until.Value != long.MaxValue) _deadlines.Remove((waiter.Until, waiter.Session.Id));
    }

    private void LeaveQueues(Waiter waiter)
    {
        _waiters.Remove(waiter.Session.Id);
        _callBytes -= waiter.Call.MemoryBytes;
        if (waiter.AgainAt.Value != 0) _again.Remove((waiter.AgainAt, waiter.Session.Id));
        waiter.AgainAt = default;
        Leave(ref waiter.Places, waiter.AlsoWithoutKey);
    }

    private void Leave(ref MemberPositions places, bool alsoWithoutKey)
    {
        for (QueuePosition place = NameQueues.FirstOf(places); place.Exists; place = NameQueues.FirstOf(places))
        {
            if (place == _servedNext) _servedNext = NameQueues.NextIn(place);
            if (alsoWithoutKey) NameQueues.TagOf(NameQueues.NameOf(place)) -= OneWithoutKey;
            _queues.Leave(place, ref places);
        }
    }

    private void MakeReady(QueuedName queue)
    {
        ref int tag = ref NameQueues.TagOf(queue);
        if ((tag & ReadyFlag) != 0) return;
        tag |= ReadyFlag;
        NameQueues.Hold(queue);
        _ready.Add(queue);
    }

    /// <summary>Frees the queues.</summary>
    public void Dispose() => _queues.Dispose();

    /// <summary>A blocked session, and its call, which runs again.</summary>
    private sealed class Waiter(Session session, CommandRow row, SavedCall call, ObjectType type, bool alsoWithoutKey)
    {
        public readonly Session Session = session;
        public readonly CommandRow Row = row;
        public readonly SavedCall Call = call;
        public readonly ObjectType Type = type;
        public readonly bool AlsoWithoutKey = alsoWithoutKey;
        public MemberPositions Places;
        public MonotonicMs Until;
        public MonotonicMs AgainAt;
        public Action<ReplyWriter>? AtTimeout;
    }
}
