// Finds the command of a request, checks whether it may run now, runs it, and propagates what it changed.
//
//   Execute ─▶ Find ─▶ Refusal? ─▶ Call (Enter, run, Leave, Propagate) ─▶ EndRequest
//
// An ordinary session on a node in its normal state passes with two comparisons (session flags, node conditions). All else is decided in
// Gatekeeper, which returns an error or null.
using System;
using System.Runtime.CompilerServices;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Serving.Seam;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>Runs requests.</summary>
public sealed class Dispatcher
{
    private const uint Hiding =
        (uint)(NodeConditions.Replica | NodeConditions.Paused | NodeConditions.Importing | NodeConditions.KeepsKeys);

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly IEngineCommands _engineCommands;
    private readonly ReplyWriter _reply;
    private readonly OutputQueue _discarded;
    private readonly Gatekeeper _gatekeeper;
    private readonly PropagationWriter _propagation;
    private Session? _running;
    private ulong _hidden;
    private long _errorsCounted;

    internal Dispatcher(NodeState node, ServingModule serving, IEngineCommands engineCommands)
    {
        _engineCommands = engineCommands;
        _node = node;
        _serving = serving;
        _discarded = new OutputQueue(node.Segments);
        _reply = new ReplyWriter(_discarded, node.Segments);
        Names = node.Names;
        Lookahead = new Lookahead(Names);
        _gatekeeper = new Gatekeeper(node, serving, Names);
        _propagation = new PropagationWriter(serving);
        Clock = new CallClock(node, serving);
    }

    /// <summary>The names of commands on this node.</summary>
    public CommandNames Names { get; }

    /// <summary>Looks at a batch of requests before the first of them runs.</summary>
    internal Lookahead Lookahead { get; }

    /// <summary>Measures the duration of calls.</summary>
    public CallClock Clock { get; }

    /// <summary>Number of nested calls that are running: 1 for a command, 2 for a command within EXEC or a script.</summary>
    public int Depth { get; private set; }

    /// <summary>The session whose call is running, or null.</summary>
    public Session? Running => Depth == 0 ? null : _running;

    /// <summary>The session of the outermost running call, or of the last one.</summary>
    public Session? Outermost { get; private set; }

    /// <summary>Length of the request that is running, in bytes.</summary>
    public int RunningBytes { get; internal set; }

    /// <summary>
    /// Whether this queue holds elements of the running call's reply that are still being counted.
    /// </summary>
    internal bool SetsAside(OutputQueue queue) => _reply.SetsAside(queue);

    /// <summary>Whether replies in this queue are discarded.</summary>
    internal bool IsDiscarded(OutputQueue queue) =>
        ReferenceEquals(queue, _discarded) || _serving.Part.IsFull(queue) || _serving.OnCopies.IsFull(queue);

    /// <summary>The reply writer, directed at a session.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReplyWriter ReplyTo(Session session)
    {
        OutputQueue target = session.Link is null
            || (session.Flags & (SessionFlags.ReplyOff | SessionFlags.ReplySkip | SessionFlags.Primary | SessionFlags.Replica
                | SessionFlags.Closing)) != 0
            ? OutputWithoutLink(session)
            : session.Link.Output;
        if (!ReferenceEquals(_reply.Target, target) || _reply.Resp3 != session.Resp3) _reply.TurnTo(target, session.Resp3);
        return _reply;
    }

    /// <summary>The reply writer, directed at a session even if its replies are off: for messages.</summary>
    public ReplyWriter PushTo(Session session)
    {
        if (session.Link is null) return ReplyTo(session);
        if (!ReferenceEquals(_reply.Target, session.Link.Output) || _reply.Resp3 != session.Resp3)
            _reply.TurnTo(session.Link.Output, session.Resp3);
        return _reply;
    }

