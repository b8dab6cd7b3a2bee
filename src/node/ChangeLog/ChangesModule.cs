// The log of changes in a node. The rules are in the project Changes, and docs/design/change-log.md has the argument.
//
//   a primary     PrimaryMarks: stamps and marks ─▶ the stream ─▶ its replicas
//   each member   ShardMarks ─▶ LogFiles: the increments of the append-only file, kept and indexed
//   any node      XREAD ─▶ ChangeRead ─ which files cover what? ─▶ Surveys at the members
//                                     ─ the next changes ────────▶ PageScans at those that cover them
//   a standby     SourceLink ═▶ LinkCalls at any node ─▶ ChangeRead, or CopyExports at the primaries
//
// While the log is off, no other module knows this one, except to load a mark.
using System;
using System.Linq;
using Hexad.Calls;
using Hexad.ChangeRules;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Migration;
using Hexad.Replicating;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;
using Hexad.TransactionRules;
using Hexad.Wire.Bus;
using Hexad.Wire.Resp;

namespace Hexad.ChangeLog;

/// <summary>The log of changes and its stream.</summary>
public sealed class ChangesModule : IModule, IChangeLog
{
    /// <summary>Leaves room for all stamps and eras that follow from one that an operator or another node names.</summary>
    internal const long MaxStamp = StampClock.Limit / 4;

    private const int UpkeepMs = 250;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly StorageModule _storage;
    private readonly ClusterModule _cluster;
    private readonly CrossShardModule _crossShard;
    private readonly LogFiles _files;
    private readonly PurgedDump _dump;
    private readonly ShardMarks _marks;
    private readonly PrimaryMarks _primary;
    private readonly Surveys _surveys;
    private readonly PageScans _scans;
    private readonly Overview _overview;
    private readonly CopyExports _exports;
    private readonly CommandRow _read, _range, _own;
    private MonotonicMs _upkeepAt = Never;
    private long _partStamp;

    public ChangesModule(
        NodeState node, ServingModule serving, StorageModule storage, ReplicationModule replication, ClusterModule cluster,
        CallsModule calls, CrossShardModule crossShard, SlotMigrations migrations)
    {
        (_node, _serving, _storage, _cluster, _crossShard) = (node, serving, storage, cluster, crossShard);
        (_read, _range, _own) = (node.Commands["xread"u8], node.Commands["xrange"u8], node.Commands["xchanges"u8]);
        var clock = new StampClock();
        (_files, _dump) = (new LogFiles(node, storage, clock), new PurgedDump(node, storage));
        storage.ChangeMarks = _marks = new ShardMarks(node, _files, clock);
        _primary = new PrimaryMarks(node, serving, replication, cluster, crossShard, migrations, storage, _marks);
        _surveys = new Surveys(node, calls, _marks, _primary, _files);
        _overview = new Overview(node, calls, _marks, _files, () => Served);
        Reads = new ChangeReads(node, serving, calls);
        _scans = new PageScans(node, _files, new LargeChanges(node, calls));
        calls.Handle(PageScans.Topic, _scans.Add);
        calls.Handle(Descriptions.Topic, rpc => Descriptions.Answer(rpc, node, _marks.State, _primary.Clock));
        _exports = new CopyExports(node, serving, storage, calls, crossShard, _primary);
        Links = new LinkCalls(node, serving, calls, this);
        var barriers = new GroupBarriers(node, serving, cluster, calls, this, _primary);
        calls.Handle(GroupBarriers.Topic, barriers.Serve);
        cluster.KeyGroups.Log = barriers;
        migrations.ContinueHistory = ContinueHistory;
        _marks.Switched += Switched;
        _marks.SnapshotBegins += () => ShardLog.EndStamp(_primary.Clock, _marks.Last, node.Now);
    }

    /// <summary>Raised when this node's own log ends. Open reads go on if <see cref="OfCluster"/> has an era afterwards.</summary>
    public event Action? Ended;

    /// <summary>The name of the stream; empty while the log is off.</summary>
    public string StreamName => IsOn ? StreamCall.NameOf(Settings.Era) : "";

    /// <summary>The length above which an entry of the stream is truncated.</summary>
    public int MaxEntryBytes { get => _scans.MaxEntryBytes; set => _scans.MaxEntryBytes = value; }

    /// <summary>Its era is 0 while the log is off.</summary>
    public LogSettings Settings => _marks.State.Settings;

    /// <summary>The identity of the cluster. If this node has no copy of any slots, also the era and the limits of the others.</summary>
    public LogSettings OfCluster
    {
        get;
        set => (field, _serving.LogOfOthers) = (value, value.Era > 0 ? this : null);
    }

    /// <summary>No write of this shard has a greater stamp.</summary>
    public long Written => _marks.Last.Written;

