// One client as the node sees it: its bytes on the way in, its place in a conversation, its settings.
//
//   link bytes ─▶ RequestParser ─▶ batch of up to 16 requests ─▶ Dispatcher, one after the other ─▶ link.Output
//
// Bytes that make whole requests are parsed where the host read them and never copied; only what is left over, the
// beginning of a request whose end has not come, is kept in a buffer of the session's own. A session that may not
// go on (it blocks, or the node is suspended) keeps everything from its next request on in that buffer.
//
// So does a session that has used its share of an iteration of the event loop, in time or in bytes of replies: it continues in the next
// iteration, when its replies so far have left and the others have been served. Until then nothing more is read from its link.
//
// Requests run in two places only: when bytes arrive, and when SessionTable runs its queue between steps. Ending a wait queues the session.
using System;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Serving.Seam;
using Hexad.Structures;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>What a blocked session waits for.</summary>
public interface ISessionWait
{
    /// <summary>Ends the wait as if its time were up, or with an error (CLIENT UNBLOCK), and lets the session go on.</summary>
    void Unblock(Session session, bool withError);
}

/// <summary>One client.</summary>
public sealed class Session : ILinkOwner
{
    private readonly NodeState _node;
    private readonly ServingModule _serving;
    // A session's share of an iteration. One call may exceed it: a call ends, or yields, by itself.
    private const long ShareNs = 2_000_000;
    private const long ShareBytes = 1024 * 1024;
    private const int LongArgumentBytes = 4096;

    private readonly RequestParser _parser;
    private readonly InputBuffer _input;
    private MemberPositions _watched;
    private long _shareEndsNs, _shareEndsBytes;
    private bool _consuming;
    private long _countedOutput, _countedSends;
    private bool _isNewPipeline;

    internal Session(NodeState node, ServingModule serving, long id, Link? link)
    {
        _node = node;
        _serving = serving;
        Id = id;
        Link = link;
        _input = new InputBuffer(serving.Sessions.SpareInput);
        _parser = new RequestParser(serving.Sessions.SpareInput);
        Db = node.Databases[0];
        CreatedAt = LastActive = node.Now.Monotonic;
    }

    /// <summary>A number that no other session of this node ever had.</summary>
    public long Id { get; }

    /// <summary>The connection; null for the node's own sessions.</summary>
    public Link? Link { get; }

    /// <summary>The module that it belongs to.</summary>
    internal ServingModule Serving => _serving;

    /// <summary>Whether it belongs to a client, not to a primary, a replica or the node itself.</summary>
    public bool IsClient => (Flags & (SessionFlags.Primary | SessionFlags.Replica | SessionFlags.Internal)) == 0;

    /// <summary>Whether the node is a cluster node for this client.</summary>
    public bool SeesCluster =>
        (_node.Options.IsSharded && Port is null) || (_node.Options.ClusterEnabled && (Flags & SessionFlags.SeesCluster) != 0);

    /// <summary>Takes its calls to their shards, if it sees the cluster as one server.</summary>
    public IPortClient? Port { get; set; }

    /// <summary>Whether it runs the calls that another node, or this one, forwards for a client.</summary>
    public bool IsForwarded => Link?.Carrier is not null;

    /// <summary>Whether it is shown a replica, since the cluster refuses writes. The ordinary port shows the role in the shard.</summary>
    public bool SeesStandby => _serving.State.ClusterRefusesWrites && Link?.Listener is { LeadsToPrimary: true };

    /// <summary>See <see cref="ILinkCarrier.CallerId"/>.</summary>
    public long? CallerId => Link?.Carrier?.CallerId;

    /// <summary>Whether it replicates, moves keys, or runs what a node sends on its own behalf.</summary>
    public bool IsOfNode => !IsClient || _serving.MigrationHolds.IsExport(this)
        || (IsForwarded ? User is null : Port is null && (LastCommand?.Flags & Commands.Flags.Asking) == Commands.Flags.Asking);

    /// <summary>Whether all its requests have their replies.</summary>
    public bool IsIdle => MayGoOn && !_consuming && PendingBytes == 0 && Stopped is null;

