// Atomic migrations of slots: whole slots pass from one node to another in one step (docs/design/slot-moves.md).
//
//   SlotImport  ◀── keys, then changes ──  SlotExport        the target pulls; one import and one export at a time, others wait
//        └──────── SlotTransfer (cluster layer) ──────┘      a majority decides who owns the slots
//
// This module starts them, reports them, and holds the requests that have to wait for them.
using System;
using System.Collections.Generic;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Replicating;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;
using Hexad.Wire.Bus;
using Hexad.Wire.Resp;

namespace Hexad.Migration;

/// <summary>The atomic migrations of this node.</summary>
public sealed class SlotMigrations : IModule, ISlotMoves
{
    private const int MaxTasks = 32;
    private const int IdleTickMs = 100;

    /// <summary>How long a request waits for slots without a certain owner, and how long while the target is behind.</summary>
    private const int UndecidedMs = 1_000, BehindMs = 100;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly StorageModule _storage;
    private readonly ReplicationModule _replication;
    private readonly ClusterModule? _cluster;
    private readonly KeyMigrations _keyMigrations;
    private readonly List<SlotTask> _tasks = [];
    private readonly Dictionary<Session, MonotonicMs> _held = [];

    // Sessions whose wait has timed out. They are not held again for that call, and may be waiting for something else by now.
    private readonly HashSet<Session> _timedOut = [];
    private readonly DurableMoves _durable;
    private SlotImport? _import;
    private MonotonicMs _nextImportAt;

    public SlotMigrations(
        NodeState node, ServingModule serving, StorageModule storage, ReplicationModule replication, ClusterModule? cluster,
        KeyMigrations keyMigrations)
    {
        _node = node;
        _serving = serving;
        _storage = storage;
        _replication = replication;
        _cluster = cluster;
        _keyMigrations = keyMigrations;
        ForeignImports = new ForeignImports(cluster);
        Storage = new ImportedKeyStorage(node, storage);
        _durable = new DurableMoves(node, cluster!, this);
        cluster!.Routing.RecordDecided += _ => _durable.Align(isImporting: _import is not null);
        cluster.Routing.LeadEnded += LeadEnded;
        cluster.Routing.Obstacle = () => _tasks.Exists(static task => !task.IsOver) ? "Slots are being migrated. Try again later" : null;
        serving.Sinks.Add(new SlotExportSink(this));
        serving.Sessions.Ended += SessionEnded;
    }

    /// <summary>The one that leaves this node, if one does.</summary>
    public SlotExport? Export { get; private set; }

    /// <summary>Those of this replica's primary, if that is Redis or Valkey.</summary>
    public ForeignImports ForeignImports { get; }

    /// <summary>Stores the keys that this node or its primary imports.</summary>
    public ImportedKeyStorage Storage { get; }

    internal ArrivingValues ArrivingValues => _storage.ArrivingValues;

    /// <summary>All that run or wait, and the last that have ended.</summary>
    public IReadOnlyList<SlotTask> Tasks => _tasks;

    private ClusterMachine Machine => _cluster!.Machine;

    /// <inheritdoc/>
    public MonotonicMs NextWake
    {
        get
        {
            MonotonicMs now = _node.Now.Monotonic;
            if (_import is { IsUrgent: true } || _held.Count > 0 || Export is { WaitsForSnapshot: true }) return now + 1;
            if (Export is { IsKeptWaiting: true }) return now + 1;
            bool isIdle = _import is null && Export is null && !Storage.IsPending && !_tasks.Exists(static task => !task.IsOver);
            return isIdle ? new MonotonicMs(long.MaxValue) : now + IdleTickMs;
        }
    }

    /// <inheritdoc/>
    public void Start()
    {
    }

    /// <inheritdoc/>
    public void Tick()
    {
        if (!_cluster!.IsStarted) return;
        Storage.Tick();
        LookAtOrders();
        LookAtExport();
        LookAtImport();
        if (_import is null && _node.Now.Monotonic >= _nextImportAt) StartNext();
        ReleaseHeld();
    }

