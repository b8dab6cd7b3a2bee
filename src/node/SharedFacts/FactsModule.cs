// The facts of the cluster in a node. docs/design/manager.md has the argument.
//
//   each primary            Inheritance: identity, role and log are in its stream before it serves
//                           ReturnGate: after a restart of the region, has its standby been promoted?
//   the primary of slot 0   DocumentOwner ─▶ StreamCopy ─▶ committed
//   each node               one exchange a second with that primary ─▶ NodeCopy ─▶ its file, Registry, NodeSettings
//                           ACL, CONFIG SET ─▶ SharedSettings ─▶ Amendments
//
// In a cluster without the log, a standby's role and a document, the module sends nothing and never wakes the node.
using System;
using System.Linq;
using Hexad.Access;
using Hexad.Calls;
using Hexad.ChangeLog;
using Hexad.ChangeRules;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Standby;
using Hexad.Storage;

namespace Hexad.SharedFacts;

/// <summary>What holds for the whole cluster: its identity and role, its registered readers, and its shared settings.</summary>
public sealed class FactsModule : IModule
{
    private const int UpkeepMs = 100, ExchangeMs = 1_000;

    private readonly NodeState _node;
    private readonly ClusterModule _cluster;
    private readonly CallsModule _calls;
    private readonly ChangesModule _changes;
    private readonly StandbyModule _standby;
    private readonly NodeCopy _copy;
    private readonly DocumentOwner _owner;
    private readonly Amendments _amendments;
    private readonly Inheritance _inheritance;
    private readonly ReturnGate _return;
    private readonly PlannedStop _stop;
    private readonly ManagerInfo _manager;
    private readonly GrantReporter _reporter;
    private readonly UserFollowing _following;
    private readonly ObservationStore? _observations;
    private MonotonicMs _upkeepAt = new(long.MaxValue), _exchangeAt;
    private int _openExchanges;
    private bool _isActive;

    public FactsModule(
        NodeState node, ServingModule serving, UserTable users, ClusterModule cluster, CallsModule calls, ChangesModule changes,
        StandbyModule standby, Action<OptionUpdates> optionsChanged)
    {
        (_node, _cluster, _calls, _changes, _standby) = (node, cluster, calls, changes, standby);
        var stream = new StreamCopy(serving, cluster);
        (_copy, Record) = (new NodeCopy(node, cluster, calls), stream.Kind);
        _owner = new DocumentOwner(node, serving, cluster, calls, stream, _copy);
        _amendments = new Amendments(node, calls, _copy);
        _inheritance = new Inheritance(node, cluster, calls, changes, standby, _copy);
        _manager = new ManagerInfo(node, _copy);
        node.WantedCopies = () => _manager.Goal?.Replicas + 1;
        Fences = new ConnectionFences(serving, _copy);
        Pauses = new PauseOrders(node, serving.ApplicationPause);
        Closings = new ClosingOrders(node, serving.ClosedSlots, calls, _amendments);
        var grants = new Grants(users);
        _reporter = new GrantReporter(node, serving, calls, standby, grants);
        Registry = new Registry(node, calls, _copy, _amendments, new ReportedGrants(calls, _copy, _amendments, grants));
        _stop = new PlannedStop(node, cluster);
        _return = new ReturnGate(node, serving, calls, standby, _copy, Registry, _stop);
        OwnSettings = new NodeSettings(node, users, calls, optionsChanged);
        Gate = new StartGate(users, cluster, calls, _amendments, _copy);
        users.Shared = Settings = new SharedSettings(serving, users, calls, _amendments, _copy);
        _following = new UserFollowing(node, serving, users, calls, standby, _copy, Settings);
        users.Filed += _following.NoteFiled;
        if (serving.ShardObserver is { } observer) _observations = new ObservationStore(node, cluster, _copy, _amendments, observer.Calls);
        changes.Use(Registry);
        changes.Ended += PublishLog;
        calls.Handle(Report.Topic, Answer);
        calls.Handle(DocumentOwner.Topic, _owner.Serve);
        calls.Handle(NodeSettings.CheckTopic, OwnSettings.Check);
        calls.Handle(SourceLink.UsersTopic, _following.List);
        cluster.Routing.RecordDecided += _ => _inheritance.Look();
        cluster.Operated += FollowMembership;
        Registry.Added += ExchangeSoon;
        _copy.Changed += Follow;
    }

