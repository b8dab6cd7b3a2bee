// The node's part in the cluster: joins the machine of Hexad.Cluster to the seam.
//
//   start:  lock nodes.conf and the dump ─▶ read nodes.conf ─▶ machine.Start ─▶ listen on the bus port
//   then:   bus links ─▶ BusLink ─▶ machine ─▶ BusEffects ─▶ links, nodes.conf, replication, keyspace
//
// It decides nothing about the cluster. What it adds is where things are: options, files, links, keys.
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Messaging;
using Hexad.Options;
using Hexad.Replicating;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;

namespace Hexad.Clustering;

/// <summary>The node's part in the cluster; there is one in cluster mode only.</summary>
public sealed class ClusterModule : IModule, IClusterNeighbours, IClusterChannels, IShardMembership
{
    /// <summary>Why a primary that has just started does not give its keys away: a replica may have newer ones.</summary>
    public const string JustStarted = "This node has just started, and a replica may have newer data. Try again in a few seconds";

    private const int StoppingTickMs = 20;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly StorageModule _storage;
    private readonly ReplicationModule _replication;
    private readonly BusEffects _effects;
    private readonly List<(long Version, Action<Session> Then, Session Session)> _awaitingSave = [];
    private MonotonicMs _nextLook = new(long.MaxValue);
    private MonotonicMs _cronAt;
    private Action? _afterHandOver;
    private MonotonicMs _iterationBegan;
    private long _changesBefore;
    private bool _isStopping;

    public ClusterModule(NodeState node, ServingModule serving, PubSubModule pubSub, StorageModule storage, ReplicationModule replication)
    {
        _node = node;
        _serving = serving;
        _storage = storage;
        _replication = replication;
        _effects = new BusEffects(node, serving, pubSub, storage, replication, this);
        Machine = new ClusterMachine(node.Options, new SeededRandom(node.SeededRandom.Next()), _effects, this);
        Routing = new ShardRouting(Machine, () => node.Now);
        Reach = new ShardReach(node, this);
        Members = new MemberCommands(node, this);
        View = new RoutingView(node, serving, this);
        Router = new SlotRouter(node, serving, this, View);
        KeyGroups = new KeyGroupsModule(node, serving, storage, replication, this);
        Machine.Slots.Released = pubSub.DropSlot;
        node.AddressForTool = () => IsStarted ? Machine.Myself.AddressForTool : "HOST:PORT";
    }

    /// <summary>The atomic migrations of slots.</summary>
    public ISlotMoves Moves { get; set; } = null!;

    /// <summary>Raised after an operator's command, which may have changed this node's slots or its cluster.</summary>
    public event Action? Operated;

    /// <summary>The sources of slots that move key by key.</summary>
    public ISlotSources Sources { get; set; } = null!;

    /// <summary>Returns what to set if nodes with this one's options and users cannot call each other; else null.</summary>
    public Func<string?> WhyNoCalls { get; set; } = null!;

    /// <summary>The bus and the routing table, for the rules of durable shards.</summary>
    public ShardRouting Routing { get; }

    /// <summary>The rules of durable shards; to be set before the bus opens.</summary>
    public IShardDecisions? Shards
    {
        get => Routing.Shards;
        set => Routing.Shards = value;
    }

    /// <summary>Whether this node reaches a shard that serves.</summary>
    public ShardReach Reach { get; }

    internal MemberCommands Members { get; }

    /// <summary>The cluster as the running call sees it.</summary>
    public RoutingView View { get; }

    bool IShardMembership.IsComingBack => IsStarted && Machine.IsComingBack;

    string IShardMembership.NodeId => Machine.Myself.Id.ToString();

    (int Rank, int MemberCount) IShardMembership.RankInShard()
    {
        ClusterNode primary = Machine.Myself.Primary ?? Machine.Myself;
        ClusterNode[] members = [primary, .. primary.Replicas];
        return (Array.FindAll(members, member => member.Id.CompareTo(Machine.Myself.Id) < 0).Length, members.Length);
    }

