using System;
using System.Buffers.Text;
using System.Globalization;

namespace Hexad.Core;

/// <summary>
/// Parses integers and formats doubles, with the same results as Redis. Integers must not have a plus sign, leading zeros or spaces, and
/// must fit 64 bits. Doubles have the fewest digits that read back the same.
/// </summary>
public static class NumberText
{
    /// <summary>Parses a 64-bit integer.</summary>
    public static bool TryInt64(ReadOnlySpan<byte> text, out long value)
    {
        value = 0;
        if (text.Length is 0 or > 20) return false;
        bool negative = text[0] == '-';
        ReadOnlySpan<byte> digits = negative ? text[1..] : text;
        if (digits.Length == 0) return false;
        if (digits[0] == '0') return text.Length == 1;
        if (digits.Length > 19) return false;
        ulong sum = 0;
        foreach (byte d in digits)
        {
            uint digit = (uint)(d - '0');
            if (digit > 9) return false;
            sum = sum * 10 + digit;
        }

        if (negative ? sum > 1UL << 63 : sum > long.MaxValue) return false;
        value = negative ? (long)(0 - sum) : (long)sum;
        return true;
    }

    /// <summary>
    /// Formats a double for replies and stored scores: <c>inf</c>, <c>-inf</c>, <c>nan</c>, integers up to 2^62, else the fewest digits
    /// that read back the same, in the notation of Redis 7.2: larger integers have at most seven trailing zeros, exponents no leading
    /// zeros. Returns the length, which is at most 32.
    /// </summary>
    public static int Double(double value, Span<byte> to)
    {
        if (double.IsNaN(value)) return Copy("nan"u8, to);
        if (double.IsPositiveInfinity(value)) return Copy("inf"u8, to);
        if (double.IsNegativeInfinity(value)) return Copy("-inf"u8, to);
        if (value == 0) return Copy(double.IsNegative(value) ? "-0"u8 : "0"u8, to);
        if (TryWhole(value, out long whole))
        {
            Utf8Formatter.TryFormat(whole, to, out int length);
            return length;
        }

        return Shortest(value, to);
    }

    /// <summary>Whether a double is an integer from -2^62 to 2^62.</summary>
    public static bool TryWhole(double value, out long whole)
    {
        const double Limit = long.MaxValue / 2;
        whole = 0;
        if (!(value >= -Limit && value <= Limit)) return false;
        whole = (long)value;
        return whole == value;
    }

    /// <summary>
    /// Formats a double like <c>%.17g</c> in C: 17 significant digits without trailing zeros. Returns the length, at most 32.
    /// </summary>
    public static int DoubleOf17Digits(double value, Span<byte> to)
    {
        if (!double.IsFinite(value) || value == 0) return Double(value, to);
        Span<byte> digits = stackalloc byte[32];
        int count = ExactDecimal.TrySeventeen(value, out ulong exact, out int scale)
            ? Digits(exact, digits)
            : Digits(value, "E16", digits, out scale);
        int exponent = scale + count - 1, at = 0;
        if (value < 0) to[at++] = (byte)'-';
        if (exponent is >= -4 and < 17) return at + Plain(digits[..count], scale, to[at..]);
        return at + Scientific(digits[..count], exponent, 2, to[at..]);
    }

    /// <summary>Formats a double with 1 to 9 decimal places. Returns the length; 0 if it does not fit.</summary>
    public static int Fixed(double value, int places, Span<char> to)
    {
        int length;
        if (!ExactDecimal.TryRounded(value, places, out ulong scaled) || to.Length < 22)
            return value.TryFormat(to, out length, ['F', (char)('0' + places)], CultureInfo.InvariantCulture) ? length : 0;
        scaled.TryFormat(to, out length, default, CultureInfo.InvariantCulture);
        int zeros = Math.Max(0, places + 1 - length);
        to[..length].CopyTo(to[zeros..]);
        to[..zeros].Fill('0');
        int point = length + zeros - places;
        to.Slice(point, places).CopyTo(to[(point + 1)..]);
        to[point] = '.';
        return point + 1 + places;
    }

    /// <summary>As <see cref="Double"/>, but a large round integer gets an exponent, too.</summary>
    public static int DoubleOfFewestDigits(double value, Span<byte> to) =>
        !double.IsFinite(value) || value == 0 ? Double(value, to) : Shortest(value, to);

