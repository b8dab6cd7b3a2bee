using System;
using System.Linq;
using Hexad.ChangeRules;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Durability;
using Hexad.Migration;
using Hexad.Replicating;
using Hexad.Serving;
using Hexad.Storage;
using Hexad.Wire.Bus;

namespace Hexad.ChangeLog;

/// <summary>Runs the <see cref="ShardLog"/> while this node is the primary.</summary>
internal sealed class PrimaryMarks(
    NodeState node, ServingModule serving, ReplicationModule replication, ClusterModule cluster, CrossShardModule crossShard,
    SlotMigrations migrations, StorageModule storage, ShardMarks marks)
{
    private readonly SlotMap _slots = cluster.Machine.Slots;
    private ShardLog? _log;
    private (Term Term, long ForeignCount) _origin;
    private (ShardRecord? Record, long MapVersion) _aligned;
    private bool _hasGotFirstSlot;

    /// <summary>The stamp of this node, in any role.</summary>
    public StampClock Clock => marks.Clock;

    /// <summary>Whether the last source of slot 0 had libraries of functions.</summary>
    public bool SourceHadLibraries { get; set; }

    /// <summary>Whether marks may be appended that precede no write. In a pause, the stream must stand still.</summary>
    public bool MayAppend =>
        IsPrimary && serving.MayWriteDespite(WriteObstacles.Command | WriteObstacles.DiskFault | WriteObstacles.Standby);

    public MonotonicMs NextWake => _log is not { OwesMarks: true } || !MayAppend ? ChangesModule.Never
        : _log.FollowUpAt > node.Now.Monotonic ? _log.FollowUpAt : node.Now.Monotonic + 2;

    // The machines of "hexad init" keep their era through a conversion.
    private bool KeepsEra => node.Options.PrimaryPortShared;

    // Until all members are converted, the next primary may write across slots again. One that has yet to hear of the end has its mark.
    private bool CountsBySlot =>
        node.Options.IsSharded && (!KeepsEra || cluster.Machine.Layout is null || marks.State is { IsOn: true, IsUndivided: false });

    private bool IsPrimary => !replication.IsReplica && !node.IsLoading;

    private (Term, long) Origin => (replication.History.Marker.Term, marks.ForeignCount);

    /// <summary>
    /// Begins the log of a new term, and appends a mark if the shard's slots have changed. Null unless this node is its primary.
    /// </summary>
    public ShardLog? UpdateLog()
    {
        if (!IsPrimary || !node.IsDurableMember) return _log = null;
        if (_log is null || _origin != Origin) (_log, _origin, _aligned) = (NewLog(), Origin, default);
        if (KeepsEra && marks.State.IsUndivided && CountsBySlot && cluster.Shards!.Leading is not null) _log.Divide(node.Now);
        if (marks.State.IsOn && cluster.Shards!.Leading is { } record && !IsAlignedWith(record)) Align(_log, record);
        return _log;
    }

    /// <summary>Whether a log is that of the present term.</summary>
    public bool IsCurrent(ShardLog log) => IsPrimary && node.IsDurableMember && log == _log && _origin == Origin;

    /// <summary>Returns the present stamp. Only the clock of a node that stamps writes may raise the stamps of the others.</summary>
    public long ReadStamp() => IsPrimary && !marks.State.Held.IsEmpty ? Clock.Read(node.Now) : Math.Max(Clock.Last, marks.Last.Stamp);

    /// <summary>Most writes have the stamp and the slots of the one before.</summary>
    public void BeforeWrite()
    {
        bool isMarked = _log?.IsMarked(node.Now) == true && _origin.ForeignCount == marks.ForeignCount;
        if (!isMarked || _aligned.MapVersion != _slots.Version) UpdateLog()?.BeforeWrite(node.Now);
    }

    /// <summary>All writes of the iteration are in the stream.</summary>
    public void EndBatch(bool hasWaitingReaders)
    {
        if (!MayAppend || !serving.Commit.Gate.IsOn || UpdateLog() is not { } log) return;
        if (_hasGotFirstSlot) RestateLibraries();
        log.Commit(serving.Commit.Gate.Committed);
        long end = replication.Offset.Value;
        log.FollowUp(node.Now);
        if (!hasWaitingReaders) serving.Commit.Group.Postpone(from: end);
        log.Seal(replication.Offset.Value, crossShard.Intents);
    }

    /// <summary>The end of a move that the record has never had changes neither the record nor the map of slots.</summary>
    public void LookAtMoves()
    {
        if (!marks.State.Moves.IsEmpty) _aligned = default;
    }

    /// <summary>Why the log cannot be switched on or changed here, or null.</summary>
    /// <param name="wasChecked">Whether all nodes were new enough before. Then one that has not been heard is no obstacle.</param>
    public string? WhyNot(bool wasChecked = false) =>
        !MayAppend || !serving.Commit.Gate.IsOn || cluster.Shards!.Leading is not { Mode: ShardMode.On }
            ? "this node is not the primary of a durable shard, or its writes are paused"
        : marks.State.IsOn ? null
        : !node.Options.AppendOnly ? "it is the append-only file, so each node needs appendonly yes"
        : cluster.KeyGroups.IsChanging && !wasChecked && !node.IsStandby ? "the key groups are being changed"
        : ForeignNode(wasChecked) is { } other ? $"{other.Address}:{other.Port} is another server, or does not answer"
        : !replication.Primary.AllRead(Features.Changes) ? "a replica is another server"
        : null;

    /// <summary>Switches the log on or changes its settings, unless <see cref="WhyNot"/> has a reason.</summary>
    public void Configure(LogSettings settings)
    {
        ShardRecord record = cluster.Shards!.Leading!;
        if (!marks.State.IsOn && settings.Identity == 0)
            settings = settings with { Identity = 1 + node.SeededRandom.Below(ChangesModule.MaxStamp) };
        UpdateLog()!.Configure(settings, LineageOf(record), record.Slots.WithGeneration(1), node.Now);
    }

    public void BeginAbove(long stamp, LogSettings settings)
    {
        ShardRecord record = cluster.Shards!.Leading!;
        UpdateLog()!.BeginAbove(stamp, settings, LineageOf(record), record.Slots.WithGeneration(1), node.Now);
    }

    public void SwitchOff() => (UpdateLog() ?? NewLog()).SwitchOff(node.Now);

    public long Give(SlotSet slots)
    {
        serving.Dispatcher.PropagatePending();
        long end = UpdateLog()?.Give(RangesOf(slots), node.Now) ?? 0;
        _aligned = default;
        return end;
    }

    public void Expect(SlotSet slots, long end) => UpdateLog()!.Expect(RangesOf(slots), end, node.Now);

    private static SlotRanges RangesOf(SlotSet slots) => SlotRanges.Of(slot => slots.Has(slot) ? 1 : 0);

    private static SlotRanges Where(SlotRanges slots, Func<int, bool> holds) =>
        SlotRanges.Of(slot => slots.Has(slot) && holds(slot) ? 1 : 0);

    // Functions are changes of slot 0, but do not move with it, and each shard gets them at another time or not at all.
    private void RestateLibraries()
    {
        _hasGotFirstSlot = false;
        byte[][] sources = storage.LibrarySources;
        if (sources.Length > 0 || SourceHadLibraries) PropagateFunction("FLUSH"u8, source: null);
        foreach (byte[] source in sources) PropagateFunction("LOAD"u8, source);
    }

    private void PropagateFunction(ReadOnlySpan<byte> verb, byte[]? source)
    {
        Propagation propagation = serving.Services.Propagation;
        propagation.Also(0, source is null ? 2 : 3);
        propagation.Add("FUNCTION"u8);
        propagation.Add(verb);
        if (source is not null) propagation.Add(source);
        serving.Dispatcher.PropagatePending();
    }

    // A cluster that keeps facts has checked its nodes. One that was lost before this node started is never heard here.
    private ClusterNode? ForeignNode(bool wasChecked)
    {
        if (wasChecked) return null;
        bool keepsFacts = cluster.Machine.Nodes.All.Any(static it => it.KeepsFacts);
        return cluster.Machine.Nodes.All.FirstOrDefault(it => !it.InHandshake && !it.IsHexad && !(keepsFacts && it.IsMissing));
    }

    private bool IsAlignedWith(ShardRecord record) =>
        ReferenceEquals(_aligned.Record, record) && _aligned.MapVersion == _slots.Version;

    // A takeover may lose writes, the files of another shard have another history, and a single shard counts its changes in another way.
    private string LineageOf(ShardRecord record) =>
        $"{record.Shard}.{record.Term.TakeoverTime}{(CountsBySlot ? LogState.ShardedSuffix : LogState.SingleShardSuffix)}";

    private void Align(ShardLog log, ShardRecord record)
    {
        _aligned = (record, _slots.Version);
        SlotRanges owned = record.Slots.WithGeneration(1), undecided = SlotRanges.Empty;
        foreach (OpenMove move in log.State.Moves)
        {
            undecided = undecided.With(move.Side == MoveSide.Source ? Where(move.Slots.Common(owned), _slots.IsWithheld)
                : MayArrive(move.Slots.Without(owned)) ? move.Slots.Without(owned) : SlotRanges.Empty);
        }

        bool hadFirstSlot = log.State.Held.Has(0);
        log.Align(LineageOf(record), owned.Without(undecided), undecided, node.Now);
        _hasGotFirstSlot |= !hadFirstSlot && log.State.Held.Has(0);
    }

    // The slots of a move arrive together.
    private bool MayArrive(SlotRanges slots) => slots.Ranges is [{ First: var slot }, ..] && (cluster.Shards!.IsOpen(slot)
        || migrations.Tasks.Any(task => task is { IsImport: true, IsOver: false } && task.Slots.Has(slot)));

    private ShardLog NewLog() => new(Clock, marks.Last, node.Now, mark =>
    {
        string text = mark.ToString();
        replication.Member.AppendNote(LogNotes.Unit(text));
        marks.Add(mark, text);
    });
}
