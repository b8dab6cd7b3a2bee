using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.ChangeRules;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Durability;
using Hexad.Keyspace;
using Hexad.Serving;
using Hexad.Storage;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.ChangeLog;

/// <summary>Asks the owner of the first of some slots for the next pieces of their copy.</summary>
/// <param name="Era">That of the standby.</param>
/// <param name="Missing">The slots that it lacks.</param>
/// <param name="Id">A random number of its link.</param>
/// <param name="Token">That of the last reply that it has got.</param>
internal sealed record CopyRequest(long Era, SlotRanges Missing, long Id, long Token)
{
    public static CopyRequest? Decode(ReadOnlySpan<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        var request = new CopyRequest(fields.Stamp(), fields.Ranges(), fields.Stamp(), fields.Stamp());
        return fields.IsComplete && !request.Missing.IsEmpty ? request : null;
    }

    public byte[] Encode() => new FieldWriter().Number(Era).Text($"{Missing}").Number(Id).Number(Token).ToArray();
}

/// <summary>Slots whose copies have begun at one moment.</summary>
/// <param name="Slots">The slots.</param>
/// <param name="Stamp">The last one that the copies have.</param>
/// <param name="Walks">Over those that have keys.</param>
/// <param name="Definitions">With slot 0: the commands for functions and indexes.</param>
internal sealed record CopyBatch(SlotRanges Slots, long Stamp, Queue<SnapshotWalk> Walks, byte[] Definitions);

/// <summary>The copies that this primary makes for standbys, and the moments at which it begins them.</summary>
internal sealed class CopyExports
{
    public const string Topic = "changes.copy";

    private const int MaxCount = 32, TickMs = 20;

    // A snapshot that begins takes the rest of a small slot at once, and waits for a larger one.
    private const long SmallSlotBytes = 1L << 20, BatchBytes = 2L << 20;
    private const int MaxWalks = 64;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly StorageModule _storage;
    private readonly CallsModule _calls;
    private readonly CrossShardModule _crossShard;
    private readonly PrimaryMarks _primary;
    private readonly Dictionary<long, CopyExport> _open = [];
    private MonotonicMs _tickAt, _batchAt;

    public CopyExports(
        NodeState node, ServingModule serving, StorageModule storage, CallsModule calls, CrossShardModule crossShard, PrimaryMarks primary)
    {
        (_node, _serving, _storage, _calls, _crossShard, _primary) = (node, serving, storage, calls, crossShard, primary);
        calls.Handle(Topic, Add);
        storage.Persistence.WalkClaimed += () =>
        {
            foreach ((long id, CopyExport export) in _open.ToArray())
                if (export.DelaysSnapshots) End(id);
        };
    }

    public MonotonicMs NextWake => _open.Count == 0 ? ChangesModule.Never : _tickAt;

    public void Tick()
    {
        if (_node.Now.Monotonic < NextWake) return;
        _tickAt = _node.Now.Monotonic + TickMs;
        foreach ((long id, CopyExport export) in _open.ToArray())
        {
            if (IsOfThisTerm(export) && !export.IsAbandoned) export.RespondIfDue();
            else End(id);
        }
    }

    /// <summary>Whether this shard writes the history of a slot, and has all its keys.</summary>
    public bool Has(ShardLog log, int slot) => log.State.Held.Has(slot) && _calls.Serves(slot);

    /// <summary>Begins the copies of the first of some slots, and of as many as may follow. Null if that has to wait.</summary>
    public CopyBatch? TryBegin(CopyExport export, SlotRanges missing)
    {
        _primary.UpdateLog();
        // Each batch ends a stamp. More often, that would drive the stamps ahead of the clocks.
        if (_node.Now.Monotonic < _batchAt || !IsOfThisTerm(export) || !_primary.MayAppend || !_calls.IsServing) return null;
        _serving.Dispatcher.PropagatePending();
        Databases data = _node.Databases;
        bool isWhole = export.Log.State.IsUndivided;
        if (isWhole && _crossShard.Intents.Any()) return null;
        SlotRanges slots = !isWhole ? Choose(export.Log, missing)
            : data.CanStartWalk && _storage.ArrivingValues.Count == 0 ? missing : SlotRanges.Empty;
        if (slots.IsEmpty || export.Log.BeginCopy(slots.Ranges[0].First, _crossShard.Intents, _node.Now) is not { } stamp) return null;
        _batchAt = _node.Now.Monotonic + StampClock.StandStillMs;
        Queue<SnapshotWalk> walks = new(isWhole ? [data.StartWalk()] : SlotsOf(slots).Where(it => data.CountInSlot(it) > 0).Select(Walk));
        foreach (SnapshotWalk walk in walks) walk.Rehearses = true;
        return new CopyBatch(slots, stamp, walks, slots.Has(0) ? Definitions() : []);
    }

