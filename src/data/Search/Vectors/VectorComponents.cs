using System;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;
using Hexad.Structures;

namespace Hexad.Search.Vectors;

/// <summary>
/// One vector of a document or a query, as doubles, which hold every element type exactly. Sums have eight fixed lanes, so all processors
/// compute the same distances. The object is a buffer that is used again.
/// </summary>
internal sealed class VectorComponents(VectorOptions options)
{
    private const int Lanes = 8;

    private readonly double[] _values = new double[(options.Dimensions + Lanes - 1) / Lanes * Lanes];

    // The same eight components, in either width.
    private readonly record struct Floats(Vector128<float> Low, Vector128<float> High);

    private readonly record struct Doubles(Vector256<double> Low, Vector256<double> High);

    public Span<double> Values => _values.AsSpan(0, options.Dimensions);

    /// <summary>The square of the length.</summary>
    public double Square => Sum(_values, _values, ofDifferences: false);

    /// <summary>Reads the bytes of a hash field or a parameter. Returns false if their length is wrong.</summary>
    public bool TryRead(ReadOnlySpan<byte> blob)
    {
        if (blob.Length != options.VectorBytes) return false;
        // The vector of a key is rarely in the cache.
        CacheLines.Prefetch(blob);
        switch (options.ElementType)
        {
            case VectorElementType.Float32:
                WidenFloats(MemoryMarshal.Cast<byte, float>(blob));
                break;
            case VectorElementType.Float64:
                blob.CopyTo(MemoryMarshal.AsBytes(Values));
                break;
            case VectorElementType.BFloat16:
                ReadOnlySpan<ushort> halves = MemoryMarshal.Cast<byte, ushort>(blob);
                for (int i = 0; i < halves.Length; i++) _values[i] = BitConverter.Int32BitsToSingle(halves[i] << 16);
                break;
            case VectorElementType.Float16:
                Widen(MemoryMarshal.Cast<byte, Half>(blob), 0);
                break;
            case VectorElementType.Int8:
                Widen(MemoryMarshal.Cast<byte, sbyte>(blob), 0);
                break;
            default:
                Widen(blob, 0);
                break;
        }

        return true;
    }

    /// <summary>Reads a JSON array, rounded to the element type. Returns false if it is no such vector.</summary>
    public bool TryRead(JsonValue array)
    {
        if (!array.IsArray || array.Count != options.Dimensions) return false;
        int at = 0;
        bool isFloat = options.ElementType == VectorElementType.Float32;
        foreach (JsonValue item in array.Items)
        {
            if (!item.IsNumber || double.IsNaN(_values[at++] = isFloat ? (float)item.Real : Rounded(item.Real))) return false;
        }

        return true;
    }

    /// <summary>The distance that replies show. One that is undefined is infinite, so that all can be ordered.</summary>
    /// <param name="other">The other vector.</param>
    /// <param name="otherSquare">Its <see cref="Square"/>.</param>
    public double DistanceTo(VectorComponents other, double otherSquare)
    {
        double sum = Sum(_values, other._values, ofDifferences: options.Metric == VectorMetric.L2);
        double distance = options.Metric switch
        {
            VectorMetric.L2 => sum,
            VectorMetric.InnerProduct => 1 - sum,
            _ => sum == 0 ? 1 : Math.Clamp(1 - sum / Math.Sqrt(Square * otherSquare), 0, 2),
        };
        return Finish(distance);
    }

    /// <summary>
    /// As <see cref="DistanceTo"/>, with the same sums, but straight from the bytes of another vector. Returns false unless they are whole
    /// lanes of FLOAT32, and the metric needs only one sum.
    /// </summary>
    public bool TryMeasure(ReadOnlySpan<byte> blob, out double distance)
    {
        distance = 0;
        if (options.ElementType != VectorElementType.Float32 || options.Metric == VectorMetric.Cosine) return false;
        if (blob.Length != options.VectorBytes || options.Dimensions % Lanes != 0) return false;
        CacheLines.Prefetch(blob);
        ReadOnlySpan<Floats> other = MemoryMarshal.Cast<byte, Floats>(blob);
        ReadOnlySpan<Doubles> own = MemoryMarshal.Cast<double, Doubles>(_values);
        distance = Finish(options.Metric == VectorMetric.L2 ? SumOfSquaredDifferences(other, own) : 1 - SumOfProducts(other, own));
        return true;
    }

