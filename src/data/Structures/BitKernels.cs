using System;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>How many bytes a kernel processes at a time. Only tests choose; all widths give the same result.</summary>
public enum KernelWidth
{
    /// <summary>Plain integers.</summary>
    Scalar,

    /// <summary>Portable vectors of 16 bytes: SSE or NEON.</summary>
    Narrow,

    /// <summary>AVX2, if the program may use it; otherwise as <see cref="Narrow"/>.</summary>
    Widest,
}

/// <summary>How to combine two bytes, or as many as a register holds. Two zeros give zero.</summary>
public interface IBitFold
{
    /// <summary>Combines two bytes.</summary>
    static abstract byte Of(byte left, byte right);

    /// <summary>Combines two registers.</summary>
    static abstract Vector<byte> Of(Vector<byte> left, Vector<byte> right);
}

/// <summary>
/// Loops over long strings of bits. Each takes the widest vectors first and leaves the rest to the narrower ways.
///
/// Contract: nothing outside the spans is read or written. Tested against plain loops in KernelTests.
/// </summary>
public static unsafe class BitKernels
{
    // A byte of a sum gains up to 8 with each vector.
    private const int VectorsInSum = 31;
    private const int WideBytes = 8 * 32;

    /// <summary>The number of bits that are 1.</summary>
    public static long Count(ReadOnlySpan<byte> bytes, KernelWidth width = KernelWidth.Widest)
    {
        long count = 0;
        fixed (byte* start = bytes)
        {
            byte* at = start, end = start + bytes.Length;
            if (Avx2.IsSupported && width == KernelWidth.Widest && end - at >= WideBytes)
            {
                count = CountWide(at, bytes.Length & -WideBytes);
                at += bytes.Length & -WideBytes;
            }

            while (Vector128.IsHardwareAccelerated && width != KernelWidth.Scalar && end - at >= 16 * VectorsInSum)
            {
                count += CountNarrow(at);
                at += 16 * VectorsInSum;
            }

            for (; end - at >= 8; at += 8) count += BitOperations.PopCount(Unsafe.ReadUnaligned<ulong>(at));
            for (; at < end; at++) count += BitOperations.PopCount(*at);
        }

        return count;
    }

    /// <summary>
    /// Fills the target with the combination of two strings, which are not longer, and count as padded with zeros. Each of them may be
    /// the target itself.
    /// </summary>
    public static void Combine<TFold>(Span<byte> target, ReadOnlySpan<byte> left, ReadOnlySpan<byte> right) where TFold : struct, IBitFold
    {
        ReadOnlySpan<byte> longer = left.Length > right.Length ? left : right;
        int common = Math.Min(left.Length, right.Length);
        Invariant.That(longer.Length <= target.Length);
        fixed (byte* to = target, a = left, b = right)
        {
            nint i = 0;
            for (; i <= common - Vector<byte>.Count; i += Vector<byte>.Count)
                TFold.Of(Vector.Load(a + i), Vector.Load(b + i)).Store(to + i);
            for (; i < common; i++) to[i] = TFold.Of(a[i], b[i]);
        }

        bool keepsRest = (left.Length > right.Length ? TFold.Of(1, 0) : TFold.Of(0, 1)) != 0;
        if (keepsRest && longer != target) longer[common..].CopyTo(target[common..]);
        target[(keepsRest ? longer.Length : common)..].Clear();
    }

    /// <summary>Fills the target with the complement of a string of the same length.</summary>
    public static void Invert(Span<byte> target, ReadOnlySpan<byte> source)
    {
        Invariant.That(source.Length == target.Length);
        fixed (byte* to = target, from = source)
        {
            nint i = 0;
            for (; i <= source.Length - Vector<byte>.Count; i += Vector<byte>.Count) (~Vector.Load(from + i)).Store(to + i);
            for (; i < source.Length; i++) to[i] = (byte)~from[i];
        }
    }

    // A shuffle looks up the number of bits of each half of a byte.
    private static Vector128<byte> BitsOfHalves => Vector128.Create((byte)0, 1, 1, 2, 1, 2, 2, 3, 1, 2, 2, 3, 2, 3, 3, 4);

    // Harley and Seal's method: eight vectors are added bit by bit, as by a circuit, and only the carry of the sum has to be counted.
    private static long CountWide(byte* at, int bytes)
    {
        const int Ahead = 2048;
        Vector256<byte> ones = default, twos = default, fours = default;
        Vector256<long> eights = default;
        for (byte* end = at + bytes; at < end; at += WideBytes)
        {
            Sse.Prefetch0(at + Ahead);
            Sse.Prefetch0(at + Ahead + 64);
            Sse.Prefetch0(at + Ahead + 128);
            Sse.Prefetch0(at + Ahead + 192);
            Vector256<byte> low = Carry(ref twos, CarryOfTwo(ref ones, at), CarryOfTwo(ref ones, at + 64));
            Vector256<byte> high = Carry(ref twos, CarryOfTwo(ref ones, at + 128), CarryOfTwo(ref ones, at + 192));
            eights += CountsOf(Carry(ref fours, low, high));
        }

        return Vector256.Sum((eights << 3) + (CountsOf(fours) << 2) + (CountsOf(twos) << 1) + CountsOf(ones));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<byte> CarryOfTwo(ref Vector256<byte> sum, byte* at) =>
        Carry(ref sum, Vector256.Load(at), Vector256.Load(at + 32));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<byte> Carry(ref Vector256<byte> sum, Vector256<byte> first, Vector256<byte> second)
    {
        Vector256<byte> odd = first ^ second, carry = (first & second) | (odd & sum);
        sum ^= odd;
        return carry;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<long> CountsOf(Vector256<byte> bits)
    {
        Vector256<byte> table = Vector256.Create(BitsOfHalves), half = Vector256.Create((byte)15);
        Vector256<byte> counts = Avx2.Shuffle(table, bits & half) + Avx2.Shuffle(table, (bits.AsUInt16() >> 4).AsByte() & half);
        return Avx2.SumAbsoluteDifferences(counts, default).AsInt64();
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static long CountNarrow(byte* at)
    {
        Vector128<byte> table = BitsOfHalves, half = Vector128.Create((byte)15), sums = default;
        for (byte* end = at + (16 * VectorsInSum); at < end; at += 16)
        {
            Vector128<byte> bits = Vector128.Load(at);
            sums += Vector128.ShuffleNative(table, bits & half) + Vector128.ShuffleNative(table, (bits.AsUInt16() >> 4).AsByte() & half);
        }

        return Vector128.Sum(Vector128.WidenLower(sums) + Vector128.WidenUpper(sums));
    }
}