    /// <summary>
    /// Executes one request of <paramref name="size"/> bytes and writes its reply. False if the request has to wait: it has had no effect
    /// then, and stays the next one of its session. The number of its batch and its index there identify a request that
    /// <see cref="Lookahead"/> has looked at.
    /// </summary>
    public bool Execute(Session session, in Arguments call, int size, long batch = 0, int index = 0)
    {
        if ((session.Flags & SessionFlags.ReplySkipNext) != 0)
            session.Flags = (session.Flags & ~SessionFlags.ReplySkipNext) | SessionFlags.ReplySkip;
        ReplyWriter reply = ReplyTo(session);
        RunningBytes = size;
        KeyHash key = default;
        bool known = Lookahead.Has(batch) && Names.AreConfiguredFor(session);
        CommandRow? row = known ? CommandNames.Within(Lookahead.At(index, out key), call) : Names.Find(session, call);
        if (row is null || !row.Accepts(call.Count))
        {
            if (session.Port?.WaitsForEarlier() == true) return false;
            RefuseCall(session, row, reply, call);
            return true;
        }

        bool sharesTime = known && Lookahead.IsFollowedBy(row, index) && Clock.MayShare(row, call.Count, size);
        uint special = (uint)session.Flags | _node.Conditions;
        bool isAllowed = special == 0
            || (special == (uint)SessionFlags.Restricted && _serving.AccessControl.AllowsAtOnce(session.User!, row, call));
        if (!isAllowed || (row.Flags & Flags.Protected) != 0)
        {
            bool hasRun = ExecuteChecked(session, row, call, reply, key, sharesTime);
            _serving.ClientMemory.Changed(session);
            return hasRun;
        }

        Call(session, row, call, reply, key, sharesTime);
        EndRequest(session, row);
        return CountIfFinished(session, row);
    }

    /// <summary>Runs the call of a blocked client again from the start: its key may have a value now.</summary>
    internal void RunAgain(Session session, CommandRow row, SavedCall kept)
    {
        ReplyWriter reply = ReplyTo(session);
        RunningBytes = kept.Size;
        IsRunningAgain = true;
        session.BeginShare();
        if (!CheckAndCall(session, row, kept.Words, reply)) session.HoldBack(kept.Words);
        GC.KeepAlive(kept);
        IsRunningAgain = false;
    }

    /// <summary>Whether the running call has run before and was blocked: monitors and statistics see one call.</summary>
    internal bool IsRunningAgain { get; private set; }

    /// <summary>Counts a blocked call that has ended without running again.</summary>
    internal void CountUnblocked(Session session, CommandRow row, bool failed)
    {
        session.CallCount++;
        ref CommandCounters counters = ref _node.Statistics.ByCommand[row.Id];
        counters.Calls++;
        if (failed) counters.Failed++;
        _node.Statistics.CommandsProcessed++;
        if (row.IsWorkload) _node.Statistics.ClientCommands++;
    }

    /// <summary>Hides an argument of the running call, a secret, from monitors and the slow log.</summary>
    public void Hide(int index) => _hidden |= CommandLog.HiddenBit(index);

    /// <summary>
    /// Hides this many arguments after each one that is the keyword, also if the call is refused because of another argument.
    /// </summary>
    public void HideAfter(ReadOnlySpan<byte> keyword, int count, in Arguments call)
    {
        for (int i = 1; i < call.Count; i++)
            if (Ascii.EqualsIgnoreCase(call[i], keyword))
                for (int hidden = i + 1; hidden <= i + count; hidden++) Hide(hidden);
    }

    /// <summary>Runs a command that touches no data for a connection without a session. The caller has checked that it may.</summary>
    public void RunAside(CommandRow row, in Arguments call, ReplyWriter reply)
    {
        Session session = _serving.Sessions.AddInternal();
        var context = new CommandContext(_serving.Services, row, call, reply, session.Db, mayBlock: false);
        _engineCommands.Run(row, ref context, session);
        _hidden = 0;
        _serving.Sessions.Remove(session);
    }

    /// <summary>The session of the client that has caused a call: a script has a session of its own.</summary>
    public Session ClientOf(Session session) => session.Link is null ? Outermost ?? session : session;

