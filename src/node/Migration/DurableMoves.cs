// What the record of a durable shard means for the keys of its primary (docs/design/slot-moves.md).
//
// The record decides who owns slots, and keys follow it. Each decided record is compared with the keys anew, so the primary that has begun
// a move and a successor that knows nothing of it do the same. No key of a move is deleted anywhere else.
using System.Collections.Generic;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Keyspace;
using Hexad.Serving;
using Hexad.Wire.Bus;

namespace Hexad.Migration;

/// <summary>Brings the keys of a durable shard's primary in line with its record.</summary>
internal sealed class DurableMoves(NodeState node, ClusterModule cluster, SlotMigrations migrations)
{
    private MonotonicMs _blockedSince;

    /// <summary>Whether the record decides about this node's keys.</summary>
    public bool Applies => cluster.Routing.Role != MemberRole.None;

    /// <summary>
    /// Makes the staged keys of the record's slots live, and deletes the live keys of other slots. The staged keys that are left belong to
    /// one import: they are deleted when that has ended and its move is not open.
    /// </summary>
    public void Align(bool isImporting)
    {
        if (!node.Options.IsSharded) return;
        if (cluster.Routing.Role != MemberRole.Leading || cluster.Shards!.Leading is not { } record) return;
        SlotSet owned = record.Slots.ToSet(), arrived = new(), departed = new();
        bool isOpen = isImporting;
        for (int i = 0; i < node.Databases.VisibleCount; i++)
        {
            foreach (int slot in SlotsWithKeys(node.Databases[i]))
                if (!owned.Has(slot)) departed.Add(slot);
            foreach (int slot in SlotsWithKeys(node.Databases.Incoming(i)))
            {
                if (owned.Has(slot)) arrived.Add(slot);
                else isOpen = isOpen || cluster.Shards.IsOpen(slot);
            }
        }

        if (departed.Count > 0) cluster.DropSlots(ListOf(departed));
        migrations.Taken(arrived, cluster.Machine.Myself.ConfigEpoch);
        if (!isOpen) migrations.DropIncoming();
    }

    /// <summary>
    /// Whether an import has to wait for an open move: one whose keys are still staged here, or one that takes the same slots away.
    /// <paramref name="hasWaitedTooLong"/>: the other shard of that move does not answer.
    /// </summary>
    public bool Delays(SlotTask import, out bool hasWaitedTooLong)
    {
        bool isBlocked = false;
        for (int slot = 0; slot < SlotIndex.Count && !isBlocked && cluster.Shards is { HasOpenMoves: true } shard; slot++)
            isBlocked = (import.Slots.Has(slot) || shard.Leading?.IsReceiving(slot) == true || IsStaged(slot)) && shard.IsOpen(slot);
        if (isBlocked && _blockedSince.Value == 0) _blockedSince = node.Now.Monotonic;
        hasWaitedTooLong = isBlocked && node.Now.Monotonic - _blockedSince > SlotTask.SilentMs;
        if (!isBlocked || hasWaitedTooLong) _blockedSince = default;
        return isBlocked;
    }

    private bool IsStaged(int slot)
    {
        for (int i = 0; i < node.Databases.VisibleCount; i++)
            if (node.Databases.Incoming(i).CountInSlot(new SlotIndex((ushort)slot)) > 0) return true;
        return false;
    }

    private static IEnumerable<int> SlotsWithKeys(Database database)
    {
        for (int slot = 0; slot < SlotIndex.Count && database.KeyCount > 0; slot++)
            if (database.CountInSlot(new SlotIndex((ushort)slot)) > 0) yield return slot;
    }

    private static List<SlotIndex> ListOf(SlotSet slots)
    {
        var list = new List<SlotIndex>(slots.Count);
        for (int slot = slots.Next(0, present: true); slot < SlotIndex.Count; slot = slots.Next(slot + 1, present: true))
            list.Add(new SlotIndex((ushort)slot));
        return list;
    }
}
