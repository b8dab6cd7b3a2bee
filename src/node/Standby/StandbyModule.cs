// The standby in a node. The rules are in the project Changes, and docs/design/regions.md has the argument.
//
//   any node      CLUSTER STANDBY ─▶ Operation ─▶ Orders at the owners of all slots
//   a primary     Follower: source ─▶ FirstCopy, or the window ─▶ SourceWrites ─▶ the stream ─▶ its replicas
//                 Survey: how far have all shards stored?
//                 SourceWatch: does the source's data fit?      PromotionFence: seals the former source after a promotion
//                 Imports: the writes of a Redis server, which a tool follows
//   each node     NodeChecks before a switch, and FormerClients after it      SourceLookup: where does the sentinel send clients?
//   each member   ShardStore: the records
//
// While the shard accepts writes and no call is open, the module never wakes.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.ChangeLog;
using Hexad.ChangeRules;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Migration;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;
using Hexad.Wire.Bus;

namespace Hexad.Standby;

/// <summary>Follows another cluster, or hands the role of this one over.</summary>
public sealed class StandbyModule : IModule, IStandby, IMemoryUser
{
    private const int MaxOperations = 64, UpkeepMs = 100;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly ClusterModule _cluster;
    private readonly CallsModule _calls;
    private readonly SlotMigrations _migrations;
    private readonly ChangesModule _changes;
    private readonly ShardStore _store;
    private readonly FirstCopy _copy;
    private readonly Survey _survey;
    private readonly Follower _follower;
    private readonly Orders _orders;
    private readonly SlotHandover _handover;
    private readonly NodeChecks _checks;
    private readonly FormerClients _clients;
    private readonly PromotionFence _fence;
    private readonly SourceLookup _lookup;
    private readonly List<Operation> _operations = [];
    private MonotonicMs _upkeepAt;
    private bool _isActive;

    public StandbyModule(
        NodeState node, ServingModule serving, Functions functions, StorageModule storage, ClusterModule cluster, CallsModule calls,
        SlotMigrations migrations, ChangesModule changes)
    {
        (_node, _serving, _cluster, _calls, _migrations, _changes) = (node, serving, cluster, calls, migrations, changes);
        _store = new ShardStore(node, serving, cluster, calls);
        var writes = new SourceWrites(node, serving, migrations, _store);
        var libraries = new FunctionCopy(node, functions, _store, writes);
        _copy = new FirstCopy(storage, _store, writes);
        _survey = new Survey(node, calls, _store, libraries);
        var barrier = new BarrierWait(node, cluster.KeyGroups, _store, writes, _survey);
        var adoption = new GroupAdoption(node, cluster.KeyGroups, _store, _survey);
        _follower = new Follower(node, serving, calls, _store, writes, _copy, _survey, barrier, adoption);
        _orders = new Orders(node, serving, storage, changes, _store, writes, libraries, _follower);
        _handover = new SlotHandover(storage, changes, _store, writes, _survey);
        _checks = new NodeChecks(node, serving, functions, () => Users!());
        _clients = new FormerClients(node, serving);
        _fence = new PromotionFence(node, serving, _store);
        _lookup = new SourceLookup(node, serving);
        _store.Sealing += _clients.Begin;
        calls.Handle(Order.Topic, _orders.Serve);
        calls.Handle(Imports.Topic, new Imports(node, serving, storage, migrations, _store, writes).Serve);
        calls.Handle(NodeChecks.Topic, _checks.Serve);
        calls.Handle(FormerClients.PrepareTopic, rpc => serving.PlannedStops!.PrepareHandOver(() => rpc.RespondAtOnce([])));
        calls.Handle(FormerClients.Topic, rpc =>
        {
            _clients.Begin();
            _clients.Tick();
            rpc.RespondAtOnce([]);
        });
        Func<SlotSet, string, string?> continueLog = migrations.ContinueHistory;
        migrations.ContinueHistory = (slots, text) => _handover.Take(slots, text, continueLog);
        serving.Standby = this;
        serving.Refusals.OfStandby = RefusalOf;
        serving.MemoryUsers.Add(this);
    }