    /// <summary>
    /// Runs a command that has passed all checks, and propagates its changes. Also for a call within EXEC or a script. What the call may do
    /// depends only on the session, the command and the state of the node. <paramref name="key"/> is the hash of its first key, if it has
    /// been computed; with <paramref name="sharesTime"/> its duration may be measured together with that of the next call.
    /// </summary>
    public void Call(Session session, CommandRow row, in Arguments call, ReplyWriter reply, KeyHash key = default, bool sharesTime = false)
    {
        EngineServices services = _serving.Services;
        bool mayBlock = Depth == 0 && (session.Flags & (SessionFlags.Primary | SessionFlags.Internal)) == 0;
        _serving.Recent.Note(row, session.Id);
        Clock.Begin(row);
        long beganNs = Clock.LastReading;
        Session? outer = Enter(session, row);
        long changes = services.Changes;
        long errors = reply.Errors;
        long written = reply.Target.Written;
        var context = new CommandContext(services, row, call, reply, DatabaseOf(session, row), mayBlock, key);
        if (_serving.ShardObserver is { } observer && ShardObserver.Watches(row) && session.IsClient)
            observer.NoteCommand(session, row, call);
        if (row.IsDataCommand) row.Run(ref context);
        else _engineCommands.Run(row, ref context, session);
        services.AfterCall?.Invoke();
        if ((row.Flags & Flags.ReadOnly) != 0 && _serving.IsTracking) _serving.Tracker.Read(ClientOf(session), row, call);
        if (_serving.Commit.Gate.IsOn) _serving.Commit.Gate.Ran(ClientOf(session), row, call, key, services.Changes != changes);
        Leave(outer);
        long replyBytes = reply.Target.Written - written;
        if (sharesTime && CallClock.IsShort(replyBytes))
        {
            Clock.Defer(row);
            Count(row, reply, errors);
        }
        else
        {
            Clocked(session, row, call, reply, errors, beganNs, replyBytes);
        }

        // A command that is no write can change data as a consequence: CLUSTER FAILOVER removes keys of slots that have gone. It is not
        // the call that replicas have to repeat.
        bool changed = services.Changes != changes && (row.Flags & Flags.Write) != 0;
        if (Depth == 0) Propagate(session, row, call, changed);
        else _propagation.AfterInnerCall(session, row, call, changed);
        if (!_discarded.IsEmpty) Discard(session, row);
    }

    /// <summary>Runs a call of a transaction.</summary>
    internal void CallQueued(Session session, CommandRow row, SavedCall kept, ReplyWriter reply)
    {
        int execBytes = RunningBytes;
        RunningBytes = kept.Size;
        Call(session, row, kept.Words, reply);
        GC.KeepAlive(kept);
        RunningBytes = execBytes;
    }

    /// <summary>Runs a command for a script; its reply goes to <paramref name="output"/>.</summary>
    public void CallForScript(Session session, CommandRow row, in Arguments call, OutputQueue output)
    {
        _reply.TurnTo(output, session.Resp3);
        Call(session, row, call, _reply);
    }

    /// <summary>Whether sessions may execute requests now: not in the middle of a command, except while a long script lets them.</summary>
    internal bool MayExecute => Depth == 0 || _serving.LongScripts.IsServing;

    /// <summary>
    /// Lets the host deliver inputs in the middle of a command. What the command has noted about itself is put back afterwards.
    /// </summary>
    internal void Pump()
    {
        (int bytes, bool runsAgain) = (RunningBytes, IsRunningAgain);
        IsRunningAgain = false;
        _node.Host.Pump();
        (RunningBytes, IsRunningAgain) = (bytes, runsAgain);
    }

    /// <summary>The number of error replies so far, to any client or script.</summary>
    public long Errors => _reply.Errors;

    /// <summary>Goes back to an earlier <see cref="Errors"/>: the later ones do not make the running command a failed one.</summary>
    public void ForgetErrorsSince(long errors) => (_reply.Errors, _errorsCounted) = (errors, Math.Min(_errorsCounted, errors));

    /// <summary>A script's call was refused with this error: it counts, although no client sees it.</summary>
    public void CountRefused(CommandRow? row, string error)
    {
        if (row is not null) _node.Statistics.ByCommand[row.Id].Rejected++;
        _node.Statistics.CountError(error[..error.IndexOf(' ', StringComparison.Ordinal)]);
    }

