using System;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;
using Hexad.Core;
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
    private const ulong Ones = 0x0101_0101_0101_0101;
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

        if (NumberText.TryInt64(value, out long number) && number << 2 >> 2 == number) return (ulong)number << 2 | Integer;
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

    /// <summary>Reads an element that is an integer in its canonical form, without writing its text.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryInteger(ulong slot, out long number)
    {
        number = (long)slot >> 2;
        return (slot & FormMask) switch
        {
            Short => TryShortInteger(slot, out number),
            Integer => true,
            Block => NumberText.TryInt64(Read(slot, default), out number),
            _ => false,
        };
    }

    /// <summary>Adds up to 256 slots, until one is not an integer of up to seven characters. Returns how many it has added.</summary>
    public static int AddShortIntegers(ulong* slots, int count, out (long Sum, long Min, long Max) totals)
    {
        (long sum, long min, long max) = (0, long.MaxValue, long.MinValue);
        int done = 0;
        if (Avx2.IsSupported)
        {
            // The numbers fit the lower halves of the lanes, and the upper ones stay 0.
            Vector256<uint> sums = default, least = Vector256<uint>.AllBitsSet, most = default;
            for (; done + 4 <= count && TryNaturals(Vector256.Load(slots + done), out Vector256<uint> numbers); done += 4)
                (sums, least, most) = (sums + numbers, Vector256.Min(least, numbers), Vector256.Max(most, numbers));
            for (int lane = 0; lane < 8 && done > 0; lane += 2)
                (sum, min, max) = (sum + sums[lane], Math.Min(min, least[lane]), Math.Max(max, most[lane]));
        }

        for (; done < count && TryShortInteger(slots[done], out long number); done++)
            (sum, min, max) = (sum + number, Math.Min(min, number), Math.Max(max, number));
        totals = (sum, min, max);
        return done;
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

    // The digits move to the upper bytes, and each step joins pairs of neighbours.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryShortInteger(ulong slot, out long number)
    {
        number = 0;
        if ((slot & FormMask) != Short) return false;
        (ulong text, int length) = (slot >> 8, (int)slot >> 2 & MaxShortBytes);
        bool isNegative = (byte)text == '-';
        if (isNegative) (text, length) = (text >> 8, length - 1);
        if (length == 0 || ((byte)text == '0' && (isNegative || length > 1))) return false;
        ulong digits = (text ^ '0' * Ones) << (64 - 8 * length);
        if (((digits + (0x80 - 10) * Ones | digits) & 0x80 * Ones) != 0) return false;
        digits = digits * 10 + (digits >> 8) & 0x00FF_00FF_00FF_00FF;
        digits = digits * 100 + (digits >> 16) & 0x0000_FFFF_0000_FFFF;
        number = (uint)(digits * 10_000 + (digits >> 32));
        if (isNegative) number = -number;
        return true;
    }

    // The same for four slots without a sign.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryNaturals(Vector256<ulong> slots, out Vector256<uint> numbers)
    {
        Vector256<ulong> text = (slots >> 8) ^ Vector256.Create('0' * Ones), bits = (slots & Vector256.Create(MaxShortBytes * 4UL)) << 1;
        Vector256<ulong> digits = Avx2.ShiftLeftLogicalVariable(text, Vector256.Create(64UL) - bits);
        Vector256<ulong> faults = (digits + Vector256.Create((0x80 - 10) * Ones) | digits) & Vector256.Create(0x80 * Ones);
        faults |= (slots ^ Vector256.Create(Short)) & Vector256.Create(FormMask) | Vector256.Equals(bits, default);
        faults |= Vector256.Equals(text << 56, default) & (bits ^ Vector256.Create(8UL));
        Vector256<short> pairs = Avx2.MultiplyAddAdjacent(digits.AsByte(), Vector256.Create((short)(10 | 1 << 8)).AsSByte());
        Vector256<uint> fours = Avx2.MultiplyAddAdjacent(pairs, Vector256.Create(100 | 1 << 16).AsInt16()).AsUInt32();
        numbers = (Avx2.Multiply(fours, Vector256.Create(10_000u)) + (fours.AsUInt64() >> 32)).AsUInt32();
        return faults == default;
    }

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