    /// <summary>What this node's data says.</summary>
    public StandbyState State => _store.State;

    /// <summary>The users of this node, which a switch compares.</summary>
    public required Func<IEnumerable<SessionUser>> Users { get; init; }

    /// <summary>The role of this node's shard.</summary>
    public Transition Role => State.LastTransition;

    /// <summary>The role of the other shards while this one has no slots, and therefore no role; otherwise null.</summary>
    public Transition? RoleOfCluster
    {
        get;
        set
        {
            if (field?.Role.AcceptsWrites() == true && value?.Role.AcceptsWrites() == false
                && value.Role is not (StandbyRole.Copying or StandbyRole.Importing))
                _clients.Begin();
            (field, _node.OtherShardsRefuseWrites) = (value, value?.Role.AcceptsWrites() == false);
        }
    }

    /// <summary>The number of slots that this node has copied from a source since it started.</summary>
    public long TotalCopiedSlots => _copy.Copied.Slots;

    /// <summary>The rules that a test has switched off.</summary>
    public StandbyRule DisabledRules { get => _store.Disabled; set => _store.Disabled = value; }

    /// <inheritdoc/>
    public MonotonicMs NextWake
    {
        get
        {
            long next = !_isActive && !_node.IsStandby ? long.MaxValue
                : Math.Min(_upkeepAt.Value, Math.Min(_follower.NextWake.Value, _survey.NextWake.Value));
            next = Math.Min(Math.Min(next, _checks.NextWake.Value), Math.Min(_clients.NextWake.Value, _fence.NextWake.Value));
            foreach (Operation operation in _operations) next = Math.Min(next, operation.NextWake.Value);
            return new MonotonicMs(Math.Min(next, _lookup.NextWake.Value));
        }
    }

    long IMemoryUser.MemoryBytes => State.WindowBytes;

    // The window has a limit of its own, and shrinks only while the other shards go on.
    long IMemoryUser.UncountedBytes => State.WindowBytes;

    bool IStandby.TakesDefinitions => State.Role is StandbyRole.Following or StandbyRole.Stopped or StandbyRole.Importing;

    bool IStandby.IsImporting => State.Role == StandbyRole.Importing;

    string? IStandby.WhyNoMove => _handover.WhyNoMove;

    /// <inheritdoc/>
    public void Start()
    {
    }

    /// <inheritdoc/>
    public void Tick()
    {
        for (int i = _operations.Count - 1; i >= 0; i--)
        {
            _operations[i].Tick();
            if (_operations[i].HasEnded) _operations.RemoveAt(i);
        }

        _checks.Tick();
        _clients.Tick();
        _fence.Tick();
        _lookup.Tick(RoleOfCluster ?? Role);
        if (!_isActive && !_node.IsStandby) return;
        _follower.Tick();
        if (_node.Now.Monotonic >= _upkeepAt) Upkeep();
        EndBatch();
    }

    /// <summary>The calls of the iteration have run.</summary>
    public void EndBatch()
    {
        if (_store.Rules is { } leading && _store.MayWrite) ChangeRole(leading);
        StandbyShard? rules = State.Role.IsStandby() && !_store.Owned.IsEmpty ? _store.Rules : null;
        _survey.Advance(rules);
        _follower.Advance(rules);
        _isActive = _node.IsStandby;
    }

    /// <summary>This primary has got slots without a handover, and takes the role of the other shards. False if it cannot now.</summary>
    public bool TryInherit(Transition ofOthers)
    {
        if (_store.Rules is not { } rules || !_store.MayWrite) return false;
        bool keepsRole = ofOthers.Role.IsStandby() ? State.Role.IsStandby() && ofOthers.Source!.HasLogOf(State.Source)
            : ofOthers.Role.IsSealed() ? State.Role.IsSealed()
            // The import has ended for a shard with keys, which is ahead of the other in the cut-over.
            : State.Role.AcceptsWrites() && (ofOthers.Role != StandbyRole.Importing || _node.Databases.KeyCount > 0);
        if (keepsRole) return true;
        _store.InUnit(() =>
        {
            rules.Leave();
            if (ofOthers.Role.IsStandby()) rules.Follow(ofOthers.Source!);
            else if (ofOthers.Role.IsSealed()) rules.Seal(ofOthers.Source);
            else if (ofOthers.Role == StandbyRole.Importing) rules.Import(ofOthers.Source!, ImportMark.None);
        });
        return true;
    }

