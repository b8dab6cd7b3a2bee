// A compressed chunk of RedisTimeSeries, as files have it: ten numbers, then a string of bits, lowest first. The encoding is a variant of
// Pelkonen et al., "Gorilla: A Fast, Scalable, In-Memory Time Series Database". Each sample after the first has
//
//   the change of the step between timestamps    n ones, a zero unless n is 6, and a signed number of 0, 5, 8, 11, 15, 32 or 64 bits
//   the XOR with the value before                0                                          equal
//                                                1 0 bits                                   within the window of the last one
//                                                1 1 leading zeros:5 (width - 1):6 bits     a new window
//
//   numbers   bytes, samples, bits, first value, first timestamp, and the state of the encoder, with which Redis goes on appending:
//             last timestamp, last step, last value, leading and trailing zeros of the window
using System;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace Hexad.Structures;

/// <summary>Writes such chunks, and reads the samples of one.</summary>
internal ref struct GorillaChunk(ReadOnlySpan<byte> bytes, Sample first)
{
    public const int Numbers = 10;

    private const int LongestPrefix = 6, LeadingBits = 5, WidthBits = 6, NoWindow = 32;

    private BitReader _from = new(bytes);
    private long _time = first.Time, _step;
    private ulong _value = BitConverter.DoubleToUInt64Bits(first.Value);
    private int _width, _trailing;

    public readonly int BitsRead => _from.Position;

    private static ReadOnlySpan<byte> ChangeWidths => [0, 5, 8, 11, 15, 32, 64];

    /// <summary>Adds the items of a chunk of up to 512 samples.</summary>
    [SkipLocalsInit]
    public static void Write(ModuleWriter to, ReadOnlySpan<Sample> samples)
    {
        Span<byte> room = stackalloc byte[SampleCodec.MaxBytes];
        var bits = new BitWriter(room);
        Sample start = samples.IsEmpty ? default : samples[0], last = start;
        long step = 0;
        int leading = NoWindow, trailing = NoWindow;
        for (int i = 1; i < samples.Length; last = samples[i++])
        {
            WriteChange(ref bits, samples[i].Time - last.Time - step);
            step = samples[i].Time - last.Time;
            WriteXor(ref bits, (ulong)(BitsOf(samples[i]) ^ BitsOf(last)), ref leading, ref trailing);
        }

        bits.Finish();
        int size = (bits.Position / 64 + 1) * sizeof(long);
        ReadOnlySpan<long> numbers =
            [size, samples.Length, bits.Position, BitsOf(start), start.Time, last.Time, step, BitsOf(last), leading, trailing];
        foreach (long number in numbers) to.Unsigned((ulong)number);
        to.String(room[..size]);
    }

    /// <summary>The sample after the last one. Damaged bits give any sample; the caller checks its timestamp.</summary>
    public Sample Next()
    {
        int ones = Math.Min(LongestPrefix, BitOperations.TrailingZeroCount(~_from.Peek()));
        _from.Position += Math.Min(ones + 1, LongestPrefix);
        if (ones > 0) _step += Signed((long)_from.Read(ChangeWidths[ones]), ChangeWidths[ones]);
        _time += _step;
        if (_from.Read(1) == 1)
        {
            if (_from.Read(1) == 1)
            {
                int leading = (int)_from.Read(LeadingBits);
                _width = (int)_from.Read(WidthBits) + 1;
                _trailing = 64 - leading - _width;
            }

            _value ^= _from.Read(_width) << _trailing;
        }

        return new Sample(_time, BitConverter.UInt64BitsToDouble(_value));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void WriteChange(ref BitWriter to, long change)
    {
        int ones = change == 0 ? 0 : 1;
        while (ones > 0 && Signed(change, ChangeWidths[ones]) != change) ones++;
        to.Write((1UL << ones) - 1, Math.Min(ones + 1, LongestPrefix));
        if (ones > 0) to.Write((ulong)change & ulong.MaxValue >> (64 - ChangeWidths[ones]), ChangeWidths[ones]);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void WriteXor(ref BitWriter to, ulong xor, ref int leading, ref int trailing)
    {
        if (xor == 0)
        {
            to.Write(0, 1);
            return;
        }

        int above = Math.Min(31, BitOperations.LeadingZeroCount(xor)), below = BitOperations.TrailingZeroCount(xor);
        bool keepsWindow = above >= leading && below >= trailing && above - leading + below - trailing < LeadingBits + WidthBits;
        if (!keepsWindow) (leading, trailing) = (above, below);
        int width = 64 - leading - trailing;
        if (keepsWindow) to.Write(0b01, 2);
        else to.Write((uint)(0b11 | leading << 2 | (width - 1) << (2 + LeadingBits)), 2 + LeadingBits + WidthBits);
        to.Write(xor >> trailing, width);
    }

    private static long Signed(long number, int width) => number << (64 - width) >> (64 - width);

    private static long BitsOf(Sample sample) => BitConverter.DoubleToInt64Bits(sample.Value);
}
