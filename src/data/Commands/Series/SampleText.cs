using System;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>Parses the timestamps and values of samples, with short ways for the usual ones.</summary>
internal static class SampleText
{
    private const ulong Zeros = 0x3030_3030_3030_3030;

    private static ReadOnlySpan<double> PowersOfTen => [1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13];

    /// <summary>Parses a number of 9 to 16 digits, eight at a time. False for any other text.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryUsualTime(ReadOnlySpan<byte> text, out long time)
    {
        // Added to a byte above 9, it sets the highest bit.
        const ulong Excess = 0x7676_7676_7676_7676, HighBits = 0x8080_8080_8080_8080;
        time = 0;
        if (text.Length is < 9 or > 16 || text[0] == '0') return false;
        ulong high = (BinaryPrimitives.ReadUInt64LittleEndian(text) ^ Zeros) << 8 * (16 - text.Length);
        ulong low = BinaryPrimitives.ReadUInt64LittleEndian(text[^8..]) ^ Zeros;
        time = NumberOf(high) * 100_000_000 + NumberOf(low);
        return ((high | low | high + Excess | low + Excess) & HighBits) == 0;
    }

    /// <summary>Parses a finite number in the notation of JSON, or NaN. Redis reads no other.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryValue(ReadOnlySpan<byte> text, out double value) => TryShortDecimal(text, out value) || TryAny(text, out value);

    // Eight digits, the first in the lowest byte: joins pairs, then fours, then all.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static long NumberOf(ulong digits)
    {
        digits = digits * 10 + (digits >> 8) & 0x00FF_00FF_00FF_00FF;
        digits = digits * 100 + (digits >> 16) & 0x0000_FFFF_0000_FFFF;
        return (uint)(digits * 10_000 + (digits >> 32));
    }

    // Up to 15 digits and the power of ten are exact, so the division rounds once.
    private static bool TryShortDecimal(ReadOnlySpan<byte> text, out double value)
    {
        value = 0;
        bool isNegative = text is [(byte)'-', ..];
        if (isNegative) text = text[1..];
        if (text.Length is 0 or > 15 || text is [(byte)'0', not (byte)'.', ..]) return false;
        long number = 0;
        int places = 0;
        for (int i = 0; i < text.Length; i++)
        {
            uint digit = (uint)(text[i] - '0');
            if (digit <= 9) number = number * 10 + digit;
            else if (text[i] == '.' && places == 0 && i > 0 && i < text.Length - 1) places = text.Length - 1 - i;
            else return false;
        }

        value = number / (isNegative ? -PowersOfTen[places] : PowersOfTen[places]);
        return true;
    }

    private static bool TryAny(ReadOnlySpan<byte> text, out double value)
    {
        value = Sample.NaN;
        ReadOnlySpan<byte> digits = text is [(byte)'-', ..] ? text[1..] : text;
        int whole = 0;
        while (whole < digits.Length && char.IsAsciiDigit((char)digits[whole])) whole++;
        if (whole == 0) return Ascii.EqualsIgnoreCase(text is [(byte)'+', ..] ? text[1..] : digits, "nan"u8);
        if (whole > 1 && digits[0] == '0') return false;
        if (digits[whole..] is not ([] or [(byte)'.', >= (byte)'0' and <= (byte)'9', ..] or [(byte)'e' or (byte)'E', ..])) return false;
        return FloatText.TryPlain(text, out value)
            || (!text.Contains((byte)0) && FloatText.TryParseBound(text, out value) && double.IsFinite(value));
    }
}
