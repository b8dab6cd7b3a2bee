// HyperLogLog sketches in the format of Redis: they estimate the number of distinct elements with an error of 0.81 %, in at most 12 KB.
//
//   "HYLL" | form u8 (0 dense, 1 sparse) | three zeros | cardinality u64, top bit set: it is outdated | registers
//
//   dense    16384 registers of 6 bits, from the lowest bit of the first byte on
//   sparse   00llllll            1 to 64 registers of 0
//            01llllll llllllll   1 to 16384 registers of 0
//            1vvvvvll            1 to 4 registers of a value from 1 to 32
//
// A hash of 64 bits selects a register by its 14 low bits. The register keeps the longest run of zeros seen in the other bits, plus one.
// The estimator is that of Otmar Ertl, "New cardinality estimation algorithms for HyperLogLog sketches" (2017).
//
// The value of a key may have been written by SET, so everything is validated before it is read.
using System;
using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>Reads sketches, and changes dense ones in place.</summary>
internal static class HyperLogLog
{
    public const int HeaderBytes = 16;
    public const int Registers = 1 << IndexBits;
    public const int DenseBytes = HeaderBytes + Registers * RegisterBits / 8;
    public const int MaxRegister = (1 << RegisterBits) - 1;

    private const int IndexBits = 14;
    private const int HashBits = 64 - IndexBits;
    private const int RegisterBits = 6;
    private const int FormAt = 4;
    private const int CardinalityAt = 8;
    private const byte Dense = 0, Sparse = 1;
    private const byte Stale = 0x80;

    /// <summary>Whether these bytes have the header of a sketch and, if it is dense, its length.</summary>
    public static bool IsSketch(ReadOnlySpan<byte> bytes) =>
        bytes.Length >= HeaderBytes && bytes.StartsWith("HYLL"u8) && bytes[FormAt] <= Sparse
            && (bytes[FormAt] == Sparse || bytes.Length == DenseBytes);

    public static bool IsDense(ReadOnlySpan<byte> sketch) => sketch[FormAt] == Dense;

    /// <summary>Writes the header of a sketch with cardinality 0.</summary>
    public static void WriteHeader(Span<byte> sketch, bool dense)
    {
        sketch[..HeaderBytes].Clear();
        "HYLL"u8.CopyTo(sketch);
        sketch[FormAt] = dense ? Dense : Sparse;
    }

    /// <summary>Reads the cached cardinality, if nothing has changed since.</summary>
    public static bool TryCachedCount(ReadOnlySpan<byte> sketch, out ulong count)
    {
        count = BinaryPrimitives.ReadUInt64LittleEndian(sketch[CardinalityAt..]);
        return (sketch[HeaderBytes - 1] & Stale) == 0;
    }

    /// <summary>Caches a cardinality.</summary>
    public static void CacheCount(Span<byte> sketch, ulong count) =>
        BinaryPrimitives.WriteUInt64LittleEndian(sketch[CardinalityAt..], count);

    /// <summary>Invalidates the cached cardinality.</summary>
    public static void ForgetCount(Span<byte> sketch) => sketch[HeaderBytes - 1] |= Stale;

    /// <summary>The register of an element, and the value for it: 1 to 51.</summary>
    public static (int Register, int Value) PositionOf(ReadOnlySpan<byte> element)
    {
        const uint Seed = 0xADC83B19;
        ulong hash = Murmur.Hash64(element, Seed);
        return ((int)(hash & (Registers - 1)), BitOperations.TrailingZeroCount(hash >> IndexBits | 1UL << HashBits) + 1);
    }

    /// <summary>Reads a register of a dense sketch.</summary>
    public static int RegisterAt(ReadOnlySpan<byte> sketch, int register)
    {
        int bit = register * RegisterBits, at = HeaderBytes + bit / 8, shift = bit & 7;
        int pair = sketch[at] | (shift > 8 - RegisterBits ? sketch[at + 1] << 8 : 0);
        return pair >> shift & MaxRegister;
    }

    /// <summary>Writes a register of a dense sketch.</summary>
    public static void SetRegister(Span<byte> sketch, int register, int value)
    {
        int bit = register * RegisterBits, at = HeaderBytes + bit / 8, shift = bit & 7;
        sketch[at] = (byte)(sketch[at] & ~(MaxRegister << shift) | value << shift);
        if (shift > 8 - RegisterBits) sketch[at + 1] = (byte)(sketch[at + 1] & ~(MaxRegister >> (8 - shift)) | value >> (8 - shift));
    }

    /// <summary>Estimates the number of distinct elements. Returns false if the sketch is corrupt.</summary>
    public static bool TryCount(ReadOnlySpan<byte> sketch, out ulong count)
    {
        if (!IsDense(sketch)) return TryCountSparse(sketch, out count);
        Span<byte> registers = stackalloc byte[Registers];
        RegisterKernels.Raise(registers, sketch[HeaderBytes..]);
        count = Count(registers);
        return true;
    }