    /// <summary>Whether it may do what is off by default: never, always, or only from this machine.</summary>
    public bool MayDo(ProtectedAction action) =>
        action == ProtectedAction.Yes || (action == ProtectedAction.Local && (Link is null || Link.IsLocal));

    /// <summary>What makes it other than an ordinary one.</summary>
    public SessionFlags Flags { get; set; }

    /// <summary>
    /// The user that it has authenticated as; null for the node itself and its primary, which may do everything. Set it again when the
    /// rights of the user have changed.
    /// </summary>
    public SessionUser? User
    {
        get;
        set
        {
            field = value;
            value?.WasUsed = true;
            if (value is null || value.IsUnrestricted) Flags &= ~SessionFlags.Restricted;
            else Flags |= SessionFlags.Restricted;
        }
    }

    /// <summary>The database it has selected.</summary>
    public Database Db { get; set; }

    /// <summary>Whether it speaks RESP3.</summary>
    public bool Resp3 { get; set; }

    /// <summary>The name that CLIENT SETNAME gave it.</summary>
    public byte[] Name { get; set; } = [];

    /// <summary>The name of the client library (CLIENT SETINFO LIB-NAME).</summary>
    public byte[] LibraryName { get; set; } = [];

    /// <summary>The version of the client library (CLIENT SETINFO LIB-VER).</summary>
    public byte[] LibraryVersion { get; set; } = [];

    /// <summary>When it connected.</summary>
    public MonotonicMs CreatedAt { get; }

    /// <summary>When it last sent something, or took a part of a long reply.</summary>
    public MonotonicMs LastActive { get; set; }

    /// <summary>Where the replication stream stood after its last write (WAIT); negative before the first.</summary>
    public long WrittenTo { get; set; } = -1;

    /// <summary>The position in the append-only file after its last write.</summary>
    public long LoggedTo { get; set; }

    /// <summary>The command that it ran last.</summary>
    public Commands.CommandRow? LastCommand { get; set; }

    /// <summary>What it waits for while it is blocked, if CLIENT UNBLOCK can end that.</summary>
    public ISessionWait? WaitsFor { get; private set; }

    /// <summary>While this holds, a client's next requests wait for work that its writes have left to the background.</summary>
    public Func<bool>? WaitsWhile { get; set; }

    /// <summary>How far its unfinished call has come, as the command has noted it; otherwise null.</summary>
    internal object? Progress { get; set; }

    /// <summary>The duration of the earlier slices of its unfinished call.</summary>
    internal long ProgressNs { get; set; }

    /// <summary>The call that has yielded does not go on.</summary>
    internal void EndProgress()
    {
        (Progress as ILongReply)?.Dispose();
        (Progress, ProgressNs) = (null, 0);
    }

    /// <summary>What it has queued since MULTI; null outside of a transaction.</summary>
    public Transaction? Transaction { get; set; }

    /// <summary>A transaction that continues when one of its calls has its reply.</summary>
    internal Transaction? Stopped { get; set; }

    /// <summary>What it has subscribed to, or null.</summary>
    public Subscriptions? Subscriptions { get; set; }

    /// <summary>CLIENT TRACKING, or null if it is off.</summary>
    public TrackedClient? Tracking { get; set; }

    /// <summary>Whether it watches keys.</summary>
    public bool IsWatching => _watched.Count > 0;

    /// <summary>The keys that it watches.</summary>
    internal ref MemberPositions Watched => ref _watched;

    /// <summary>Since when its output has been over the soft limit of its class; 0: it is not.</summary>
    internal MonotonicMs OverSoftLimitSince { get; set; }

    /// <summary>Its share of <c>maxmemory-clients</c>, for <see cref="ClientMemory"/>.</summary>
    internal long LimitedBytes { get; set; }

    /// <summary>Its share of <see cref="TransitMemory"/>.</summary>
    internal long TransitBytes { get; set; }

    /// <summary>The length of its next request if that waits for a pause or a migration, and has not begun; otherwise 0.</summary>
    internal int HeldBytes { get; private set; }

