using System;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>
/// Finds the members of objects by name. A small object is searched from its start. One with room for more than 32 members has a hash table
/// behind them, in the same block, with linear probing and 1.5 slots for each member that fits:
///
/// <code>
/// slot   hash 32 | position + 1 32        0 if it is free
/// </code>
///
/// The hash has the node's secret key, so clients cannot choose names that collide. Finding, adding and removing take constant time.
/// </summary>
public readonly unsafe struct JsonIndex(KeyHasher hasher)
{
    private const int MaxUnindexed = 32;

    /// <summary>Hashes with the node's secret key.</summary>
    public KeyHasher Hasher => hasher;

    /// <summary>The position of a member of an object; -1 if there is none with this name.</summary>
    public int Find(JsonValue map, ReadOnlySpan<byte> name)
    {
        int count = map.Count;
        if (count == 0) return -1;
        JsonValue* items = map.First;
        Span<ulong> slots = SlotsOf(map);
        if (slots.IsEmpty)
        {
            for (int i = 0; i < count; i++)
            {
                // The last byte tells most names apart without a call.
                ReadOnlySpan<byte> other = items[2 * i].Text;
                if (other.Length == name.Length && (name.IsEmpty || other[^1] == name[^1]) && other.SequenceEqual(name)) return i;
            }

            return -1;
        }

        uint hash = HashOf(name);
        for (int at = HomeOf(hash, slots); slots[at] != 0; at = After(at, slots))
        {
            int position = (int)(uint)slots[at] - 1;
            if (slots[at] >> 32 == hash && items[2 * position].Text.SequenceEqual(name)) return position;
        }

        return -1;
    }

    internal static int SlotsOf(int capacity) => capacity <= MaxUnindexed ? 0 : capacity + capacity / 2;

    /// <summary>Fills the index of a new block that has the members of <paramref name="old"/> at the same positions.</summary>
    internal void Rebuild(JsonValue map, JsonValue old)
    {
        Span<ulong> slots = SlotsOf(map), oldSlots = old.Block == 0 ? default : SlotsOf(old);
        if (slots.IsEmpty) return;
        slots.Clear();
        foreach (ulong slot in oldSlots)
            if (slot != 0) Put(slots, slot);
        for (int i = 0; oldSlots.IsEmpty && i < old.Count; i++) Add(map, i);
    }

    /// <summary>Enters the member at a position.</summary>
    internal void Add(JsonValue map, int position)
    {
        Span<ulong> slots = SlotsOf(map);
        if (!slots.IsEmpty) Put(slots, SlotOf(map, position));
    }

    /// <summary>Forgets the member at a position, which the last member is about to take.</summary>
    internal void Remove(JsonValue map, int position)
    {
        Span<ulong> slots = SlotsOf(map);
        if (slots.IsEmpty) return;
        int hole = Locate(slots, SlotOf(map, position));
        for (int at = After(hole, slots); slots[at] != 0; at = After(at, slots))
        {
            int home = HomeOf((uint)(slots[at] >> 32), slots);
            bool isReachable = hole < at ? home > hole && home <= at : home > hole || home <= at;
            if (isReachable) continue;
            slots[hole] = slots[at];
            hole = at;
        }

        slots[hole] = 0;
        int last = map.Count - 1;
        if (last != position) slots[Locate(slots, SlotOf(map, last))] -= (ulong)(last - position);
    }

    internal void Validate(JsonValue map)
    {
        for (int i = 0; i < map.Count; i++) Invariant.That(Find(map, map.First[2 * i].Text) == i);
        Span<ulong> slots = SlotsOf(map);
        Invariant.That(slots.IsEmpty || slots.Length - slots.Count(0UL) == map.Count);
    }

    private static Span<ulong> SlotsOf(JsonValue map) => new(map.First + 2L * map.Container->Capacity, SlotsOf(map.Container->Capacity));

    private static int HomeOf(uint hash, Span<ulong> slots) => (int)((ulong)hash * (uint)slots.Length >> 32);

    private static int After(int at, Span<ulong> slots) => at + 1 == slots.Length ? 0 : at + 1;

    private static void Put(Span<ulong> slots, ulong slot)
    {
        int at = HomeOf((uint)(slot >> 32), slots);
        while (slots[at] != 0) at = After(at, slots);
        slots[at] = slot;
    }

    private static int Locate(Span<ulong> slots, ulong slot)
    {
        int at = HomeOf((uint)(slot >> 32), slots);
        for (; slots[at] != slot; at = After(at, slots)) Invariant.That(slots[at] != 0);
        return at;
    }

    private ulong SlotOf(JsonValue map, int position) => (ulong)HashOf(map.First[2 * position].Text) << 32 | (uint)(position + 1);

    private uint HashOf(ReadOnlySpan<byte> name) => (uint)hasher.Hash(name);
}
