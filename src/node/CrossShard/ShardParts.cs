// Divides one attempt of a transaction among the shards, as this node knows them, and puts their results together.
//
//   MSET a 1 b 2 c 3    ─▶   shard 1: locks a, c   MSET a 1 c 3
//                            shard 2: locks b      MSET b 2
//
// A call with keys of several slots becomes one call for each shard. Where it has to stay within a slot, neighbours with the same slot
// share a call.
using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.TransactionRules;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.CrossShard;

/// <summary>When an attempt runs its first reads, and under which locks.</summary>
internal enum ReadMode
{
    /// <summary>In the request that locks, and beside other readers. That fails if something expires between two of these locks.</summary>
    WhileLocking,

    /// <summary>Once it has all locks, and so the time of the transaction. They are exclusive, so no reader has another time.</summary>
    Isolated,
}

/// <summary>The parts of an attempt, in the order in which shards are locked. Slots without an owner are a part too.</summary>
internal sealed class ShardParts
{
    // The most that the fields of a call, or the length of an argument, take.
    private const int CallHeadBytes = 16, ArgumentHeadBytes = 5;

    private static readonly Work NoWork = new(default);

    private readonly NodeState _node;
    private readonly CallsModule _calls;
    private readonly bool _isPipelined;
    private readonly ReadMode _reads;
    private readonly KeyGroups _groups;
    private readonly List<Shard> _shards = [];
    private IReadOnlyList<TransactionCall> _assigned = [];
    private Shard? _firstWritten;

    /// <summary>Lists the locks that the plan and the watched keys need, and assigns the calls of its first phase.</summary>
    public ShardParts(NodeState node, CallsModule calls, Plan first, IReadOnlyList<KeyName> watched, ReadMode reads = default)
    {
        _reads = reads;
        (_node, _calls, _isPipelined, _groups) = (node, calls, first.IsPipelined, node.KeySlots.Groups);
        for (int i = 0; i < first.Locks.Count; i++) AddLock(first.Locks[i].Resource, first.Locks[i].IsExclusive);
        for (int i = 0; i < watched.Count; i++)
        {
            var key = Resource.OfKey(node.KeySlots.Of(watched[i].Key).Value, watched[i].Key);
            (AddLock(key, isExclusive: false).Watched ??= []).Add(watched[i]);
        }

        Assign(first.LaterCalls, locks: true);
        Assign(first.Calls, locks: true);
        foreach (Shard shard in _shards) LockCount += (shard.Locks = shard.Wanted.Build()).Count;
        _shards.Sort(static (a, b) => (a.Owner?.ShardId ?? default).CompareTo(b.Owner?.ShardId ?? default));
    }

    public int Count => _shards.Count;

    /// <summary>Whether the key groups have changed, so that a key may have a slot that no part has locked.</summary>
    public bool IsOutdated => !ReferenceEquals(_groups, _node.KeySlots.Groups);

    /// <summary>Whether a locked slot has got another owner since.</summary>
    public bool HasNewOwner => _shards.Exists(shard => shard.Locks.HasSlot(slot => _calls.OwnerOf(slot) != shard.Owner));

    /// <summary>The number of keys and slots that all parts lock.</summary>
    public int LockCount { get; }

    /// <summary>Whether each part has a call that may write.</summary>
    public bool AllWrite => _shards.TrueForAll(static shard => shard.Writes);

    /// <summary>Whether one of the assigned calls may write.</summary>
    public bool Writes => _firstWritten is not null;

    /// <summary>Whether one of the assigned calls runs a script.</summary>
    public bool RunsScript => _shards.Exists(static shard => shard.RunsScript);

    /// <summary>The index of the part that should coordinate: this node's, which saves a round trip, or that of the first write.</summary>
    public int PreferredCoordinator =>
        _shards.FindIndex(static shard => shard is { Writes: true, Owner.IsMyself: true }) is >= 0 and var own
            ? own
            : Math.Max(0, _shards.IndexOf(_firstWritten!));