    /// <summary>
    /// CLUSTER MIGRATION IMPORT, or the <paramref name="offer"/> of a source with its id for the task: the task, or why there is none.
    /// </summary>
    public string? TryImport(SlotSet slots, bool isForced, HexId? offer, out SlotTask? task)
    {
        task = null;
        ClusterNode me = Machine.Myself;
        if (me.IsReplica) return "Slots can be imported by a master only";
        // Their keys are where those of an import come, which begins by removing what is there.
        if (Machine.DoubtsSlots)
            return "This node has started again, and does not know yet whether slots that it was taking over are its own. Try again later";
        ClusterNode? source = Machine.Slots.Owner(slots.Next(0, present: true));
        for (int slot = slots.Next(0, present: true); slot < SlotIndex.Count; slot = slots.Next(slot + 1, present: true))
        {
            ClusterNode? owner = Machine.Slots.Owner(slot);
            if (owner is null) return $"Slot {slot} has no owner";
            if (owner == me) return $"This node is already the owner of slot {slot}";
            if (owner != source) return $"Slots {slots.Next(0, present: true)} and {slot} have different owners: import them one by one";
            if (_tasks.Exists(other => !other.IsOver && other.IsImport && other.Slots.Has(slot))) return $"Slot {slot} is being imported";
            // What has come of an interrupted move is nowhere else, and would be replaced.
            if (Machine.Slots.ImportingFrom(slot) is not null)
                return $"A part of slot {slot} has been moved here with MIGRATE: finish that first, for example with " +
                    NodeAdvice.EndOpenMove;
            if (_node.Databases.CountInSlot(new SlotIndex((ushort)slot)) > 0 && !Machine.WillDropSlot(slot))
                return $"Keys of slot {slot} are here from an older dump or an interrupted move, and would be replaced. CLUSTER " +
                    $"GETKEYSINSLOT lists them, TRIMSLOTS RANGES 1 {slot} {slot} removes them here. " +
                    "They may be the only copies: save them first with " +
                    "hexad cli --rdb FILE, and copy them back after the move with " +
                    $"{_node.Options.Advice.Restore} and {_node.Options.Advice.OnlyMissing}";
        }

        if (WhyNot(source!, me, slots, isForced) is { } reason) return reason;
        if (!isForced && TargetReplicas.WhyCutOff(_node, _replication, _cluster!) is { } cutOff) return cutOff;
        task = new SlotTask(offer ?? _node.SeededRandom.Id(), isImport: true, slots, source!.Id, me.Id, _node.Now.Wall)
        {
            IsForced = isForced,
            IsOffered = offer is not null,
        };
        Add(task);
        return null;
    }

    /// <summary>Why slots cannot be offered to a target, as far as this node knows; or null.</summary>
    public string? WhyNoOrder(ClusterNode target, SlotSet slots, bool isForced)
    {
        if (target.IsMyself) return "Target node can not be this node.";
        if (target.IsReplica) return "Target node is not a master.";
        for (int slot = slots.Next(0, present: true); slot < SlotIndex.Count; slot = slots.Next(slot + 1, present: true))
        {
            if (Machine.Slots.Owner(slot) != Machine.Myself) return "Slots are not served by this node.";
            if (Machine.Slots.MigratingTo(slot) is not null) return "Slots are being manually migrated";
            if (_tasks.Exists(task => task is { IsOver: false, IsImport: false } && task.Slots.Has(slot)))
                return $"I am already migrating slot {slot}.";
        }

        return WhyNot(Machine.Myself, target, slots, isForced);
    }

    /// <summary>CLUSTER MIGRATESLOTS: asks the targets to import slots of this node, and answers the session.</summary>
    public void Order(Session session, List<(ClusterNode Target, SlotSet Slots)> orders, bool isForced)
    {
        session.Wait();
        new ImportOrder(_node, _serving, _keyMigrations, this, session, orders, isForced).Start();
    }

    /// <summary>Notes that slots are about to be offered to a target, which may come for them before its reply is here.</summary>
    public SlotTask Offer(NodeId target, SlotSet slots, bool isForced)
    {
        var task = new SlotTask(_node.SeededRandom.Id(), isImport: false, slots, Machine.Myself.Id, target, _node.Now.Wall)
        {
            IsForced = isForced,
            IsOffered = true,
        };
        Add(task);
        return task;
    }

    /// <summary>The target has not accepted an offer.</summary>
    public void Withdraw(SlotTask offer)
    {
        if (offer.IsOrder) _tasks.Remove(offer);
    }