    /// <summary>Whether this primary's shard would accept the fence of a promoted cluster with its identity.</summary>
    public bool YieldsTo(StandbySource successor) => _store.Rules?.YieldsTo(successor) == true;

    /// <summary>Seals this primary's shard, as that fence does. False if it cannot now.</summary>
    public bool TryYield(StandbySource successor)
    {
        if (_store.Rules is not { } rules || !_store.MayWrite) return false;
        rules.Seal(successor);
        return true;
    }

    /// <summary>The section of INFO.</summary>
    public void AddSection(InfoText text)
    {
        text.Section("Standby");
        text.Line("standby_state", NameOf(State.Role));
        text.Line("standby_total_copied_slots", TotalCopiedSlots);
        if (State.Role == StandbyRole.Sealed) text.Line("standby_last_stamp", State.Stamp);
        if (State.Successor is { } successor)
        {
            text.Line("standby_successor", AddressOf(successor));
            text.Line("standby_superseded", successor.Era > 0);
        }

        if (State.Source is not { } source) return;
        text.Line("standby_source", AddressOf(source));
        if (State.Role == StandbyRole.Importing)
        {
            text.Line("standby_imported_offset", State.Import.Position?.Offset ?? -1);
            return;
        }

        text.Line("standby_source_identity", source.Identity);
        text.Line("standby_source_stream", ChangesModule.StreamOf(source.Era));
        if (State.Role == StandbyRole.Promoted) AddPromotion(text);
        else AddProgress(text);
    }

    // Switching the log off prepares a downgrade, so the files must then have nothing that an older release lacks.
    List<byte[]> IStandby.EncodeRecords() => State.Role.AcceptsWrites() && _changes.Settings.Era == 0 ? []
        : State.Snapshot().ConvertAll(static record => record.Encode().ToArray());

    bool IStandby.TryLoad(IReadOnlyList<byte[]> records)
    {
        StandbyRecord[] decoded = [.. records.Select(static bytes => StandbyRecord.Decode(bytes)).OfType<StandbyRecord>()];
        if (decoded.Length == records.Count) _store.Replace(decoded);
        return decoded.Length == records.Count;
    }

    void IStandby.Clear(bool isPropagated)
    {
        if (isPropagated && State.Role != StandbyRole.None) _store.Propagate(new Transition(StandbyRole.None));
        _store.Replace([]);
    }

    string? IStandby.WhyStays(SlotSet slots) => _handover.WhyStays(slots);

    string? IStandby.Give(SlotSet slots) => _handover.Give(slots);

    internal static string NameOf(StandbyRole role) => role.ToString().ToLowerInvariant();

    internal static string AddressOf(StandbySource? source) =>
        source is null ? "" : source.Host.Contains(':') ? $"[{source.Host}]:{source.Port}" : $"{source.Host}:{source.Port}";

    internal void Follow(StandbyRecord record) => _store.Follow(record);

    internal bool TryBegin(Session session, Action<Operation> step)
    {
        if (_operations.Count >= MaxOperations) return false;
        var operation = new Operation(_node, _serving, _calls, session, DisabledRules);
        _operations.Add(operation);
        _clients.Spare(session);
        session.Wait();
        _calls.Soon(() => step(operation));
        return true;
    }

    private string? RefusalOf(Flags does) => (does & Flags.Write) != 0
        ? State.Role.IsStandby() ? Refusals.IsStandby : State.Role.IsSealed() ? Refusals.IsSealed : Refusals.IsImporting
        : State.Role == StandbyRole.Copying ? Refusals.IsCopying : null;

