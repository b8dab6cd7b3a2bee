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
using Hexad.Access;
using Hexad.Calls;
using Hexad.ChangeLog;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.DurableNode;
using Hexad.Keyspace;
using Hexad.Messaging;
using Hexad.Migration;
using Hexad.OneServer;
using Hexad.Options;
using Hexad.Replicating;
using Hexad.Scripting;
using Hexad.Searching;
using Hexad.SeriesQueries;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.SharedFacts;
using Hexad.SingleShard;
using Hexad.Standby;
using Hexad.Storage;
using Hexad.Web;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.Engine;

/// <summary>One node.</summary>
public sealed class Node : INode, IEngineCommands, IDisposable
{
    private readonly OpenLinks _links;
    private readonly SentinelModule? _sentinel;
    private readonly OverdueScripts? _overdueScripts;
    private bool _clockStarted;

    /// <summary>A node that has not started.</summary>
    /// <param name="options">The configuration, which CONFIG SET changes.</param>
    /// <param name="host">Carries out the effects.</param>
    /// <param name="seed">The seed of all random numbers.</param>
    public Node(NodeOptions options, IHost host, ulong seed)
    {
        var nameRandom = new SeededRandom(~seed);
        Serving = new ServingModule(options, host, CommandTable.Set, this, seed, nameRandom);
        State = Serving.State;
        PubSub = new PubSubModule(State, Serving, nameRandom);
        Tracking = new KeyTracking(State, Serving, PubSub, nameRandom);
        Users = new UserTable(State, Serving);
        Permissions = new Permissions(State, Serving);
        StoredUsers = new StoredUsers(State, Users);
        Tls = new TlsModule(State, Users, Permissions);
        Admission = new Admission(State, Serving, Users, Permissions, Tls);
        _links = new OpenLinks(State, Serving.Sessions);
        Revocation = new Revocation(State, Users, _links);
        Scripts = new Scripts(State, Serving, Permissions, () => new DataCopy(this));
        Storage = new StorageModule(State, Serving, Functions, Scripts);
        Replication = new ReplicationModule(State, Serving, Tls, Functions, Scripts, Storage);
        Migrations = new KeyMigrations(State, Serving, Storage);
        if (options.ClusterEnabled)
        {
            Cluster = new ClusterModule(State, Serving, PubSub, Storage, Replication);
            Calls = new CallsModule(State, Serving, Users, Cluster);
            CrossShard = new CrossShardModule(State, Serving, Users, Scripts, Replication, Cluster, Calls);
            Durable = new DurableModule(State, Serving, Replication, Cluster);
            SlotMigrations = new SlotMigrations(State, Serving, Storage, Replication, Cluster, Migrations);
            Changes = new ChangesModule(State, Serving, Storage, Replication, Cluster, Calls, CrossShard, SlotMigrations);
            Standby = new StandbyModule(State, Serving, Functions, Storage, Cluster, Calls, SlotMigrations, Changes)
            {
                Users = () => Users.All,
            };
            Facts = new FactsModule(State, Serving, Users, Cluster, Calls, Changes, Standby, updates => OptionChanges.Apply(this, updates));
            if (options.ClusterSingleShard)
                SingleShard = new SingleShardModule(State, Serving, Cluster) { TryRewriteLog = TryRewriteLog, Store = Facts.Observations! };
            else OneServer = new OneServerModule(Serving, Scripts, Storage, Cluster, Calls, CrossShard, PubSub, Tracking);
            _sentinel = new SentinelModule(Serving, Users, Permissions, Tls, Cluster, SingleShard);
            _overdueScripts = new OverdueScripts(State, Serving, Cluster, Durable);
            ConnectCluster(Cluster, SlotMigrations);
        }

        Search = new SearchModule(State, Serving, Calls);
        Series = new SeriesModule(State, Serving, Calls);
        Web = new WebModule(State, Serving, Users, Permissions, Replication, Cluster, SlotMigrations, () => new InfoReport(this));
        if (Calls is not null) Web.Reports = new ReportCalls(State, Serving, Calls);
        Listeners = new Listeners(State);
        Shutdown = new Shutdown(State, Serving, Storage, Replication, Cluster, Durable, Calls, Facts);
        Connect();
        if (options is { IsSharded: true, PrimaryPort: > 0 }) Converted = new ConvertedMember(State, Serving, Cluster!);
        if (Calls is not null)
        {
            ScriptSharing = new ScriptSharing(State, Scripts, Cluster!, Calls);
            Stops = new PlannedStops(Serving, Calls, ScriptSharing, SingleShard?.Redelivery ?? OneServer!.Taken,
                SingleShard?.Relay ?? Converted?.Relay, OneServer);
        }

        if (Cluster is not null && options.PrimaryPort > 0)
        {
            Action<Predicate<Link>> endRelays = SingleShard is null ? Converted!.EndRelays : SingleShard.EndRelays;
            ClientPorts = new TransientListeners(Serving, Cluster, Listeners, endRelays);
        }
    }

