using System;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>The result of raising a register.</summary>
internal enum SketchChange : byte
{
    None,
    Raised,
    Damaged,
}

/// <summary>
/// A buffer in which sketches of both forms are changed: a sketch is copied into it, and back to its key if it changed. <see
/// cref="HyperLogLog"/> explains the formats; the result has exactly the bytes that Redis would write.
/// </summary>
internal sealed class SketchBench
{
    private const int MaxSparseValue = 32;
    private const int MaxValueRun = 4;
    private const int MaxShortZeros = 64;
    private const int RunsToJoin = 5;
    private byte[] _bytes = new byte[HyperLogLog.DenseBytes];

    /// <summary>The sketch as it is now.</summary>
    public Span<byte> Sketch => _bytes.AsSpan(0, Length);

    public int Length { get; private set; }

    /// <summary>A buffer for the combined registers of several sketches, one byte each.</summary>
    public byte[] Registers { get; } = new byte[HyperLogLog.Registers];

    /// <summary>Starts with an empty sketch.</summary>
    public void LoadEmpty()
    {
        Length = HyperLogLog.HeaderBytes;
        HyperLogLog.WriteHeader(Sketch, dense: false);
        Length += WriteZeros(_bytes.AsSpan(Length), HyperLogLog.Registers);
    }

    /// <summary>Starts with a copy of a sketch.</summary>
    public void Load(ReadOnlySpan<byte> sketch)
    {
        const int Spare = 8;
        if (_bytes.Length < sketch.Length + Spare) _bytes = new byte[sketch.Length + Spare];
        sketch.CopyTo(_bytes);
        Length = sketch.Length;
    }

    /// <summary>Releases large buffers.</summary>
    public void Clear()
    {
        if (_bytes.Length > HyperLogLog.DenseBytes * 2) _bytes = new byte[HyperLogLog.DenseBytes];
        Length = 0;
    }

    /// <summary>Raises a register to a value. A sparse sketch that would exceed <paramref name="maxSparseBytes"/> becomes dense.</summary>
    public SketchChange Raise(int register, int value, long maxSparseBytes)
    {
        if (!HyperLogLog.IsDense(Sketch))
        {
            (int At, int First) start = default;
            return RaiseSparse(register, value, maxSparseBytes, ref start);
        }

        if (HyperLogLog.RegisterAt(Sketch, register) >= value) return SketchChange.None;
        HyperLogLog.SetRegister(Sketch, register, value);
        return SketchChange.Raised;
    }

    /// <summary>Raises all registers, in order, to <see cref="Registers"/>, into which this sketch has been merged.</summary>
    public void RaiseAll(long maxSparseBytes)
    {
        (int At, int First) start = default;
        for (int i = 0; !HyperLogLog.IsDense(Sketch); i++)
        {
            int zeros = Registers.AsSpan(i).IndexOfAnyExcept((byte)0);
            if (zeros < 0) return;
            i += zeros;
            RaiseSparse(i, Registers[i], maxSparseBytes, ref start);
        }

        RegisterKernels.Pack(Registers, Sketch[HyperLogLog.HeaderBytes..]);
    }

    /// <summary>Converts the sketch to the dense form. Returns false if it is corrupt.</summary>
    public bool TryMakeDense()
    {
        if (HyperLogLog.IsDense(Sketch)) return true;
        var dense = new byte[HyperLogLog.DenseBytes];
        Sketch[..HyperLogLog.HeaderBytes].CopyTo(dense);
        HyperLogLog.TryCachedCount(Sketch, out ulong count);
        HyperLogLog.WriteHeader(dense, dense: true);
        HyperLogLog.CacheCount(dense, count);
        var runs = new SparseRuns(Sketch[HyperLogLog.HeaderBytes..]);
        while (runs.MoveNext())
        {
            if (runs.First + runs.Length > HyperLogLog.Registers) return false;
            for (int i = 0; i < runs.Length && runs.Value > 0; i++) HyperLogLog.SetRegister(dense, runs.First + i, runs.Value);
        }

        if (!runs.IsWhole) return false;
        Load(dense);
        return true;
    }

