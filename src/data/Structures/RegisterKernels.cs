using System;
using System.Numerics;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>
/// Converts between the registers of a dense HyperLogLog, four in three bytes from the lowest bit on, and registers of one byte each.
/// A shuffle gives each three bytes a lane of 32 bits, in which shifts move the four registers to their bytes.
///
/// Contract: nothing outside the spans is read or written; vectors stop early enough. Tested against plain loops in KernelTests.
/// </summary>
public static unsafe class RegisterKernels
{
    private const uint First = 0x3F, Second = First << 8, Third = First << 16, Fourth = First << 24;

    /// <summary>Raises each register of one byte to the packed one.</summary>
    public static void Raise(Span<byte> registers, ReadOnlySpan<byte> packed, KernelWidth width = KernelWidth.Widest)
    {
        Invariant.That(registers.Length * 3 == packed.Length * 4);
        Vector128<byte> spread = Vector128.Create((byte)0, 1, 2, 2, 3, 4, 5, 5, 6, 7, 8, 8, 9, 10, 11, 11);
        fixed (byte* target = registers, source = packed)
        {
            byte* to = target, from = source, end = source + packed.Length;
            if (Avx2.IsSupported && width == KernelWidth.Widest)
            {
                nint steps = WideSteps(packed.Length);
                RaiseWide(to, from, steps);
                from += steps * 24;
                to += steps * 32;
            }

            for (; Vector128.IsHardwareAccelerated && width != KernelWidth.Scalar && end - from >= 16; from += 12, to += 16)
            {
                Vector128<uint> x = Vector128.ShuffleNative(Vector128.Load(from), spread).AsUInt32();
                x = (x & Vector128.Create(First)) | ((x << 2) & Vector128.Create(Second)) | ((x << 4) & Vector128.Create(Third))
                    | ((x << 6) & Vector128.Create(Fourth));
                Vector128.Max(x.AsByte(), Vector128.Load(to)).Store(to);
            }

            for (; from < end; from += 3)
                for (uint x = (uint)(from[0] | (from[1] << 8) | (from[2] << 16)), i = 0; i < 4; i++, x >>= 6, to++)
                    *to = (byte)Math.Max(*to, x & First);
        }
    }

    /// <summary>
    /// Adds to each count the number of registers of one byte with that value, all of which are below 64. Few values occur, so a pass of
    /// vector comparisons for each four is faster than an increment for each register.
    /// </summary>
    public static void Count(ReadOnlySpan<byte> registers, Span<int> counts)
    {
        // A byte of a sum gains up to 1 with each vector.
        int partBytes = 128 * Vector<byte>.Count;
        for (; Vector.IsHardwareAccelerated && registers.Length >= partBytes; registers = registers[partBytes..])
        {
            fixed (byte* start = registers)
            {
                for (int value = 0, left = partBytes; left > 0; value += 4) left -= CountFour(start, partBytes, value, counts[value..]);
            }
        }

        foreach (byte value in registers) counts[value]++;
    }

    /// <summary>Packs registers of one byte, which are below 64.</summary>
    public static void Pack(ReadOnlySpan<byte> registers, Span<byte> packed, KernelWidth width = KernelWidth.Widest)
    {
        Invariant.That(registers.Length * 3 == packed.Length * 4);
        Vector128<byte> gather = Vector128.Create((byte)0, 1, 2, 4, 5, 6, 8, 9, 10, 12, 13, 14, 0, 0, 0, 0);
        fixed (byte* source = registers, target = packed)
        {
            byte* from = source, to = target, end = target + packed.Length;
            if (Avx2.IsSupported && width == KernelWidth.Widest)
            {
                nint steps = WideSteps(packed.Length);
                PackWide(from, to, steps, Vector256.Create(gather));
                from += steps * 32;
                to += steps * 24;
            }

            for (; Vector128.IsHardwareAccelerated && width != KernelWidth.Scalar && end - to >= 16; from += 16, to += 12)
            {
                Vector128<uint> x = Vector128.Load(from).AsUInt32();
                x = (x & Vector128.Create(First)) | ((x & Vector128.Create(Second)) >> 2) | ((x & Vector128.Create(Third)) >> 4)
                    | ((x & Vector128.Create(Fourth)) >> 6);
                Vector128.ShuffleNative(x.AsByte(), gather).Store(to);
            }

            for (; to < end; from += 4, to += 3)
            {
                int x = from[0] | (from[1] << 6) | (from[2] << 12) | (from[3] << 18);
                (to[0], to[1], to[2]) = ((byte)x, (byte)(x >> 8), (byte)(x >> 16));
            }
        }
    }

    // A step takes 24 packed bytes, and touches the next four.
    private static nint WideSteps(int packedBytes) => Math.Max(0, packedBytes - 4) / 24;

    // The shuffle and the product put two registers into the upper 12 bits of each lane of 16.
    private static void RaiseWide(byte* to, byte* from, nint steps)
    {
        Vector256<byte> spread = Vector256.Create(Vector128.Create((byte)0, 1, 1, 2, 3, 4, 4, 5, 6, 7, 7, 8, 9, 10, 10, 11));
        Vector256<ushort> raise = Vector256.Create(16 | (1 << 16)).AsUInt16();
        Vector256<ushort> first = Vector256.Create((ushort)First), second = Vector256.Create((ushort)Second);
        for (; steps > 0; steps--, from += 24, to += 32)
        {
            Vector256<byte> bytes = Vector256.Create(Vector128.Load(from), Vector128.Load(from + 12));
            Vector256<ushort> x = Avx2.Shuffle(bytes, spread).AsUInt16() * raise;
            Vector256.Max((((x >> 4) & first) | ((x >> 2) & second)).AsByte(), Vector256.Load(to)).Store(to);
        }
    }

    // Each product joins pairs of neighbours.
    private static void PackWide(byte* from, byte* to, nint steps, Vector256<byte> gather)
    {
        Vector256<sbyte> pairs = Vector256.Create((short)(1 | (64 << 8))).AsSByte();
        Vector256<short> fours = Vector256.Create(1 | (4096 << 16)).AsInt16();
        for (; steps > 0; steps--, from += 32, to += 24)
        {
            Vector256<int> joined = Avx2.MultiplyAddAdjacent(Avx2.MultiplyAddAdjacent(Vector256.Load(from), pairs), fours);
            Vector256<byte> packed = Avx2.Shuffle(joined.AsByte(), gather);
            packed.GetLower().Store(to);
            packed.GetUpper().Store(to + 12);
        }
    }

    private static int CountFour(byte* at, int bytes, int value, Span<int> counts)
    {
        Vector<byte> first = new((byte)value), second = new((byte)(value + 1));
        Vector<byte> third = new((byte)(value + 2)), fourth = new((byte)(value + 3));
        Vector<byte> a = default, b = default, c = default, d = default;
        for (byte* end = at + bytes; at < end; at += Vector<byte>.Count)
        {
            Vector<byte> registers = Vector.Load(at);
            a -= Vector.Equals(registers, first);
            b -= Vector.Equals(registers, second);
            c -= Vector.Equals(registers, third);
            d -= Vector.Equals(registers, fourth);
        }

        return AddSum(a, ref counts[0]) + AddSum(b, ref counts[1]) + AddSum(c, ref counts[2]) + AddSum(d, ref counts[3]);
    }

    private static int AddSum(Vector<byte> sums, ref int count)
    {
        int sum = Vector.Sum(Vector.WidenLower(sums) + Vector.WidenUpper(sums));
        count += sum;
        return sum;
    }
}
