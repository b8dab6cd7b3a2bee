using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.Numerics;
using System.Runtime.InteropServices;
using Hexad.Core;
using Hexad.Wire;

namespace Hexad.TransactionRules;

/// <summary>
/// What can be locked: a slot, or a key in all databases. The upper half of the id is the slot, and the lower half a hash of the key, or 0.
/// Keys with the same hash share a lock.
/// </summary>
public readonly record struct Resource(long Id)
{
    /// <summary>All slots together.</summary>
    public static Resource Everything => OfSlot(SlotIndex.Count);

    public int Slot => (int)(Id >> 32);

    public bool IsKey => (uint)Id != 0;

    public static Resource OfSlot(int slot) => new((long)slot << 32);

    /// <summary>The hash is CRC-32C. Intents store it, so it must not change.</summary>
    public static Resource OfKey(int slot, ReadOnlySpan<byte> key)
    {
        uint hash = uint.MaxValue;
        for (; key.Length >= sizeof(ulong); key = key[sizeof(ulong)..])
            hash = BitOperations.Crc32C(hash, BinaryPrimitives.ReadUInt64LittleEndian(key));
        foreach (byte rest in key) hash = BitOperations.Crc32C(hash, rest);
        return new Resource(((long)slot << 32) | Math.Max(1, ~hash));
    }
}

/// <summary>The resources that a part or a call reads and writes, in ascending order. It has a slot or keys of it, never both.</summary>
public sealed class LockSet
{
    // Each is the id of a resource, followed by a bit that says whether it is written.
    private readonly long[] _items;

    private LockSet(long[] items)
    {
        _items = items;
        int written = Array.FindIndex(items, IsExclusive);
        HasExclusive = written >= 0;
        Slot = items.Length == 0 ? 0 : ResourceOf(items[Math.Max(0, written)]).Slot;
    }

    public int Count => _items.Length;

    public bool HasExclusive { get; }

    /// <summary>The lowest slot that is written, or else the lowest slot.</summary>
    public int Slot { get; }

    public (Resource Resource, bool IsExclusive) this[int index] => (ResourceOf(_items[index]), IsExclusive(_items[index]));

    /// <summary>Whether it allows a read, or a write, of a resource.</summary>
    public bool Covers(Resource resource, bool writes) =>
        Has(resource, writes) || (resource.IsKey && Has(Resource.OfSlot(resource.Slot), writes));

    /// <summary>Whether it has a slot, or a key of it.</summary>
    public bool HasSlot(int slot) => _items.AsSpan().BinarySearch(Resource.OfSlot(slot).Id << 1) is var at
        && (at >= 0 || (~at < Count && ResourceOf(_items[~at]).Slot == slot));

    public bool HasSlot(Predicate<int> isMeant)
    {
        foreach (long item in _items)
            if (isMeant(ResourceOf(item).Slot)) return true;
        return false;
    }

    /// <summary>The slots of its exclusive locks, or of the shared ones, in ascending order.</summary>
    public int[] Slots(bool isExclusive)
    {
        List<int> slots = [];
        foreach (long item in _items)
            if (IsExclusive(item) == isExclusive && ResourceOf(item).Slot is var slot && (slots.Count == 0 || slots[^1] != slot))
                slots.Add(slot);
        return [.. slots];
    }

    public bool IsSameAs(LockSet other) => _items.AsSpan().SequenceEqual(other._items);

    /// <summary>Null if the bytes are not those of <see cref="Encode"/>.</summary>
    public static LockSet? Decode(ReadOnlySpan<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        LockSet locks = Read(ref fields);
        return fields.IsComplete ? locks : null;
    }

    internal byte[] Encode() => Write(new FieldWriter((Count + 1) * sizeof(long))).ToArray();

    internal static LockSet Read(ref FieldReader fields)
    {
        ReadOnlySpan<byte> bytes = fields.Bytes();
        long[] items = MemoryMarshal.Cast<byte, long>(bytes).ToArray();
        bool isValid = bytes.Length % sizeof(long) == 0 && items is [>= 0, ..] && items[^1] >> 1 < Resource.Everything.Id;
        for (int i = 1; i < items.Length; i++) isValid &= items[i] > items[i - 1] && !Includes(items[i - 1], items[i]);
        fields.Require(isValid);
        return new LockSet(isValid ? items : []);
    }

    internal FieldWriter Write(FieldWriter fields) => fields.Bytes(MemoryMarshal.AsBytes(_items.AsSpan()));

    private static Resource ResourceOf(long item) => new(item >> 1);

    private static bool IsExclusive(long item) => (item & 1) != 0;

    // Whether a later item is the same resource as an earlier one, or a key of it.
    private static bool Includes(long earlier, long later) => ResourceOf(earlier) is var outer
        && (outer.IsKey ? outer == ResourceOf(later) : outer.Slot == ResourceOf(later).Slot);

    internal static LockSet ReadSlots(ref FieldReader fields)
    {
        (int[] shared, int[] exclusive) = (fields.Slots(), fields.Slots());
        var builder = new Builder();
        foreach (int slot in shared) builder.Add(Resource.OfSlot(slot), isExclusive: false);
        foreach (int slot in exclusive) builder.Add(Resource.OfSlot(slot), isExclusive: true);
        LockSet locks = builder.Build();
        fields.Require(locks.Count > 0 && locks.Count == shared.Length + exclusive.Length);
        return locks;
    }

    private bool Has(Resource resource, bool writes)
    {
        int at = _items.AsSpan().BinarySearch(resource.Id << 1 | 1);
        return at >= 0 || (!writes && ~at > 0 && ResourceOf(_items[~at - 1]) == resource);
    }

    /// <summary>Collects resources in any order, with repetitions.</summary>
    public sealed class Builder
    {
        private readonly List<long> _items = [];

        public int Count => _items.Count;

        public (Resource Resource, bool IsExclusive) this[int index] => (ResourceOf(_items[index]), IsExclusive(_items[index]));

        public void Add(Resource resource, bool isExclusive) => _items.Add(resource.Id << 1 | (isExclusive ? 1L : 0));

        public void Clear() => _items.Clear();

        /// <summary>A slot takes the place of its keys, and is written if one of them is.</summary>
        public LockSet Build()
        {
            Span<long> items = CollectionsMarshal.AsSpan(_items);
            items.Sort();
            int count = 0;
            foreach (long item in items)
            {
                if (count > 0 && Includes(items[count - 1], item)) items[count - 1] |= item & 1;
                else items[count++] = item;
            }

            CollectionsMarshal.SetCount(_items, count);
            return new LockSet([.. _items]);
        }
    }
}