    bool IClusterChannels.IsOfShard(int slot) => Router.IsOfShard(slot);

    /// <summary>The port of the cluster bus.</summary>
    public int BusPort => _node.Options.BusPort;

    /// <summary>Number of connections to and from other nodes.</summary>
    public int LinkCount => _effects.LinkCount;

    /// <inheritdoc cref="BusEffects.OtherSecretCount"/>
    public int OtherSecretCount => _effects.OtherSecretCount;

    /// <summary>Bytes in the buffers of these connections.</summary>
    public long LinkBytes => _effects.LinkBytes;

    /// <summary>The attempts to write nodes.conf.</summary>
    public FileState ConfigFile => _effects.ConfigFile;

    /// <summary>The machine; of use once <see cref="IsStarted"/>.</summary>
    public ClusterMachine Machine { get; }

    /// <summary>
    /// For tests: the type of packets that this node does not want to get, or -1; and whether it closes the links that bring them.
    /// </summary>
    public (int Type, bool ClosesLink) Unwanted { get; set; } = (-1, false);

    /// <summary>Whether nodes.conf has been read and the machine runs.</summary>
    public bool IsStarted { get; private set; }

    /// <summary>Whether this node has slots, and may serve them now.</summary>
    public bool IsServingPrimary => IsStarted && Machine is { IsHealthy: true, Myself.ServesSlots: true } && !_replication.IsReplica;

    /// <summary>Whether this replica gets its primary's stream.</summary>
    public bool IsInTouchWithPrimary => _replication.IsReplica && _replication.Replica.IsInTouch;

    /// <summary>The replication offset of this node.</summary>
    public ReplicationOffset Offset => _replication.Offset;

    /// <summary>CLUSTER FAILOVER [FORCE] without a client; returns the error, or null.</summary>
    public string? BeginFailover(bool force) => Shards is { Shard.IsNone: false } shard
        ? shard.Failover(force ? FailoverKind.Force : FailoverKind.Planned)
        : Machine.Operate(_node.Now, op => op.Failover(force, false));

    /// <summary>Whether a replica of this node's shard has the data that an election asks for, as far as known.</summary>
    public bool HasDataToTakeOver(ClusterNode replica) => Shards is { Shard.IsNone: false } shard ? shard.IsInSync(replica.Id)
        : replica.IsMyself ? Routing.HasFitData() : replica.IsEligible;

    /// <summary>Sends clients where their keys are.</summary>
    public SlotRouter Router { get; }

    /// <summary>The prefixes whose keys share a slot.</summary>
    public KeyGroupsModule KeyGroups { get; }

    /// <summary>What the cluster has logged here.</summary>
    public ClusterEvents Events { get; } = new();

    /// <summary>What each slot costs, if it is counted.</summary>
    internal SlotStatistics SlotUse => _serving.SlotUse;

    /// <inheritdoc/>
    public MonotonicMs NextWake => !IsStarted ? _nextLook : _nextLook < Machine.NextTick ? _nextLook : Machine.NextTick;

    /// <inheritdoc/>
    public void Start() { }

    /// <summary>Checks the options and locks nodes.conf. The node ends if either fails.</summary>
    public void LockConfig(Action then)
    {
        if (_node.Options.BusPort is <= 0 or > 65535)
        {
            Stop("Redis port number too high. Cluster communication port is 10,000 port numbers higher than your Redis port. " +
                "Your Redis port number must be 55535 or less.");
            return;
        }

        if (BusGreeting.WhyUnprotected(_node.Options) is { } unprotected)
        {
            Stop(unprotected);
            return;
        }

        _storage.Files.Take(ConfigPath, Worker.State, (fault, text) =>
        {
            if (fault == FileFault.None) then();
            else Stop(fault == FileFault.Locked ? ConfigIsTaken(text) : $"Can't lock {ConfigPath}: {text}");
        });
    }