    /// <summary>
    /// Whether this node has offered these slots. An offer needs only the rights of a node, so a target does not take it on trust: the
    /// user of the nodes must not be able to begin a migration.
    /// </summary>
    public bool HasOffered(HexId id, NodeId target, SlotSet slots, bool isForced) => _tasks.Exists(task =>
        task is { IsOffered: true, IsImport: false, State: not SlotTaskState.Completed } && task.Id == id && task.Target == target
        && task.IsForced == isForced && task.Slots.Bits.SequenceEqual(slots.Bits));

    /// <summary>A target has agreed to import slots of this node. It asks for them when it is their turn, or has done so.</summary>
    public void Ordered(HexId id, NodeId target, SlotSet slots)
    {
        if (!_tasks.Exists(task => task.Id == id)) Add(new SlotTask(id, isImport: false, slots, Machine.Myself.Id, target, _node.Now.Wall));
    }

    /// <summary>Why CLUSTER SETSLOT must not change a slot now, or null.</summary>
    public string? WhyNoSetSlot(int slot) =>
        Machine.IsComingBack ? ClusterModule.JustStarted
            : _serving.OpenTransactions?.WhyStays(slot) is { } reason ? $"Slot {slot} cannot move: {reason}"
            : _tasks.Find(task => !task.IsOver && task.Slots.Has(slot)) is not { } task ? null
            : task.IsImport ? "Slot import in progress." : "Slot export in progress.";

    /// <summary>CLUSTER SYNCSLOTS EXPORT: the target of a migration asks for the slots. Why it does not get them, or null.</summary>
    public string? TryExport(Session session, HexId id, NodeId target, SlotSet slots, bool takesParts)
    {
        SlotTask? task = _tasks.Find(task => task.Id == id);
        if (task is { State: SlotTaskState.Cancelled }) return $"ERR {task.Message}";
        if (Machine.IsComingBack) return "TRYAGAIN " + ClusterModule.JustStarted;
        if (_cluster!.Routing.Role == MemberRole.Waiting) return "ERR " + _cluster.Shards!.WhyNotServing;
        if (_serving.Standby?.WhyNoMove is { } role) return "ERR No slot can move: " + role;
        if (Export is not null) return "TRYAGAIN Another migration runs";
        // Two nodes that import from each other would wait for each other: the smaller id comes first.
        if (_import?.Task.Source == target && Machine.Myself.Id.CompareTo(target) < 0) return "TRYAGAIN This node imports from the target";
        if (Machine.Nodes.Find(target) is not { IsPrimary: true, IsMyself: false } node) return $"ERR Unknown node {target}";
        if (Machine.WhyNoAtomicMigration(Machine.Myself, node, slots) is { } reason) return "ERR " + reason;
        for (int slot = slots.Next(0, present: true); slot < SlotIndex.Count; slot = slots.Next(slot + 1, present: true))
            if (Machine.Slots.Owner(slot) != Machine.Myself) return $"ERR I'm not the owner of hash slot {slot}";
        // A target takes its orders one after the other.
        for (int i = 0; task is not null && _tasks[i] != task; i++)
            if (_tasks[i].IsOrder && _tasks[i].Target == target) Lose(_tasks[i], "the target has started again, and does not know of it");
        if (task is null or { IsOver: true })
            Add(task = new SlotTask(id, isImport: false, slots, Machine.Myself.Id, target, _node.Now.Wall));
        task.Become(SlotTaskState.Copying, _node.Now.Wall);
        session.Flags |= SessionFlags.NoEvict;
        Export = new SlotExport(_node, _serving, _storage, _cluster!, session, task, _keyMigrations, takesParts);
        Export.Advance();
        return null;
    }

    /// <summary>Cancels a task unless it is being decided who owns the slots. Whether it did.</summary>
    public bool TryCancel(SlotTask task)
    {
        if (task.IsOver || task.State == SlotTaskState.HandingOver) return false;
        const string Why = "cancelled by the operator";
        if (Export?.Task == task) Export.Fail(Why, SlotTaskState.Cancelled);
        else if (_import?.Task == task) EndImport(Why, SlotTaskState.Cancelled);
        else task.Become(SlotTaskState.Cancelled, _node.Now.Wall, Why);
        return true;
    }

    /// <summary>
    /// The data of this node is about to be replaced by older data, which may lack what an import has copied: it starts again from the
    /// beginning. False if that is impossible, since the source has given the slots away.
    /// </summary>
    public bool TryStartAgain()
    {
        if (_import is not { } import) return true;
        if (import.Task.State == SlotTaskState.HandingOver) return false;
        _import = null;
        import.Close();
        import.Task.Become(SlotTaskState.Waiting, _node.Now.Wall);
        return true;
    }

