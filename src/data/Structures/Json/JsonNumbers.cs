using System;
using System.Buffers.Text;
using System.Globalization;

namespace Hexad.Structures;

/// <summary>The precisions to which JSON.SET … FPHA rounds the numbers of arrays.</summary>
public enum JsonPrecision : byte
{
    /// <summary>Numbers stay as they are.</summary>
    None,
    Bf16,
    Fp16,
    Fp32,
    Fp64,
}

/// <summary>The text of doubles in JSON, and their rounding to shorter formats.</summary>
public static class JsonNumbers
{
    /// <summary>Room for any number.</summary>
    public const int MaxBytes = 32;

    /// <summary>
    /// Writes the fewest digits that read back as the same double. As in Redis, a whole number ends with ".0", and numbers below 1e-5 or
    /// from 1e16 on get an exponent without a plus sign. Returns the length.
    /// </summary>
    public static int Format(double value, Span<byte> to)
    {
        int at = 0;
        if (double.IsNegative(value)) to[at++] = (byte)'-';
        Span<byte> digits = stackalloc byte[MaxBytes];
        digits = digits[..DigitsOf(Math.Abs(value), digits, out int point)];
        if (point is <= -5 or > 16)
        {
            to[at++] = digits[0];
            if (digits.Length > 1) to[at++] = (byte)'.';
            digits[1..].CopyTo(to[at..]);
            at += digits.Length - 1;
            to[at++] = (byte)'e';
            Utf8Formatter.TryFormat(point - 1, to[at..], out int length);
            return at + length;
        }

        int end = Math.Max(digits.Length, point + 1);
        for (int i = Math.Min(0, point - 1); i < end; i++)
        {
            if (i == point) to[at++] = (byte)'.';
            to[at++] = (uint)i < (uint)digits.Length ? digits[i] : (byte)'0';
        }

        return at;
    }

    /// <summary>The nearest number of a precision; infinite if it is out of range.</summary>
    public static double Round(double value, JsonPrecision precision) => precision switch
    {
        JsonPrecision.Bf16 => ToBf16((float)value),
        JsonPrecision.Fp16 => (double)(Half)(float)value,
        JsonPrecision.Fp32 => (float)value,
        _ => value,
    };

    /// <summary>
    /// The double that stands for a finite number of a precision: the number itself if it has at most six digits or is whole, otherwise the
    /// shortest decimal number that rounds to it. The float 0.10000000149… becomes 0.1, and 200.25 stays what it is.
    /// </summary>
    public static double Shorten(double rounded, JsonPrecision precision)
    {
        const int MaxExactDigits = 6;
        Span<byte> text = stackalloc byte[MaxBytes];
        if (precision == JsonPrecision.Fp64 || DigitsOf(Math.Abs(rounded), text, out _) <= MaxExactDigits) return rounded;
        if (precision == JsonPrecision.Fp32)
        {
            ((float)rounded).TryFormat(text, out int length, "R", CultureInfo.InvariantCulture);
            return double.Parse(text[..length], CultureInfo.InvariantCulture);
        }

        for (char decimals = '0'; decimals < '5' && !double.IsInteger(rounded); decimals++)
        {
            rounded.TryFormat(text, out int length, ['E', decimals], CultureInfo.InvariantCulture);
            double shorter = double.Parse(text[..length], CultureInfo.InvariantCulture);
            if (Round(shorter, precision) == rounded) return shorter;
        }

        return rounded;
    }

    private static float ToBf16(float value)
    {
        uint bits = BitConverter.SingleToUInt32Bits(value);
        return BitConverter.UInt32BitsToSingle((bits + 0x7FFF + (bits >> 16 & 1)) & 0xFFFF0000);
    }

    // The significant digits of a number that is not negative, and how many digits are before the point: 0.05 has "5" and -1.
    private static int DigitsOf(double value, Span<byte> digits, out int point)
    {
        // Of all numbers with at most 15 digits, only one reads back as a given double.
        const double Scale = 1e6, MaxScaled = 1e15;
        double scaled = Math.Round(value * Scale);
        int count;
        if (scaled < MaxScaled && scaled / Scale == value)
        {
            Utf8Formatter.TryFormat((ulong)scaled, digits, out count);
            point = value == 0 ? 1 : count - 6;
        }
        else
        {
            count = ShortestDigitsOf(value, digits, out point);
        }

        while (count > 1 && digits[count - 1] == '0') count--;
        return count;
    }

    private static int ShortestDigitsOf(double value, Span<byte> digits, out int point)
    {
        Span<byte> text = stackalloc byte[MaxBytes];
        value.TryFormat(text, out int length, "R", CultureInfo.InvariantCulture);
        text = text[..length];
        int exponentAt = text.IndexOf((byte)'E'), count = 0;
        point = exponentAt < 0 ? 0 : int.Parse(text[(exponentAt + 1)..], CultureInfo.InvariantCulture);
        if (exponentAt >= 0) text = text[..exponentAt];
        int dotAt = text.IndexOf((byte)'.');
        point += dotAt < 0 ? text.Length : dotAt;
        foreach (byte digit in text)
        {
            if (count == 0 && digit == '0') point--;
            else if (digit != '.') digits[count++] = digit;
        }

        return count;
    }
}
