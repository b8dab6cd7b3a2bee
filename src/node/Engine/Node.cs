// One node: a deterministic, single-threaded state machine.
//
//   inputs (INode) ─▶ Session ─▶ Dispatcher ─▶ command ─▶ propagation ─▶ effects (IHost)
//
// It has no socket, file, clock, thread or random source: bytes, completions and time come in through INode, effects go out through IHost.
// Two nodes with the same inputs and the same seed do exactly the same.
//
// This file connects the modules and passes inputs on. What a module does, counts and reports is in the module.
using System;
using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Engine.Seam;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.Engine;

/// <summary>One node.</summary>
public sealed class Node : INode, IDisposable
{
    private readonly List<IModule> _modules = [];
    private bool _clockStarted;

    /// <summary>A node that has not started.</summary>
    /// <param name="options">The configuration, which CONFIG SET changes.</param>
    /// <param name="host">Carries out the effects.</param>
    /// <param name="seed">The seed of all random numbers.</param>
    public Node(NodeOptions options, IHost host, ulong seed)
    {
        Options = options;
        Host = host;
        SeededRandom = new SeededRandom(seed);
        RunId = SeededRandom.Id();
        var settings = new KeyspaceSettings(options.ClusterEnabled ? options.ClusterDatabases : options.Databases, options.ClusterEnabled);
        Databases = new Databases(settings, options, SeededRandom, new RemovedKeys(this));
        StartupBytes = Databases.UsedBytes;
        Services = new EngineServices(this, Databases, SeededRandom);
        Dispatcher = new Dispatcher(this);
        Sessions = new SessionTable(this);
        Segments.MayGrow = Sessions.MayGrow;
        Admission = new Admission(this);
        Users = new UserTable(this);
        Permissions = new Permissions(this);
        StoredUsers = new StoredUsers(this);
        var nameDice = new SeededRandom(~seed);
        KeyWaits = new KeyWaits(this, nameDice);
        Watches = new Watches(this, nameDice);
        Transactions = new Transactions(this);
        Migrations = new KeyMigrations(this);
        Scripts = new Scripts(this);
        LongScripts = new LongScripts(this);
        Functions = new Functions(this);
        Pause = new ClientPause(this);
        ClientMemory = new ClientMemory(this);
        Observer = new CallObserver(this);
        Monitors = new Monitors(this);
        Latency = new LatencyMonitor(this);
        Eviction = new Eviction(this);
        ReplicaExpiry = new ReplicaExpiry(this);
        Shutdown = new Shutdown(this);
        Listeners = new Listeners(this);
        Files = new OwnedFiles(this);
        TemporaryFiles = new TemporaryFiles(this);
        Cron = new Cron(this);
        Web = new WebModule(this);
        Tls = new TlsModule(this);
        _modules.Add(Tls);
        _modules.Add(Listeners);
        _modules.Add(Web);
        _modules.Add(Cron);
        _modules.Add(Shutdown);
        Persistence = new PersistenceModule(this);
        Aof = new AofModule(this);
        Commit = new CommitPoint(this, Aof.Writer);
        Replication = new ReplicationModule(this);
        if (options.ClusterEnabled)
        {
            Cluster = new ClusterModule(this);
            SlotMigrations = new SlotMigrations(this);
            _modules.Add(Cluster);
            _modules.Add(SlotMigrations);
            Set(NodeConditions.Cluster, true);
        }

        PubSub = new PubSubModule(this, nameDice);
        Tracking = new KeyTracking(this, nameDice);
        _modules.Add(Persistence);
        _modules.Add(Aof);
        _modules.Add(Replication);
        _modules.Add(KeyWaits);
        _modules.Add(Migrations);
        _modules.Add(PubSub);
        _modules.Add(Tracking);
    }

    public NodeOptions Options { get; }

    public IHost Host { get; }

    public SeededRandom SeededRandom { get; }

    public Databases Databases { get; }

    /// <summary>Memory of the keyspace without keys.</summary>
    public long StartupBytes { get; }