    /// <summary>Options, time, keys and counters.</summary>
    public NodeState State { get; }

    /// <summary>Sessions, dispatch and the commit point.</summary>
    public ServingModule Serving { get; }

    /// <summary>Channels and their subscribers.</summary>
    public PubSubModule PubSub { get; }

    /// <summary>CLIENT TRACKING.</summary>
    public KeyTracking Tracking { get; }

    /// <summary>The users (ACL).</summary>
    public UserTable Users { get; }

    /// <summary>Checks what users may do.</summary>
    public Permissions Permissions { get; }

    /// <summary>Loads and saves users.</summary>
    public StoredUsers StoredUsers { get; }

    /// <summary>TLS.</summary>
    public TlsModule Tls { get; }

    /// <summary>Authentication and protected mode.</summary>
    public Admission Admission { get; }

    /// <summary>Ends the connections of old credentials.</summary>
    public Revocation Revocation { get; }

    /// <summary>Libraries of functions.</summary>
    public Functions Functions => Scripts.Functions;

    /// <summary>Runs scripts and functions.</summary>
    public Scripts Scripts { get; }

    /// <summary>Snapshots and the append-only file.</summary>
    public StorageModule Storage { get; }

    /// <summary>Replication, as primary and as replica.</summary>
    public ReplicationModule Replication { get; }

    /// <summary>The cluster; null outside cluster mode.</summary>
    public ClusterModule? Cluster { get; }

    /// <summary>Queries of time series by their labels.</summary>
    public SeriesModule Series { get; }

    /// <summary>Calls between nodes; null outside cluster mode.</summary>
    public CallsModule? Calls { get; }

    /// <summary>Transactions across shards; null outside cluster mode.</summary>
    public CrossShardModule? CrossShard { get; }

    /// <summary>Durable shards; null outside cluster mode.</summary>
    public DurableModule? Durable { get; }

    /// <summary>Atomic migrations of slots; null outside cluster mode.</summary>
    public SlotMigrations? SlotMigrations { get; }

    /// <summary>The log of changes; null outside cluster mode.</summary>
    public ChangesModule? Changes { get; }

    /// <summary>Follows another cluster, or hands the role to one; null outside cluster mode.</summary>
    public StandbyModule? Standby { get; }

    /// <summary>What holds for the whole cluster; null outside cluster mode.</summary>
    public FactsModule? Facts { get; }

    /// <summary>What clients see of a cluster that stays one shard; null for others.</summary>
    public SingleShardModule? SingleShard { get; }

    /// <summary>Shows a sharded cluster as one server; null for others.</summary>
    public OneServerModule? OneServer { get; }

    /// <summary>Indexes and queries.</summary>
    public SearchModule Search { get; }

    /// <summary>MIGRATE.</summary>
    public KeyMigrations Migrations { get; }

    /// <summary>The port for monitoring tools.</summary>
    public WebModule Web { get; }

    /// <summary>Writes the replies of INFO.</summary>
    public InfoReport Info => field ??= new InfoReport(this);