    /// <inheritdoc/>
    public void Tick()
    {
        // The last run of the periodic work before this tick is due takes it along, so that an idle node wakes once and not twice.
        MonotonicMs now = _node.Now.Monotonic, cronAt = _serving.Cron.NextWake;
        bool isTakenAlong = cronAt != _cronAt && cronAt > NextWake;
        _cronAt = cronAt;
        _effects.LimitBacklogs();
        if (!IsStarted || (now < NextWake && !isTakenAlong)) return;
        _nextLook = _isStopping ? now + StoppingTickMs : new MonotonicMs(long.MaxValue);
        if (_node.Options.ClusterLinkSendBufferLimitBytes != 0) _effects.ReportQueues();
        _effects.Tick();
        _effects.Strangers.Tick();
        Machine.Tick(_node.Now);
        Reach.Tick();
        _replication.ExpectedReplicas = Machine.Myself.Replicas.Count;
        if (Machine.HasHeardOlderHexad) OlderNodes.Look(Machine, _serving.Refusals.OlderMembers);
        LookAtHandOver();
    }

    public OlderNodes OlderNodes { get; } = new();

    /// <summary>Brings <see cref="ClusterLink.QueuedBytes"/> up to date.</summary>
    internal void ReportQueues() => _effects.ReportQueues();

    /// <summary>Something that the machine asks about has changed: it ticks in this iteration.</summary>
    public void TickSoon() => _nextLook = _node.Now.Monotonic;

    /// <summary>
    /// The node was told to stop: if a replica can take over, lets it, and calls <paramref name="then"/> when it has, or has
    /// not in time. False if there is nothing to wait for.
    /// </summary>
    public bool HandOver(Action then)
    {
        if (!IsStarted) return false;
        _isStopping = true;
        _nextLook = _node.Now.Monotonic + StoppingTickMs;
        if (Machine.BeginHandOver(_node.Now) != HandOverState.Running) return false;
        _afterHandOver = then;
        return true;
    }

    /// <summary>The node shall not stop after all.</summary>
    public void AbortHandOver()
    {
        _afterHandOver = null;
        _isStopping = false;
        if (IsStarted) Machine.AbortHandOver(_node.Now);
    }

    /// <summary>Sends a published message to the other nodes, or to those of this shard.</summary>
    public void Publish(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message, bool sharded)
    {
        if (IsStarted) Machine.Publish(_node.Now, channel, message, sharded);
    }

    /// <summary>
    /// An iteration begins. If it begins after the lease has ended, as after a pause, this node stops serving before it
    /// executes what waits in its sockets.
    /// </summary>
    public void BeginIteration()
    {
        (_iterationBegan, _changesBefore) = (_node.Now.Monotonic, _serving.Services.Changes);
        if (_iterationBegan >= Machine.LeaseEnd) EndLease();
    }

    // Replies that still wait for the append-only file must not leave either: a replica may have taken over without these writes.
    private void EndLease()
    {
        Machine.LeaseEnded(_node.Now);
        if (!Machine.IsHealthy) _serving.Commit.DropHeldReplies();
    }

    /// <summary>Time passes in the middle of a script: the node must not look dead.</summary>
    public void TickInScript()
    {
        if (!IsStarted) return;
        if (_node.Now.Monotonic >= Machine.LeaseEnd) EndLease();
        Tick();
    }

    /// <summary>
    /// An iteration ends, and replies leave next. If the lease ended while it ran, the process was paused in the middle of it, and
    /// what was written after the pause is lost if a replica has taken over. Clients that wait for a reply are disconnected then:
    /// they must not take such a write for done. Returns whether the lease has ended.
    /// </summary>
    public bool EndIteration(long tookNs)
    {
        if (_node.Host.ReadClock(_iterationBegan + tookNs / 1_000_000) < Machine.LeaseEnd) return false;
        // With an append-only file, an iteration may release the replies to earlier writes.
        if (_serving.Services.Changes != _changesBefore || _serving.Commit.HasDue) _serving.Commit.DropAllReplies();
        return true;
    }