    /// <summary>The index of the part of a primary, or -1.</summary>
    public int IndexOf(ClusterNode? owner) => _shards.FindIndex(shard => shard.Owner == owner);

    /// <summary>The slot to which the requests of a part are addressed.</summary>
    public int SlotOf(int part) => _shards[part].Locks.Slot;

    /// <summary>A slot of each shard that is locked for a write.</summary>
    public int[] WrittenSlots() =>
        [.. _shards.FindAll(shard => Writes ? shard.Writes : shard.MayWrite).ConvertAll(static shard => shard.Locks.Slot)];

    /// <summary>Assigns the calls of a later phase. Their keys must be locked.</summary>
    public void Assign(IReadOnlyList<TransactionCall> calls) => Assign(calls, locks: false);

    /// <summary>The parts for the request that takes the locks, with the watched keys, and with the assigned calls or without.</summary>
    public Part[] ForLocking(Caller caller, bool withCalls) => PartsOf(caller, withWatched: true, withCalls);

    /// <summary>The parts for a later request, with the assigned calls.</summary>
    public Part[] ForLocked(Caller caller) => PartsOf(caller, withWatched: false, withCalls: true);

    /// <summary>
    /// Keeps only the locks that the shards have granted, after a request that skips busy ones. Returns for each assigned call whether it
    /// lacks a lock; null if a result is malformed.
    /// </summary>
    public bool[]? KeepGranted(byte[][] results)
    {
        bool[] lacksLock = new bool[_assigned.Count];
        for (int i = 0; i < _shards.Count; i++)
        {
            Shard shard = _shards[i];
            if (LockSet.Decode(results[i]) is not { } granted || granted.Slot != shard.Locks.Slot) return null;
            if (granted.IsSameAs(shard.Locks)) continue;
            shard.Locks = granted;
            foreach (Share share in shard.Shares) lacksLock[share.Call] |= !IsLocked(shard, share);
        }

        return lacksLock;
    }

    /// <summary>The replies to the assigned calls, in their order; null if they have found no room.</summary>
    public ReadOnlyMemory<byte>[]? Merge(byte[][] results) => Merge(results, Range.All);

    /// <summary>The same for some of the calls; null if one of their shards has an empty result.</summary>
    public ReadOnlyMemory<byte>[]? Merge(byte[][] results, Range calls)
    {
        (int first, int count) = calls.GetOffsetAndLength(_assigned.Count);
        var replies = new ReadOnlyMemory<byte>[count];
        MergedReply?[]? merged = null;
        for (int i = 0; i < _shards.Count; i++)
        {
            if (!_shards[i].RunsAnyOf(first, count)) continue;
            if (results[i] is not { Length: > 0 } result) return null;
            var fields = new FieldReader(result);
            foreach (Share share in _shards[i].Shares)
            {
                (int length, int at) = (fields.Bytes().Length, share.Call - first);
                if (at < 0 || at >= count) continue;
                replies[at] = result.AsMemory(fields.Position - length, length);
                if (share.KeyCount == 0) continue;
                merged ??= new MergedReply?[count];
                merged[at] ??= new MergedReply(share.Row, share.Row.KeyCountOf(_assigned[share.Call].Ranges.Length));
                merged[at]!.Add(replies[at], _shards[i].KeysOf(share));
            }

            if (!fields.IsComplete) return null;
        }

        for (int i = 0; i < merged?.Length; i++)
            if (merged[i]?.TryComplete(out replies[i]) == false) return null;
        return replies;
    }

    private bool IsLocked(Shard shard, Share share)
    {
        (TransactionCall call, CommandRow row) = (_assigned[share.Call], share.Row);
        Arguments arguments = call.Arguments;
        foreach (int key in shard.KeysOf(share))
            if (!Covers(arguments[row.FirstKey + key * row.KeyStep])) return false;
        for (var keys = new CallKeys(row, arguments); share.KeyCount == 0 && keys.MoveNext();)
            if (!Covers(arguments[keys.Position])) return false;
        return true;

        bool Covers(ReadOnlySpan<byte> key) =>
            shard.Locks.Covers(call.ResourceOf(row, _node.KeySlots.Of(key).Value, key), KeyLock.IsExclusiveFor(row));
    }