    /// <summary>Whether it waits with a request that has had no effect: for a key, a lock, a pause or a migration.</summary>
    public bool WaitsWithoutEffect => (Flags & SessionFlags.Blocked) != 0 && (HeldBytes > 0 || WaitsFor is KeyWaits) && Stopped is null;

    /// <summary>Number of bytes that it has sent.</summary>
    internal long BytesIn { get; private set; }

    /// <summary>Number of times that bytes have arrived from it.</summary>
    internal long ReadCount { get; private set; }

    /// <summary>Number of requests that have been executed, or are about to be.</summary>
    internal long RequestCount { get; private set; }

    /// <summary>Number of groups in which these requests arrived.</summary>
    internal long PipelineCount { get; private set; }

    /// <summary>Number of its calls that have ended, with those in transactions and scripts.</summary>
    internal long CallCount { get; set; }

    /// <summary>The client's address and port, as CLIENT LIST shows it.</summary>
    public string PeerText => SessionText.OfEnd(this, Link?.Remote);

    /// <summary>Our address and port on the connection.</summary>
    public string LocalText => SessionText.OfEnd(this, Link?.Local);

    /// <summary>Adds what has been sent since the last time to the node's count of bytes.</summary>
    /// <returns>Whether it has sent anything since the last call.</returns>
    internal bool CountOutput()
    {
        if (Link is null || Link.Output.SendCount == _countedSends) return false;
        _node.Statistics.BytesOut += Link.Output.Sent - _countedOutput;
        _node.Statistics.WritesProcessed += Link.Output.SendCount - _countedSends;
        (_countedOutput, _countedSends) = (Link.Output.Sent, Link.Output.SendCount);
        // As Redis: a client is not idle while it takes a long reply.
        if (IsClient && !Link.Output.IsEmpty) LastActive = _node.Now.Monotonic;
        return true;
    }

    /// <summary>Its position in the <see cref="SessionSweep"/>.</summary>
    internal int SweepIndex { get; set; }

    /// <summary>Room in its input buffer that is not used.</summary>
    public int RoomLeft => _input.Capacity - _input.Length;

    /// <summary>How many bytes wait in its own input buffer.</summary>
    public int PendingBytes => _input.Length;

    /// <summary>How many bytes will wait there when the unfinished request is complete, as far as its length is known.</summary>
    internal long NeededBytes => PendingBytes == 0 ? 0 : Math.Max(PendingBytes, _parser.AwaitedLength);

    /// <summary>How much memory its own input buffer takes.</summary>
    public int PendingCapacity => _input.Capacity;

    /// <summary>How much memory it takes that a request has many arguments.</summary>
    internal long ArgumentBytes => _parser.ExtraBytes;

    /// <summary>Whether it has ended or is about to: it executes nothing more.</summary>
    public bool IsClosing => (Flags & SessionFlags.Closing) != 0;

    /// <summary>
    /// Whether it runs, or waits for the node's own work, such as a file. A client that waits for other clients, or for the end of a pause,
    /// has given up when it ends its input. Waits for locks, and on <see cref="Port"/> for one node's pause, count as work.
    /// </summary>
    public bool IsAnswering => !IsClosing && (_consuming || (Flags & SessionFlags.Yielded) != 0 || Port is { IsAnswering: true }
        || ((Flags & SessionFlags.Blocked) != 0 ? WaitsFor is null && (HeldBytes == 0 || HidesPause) : Stopped is not null)
        || IsDelayedByLock);

    private bool HidesPause => Port is not null && !_serving.Pause.IsOnAllNodesFor(this);

    // The node of a forwarded client keeps that client's session until its calls have ended.
    private bool IsDelayedByLock => _serving.Locks is { } locks && !IsForwarded && locks.Delays(this);

    /// <summary>Whether it may execute a request now.</summary>
    private bool MayGoOn => (Flags & (SessionFlags.Blocked | SessionFlags.Closing | SessionFlags.Yielded)) == 0;

    /// <inheritdoc/>
    public bool HasRequestsLeft(bool hasInput) => hasInput || _consuming;