    /// <summary>
    /// Propagates what was collected outside of commands (expiration, eviction), not as a transaction. Within a script or a transaction,
    /// it leaves with their writes.
    /// </summary>
    public void PropagatePending()
    {
        if (!_serving.Atomic.IsRunning) _propagation.AfterPending();
    }

    /// <summary>Why a call of a script may not run, or null: <see cref="Gatekeeper.RefusalInScript"/>.</summary>
    public string? RefusalInScript(Session session, CommandRow row, in Arguments call, bool isShortOfMemory, out int slot) =>
        _gatekeeper.RefusalInScript(session, row, call, isShortOfMemory, out slot);

    /// <summary>Refuses a call that its client may not make on any node. Returns whether it has.</summary>
    public bool RefusesClient(Session session, CommandRow row, in Arguments call)
    {
        string? refusal = _gatekeeper.RefusalOfClient(session, row, call) ?? Gatekeeper.RefusalOfSubscriber(session, row);
        if (refusal is not null) Refuse(session, row, refusal);
        return refusal is not null;
    }

    /// <summary>Replies to a call that does not run. Within MULTI, that makes EXEC fail.</summary>
    public void Refuse(Session session, CommandRow row, string error, bool isRedirection = false) =>
        Refuse(session, row, ReplyTo(session), _serving.Transactions.Refused(session, row, error, isRedirection));

    /// <summary>Why a call of an interrupted transaction may not run now, or null.</summary>
    internal string? RefusalOfQueued(Session session, CommandRow row, in Arguments call) =>
        _gatekeeper.Refusal(session, row, call, HashForRouter(session, row, call), out _) ?? _gatekeeper.LockTimeout(session, row, call);

    /// <summary>Continues EXEC after a call that was blocked. Meanwhile, writes may have been paused.</summary>
    internal void GoOn(Session session, Transaction transaction)
    {
        for (int i = transaction.Next; i < transaction.Calls.Count; i++)
        {
            (CommandRow row, SavedCall call) = transaction.Calls[i];
            if (!_serving.MigrationHolds.HoldsSlot(session, row, call.Words) && !IsPaused(session, row, call.Words, out _)) continue;
            session.Stopped = transaction;
            return;
        }

        CommandRow exec = _serving.Transactions.Exec;
        Session? outer = Enter(session, exec);
        session.BeginShare();
        _serving.Transactions.GoOn(session, transaction);
        Leave(outer);
        Propagate(session, exec, default, changed: false);
        EndRequest(session, exec);
    }

