using System;
using System.Globalization;
using System.Text;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Keyspace;
using Hexad.Persistence.Rdb;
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
    private const long StepBytes = 512 * 1024;
    private const long BehindBytes = 8L << 20;
    private const long MinLimitBytes = 64L << 20;
    private const long MaxWholeBytes = 1L << 30;
    private const int KeepAliveMs = 1_000;

    // Bytes alone do not bound the work: those of a t-digest are sorted on their way.
    private const long PageUs = 600, SliceNs = 2_000_000;

    private readonly ExportedValues _values = new(
        storage.Persistence.WantedForm, node.Databases.Eviction.IsLfu, keyMigrations.PartSizes,
        () => takesParts && ShardReadsParts(cluster.Machine, task.Target));

    private readonly CommandEncoder _encoded = new();
    private readonly CommandEncoder _kept = new();
    private readonly RequestParser _parser = new();
    private readonly SnapshotPage _page = new();
    private int _database;
    private int _keptDatabase;
    private readonly SlotSet _begun = new();
    private SnapshotWalk? _walk;
    private int _slot = -1;
    private long _sent;
    private MonotonicMs _sentAt = node.Now.Monotonic;
    private bool _isTargetReady;
    private ShardId _targetShard;
    private DurableGiving? _giving;
    private bool _asksToKeep;
    private long _confirmed;
    private long _givenBy = long.MaxValue;
    private long _taken;
    private long _copiedNs;
    private MonotonicMs? _readySince;
    private MonotonicMs _takenAt = node.Now.Monotonic;

    public SlotTask Task => task;
    public Session Session => session;

    /// <summary>Whether changes of the slots are still sent.</summary>
    public bool Follows { get; private set; } = true;

    /// <summary>Whether there is something to send now.</summary>
    public bool HasMore => task.State == SlotTaskState.Copying && Unconfirmed < WindowBytes && !WaitsForSnapshot;

    /// <summary>
    /// Whether the next slot is left to another walk for now. Taking a slot over from a snapshot copies the rest of it in one step.
    /// </summary>
    public bool WaitsForSnapshot =>
        task.State == SlotTaskState.Copying && _walk is null && task.Slots.Next(_slot + 1, present: true) is < SlotIndex.Count and var next
        && node.Databases.WouldDelayWalk(new SlotIndex((ushort)next), keyMigrations.PartSizes.WholeBytes);

    /// <summary>Whether the slots would be handed over, but for transactions across shards or a MIGRATE.</summary>
    public bool IsKeptWaiting => _readySince is not null && task.State == SlotTaskState.Following;

    /// <summary>Whether the target is so far behind that those who write to the slots have to wait a little.</summary>
    public bool IsBehind => Follows && Backlog > BehindBytes;

    private long Unconfirmed => _sent - _confirmed;

    private long LimitBytes => Math.Max(MinLimitBytes, (long)node.Options.ClientOutputBufferLimits.Replica.HardBytes);

    // What is kept is sent after the last key of its slot, so it must not close the window.
    private long Backlog => Unconfirmed + _kept.Length;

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
        (_isTargetReady, _targetShard) = (true, target);
        Advance();
    }

    /// <summary>Begins the next slice of copying, which the confirmations until the next tick share.</summary>
    public void Tick()
    {
        _copiedNs = 0;
        Advance();
    }

    // Sends what the target can take; gives the slots away when it is level.
    private void Advance()
    {
        // A slot that has begun is finished if it is not large: while one is being copied, no snapshot of all data can begin.
        for (long done = 0; HasMore && _copiedNs < SliceNs && done < (_walk is null ? StepBytes : 2 * StepBytes);)
        {
            long began = node.Host.Ticks();
            done += Copy();
            _copiedNs += node.Host.Ticks() - began;
        }

        bool mayBeQuiet = task.State == SlotTaskState.Copying || IsKeptWaiting;
        if (mayBeQuiet && Unconfirmed == 0 && node.Now.Monotonic - _sentAt > KeepAliveMs) KeepAlive();
        if (task.State == SlotTaskState.Following && _isTargetReady && Unconfirmed <= LevelBytes) Give();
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

    // The terms are the config epoch of this node, or the move of its durable shard.
    private void SayGiven(string terms)
    {
        Follows = false;
        _encoded.Clear();
        _encoded.Begin(4);
        _encoded.Add("CLUSTER"u8);
        _encoded.Add("SYNCSLOTS"u8);
        _encoded.Add("GIVEN"u8);
        _encoded.Add(Encoding.ASCII.GetBytes(terms));
        Send(_encoded);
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
        if (database >= node.Databases.VisibleCount || node.Commands.Find(call) is not { } row) return;
        if (row.Has(Traits.EmptiesDatabase | Traits.EmptiesAllDatabases)) Fail($"{row.Name.ToUpperInvariant()} has deleted all keys");
        else if (row.Has(Traits.SwapsDatabases)) Fail("SWAPDB has exchanged two databases");
        var keys = new CallKeys(row, call);
        if (!keys.MoveNext()) return;
        int slot = keys.SlotBy(node.KeySlots);
        if (!_begun.Has(slot) || !TargetReads(Features.Of(row, call))) return;
        bool waits = slot == _slot && _walk is not null;
        CommandEncoder to = waits ? _kept : _encoded;
        if (!waits) to.Clear();
        Select(database, to, ref (waits ? ref _keptDatabase : ref _database));
        to.AddEncoded(command);
        if (!waits) Send(to);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Follows = false;
        _walk?.Cancel();
        _values.Dispose();
    }

    // The next page of a slot, or the next slot. Returns its work in bytes: a walk that sorts or measures a value may send none.
    private long Copy()
    {
        if (_walk is null)
        {
            if (!TargetReads(storage.Indexes.Needs)) return 0;
            _slot = task.Slots.Next(_slot + 1, present: true);
            if (_slot == SlotIndex.Count)
            {
                task.Become(SlotTaskState.Following, node.Now.Wall);
                _encoded.Clear();
                // The source may be the last to have the definitions of search, and loses them if it becomes a replica.
                if (!storage.Indexes.Needs.IsEmpty) storage.Indexes.AddCommand(_encoded);
                _encoded.Begin(3);
                _encoded.Add("CLUSTER"u8);
                _encoded.Add("SYNCSLOTS"u8);
                _encoded.Add("COPIED"u8);
                Send(_encoded);
                return 0;
            }

            Invariant.That(_kept.Length == 0);
            _begun.Add(_slot);
            var slot = new SlotIndex((ushort)_slot);
            if (node.Databases.CountInSlot(slot) == 0) return 0;
            _walk = node.Databases.StartWalk(slot);
            _walk.Rehearses = true;
            _keptDatabase = -1;
        }

        var budget = new SliceBudget(1024, serving.Cron, PageUs);
        bool more = _walk.NextPage(_page, ref budget);
        _encoded.Clear();
        foreach (SnapshotRecord record in _page)
        {
            if (!TryAdd(record)) return 0;
        }

        Send(_encoded);
        long work = Math.Max(_page.Length, budget.IsSpent ? StepBytes : 0);
        if (more) return work;
        _walk = null;
        if (_kept.Length == 0) return work;
        Send(_kept);
        _kept.Clear();
        _database = _keptDatabase;
        return work;
    }

    private bool TryAdd(SnapshotRecord record)
    {
        if (!TargetReads(Features.Of(record))) return false;
        Select(record.Database, _encoded, ref _database);
        _values.Add(record, _encoded);
        long limit = Math.Min(MaxWholeBytes, LimitBytes - 2 * WindowBytes);
        if (_values.CollectedBytes <= limit) return true;
        Fail($"the value of '{RdbDecoder.Printable(record.Key)}' has more than {limit >> 20} MB, and the shard of the target " +
            $"{task.Target} has another server or an older Hexad without the feature '{Features.ValueParts}'. Upgrade it first");
        return false;
    }

    // The target gives up when it hears nothing, as while a slot waits for a snapshot or a long string is measured.
    private void KeepAlive()
    {
        _encoded.Clear();
        _database = -1;
        Select(0, _encoded, ref _database);
        Send(_encoded);
    }

    // Also a replica that is down, and a predecessor that has not returned yet: the target would refuse what they cannot read.
    private static bool ShardReadsParts(ClusterMachine machine, NodeId targetId)
    {
        if (machine.Nodes.Find(targetId) is not { } target) return false;
        foreach (ClusterNode member in machine.Nodes.All)
            if (!member.ReadsValueParts && (member.Root == target || member.ShardId == target.ShardId)) return false;
        return true;
    }

    // Fails the migration if not.
    private bool TargetReads(FeatureSet needed)
    {
        if (needed.IsEmpty || cluster.Machine.Nodes.Find(task.Target) is not { IsOlderHexad: true } target) return true;
        FeatureSet missing = needed.Without(OlderNodes.FeaturesOf(target));
        if (missing.IsEmpty) return true;
        Fail($"the target {task.Target} runs an older Hexad without the feature '{missing.First.Name}'. Upgrade it first");
        return false;
    }

    private static void Select(int database, CommandEncoder to, ref int selected)
    {
        if (selected == database) return;
        selected = database;
        to.Begin(2);
        to.Add("SELECT"u8);
        to.Add(database);
    }

    // A target that has nothing to confirm has nothing to say. One that is given a large value confirms it late, but takes bytes.
    private bool IsSilent()
    {
        long taken = _sent - session.Link!.Output.Length + _confirmed;
        if (taken != _taken || Unconfirmed == 0) (_taken, _takenAt) = (taken, node.Now.Monotonic);
        return node.Now.Monotonic - _takenAt > SlotTask.SilentMs;
    }

    private void Give()
    {
        Invariant.That(_slot == SlotIndex.Count && _walk is null);
        Invariant.That(_kept.Length == 0);
        if ((serving.OpenTransactions?.WhyStays(task.Slots) ?? keyMigrations.WhyStays(task.Slots)) is { } reason)
        {
            _readySince ??= node.Now.Monotonic;
            // New transactions wait meanwhile, and must get their turn before their own deadline.
            if (node.Now.Monotonic - _readySince.Value > node.Options.ClusterCallTimeoutMs / 2) Fail(reason);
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
        _giving = DurableGiving.Begin(cluster, task.Slots, _targetShard, node.Now.Monotonic);
        if (_giving is null)
        {
            Fail("the source is not the primary of a durable shard with these slots, or is switching its mode");
            return;
        }

        task.Become(SlotTaskState.HandingOver, node.Now.Wall);
        SayGiven(_giving.Move.ToString());
    }

    private void Send(CommandEncoder commands)
    {
        if (commands.Length == 0 || session.IsClosing) return;
        session.Link!.Output.Write(commands.Bytes);
        _sent += commands.Length;
        _sentAt = node.Now.Monotonic;
        serving.Commit.Send(session.Link);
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
