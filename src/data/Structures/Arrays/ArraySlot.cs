using System;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Hexad.Memory;

namespace Hexad.Structures;

/// <summary>
/// An element of an array in 64 bits. Short strings and most numbers need nothing else. The lowest two bits say which form it has:
///
/// <code>
/// 0   the address of a block: length u8, or 255 and length u32; bytes
/// 1   up to 7 bytes in the upper 56 bits, their number in bits 2 to 4
/// 2   an integer of 62 bits
/// 3   up to 15 characters of a decimal number, four bits each from bit 4 on; 0 ends it
/// </code>
///
/// Contract: a slot owns its block. A span from <see cref="Read"/> is valid until the slot is freed or relocated.
/// </summary>
internal static unsafe class ArraySlot
{
    private const ulong FormMask = 3, Block = 0, Short = 1, Integer = 2, Numeral = 3;
    private const int MaxShortBytes = 7, MaxNumeralBytes = 15, LongMark = 255;

    private static ReadOnlySpan<byte> NumeralCharacters => "0123456789.-+e"u8;

    public static ulong Create(SlabAllocator slabs, ReadOnlySpan<byte> value)
    {
        if (value.Length <= MaxShortBytes)
        {
            ulong slot = Short | (ulong)value.Length << 2;
            for (int i = 0; i < value.Length; i++) slot |= (ulong)value[i] << (8 * i + 8);
            return slot;
        }

        if (DecimalText.TryParse(value, out long number) && number << 2 >> 2 == number) return (ulong)number << 2 | Integer;
        if (value.Length <= MaxNumeralBytes && TryNumeral(value, out ulong numeral)) return numeral;
        int header = HeaderOf(value.Length);
        var block = (byte*)slabs.Allocate((nuint)value.Length + (nuint)header);
        *block = (byte)Math.Min(value.Length, LongMark);
        if (header > 1) Unsafe.WriteUnaligned(block + 1, value.Length);
        value.CopyTo(new Span<byte>(block + header, value.Length));
        return (ulong)block;
    }

    /// <summary>The bytes of an element. <paramref name="room"/> has at least <see cref="DecimalText.MaxBytes"/> bytes.</summary>
    public static ReadOnlySpan<byte> Read(ulong slot, Span<byte> room)
    {
        switch (slot & FormMask)
        {
            case Block:
                return new ReadOnlySpan<byte>((byte*)slot + HeaderOf(LengthOf(slot)), LengthOf(slot));
            case Short:
                BinaryPrimitives.WriteUInt64LittleEndian(room, slot >> 8);
                return room[..((int)slot >> 2 & MaxShortBytes)];
            case Integer:
                return DecimalText.Format((long)slot >> 2, room);
            default:
                int length = 0;
                for (slot >>= 4; slot != 0; slot >>= 4) room[length++] = NumeralCharacters[((int)slot & 15) - 1];
                return room[..length];
        }
    }

    public static ulong Duplicate(SlabAllocator slabs, ulong slot) => HasBlock(slot) ? Create(slabs, Read(slot, default)) : slot;

    public static void Free(SlabAllocator slabs, ulong slot)
    {
        if (HasBlock(slot)) slabs.Free((nint)slot, BytesOf(slot));
    }

    /// <summary>Moves the block of a slot to a fuller page if there is one.</summary>
    public static void Relocate(SlabAllocator slabs, ref ulong slot)
    {
        if (HasBlock(slot) && slabs.TryRelocate((nint)slot, BytesOf(slot), out nint moved)) slot = (ulong)moved;
    }

    private static bool HasBlock(ulong slot) => (slot & FormMask) == Block;

    private static nuint BytesOf(ulong slot) => (nuint)LengthOf(slot) + (nuint)HeaderOf(LengthOf(slot));

    private static int LengthOf(ulong slot) => *(byte*)slot < LongMark ? *(byte*)slot : Unsafe.ReadUnaligned<int>((byte*)slot + 1);

    private static int HeaderOf(int length) => length < LongMark ? 1 : 1 + sizeof(int);

    private static bool TryNumeral(ReadOnlySpan<byte> value, out ulong slot)
    {
        slot = Numeral;
        for (int i = 0; i < value.Length; i++)
        {
            int code = NumeralCharacters.IndexOf(value[i]) + 1;
            if (code == 0) return false;
            slot |= (ulong)code << (4 * i + 4);
        }

        return true;
    }
}