    /// <summary>Takes the clients of <c>primary-port</c> in a sharded cluster; null for others.</summary>
    internal ConvertedMember? Converted { get; }

    /// <summary>Prepares clients for a hand-over or a shutdown; null outside cluster mode.</summary>
    internal PlannedStops? Stops { get; }

    /// <summary>Copies loaded scripts to the other nodes; null outside cluster mode.</summary>
    internal ScriptSharing? ScriptSharing { get; }

    /// <summary>The listening sockets.</summary>
    internal Listeners Listeners { get; }

    /// <summary>Those that come and go with its state; null without <c>primary-port</c>.</summary>
    internal TransientListeners? ClientPorts { get; }

    /// <summary>SHUTDOWN and the signals that stop the node.</summary>
    public Shutdown Shutdown { get; }

    /// <inheritdoc/>
    public MonotonicMs NextWake
    {
        get
        {
            if (Serving.Atomic.IsAbandoned) return Serving.LongScripts.AnyKept ? State.Now.Monotonic : new(long.MaxValue);
            if (Serving.LongScripts.IsServing)
                return Cluster is null ? new(long.MaxValue) : Durable!.NextWake < Cluster.NextWake ? Durable.NextWake : Cluster.NextWake;
            if (Serving.Sessions.AnyWaiting || Serving.LongScripts.AnyKept) return State.Now.Monotonic;
            MonotonicMs next = Serving.Pause.NextWake;
            if (Serving.Commit.Group.NextWake < next) next = Serving.Commit.Group.NextWake;
            return ModuleOrder.NextWake(this, next);
        }
    }

    /// <summary>Raised when an option has changed that the title of the process shows.</summary>
    public event Action? TitleChanged;

    internal void ChangeTitle() => TitleChanged?.Invoke();

    /// <inheritdoc/>
    public void Start(StepTime now)
    {
        State.StartedAt = now;
        Begin(now);
        OptionChanges.Apply(this, OptionUpdates.All);
        ModuleOrder.Start(this);
        new Startup(State, StoredUsers, Tls, Storage, Replication, Cluster, Durable, Listeners) { Facts = Facts }.Begin();
    }

    /// <inheritdoc/>
    public void ListenerOpened(StepTime now, Listener listener, string? error)
    {
        Begin(now);
        // It can complete a CONFIG SET, and no option may change in the middle of a script.
        if (Serving.LongScripts.IsServing) Serving.LongScripts.Later(() => Listens(listener, error));
        else Listens(listener, error);
    }

    private void Listens(Listener listener, string? error)
    {
        if (ClientPorts?.IsOpening(listener) == true) ClientPorts.Opened(listener, error);
        else Listeners.Opened(listener, error);
    }

    /// <inheritdoc/>
    public void LinkOpened(StepTime now, Link link)
    {
        Begin(now);
        if (Serving.LongScripts.IsActive && Serving.LongScripts.Keeps(link, () => Opened(link))) return;
        Opened(link);
    }

    private void Opened(Link link)
    {
        _links.Add(link);
        if (link.Owner is { } owner) owner.Opened(link);
        else if (ClientPorts?.Excludes(link) == true) link.Close(State.Host, CloseMode.Now);
        else if (link.Listener is { LeadsToPrimary: true } && SingleShard is not null) SingleShard.Connected(link);
        else if (link.Listener is { LeadsToPrimary: true }) Converted!.Connected(link);
        else if (link.Kind == LinkKind.Sentinel) _sentinel!.Accept(link);
        else if (link.Kind == LinkKind.Client) Serving.Sessions.Accept(link);
        else if (link.Kind == LinkKind.BusInbound) Cluster!.Accepted(link);
        else if (link.Kind == LinkKind.Web) Web.Accept(link);
        else link.Close(State.Host, CloseMode.Now);
    }

    /// <inheritdoc/>
    public void Received(StepTime now, Link link, ReadOnlySpan<byte> bytes)
    {
        Begin(now);
        Serving.Background.NoteInput();
        if (link.Kind == LinkKind.Client)
        {
            State.Statistics.BytesIn += bytes.Length;
            State.Statistics.ReadsProcessed++;
            if (!Serving.LongScripts.IsServing) SingleShard?.BeforeCalls();
        }

        if (Serving.LongScripts.IsActive && KeepsReceived(link, bytes)) return;
        Owner(link).Received(link, bytes);
    }

