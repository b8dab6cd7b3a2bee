using System;
using System.Buffers.Binary;
using System.Globalization;
using System.Numerics;
using System.Text;
using Hexad.Core;

namespace Hexad.Wire.Bus;

/// <summary>
/// A set of hash slots in its wire format: 2048 bytes, in which slot s is bit s mod 8 of byte s / 8. They are allocated with the first
/// slot, since every node has a set for each other node, and those of replicas stay empty.
/// </summary>
public sealed class SlotSet
{
    /// <summary>The length of the wire format, in bytes.</summary>
    public const int Bytes = SlotIndex.Count / 8;

    // Never written.
    private static readonly byte[] NoBits = new byte[Bytes];

    private byte[] _bits = NoBits;

    /// <summary>The number of slots in the set.</summary>
    public int Count { get; private set; }

    /// <summary>The set in its wire format, until it changes.</summary>
    public ReadOnlySpan<byte> Bits => _bits;

    /// <summary>Whether <paramref name="slot"/> is in the set.</summary>
    public bool Has(int slot) => Has(_bits, slot);

    /// <summary>Whether <paramref name="slot"/> is in a set in the wire format.</summary>
    public static bool Has(ReadOnlySpan<byte> bits, int slot) => (bits[slot >> 3] & (1 << (slot & 7))) != 0;

    /// <summary>
    /// The first slot from <paramref name="from"/> on that is in the set (or is not, if <paramref name="present"/> is false); else 16384.
    /// </summary>
    public int Next(int from, bool present) => Next(_bits, from, present);

    /// <summary>The same for a set in the wire format.</summary>
    public static int Next(ReadOnlySpan<byte> bits, int from, bool present)
    {
        while (from < SlotIndex.Count)
        {
            ulong word = BinaryPrimitives.ReadUInt64LittleEndian(bits[(from >> 6 << 3)..]);
            word = (present ? word : ~word) >> (from & 63);
            if (word != 0) return from + BitOperations.TrailingZeroCount(word);
            from = (from | 63) + 1;
        }

        return SlotIndex.Count;
    }

    /// <summary>Whether this set and one in the wire format have a slot in common.</summary>
    public bool Overlaps(ReadOnlySpan<byte> bits)
    {
        for (int i = 0; i < Bytes; i++)
            if ((_bits[i] & bits[i]) != 0) return true;
        return false;
    }

    /// <summary>Adds a slot; false if it was in the set.</summary>
    public bool Add(int slot)
    {
        if (Has(slot)) return false;
        OwnBits()[slot >> 3] |= (byte)(1 << (slot & 7));
        Count++;
        return true;
    }

    /// <summary>Adds the slots from the first to the last.</summary>
    public void AddRange(int first, int last)
    {
        for (int slot = first; slot <= last; slot = (slot | 63) + 1)
        {
            Span<byte> bytes = OwnBits().AsSpan(slot >> 6 << 3);
            ulong word = BinaryPrimitives.ReadUInt64LittleEndian(bytes);
            ulong range = (ulong.MaxValue << (slot & 63)) & (ulong.MaxValue >> Math.Max(0, (slot | 63) - last));
            Count += BitOperations.PopCount(range & ~word);
            BinaryPrimitives.WriteUInt64LittleEndian(bytes, word | range);
        }
    }

    /// <summary>Removes a slot; false if it was not in the set.</summary>
    public bool Remove(int slot)
    {
        if (!Has(slot)) return false;
        _bits[slot >> 3] &= (byte)~(1 << (slot & 7));
        Count--;
        return true;
    }

    /// <summary>Removes all slots.</summary>
    public void Clear()
    {
        if (Count > 0) Array.Clear(_bits);
        Count = 0;
    }

    /// <summary>Copies a set in the wire format.</summary>
    public void Set(ReadOnlySpan<byte> bits)
    {
        bits[..Bytes].CopyTo(OwnBits());
        Count = CountOf(_bits);
    }

    /// <summary>The set as ranges, such as <c>0-99 200</c> with a blank between them.</summary>
    public string Describe(char separator)
    {
        var text = new StringBuilder();
        for (int first = Next(0, present: true); first < SlotIndex.Count;)
        {
            int end = Next(first, present: false);
            if (text.Length > 0) text.Append(separator);
            text.Append(first);
            if (end - first > 1) text.Append('-').Append(end - 1);
            first = Next(end, present: true);
        }

        return text.ToString();
    }

    /// <summary>Reads what <see cref="Describe"/> has written; null if it is something else.</summary>
    public static SlotSet? Parse(string text, char separator)
    {
        var set = new SlotSet();
        foreach (string range in text.Split(separator, StringSplitOptions.RemoveEmptyEntries))
        {
            string[] ends = range.Split('-');
            if (ends.Length > 2 || !TrySlot(ends[0], out int first) || !TrySlot(ends[^1], out int last) || first > last) return null;
            set.AddRange(first, last);
        }

        return set;
    }

    /// <summary>Whether both sets have the same slots.</summary>
    public bool Equals(ReadOnlySpan<byte> bits) => bits.SequenceEqual(_bits);

    private byte[] OwnBits() => _bits == NoBits ? _bits = new byte[Bytes] : _bits;

    private static bool TrySlot(string text, out int slot) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out slot) && slot < SlotIndex.Count;

    /// <summary>The number of slots in a set in the wire format.</summary>
    public static int CountOf(ReadOnlySpan<byte> bits)
    {
        int count = 0;
        for (int i = 0; i + 8 <= bits.Length; i += 8) count += BitOperations.PopCount(BinaryPrimitives.ReadUInt64LittleEndian(bits[i..]));
        return count;
    }
}
