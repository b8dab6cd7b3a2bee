using System;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Threading;

using Hexad.Core;
using Hexad.Host.Busy;
using Hexad.Host.Encryption;
using Hexad.Host.Files;
using Hexad.Host.Log;
using Hexad.Host.Process;
using Hexad.Host.Sockets;
using Hexad.Host.Threads;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.Host.Loop;

/// <summary>
/// The event loop of a node, on the thread that calls <see cref="Run"/>. An iteration:
/// <code>
///   wait ─▶ reports, signals, finished work ─▶ sockets ─▶ tick if due ─▶ end of batch ─▶ send
/// </code>
/// <see cref="NodeInputs"/> gives each input its time. All output is sent at the end. The loop sleeps until there is input, finished
/// work or a signal, or until <see cref="INode.NextWake"/>. A long script runs iterations too, through <see cref="Pump"/>.
/// <para>Only <see cref="RequestStop"/>, <see cref="RequestReload"/> and <see cref="Post"/> may be called from other threads.</para>
/// </summary>
public sealed class NodeLoop : IHost, IDisposable
{
    /// <summary>The stack that the thread of a node needs.</summary>
    public const int StackBytes = 8 << 20;

    private const int LastOutputMs = 2_000;

    private readonly SocketLayer _sockets;
    private readonly ILogSink _log;
    private readonly FileOperations _files;
    private readonly Workers _workers;
    private readonly HandshakeWorkers _handshakes;
    private readonly ConcurrentQueue<Action<INode, StepTime>> _posted = [];
    private readonly HostFacts _facts;
    private readonly BackgroundThreads _threads;

    // Held by the loop, except while a watched node has an input. An effect that uses sockets takes it back.
    private readonly Lock _socketLock = new();
    private BusyWatch? _watch;
    private Connector? _connector;
    private Links? _links;
    private INode? _node;
    private NodeInputs? _inputs;
    private LoopClock? _time;
    private MonotonicMs _wakeAt;
    private NodePhase _phase;
    private bool _mayHaveFinishedWork, _isPumping, _areRequestsOverdue;
    private long _pumps;
    private int? _exitCode;
    private long _exitAtMs;
    private long _idleNs;

    /// <summary>
    /// Creates the loop of a node. <paramref name="folder"/> returns the working directory, <paramref name="crashed"/> is called when a
    /// background thread has failed, and <paramref name="workerStarts"/> on each background thread when it starts.
    /// </summary>
    public NodeLoop(SocketLayer sockets, ILogSink log, Func<string> folder, HostFacts facts, Action<Exception> crashed,
        Action? workerStarts = null)
        : this(sockets, log, folder, facts, new BackgroundThreads(crashed), workerStarts)
    {
    }

    /// <summary>The same with the background threads of a simulator.</summary>
    internal NodeLoop(SocketLayer sockets, ILogSink log, Func<string> folder, HostFacts facts, BackgroundThreads threads,
        Action? workerStarts = null)
    {
        _sockets = sockets;
        _log = log;
        _facts = facts;
        _threads = threads;
        _files = new FileOperations(folder, warning => log.Write(LogLevel.Warning, LogRole.Child, warning));
        void LoadTls(TlsWork work) => TlsContexts.Load(work, _links?.Tls.Contexts, _files.Absolute);
        _workers = new Workers(_files, LoadTls, Ticks, sockets.Wake, threads, workerStarts);
        _handshakes = new HandshakeWorkers(sockets.Wake, threads, workerStarts);
    }

    /// <summary>The monotonic clock of the node, which counts nanoseconds.</summary>
    public TimeProvider Clock { private get; init; } = HostClock.Monotonic;

    /// <summary>The wall clock of the node.</summary>
    internal TimeProvider WallClock { private get; init; } = TimeProvider.System;

    /// <summary>Finds the addresses of a name and a port.</summary>
    internal Resolver Resolver { private get; init; } = SocketAddress.LookUp;

    /// <summary>The option <c>io-threads</c>: the number of threads for the sockets, with that of the loop.</summary>
    public int ThreadCount { private get; init; } = 1;

    /// <inheritdoc/>
    public IReadOnlyList<IoThreadCounts> IoThreads => _links?.ThreadCounts ?? [];

    /// <summary>Called when the phase of the node has changed.</summary>
    public Action<NodePhase>? WhenPhaseChanges { get; init; }

    /// <summary>
    /// Runs the node until it exits; returns its exit code. Accepted connections use the same <paramref name="pool"/> as those of the node.
    /// </summary>
    public int Run(INode node, SegmentPool pool)
    {
        using Lock.Scope held = _socketLock.EnterScope();
        using BusyWatch? watch = node.BusyPlan is null ? null : new BusyWatch(node, _sockets, _socketLock, Clock, _threads);
        (_watch, _node, _time) = (watch, node, new LoopClock(Clock, WallClock));
        _inputs = new NodeInputs(node, _time, watch);
        _links = new Links(_sockets, _inputs, _time, pool, _files.Absolute, this, _handshakes);
        _connector = new Connector(_links, Resolver, Post);
        if (ThreadCount > 1) StartThreads();
        StepTime now = _inputs.BeginIteration();
        _idleNs = _time.NowNs;
        node.Start(now);
        EndIteration();
        while (!IsOver()) RunIteration();
        return _exitCode!.Value;
    }

