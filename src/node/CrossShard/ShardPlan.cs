using System;
using System.Collections.Generic;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.TransactionRules;

namespace Hexad.CrossShard;

/// <summary>The slots of a transaction, grouped by their owners as this node knows them, in the order in which shards are locked.</summary>
internal sealed class ShardPlan
{
    private readonly Dictionary<int, Group> _bySlot;
    private readonly List<Group> _groups = [];
    private readonly KeySlots _keySlots;

    /// <param name="slots">Each slot, and whether it is locked exclusively.</param>
    /// <param name="calls">Knows the owners. Slots without one are a group, whose request is refused.</param>
    public ShardPlan(Dictionary<int, bool> slots, CallsModule calls)
    {
        _keySlots = calls.KeySlots;
        _bySlot = new Dictionary<int, Group>(slots.Count);
        int[] sorted = [.. slots.Keys];
        Array.Sort(sorted);
        Group? group = null;
        foreach (int slot in sorted)
        {
            ClusterNode? owner = calls.OwnerOf(slot);
            if (group is null || group.Owner != owner) group = GroupOf(owner);
            (slots[slot] ? group.Exclusive : group.Shared).Add(slot);
            _bySlot.Add(slot, group);
        }

        _groups.Sort(static (a, b) => (a.Owner?.ShardId ?? default).CompareTo(b.Owner?.ShardId ?? default));
    }

    public int Count => _groups.Count;

    /// <summary>Whether a command may change data. What a script declares is known only where it is cached.</summary>
    public static bool Writes(CommandRow row) =>
        (row.Flags & Flags.Write) != 0 || (row.Flags & (Flags.RunsScript | Flags.ReadOnly)) == Flags.RunsScript;

    /// <summary>The command of a call, or null: its shard will refuse it.</summary>
    public static CommandRow? RowOf(CommandSet commands, SlotCall call) =>
        commands.Find(call.Arguments[0]) is var row && row is { Keys.Length: 0 } && call.Arguments.Length > 1
            ? commands.FindFull([.. call.Arguments[0], (byte)'|', .. call.Arguments[1]]) ?? row
            : row;

    /// <summary>One part for each shard, with its share of the calls and the watched keys.</summary>
    public Part[] Split(CommandSet commands, Caller caller, IReadOnlyList<SlotCall> calls, IReadOnlyList<KeyName> watched)
    {
        foreach (Group group in _groups) (group.Calls, group.Positions, group.Watched, group.Writes) = ([], [], [], false);
        foreach (KeyName key in watched) _bySlot[_keySlots.Of(key.Key).Value].Watched.Add(key);
        for (int i = 0; i < calls.Count; i++)
        {
            Group group = _bySlot[calls[i].Slot];
            group.Calls.Add(calls[i]);
            group.Positions.Add(i);
            group.Writes = group.Writes || (group.Exclusive.Count > 0 && RowOf(commands, calls[i]) is { } row && Writes(row));
        }

        return [.. _groups.ConvertAll(group =>
            new Part([.. group.Shared], [.. group.Exclusive], PartWork.Encode(caller, group.Watched, group.Calls), group.Writes))];
    }

    /// <summary>The replies to the calls that were split last, in their order; null if a result lacks some.</summary>
    public byte[][]? Merge(byte[][] results, int callCount)
    {
        byte[][] replies = new byte[callCount][];
        for (int i = 0; i < _groups.Count; i++)
        {
            var fields = new Unpacker(results[i]);
            foreach (int position in _groups[i].Positions) replies[position] = fields.Bytes().ToArray();
            if (!fields.IsComplete) return null;
        }

        return replies;
    }

    private Group GroupOf(ClusterNode? owner)
    {
        foreach (Group group in _groups)
            if (group.Owner == owner) return group;
        _groups.Add(new Group(owner));
        return _groups[^1];
    }

    private sealed class Group(ClusterNode? owner)
    {
        public readonly ClusterNode? Owner = owner;
        public readonly List<int> Shared = [], Exclusive = [];
        public List<SlotCall> Calls = null!;
        public List<int> Positions = null!;
        public List<KeyName> Watched = null!;
        public bool Writes;
    }
}