    /// <summary>Someone connected to the bus port.</summary>
    public void Accepted(Link link)
    {
        if (IsStarted) _effects.Accepted(link);
        else link.Close(_node.Host, CloseMode.Now);
    }

    /// <summary>
    /// Runs an operator's command; an error that it returns goes to the client, else OK, which leaves when nodes.conf with
    /// what was changed is on disk: what an operator was told holds after a crash. Only the states of slots that are being moved
    /// (SETSLOT MIGRATING, IMPORTING, STABLE) do not wait: tools set thousands of them, and can set them again.
    /// </summary>
    public void Operate(ref CommandContext call, Session session, Func<Operator, string?> command)
    {
        long before = Machine.SyncVersion;
        string? error = Operate(command);
        if (error is not null) call.Reply.Error("ERR " + error);
        else if (Machine.SyncVersion == before || !call.MayBlock) call.Reply.Ok();
        else AnswerWhenSaved(session, Machine.SyncVersion, s => _serving.Dispatcher.ReplyTo(s).Ok());
    }

    /// <summary>The same for a session that waits already.</summary>
    public void OperateAfterWait(Session session, Func<Operator, string?> command)
    {
        long before = Machine.SyncVersion;
        if (Operate(command) is { } error) session.EndWait(reply => reply.Error("ERR " + error));
        else if (Machine.SyncVersion == before) session.EndWait(static reply => reply.Ok());
        else _awaitingSave.Add((Machine.SyncVersion, s => _serving.Dispatcher.ReplyTo(s).Ok(), session));
    }

    /// <summary>The same without a reply. Returns the error, or null.</summary>
    public string? Operate(Func<Operator, string?> command)
    {
        string? error = Machine.Operate(_node.Now, command);
        Operated?.Invoke();
        return error;
    }

    /// <summary>
    /// CLUSTER SETSLOT NODE at the target of a move. A tool that knows only database 0 sends it while the source has keys in the others,
    /// so the source is asked first. If it does not answer, the operator decides, and the source keeps these keys.
    /// </summary>
    internal void EndImport(Session session, ClusterNode source, int slot, Func<Operator, string?> command)
    {
        session.Wait();
        Sources.CountInOtherDatabases(source, slot, left =>
        {
            string? error = left > 0
                ? $"Slot {slot} stays with {source.Address}:{source.Port}, which still has {left} keys of it in other databases than 0. "
                    + Operator.OtherDatabasesAdvice
                : Moves.WhyNoSetSlot(slot);
            OperateAfterWait(session, op => error ?? command(op));
        });
    }

    /// <summary>How many keys of a slot are in other databases than 0.</summary>
    public long KeysInOtherDatabases(SlotIndex slot) => _node.Databases.CountInSlot(slot) - _node.Databases[0].CountInSlot(slot);

    /// <summary>Logs a warning about the cluster.</summary>
    public void Warn(string line, EventKind kind = EventKind.Detail) => _effects.Log(ClusterLogLevel.Warning, line, kind);

    /// <summary>Logs an event of the cluster, which the dashboard lists.</summary>
    public void Notice(string line, EventKind kind = EventKind.Detail) => _effects.Log(ClusterLogLevel.Notice, line, kind);

    /// <summary>For tests: breaks a connection to another node, if it stands.</summary>
    public void BreakLink(ClusterLink? link)
    {
        if (link is not null) _effects.Break(link.Id);
    }

    /// <summary>Saves nodes.conf, and answers the session when it is on disk; until then the session waits.</summary>
    internal void SaveFor(Session session, Action<Session> then)
    {
        AnswerWhenSaved(session, Machine.Operate(_node.Now, static op => op.SaveConfig()), then);
    }