    /// <inheritdoc/>
    public void Foresee(ReadOnlySpan<Arrival> arrivals)
    {
        if (Serving.LongScripts.IsServing) return;
        Foresight.Fetch(arrivals);
        if (_clockStarted) Serving.Dispatcher.Clock.Skip();
    }

    /// <inheritdoc/>
    public void Drained(StepTime now, Link link)
    {
        Begin(now);
        if (Serving.LongScripts.IsActive && Serving.LongScripts.Keeps(link, () => Owner(link).Drained(link))) return;
        Owner(link).Drained(link);
    }

    /// <inheritdoc/>
    public void LinkClosed(StepTime now, Link link, LinkFault fault)
    {
        Begin(now);
        if (Serving.LongScripts.IsActive && Serving.LongScripts.Keeps(link, () => Closed(link, fault))) return;
        Closed(link, fault);
    }

    private static void Closed(Link link, LinkFault fault)
    {
        OpenLinks.Remove(link);
        Owner(link).Closed(link, fault);
    }

    /// <inheritdoc/>
    public void WorkDone(StepTime now, Work work)
    {
        Begin(now);
        if (Serving.LongScripts.IsActive && Serving.LongScripts.Keeps(work)) return;
        if (work is FileWork { Fault: FileFault.NoSpace }) Storage.ChangeMarks?.DiskIsShort();
        if (work is FileWork { Fault: FileFault.NoDescriptor or FileFault.Denied }) Storage.Damage.HasLackedAccess = true;
        if (work.Worker is Worker.Snapshot or Worker.Log or Worker.Compute && work is not FileWork { Verb: FileVerb.FreeSpace })
            State.DataWorkCount++;
        work.WhenDone?.Invoke(work);
    }

    /// <inheritdoc/>
    public void Tick(StepTime now)
    {
        Begin(now);
        // No module may act on a role or on slots that the data has yet to follow.
        while (Serving.LongScripts is { HasEffects: true, IsServing: false }) Serving.LongScripts.TakeKept();
        if (Serving.Atomic.IsAbandoned) return;
        if (Serving.LongScripts.IsServing)
        {
            Cluster?.TickInScript();
            _overdueScripts?.Tick();
            Durable?.Tick();
            Calls?.TickInScript();
            Serving.Commit.Release();
            Calls?.Flush();
            Shutdown.TickInScript();
            return;
        }

        Serving.Pause.Tick();
        ModuleOrder.Tick(this);
    }

    /// <inheritdoc/>
    public void EndBatch(StepTime now)
    {
        // 1. Inputs that a script has kept waiting come first, since they may change the role or the slots for all that follows. After
        //    an abandoned script the data has half of its writes, so nothing may run or leave.
        if (Serving.LongScripts.AnyKept) Serving.LongScripts.TakeKept();
        if (Serving.Atomic.IsAbandoned) return;

        // 2. Commands run. A single shard first follows its role and puts jobs back. Clients that wait for keys are served before those
        //    that are queued, which could take their elements. Serving a client queues it.
        SingleShard?.EndBatch();
        _sentinel?.EndBatch();
        Converted?.EndBatch();
        OneServer?.EndBatch();
        Serving.KeyWaits.Serve();
        Calls?.Run();
        Serving.Sessions.RunQueued();
        CrossShard?.EndBatch();
        Calls?.Run();
        if (Serving.Atomic.IsAbandoned) return;
        if (State.IsStandby) Standby!.EndBatch();

        // 3. A replica applies and confirms its stream, and a primary feeds its replicas. What a replica has applied can make keys ready.
        Replication.EndBatch();
        Serving.KeyWaits.Serve();

        // 4. No command runs from here on. Invalidations and expired keys join the output and the stream, and the log gets the stream.
        Tracking.EndBatch();
        Serving.Dispatcher.PropagatePending();
        if (Serving.ChangeLog is not null) Changes!.EndBatch();
        if (!Serving.Commit.Group.IsOn) Storage.Aof.Writer.EndBatch();
        if (_clockStarted)
        {
            long tookNs = Serving.Dispatcher.Clock.EndIteration();
            Cluster?.EndIteration(tookNs);
        }

        // 5. The stream is complete, so the seal knows what each reply waits for. For a read without a lease it asks for a round trip,
        //    which joins the group of writes. What is safe leaves: replies, and then messages for other nodes.
        Serving.Commit.Seal();
        if (Serving.Commit.Group.TryClose() && Serving.Commit.Gate.IsOn)
        {
            if (Serving.Commit.Group.IsOn) Storage.Aof.Writer.EndBatch();
            Replication.Primary.FeedAll();
        }
        else if (Serving.Commit.Group.IsAppendDue) Storage.Aof.Writer.EndBatch();

        Serving.Commit.Release();
        PubSub.EndBatch();
        Calls?.Flush();
        Serving.Background.EndBatch();
        _clockStarted = false;
    }

