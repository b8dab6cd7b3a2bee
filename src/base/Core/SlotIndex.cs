using System;
using System.Runtime.CompilerServices;

namespace Hexad.Core;

/// <summary>A hash slot, 0 to 16383.</summary>
public readonly record struct SlotIndex(ushort Value)
{
    /// <summary>The number of hash slots.</summary>
    public const int Count = 16384;

    /// <summary>
    /// The slot of a key: the CRC16 of the key or its hash tag, modulo 16384. The hash tag is the part between the first '{' and the next
    /// '}', unless it is empty (Redis Cluster specification, "Hash tags").
    /// </summary>
    /// <remarks>This knows no key groups. A node asks its <see cref="KeySlots"/>.</remarks>
    public static SlotIndex Of(ReadOnlySpan<byte> key) => OfWhole(TagOf(key) is { IsEmpty: false } tag ? tag : key);

    /// <summary>
    /// Finds the slot of all keys that match a glob-style pattern. This is possible if the pattern has a hash tag before any special
    /// character, or no special characters.
    /// </summary>
    public static bool TryOfPattern(ReadOnlySpan<byte> pattern, out SlotIndex slot)
    {
        int end = pattern.IndexOfAny("*?[\\"u8);
        ReadOnlySpan<byte> literal = end < 0 ? pattern : pattern[..end];
        slot = Of(literal);
        return end < 0 || !TagOf(literal).IsEmpty;
    }

    public override string ToString() => Value.ToString();

    internal static SlotIndex OfWhole(ReadOnlySpan<byte> text) => new((ushort)(Crc16.Of(text) & (Count - 1)));

    /// <summary>The hash tag of a key; empty if it has none.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static ReadOnlySpan<byte> TagOf(ReadOnlySpan<byte> key)
    {
        int open = key.IndexOf((byte)'{');
        if (open < 0) return default;
        ReadOnlySpan<byte> rest = key[(open + 1)..];
        int close = rest.IndexOf((byte)'}');
        return close > 0 ? rest[..close] : default;
    }
}