    /// <summary>Lets a session wait for its answer until nodes.conf of this version is on disk.</summary>
    internal void AnswerWhenSaved(Session session, long version, Action<Session> then)
    {
        session.Wait();
        _awaitingSave.Add((version, then, session));
    }

    /// <summary>The file of this version is on disk.</summary>
    internal void Saved(long version)
    {
        Machine.ConfigSaved(_node.Now, version);
        Moves.ConfigSaved(version);
        for (int i = _awaitingSave.Count - 1; i >= 0; i--)
        {
            if (_awaitingSave[i].Version > version) continue;
            (_, Action<Session> then, Session session) = _awaitingSave[i];
            _awaitingSave.RemoveAt(i);
            session.EndWait(_ => then(session));
        }
    }

    /// <summary>Where nodes.conf is.</summary>
    public string ConfigPath => _storage.Files.ClusterConfig;

    /// <summary>The error message if another node has locked nodes.conf.</summary>
    public string ConfigIsTaken(string holder) => _storage.Files.WhyTaken(ConfigPath, holder,
        $"Sorry, the cluster configuration file {ConfigPath} is already used by a different Redis Cluster node: {holder}. " +
        "Please make sure that different nodes use different cluster configuration files.");

    /// <summary>The node's folder is another one now: nodes.conf is written there, so that a restart finds it.</summary>
    public void FolderMoved() => Machine.Operate(_node.Now, static op => op.SaveConfig());

    // Keys that are deleted at the start add to the offset, but nothing to the data that is compared with a replica's.
    ReplicationStatus IClusterNeighbours.Replication => Machine.IsComingBack ? _replication.StatusOfFiles : _replication.Status;

    long IClusterNeighbours.KeysIn(SlotIndex slot) => _node.Databases.CountInSlot(slot);

    bool IClusterNeighbours.HasNoKeys => _node.Databases.KeyCount == _node.Databases.IncomingCount;

    private void LookAtHandOver()
    {
        if (_isStopping && !_node.IsStopping)
        {
            AbortHandOver();
            return;
        }

        if (_afterHandOver is not { } then || Machine.HandOverState == HandOverState.Running) return;
        _node.Host.Log(LogLevel.Notice, Machine.HandOverState == HandOverState.Done
            ? "A replica has taken over."
            : "No replica has taken over in time.");
        _afterHandOver = null;
        then();
    }

    /// <summary>Reads nodes.conf and starts the machine. The node ends if the file is damaged.</summary>
    public void ReadConfig(Action then) => _node.Host.Submit(new FileWork
    {
        Worker = Worker.State,
        Verb = FileVerb.Read,
        Path = ConfigPath,
        WhenDone = done => Read((FileWork)done, then),
    });

    private void Read(FileWork work, Action then)
    {
        if (work.Fault is not (FileFault.None or FileFault.NotFound))
        {
            Stop($"Loading the cluster node config from {ConfigPath}: {work.Error}");
            return;
        }

        if (ConfigSeal.FaultOf(work.Result, _storage) is { } damage)
        {
            RefuseConfig(damage);
            return;
        }

        ConfigFault fault = Machine.Start(_node.Now, ConfigSeal.Decode(work.Result, _storage), out string badLine);
        if (fault != ConfigFault.None)
        {
            string what = fault switch
            {
                ConfigFault.Torn => "the last line, which contains the epochs, is missing or incomplete",
                ConfigFault.NoMyself => "exactly one line must have the flag \"myself\"",
                _ => $"\"{badLine}\"",
            };
            RefuseConfig(TextFile.FaultOf(TextFile.Read(work.Result)) is { } cause ? $"{what}. It {cause}" : what);
            return;
        }

        if (Machine.Operate(_node.Now, static op => op.CheckLayout()) is { } difference)
        {
            Stop($"{ConfigPath}: {difference}");
            return;
        }

        IsStarted = true;
        TickSoon();
        then();
    }