    public EngineServices Services { get; }

    public Dispatcher Dispatcher { get; }

    public SessionTable Sessions { get; }

    public Admission Admission { get; }

    /// <summary>The users (ACL).</summary>
    internal UserTable Users { get; }

    /// <summary>Loads and saves users.</summary>
    internal StoredUsers StoredUsers { get; }

    /// <summary>Checks what users may do.</summary>
    internal Permissions Permissions { get; }

    /// <summary>MULTI and EXEC.</summary>
    internal Transactions Transactions { get; }

    /// <summary>MIGRATE.</summary>
    internal KeyMigrations Migrations { get; }

    /// <summary>Atomic migrations of slots; null outside cluster mode.</summary>
    internal SlotMigrations? SlotMigrations { get; }

    /// <summary>Runs scripts and functions.</summary>
    internal Scripts Scripts { get; }

    /// <summary>Libraries of functions.</summary>
    internal Functions Functions { get; }

    /// <summary>Serves other clients while a script runs for long.</summary>
    internal LongScripts LongScripts { get; }

    /// <summary>WATCH.</summary>
    internal Watches Watches { get; }

    /// <summary>Channels and their subscribers.</summary>
    internal PubSubModule PubSub { get; }

    /// <summary>CLIENT TRACKING.</summary>
    internal KeyTracking Tracking { get; }

    /// <summary>Clients that are blocked on keys.</summary>
    internal KeyWaits KeyWaits { get; }

    /// <summary>CLIENT PAUSE, and pauses during a failover.</summary>
    public ClientPause Pause { get; }

    /// <summary>The cluster; null outside cluster mode.</summary>
    public ClusterModule? Cluster { get; }

    public Monitors Monitors { get; }

    /// <summary>The latency monitor.</summary>
    public LatencyMonitor Latency { get; }

    /// <summary>The last calls, for the report of a crash.</summary>
    internal RecentCalls Recent { get; } = new();

    public Eviction Eviction { get; }

    public Shutdown Shutdown { get; }

    /// <summary>Expiration of keys that exist only on this writable replica.</summary>
    internal ReplicaExpiry ReplicaExpiry { get; }

    /// <summary>Files that are locked for this node.</summary>
    internal OwnedFiles Files { get; }

    /// <summary>Temporary files for snapshots.</summary>
    internal TemporaryFiles TemporaryFiles { get; }

    /// <summary>Snapshots on disk.</summary>
    public PersistenceModule Persistence { get; }

    /// <summary>The append-only file.</summary>
    internal AofModule Aof { get; }

    /// <summary>Replication, as primary and as replica.</summary>
    public ReplicationModule Replication { get; }

    public Statistics Statistics { get; private set; } = new();

    /// <summary>CONFIG RESETSTAT.</summary>
    internal void ResetStatistics()
    {
        // Bytes that have been sent until now belong to the old statistics.
        ClientMemory.Measure();
        Statistics = new Statistics();
    }

    /// <summary>Memory that clients take.</summary>
    public ClientMemory ClientMemory { get; }

    /// <summary>Periodic work.</summary>
    internal Cron Cron { get; }

    /// <summary>Passes calls to monitors, the slow log and the latency monitor.</summary>
    internal CallObserver Observer { get; }

    /// <summary>How long DEBUG SLEEP has slept in this step: clients that are served afterwards see a later time.</summary>
    internal long SleptMs { get; set; }

    /// <summary>Whether RESTORE verifies checksums (DEBUG SET-SKIP-CHECKSUM-VALIDATION).</summary>
    public bool ChecksPayloads { get; set; } = true;

    /// <summary>The pool of output buffers.</summary>
    public SegmentPool Segments { get; } = new();

    /// <summary>A random ID of this run.</summary>
    public HexId RunId { get; }

    /// <summary>The time of the current step.</summary>
    public StepTime Now { get; private set; }

    /// <summary>When the node started.</summary>
    public StepTime StartedAt { get; private set; }