    /// <inheritdoc/>
    public MonotonicMs NextWake => new(Math.Min(Math.Min(Links.NextWake.Value, _exports.NextWake.Value),
        _upkeepAt == Never && Reads.Count == 0 ? long.MaxValue
        : Math.Min(Math.Min(_upkeepAt.Value, Reads.NextWake.Value), _primary.NextWake.Value)));

    long IChangeLog.LastStamp => _primary.Clock.Last;

    internal static MonotonicMs Never => new(long.MaxValue);

    internal ChangeReads Reads { get; }

    internal Readers Readers
    {
        get
        {
            _overview.FollowEra();
            return _overview.Readers;
        }
    }

    internal LinkCalls Links { get; }

    internal bool IsOn => _marks.State.IsOn;

    /// <summary>The log that this node's clients read. A spare has none of its own.</summary>
    internal LogSettings Served => IsOn ? Settings : OfCluster;

    /// <inheritdoc/>
    public void Start()
    {
    }

    /// <inheritdoc/>
    public void Tick()
    {
        _primary.Clock.Observe(_node.Now, _cluster.Machine.Nodes.Clocks.CorrectionAt(_node.Now));
        Links.Tick();
        _exports.Tick();
        if (Reads.Count > 0) Reads.Tick();
        if (OfCluster.Era > 0) _overview.Upkeep();
        if (_node.Now.Monotonic < _upkeepAt) return;
        _upkeepAt = _node.Now.Monotonic + UpkeepMs;
        if (!_files.IsUsable) return;
        if (IsOn && _primary.MayAppend && !_node.IsDurableMember && _cluster is { IsStarted: true, Machine.Myself.IsPrimary: true })
        {
            _node.Host.Log(LogLevel.Warning, "This node is the primary of no durable shard, so the log of changes ends here.");
            _primary.SwitchOff();
        }

        _surveys.Upkeep();
        _overview.Upkeep();
        _scans.Sorted.Upkeep(IsOn);
        if (IsOn)
        {
            _primary.LookAtMoves();
            _files.Upkeep(Settings);
            _dump.Upkeep(Settings.Purged);
            return;
        }

        _files.DropAll();
        _upkeepAt = Never;
    }

    /// <summary>All writes of the iteration have been propagated.</summary>
    public void EndBatch()
    {
        _primary.EndBatch(_surveys.AnyWaits);
        _files.FollowWriter(Settings.MaxBytes);
        _surveys.AnswerDue();
    }

    /// <summary>The section of INFO.</summary>
    public void AddSection(InfoText text)
    {
        text.Section("Changes");
        text.Line("changes_enabled", IsOn);
        if (Math.Max(Settings.Era, OfCluster.Era) is > 0 and var era) text.Line("changes_stream", StreamOf(era));
        _overview.AddInfo(text, Math.Max(_node.Now.Wall.Value, Math.Max(_primary.Clock.Last, _marks.Last.Stamp)));
        if (Served.Era == 0) return;
        text.Line("changes_max_age_ms", Served.MaxAgeMs);
        text.Line("changes_max_bytes", Served.MaxBytes);
        text.Line("changes_open_reads", Reads.Count);
        if (!IsOn) return;
        text.Line("changes_stamp_ahead_ms", Math.Max(0, _primary.Clock.Last - _node.Now.Wall.Value));
        text.Line("changes_kept_files", _files.Kept.Count());
        text.Line("changes_kept_bytes", _files.Kept.Sum(static file => file.Bytes));
        text.Line("changes_open_moves", _marks.State.Moves.Length);
        text.Line("changes_last_mark", $"era={Settings.Era},closed={_marks.Last.Closed},written={Written}");
    }

    long IChangeLog.ReadStamp() => _primary.UpdateLog() is null ? 0 : _primary.Clock.Read(_node.Now);

    bool IChangeLog.TryHear(long stamp)
    {
        if (stamp > MaxStamp) return false;
        _primary.Clock.Hear(stamp, _node.Now);
        return true;
    }

    void IChangeLog.BeforeWrite() => _primary.BeforeWrite();

    CommandRow IChangeLog.RowFor(CommandRow row, in Arguments call) =>
        (ReferenceEquals(row, _read) || ReferenceEquals(row, _range)) && StreamCall.NamesStream(row, call) ? _own : row;

    bool IChangeLog.IsCopied(in Arguments call) =>
        LogNotes.IsChange(_node.Names.FindLogged(call)) || LogNotes.LabelOf(call, out _) != Label.None
        || LogNotes.IsLinkedKey(call, out _) || LogNotes.IsBarrier(call);