    /// <summary>Requests that the node reads changed files again. Thread-safe.</summary>
    public void RequestReload() => Post((node, now) => node.ReloadRequested(now));

    /// <summary>Requests a shutdown of the node. Thread-safe.</summary>
    public void RequestStop(StopReason reason) => Post((node, now) => node.StopRequested(now, reason));

    /// <summary>Delivers an input in the next iteration. Thread-safe.</summary>
    public void Post(Action<INode, StepTime> input)
    {
        _posted.Enqueue(input);
        _sockets.Wake();
    }

    /// <inheritdoc/>
    public long Ticks() => Clock.GetTimestamp();

    /// <inheritdoc/>
    public MonotonicMs ReadClock(MonotonicMs estimate) => new(Clock.GetTimestamp() / (Clock.TimestampFrequency / 1000));

    /// <inheritdoc/>
    public long ReadWallUs(long lastUs) => _time!.Read().WallUs;

    /// <inheritdoc/>
    public long CpuTicks() => _threads.CallerCpuNs(_sockets);

    /// <inheritdoc/>
    public long BusyTicks(long cpuTicks) => _time!.NowNs - _idleNs;

    /// <inheritdoc/>
    public void Sleep(int durationMs) => _threads.Sleep(durationMs);

    /// <summary>
    /// Runs an iteration in the middle of a script. It differs from others only in that it does not sleep, always ticks, ends no batch, and
    /// gives no connection to an I/O thread.
    /// </summary>
    public void Pump()
    {
        if (_isPumping) return;
        using Lock.Scope held = _socketLock.EnterScope();
        (_isPumping, _pumps) = (true, _pumps + 1);
        // The script has interrupted an iteration, and no later wait reports what is left of that one.
        _links!.Serve();
        DeliverPosted();
        RunIteration();
        _isPumping = false;
    }

    /// <inheritdoc/>
    void IHost.Log(LogLevel level, string text) =>
        _log.Write(level, _node is { IsReplica: true } ? LogRole.Replica : LogRole.Primary, text);

    /// <inheritdoc/>
    public void Listen(Listener listener)
    {
        lock (_socketLock) _links!.Listeners.Listen(listener);
    }

    /// <inheritdoc/>
    public void StopListening(Listener listener)
    {
        lock (_socketLock) _links!.Listeners.StopListening(listener);
    }

    /// <inheritdoc/>
    public void Connect(Link link)
    {
        lock (_socketLock) _connector!.Connect(link);
    }

    /// <inheritdoc/>
    public void Flush(Link link) => _links!.QueueFlush(link);

    /// <inheritdoc/>
    public int SendNow(Link link, ReadOnlySpan<byte> head, ReadOnlySpan<byte> body, ReadOnlySpan<byte> tail) =>
        _links!.SendNow(link, head, body, tail);

    /// <inheritdoc/>
    public void Close(Link link, CloseMode mode)
    {
        lock (_socketLock) _links!.Endings.Close(link, mode);
    }

    /// <inheritdoc/>
    public void SetReading(Link link, bool reading)
    {
        lock (_socketLock) _links!.SetReading(link, reading);
    }

    /// <inheritdoc/>
    public long DeliveredBytes(Link link)
    {
        lock (_socketLock) return OutputDelivery.Of(link, _sockets);
    }

    /// <inheritdoc/>
    public void SetAckTimeout(Link link, int timeoutMs)
    {
        lock (_socketLock) _links!.SetAckTimeout(link, timeoutMs);
    }

    /// <inheritdoc/>
    public void Submit(Work work) => _mayHaveFinishedWork |= _workers.Submit(work);

    /// <inheritdoc/>
    public void Exit(int code)
    {
        _exitCode ??= code;
        _links!.IsExiting = true;
        _exitAtMs = _time!.NowMs + LastOutputMs;
    }

    /// <inheritdoc/>
    public void FillSecret(Span<byte> secret) => HostFacts.FillSecret(secret);

    /// <inheritdoc/>
    public ProcessFacts Facts() => _facts.Read();

    /// <inheritdoc/>
    public long ResidentBytes() => HostFacts.ResidentBytes();

    /// <inheritdoc/>
    public long SpareBytes() => HostFacts.SpareBytes();

    /// <summary>Ends the background threads, and closes all sockets and files of the node.</summary>
    public void Dispose()
    {
        _links?.Dispose();
        _workers.Dispose();
        _files.Dispose();
        _sockets.Dispose();
    }

