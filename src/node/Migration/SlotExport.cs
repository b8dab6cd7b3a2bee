using System;
using System.Globalization;
using System.Text;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Keyspace;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;
using Hexad.Structures;
using Hexad.Wire.Bus;
using Hexad.Wire.Resp;

namespace Hexad.Migration;

/// <summary>
/// The source's side of an atomic migration. The slots are copied one after the other:
///
///     slot 5: snapshot walk ─▶ RESTORE … ─┐                  writes to a slot that has been copied go out at once,
///             writes meanwhile ─▶ kept ───┴─▶ link           to the one that is being copied after its last key,
///     slot 6: …                                              and to one that has not begun not at all: its snapshot will have them
///
/// So what waits is what is written to one slot while it is being copied, however long the whole takes.
/// </summary>
public sealed class SlotExport(
    NodeState node, ServingModule serving, StorageModule storage, ClusterModule cluster, Session session, SlotTask task,
    KeyMigrations keyMigrations, bool takesParts) : IDisposable
{
    /// <summary>A target that has all copied keys in a safe place, and all changes but this much, is level.</summary>
    private const long LevelBytes = 64 * 1024;

    private const long WindowBytes = 4L << 20;
    private const long BehindBytes = 8L << 20;
    private const long MinLimitBytes = 64L << 20;
    private const int KeepAliveMs = 1_000;
    private const int HalvingMs = 200;

    // Beginning and ending a walk takes as long as this many keys.
    private const int UnitsPerSlot = 8;

    // The rest of a slot up to this size is copied at once when a snapshot of all data begins.
    private const long SmallSlotBytes = 1L << 20;

    private readonly CommandEncoder _encoded = new();
    private readonly CommandEncoder _kept = new();
    private readonly RequestParser _parser = new();
    private int _keptDatabase;
    private readonly SlotSet _begun = new();
    private SnapshotWalk? _walk;
    private int _slot = -1;
    private MonotonicMs? _targetReadyAt;
    private ShardId _targetShard;
    private DurableGiving? _giving;
    private bool _asksToKeep;
    private long _confirmed;
    private long _givenBy = long.MaxValue;
    private long _taken;
    private SlicedJob? _copy;
    private MonotonicMs? _readySince;
    private MonotonicMs _takenAt = node.Now.Monotonic;

    public SlotTask Task => task;
    public Session Session => session;

    /// <summary>Whether changes of the slots are still sent.</summary>
    public bool Follows { get; private set; } = true;

    /// <summary>Whether there is something to copy now.</summary>
    public bool HasMore => Follows && task.State == SlotTaskState.Copying && Unconfirmed + Stream.WaitingBytes < WindowBytes
        && !Stream.IsFull && !WaitsForSnapshot;

    /// <summary>
    /// Whether the next slot is left to another walk for now. Taking a slot over from a snapshot copies the rest of it in one step.
    /// </summary>
    public bool WaitsForSnapshot =>
        task.State == SlotTaskState.Copying && _walk is null && task.Slots.Next(_slot + 1, present: true) is < SlotIndex.Count and var next
        && node.Databases.WouldDelayWalk(new SlotIndex((ushort)next), keyMigrations.PartSizes.WholeBytes);

    /// <summary>Whether the slots would be handed over, but for transactions across shards or a MIGRATE.</summary>
    public bool IsKeptWaiting => _readySince is not null && task.State == SlotTaskState.Following;

    /// <summary>Whether the target is so far behind that those who write to the slots have to wait a little.</summary>
    public bool IsBehind => Follows && Backlog > ToleratedBytes;

    /// <summary>Whether large values may be sent in parts.</summary>
    internal bool TargetTakesParts => takesParts && ShardReadsParts(cluster.Machine, task.Target);

    /// <summary>The largest value that may be sent whole.</summary>
    internal long MaxWholeBytes => Math.Min(1L << 30, LimitBytes - 2 * WindowBytes);

    private ExportStream Stream => field ??= new(node, serving, this,
        new ExportedValues(storage.Persistence.WantedForm, node.Databases.Eviction.IsLfu, keyMigrations.PartSizes, task.Target));

    private long Unconfirmed => Stream.SentBytes - _confirmed;

    private long LimitBytes => Math.Max(MinLimitBytes, (long)node.Options.ClientOutputBufferLimits.Replica.HardBytes);

    // Under a steady load a target never gets level by itself, so less and less is tolerated once it is ready.
    private long ToleratedBytes => _targetReadyAt is not { } readyAt ? BehindBytes
        : Math.Max(LevelBytes, BehindBytes >> (int)Math.Min(32, (node.Now.Monotonic - readyAt) / HalvingMs));

    // What is kept is sent after the last key of its slot, so it must not close the window.
    private long Backlog => Unconfirmed + Stream.WaitingBytes + _kept.Length;

    /// <summary>The target has applied this many bytes in all.</summary>
    public void Confirmed(long bytes)
    {
        _confirmed = bytes;
        task.HeardAt = node.Now.Wall;
        Advance();
    }

    /// <summary>What has been copied is safe at the target, which names its shard if that is durable.</summary>
    public void Ready(ShardId target)
    {
        (_targetReadyAt, _targetShard) = (_targetReadyAt ?? node.Now.Monotonic, target);
        Advance();
    }

    /// <summary>Sees that the copy goes on if the target can take more; gives the slots away when that is level.</summary>
    public void Advance()
    {
        if (HasMore) serving.Background.SlotMoves.Wake(_copy ??= Copy);
        if (Follows && _kept.Length > BehindBytes / 4) serving.Background.SlotMoves.Hurry();
        bool mayBeQuiet = (!task.IsOver && _targetReadyAt is null) || IsKeptWaiting;
        if (mayBeQuiet && Unconfirmed == 0 && Stream.IsEmpty && node.Now.Monotonic - Stream.SentAt > KeepAliveMs) KeepAlive();
        if (task.State == SlotTaskState.Following && _targetReadyAt is not null && Stream.IsEmpty && Unconfirmed <= LevelBytes) Give();
        if (!Follows) return;
        if (Backlog > LimitBytes) Fail("the slots are written to faster than the target can follow");
        else if (IsSilent()) Fail("the target does not answer");
    }

    /// <summary>Ends it from this side: the target hears why by the end of the link.</summary>
    public void Fail(string why, SlotTaskState state = SlotTaskState.Failed)
    {
        if (task.IsOver) return;
        cluster.Warn($"Migration of slots {task.Slots.Describe(' ')} to {task.Target}: {why}", EventKind.Trouble);
        task.Become(state, node.Now.Wall, why);
        serving.Sessions.Close(session, CloseMode.Now);
    }

    /// <summary>nodes.conf of this version is on disk: if it says that the slots are given away, the target may know.</summary>
    public void ConfigSaved(long version)
    {
        if (version < _givenBy) return;
        _givenBy = long.MaxValue;
        SayGiven(cluster.Machine.Myself.ConfigEpoch.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>The link to the target has ended while the slots are handed over.</summary>
    public void TargetLost()
    {
        if (_giving is not null) _giving.Hurry();
        else _asksToKeep = true;
    }

    /// <summary>Ends the task if it has been decided who owns the slots that were handed over. Returns whether it has.</summary>
    public bool LookAtOutcome()
    {
        if (task.State != SlotTaskState.HandingOver) return false;
        if (_giving is not null)
        {
            if (_giving.HasGiven) task.Become(SlotTaskState.Completed, node.Now.Wall);
            else if (_giving.TryGiveUp(node.Now.Monotonic)) Fail("the record of the target has not accepted the slots in time");
            return task.IsOver;
        }

        // The target claims them all the same, or is gone: a majority decides.
        if (_asksToKeep)
        {
            _asksToKeep = false;
            cluster.Machine.Operate(node.Now, static op =>
            {
                op.KeepSlots();
                return true;
            });
        }

        if (cluster.Machine.IsGivingSlots) return false;
        bool isKept = cluster.Machine.Slots.Owner(task.Slots.Next(0, present: true)) == cluster.Machine.Myself;
        if (isKept) Fail("the target was not elected the owner of the slots");
        else task.Become(SlotTaskState.Completed, node.Now.Wall);
        return true;
    }

    /// <summary>The export is over, whatever the reason: a durable source serves the slots again if it still may.</summary>
    public void End()
    {
        _giving?.Hurry();
        if (task.State != SlotTaskState.Completed) _giving?.TryGiveUp(node.Now.Monotonic);
        Dispose();
    }

    // The terms are the config epoch of this node, or the move of its durable shard. The log of changes or a standby adds their stamp.
    private void SayGiven(string terms, string? history = null)
    {
        Follows = false;
        _encoded.Clear();
        storage.BesideKeys.AddCommands(_encoded, moving: task.Slots);
        _encoded.Begin(history is null ? 4 : 5);
        _encoded.Add("CLUSTER"u8);
        _encoded.Add("SYNCSLOTS"u8);
        _encoded.Add("GIVEN"u8);
        _encoded.Add(Encoding.ASCII.GetBytes(terms));
        if (history is not null) _encoded.Add(Encoding.ASCII.GetBytes(history));
        Stream.Send(_encoded.Bytes);
    }

    /// <summary>
    /// A command that has changed something. Transactions need not stay together: the target serves nobody from these slots before it has
    /// everything.
    /// </summary>
    public void Changed(int database, ReadOnlySpan<byte> command)
    {
        _parser.Reset();
        _parser.Parse(command, new RequestLimits { MaxBulkLength = 1L << 40 });
        Arguments call = _parser.Request(0, command);
        if (database >= node.Databases.VisibleCount) return;
        if (node.Commands.Find(call) is not { } row)
        {
            Fail("a write has an unknown command");
            return;
        }

        if (row.Has(Traits.EmptiesDatabase | Traits.EmptiesAllDatabases)) Fail($"{row.Name.ToUpperInvariant()} has deleted all keys");
        else if (row.Has(Traits.SwapsDatabases)) Fail("SWAPDB has exchanged two databases");
        var keys = new CallKeys(row, call);
        if (!keys.MoveNext()) return;
        int slot = keys.SlotBy(node.KeySlots);
        if (!_begun.Has(slot) || !TargetReads(Features.Of(row, call))) return;
        if (slot != _slot || _walk is null)
        {
            Stream.Send(database, command);
            return;
        }

        ExportStream.Select(database, _kept, ref _keptDatabase);
        _kept.AddEncoded(command);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Follows = false;
        _walk?.Cancel();
        Stream.Dispose();
    }

    /// <summary>Whether an encoded page can be sent. Fails the migration if not.</summary>
    internal bool Accepts(FeatureSet needs, string? fault)
    {
        if (TargetReads(needs) && fault is not null) Fail(fault);
        return !task.IsOver;
    }

    private JobState Copy(ref SliceBudget budget)
    {
        while (HasMore)
        {
            if (budget.IsSpent) return JobState.HasMore;
            SnapshotWalk? walk = _walk;
            if (walk is null) BeginSlot(ref budget);
            else CopySlot(walk, ref budget);
            // A snapshot of all data cannot begin within a large slot, so it gets its chance after each.
            if (walk is { IsFinished: true, GivesWay: false }) return JobState.HasMore;
        }

        if (Follows) Stream.EndPage();
        return JobState.Done;
    }

    private void BeginSlot(ref SliceBudget budget)
    {
        budget.Spend();
        if (!TargetReads(storage.Indexes.Needs)) return;
        _slot = task.Slots.Next(_slot + 1, present: true);
        if (_slot == SlotIndex.Count)
        {
            SayCopied();
            return;
        }

        Invariant.That(_kept.Length == 0);
        _begun.Add(_slot);
        var slot = new SlotIndex((ushort)_slot);
        if (node.Databases.CountInSlot(slot) == 0) return;
        budget.Spend(UnitsPerSlot);
        _walk = node.Databases.StartWalk(slot);
        (_walk.Rehearses, _walk.GivesWay) = (true, node.Databases.BytesInSlot(slot) <= SmallSlotBytes);
        _keptDatabase = -1;
    }

    private void CopySlot(SnapshotWalk walk, ref SliceBudget budget)
    {
        Stream.Copy(walk, ref budget);
        if (!walk.IsFinished) return;
        _walk = null;
        if (_kept.Length > 0) Stream.Send(_kept.Bytes);
        _kept.Clear();
    }

    private void SayCopied()
    {
        task.Become(SlotTaskState.Following, node.Now.Wall);
        _encoded.Clear();
        // The source may be the last to have the definitions of search, and loses them if it becomes a replica.
        if (!storage.Indexes.Needs.IsEmpty) storage.Indexes.AddCommand(_encoded);
        _encoded.Begin(3);
        _encoded.Add("CLUSTER"u8);
        _encoded.Add("SYNCSLOTS"u8);
        _encoded.Add("COPIED"u8);
        Stream.Send(_encoded.Bytes);
    }

    // The target gives up when it hears nothing, as while a slot waits for a snapshot or a long string is measured.
    // And only bytes that stay unconfirmed show this side that the target has lost its power.
    private void KeepAlive()
    {
        int selected = -1;
        _encoded.Clear();
        ExportStream.Select(0, _encoded, ref selected);
        Stream.Send(_encoded.Bytes);
    }

    // Also a replica that is down, and a predecessor that has not returned yet: the target would refuse what they cannot read.
    private static bool ShardReadsParts(ClusterMachine machine, NodeId targetId)
    {
        if (machine.Nodes.Find(targetId) is not { } target) return false;
        foreach (ClusterNode member in machine.Nodes.All)
            if (!member.IsHexad && (member.Root == target || member.ShardId == target.ShardId)) return false;
        return true;
    }

    // Fails the migration if not.
    private bool TargetReads(FeatureSet needed)
    {
        if (needed.IsEmpty || cluster.Machine.Nodes.Find(task.Target) is not { IsOlderHexad: true }) return true;
        FeatureSet missing = needed.Without(cluster.OlderNodes.Features);
        if (missing.IsEmpty) return true;
        Fail($"the target {task.Target} runs an older Hexad without the feature '{missing.First.Name}'. Upgrade it first");
        return false;
    }

    // A target that has nothing to confirm has nothing to say. One that is given a large value confirms it late, but takes bytes.
    private bool IsSilent()
    {
        long taken = Stream.SentBytes - session.Link!.Output.Length + _confirmed;
        if (taken != _taken || Unconfirmed == 0) (_taken, _takenAt) = (taken, node.Now.Monotonic);
        return node.Now.Monotonic - _takenAt > SlotTask.SilentMs;
    }

    private void Give()
    {
        Invariant.That(_slot == SlotIndex.Count && _walk is null);
        Invariant.That(_kept.Length == 0);
        if (serving.OpenTransactions is { IsHeldForBackup: true })
        {
            // The hold has a limit of its own, and must not make the move fail.
            _readySince = node.Now.Monotonic;
            return;
        }

        string? reason = serving.OpenTransactions?.WhyStays(task.Slots) ?? keyMigrations.WhyStays(task.Slots);
        if ((reason ?? serving.Standby?.WhyStays(task.Slots)) is { } cause)
        {
            _readySince ??= node.Now.Monotonic;
            // New transactions wait meanwhile, and must get their turn before their own deadline.
            if (node.Now.Monotonic - _readySince.Value > node.Options.ClusterCallTimeoutMs / 2) Fail(cause);
            return;
        }

        if (!_targetShard.IsNone)
        {
            GiveByRecord();
            return;
        }

        if (cluster.Machine.IsDecidingSlots) return;
        string? error = cluster.Machine.Operate(node.Now, op => op.GiveSlots(task.Target, task.Slots));
        if (error is not null)
        {
            Fail(error);
            return;
        }

        task.Become(SlotTaskState.HandingOver, node.Now.Wall);
        _givenBy = cluster.Machine.SyncVersion;
    }

    private void GiveByRecord()
    {
        if ((serving.ChangeLog is not null || node.IsStandby) && !TargetReads(Features.Changes)) return;
        string? history = serving.Standby?.Give(task.Slots) ?? serving.ChangeLog?.Give(task.Slots);
        _giving = DurableGiving.Begin(cluster, task.Slots, _targetShard, node.Now.Monotonic);
        if (_giving is null)
        {
            Fail("the source is not the primary of a durable shard with these slots, or is switching its mode");
            return;
        }

        task.Become(SlotTaskState.HandingOver, node.Now.Wall);
        SayGiven(_giving.Move.ToString(), history);
    }
}

/// <summary>Passes changes to the migration that runs.</summary>
internal sealed class SlotExportSink(SlotMigrations migrations) : IPropagationSink
{
    /// <inheritdoc/>
    public bool WantsOwn => migrations.Export is { Follows: true };

    /// <inheritdoc/>
    public bool Wants(Session session) => WantsOwn;

    /// <inheritdoc/>
    public void BeginTransaction()
    {
    }

    /// <inheritdoc/>
    public void EndTransaction()
    {
    }

    /// <inheritdoc/>
    public void Append(int database, ReadOnlySpan<byte> encoded, PropagationTarget target)
    {
        if ((target & PropagationTarget.Replicas) != 0) migrations.Export?.Changed(database, encoded);
    }
}