    private static IEnumerable<SlotIndex> SlotsOf(SlotRanges slots) => slots.Ranges
        .SelectMany(static range => Enumerable.Range(range.First, range.Last - range.First + 1))
        .Select(static slot => new SlotIndex((ushort)slot));

    // The next term may lack writes that the copy has.
    private bool IsOfThisTerm(CopyExport export) => _primary.IsCurrent(export.Log) && export.Log.State.Settings.Era == export.Era;

    private void Add(IncomingRpc rpc)
    {
        if (CopyRequest.Decode(rpc.Body) is not { } request) rpc.Fail(ChangeRead.Malformed);
        else if (_primary.UpdateLog() is not { State.Settings.Era: var era } log) rpc.Refuse();
        else if (era == 0 || era > request.Era) rpc.Fail(LinkProtocol.EraError(era));
        else if (era < request.Era || !Has(log, rpc.Slot)) rpc.Refuse();
        else Continue(rpc, request, log);
    }

    private void Continue(IncomingRpc rpc, CopyRequest request, ShardLog log)
    {
        if (_open.TryGetValue(request.Id, out CopyExport? known) && !(IsOfThisTerm(known) && known.Continues(request))) End(request.Id);
        if (!_open.TryGetValue(request.Id, out CopyExport? export))
        {
            if (_open.Count == MaxCount)
            {
                rpc.Fail($"TRYAGAIN A primary makes {MaxCount} copies for standbys already");
                return;
            }

            _open.Add(request.Id, export = new CopyExport(_node, _serving, this, log, request));
        }

        export.Take(rpc, request.Token);
    }

    private void End(long id)
    {
        _open.Remove(id, out CopyExport? export);
        export!.Dispose();
    }

    private SlotRanges Choose(ShardLog log, SlotRanges missing)
    {
        Databases data = _node.Databases;
        (int last, int walks, long bytes) = (-1, 0, 0);
        foreach (SlotIndex slot in SlotsOf(missing))
        {
            bytes += data.BytesInSlot(slot);
            if (data.CountInSlot(slot) > 0) walks++;
            if (last >= 0 && (bytes > BatchBytes || walks > MaxWalks)) break;
            // The parts of a value that follow the stamp would be useless without those before it.
            if (!Has(log, slot.Value) || data.WouldDelayWalk(slot, SmallSlotBytes) || _storage.ArrivingValues.IsOpenIn(slot.Value)) break;
            if (!log.MayCopy(slot.Value, _crossShard.Intents))
            {
                // New transactions wait a moment, or a busy slot would never be without one.
                if (last < 0) _serving.OpenTransactions?.HoldBack(SlotRanges.Between(slot.Value, slot.Value).ToSet());
                break;
            }

            last = slot.Value;
        }

        return last < 0 ? SlotRanges.Empty : missing.Common(SlotRanges.Between(0, last));
    }

    private SnapshotWalk Walk(SlotIndex slot)
    {
        SnapshotWalk walk = _node.Databases.StartWalk(slot);
        walk.GivesWay = _node.Databases.BytesInSlot(slot) <= SmallSlotBytes;
        return walk;
    }

    private byte[] Definitions()
    {
        var commands = new CommandEncoder();
        commands.AddEncoded("*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n*2\r\n$8\r\nFUNCTION\r\n$5\r\nFLUSH\r\n"u8);
        _storage.AddDefinitions(commands);
        return commands.Bytes.ToArray();
    }
}