    /// <summary>
    /// As Redis: keys that were loaded for a slot that is nobody's make it this node's. Those for another node's slots are kept, as in
    /// Redis, but the slots are not opened for import (docs/design/persistence.md).
    /// </summary>
    public void DataLoaded()
    {
        if (!Machine.Myself.IsPrimary || Routing.Role != MemberRole.None) return;
        _effects.DataLoaded();
        Moves.Settle();
        if (_node.Databases.KeyCount == 0) return;
        if (_node.Options.ClusterSingleShard && Machine.Slots.Owner(0) is null)
            Machine.Operate(_node.Now, static op => op.AddSlots([(0, SlotIndex.Count - 1)]));
        var mine = new List<(int, int)>();
        var foreign = new List<int>();
        long foreignKeys = 0;
        for (int slot = 0; slot < SlotIndex.Count; slot++)
        {
            long keys = _node.Databases.CountInSlot(new SlotIndex((ushort)slot));
            ClusterNode? owner = Machine.Slots.Owner(slot);
            if (keys == 0 || owner == Machine.Myself || Machine.Slots.ImportingFrom(slot) is not null) continue;
            if (owner is null)
            {
                mine.Add((slot, slot));
                continue;
            }

            if (Machine.TakeLeftovers(slot)) continue;
            foreign.Add(slot);
            foreignKeys += keys;
        }

        if (foreign.Count > 0)
        {
            _node.Host.Log(LogLevel.Warning,
                $"{_storage.Files.Dump} has {foreignKeys} keys in {foreign.Count} slots that other nodes own ({Ranges(foreign)}). "
                + "They are kept and not served: clients are sent to the owners. Is this the dump of another node? If the owners lack "
                + $"these keys, {_node.Options.Advice.Restore} with this file and {_node.Options.Advice.OnlyMissing} copies them there. "
                + "If they are outdated, TRIMSLOTS on this node removes them.");
        }

        if (mine.Count == 0) return;
        _node.Host.Log(LogLevel.Notice, $"I have keys for {mine.Count} unassigned slots. Taking responsibility for them.");
        Machine.Operate(_node.Now, op => op.AddSlots(mine));
    }

    /// <summary>See <see cref="BusEffects.DropSlots"/>.</summary>
    public void DropSlots(IReadOnlyList<SlotIndex> slots) => _effects.DropSlots(slots);

    /// <summary>Removes the definitions of search, which belong to the cluster that this node leaves.</summary>
    public void ForgetDefinitions() => _storage.Indexes.Reset();

    /// <summary>The first few ranges of ascending slots, as <c>0-5460 7000 …</c>.</summary>
    private static string Ranges(List<int> slots)
    {
        const int MaxRanges = 8;
        var text = new StringBuilder();
        for (int i = 0, ranges = 0; i < slots.Count; i++)
        {
            int first = slots[i];
            while (i + 1 < slots.Count && slots[i + 1] == slots[i] + 1) i++;
            if (ranges++ == MaxRanges) return text.Append(" …").ToString();
            if (ranges > 1) text.Append(' ');
            text.Append(first);
            if (slots[i] > first) text.Append('-').Append(slots[i]);
        }

        return text.ToString();
    }

    private void RefuseConfig(string what) =>
        DamagedNode.RefuseIdentity(_node, $"Unrecoverable error: corrupted cluster config file {ConfigPath}: {what}.");

    private void Stop(string why)
    {
        _node.Host.Log(LogLevel.Warning, why);
        _node.Host.Exit(1);
    }

    /// <summary>Options that the cluster uses have changed.</summary>
    public void OptionsChanged()
    {
        if (!IsStarted) return;
        Machine.OptionsChanged(_node.Now);
        _effects.SecretsChanged();
    }
}