    private void Assign(IReadOnlyList<TransactionCall> calls, bool locks)
    {
        foreach (Shard shard in _shards) shard.Clear();
        (_assigned, _firstWritten) = (calls, null);
        for (int index = 0; index < calls.Count; index++)
        {
            TransactionCall call = calls[index];
            Arguments arguments = call.Arguments;
            CommandRow row = _node.Commands.Find(arguments)!;
            if (call.Slot == TransactionCall.SeveralSlots)
            {
                AssignKeys(index, row, arguments, locks);
                continue;
            }

            Shard shard = locks ? ShardOwning(call.Slot) : ShardLocking(call.Slot);
            shard.Shares.Add(new Share(index, row, call.Slot, 0, 0));
            shard.Bytes += CallHeadBytes + call.Bytes.Length + arguments.Count * ArgumentHeadBytes;
            NoteCommand(shard, row);
            bool isExclusive = KeyLock.IsExclusiveFor(row);
            for (var keys = new CallKeys(row, arguments); locks && keys.MoveNext();)
                AddLock(call.ResourceOf(row, call.Slot, arguments[keys.Position]), isExclusive);
        }
    }

    // The statistics of slots need calls with one slot, too.
    private void AssignKeys(int index, CommandRow row, in Arguments call, bool locks)
    {
        bool spansSlots = row.NamesAllKeys && !_node.Options.ClusterSlotStats;
        (int count, int step, bool isExclusive) = (row.KeyCountOf(call.Count), row.KeyStep, KeyLock.IsExclusiveFor(row));
        int sharedBytes = CallHeadBytes + BytesOf(call, 0, row.FirstKey) + BytesOf(call, row.FirstKey + count * step, call.Count);
        for (int key = 0, at = row.FirstKey; key < count; key++, at += step)
        {
            int slot = _node.KeySlots.Of(call[at]).Value;
            Shard shard = locks ? AddLock(KeyLock.ResourceOf(row, slot, call[at]), isExclusive) : ShardLocking(slot);
            if (CollectionsMarshal.AsSpan(shard.Shares) is not [.., var last] || last.Call != index || !(spansSlots || last.Slot == slot))
            {
                shard.Shares.Add(new Share(index, row, slot, shard.Keys.Count, 0));
                shard.Bytes += sharedBytes;
                NoteCommand(shard, row);
            }

            ref Share share = ref CollectionsMarshal.AsSpan(shard.Shares)[^1];
            if (share.Slot != slot) share.Slot = TransactionCall.SeveralSlots;
            share.KeyCount++;
            shard.Keys.Add(key);
            shard.Bytes += BytesOf(call, at, at + step);
        }
    }

    private static int BytesOf(in Arguments call, int from, int to)
    {
        int bytes = 0;
        for (int i = from; i < to; i++) bytes += ArgumentHeadBytes + call[i].Length;
        return bytes;
    }

    private void NoteCommand(Shard shard, CommandRow row)
    {
        shard.RunsScript |= (row.Flags & Flags.RunsScript) != 0;
        shard.Writes |= row.MayWrite;
        if (row.MayWrite) _firstWritten ??= shard;
    }

    private Shard AddLock(Resource resource, bool isExclusive)
    {
        Shard shard = ShardOwning(resource.Slot);
        shard.MayWrite |= isExclusive;
        isExclusive |= _reads == ReadMode.Isolated;
        shard.Wanted.Add(resource, isExclusive);
        return shard;
    }