    /// <summary>Receivers of propagated commands.</summary>
    public List<IPropagationSink> Sinks { get; } = [];

    /// <summary>The <see cref="NodeConditions"/> that are set.</summary>
    internal uint Conditions { get; private set; }

    /// <inheritdoc/>
    public MonotonicMs NextWake
    {
        get
        {
            if (LongScripts.IsServing) return Cluster?.NextWake ?? new MonotonicMs(long.MaxValue);
            if (Sessions.AnyWaiting || LongScripts.AnyKept) return Now.Monotonic;
            MonotonicMs next = Pause.NextWake;
            foreach (IModule module in _modules)
                if (module.NextWake < next) next = module.NextWake;
            return next;
        }
    }

    /// <summary>Sets or clears a condition.</summary>
    public void Set(NodeConditions condition, bool holds)
    {
        if (holds) Conditions |= (uint)condition;
        else Conditions &= ~(uint)condition;
        if (condition == NodeConditions.Replica && !holds) ReplicaExpiry.Clear();
    }

    /// <summary>The only way for output to leave.</summary>
    internal CommitPoint Commit { get; }

    /// <summary>The listening sockets for clients.</summary>
    internal Listeners Listeners { get; }

    /// <summary>The port for monitoring tools.</summary>
    internal WebModule Web { get; }

    /// <summary>TLS.</summary>
    internal TlsModule Tls { get; }

    /// <summary>Raised when an option has changed that the title of the process shows.</summary>
    public event Action? TitleChanged;

    internal void ChangeTitle() => TitleChanged?.Invoke();

    /// <inheritdoc/>
    public void Start(StepTime now)
    {
        StartedAt = now;
        Begin(now);
        OptionChanges.Apply(this, OptionUpdates.All);
        foreach (IModule module in _modules) module.Start();
    }

    /// <inheritdoc/>
    public void ListenerOpened(StepTime now, Listener listener, string? error)
    {
        Begin(now);
        Listeners.Opened(listener, error);
    }

    /// <inheritdoc/>
    public void LinkOpened(StepTime now, Link link)
    {
        Begin(now);
        if (LongScripts.IsActive && LongScripts.Keeps(link, () => Opened(link))) return;
        Opened(link);
    }

    private void Opened(Link link)
    {
        if (link.Owner is { } owner) owner.Opened(link);
        else if (link.Kind == LinkKind.Client) Sessions.Accept(link);
        else if (link.Kind == LinkKind.BusInbound) Cluster!.Accepted(link);
        else if (link.Kind == LinkKind.Web) Web.Accept(link);
        else Host.Close(link, CloseMode.Now);
    }

    /// <inheritdoc/>
    public void Received(StepTime now, Link link, ReadOnlySpan<byte> bytes)
    {
        Begin(now);
        if (link.Kind == LinkKind.Client)
        {
            Statistics.BytesIn += bytes.Length;
            Statistics.ReadsProcessed++;
        }

        if (LongScripts.IsActive && KeepsReceived(link, bytes)) return;
        Owner(link).Received(link, bytes);
    }

    /// <inheritdoc/>
    public void Drained(StepTime now, Link link)
    {
        Begin(now);
        if (LongScripts.IsActive && LongScripts.Keeps(link, () => Owner(link).Drained(link))) return;
        Owner(link).Drained(link);
    }

    /// <inheritdoc/>
    public void LinkClosed(StepTime now, Link link, LinkFault fault)
    {
        Begin(now);
        if (LongScripts.IsActive && LongScripts.Keeps(link, () => Owner(link).Closed(link, fault))) return;
        Owner(link).Closed(link, fault);
    }

    /// <inheritdoc/>
    public void WorkDone(StepTime now, Work work)
    {
        Begin(now);
        if (LongScripts.IsActive && LongScripts.Keeps(work)) return;
        work.WhenDone?.Invoke(work);
    }

