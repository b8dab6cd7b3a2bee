using System;
using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Hexad.Core;
using Hexad.Memory;

namespace Hexad.Structures;

/// <summary>
/// A small set of integers in one block, in the format of Redis's intset: in ascending order, all with the width that the largest one
/// needs.
///
/// <code>
/// width u32 (2, 4 or 8) | count u32 | count integers, ascending      all with the little end first
/// </code>
///
/// Costs: a look-up is a binary search. Adding and removing move what follows, at most 4 KB at the default limit of 512 integers. An
/// integer that needs more width than the others is smaller or larger than all of them, so widening the set is one pass that leaves room at
/// one end. The width never decreases (as in Redis).
///
/// Contract: the reading methods trust their input, which this class has written or <see cref="IsValid"/> has validated. Tested against a
/// sorted set in IntegerSetTests.
/// </summary>
public static class IntegerSet
{
    /// <summary>The size of the header.</summary>
    public const int HeaderBytes = 8;

    private const int NarrowBytes = 2, MiddleBytes = 4, WideBytes = 8;

    /// <summary>Creates an empty set.</summary>
    public static Blob Create(SlabAllocator memory)
    {
        Span<byte> header = stackalloc byte[HeaderBytes];
        WriteHeader(header, NarrowBytes, 0);
        return Blob.Of(memory, header);
    }

    /// <summary>The number of integers.</summary>
    public static int CountOf(ReadOnlySpan<byte> set) => BinaryPrimitives.ReadInt32LittleEndian(set[4..]);

    /// <summary>The integer at <paramref name="index"/> in ascending order.</summary>
    public static long At(ReadOnlySpan<byte> set, int index) => Read(set, WidthOf(set), index);

    public static bool Contains(ReadOnlySpan<byte> set, long value) => Needs(value) <= WidthOf(set) && Find(set, value) >= 0;

    /// <summary>Adds an integer. Returns false if the set already has it.</summary>
    public static bool Add(SlabAllocator memory, ref Blob set, long value)
    {
        int width = WidthOf(set.Bytes), count = CountOf(set.Bytes);
        if (Needs(value) > width)
        {
            Widen(memory, ref set, Needs(value), atStart: value < 0);
            Write(set.Bytes, Needs(value), value < 0 ? 0 : count, value);
            return true;
        }

        int at = Find(set.Bytes, value);
        if (at >= 0) return false;
        set.Splice(memory, HeaderBytes + ~at * width, 0, width);
        WriteHeader(set.Bytes, width, count + 1);
        Write(set.Bytes, width, ~at, value);
        return true;
    }

    /// <summary>Removes an integer. Returns false if the set does not have it.</summary>
    public static bool Remove(SlabAllocator memory, ref Blob set, long value)
    {
        int width = WidthOf(set.Bytes);
        int at = Needs(value) > width ? -1 : Find(set.Bytes, value);
        if (at < 0) return false;
        WriteHeader(set.Bytes, width, CountOf(set.Bytes) - 1);
        set.Splice(memory, HeaderBytes + at * width, width, 0);
        return true;
    }

    /// <summary>
    /// Validates bytes from outside: the length and width are right, and the integers are in strictly ascending order. Never reads beyond
    /// them. (Redis checks the order only if it is configured to; a binary search in unordered integers would fail.)
    /// </summary>
    public static bool IsValid(ReadOnlySpan<byte> set)
    {
        if (set.Length < HeaderBytes) return false;
        uint width = BinaryPrimitives.ReadUInt32LittleEndian(set), count = BinaryPrimitives.ReadUInt32LittleEndian(set[4..]);
        if (width is not (NarrowBytes or MiddleBytes or WideBytes)) return false;
        if (count == 0 || (ulong)count * width != (ulong)(set.Length - HeaderBytes)) return false;
        for (int i = 1; i < count; i++)
        {
            if (Read(set, (int)width, i - 1) >= Read(set, (int)width, i)) return false;
        }

        return true;
    }

    private static int Needs(long value) =>
        value is < int.MinValue or > int.MaxValue ? WideBytes : value is < short.MinValue or > short.MaxValue ? MiddleBytes : NarrowBytes;

    private static int WidthOf(ReadOnlySpan<byte> set) => set[0];

    /// <summary>The index of the integer, or the complement of the index where it would be inserted.</summary>
    private static int Find(ReadOnlySpan<byte> set, long value) => WidthOf(set) switch
    {
        NarrowBytes => Find(MemoryMarshal.Cast<byte, short>(set[HeaderBytes..]), value),
        MiddleBytes => Find(MemoryMarshal.Cast<byte, int>(set[HeaderBytes..]), value),
        _ => Find(MemoryMarshal.Cast<byte, long>(set[HeaderBytes..]), value),
    };

    // Which half has the integer cannot be predicted, so the search moves by arithmetic and not by a branch.
    private static int Find<T>(ReadOnlySpan<T> integers, long value) where T : IBinaryInteger<T>
    {
        if (integers.IsEmpty || value > long.CreateTruncating(integers[^1])) return ~integers.Length;
        int low = 0;
        for (int count = integers.Length; count > 1; count -= count / 2)
            low += count / 2 & -(long.CreateTruncating(integers[low + count / 2 - 1]) < value ? 1 : 0);
        return long.CreateTruncating(integers[low]) == value ? low : ~low;
    }

    /// <summary>Widens all integers and makes room for one more at an end.</summary>
    private static void Widen(SlabAllocator memory, ref Blob set, int width, bool atStart)
    {
        int oldWidth = WidthOf(set.Bytes), count = CountOf(set.Bytes);
        int shift = atStart ? 1 : 0;
        set.Splice(memory, set.Length, 0, (count + 1) * width - count * oldWidth);
        Span<byte> bytes = set.Bytes;
        for (int i = count - 1; i >= 0; i--) Write(bytes, width, i + shift, Read(bytes, oldWidth, i));
        WriteHeader(bytes, width, count + 1);
    }

    private static void WriteHeader(Span<byte> set, int width, int count)
    {
        BinaryPrimitives.WriteInt32LittleEndian(set, width);
        BinaryPrimitives.WriteInt32LittleEndian(set[4..], count);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static long Read(ReadOnlySpan<byte> set, int width, int index)
    {
        ReadOnlySpan<byte> from = set[(HeaderBytes + index * width)..];
        return width switch
        {
            NarrowBytes => BinaryPrimitives.ReadInt16LittleEndian(from),
            MiddleBytes => BinaryPrimitives.ReadInt32LittleEndian(from),
            _ => BinaryPrimitives.ReadInt64LittleEndian(from),
        };
    }

    private static void Write(Span<byte> set, int width, int index, long value)
    {
        Span<byte> to = set[(HeaderBytes + index * width)..];
        if (width == NarrowBytes) BinaryPrimitives.WriteInt16LittleEndian(to, (short)value);
        else if (width == MiddleBytes) BinaryPrimitives.WriteInt32LittleEndian(to, (int)value);
        else BinaryPrimitives.WriteInt64LittleEndian(to, value);
    }
}