    private void ChangeRole(StandbyShard rules)
    {
        if (State.Role == StandbyRole.Sealing)
        {
            bool isMovingKeys = (_node.Conditions & (uint)NodeConditions.MovingKeys) != 0;
            bool hasTransactions = _serving.OpenTransactions!.WhyStays(_store.Owned.ToSet()) is not null;
            // The jobs that are still remembered may not have arrived. A successor that is open already gets no more writes.
            bool isPlanned = State.Successor is not { Era.IsNone: false };
            if (isPlanned && !hasTransactions && _serving.Redelivery?.TryPutBackAll() == false) return;
            _serving.Dispatcher.PropagatePending();
            rules.EndSeal(hasTransactions || isMovingKeys, new ChangeStamp(_changes.Written));
        }
        // A promotion that has opened one shard needs no operator to open the others.
        else if (State.Role == StandbyRole.Stopped && _survey.View?.PromotedAt is { IsNone: false } stamp
            && rules.MayOpen(stamp, _store.Owned))
        {
            _orders.Open(rules, stamp);
        }
        // The shards apply at different times, so their stamps could make no cuts.
        else if (State.Role is StandbyRole.Copying or StandbyRole.Following && _changes.Settings.Era > 0)
        {
            _changes.SwitchOff();
        }
    }

    private void Upkeep()
    {
        _upkeepAt = _node.Now.Monotonic + UpkeepMs;
        if (State.Role == StandbyRole.Copying && !_node.IsLoading) _cluster.KeyGroups.ForgetMove();
        if (_node is { IsStandby: true, IsDurableMember: false } && _store.MayWrite)
        {
            // It has been started from the dump of such a shard.
            _node.Host.Log(LogLevel.Warning, "This node is the primary of no durable shard, so its role in a standby ends here.");
            _serving.Standby!.Clear(isPropagated: true);
            _serving.Dispatcher.PropagatePending();
        }

        if (!_node.IsStandby || _store.Rules is not { } rules || !_store.MayWrite) return;
        if (_cluster.Shards!.HasOpenMoves || _migrations.Tasks.Any(static task => !task.IsOver)) return;
        if (_store.Owned.IsEmpty) rules.Leave();
        else rules.Keep(_store.Owned);
    }

    private void AddPromotion(InfoText text)
    {
        text.Line("standby_promoted_stamp", State.Stamp);
        text.Line("standby_fence_pending", Role.Fence is not null);
        if (Role.Fence is not null) text.Line("standby_fence_detail", _fence.Problem.ReplaceLineEndings(" "));
    }

    private void AddProgress(InfoText text)
    {
        bool isPrimary = _store.Rules is not null;
        SlotRanges slots = isPrimary ? _store.Owned : State.Stored.Slots;
        long stored = State.StoredOf(slots);
        text.Line("standby_stored_stamp", stored);
        text.Line("standby_applied_stamp", Math.Min(stored, State.FirstStamp - 1));
        text.Line("standby_window_bytes", State.WindowBytes);
        if (!isPrimary) return;
        Progress progress = _follower.Progress;
        text.Line("standby_promotable_stamp", _survey.Promotable);
        text.Line("standby_copied_slots", FirstCopy.CountOf(slots.Common(State.Stored.Slots)));
        text.Line("standby_slots", FirstCopy.CountOf(slots));
        text.Line("standby_copied_bytes", progress.CopiedBytes);
        text.Line("standby_link", _follower.IsLinkUp ? "up" : "down");
        text.Line("standby_last_heard_ms", _follower.LastHeardMs);
        text.Line("standby_lag_ms", progress.LagMs);
        text.Line("standby_lag_bytes", progress.LagBytes);
        text.Line("standby_cause", progress.CauseName);
        text.Line("standby_cause_detail", progress.Detail);
        text.Line("standby_needs_operator", progress.NeedsOperator);
    }
}