    /// <inheritdoc/>
    public void Tick(StepTime now)
    {
        Begin(now);
        if (LongScripts.IsServing)
        {
            Cluster?.TickInScript();
            Commit.Release();
            return;
        }

        Pause.Tick();
        foreach (IModule module in _modules) module.Tick();
        Dispatcher.PropagatePending();
    }

    /// <inheritdoc/>
    public void EndBatch(StepTime now)
    {
        if (LongScripts.AnyKept) LongScripts.TakeKept();
        KeyWaits.Serve();
        Sessions.RunQueued();
        Replication.EndBatch();
        KeyWaits.Serve();
        Tracking.EndBatch();
        Dispatcher.PropagatePending();
        Aof.Writer.EndBatch();
        if (_clockStarted)
        {
            long tookNs = Dispatcher.Clock.EndIteration();
            Cluster?.EndIteration(tookNs);
        }

        Commit.Seal();
        Commit.Release();
        _clockStarted = false;
    }

    /// <inheritdoc/>
    public void StopRequested(StepTime now, StopReason reason)
    {
        Begin(now);
        if (LongScripts.IsServing) LongScripts.Later(() => Stop(reason));
        else Stop(reason);
    }

    /// <inheritdoc/>
    public void ReloadRequested(StepTime now)
    {
        Begin(now);
        Tls.Reload();
    }

    /// <inheritdoc/>
    public void HandshakeFailed() => Statistics.FailedTlsHandshakes++;

    private void Stop(StopReason reason)
    {
        bool isInterrupt = reason == StopReason.Interrupt;
        Host.Log(LogLevel.Warning, $"Received {(isInterrupt ? "SIGINT" : "SIGTERM")} scheduling shutdown...");
        Shutdown.Begin(null, isInterrupt ? Options.ShutdownOnSigint.Ways : Options.ShutdownOnSigterm.Ways);
    }

    /// <inheritdoc/>
    public NodePhase Phase =>
        Shutdown.IsInProgress ? NodePhase.Stopping : Listeners.AreOpen && !Persistence.IsLoading ? NodePhase.Ready : NodePhase.Starting;

    /// <inheritdoc/>
    public bool IsReplica => Replication.IsReplica;

    /// <inheritdoc/>
    public string CrashNotes()
    {
        string running = Dispatcher.Running is { } session
            ? $"Running command: {session.LastCommand?.Name}, client id={session.Id} addr={session.PeerText}"
            : "Running command: none";
        return running + "\n\nLast commands, newest first:\n" + Recent.Text() + "\n" + new InfoReport(this).Text([]);
    }

    /// <summary>Frees all memory; the node may not be used afterwards.</summary>
    public void Dispose()
    {
        SlotMigrations?.Export?.Dispose();
        Databases.Dispose();
        DisposeRest();
    }

    /// <summary>The same for a node that has failed: its data may be broken, and is not looked at.</summary>
    public void Abandon()
    {
        Databases.Abandon();
        DisposeRest();
    }

    private void DisposeRest()
    {
        KeyWaits.Dispose();
        Watches.Dispose();
        PubSub.Dispose();
        Tracking.Dispose();
        Replication.Backlog?.Dispose();
        Sessions.SpareInput.Dispose();
        Segments.Dispose();
    }

    private void Begin(StepTime now)
    {
        Now = now;
        Databases.Now = now.Wall;
        SleptMs = 0;
        if (_clockStarted) return;
        _clockStarted = true;
        Dispatcher.Clock.StartIteration();
        ClientMemory.Enforce();
        Cluster?.BeginIteration();
    }

    /// <summary>Puts the clock back for a script that goes on, and forward when it has ended.</summary>
    internal void SetClock(StepTime time)
    {
        Now = time;
        Databases.Now = time.Wall;
    }

    private bool KeepsReceived(Link link, ReadOnlySpan<byte> bytes)
    {
        byte[] copy = bytes.ToArray();
        return LongScripts.Keeps(link, () => Owner(link).Received(link, copy), stopsReading: true);
    }

    private static ILinkOwner Owner(Link link)
    {
        Invariant.That(link.Owner is not null);
        return link.Owner;
    }
}
