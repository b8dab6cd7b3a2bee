using System;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace Hexad.Structures;

/// <summary>
/// A vector in the form that a set stores and compares: scaled to length 1, then quantized. The object is a buffer that is used again.
///
/// As Redis: every float operation here has the same operands and order as there, so a VADD that either server propagates stores the same
/// bits in the other. Infinite components and NaN are accepted for the same reason.
/// </summary>
public sealed class EncodedVector
{
    private const float Int8Steps = 127;

    private byte[] _bytes = [];
    private int _length;

    /// <summary>The components, padded with zeros.</summary>
    public ReadOnlySpan<byte> Bytes => _bytes.AsSpan(0, _length);

    /// <summary>The length of the original vector; 1 if it was 0.</summary>
    public float Norm { get; private set; }

    /// <summary>For <see cref="Quantization.Int8"/>, the value that 127 stands for; otherwise 0.</summary>
    public float Range { get; private set; }

    /// <summary>How the vector is compared with elements.</summary>
    public VectorMeasure Measure { get; private set; }

    /// <summary>
    /// Makes the 8-bit code of a vector without scaling it to length 1. <see cref="Range"/> is then the value of one step, and
    /// <see cref="Norm"/> the square of the code's length. A vector that floats cannot compare gets zeros, and an infinite norm.
    /// </summary>
    public unsafe void Quantize(in VectorShape shape, ReadOnlySpan<double> components, VectorMeasure measure)
    {
        const double MaxComponent = 1e16, MinStep = 1e-18;
        Span<byte> to = Reset(shape);
        double largest = LargestMagnitudeOf(components);
        (Measure, Range, Norm) = (measure, 0, float.PositiveInfinity);
        if (largest is not <= MaxComponent) return;
        Range = (float)Math.Max(largest / Int8Steps, MinStep);
        ToSteps(components, 1.0 / Range, to);
        fixed (byte* code = to) Norm = VectorKernels.DotInt8(code, code, to.Length) * (Range * Range);
    }

    /// <summary>Encodes <paramref name="components"/>, and overwrites them in doing so.</summary>
    public void Encode(in VectorShape shape, Span<float> components)
    {
        Span<byte> to = Reset(shape);
        Norm = Normalize(components);
        Range = 0;
        if (shape.Quantization == Quantization.None) MemoryMarshal.AsBytes(components).CopyTo(to);
        else if (shape.Quantization == Quantization.Int8) Range = ToInt8(components, to);
        else ToBits(components, to);
    }

    /// <summary>Becomes equal to another vector.</summary>
    public void CopyFrom(EncodedVector other)
    {
        if (_bytes.Length < other._length) _bytes = new byte[other._length];
        other.Bytes.CopyTo(_bytes);
        (_length, Norm, Range, Measure) = (other._length, other.Norm, other.Range, other.Measure);
    }