    /// <inheritdoc/>
    public void Opened(Link link) => Invariant.Unreachable("a session's link is accepted, not opened");

    /// <inheritdoc/>
    public void Received(Link link, ReadOnlySpan<byte> bytes) => Receive(bytes);

    /// <inheritdoc/>
    public void Drained(Link link) => _serving.Sessions.OutputDrained(this);

    /// <inheritdoc/>
    public void Closed(Link link, LinkFault fault)
    {
        MayHaveMissedOutput = fault != LinkFault.ClosedByPeer || !link.Output.IsEmpty;
        if (!IsAnswering || (Port is null && !IsDelayedByLock))
        {
            _serving.Sessions.Remove(this);
            return;
        }

        HasLostLink = MayHaveMissedOutput = true;
        CommitPoint.KeepHolds(link);
        _serving.Sessions.GoOnWithoutLink(this);
        if (link.WantsDrained) Drained(link);
    }

    /// <summary>Whether its connection has ended, and it still runs the requests that came before. Its output is discarded.</summary>
    public bool HasLostLink { get; private set; }

    /// <summary>Whether its connection has broken, or has ended with output that was not sent.</summary>
    public bool MayHaveMissedOutput { get; set; }

    /// <summary>Takes bytes that the client sent and executes every request that is complete.</summary>
    public void Receive(ReadOnlySpan<byte> bytes)
    {
        if (IsClosing) return;
        LastActive = _node.Now.Monotonic;
        BytesIn += bytes.Length;
        ReadCount++;
        Link?.Timer.Received(_node.Now.MonotonicUs);
        // A long argument gets just its rest, so that the requests behind it need not be copied.
        long missing = _parser.AwaitedLength >= LongArgumentBytes && !_consuming ? _parser.MissingBytes(PendingBytes) : 0;
        if (missing > 0 && missing < bytes.Length)
        {
            Take(bytes[..(int)missing]);
            bytes = bytes[(int)missing..];
        }

        if (!IsClosing) Take(bytes);
        if (PendingBytes >= Backpressure.MaxWaitingBytes) Backpressure.Apply(this);
    }

    private void Take(ReadOnlySpan<byte> bytes)
    {
        if (PendingBytes == 0 && !_consuming && MayGoOn && Stopped is null)
        {
            KeepRest(bytes, Consume(bytes));
        }
        else if (!TryConsumeJoined(bytes))
        {
            Keep(bytes);
            Resume();
        }
    }

    /// <summary>Its turn in the queue has come: it goes on with what it has sent while it waited.</summary>
    internal void Continue()
    {
        Invariant.That(_serving.Sessions.IsRunningQueue);
        Resume();
        Backpressure.Apply(this);
        Link?.Carrier?.Continued();
    }

    private void Resume()
    {
        if (_consuming || (PendingBytes == 0 && Stopped is null) || !MayGoOn) return;
        if (Stopped is { } transaction)
        {
            // In the middle of a script, requests get BUSY; the rest of a transaction cannot.
            if (_serving.LongScripts.IsServing)
            {
                _serving.Sessions.Queue(this);
                return;
            }

            Stopped = null;
            _consuming = true;
            _serving.Dispatcher.GoOn(this, transaction);
            _consuming = false;
            if (PendingBytes == 0 || !MayGoOn)
            {
                FinishShare();
                return;
            }
        }

        NativeBlock? read = _input.Block;
        _input.Consume(Consume(_input.Waiting));
        GC.KeepAlive(read);
        FinishShare();
    }

    /// <summary>The next iteration has come for a session that has used its share of an earlier one.</summary>
    internal void GoOn()
    {
        if (IsClosing) return;
        Flags &= ~SessionFlags.Yielded;
        Continue();
        if (!IsClosing && (Flags & SessionFlags.Yielded) == 0) Link!.SetReading(_node.Host, ReadingStop.Owner, true);
    }