    void IChangeLog.LabelRemoval(int database, ReadOnlySpan<byte> key, bool isEviction)
    {
        if (_primary.UpdateLog() is not { } log) return;
        var resource = Resource.OfKey(_node.KeySlots.Of(key).Value, key);
        long stamp = _crossShard.RunningLocks?.Covers(resource, writes: true) == true ? _partStamp
            : log.StampOfRemoval(resource, _crossShard.Intents);
        LogNotes.Propagate(_serving.Services.Propagation, database, isEviction ? Label.Evicted : Label.Expired, stamp);
    }

    void IChangeLog.LabelLinkedKey(int database, ReadOnlySpan<byte> key)
    {
        if (database < _node.Databases.VisibleCount && _primary.UpdateLog() is not null)
            LogNotes.PropagateLinkedKey(_serving.Services.Propagation, database, key);
    }

    void IChangeLog.LabelPart(long intentStamp, long decisionStamp)
    {
        _partStamp = _primary.UpdateLog()?.StampOfPart(intentStamp, decisionStamp, _node.Now) ?? 0;
        LogNotes.Propagate(_serving.Services.Propagation, database: 0, Label.Part, _partStamp);
    }

    string IChangeLog.Give(SlotSet slots) => $"{_primary.Give(slots)} {Settings} {_storage.LibrarySources.Length}";

    /// <summary>Switches the log on for this shard, or changes its limits. Returns why that is impossible, or null.</summary>
    /// <remarks>With an identity of 0, it keeps its own or that of the cluster, or draws one.</remarks>
    public string? SwitchOn(long era, long maxAgeMs, long maxBytes, long identity = 0) =>
        Configure(new LogSettings(era, maxAgeMs, maxBytes, Identity: identity == 0 && !IsOn ? OfCluster.Identity : identity));

    /// <summary>Reports backups and standbys to a registry, and shows those that it has.</summary>
    public void Use(IRegistry registry) => _overview.Readers.Use(registry);

    /// <summary>The name of the stream in an era.</summary>
    public static string StreamOf(long era) => StreamCall.NameOf(era);

    /// <inheritdoc cref="LogNotes.IsChange"/>
    public static bool IsChange(CommandRow row) => LogNotes.IsChange(row);

    /// <summary>Why this shard could have no log now, or null.</summary>
    public string? WhyNoLog() => _primary.WhyNot();

    /// <summary>Switches the log on for a standby that is promoted at a stamp. Returns why that is impossible, or null.</summary>
    public string? BeginAbove(long stamp, LogSettings settings)
    {
        if (_primary.WhyNot(wasChecked: true) is { } reason) return reason;
        if (!IsOn) _primary.BeginAbove(stamp, settings);
        return null;
    }

    /// <summary>Takes the settings of the other shards, also while a lost node has never been heard. Returns why not, or null.</summary>
    public string? Inherit(LogSettings settings)
    {
        if (_primary.WhyNot(wasChecked: true) is { } reason) return reason;
        if (settings.Era > MaxStamp) return "another node names no valid era";
        _primary.Configure(settings);
        return null;
    }

    /// <summary>Switches the log on with any settings, or changes them. Returns why that is impossible, or null.</summary>
    internal string? Configure(LogSettings settings)
    {
        if (_node.IsStandby && !IsOn) return "a standby has no log of its own until it is promoted";
        if (_primary.WhyNot() is { } reason) return reason;
        if (settings.Purged > Settings.Purged && settings.Purged >= _primary.Clock.Read(_node.Now)) return "that time has not passed yet";
        _primary.Configure(settings);
        return null;
    }

    /// <summary>Switches the log off for this shard. Returns why that is impossible, or null.</summary>
    public string? SwitchOff()
    {
        if (!IsOn) return null;
        if (_primary.WhyNot() is { } reason) return reason;
        _primary.SwitchOff();
        return null;
    }

    // A shard that has joined the cluster later gets the log with its first slots.
    private string? ContinueHistory(SlotSet slots, string text)
    {
        if (text.Split(' ') is not [var first, var second, var libraries] || !long.TryParse(first, out long end)
            || end is <= 0 or > MaxStamp
            || LogSettings.Parse(second) is not { Era: > 0 and <= MaxStamp } settings) return "the source names no valid stamp";
        if (_primary.WhyNot() is { } reason) return $"the target cannot continue the log of changes: {reason}";
        _primary.Clock.Hear(end, _node.Now);
        _primary.Configure(slots.Has(0) || !IsOn ? settings : settings with { Identity = 0 });
        _primary.Expect(slots, end);
        if (slots.Has(0)) _primary.SourceHadLibraries = libraries != "0";
        return null;
    }

    private void Switched()
    {
        _serving.ChangeLog = IsOn ? this : null;
        _node.Set(NodeConditions.LogsChanges, IsOn);
        _upkeepAt = _node.Now.Monotonic;
        if (!IsOn) Ended?.Invoke();
        if (Served.Era == 0) Reads.FailAll("ERR The log of changes has been switched off");
    }
}