    /// <summary>The highest committed version that this node has seen.</summary>
    public SharedDocument Document => _copy.Document;

    /// <summary>The document as data of the shard with slot 0.</summary>
    public RecordKind Record { get; }

    public SharedSettings Settings { get; }

    /// <summary>Null unless this node belongs to a single shard.</summary>
    public IObservationStore? Observations => _observations;

    /// <summary>
    /// Whether a backup or a standby may lack a change from before the start of this node. A node with damaged files does not know which
    /// changes they have, only that none is later than that.
    /// </summary>
    public bool MayReadersNeedEarlierChanges => _copy.IsDamaged
        || Registry.All.Any(reader => reader.Era == _copy.Facts.Log.Era && reader.Position.WholeStamp < _node.StartedAt.Wall.Value);

    /// <inheritdoc/>
    public MonotonicMs NextWake =>
        _isActive || _return.IsClosed || _amendments.HasRefused || _observations is { HasWaiting: true } || Pauses.IsPaused
        || Closings.HasAnnounced
            ? _upkeepAt : new(long.MaxValue);

    internal Registry Registry { get; }

    internal NodeSettings OwnSettings { get; }

    internal StartGate Gate { get; }

    internal ConnectionFences Fences { get; }

    internal PauseOrders Pauses { get; }

    internal ClosingOrders Closings { get; }

    // The primary of slot 0, or else one that knows the role and the log.
    private ClusterNode? Informant =>
        _calls.Living().Where(static it => it.ServesSlots).MinBy(static it => it.Slots.Next(0, present: true));

    // A shard that switches the log on draws an identity, and only that of slot 0 is the cluster's.
    private ShardFacts Present
    {
        get
        {
            (FactsOrigin origin, ShardFacts own) = (_inheritance.Origin, _inheritance.Own);
            if (origin == FactsOrigin.Memory) return _copy.Facts;
            long identity = own.Role.Role.IsStandby() || _calls.OwnerOf(0) is { IsMissing: false, IsHexad: false } ? 0
                : own.Log.Era > 0 && (origin == FactsOrigin.FirstShard || own.Role.Role == StandbyRole.Promoted) ? own.Log.Identity
                : _copy.Facts.Log.Identity;
            return own with { Log = own.Log with { Identity = identity } };
        }
    }

    /// <inheritdoc/>
    public void Start()
    {
    }

    /// <summary>Reads the file, before nodes.conf.</summary>
    public void Load(Action then) => _copy.Load(() => _stop.Load(then));

    /// <summary>The node ends as planned.</summary>
    public void Finish(Action then) => _stop.Save(then);

    /// <summary>The node knows its id. The options of the file override the configuration before any data is loaded.</summary>
    public void ApplyOptions()
    {
        _copy.Open();
        Registry.FollowDocument(SharedDocument.Empty);
        _node.SharesSettings = SettingEntries.AreShared(Document);
        if (_node.SharesSettings) OwnSettings.ApplyOptions(Document);
    }

    /// <summary>The users of the configuration are loaded, and no client has connected.</summary>
    public void Begin(Action then)
    {
        if (_node.SharesSettings) OwnSettings.ApplyUsers(Document);
        _following.ApplyHere();
        if (_node.SharesSettings || _copy.IsDamaged) Gate.Close();
        Pauses.Follow(Document);
        Closings.Follow(Document);
        _return.Begin();
        (_upkeepAt, _isActive) = (_node.Now.Monotonic, !_copy.IsEmpty || Gate.IsClosed);
        FollowMembership();
        then();
    }

