using System;
using System.Buffers.Text;
using System.Globalization;
using System.Text;
using Hexad.Core;

namespace Hexad.Lua;

/// <summary>Numbers as text: <c>%.14g</c>, and what <c>tonumber</c> and the lexer accept.</summary>
internal static class NumberFormat
{
    /// <summary>Room for any number that <see cref="Write"/> writes.</summary>
    public const int MaxBytes = 32;
    private const int Digits = 14;
    private const double MaxPlainWhole = 1e14;
    private const ulong PositiveNaN = 0x7FF8_0000_0000_0000;

    public static string ToText(double number)
    {
        Span<byte> text = stackalloc byte[MaxBytes];
        return Encoding.ASCII.GetString(text[..Write(number, text)]);
    }

    /// <summary>Writes a number with up to 14 significant digits. Returns the length.</summary>
    public static int Write(double number, Span<byte> to)
    {
        long whole = (long)number;
        if (whole == number && Math.Abs(number) < MaxPlainWhole && (whole != 0 || !double.IsNegative(number)))
        {
            Utf8Formatter.TryFormat(whole, to, out int length);
            return length;
        }

        Span<byte> text = stackalloc byte[MaxBytes];
        int written = FloatFormat.General(number, Digits, keepZeros: false, text);
        text[..written].CopyTo(to);
        return written;
    }

    /// <summary>Reads a number that takes up the whole text but for blanks around it: decimal, hexadecimal, inf and nan.</summary>
    // As C's strtod, which 5.1 trusts.
    public static bool TryParse(ReadOnlySpan<byte> text, out double number)
    {
        number = 0;
        while (!text.IsEmpty && IsBlank(text[0])) text = text[1..];
        while (!text.IsEmpty && IsBlank(text[^1])) text = text[..^1];
        if (text.IsEmpty) return false;
        if (text.Length <= 15 && !text.ContainsAnyExceptInRange((byte)'0', (byte)'9'))
        {
            long whole = 0;
            foreach (byte digit in text) whole = (whole * 10) + (digit - '0');
            number = whole;
            return true;
        }

        bool isNegative = text[0] == '-';
        if (text[0] is (byte)'-' or (byte)'+') text = text[1..];
        if (!TryMagnitude(text, out number)) return false;
        if (isNegative) number = -number;
        return true;
    }

    /// <summary>Reads a whole number in a base from 2 to 36, as <c>tonumber</c> does with a second argument.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, int radix, out double number)
    {
        number = 0;
        while (!text.IsEmpty && IsBlank(text[0])) text = text[1..];
        while (!text.IsEmpty && IsBlank(text[^1])) text = text[..^1];
        bool isNegative = !text.IsEmpty && text[0] == '-';
        if (!text.IsEmpty && text[0] is (byte)'-' or (byte)'+') text = text[1..];
        if (radix == 16 && text.Length > 2 && text[0] == '0' && (text[1] | 0x20) == 'x') text = text[2..];
        if (text.IsEmpty) return false;
        ulong sum = 0;
        bool overflows = false;
        foreach (byte c in text)
        {
            int digit = DigitOf(c);
            if (digit >= radix) return false;
            overflows |= sum > (ulong.MaxValue - (ulong)digit) / (ulong)radix;
            sum = (sum * (ulong)radix) + (ulong)digit;
        }

        // As C's strtoul: the largest value if it does not fit, and a minus wraps around.
        number = overflows ? ulong.MaxValue : isNegative ? 0 - sum : sum;
        return true;
    }

    public static bool IsBlank(byte c) => c is 32 or (>= 9 and <= 13);

    private static bool TryMagnitude(ReadOnlySpan<byte> text, out double number)
    {
        number = 0;
        if (text.IsEmpty) return false;
        if (text.Length > 1 && text[0] == '0' && (text[1] | 0x20) == 'x') return TryHexadecimal(text[2..], out number);
        if (text[0] is (>= (byte)'0' and <= (byte)'9') or (byte)'.')
            return FloatText.TryPlain(text, out number) || double.TryParse(
                text, NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent, CultureInfo.InvariantCulture, out number);
        // The runtime's own NaN has a sign, which would show.
        number = (text[0] | 0x20) == 'n' ? BitConverter.UInt64BitsToDouble(PositiveNaN) : double.PositiveInfinity;
        return Ascii.EqualsIgnoreCase(text, "inf"u8) || Ascii.EqualsIgnoreCase(text, "infinity"u8) || Ascii.EqualsIgnoreCase(text, "nan"u8);
    }

    private static bool TryHexadecimal(ReadOnlySpan<byte> text, out double number)
    {
        number = 0;
        int at = 0, digits = 0, exponent = 0;
        bool hasPoint = false;
        for (; at < text.Length; at++)
        {
            if (text[at] == '.' && !hasPoint)
            {
                hasPoint = true;
                continue;
            }

            int digit = DigitOf(text[at]);
            if (digit > 15) break;
            number = (number * 16) + digit;
            digits++;
            if (hasPoint) exponent -= 4;
        }

        if (digits == 0) return false;
        if (at < text.Length)
        {
            if ((text[at] | 0x20) != 'p' || !Utf8Parser.TryParse(text[(at + 1)..], out int power, out int read)) return false;
            if (at + 1 + read != text.Length) return false;
            exponent += Math.Clamp(power, -100_000, 100_000);
        }

        if (exponent != 0) number = Math.ScaleB(number, exponent);
        return true;
    }

    public static int DigitOf(byte c) => c switch
    {
        >= (byte)'0' and <= (byte)'9' => c - '0',
        >= (byte)'a' and <= (byte)'z' => c - 'a' + 10,
        >= (byte)'A' and <= (byte)'Z' => c - 'A' + 10,
        _ => 99,
    };
}