    // The search begins at "start", which then is the run before that of the register: no change moves its beginning.
    private SketchChange RaiseSparse(int register, int value, long maxSparseBytes, ref (int At, int First) start)
    {
        if (value > MaxSparseValue) return RaiseDense(register, value);
        int before = -1, firstBefore = 0;
        var run = new SparseRuns(Sketch[HyperLogLog.HeaderBytes..]);
        run.JumpTo(start.At, start.First);
        while (true)
        {
            if (!run.MoveNext()) return SketchChange.Damaged;
            if (register >= run.First + run.Length) (before, firstBefore) = (run.At, run.First);
            else if (before < 0 && run.At > 0) run.JumpTo(0, 0);
            else break;
        }

        start = (Math.Max(0, before), firstBefore);
        if (run.Value >= value) return SketchChange.None;
        Span<byte> parts = stackalloc byte[5];
        int length = WriteRun(parts, register - run.First, run.Value);
        length += WriteRun(parts[length..], 1, value);
        length += WriteRun(parts[length..], run.First + run.Length - 1 - register, run.Value);
        int added = length - run.Bytes;
        if (added > 0 && Length + added > maxSparseBytes) return RaiseDense(register, value);
        Put(HyperLogLog.HeaderBytes + run.At, run.Bytes, parts[..length]);
        JoinRuns(HyperLogLog.HeaderBytes + Math.Max(0, before));
        HyperLogLog.ForgetCount(Sketch);
        return SketchChange.Raised;
    }

    private SketchChange RaiseDense(int register, int value)
    {
        if (!TryMakeDense()) return SketchChange.Damaged;
        if (HyperLogLog.RegisterAt(Sketch, register) >= value) return SketchChange.None;
        HyperLogLog.SetRegister(Sketch, register, value);
        return SketchChange.Raised;
    }

    /// <summary>
    /// Merges neighbouring runs of the same value if one run can hold them, looking at a few from <paramref name="at"/> on.
    /// </summary>
    private void JoinRuns(int at)
    {
        for (int looks = RunsToJoin; at < Length && looks > 0; looks--)
        {
            byte head = _bytes[at];
            if ((head & 0x80) == 0)
            {
                at += (head & 0x40) != 0 ? 2 : 1;
                continue;
            }

            if (at + 1 < Length && (_bytes[at + 1] & 0x80) != 0 && (head >> 2 & 0x1F) == (_bytes[at + 1] >> 2 & 0x1F))
            {
                int joined = (head & 3) + (_bytes[at + 1] & 3) + 2;
                if (joined <= MaxValueRun)
                {
                    Put(at, 2, [(byte)(head & ~3 | (joined - 1))]);
                    continue;
                }
            }

            at++;
        }
    }

    private void Put(int at, int removed, ReadOnlySpan<byte> bytes)
    {
        int length = Length - removed + bytes.Length;
        if (_bytes.Length < length) Array.Resize(ref _bytes, length * 2);
        _bytes.AsSpan(at + removed, Length - at - removed).CopyTo(_bytes.AsSpan(at + bytes.Length));
        bytes.CopyTo(_bytes.AsSpan(at));
        Length = length;
    }

    private static int WriteRun(Span<byte> to, int registers, int value)
    {
        if (registers == 0) return 0;
        if (value == 0) return WriteZeros(to, registers);
        to[0] = (byte)(0x80 | (value - 1) << 2 | (registers - 1));
        return 1;
    }

    private static int WriteZeros(Span<byte> to, int registers)
    {
        if (registers <= MaxShortZeros)
        {
            to[0] = (byte)(registers - 1);
            return 1;
        }

        to[0] = (byte)(0x40 | (registers - 1) >> 8);
        to[1] = (byte)(registers - 1);
        return 2;
    }
}