    /// <inheritdoc/>
    public void StopRequested(StepTime now, StopReason reason)
    {
        Begin(now);
        if (!Serving.LongScripts.IsServing)
        {
            Stop(reason);
            return;
        }

        Shutdown.SignalledInScript();
        Serving.LongScripts.Later(() => Stop(reason));
    }

    /// <inheritdoc/>
    public void ReloadRequested(StepTime now)
    {
        Begin(now);
        Tls.Reload();
    }

    /// <inheritdoc/>
    public void WasBusy(StepTime now, long durationMs)
    {
        Begin(now);
        State.BusyMs += durationMs;
        if (Cluster is { IsStarted: true }) Cluster.Machine.WasBusy(now, durationMs);
    }

    /// <inheritdoc/>
    public BusyPlan? BusyPlan => Cluster is null ? null
        : SignsOfLife.PlanFor(State.Options, Web.Pages.ProbesWhileBusy(), hasGivenWay: Durable!.Machine is { HasGivenWay: true });

    /// <inheritdoc/>
    public void HandshakeFailed() => State.Statistics.FailedTlsHandshakes++;

    private void Stop(StopReason reason)
    {
        bool isInterrupt = reason == StopReason.Interrupt;
        State.Host.Log(LogLevel.Warning, $"Received {(isInterrupt ? "SIGINT" : "SIGTERM")} scheduling shutdown...");
        Shutdown.Begin(null, isInterrupt ? State.Options.ShutdownOnSigint.Ways : State.Options.ShutdownOnSigterm.Ways);
    }

    /// <inheritdoc/>
    public NodePhase Phase => State.Phase;

    /// <inheritdoc/>
    public bool IsReplica => Replication.IsReplica;

    /// <inheritdoc/>
    public string CrashNotes()
    {
        string running = Serving.Dispatcher.Running is { } session
            ? $"Running command: {session.LastCommand?.Name}, client id={session.Id} addr={session.PeerText}"
            : "Running command: none";
        return running + "\n\nLast commands, newest first:\n" + Serving.Recent.Text(State.Commands) + "\n" + new InfoReport(this).Text();
    }

    /// <summary>Frees all memory; the node may not be used afterwards.</summary>
    public void Dispose()
    {
        SlotMigrations?.Export?.Dispose();
        Storage.ArrivingValues.DropAll();
        Search.Dispose();
        State.Databases.Dispose();
        DisposeRest();
    }

    /// <summary>The same for a node that has failed: its data may be broken, and is not looked at.</summary>
    public void Abandon()
    {
        State.Databases.Abandon();
        DisposeRest();
    }

    void IEngineCommands.Run(CommandRow row, ref CommandContext call, Session session)
    {
        if (Serving.ShardObserver is { } observer && session.IsClient)
        {
            if (session.Transaction is { Next: 0 } queued && Serving.Transactions.IsExec(row))
                UnshardableTransactions.Count(queued, session, observer);
            UnshardableTransactions.CountCall(row, call.Arguments, session, observer);
        }

        if (SingleShard?.RefusalOf(row, session) is { } refusal) call.Reply.Error(refusal);
        else CommandTable.Invoke(row, ref call, session, this);
    }