    /// <summary>nodes.conf of this version is on disk.</summary>
    public void ConfigSaved(long version) => Export?.ConfigSaved(version);

    /// <summary>This node's figures, for the dashboards of released nodes, which ask with CLUSTER SYNCSLOTS REPORT.</summary>
    public Func<string> NodeReport { get; set; } = null!;

    /// <summary>Takes what a source says about the stamps of its slots, if anything. Returns why they cannot come here, or null.</summary>
    public Func<SlotSet, string, string?> ContinueHistory { get; set; } = null!;

    /// <summary>Takes a command of a source if it has a record that moves with the slots.</summary>
    internal bool TryTakeRecord(in Wire.Resp.Arguments call) => _storage.BesideKeys.TryTake(call, RecordSource.SlotMove);

    /// <summary>This node has been elected the owner of slots whose keys are here.</summary>
    public void Taken(SlotSet slots, ulong epoch)
    {
        if (slots.Count == 0) return;
        Adopt(slots);
        Propagation said = _serving.Services.Propagation;
        said.Also(0, 6);
        said.Add("CLUSTER"u8);
        said.Add("SYNCSLOTS"u8);
        said.Add("TAKEN"u8);
        said.Add(System.Text.Encoding.ASCII.GetBytes(Machine.Myself.Id.ToString()));
        said.Add((long)epoch);
        said.Add(System.Text.Encoding.ASCII.GetBytes(slots.Describe(',')));
        _serving.Dispatcher.PropagatePending();
    }

    /// <summary>Slots have another owner now: their keys go, here and on the replicas of this node.</summary>
    public void Drop(IReadOnlyList<SlotIndex> slots)
    {
        var dropped = new SlotSet();
        foreach (SlotIndex slot in slots) dropped.Add(slot.Value);
        Drop(dropped);
        Propagation said = _serving.Services.Propagation;
        said.Also(0, 4);
        said.Add("CLUSTER"u8);
        said.Add("SYNCSLOTS"u8);
        said.Add("DROPPED"u8);
        said.Add(System.Text.Encoding.ASCII.GetBytes(dropped.Describe(',')));
        _serving.Dispatcher.PropagatePending();
    }

    /// <summary>Removes the keys of slots, in constant time for each slot.</summary>
    public void Drop(SlotSet slots)
    {
        for (int slot = slots.Next(0, present: true); slot < SlotIndex.Count; slot = slots.Next(slot + 1, present: true))
            SlotRemoval.Remove(_serving.Services, new SlotIndex((ushort)slot), RemovalReport.ByCaller);
        KeysMoved();
    }

    /// <summary>The primary of this replica, or who was that then, has been elected the owner of slots.</summary>
    public void TakenByPrimary(NodeId owner, SlotSet slots, ulong epoch)
    {
        Adopt(slots);
        // From its own append-only file this node learns nothing new: nodes.conf says which slots it has.
        if (owner == Machine.Myself.Id || _durable.Applies) return;
        Machine.Operate(_node.Now, op =>
        {
            op.Took(owner, epoch, slots);
            return true;
        });
    }

    /// <summary>
    /// This node has become a primary, or has started as one: no migration goes on. What has come for slots that it owns is its own, the
    /// rest goes. Not while it is in doubt which slots it owns, or loads its data: this is called again after each of those.
    /// </summary>
    public void Settle()
    {
        if (Machine.DoubtsSlots || !_storage.Persistence.IsReady || _durable.Applies) return;
        ForeignImports.Abandon();
        if (_node.Databases.IncomingCount == 0) return;
        var mine = new SlotSet();
        for (int i = 0; i < _node.Databases.VisibleCount; i++)
        {
            Database incoming = _node.Databases.Incoming(i);
            for (int slot = 0; slot < SlotIndex.Count && incoming.KeyCount > 0; slot++)
                if (incoming.CountInSlot(new SlotIndex((ushort)slot)) > 0 && Machine.Slots.Owner(slot) == Machine.Myself) mine.Add(slot);
        }

        if (mine.Count > 0) Taken(mine, Machine.Myself.ConfigEpoch);
        DropIncoming();
    }