    /// <summary>A call that was woken has to wait for a migration: it becomes the next request again.</summary>
    internal void HoldBack(in Arguments call)
    {
        // The input cannot change under its reader, and the client must not wait for a reply that never comes.
        if (_consuming) _serving.Sessions.Close(this, CloseMode.AfterFlush);
        if (IsClosing) return;
        var requests = new CommandEncoder();
        requests.Add(call);
        HeldBytes = requests.Length;
        requests.AddEncoded(_input.Waiting);
        _input.Clear();
        _parser.Reset();
        Keep(requests.Bytes);
    }

    /// <summary>Calls follow: from here on, their time and their replies count.</summary>
    internal void BeginShare()
    {
        _serving.Dispatcher.Clock.CatchUp();
        _shareEndsNs = _serving.Dispatcher.Clock.LastReading + ShareNs;
        if (Link is not null) _shareEndsBytes = Link.Output.Written + ShareBytes;
    }

    /// <summary>Bytes of replies that the running call has written, with those of up to 1 MB of calls before it.</summary>
    internal long ReplyBytes => Link!.Output.Written + ShareBytes - _shareEndsBytes;

    /// <summary>A call has ended: if the session has used its share, the next one waits.</summary>
    internal void CheckShare(long nowNs)
    {
        if (!_consuming || !IsClient || Link is not { } link) return;
        if (nowNs >= _shareEndsNs || link.Output.Written >= _shareEndsBytes) Flags |= SessionFlags.Yielded;
    }

    /// <summary>Gives the memory of the input buffer back, if nothing waits in it: the client is gone or has been quiet.</summary>
    internal void ReleaseInput()
    {
        if (_consuming || (!IsClosing && _input.Length > 0)) return;
        _input.Release();
        _parser.Release();
    }

    /// <summary>
    /// Blocks the session: it executes nothing until the wait ends, with a reply or without. CLIENT UNBLOCK can end the wait if
    /// <paramref name="wait"/> says how.
    /// </summary>
    public void Wait(ISessionWait? wait = null, ISessionWait? replaced = null)
    {
        Invariant.That(WaitsFor == replaced);
        Flags |= SessionFlags.Blocked;
        WaitsFor = wait;
    }

    /// <summary>
    /// Ends the wait without a reply. What the client has sent is executed when the batch ends, not here: the caller may be in the middle
    /// of a change, of its list of waiters or of the node's role. False if the client is gone.
    /// </summary>
    public bool EndWait()
    {
        if (IsClosing) return false;
        Flags &= ~SessionFlags.Blocked;
        WaitsFor = null;
        HeldBytes = 0;
        _serving.Sessions.Queue(this);
        return true;
    }

    /// <summary>Ends the wait with a reply. Does nothing if the client is gone.</summary>
    public void EndWait(Action<ReplyWriter> reply)
    {
        if (!EndWait()) return;
        ReplyWriter writer = _serving.Dispatcher.ReplyTo(this);
        long errorsBefore = writer.Errors;
        reply(writer);
        // A command that runs now and ended this wait continues with its own reply, and counts the error.
        if (_serving.Dispatcher.Running is { } running) _serving.Dispatcher.ReplyTo(running);
        else if (writer.Errors != errorsBefore) _node.Statistics.CountError(writer.LastErrorCode);
        _serving.Commit.Gate.WaitEnded(this);
        if (Link is not null) _serving.Commit.SendReply(Link);
    }

    /// <summary>
    /// Executes what is complete in the bytes that waited and the new <paramref name="bytes"/>, and keeps only what is left
    /// over. A request that began at the end of one read and ends in the next is put together in a leased buffer, so
    /// that no session needs a buffer as long as a whole read. False, and nothing has been done: it may not go on, or that
    /// would copy much for little (a long request that comes in small pieces), or there is not that much room.
    /// </summary>
    private bool TryConsumeJoined(ReadOnlySpan<byte> bytes)
    {
        int waited = PendingBytes;
        int length = waited + bytes.Length;
        if (_consuming || !MayGoOn || Stopped is not null) return false;
        if (bytes.Length < waited || _parser.AwaitedLength > length || length > BufferPool.BufferBytes) return false;
        using LeasedBuffer buffer = _node.Segments.Buffers.Lease();
        Span<byte> joined = buffer.Bytes.AsSpan(0, length);
        _input.Waiting.CopyTo(joined);
        bytes.CopyTo(joined[waited..]);
        _input.Clear();
        KeepRest(joined, Consume(joined));
        return true;
    }