    private static bool TryCountSparse(ReadOnlySpan<byte> sketch, out ulong count)
    {
        Span<int> histogram = stackalloc int[MaxRegister + 1];
        histogram.Clear();
        count = 0;
        var runs = new SparseRuns(sketch[HeaderBytes..]);
        int used = 0;
        while (runs.MoveNext())
        {
            if (runs.Value == 0) continue;
            histogram[runs.Value] += runs.Length;
            used += runs.Length;
        }

        if (!runs.IsWhole) return false;
        histogram[0] = Registers - used;
        count = Estimate(histogram);
        return true;
    }

    /// <summary>Estimates the number of distinct elements from registers of one byte each.</summary>
    public static ulong Count(ReadOnlySpan<byte> registers)
    {
        Span<int> histogram = stackalloc int[MaxRegister + 1];
        histogram.Clear();
        RegisterKernels.Count(registers, histogram);
        return Estimate(histogram);
    }

    /// <summary>Raises registers of one byte each to those of a sketch. Returns false if the sketch is corrupt.</summary>
    public static bool TryMerge(ReadOnlySpan<byte> sketch, Span<byte> registers)
    {
        if (IsDense(sketch))
        {
            RegisterKernels.Raise(registers, sketch[HeaderBytes..]);
            return true;
        }

        var runs = new SparseRuns(sketch[HeaderBytes..]);
        while (runs.MoveNext())
        {
            if (runs.Value == 0) continue;
            if (runs.First + runs.Length > Registers) return false;
            foreach (ref byte register in registers.Slice(runs.First, runs.Length)) register = Math.Max(register, (byte)runs.Value);
        }

        return runs.IsWhole;
    }

    private static ulong Estimate(ReadOnlySpan<int> histogram)
    {
        const double HalfOverLn2 = 0.721347520444481703680, M = Registers;
        double z = M * Tau((M - histogram[HashBits + 1]) / M);
        for (int i = z == 0 ? histogram[..(HashBits + 1)].LastIndexOfAnyExcept(0) : HashBits; i >= 1; i--)
        {
            z += histogram[i];
            z *= 0.5;
        }

        z += M * Sigma(histogram[0] / M);
        return (ulong)Math.Round(HalfOverLn2 * M * M / z, MidpointRounding.AwayFromZero);
    }

    private static double Sigma(double x)
    {
        if (x == 1) return double.PositiveInfinity;
        double y = 1, z = x, before;
        do
        {
            x *= x;
            before = z;
            z += x * y;
            y += y;
        }
        while (before != z);
        return z;
    }

    private static double Tau(double x)
    {
        if (x is 0 or 1) return 0;
        double y = 1, z = 1 - x, before;
        do
        {
            x = Math.Sqrt(x);
            before = z;
            y *= 0.5;
            z -= Math.Pow(1 - x, 2) * y;
        }
        while (before != z);
        return z / 3;
    }
}

/// <summary>Enumerates the runs of a sparse sketch, which may be corrupt: up to the last register, or to the last byte.</summary>
internal ref struct SparseRuns(ReadOnlySpan<byte> bytes, bool goesBeyond = false)
{
    private readonly ReadOnlySpan<byte> _bytes = bytes;
    private int _next;

    /// <summary>The offset of the run.</summary>
    public int At { get; private set; }

    /// <summary>The size of the run in bytes.</summary>
    public readonly int Bytes => _next - At;

    /// <summary>The first register of the run.</summary>
    public int First { get; private set; }

    /// <summary>The number of registers.</summary>
    public int Length { get; private set; }

    /// <summary>The value of the registers.</summary>
    public int Value { get; private set; }

    /// <summary>Whether this is a run of zeros that takes two bytes.</summary>
    public readonly bool IsLong => Bytes == 2;

    /// <summary>After the last run: whether the runs covered exactly all registers.</summary>
    public readonly bool IsWhole => _next == _bytes.Length && First + Length == HyperLogLog.Registers;

    /// <summary>Moves to the next run. Returns false at the end, at a truncated run, and beyond the last register.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool MoveNext()
    {
        if (_next == _bytes.Length || (!goesBeyond && First + Length >= HyperLogLog.Registers)) return false;
        byte head = _bytes[_next];
        if (head >= 0x80) return Step(1, (head & 3) + 1, (head >> 2 & 0x1F) + 1);
        if (head < 0x40) return Step(1, head + 1, 0);
        return _next + 1 < _bytes.Length && Step(2, ((head & 0x3F) << 8 | _bytes[_next + 1]) + 1, 0);
    }

    /// <summary>Continues with the run at this offset, which begins with this register.</summary>
    public void JumpTo(int at, int first) => (_next, First, Length) = (at, first, 0);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool Step(int size, int length, int value)
    {
        At = _next;
        _next += size;
        First += Length;
        Length = length;
        Value = value;
        return true;
    }
}