    /// <summary>
    /// Whether a call has to wait: its slot has no certain owner now, or the target of a migration is far behind those who write to it, or
    /// nodes.conf does not say yet that the slot is being moved: after a crash, a source would serve it without the keys that have gone,
    /// and a target would not know those that have come. It stays the next one of its session.
    /// </summary>
    public bool Holds(Session session, CommandRow row, in Arguments call)
    {
        bool isUndecided = Machine.Slots.WithholdsAny;
        bool isWrite = (row.Flags & (Flags.Write | Flags.MayReplicate)) != 0;
        bool isBehind = isWrite && Export is { IsBehind: true };
        bool isUnsaved = isWrite && Machine.HasUnsavedMoves;
        bool isFlush = isWrite && _cluster!.Router.WaitsForMoves(row);
        // One MIGRATE after another would keep the slots from moving.
        bool isInTheWay = Export is { IsKeptWaiting: true } && row.Has(Traits.MigratesKeys);
        if ((!isUndecided && !isBehind && !isUnsaved && !isFlush && !isInTheWay) || !session.IsClient) return false;
        int slot = SlotOf(session, row, call);
        isUndecided = isFlush
            || (slot >= 0 && ((isUndecided && Machine.Slots.IsWithheld(slot)) || (isInTheWay && Export!.Task.Slots.Has(slot))));
        isBehind = isBehind && slot >= 0 && Export!.Task.Slots.Has(slot);
        isUnsaved = isUnsaved && slot >= 0 && (Machine.Slots.ImportingFrom(slot) ?? Machine.Slots.MigratingTo(slot)) is not null;
        if (!isUndecided && !isBehind && !isUnsaved) return false;
        if (_timedOut.Remove(session)) return false;
        _held.TryAdd(session, _node.Now.Monotonic + (isUndecided || isUnsaved ? UndecidedMs : BehindMs));
        session.Wait();
        return true;
    }

    private string? WhyNot(ClusterNode source, ClusterNode target, SlotSet slots, bool isForced) =>
        (isForced ? null : TargetReplicas.WhyUnsafe(Machine, target)) ?? Machine.WhyNoAtomicMigration(source, target, slots);

    private int SlotOf(Session session, CommandRow row, in Arguments call)
    {
        if (_serving.Transactions.IsExec(row) && session.Transaction is { } transaction)
        {
            foreach ((CommandRow queued, SavedCall saved) in transaction.Calls)
                if (_cluster!.Router.SlotOf(session, queued, saved.Words) is >= 0 and var found) return found;
            return -1;
        }

        return _cluster!.Router.SlotOf(session, row, call);
    }

    // Each looks again whether it still has to wait.
    private void ReleaseHeld()
    {
        if (_held.Count == 0 && _timedOut.Count == 0) return;
        MonotonicMs now = _node.Now.Monotonic;
        bool all = !Machine.Slots.WithholdsAny && !Machine.HasUnsavedMoves
            && Export is not ({ IsBehind: true } or { IsKeptWaiting: true }) && _cluster!.Shards is not { HasOpenMoves: true };
        if (all) _timedOut.Clear();
        foreach ((Session session, MonotonicMs until) in new List<KeyValuePair<Session, MonotonicMs>>(_held))
        {
            if (!all && now < until) continue;
            _held.Remove(session);
            if (!all) _timedOut.Add(session);
            session.EndWait();
        }
    }

    private void LookAtOrders()
    {
        foreach (SlotTask task in _tasks)
        {
            if (!task.IsOrder) continue;
            if (Machine.Nodes.Find(task.Target) is not { IsPrimary: true, IsFailed: false }) Lose(task, "the target is no running master");
            else if (Machine.Slots.Owner(task.Slots.Next(0, present: true)) != Machine.Myself)
                Lose(task, "the slots have another owner now");
        }
    }

    private void Lose(SlotTask order, string why)
    {
        order.Become(SlotTaskState.Failed, _node.Now.Wall, why);
        _cluster!.Warn($"Migration of slots {order.Slots.Describe(' ')} to {order.Target}: {why}", EventKind.Trouble);
    }

    private void LookAtExport()
    {
        if (Export is not { } export) return;
        export.Advance();
        if (export.LookAtOutcome()) EndExport();
    }

    private void EndExport()
    {
        SlotExport? export = Export;
        Export = null;
        export?.End();
    }

    // The keys stay as they are: the next primary finds the outcome of open moves in the record.
    private void LeadEnded()
    {
        const string Why = "this node does not lead its durable shard any more";
        Export?.Fail(Why);
        EndExport();
        if (_import is not null) EndImport(Why, SlotTaskState.Failed);
    }