    private void DisposeRest()
    {
        OneServer?.Dispose();
        PubSub.Dispose();
        Tracking.Dispose();
        Replication.Backlog?.Dispose();
        Serving.Dispose();
    }

    // What a module needs of one above it.
    private void Connect()
    {
        Serving.AccessControl = Permissions;
        Serving.Messages = PubSub;
        Serving.Tracker = Tracking;
        Serving.ScriptFlags = Scripts;
        Serving.ReplicaSessions = Replication.Primary;
        Serving.MigrationHolds = new MigrationHolds(Migrations, SlotMigrations);
        Serving.MemoryUsers.AddRange([Search, Scripts, Replication]);
        Serving.Sessions.Accepted += Admission.Greet;
        Serving.LongScripts.Interrupting += Replication.Primary.FeedAll;
        Serving.LongScripts.Interrupting += Storage.Aof.Writer.EndBatch;
        Serving.Atomic.Discarded += () => UnpropagatedWrites.Drop(Storage, Functions, Replication);
        Storage.Indexes = Search.Stored;
        Storage.DataHistory = Replication;
        Storage.OpenMigrations = new OpenMigrations(Migrations, SlotMigrations);
    }

    private void ConnectCluster(ClusterModule cluster, SlotMigrations migrations)
    {
        Storage.BesideKeys.Kinds.AddRange(RecordKinds.Of(Serving.OpenTransactions!, Standby!, Storage.ChangeMarks!, Facts!.Record));
        Serving.Atomic.Ownership = cluster.View;
        Serving.Refusals.WhyStopped = () =>
            cluster.Shards is { HasStopped: true } shard ? shard.WhyNotServing : cluster.Machine.WhyHeldBack;
        Storage.Damage.Outlook = () => DamagedNode.OutlookOf(cluster, Facts.MayReadersNeedEarlierChanges);
        PubSub.Cluster = cluster;
        Replication.Shard = cluster;
        cluster.Moves = migrations;
        migrations.NodeReport = () => NodeReport.Of(State, Serving, cluster, migrations, Web, withSlowCalls: false);
        if (SingleShard is not null) return;
        Serving.Router = cluster.Router;
        State.Set(NodeConditions.Cluster, true);
    }

    private void Begin(StepTime now)
    {
        State.SetClock(now);
        if (_clockStarted) return;
        _clockStarted = true;
        Serving.Dispatcher.Clock.StartIteration();
        Serving.ClientMemory.Enforce();
        Cluster?.BeginIteration();
    }

    private bool KeepsReceived(Link link, ReadOnlySpan<byte> bytes)
    {
        byte[] copy = bytes.ToArray();
        // If the host read on, it could find the end of a client's input, and close the link before the kept request has its reply.
        // And it could begin to relay later bytes by itself.
        // A newline from a client is no keepalive: it can be the last byte of a request.
        bool isKeepAlive = link is { Kind: LinkKind.Primary or LinkKind.AsClient, RelaysTo: null }
            && !bytes.ContainsAnyExcept((byte)'\n');
        bool mayReadOn = isKeepAlive || link.Owner is Session { IsClient: false };
        return Serving.LongScripts.Keeps(link, Take, mayReadOn ? copy.Length : int.MaxValue);

        void Take()
        {
            if (link.Kind == LinkKind.Client && !Serving.LongScripts.IsServing) SingleShard?.BeforeCalls();
            Owner(link).Received(link, copy);
        }
    }

    private static ILinkOwner Owner(Link link)
    {
        Invariant.That(link.Owner is not null);
        return link.Owner;
    }

    private bool TryRewriteLog()
    {
        if (Storage.Aof.IsRewriting) return false;
        if (State.Options.AppendOnly) _ = Storage.Aof.Rewrite(atOnce: false);
        return true;
    }
}