    // The owners may change during an attempt, and its parts must not.
    private Shard ShardLocking(int slot)
    {
        ClusterNode? owner = _calls.OwnerOf(slot);
        foreach (Shard shard in CollectionsMarshal.AsSpan(_shards))
            if (shard.Owner == owner && shard.Locks.HasSlot(slot)) return shard;
        int index = 0;
        while (!_shards[index].Locks.HasSlot(slot)) index++;
        return _shards[index];
    }

    private Shard ShardOwning(int slot)
    {
        ClusterNode? owner = _calls.OwnerOf(slot);
        foreach (Shard shard in CollectionsMarshal.AsSpan(_shards))
            if (shard.Owner == owner) return shard;
        _shards.Add(new Shard(owner));
        return _shards[^1];
    }

    // A script that only reads may run long, and be killed. Beside writes it therefore runs once, after the decision, as they do.
    private Part[] PartsOf(Caller caller, bool withWatched, bool withCalls)
    {
        var parts = new Part[_shards.Count];
        for (int i = 0; i < parts.Length; i++)
        {
            Shard shard = _shards[i];
            IReadOnlyList<KeyName> watched = withWatched && shard.Watched is { } keys ? keys : Array.Empty<KeyName>();
            Work work = Encode(caller, shard, watched, withCalls ? CollectionsMarshal.AsSpan(shard.Shares) : []);
            bool writes = withCalls && (shard.Writes || (Writes && shard.RunsScript));
            parts[i] = new Part(shard.Locks, work, writes) { IsPipelined = _isPipelined };
        }

        return parts;
    }

    private Work Encode(Caller caller, Shard shard, IReadOnlyList<KeyName> watched, ReadOnlySpan<Share> shares)
    {
        if (watched.Count + shares.Length == 0) return NoWork;
        FieldWriter fields = PartWork.Begin(caller, watched, shares.Length, shares.IsEmpty ? 0 : (int)shard.Bytes);
        foreach (Share share in shares)
        {
            TransactionCall call = _assigned[share.Call];
            Arguments arguments = call.Arguments;
            (int first, int step) = share.KeyCount == 0 ? (0, 0) : (share.Row.FirstKey, share.Row.KeyStep);
            int end = share.KeyCount == 0 ? 0 : first + share.Row.KeyCountOf(arguments.Count) * step;
            PartWork.WriteCall(fields, call, share.Slot, first + share.KeyCount * step + arguments.Count - end);
            Write(fields, arguments, 0, first);
            foreach (int key in shard.KeysOf(share)) Write(fields, arguments, first + key * step, first + (key + 1) * step);
            Write(fields, arguments, end, arguments.Count);
        }

        return PartWork.End(fields, caller);
    }

    private static void Write(FieldWriter fields, in Arguments call, int from, int to)
    {
        for (int i = from; i < to; i++) fields.Bytes(call[i]);
    }

    /// <summary>What a shard runs of a call: all of it, or some of its keys, which are a range of <see cref="Shard.Keys"/>.</summary>
    private record struct Share(int Call, CommandRow Row, int Slot, int FirstKey, int KeyCount);

    private sealed class Shard(ClusterNode? owner)
    {
        public readonly ClusterNode? Owner = owner;
        public readonly LockSet.Builder Wanted = new();
        public readonly List<Share> Shares = [];

        /// <summary>For each key of a call that is split, its index among the keys of that call.</summary>
        public readonly List<int> Keys = [];
        public LockSet Locks = null!;
        public List<KeyName>? Watched;
        public long Bytes;
        public bool Writes, RunsScript;

        /// <summary>Whether a key is locked for a write in any phase.</summary>
        public bool MayWrite;

        public ReadOnlySpan<int> KeysOf(Share share) => CollectionsMarshal.AsSpan(Keys).Slice(share.FirstKey, share.KeyCount);

        public bool RunsAnyOf(int firstCall, int count)
        {
            foreach (Share share in Shares)
                if (share.Call >= firstCall) return share.Call < firstCall + count;
            return false;
        }

        public void Clear()
        {
            Shares.Clear();
            Keys.Clear();
            (Bytes, Writes, RunsScript) = (0, false, false);
        }
    }
}