    /// <summary>Rounds a distance to the precision that the field has.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public double AsShown(double distance) => options.ElementType == VectorElementType.Float64 ? distance : (float)distance;

    /// <summary>Makes the code of the vector. For the cosine, the vector is scaled to length 1 first, and stays so.</summary>
    public void Encode(in VectorShape shape, VectorMeasure measure, EncodedVector code)
    {
        double square = options.Metric == VectorMetric.Cosine ? Square : 1, scale = 1 / Math.Sqrt(square);
        if (square is not (0 or 1))
        {
            foreach (ref double value in Values) value *= scale;
        }

        code.Quantize(shape, Values, measure);
        // A vector without a direction is at a right angle to all.
        if (square == 0) code.SetFactors(norm: 1, code.Range);
    }

    // NaN if an integer type cannot hold it.
    private double Rounded(double value) => options.ElementType switch
    {
        VectorElementType.Float32 => (float)value,
        VectorElementType.Float64 => value,
        VectorElementType.BFloat16 => UpperHalfOf(BitConverter.SingleToInt32Bits((float)value)),
        VectorElementType.Float16 => (double)(Half)value,
        VectorElementType.Int8 => sbyte.CreateSaturating(value) == value ? value : double.NaN,
        _ => byte.CreateSaturating(value) == value ? value : double.NaN,
    };

    // Rounds to the nearest, and a tie to the even one.
    private static float UpperHalfOf(int bits) => BitConverter.Int32BitsToSingle((bits + 0x7FFF + (bits >> 16 & 1)) & ~0xFFFF);

    private void WidenFloats(ReadOnlySpan<float> from)
    {
        ReadOnlySpan<Floats> blocks = MemoryMarshal.Cast<float, Floats>(from);
        Span<Doubles> to = MemoryMarshal.Cast<double, Doubles>(_values.AsSpan())[..blocks.Length];
        for (int i = 0; i < blocks.Length; i++) to[i] = new(Wide(blocks[i].Low), Wide(blocks[i].High));
        Widen(from, blocks.Length * Lanes);
    }

    private void Widen<T>(ReadOnlySpan<T> from, int start)
        where T : INumberBase<T>
    {
        for (int i = start; i < from.Length; i++) _values[i] = double.CreateTruncating(from[i]);
    }

    private static double Sum(ReadOnlySpan<double> one, ReadOnlySpan<double> other, bool ofDifferences)
    {
        ReadOnlySpan<Vector256<double>> a = MemoryMarshal.Cast<double, Vector256<double>>(one);
        ReadOnlySpan<Vector256<double>> b = MemoryMarshal.Cast<double, Vector256<double>>(other);
        Vector256<double> low = default, high = default;
        for (int i = 1; i < a.Length; i += 2)
        {
            low += ofDifferences ? (a[i - 1] - b[i - 1]) * (a[i - 1] - b[i - 1]) : a[i - 1] * b[i - 1];
            high += ofDifferences ? (a[i] - b[i]) * (a[i] - b[i]) : a[i] * b[i];
        }

        return Total(low + high);
    }

    private static double SumOfSquaredDifferences(ReadOnlySpan<Floats> a, ReadOnlySpan<Doubles> b)
    {
        Vector256<double> low = default, high = default;
        b = b[..a.Length];
        for (int i = 0; i < a.Length; i++)
        {
            Vector256<double> x = Wide(a[i].Low) - b[i].Low, y = Wide(a[i].High) - b[i].High;
            low += x * x;
            high += y * y;
        }

        return Total(low + high);
    }

    private static double SumOfProducts(ReadOnlySpan<Floats> a, ReadOnlySpan<Doubles> b)
    {
        Vector256<double> low = default, high = default;
        b = b[..a.Length];
        for (int i = 0; i < a.Length; i++)
        {
            low += Wide(a[i].Low) * b[i].Low;
            high += Wide(a[i].High) * b[i].High;
        }

        return Total(low + high);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<double> Wide(Vector128<float> floats) => Avx.IsSupported
        ? Avx.ConvertToVector256Double(floats)
        : Vector256.Create(Vector128.WidenLower(floats), Vector128.WidenUpper(floats));

    private static double Total(Vector256<double> sum) => sum[0] + sum[1] + (sum[2] + sum[3]);

    private double Finish(double distance) => double.IsNaN(distance) ? double.PositiveInfinity : AsShown(distance);
}
