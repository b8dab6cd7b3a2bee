using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.Serving;

/// <summary>
/// The way of a request from its bytes to its reply: sessions, dispatch, refusals, blocking, transactions, propagation and the commit
/// point. What that needs of the modules above are the interfaces in the folder Needs, which the node connects before it starts.
/// </summary>
public sealed class ServingModule : IDisposable
{
    /// <param name="options">The configuration.</param>
    /// <param name="host">Carries out the effects.</param>
    /// <param name="commands">The commands that exist.</param>
    /// <param name="engineCommands">Runs those that need modules.</param>
    /// <param name="seed">The seed of the node's random numbers.</param>
    /// <param name="nameRandom">Random numbers for tables of names.</param>
    public ServingModule(
        NodeOptions options, IHost host, CommandSet commands, IEngineCommands engineCommands, ulong seed, SeededRandom nameRandom)
    {
        State = new NodeState(options, host, commands, seed, new RemovedKeys(this));
        BehindReply = new OutputQueue(State.Segments);
        Services = new EngineServices(State, this, State.Databases, State.SeededRandom);
        Dispatcher = new Dispatcher(State, this, engineCommands);
        Sessions = new SessionTable(State, this);
        KeyWaits = new KeyWaits(State, this, nameRandom);
        Watches = new Watches(State, this, nameRandom);
        Transactions = new Transactions(State, this);
        LongScripts = new LongScripts(State, this);
        Pause = new ClientPause(State, this);
        ApplicationPause = new ApplicationPause(this);
        ClosedSlots = new ClosedSlots(State, Sessions);
        Handover = new ClientHandover(State, this);
        Atomic = new AtomicRun(State, this);
        Part = new RunningPart(State, this);
        OnCopies = new CallOnCopies(State, this, engineCommands);
        Refusals = new Refusals(State);
        Commit = new CommitPoint(State, this);
        Buffers = new BufferBudget(State);
        ClientMemory = new ClientMemory(State, this);
        Eviction = new Eviction(State, this);
        ReplicaExpiry = new ReplicaExpiry(State, this);
        Observer = new CallObserver(State, this);
        if (State.Options.ClusterSingleShard) ShardObserver = new ShardObserver(State, this);
        Monitors = new Monitors(State, this);
        Latency = new LatencyMonitor(State);
        Background = new BackgroundScheduler(State, this);
        Cron = new Cron(State, this);
        State.Segments.MayGrow = Sessions.MayGrow;
        State.BecamePrimary += ReplicaExpiry.Clear;
        State.Loaded += Services.KeysLoaded;
    }

    /// <summary>Raised by CONFIG RESETSTAT.</summary>
    public event Action? StatisticsReset;

    /// <summary>What the machine has left for buffers.</summary>
    public BufferBudget Buffers { get; }

    /// <summary>Options, time, keys and counters.</summary>
    public NodeState State { get; }

    /// <summary>What data commands need from the node.</summary>
    public EngineServices Services { get; }

    /// <summary>Runs requests.</summary>
    public Dispatcher Dispatcher { get; }

    /// <summary>All sessions.</summary>
    public SessionTable Sessions { get; }

    /// <summary>Clients that are blocked on keys.</summary>
    public KeyWaits KeyWaits { get; }

    /// <summary>WATCH.</summary>
    public Watches Watches { get; }

    /// <summary>MULTI and EXEC.</summary>
    public Transactions Transactions { get; }

    /// <summary>The script or transaction that runs.</summary>
    public AtomicRun Atomic { get; }

    /// <summary>The part of a transaction across shards that runs.</summary>
    public RunningPart Part { get; }

    /// <summary>The script or transaction that runs on copies of its keys.</summary>
    public CallOnCopies OnCopies { get; }

    /// <summary>Serves other clients while a script runs for long.</summary>
    public LongScripts LongScripts { get; }

    /// <summary>CLIENT PAUSE, and pauses during a failover.</summary>
    public ClientPause Pause { get; }

    /// <summary>Keeps applications out during a restore.</summary>
    public ApplicationPause ApplicationPause { get; }

    public ClosedSlots ClosedSlots { get; }

    /// <summary>Keeps the clients of a single shard until its next primary has been announced.</summary>
    public ClientHandover Handover { get; }

    /// <summary>Why writes are refused.</summary>
    public Refusals Refusals { get; }

    /// <summary>The only way for output to leave.</summary>
    public CommitPoint Commit { get; }

