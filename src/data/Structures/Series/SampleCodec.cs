// The samples of a chunk as two packed columns. Values become integers first, and come back with the same bits:
//
//   decimals   value × 10^places, if dividing that gives the value again. The few others (NaN, -0, 0.1 + 0.2) follow as patches. The idea
//              is that of Afroozeh, Kuffo and Boncz, "ALP: Adaptive Lossless floating-Point Compression".
//   binary     the bits of the double, without the zeros that all values end with (those that were floats), and with the sign last
//
//   chunk = timestamps, 1, places, values, count of patches, (index, 64 bits) …
//         | timestamps, 0, zeros, whether there are signs, values
using System;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace Hexad.Structures;

internal static class SampleCodec
{
    /// <summary>The most samples of a chunk.</summary>
    public const int MaxSamples = 512;

    /// <summary>The room that <see cref="Encode"/> needs.</summary>
    public const int MaxBytes = MaxSamples * 20;

    private const int PlacesBits = 4, ZerosBits = 6, IndexBits = 9, FractionBits = 52, Probes = 12;

    private static ReadOnlySpan<double> PowersOfTen => [1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12];

    /// <summary>Encodes all but the first timestamp and the number of samples. Returns the size.</summary>
    [SkipLocalsInit]
    public static int Encode(ReadOnlySpan<Sample> samples, Span<byte> into)
    {
        Span<long> numbers = (stackalloc long[MaxSamples])[..samples.Length];
        var to = new BitWriter(into);
        for (int i = 0; i < samples.Length; i++) numbers[i] = samples[i].Time;
        PackedColumn.Write(ref to, numbers);
        if (PlacesOf(samples) is not { } places || !TryWriteDecimals(ref to, samples, numbers, places))
            WriteBinary(ref to, samples, numbers);
        return to.Finish();
    }

    /// <summary>Decodes as many samples as <paramref name="samples"/> has room for, which is the number that was encoded.</summary>
    [SkipLocalsInit]
    public static void Decode(ReadOnlySpan<byte> bytes, long firstTime, Span<Sample> samples)
    {
        Span<long> times = (stackalloc long[MaxSamples])[..samples.Length], numbers = (stackalloc long[MaxSamples])[..samples.Length];
        var from = new BitReader(bytes);
        times[0] = firstTime;
        PackedColumn.Read(ref from, times);
        if (from.Read(1) == 1)
        {
            double power = PowersOfTen[(int)from.Read(PlacesBits)];
            ReadValues(ref from, numbers);
            for (int i = 0; i < samples.Length; i++) samples[i] = new Sample(times[i], numbers[i] / power);
            for (ulong left = from.Read(IndexBits); left > 0; left--)
            {
                int index = (int)from.Read(IndexBits);
                samples[index] = new Sample(times[index], BitConverter.UInt64BitsToDouble(from.Read(64)));
            }

            return;
        }

        int zeros = (int)from.Read(ZerosBits), signs = (int)from.Read(1);
        ReadValues(ref from, numbers);
        for (int i = 0; i < samples.Length; i++)
            samples[i] = new Sample(times[i], BitConverter.Int64BitsToDouble(numbers[i] >>> signs << zeros | (numbers[i] & signs) << 63));
    }

    // The decimal places that some of the values need; null if most of those are no decimals.
    private static int? PlacesOf(ReadOnlySpan<Sample> samples)
    {
        int places = 0, misses = 0;
        for (int probe = 0; probe < Probes; probe++)
        {
            // Uneven distances, since values such as i / 10 have fewer places at even ones.
            double value = samples[(probe * samples.Length / Probes + probe * probe % 7) % samples.Length].Value;
            int needed = places;
            while (needed < PowersOfTen.Length && !TryScale(value, PowersOfTen[needed], out _)) needed++;
            if (needed < PowersOfTen.Length) places = needed;
            else if (++misses > Probes / 2) return null;
        }

        return places;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryScale(double value, double power, out long scaled)
    {
        // Processors differ in what they make of a number beyond the range of long.
        const double Limit = 1L << 62;
        double product = Math.Round(value * power);
        scaled = Math.Abs(product) < Limit ? double.ConvertToIntegerNative<long>(product) : 0;
        return BitConverter.DoubleToInt64Bits(scaled / power) == BitConverter.DoubleToInt64Bits(value);
    }

    [SkipLocalsInit]
    private static bool TryWriteDecimals(ref BitWriter to, scoped ReadOnlySpan<Sample> samples, scoped Span<long> numbers, int places)
    {
        Span<short> patches = stackalloc short[MaxSamples / 4];
        double power = PowersOfTen[places];
        int patchCount = 0;
        for (int i = 0; i < samples.Length; i++)
        {
            if (TryScale(samples[i].Value, power, out numbers[i])) continue;
            if (patchCount == samples.Length / 4) return false;
            patches[patchCount++] = (short)i;
            if (i > 0) numbers[i] = numbers[i - 1];
        }

        to.Write(1, 1);
        to.Write((ulong)places, PlacesBits);
        WriteValues(ref to, numbers);
        to.Write((ulong)patchCount, IndexBits);
        foreach (short index in patches[..patchCount])
        {
            to.Write((ulong)index, IndexBits);
            to.Write(BitConverter.DoubleToUInt64Bits(samples[index].Value), 64);
        }

        return true;
    }

    private static void WriteBinary(ref BitWriter to, scoped ReadOnlySpan<Sample> samples, scoped Span<long> numbers)
    {
        long all = 1L << FractionBits;
        for (int i = 0; i < samples.Length; i++) all |= numbers[i] = BitConverter.DoubleToInt64Bits(samples[i].Value);
        int zeros = BitOperations.TrailingZeroCount(all), signs = all < 0 ? 1 : 0;
        foreach (ref long number in numbers) number = (number & long.MaxValue) >> zeros << signs | number >>> 63;
        to.Write(0, 1);
        to.Write((ulong)zeros, ZerosBits);
        to.Write((ulong)signs, 1);
        WriteValues(ref to, numbers);
    }

    private static void WriteValues(ref BitWriter to, scoped ReadOnlySpan<long> numbers)
    {
        PackedColumn.WriteSigned(ref to, numbers[0]);
        PackedColumn.Write(ref to, numbers);
    }

    private static void ReadValues(ref BitReader from, scoped Span<long> numbers)
    {
        numbers[0] = PackedColumn.ReadSigned(ref from);
        PackedColumn.Read(ref from, numbers);
    }
}