    private void KeepRest(ReadOnlySpan<byte> bytes, int used)
    {
        if (used < bytes.Length && !IsClosing) Keep(bytes[used..]);
        FinishShare();
    }

    // What is left of the input of a session that has used its share waits for the next iteration.
    private void FinishShare()
    {
        if ((Flags & (SessionFlags.Closing | SessionFlags.Yielded)) == 0) return;
        if (IsClosing)
        {
            ReleaseInput();
        }
        else if (_input.Length == 0)
        {
            Flags &= ~SessionFlags.Yielded;
        }
        else
        {
            Link!.SetReading(_node.Host, ReadingStop.Owner, false);
            _serving.Sessions.GoOnLater(this);
        }
    }

    private bool YieldsToOwnWork()
    {
        if (IsClient && Link is not null && WaitsWhile!()) Flags |= SessionFlags.Yielded;
        else WaitsWhile = null;
        return WaitsWhile is not null;
    }

    /// <summary>Executes the whole requests at the front of <paramref name="bytes"/>; returns how many bytes they took.</summary>
    private int Consume(ReadOnlySpan<byte> bytes)
    {
        Invariant.That(_serving.Dispatcher.MayExecute);
        Invariant.That(!_consuming && MayGoOn && Stopped is null);
        if (WaitsWhile is not null && YieldsToOwnWork()) return 0;
        _consuming = _isNewPipeline = true;
        BeginShare();
        int total = 0;
        while (true)
        {
            var limits = new RequestLimits
            {
                MaxBulkLength = _node.Options.ProtoMaxBulkBytes,
                Unauthenticated = (Flags & SessionFlags.Unauthenticated) != 0,
            };
            ParseOutcome outcome = _parser.Parse(bytes, limits);
            int used = Execute(bytes);
            total += used;
            bytes = bytes[used..];
            if (!MayGoOn) break;
            if (outcome == ParseOutcome.NeedMore) break;
            if (outcome == ParseOutcome.Malformed)
            {
                if (limits.Unauthenticated && (Flags & SessionFlags.Unauthenticated) == 0)
                {
                    // What follows AUTH was parsed before it ran, and judged by the limits of a stranger.
                    _parser.Reset();
                    continue;
                }

                if (Port?.WaitsForEarlier() == true) _parser.Reset();
                else _serving.Sessions.ProtocolError(this, _parser.Fault, bytes);
                break;
            }
        }

        _consuming = false;
        return total;
    }

    /// <summary>Executes the parsed requests in order; returns where the last executed one ends.</summary>
    private int Execute(ReadOnlySpan<byte> bytes)
    {
        int count = _parser.Count;
        if (count == 0) return 0;
        RequestCount += count;
        if (_isNewPipeline) PipelineCount++;
        _isNewPipeline = false;
        long batch = count > 1 ? _serving.Dispatcher.Lookahead.Look(Db, _parser, bytes) : 0;
        int end = 0;
        for (int i = 0; i < count; i++)
        {
            if (!_serving.Dispatcher.Execute(this, _parser.Request(i, bytes), _parser.EndOf(i) - end, batch, i))
            {
                HeldBytes = (Flags & SessionFlags.Yielded) == 0 ? _parser.EndOf(i) - end : 0;
                RequestCount -= count - i;
                _parser.Reset();
                return end;
            }

            end = _parser.EndOf(i);
            if (i == count - 1) break;
            if (MayGoOn) continue;
            RequestCount -= count - i - 1;
            _parser.Reset();
            return end;
        }

        _parser.Shift(end);
        return end;
    }

    private void Keep(ReadOnlySpan<byte> bytes)
    {
        _input.Append(bytes, _parser.AwaitedLength + 1024, _consuming);
        _serving.ClientMemory.RequestGrew(this);
        if (PendingBytes > _node.Options.ClientQueryBufferLimitBytes && IsClient) _serving.Sessions.QueryBufferExceeded(this);
    }
}
