using System;
using System.Numerics;

namespace Hexad.Core;

/// <summary>
/// Converts between doubles and decimal digits in integer arithmetic, for the magnitudes that applications use. A double is m · 2^e with m
/// below 2^53, and 10^p is 5^p · 2^p. Up to p = 26, m · 5^p fits 128 bits, so nothing is approximated. Each method returns false beyond
/// that, and the caller takes the general way.
/// </summary>
public static class ExactDecimal
{
    private const int MaxPlaces = 26;
    private const int FractionBits = 52, ExponentBias = 1075;
    private const ulong HiddenBit = 1UL << FractionBits;

    private static readonly ulong[] PowersOfFive =
    [
        1, 5, 25, 125, 625, 3_125, 15_625, 78_125, 390_625, 1_953_125, 9_765_625, 48_828_125, 244_140_625, 1_220_703_125,
        6_103_515_625, 30_517_578_125, 152_587_890_625, 762_939_453_125, 3_814_697_265_625, 19_073_486_328_125,
        95_367_431_640_625, 476_837_158_203_125, 2_384_185_791_015_625, 11_920_928_955_078_125,
        59_604_644_775_390_625, 298_023_223_876_953_125, 1_490_116_119_384_765_625,
    ];

    private static readonly ulong[] Reciprocals =
        Array.ConvertAll(PowersOfFive, static five => (ulong)((UInt128.One << (62 + BitOperations.Log2(five))) / five));

    /// <summary>
    /// The fewest digits that read back as this magnitude, which is then <c>digits · 10^scale</c>; of several, the nearest. They do not
    /// end with 0. For magnitudes from about 10^-10 up to 2^52.
    /// </summary>
    // The places are chosen so that the numbers that round to the double span 1 to 10 units of the last one (Raffaello Giulietti, "The
    // Schubfach way to render doubles"). So at most one of them ends with 0, and that is the shortest. The ends of the span have more
    // places, so it does not matter whether they belong to it.
    public static bool TryShortest(double value, out ulong digits, out int scale)
    {
        const int Log10Of2 = 1_262_611, Log10OfFourThirds = 524_031, LogBits = 22;
        (ulong mantissa, int exponent) = Split(value);
        bool isCloserBelow = mantissa == HiddenBit;
        (digits, scale) = (0, ((exponent * Log10Of2) - (isCloserBelow ? Log10OfFourThirds : 0)) >> LogBits);
        if (exponent >= 0 || scale < -MaxPlaces) return false;
        ulong five = PowersOfFive[-scale];
        int shift = scale - exponent + 2;
        UInt128 exact = Math.BigMul(mantissa * 4, five);
        ulong below = (ulong)((exact - (isCloserBelow ? five : 2 * five)) >> shift), highest = (ulong)((exact + (2 * five)) >> shift);
        digits = highest / 10 * 10;
        if (digits <= below) digits = Math.Max(RoundedToEven(exact, shift, out _), below + 1);
        else DropZeros(ref digits, ref scale);
        return true;
    }

    /// <summary>The magnitude rounded to 17 digits, as <c>digits · 10^scale</c>, without zeros at the end.</summary>
    public static bool TrySeventeen(double value, out ulong digits, out int scale) => TrySignificant(value, 17, out digits, out scale);

    /// <summary>The same for 1 to 17 digits. False also for a tie.</summary>
    public static bool TrySignificant(double value, int count, out ulong digits, out int scale)
    {
        const int Log10Of2 = 1_262_611, LogBits = 22;
        ulong limit = PowersOfFive[count] << count;
        (ulong mantissa, int exponent) = Split(value);
        (digits, scale) = (limit + 1, (((exponent + FractionBits) * Log10Of2) >> LogBits) - count);
        bool isTie = false;

        // The estimate of the first digit's place may be one too low.
        while (digits > limit)
        {
            if (++scale < -MaxPlaces || scale > 0 || scale <= exponent) return false;
            digits = RoundedToEven(Math.BigMul(mantissa, PowersOfFive[-scale]), scale - exponent, out isTie);
        }

        DropZeros(ref digits, ref scale);
        return !isTie;
    }

    /// <summary>The integer that is nearest to <c>value · 10^places</c>, unless two are. For 0 to 10^9, and up to 9 places.</summary>
    public static bool TryRounded(double value, int places, out ulong scaled)
    {
        scaled = 0;
        if (double.IsNegative(value) || !(value < 1e9)) return false;
        if (value < 1e-12) return true;
        (ulong mantissa, int exponent) = Split(value);
        scaled = RoundedToEven(Math.BigMul(mantissa, PowersOfFive[places]), -places - exponent, out bool isTie);
        return !isTie;
    }

    /// <summary>The double that is nearest to <c>digits / 10^places</c>.</summary>
    public static bool TryQuotient(ulong digits, int places, out double value)
    {
        const int MaxExactPlaces = 22;
        value = 0;
        if (places > MaxPlaces) return false;
        ulong five = PowersOfFive[places];
        if (digits == 0 || (digits <= 2 * HiddenBit && places <= MaxExactPlaces))
        {
            // Both are doubles exactly, and a division rounds once.
            value = (double)(long)digits / (long)five * PowerOfTwo(-places);
            return true;
        }

        // The product with the reciprocal is up to 2 below the quotient, which has 61 or 62 bits. That rarely matters for the first 53.
        int zeros = BitOperations.LeadingZeroCount(digits);
        long estimate = (long)Math.BigMul(digits << zeros, Reciprocals[places], out _);
        if ((double)estimate == (double)(estimate + 2))
        {
            value = estimate * PowerOfTwo(2 - BitOperations.Log2(five) - zeros - places);
            return true;
        }

        // A quotient of 62 or 63 bits, whose last bit notes a remainder, rounds as the exact one does.
        int shift = BitOperations.LeadingZeroCount(digits) + 62 - BitOperations.LeadingZeroCount(five);
        (UInt128 quotient, UInt128 remainder) = UInt128.DivRem((UInt128)digits << (shift + 1), five * 2);
        value = ((long)quotient | (remainder == 0 ? 0L : 1L)) * PowerOfTwo(-shift - places);
        return true;
    }

    private static (ulong Mantissa, int Exponent) Split(double value)
    {
        ulong bits = BitConverter.DoubleToUInt64Bits(value);
        return ((bits & (HiddenBit - 1)) | HiddenBit, ((int)(bits >> FractionBits) & 0x7FF) - ExponentBias);
    }

    private static double PowerOfTwo(int exponent) => BitConverter.Int64BitsToDouble((long)(exponent + 1023) << FractionBits);

    private static ulong RoundedToEven(UInt128 exact, int shift, out bool isTie)
    {
        UInt128 half = UInt128.One << 127, rest = exact << (128 - shift);
        ulong whole = (ulong)(exact >> shift);
        isTie = rest == half;
        return whole + (isTie ? whole & 1 : (ulong)(rest >> 127));
    }

    private static void DropZeros(ref ulong digits, ref int scale)
    {
        for (; digits % 10_000 == 0; scale += 4) digits /= 10_000;
        for (; digits % 10 == 0; scale++) digits /= 10;
    }
}
