// A command's name as four machine words, so that finding a command is a hash and one compare.
//
//   name        g  e  t  e  x                      up to 32 bytes, folded to lower case
//   words       [78 65 74 65 67 …] [0] [0] [0]     little endian, padded with zeroes; the length is kept apart
//
// The hash multiplies the mixed words by a seed that the generator searched until no two names of a table meet, and
// takes the upper bits. Cost: a few loads, about ten integer operations a word for the folding, one multiplication.
// Compiled into the generator too: both must hash alike.
using System;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Hexad.Commands;

/// <summary>The four words and the length of a name.</summary>
public readonly struct PackedName
{
    /// <summary>The length of the longest name that fits.</summary>
    public const int MaxBytes = 32;

    /// <summary>Names up to this length fit into one word, as most do.</summary>
    public const int ShortBytes = 8;

    public readonly ulong First;
    public readonly ulong Second;
    public readonly ulong Third;
    public readonly ulong Fourth;

    private PackedName(ulong first, ulong second, ulong third, ulong fourth = 0)
    {
        First = first;
        Second = second;
        Third = third;
        Fourth = fourth;
    }

    /// <summary>Packs a name of 1 to <see cref="MaxBytes"/> bytes in lower case. The caller has checked the length.</summary>
    public static PackedName Of(ReadOnlySpan<byte> name)
    {
        int length = name.Length;
        if (length <= ShortBytes)
            return new PackedName(OfShort(name), 0, 0);
        ulong tail = BinaryPrimitives.ReadUInt64LittleEndian(name.Slice(length - 8));
        ulong first = Fold(BinaryPrimitives.ReadUInt64LittleEndian(name));
        if (length <= 16)
            return new PackedName(first, Fold(tail >> (8 * (16 - length))), 0);
        ulong second = Fold(BinaryPrimitives.ReadUInt64LittleEndian(name.Slice(8)));
        if (length <= 24)
            return new PackedName(first, second, Fold(tail >> (8 * (24 - length))));
        ulong third = Fold(BinaryPrimitives.ReadUInt64LittleEndian(name.Slice(16)));
        return new PackedName(first, second, third, Fold(tail >> (8 * (32 - length))));
    }

    /// <summary>Packs a name of 1 to <see cref="ShortBytes"/> bytes into its first word; the others are zero.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ulong OfShort(ReadOnlySpan<byte> name) => Fold(Short(name));

    /// <summary>As <see cref="Slot(ulong, int)"/>, for a name of one word.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int SlotOfShort(ulong first, ulong seed, int shift) => (int)(((first ^ (first >> 29)) * seed) >> shift);

    /// <summary>The slot of the name in a table with this seed and 2^(64-shift) slots.</summary>
    public int Slot(ulong seed, int shift)
    {
        ulong mixed = First ^ ((Second << 23) | (Second >> 41)) ^ ((Third << 47) | (Third >> 17)) ^ (Fourth * 3);
        return SlotOfShort(mixed, seed, shift);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Short(ReadOnlySpan<byte> name)
    {
        int length = name.Length;
        if (length == 8)
            return BinaryPrimitives.ReadUInt64LittleEndian(name);
        if (length >= 4)
        {
            ulong low = BinaryPrimitives.ReadUInt32LittleEndian(name);
            ulong high = BinaryPrimitives.ReadUInt32LittleEndian(name.Slice(length - 4));
            return low | (high << (8 * (length - 4)));
        }
        ulong argument = 0;
        for (int i = 0; i < length; i++)
            argument |= (ulong)name[i] << (8 * i);
        return argument;
    }

    /// <summary>Converts the letters A to Z in all eight bytes to lower case at once, without changing other bytes.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Fold(ulong argument)
    {
        const ulong each = 0x0101010101010101;
        ulong low = argument & (0x7f * each);
        ulong aboveZ = low + ((0x7f - 'Z') * each);
        ulong fromA = low + ((0x80 - 'A') * each);
        ulong upper = (fromA ^ aboveZ) & ~argument & (0x80 * each);
        return argument | (upper >> 2);
    }
}