    private void StartThreads()
    {
        IHost host = this;
        if (!_links!.TryStartThreads(ThreadCount - 1, host, _threads))
            host.Log(LogLevel.Notice, $"io-threads is {ThreadCount}, but the portable host and embedded nodes keep to one thread");
        else if (ThreadCount > Environment.ProcessorCount)
            host.Log(LogLevel.Notice, $"io-threads is {ThreadCount}: it should not exceed the {Environment.ProcessorCount} CPUs");
    }

    // After a slow command, the heartbeats of that time are still in the sockets, and timers would take their senders for silent. So an
    // iteration that has refused bytes does not tick. The next one delivers all but the requests of clients, which may be slow too, ticks,
    // and then runs those. If it is late before it gets to them, the one after it lets them go first.
    private void RunIteration()
    {
        bool followsSlowOne = Wait();
        bool holdsRequests = _links!.Input.HoldsRequests = followsSlowOne && !_areRequestsOverdue && !_isPumping;
        _watch?.Probes.HandOver(_links.Listeners);
        if (_links.HasReports) _links.DeliverReports();
        if (_sockets.WasWoken) DeliverPosted();
        if (_mayHaveFinishedWork) DeliverFinishedWork();
        _links.Serve();
        _links.Expire(_inputs!.BeganAt.Value);
        bool putsTickOff = _inputs.IsLate && !holdsRequests;
        if (_isPumping || (_wakeAt <= _inputs.BeganAt && !putsTickOff)) _inputs.Tick();
        _areRequestsOverdue = holdsRequests && !_inputs.TryAdmitBytes();
        _links.Input.HoldsRequests = false;
        if (holdsRequests) _links.DeliverReports();
        EndIteration();
    }

    // Begins an iteration. Returns whether the last one has been slow.
    private bool Wait()
    {
        int timeoutMs = _isPumping ? 0 : TimeoutMs();
        long waitsSinceNs = timeoutMs > 0 ? Clock.GetTimestamp() : 0;
        _links!.Wait(timeoutMs);
        MonotonicMs lastBeganAt = _inputs!.BeganAt;
        long sinceLastMs = _inputs.BeginIteration().Monotonic - lastBeganAt;
        long waitedNs = timeoutMs > 0 ? _time!.NowNs - waitsSinceNs : 0;
        _idleNs += waitedNs;
        return sinceLastMs - (waitedNs / 1_000_000) > NodeInputs.LateMs;
    }

    private void EndBatch()
    {
        _inputs!.EndBatch();
        // What is done at once is reported before the output is sent, which may have waited for it. A long script ends that: it lets
        // in the calls of further scripts, so the iteration would last as long as they come, and no timer would run.
        long pumps = _pumps;
        while (_mayHaveFinishedWork && _pumps == pumps)
        {
            DeliverFinishedWork();
            _inputs.EndBatch();
        }
    }

    private void EndIteration()
    {
        if (!_isPumping) EndBatch();
        _links!.Flush(isIterationOver: !_isPumping, _workers);
        if (WhenPhaseChanges is null || _node!.Phase == _phase) return;
        _phase = _node.Phase;
        WhenPhaseChanges(_phase);
    }

    // Other threads wake the loop after they have added an input or finished work, so there is nothing to look for otherwise.
    private void DeliverPosted()
    {
        _mayHaveFinishedWork = true;
        _links!.Tls.TakeResults();
        while (_posted.TryDequeue(out Action<INode, StepTime>? input)) _inputs!.Posted(input);
        DeliverComputed();
    }

    // A node that gets a result starts the next computation, which may be finished before the node returns. That one wakes the loop again
    // and waits for the next iteration, so that a load or a snapshot lets the clients in.
    private void DeliverComputed()
    {
        for (int left = _workers.ComputedCount; left > 0 && _workers.TryTakeComputed(out Work? work); left--) Deliver(work!);
    }

    private void DeliverFinishedWork()
    {
        _mayHaveFinishedWork = false;
        while (_workers.TryTake(out Work? work)) Deliver(work!);
    }

    private void Deliver(Work work)
    {
        if (work is TlsWork { HostState: TlsContexts contexts }) _links!.Tls.Contexts = contexts;
        _inputs!.WorkDone(work);
    }

    private int TimeoutMs()
    {
        _wakeAt = _node!.NextWake;
        if (_links!.HasReports || _mayHaveFinishedWork) return 0;
        long until = Math.Min(_wakeAt.Value, _links.NextDeadlineMs);
        if (_exitCode is not null && _exitAtMs > _time!.NowMs) until = Math.Min(until, _exitAtMs);
        return (int)Math.Clamp(until - _time!.NowMs, 0, int.MaxValue);
    }

    private bool IsOver() =>
        _exitCode is not null && _workers.Outstanding == 0 && (!_links!.HasOutput || _time!.NowMs >= _exitAtMs);
}