    /// <summary>
    /// Formats a sample as RedisTimeSeries does in RESP2: the fewest digits, with an exponent below 1 and from 10^16 on (1E-1, 1.5E16).
    /// Returns the length, at most 32.
    /// </summary>
    public static int DoubleOfSample(double value, Span<byte> to)
    {
        if (!double.IsFinite(value)) return Copy(double.IsNaN(value) ? "NaN"u8 : value > 0 ? "Infinity"u8 : "-Infinity"u8, to);
        if (value == 0) return Double(value, to);
        Span<byte> digits = stackalloc byte[32];
        int count = ExactDecimal.TryShortest(value, out ulong exact, out int scale)
            ? Digits(exact, digits)
            : Digits(value, "R", digits, out scale);
        int exponent = scale + count - 1, at = 0;
        if (value < 0) to[at++] = (byte)'-';
        if (exponent is >= 0 and < 16) return at + Plain(digits[..count], scale, to[at..]);
        at += Plain(digits[..count], 1 - count, to[at..]);
        to[at++] = (byte)'E';
        Utf8Formatter.TryFormat(exponent, to[at..], out int written);
        return at + written;
    }

    private static int Shortest(double value, Span<byte> to)
    {
        Span<byte> digits = stackalloc byte[32];
        int count = ExactDecimal.TryShortest(value, out ulong exact, out int scale)
            ? Digits(exact, digits)
            : Digits(value, "R", digits, out scale);
        int at = 0;
        if (value < 0) to[at++] = (byte)'-';
        return at + Format(digits[..count], scale, value < 0, to[at..]);
    }

    private static int Digits(ulong number, Span<byte> digits)
    {
        Utf8Formatter.TryFormat(number, digits, out int count);
        return count;
    }

    /// <summary>The digits without leading and trailing zeros, and the power of ten with which they are multiplied.</summary>
    private static int Digits(double value, string format, Span<byte> digits, out int scale)
    {
        Span<byte> text = stackalloc byte[40];
        value.TryFormat(text, out int length, format, CultureInfo.InvariantCulture);
        text = text[..length];
        int count = 0, fraction = 0;
        bool afterPoint = false;
        scale = 0;
        for (int i = 0; i < text.Length; i++)
        {
            byte b = text[i];
            if (b == '.') afterPoint = true;
            else if (b == 'E')
            {
                scale = int.Parse(text[(i + 1)..], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture);
                break;
            }
            else if (b != '-')
            {
                if (afterPoint) fraction++;
                if (count > 0 || b != '0') digits[count++] = b;
            }
        }

        scale -= fraction;
        for (; count > 1 && digits[count - 1] == '0'; count--) scale++;
        return count;
    }

    // As Redis 7.2: the rules of fpconv determine whether there is an exponent.
    private static int Format(ReadOnlySpan<byte> digits, int scale, bool negative, Span<byte> to)
    {
        int count = digits.Length, exponent = scale + count - 1, size = Math.Abs(exponent);
        if (scale >= 0 ? size < count + 7 : scale > -7 || size < 4) return Plain(digits, scale, to);
        return Scientific(digits[..Math.Min(count, negative ? 17 : 18)], exponent, 1, to);
    }

    private static int Plain(ReadOnlySpan<byte> digits, int scale, Span<byte> to)
    {
        int count = digits.Length, before = count + scale;
        if (scale >= 0)
        {
            digits.CopyTo(to);
            to.Slice(count, scale).Fill((byte)'0');
            return before;
        }

        if (before <= 0)
        {
            Copy("0."u8, to);
            to.Slice(2, -before).Fill((byte)'0');
            return 2 - before + Copy(digits, to[(2 - before)..]);
        }

        Copy(digits[..before], to);
        to[before] = (byte)'.';
        return 1 + before + Copy(digits[before..], to[(before + 1)..]);
    }

    private static int Scientific(ReadOnlySpan<byte> digits, int exponent, int exponentDigits, Span<byte> to)
    {
        int at = 0;
        to[at++] = digits[0];
        if (digits.Length > 1)
        {
            to[at++] = (byte)'.';
            at += Copy(digits[1..], to[at..]);
        }

        to[at++] = (byte)'e';
        to[at++] = (byte)(exponent < 0 ? '-' : '+');
        int size = Math.Abs(exponent);
        if (size < 10 && exponentDigits > 1) to[at++] = (byte)'0';
        Utf8Formatter.TryFormat(size, to[at..], out int written);
        return at + written;
    }

    private static int Copy(ReadOnlySpan<byte> text, Span<byte> to)
    {
        text.CopyTo(to);
        return text.Length;
    }
}