    private void LookAtImport()
    {
        if (_import is not { } import) return;
        import.Confirm();
        if (import.Look() is { } fault)
        {
            bool again = import.AgainAt.Value != 0;
            if (!again)
            {
                EndImport(fault, SlotTaskState.Failed);
                return;
            }

            _nextImportAt = import.AgainAt;
            import.Task.Become(SlotTaskState.Waiting, _node.Now.Wall);
            _import = null;
            import.Close();
        }
        else if (import.Task.IsOver)
        {
            _import = null;
            import.Close();
        }
    }

    private void EndImport(string why, SlotTaskState state)
    {
        SlotImport import = _import!;
        _import = null;
        import.Close();
        import.Task.Become(state, _node.Now.Wall, why);
        _cluster!.Warn($"Migration of slots {import.Task.Slots.Describe(' ')} from {import.Task.Source}: {why}", EventKind.Trouble);
        if (!_replication.IsReplica) DropUnclaimed();
    }

    private void StartNext()
    {
        if (_tasks.Find(static task => task is { IsImport: true, State: SlotTaskState.Waiting }) is not { } next) return;
        ClusterNode? source = Machine.Nodes.Find(next.Source);
        int slot = next.Slots.Next(0, present: true);
        if (Machine.Myself.IsReplica || source is null || Machine.Slots.Owner(slot) != source)
            next.Become(SlotTaskState.Failed, _node.Now.Wall, "the slots have another owner now, or this node is no master");
        else if (_durable.Applies && _cluster!.Routing.Role != MemberRole.Leading)
            next.Become(SlotTaskState.Failed, _node.Now.Wall, "this node does not lead its durable shard");
        else if (_durable.Delays(next, out bool hasWaitedTooLong))
        {
            if (hasWaitedTooLong) next.Become(SlotTaskState.Failed, _node.Now.Wall, "an earlier move is open, and its other shard is down");
        }
        else if (_storage.Persistence is { IsReady: true, IsLoading: false })
        {
            // After DEBUG RELOAD NOSAVE: what an older dump had of a migration.
            DropUnclaimed();
            Invariant.That(_import is null);
            _import = new SlotImport(_node, _serving, _replication, _cluster!, this, next, source);
        }
    }

    // A node that starts from an older dump would lack the keys that have come, and have those that have gone.
    private void KeysMoved()
    {
        _serving.Services.KeysReplaced(null);
        _storage.Persistence.DumpIsOld();
    }

    private void Adopt(SlotSet slots)
    {
        for (int i = 0; i < _node.Databases.VisibleCount; i++)
            for (int slot = slots.Next(0, present: true); slot < SlotIndex.Count; slot = slots.Next(slot + 1, present: true))
                _node.Databases.Incoming(i).MoveSlot(new SlotIndex((ushort)slot), _node.Databases[i]);
        KeysMoved();
    }

    private void DropUnclaimed()
    {
        if (_durable.Applies) _durable.Align(isImporting: false);
        else DropIncoming();
    }

    /// <summary>Deletes all staged keys, here and on the replicas.</summary>
    internal void DropIncoming()
    {
        for (int i = 0; i < _node.Databases.VisibleCount; i++)
        {
            Database incoming = _node.Databases.Incoming(i);
            if (incoming.KeyCount == 0) continue;
            incoming.Flush(FreeMode.Later);
            _serving.Services.Propagation.Also(incoming.Index, 1);
            _serving.Services.Propagation.Add("FLUSHDB"u8);
            _serving.Dispatcher.PropagatePending();
        }
    }

    private void Add(SlotTask task)
    {
        _tasks.Add(task);
        for (int i = 0; _tasks.Count > MaxTasks && i < _tasks.Count; i++)
            if (_tasks[i].IsOver) _tasks.RemoveAt(i--);
    }

    private void SessionEnded(Session session)
    {
        _held.Remove(session);
        _timedOut.Remove(session);
        if (Export?.Session != session) return;
        SlotTask task = Export.Task;
        if (task.State == SlotTaskState.HandingOver)
        {
            Export.TargetLost();
            return;
        }

        task.Become(SlotTaskState.Failed, _node.Now.Wall, "the target has cancelled the migration, or cannot be reached");
        EndExport();
    }
}