    // A call that yields stays the next request of its session, and passes all checks again. What holds for one request stays with it.
    private bool ExecuteChecked(Session session, CommandRow row, in Arguments call, ReplyWriter reply, KeyHash key, bool sharesTime)
    {
        SessionFlags once = session.Flags & (SessionFlags.Asking | SessionFlags.ReplySkip | SessionFlags.ChoseCaching);
        SessionFlags resumed = session.Flags & SessionFlags.Unfinished;
        session.Flags &= ~resumed;
        IsRunningAgain = resumed != 0;
        if (row.Group == Group.Stream && (_serving.ChangeLog ?? _serving.LogOfOthers)?.RowFor(row, call) is { } own && own != row)
            (row, key, sharesTime) = (own, default, false);
        long rejected = _node.Statistics.ByCommand[row.Id].Rejected;
        bool hasRun = CheckAndCall(session, row, call, reply, key, sharesTime);
        IsRunningAgain = false;
        if (!hasRun) session.Flags |= resumed;
        else if ((session.Flags & SessionFlags.Asking) != 0 && _gatekeeper.EndsAsking(session, row)) session.Flags &= ~SessionFlags.Asking;
        if ((session.Flags & SessionFlags.Unfinished) != 0) session.Flags |= once;
        else if (resumed != 0) session.EndProgress();
        return hasRun && CountIfFinished(session, row, isRefused: _node.Statistics.ByCommand[row.Id].Rejected > rejected);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool CountIfFinished(Session session, CommandRow row, bool isRefused = false)
    {
        if ((session.Flags & SessionFlags.Unfinished) != 0) return false;
        if (isRefused || !row.IsWorkload || session is not { IsClient: true, Link: { Carrier: null } link }) return true;
        _node.Statistics.ApplicationCalls++;
        link.Timer.Add(session, link, row);
        return true;
    }

    // Runs a call if the session or the node is not in its normal state.
    private bool CheckAndCall(
        Session session, CommandRow row, in Arguments call, ReplyWriter reply, KeyHash key = default, bool sharesTime = false)
    {
        // In cluster mode the router needs the slot of the key and the command needs its hash: they are computed together.
        if (key.IsNone) key = HashForRouter(session, row, call);
        if (_serving.Refusals.BeforeWrite is not null && _gatekeeper.SendsAway(session, row, call)) return true;
        if (_serving.ApplicationPause.IsOn && _serving.ApplicationPause.Holds(session, row, call)) return false;
        if (session.Port?.Take(row, call, key) is { } verdict and not PortVerdict.RunsHere)
        {
            if (verdict == PortVerdict.Taken) EndRequest(session, row);
            if (!_discarded.IsEmpty) Discard(session, row);
            return verdict == PortVerdict.Taken;
        }

        // A node that is loading, or has handed its shard over, can route a call only after the pause.
        bool cannotRoute = (_node.Conditions & (uint)NodeConditions.Loading) != 0 || !_serving.Commit.Gate.MayServe
            || _serving.Handover.Stage == HandoverStage.Holding;
        if (cannotRoute && _serving.Pause.Holds(session, row.Flags)) return false;
        if (_serving.MigrationHolds.HoldsSlot(session, row, call)) return false;
        string? refusal = _gatekeeper.Refusal(session, row, call, key, out bool isRedirection);
        if (session.IsClosing) return true;
        if ((refusal ?? (_serving.Locks is null ? null : _gatekeeper.LockTimeout(session, row, call))) is { } error)
        {
            bool isLateWrite = refusal is null && (_gatekeeper.Effective(session, row, call) & (Flags.Write | Flags.MayReplicate)) != 0;
            Refuse(session, row, reply, _serving.Transactions.Refused(session, row, error, isRedirection));
            Finish(session, row);
            if (isLateWrite) session.Port?.WriteTimedOut();
            return true;
        }

        if (IsPaused(session, row, call, out Flags effective)) return false;
        reply = ReplyTo(session);
        if ((session.Flags & SessionFlags.Multi) != 0 && _serving.Transactions.Queues(row))
        {
            session.LastCommand = row;
            _serving.Transactions.Queue(session, row, call, effective);
            reply.Simple("QUEUED"u8);
            if (_node.Options.ClusterSlotStats && _serving.Router is { } slots)
                _serving.SlotUse.Add(slots.SlotOf(session, row, call), 0, RunningBytes, 0);
            Finish(session, row);
            Send(session);
            if (!_discarded.IsEmpty) Discard(session, row);
            return true;
        }

        if (_node.Options.ClusterSlotStats && _serving.Router is { } router)
            CallCounted(session, row, call, reply, key, sharesTime, router);
        else Call(session, row, call, reply, key, sharesTime);
        EndRequest(session, row);
        return true;
    }

    // A reference is compared before it is stored, since each store costs a write barrier of the garbage collector.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal Session? Enter(Session session, CommandRow row)
    {
        Session? outer = Running;
        if (!ReferenceEquals(_running, session)) _running = session;
        if (Depth++ > 0) return outer;
        if (!ReferenceEquals(Outermost, session)) Outermost = session;
        if (!ReferenceEquals(session.LastCommand, row)) session.LastCommand = row;
        return outer;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Leave(Session? outer)
    {
        Depth--;
        if (outer is not null) _running = outer;
    }

    // The outermost call has left: its writes and then its messages go out.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Propagate(Session session, CommandRow row, in Arguments call, bool changed)
    {
        _propagation.AfterCall(session, row, call, changed);
        if (!_serving.BehindReply.IsEmpty) _serving.Messages.CommandEnded(session);
    }

    // The end of every request that has run. Clients that wait for its keys are served before the next request can take their elements.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void EndRequest(Session session, CommandRow row)
    {
        Finish(session, row);
        Send(session);
        _serving.KeyWaits.Serve();
    }

    private OutputQueue OutputWithoutLink(Session session) => session == _serving.Part.Session ? _serving.Part.Output : _discarded;

    private KeyHash HashForRouter(Session session, CommandRow row, in Arguments call) =>
        _serving.Router is not null && row.FirstKey > 0 && row.FirstKey < call.Count ? session.Db.HashOf(call[row.FirstKey]) : default;

    private bool IsPaused(Session session, CommandRow row, in Arguments call, out Flags effective)
    {
        effective = _gatekeeper.Effective(session, row, call);
        return _serving.Pause.Holds(session, effective) || _serving.MigrationHolds.HoldsKeys(session, row, call, effective)
            || (_serving.Locks is { } locks && locks.Holds(session, row, call, effective));
    }

    private void CallCounted(
        Session session, CommandRow row, in Arguments call, ReplyWriter reply, KeyHash key, bool sharesTime, ISlotRouter router)
    {
        SlotStatistics use = _serving.SlotUse;
        Transaction? transaction = _serving.Transactions.IsExec(row) ? session.Transaction : null;
        long bytesIn = RunningBytes + (transaction?.BeginBytes ?? 0);
        // A long script lets others run their calls.
        int outer = use.Running;
        use.Running = transaction is null ? router.SlotOf(session, row, call) : router.TransactionSlot;
        long start = Clock.LastReading, written = session.Link?.Output.Written ?? 0, streamed = _serving.ReplicaSessions.CommandBytes;
        Call(session, row, call, reply, key, sharesTime);
        int slot = use.Running;
        use.Running = outer;
        if (WaitsForKeys(session)) return;
        long bytesOut = (session.Link?.Output.Written ?? 0) - written
            + (_serving.ReplicaSessions.CommandBytes - streamed) * _serving.ReplicaSessions.Count;
        use.Add(slot, Clock.LastReading - start, bytesIn, bytesOut);
    }

    // Expired keys are removed by a primary, hidden by a replica, a standby and while writes are paused or data is imported, and ignored
    // by a replication stream and the source of an import.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Database DatabaseOf(Session session, CommandRow row) =>
        ((uint)(session.Flags & (SessionFlags.Primary | SessionFlags.NoTouch)) | (_node.Conditions & Hiding)) == 0
            ? session.Db
            : SpecialDatabaseOf(session, row);

    private Database SpecialDatabaseOf(Session session, CommandRow row)
    {
        // A write that runs although writes are paused, in the transaction that has paused them, must propagate what it finds expired.
        // In a durable shard, so must a read: the next primary may have an earlier clock, and would show the key again.
        uint hides = _node.Conditions & ((row.Flags & Flags.Write) != 0 ? (uint)NodeConditions.Replica
            : _serving.Commit.Gate.IsOn ? (uint)(NodeConditions.Replica | NodeConditions.KeepsKeys) : Hiding);
        bool imports = ((session.Flags & SessionFlags.ImportSource) != 0 && _node.Options.ImportMode) || session.Db.IsImport;
        ExpiredKeys expired = (session.Flags & SessionFlags.Primary) != 0 || imports || session.Db.Expired == ExpiredKeys.Ignore
            ? ExpiredKeys.Ignore
            : hides != 0 ? ExpiredKeys.Hide : ExpiredKeys.Remove;
        bool touches = (session.Flags & SessionFlags.NoTouch) == 0 || (row.Flags & Flags.AlwaysTouches) != 0;
        return session.Db.With(expired, touches, imports);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Send(Session session)
    {
        if (session.Link is not { } link || link.Output.IsEmpty || session.IsClosing) return;
        _serving.Commit.SendReply(link);
        if (_serving.Sessions.WatchesOutput(session, link)) _serving.Sessions.CheckOutput(session);
    }

    // A call has ended: reads the clock and updates the statistics.
    private void Clocked(
        Session session, CommandRow row, in Arguments call, ReplyWriter reply, long errorsBefore, long beganNs, long replyBytes)
    {
        Clock.Read();
        long took = Clock.LastReading - beganNs;
        // A call that waits for keys, or has yielded, counts when it ends.
        bool waits = WaitsForKeys(session), hasYielded = (session.Flags & SessionFlags.Unfinished) != 0;
        if (hasYielded) session.ProgressNs += took;
        if (!waits && !hasYielded)
        {
            Count(row, reply, errorsBefore);
            Clock.Count(row, took + session.ProgressNs);
        }

        if (Depth == 0) session.CheckShare(Clock.LastReading);
        if (took >= _serving.Observer.FromNs || Math.Max(RunningBytes, replyBytes) >= _serving.Observer.FromBytes)
            _serving.Observer.Observe(session, row, call, _hidden, waits ? CallCost.Unknown : new CallCost(took, RunningBytes, replyBytes));
        _hidden = 0;
    }

    private bool WaitsForKeys(Session session) => (session.Flags & SessionFlags.Blocked) != 0
        && ReferenceEquals(session.WaitsFor, _serving.KeyWaits);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Count(CommandRow row, ReplyWriter reply, long errorsBefore)
    {
        Statistics statistics = _node.Statistics;
        ref CommandCounters counters = ref statistics.ByCommand[row.Id];
        counters.Calls++;
        statistics.CommandsProcessed++;
        if (row.IsWorkload) statistics.ClientCommands++;
        Outermost!.CallCount++;
        // An error of a call within this one has been counted there.
        if (reply.Errors == Math.Max(errorsBefore, _errorsCounted)) return;
        counters.Failed++;
        if (reply.LastErrorCode.Length > 0) statistics.CountError(reply.LastErrorCode, isOfScript: row.Group == Group.Scripting);
        _errorsCounted = reply.Errors;
    }

    // What held for this request alone ends; what CLIENT CACHING has chosen holds for a whole transaction.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Finish(Session session, CommandRow? row)
    {
        const SessionFlags Once = SessionFlags.ReplySkip | SessionFlags.ChoseCaching;
        if ((session.Flags & Once) == 0) return;
        bool keepsChoice = (session.Flags & SessionFlags.Multi) != 0 || row?.Has(Traits.KeepsCachingChoice) == true;
        session.Flags &= keepsChoice ? ~SessionFlags.ReplySkip : ~Once;
    }

    // Refuses a request that names no command, or has a wrong number of arguments.
    private void RefuseCall(Session session, CommandRow? row, ReplyWriter reply, in Arguments call)
    {
        if (row is null && Gatekeeper.IsForeignProtocol(call[0]))
        {
            _node.Host.Log(LogLevel.Warning,
                $"Possible SECURITY ATTACK detected. It looks like somebody is sending POST or Host: commands to Redis. This is likely " +
                $"due to an attacker attempting to use Cross Protocol Scripting to compromise your Redis instance. Connection from " +
                $"{session.PeerText} aborted.");
            _serving.Sessions.Close(session, CloseMode.Now);
            return;
        }

        string error = row is null ? _gatekeeper.Unknown(call) : ErrorReplies.WrongArity(row.FullName);
        Refuse(session, row, reply, _serving.Transactions.Refused(session, row, error, isRedirection: false));
        Finish(session, row);
    }

    private void Refuse(Session session, CommandRow? row, ReplyWriter reply, string text)
    {
        if (row is not null) _node.Statistics.ByCommand[row.Id].Rejected++;
        if (!Refusals.IsOfCluster(text)) session.Link?.Carrier?.Refused(text);
        reply.Error(Encoding.Latin1.GetBytes(text));
        _errorsCounted = reply.Errors;
        _node.Statistics.CountError(reply.LastErrorCode);
        Send(session);
        if (_discarded.IsEmpty) return;
        if ((session.Flags & SessionFlags.Replica) != 0) _serving.ReplicaSessions.LogError(row, text);
        Discard(session, row);
    }

    private void Discard(Session session, CommandRow? row)
    {
        _discarded.Clear();
        if ((session.Flags & SessionFlags.Replica) != 0) _serving.ReplicaSessions.DropForReply(session, row);
    }
}