    /// <summary>Changes entries of the document if it still is as expected. Other nodes get the result within a second.</summary>
    public void Amend(Amendment amendment, Action<Amended> done, Action<string> failed) => _amendments.SendForTool(amendment, done, failed);

    /// <inheritdoc/>
    public void Tick()
    {
        _return.Tick();
        if (_node.Now.Monotonic < _upkeepAt) return;
        _upkeepAt = _node.Now.Monotonic + UpkeepMs;
        FollowMembership();
        _inheritance.Ask();
        _amendments.RetryRefused();
        _copy.Save();
        _reporter.Upkeep();
        _following.Upkeep();
        Pauses.Upkeep();
        Closings.Upkeep();
        _observations?.Upkeep();
        _cluster.Machine.NoteSharedSettings(_node.Now, _node.SharesSettings || _copy.IsDamaged);
        _cluster.Machine.KeepsFacts = _changes.Settings.Era > 0 || !_standby.Role.Role.AcceptsWrites() || !Document.Entries.IsEmpty;
        _isActive = _cluster.Machine.KeepsFacts || _copy.Facts.MustBeInherited || Gate.IsClosed || HasPeerWithFacts();
        if (!_isActive) return;
        Publish();
        Gate.Upkeep();
        _return.Upkeep();
        _manager.Upkeep();
        _owner.Upkeep();
        Registry.Store(_owner, _standby.Role.Role);
        bool lacksIdentity = _copy.Facts.Log is { Era: > 0, Identity: 0 } && _calls.OwnerOf(0) == Informant;
        if (_openExchanges == 0 && (lacksIdentity || _node.Now.Monotonic >= _exchangeAt)) Exchange();
    }

    /// <summary>The section of INFO.</summary>
    public void AddSection(InfoText text)
    {
        (LogSettings log, Transition role) = _cluster.IsStarted ? Present : ShardFacts.None;
        text.Section("Facts");
        if ((role.Role.IsStandby() ? role.Source!.Identity : log.Identity) is not 0 and var identity) text.Line("facts_identity", identity);
        text.Line("facts_role", role.Role.ToString().ToLowerInvariant());
        if (log.Era > 0)
        {
            text.Line("facts_stream", ChangesModule.StreamOf(log.Era));
            text.Line("facts_max_age_ms", log.MaxAgeMs);
            text.Line("facts_max_bytes", log.MaxBytes);
        }

        text.Line("facts_version", $"{Document.Version}");
        text.Line("facts_shared_settings", _node.SharesSettings);
        text.Line("facts_admits_clients", !Gate.IsClosed);
        text.Line(Control.OperationStatus.PauseField, Pauses.IsPaused);
        text.Line(Control.KeyLoss.ClosingField, true);
        text.Line("facts_inheriting", (_node.Conditions & (uint)NodeConditions.Inheriting) != 0);
        if (_return.IsClosed) text.Line(Control.FactFindings.MayBeSupersededField, true);
        if (_return.WaitsInVain) text.Line(Control.FactFindings.AwaitsStandbyField, true);
        Registry.AddInfo(text);
        _manager.AddTo(text);
    }

    /// <summary>Lines of INFO cluster, which each tool reads first.</summary>
    public void AddClusterInfo(InfoText text)
    {
        if (Pauses.IsPaused) text.Line(Control.FactFindings.AnyPauseField, true);
        if (Pauses.IsPausedByTool) text.Line(Control.FactFindings.ToolPauseField, true);
    }

    /// <summary>CLUSTER READERS CHECK, with the readers that the cluster has now.</summary>
    internal void CheckReaders(Action<string?> done)
    {
        if (_changes.Settings.Era == 0) done(null);
        else Exchange(then: () => Registry.Check(done));
    }