    /// <summary>Memory that clients take.</summary>
    public ClientMemory ClientMemory { get; }

    /// <summary>Keeps memory below <c>maxmemory</c>.</summary>
    public Eviction Eviction { get; }

    /// <summary>Expiration of keys that exist only on this writable replica.</summary>
    public ReplicaExpiry ReplicaExpiry { get; }

    /// <summary>Passes calls to monitors, the slow log and the latency monitor.</summary>
    public CallObserver Observer { get; }

    /// <summary>Null unless this node belongs to a single shard.</summary>
    public ShardObserver? ShardObserver { get; }

    /// <summary>Clients in MONITOR.</summary>
    public Monitors Monitors { get; }

    /// <summary>The latency monitor.</summary>
    public LatencyMonitor Latency { get; }

    /// <summary>Runs work that takes long in steps between those of clients.</summary>
    public BackgroundScheduler Background { get; }

    /// <summary>Periodic work.</summary>
    public Cron Cron { get; }

    /// <summary>The last calls, for the report of a crash.</summary>
    public RecentCalls Recent { get; } = new();

    /// <summary>What each slot costs, if it is counted.</summary>
    public SlotStatistics SlotUse { get; } = new();

    /// <summary>Receivers of propagated commands.</summary>
    public List<IPropagationSink> Sinks { get; } = [];

    /// <summary>Modules whose memory counts for <c>maxmemory</c>.</summary>
    public List<IMemoryUser> MemoryUsers { get; } = [];

    /// <summary>Sends clients where their keys are; null outside cluster mode.</summary>
    public ISlotRouter? Router { get; set; }

    /// <summary>Remembers what workers take from lists; null unless the node belongs to a single shard.</summary>
    public IRedelivery? Redelivery { get; set; }

    /// <summary>Null outside cluster mode.</summary>
    public IPlannedStops? PlannedStops { get; set; }

    /// <summary>Transactions across shards; null outside cluster mode.</summary>
    public IOpenTransactions? OpenTransactions { get; set; }

    /// <summary>Their locks; null while none of them is open here.</summary>
    public ITransactionLocks? Locks { get; set; }

    /// <summary>The log of changes; null while it is off.</summary>
    public IChangeLog? ChangeLog { get; set; }

    /// <summary>The same while only the other shards have it, since that of this node has no slots. It can only be read.</summary>
    public IChangeLog? LogOfOthers { get; set; }

    /// <summary>What this shard is to another cluster; null outside cluster mode.</summary>
    public IStandby? Standby { get; set; }

    /// <summary>Checks the writes of the running script; null unless that comes from the log or the stream of another server.</summary>
    public IScriptScreen? ScriptScreen { get; set; }

    /// <summary>Checks what users may do.</summary>
    public IAccessControl AccessControl { get; set; } = null!;

    /// <summary>Channels and their subscribers.</summary>
    public IMessages Messages { get; set; } = null!;

    /// <summary>CLIENT TRACKING.</summary>
    public IKeyTracker Tracker { get; set; } = null!;

    /// <summary>What scripts declare.</summary>
    public IScriptFlags ScriptFlags { get; set; } = null!;

    /// <summary>The replicas of this node.</summary>
    public IReplicaSessions ReplicaSessions { get; set; } = null!;

    /// <summary>Keys and slots that are on their way to another node.</summary>
    public IMigrationHolds MigrationHolds { get; set; } = null!;

    /// <summary>Whether any client tracks keys. Every call asks this, and <see cref="Tracker"/> only then.</summary>
    public bool IsTracking { get; set; }

    /// <summary>Messages that the running call has caused for its own client, which follow its reply.</summary>
    public OutputQueue BehindReply { get; }

    /// <summary>CONFIG RESETSTAT.</summary>
    public void ResetStatistics()
    {
        // Bytes that have been sent until now belong to the old statistics.
        ClientMemory.Measure();
        State.Statistics = new Statistics(State.Commands.Count);
        foreach (IoThreadCounts thread in State.Host.IoThreads) thread.Reads = thread.Writes = 0;
        StatisticsReset?.Invoke();
    }

    /// <summary>Frees the memory of waits, watches and buffers.</summary>
    public void Dispose()
    {
        KeyWaits.Dispose();
        Watches.Dispose();
        Sessions.SpareInput.Dispose();
        State.Segments.Dispose();
    }
}