    /// <summary>Takes a vector that is encoded already. Returns false if <see cref="Encode"/> cannot have produced these bytes.</summary>
    public bool TryTake(in VectorShape shape, ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length != shape.VectorBytes) return false;
        bytes.CopyTo(Reset(shape));
        int spareBits = -shape.Dimensions & 63;
        return shape.Quantization switch
        {
            Quantization.Int8 => !bytes.Contains(unchecked((byte)sbyte.MinValue)),
            Quantization.Binary => BitOperations.LeadingZeroCount(MemoryMarshal.Read<ulong>(bytes[^sizeof(ulong)..])) >= spareBits,
            _ => true,
        };
    }

    /// <summary>Sets the two factors of a vector from <see cref="TryTake"/>.</summary>
    public void SetFactors(float norm, float range) => (Norm, Range) = (norm, range);

    /// <summary>Restores the components of a stored vector, as far as the quantization allows.</summary>
    public static void Decode(in VectorShape shape, ReadOnlySpan<byte> bytes, float norm, float range, Span<float> to)
    {
        ReadOnlySpan<float> floats = MemoryMarshal.Cast<byte, float>(bytes);
        for (int i = 0; i < shape.Dimensions; i++)
        {
            to[i] = shape.Quantization switch
            {
                Quantization.None => floats[i] * norm,
                Quantization.Int8 => (sbyte)bytes[i] * range / Int8Steps * norm,
                _ => (bytes[i >> 3] >> (i & 7) & 1) == 0 ? -1 : 1,
            };
        }
    }

    private Span<byte> Reset(in VectorShape shape)
    {
        (_length, Measure) = (shape.PaddedBytes, VectorMeasure.Cosine);
        if (_bytes.Length < _length) _bytes = new byte[_length];
        Span<byte> to = _bytes.AsSpan(0, _length);
        to.Clear();
        return to;
    }

    // The bits of magnitudes sort as these do, with NaN last.
    private static double LargestMagnitudeOf(ReadOnlySpan<double> components)
    {
        ReadOnlySpan<long> bits = MemoryMarshal.Cast<double, long>(components);
        ReadOnlySpan<Vector<long>> blocks = MemoryMarshal.Cast<long, Vector<long>>(bits);
        Vector<long> most = default, magnitude = new(long.MaxValue);
        int at = 0;
        for (; at < blocks.Length - 1; at += 2) most = Vector.Max(most, Vector.Max(blocks[at] & magnitude, blocks[at + 1] & magnitude));
        long largest = 0;
        for (int i = 0; i < Vector<long>.Count; i++) largest = Math.Max(largest, most[i]);
        foreach (long rest in bits[(at * Vector<long>.Count)..]) largest = Math.Max(largest, rest & long.MaxValue);
        return BitConverter.Int64BitsToDouble(largest);
    }

    // Both loops round to the nearest step, and a tie to the even one.
    private static void ToSteps(ReadOnlySpan<double> components, double scale, Span<byte> to)
    {
        // Adding this rounds to a whole number, which is then in the lowest bits.
        const double Rounder = 3L << 51;
        var scales = Vector256.Create(scale);
        for (; Avx.IsSupported && components.Length >= 8; components = components[8..], to = to[8..])
        {
            Vector128<short> steps = Sse2.PackSignedSaturate(Avx.ConvertToVector128Int32(Vector256.Create(components) * scales),
                Avx.ConvertToVector128Int32(Vector256.Create(components[4..]) * scales));
            MemoryMarshal.Write(to, Sse2.PackSignedSaturate(steps, steps).AsInt64().ToScalar());
        }

        for (int i = 0; i < components.Length; i++) to[i] = (byte)BitConverter.DoubleToInt64Bits(components[i] * scale + Rounder);
    }

    private static float Normalize(Span<float> components)
    {
        float squares = 0;
        ReadOnlySpan<float> rest = components;
        for (; rest.Length >= 4; rest = rest[4..]) squares += rest[0] * rest[0] + rest[1] * rest[1] + rest[2] * rest[2] + rest[3] * rest[3];
        foreach (float component in rest) squares += component * component;
        if (squares == 0) return 1;
        float norm = MathF.Sqrt(squares);
        foreach (ref float component in components) component /= norm;
        return norm;
    }

    private static float ToInt8(ReadOnlySpan<float> components, Span<byte> to)
    {
        float range = 0;
        foreach (float component in components)
            if (MathF.Abs(component) > range) range = MathF.Abs(component);
        float scale = Int8Steps / range;
        for (int i = 0; i < components.Length; i++)
        {
            float steps = MathF.Round(components[i] * scale, MidpointRounding.AwayFromZero);
            if (float.IsFinite(steps)) to[i] = (byte)(int)steps;
        }

        return range;
    }

    private static void ToBits(ReadOnlySpan<float> components, Span<byte> to)
    {
        for (int i = 0; i < components.Length; i++) to[i >> 3] |= (byte)((components[i] > 0 ? 1 : 0) << (i & 7));
    }
}