    /// <summary>CLUSTER FACTS OPEN.</summary>
    internal void OpenRegion() => _return.Waive();

    private bool HasPeerWithFacts()
    {
        for (int i = 0; i < _calls.Nodes.Count; i++)
            if (_calls.Nodes[i].KeepsFacts) return true;
        return false;
    }

    private void FollowMembership()
    {
        _inheritance.Look();
        if (!_calls.IsAlone || (_copy.IsEmpty && !Gate.IsClosed)) return;
        Gate.Open();
        _copy.Clear();
        Registry.Clear();
        Publish();
    }

    // Lets the other modules answer for the cluster on a node whose shard has no slots.
    private void Publish()
    {
        _copy.Remember(Present);
        PublishLog();
        bool hasSlots = (_calls.Myself.Primary ?? _calls.Myself).ServesSlots;
        _standby.RoleOfCluster = hasSlots || !_copy.Facts.MustBeInherited ? null : _copy.Facts.Role;
    }

    // A replica that waits for its copy knows as little as a spare.
    private void PublishLog()
    {
        if (!_cluster.IsStarted) return;
        bool hasCopy = _calls.Myself.ServesSlots || _inheritance.Origin != FactsOrigin.Memory;
        _changes.OfCluster = hasCopy ? _copy.Facts.Log with { Era = 0 } : _copy.Facts.Log;
    }

    private void ExchangeSoon() => _exchangeAt = default;

    private void Exchange(Action? then = null)
    {
        (ClusterNode informant, Registration[] sent) = (Informant ?? _calls.Myself, Registry.Pending);
        _exchangeAt = _node.Now.Monotonic + ExchangeMs;
        _openExchanges++;
        _copy.CompareWith(informant, report =>
        {
            // The next exchange makes up for one that has failed.
            _openExchanges--;
            if (report is not null && !informant.IsMyself && !_calls.IsAlone) Hear(report, sent);
            Publish();
            then?.Invoke();
        }, informant.IsMyself ? null : sent);
    }

    private void Hear(Report report, Registration[] sent)
    {
        if (report.Readers is { } readers) Registry.Hear(readers, sent);
        if (report.Origin == FactsOrigin.Memory) return;
        _copy.Remember(report.Facts);
        (LogSettings own, long identity) = (_changes.Settings, report.Facts.Log.Identity);
        // A sealed shard has named its last stamp, and a mark would follow that.
        if (report.Origin == FactsOrigin.FirstShard && _inheritance.Origin == FactsOrigin.OwnShard && own.Era > 0 && identity != 0
            && identity != own.Identity && !_node.IsStandby && _changes.WhyNoLog() is null)
            _changes.SwitchOn(own.Era, own.MaxAgeMs, own.MaxBytes, identity);
    }

    private void Answer(IncomingRpc rpc)
    {
        if (Report.Decode(rpc.Body) is not { } report)
        {
            rpc.Fail(Report.Malformed);
            return;
        }

        _owner.Hear(rpc.From, report);
        if (_owner.IsDeciding) Registry.Collect(report, _owner.Latest);
        rpc.RespondAtOnce((_copy.Describe(_inheritance.Origin) with
        {
            Facts = Present,
            MayBeSuperseded = !_return.Vouches,
            Document = Document.Version.IsAbove(report.Version) ? Document : null,
            Readers = _owner.IsDeciding ? [.. Registry.All.Take(Registry.MaxCount)] : null,
        }).Encode());
    }

    private void Follow(SharedDocument former)
    {
        ExchangeSoon();
        Registry.FollowDocument(former);
        Pauses.Follow(Document);
        Closings.Follow(Document);
        _node.SharesSettings = SettingEntries.AreShared(Document);
        if (!_node.SharesSettings || Document[SettingEntries.Revision] == former[SettingEntries.Revision]) return;
        OwnSettings.ApplyOptions(Document);
        OwnSettings.ApplyUsers(Document);
    }
}
