using System;
using System.Buffers.Text;
using System.Globalization;
using Hexad.Core;

namespace Hexad.Lua;

/// <summary>
/// The conversions <c>%e</c>, <c>%f</c> and <c>%g</c> of C, which round exact ties to the even digit. The runtime rounds them up; so a few
/// more digits are asked for and rounded here. If they look like a tie, so many more that there is no doubt.
/// </summary>
internal static class FloatFormat
{
    /// <summary>Room for any result: 309 digits before the point, 99 after it.</summary>
    public const int MaxBytes = 512;
    private const int FewMore = 3, ManyMore = 40, MaxExact = 17;

    /// <summary><c>%g</c>: up to so many significant digits, in the shorter of both forms.</summary>
    public static int General(double number, int digits, bool keepZeros, Span<byte> to)
    {
        if (!double.IsFinite(number)) return Special(number, to);
        digits = Math.Max(digits, 1);
        Span<byte> text = stackalloc byte[MaxBytes];
        int exponent = Significant(Math.Abs(number), digits, text);
        int count = digits;
        if (!keepZeros)
            while (count > 1 && text[count - 1] == '0') count--;
        int at = 0;
        if (double.IsNegative(number)) to[at++] = (byte)'-';
        if (exponent < -4 || exponent >= digits) return at + Scientific(text[..count], exponent, keepZeros, to[at..]);
        if (exponent < 0)
        {
            "0."u8.CopyTo(to[at..]);
            at += 2;
            to.Slice(at, -exponent - 1).Fill((byte)'0');
            at += -exponent - 1;
            text[..count].CopyTo(to[at..]);
            return at + count;
        }

        int whole = Math.Min(exponent + 1, count);
        text[..whole].CopyTo(to[at..]);
        at += whole;
        for (; whole <= exponent; whole++) to[at++] = (byte)'0';
        if (count <= whole && !keepZeros) return at;
        to[at++] = (byte)'.';
        if (count <= whole) return at;
        text[whole..count].CopyTo(to[at..]);
        return at + count - whole;
    }

    /// <summary><c>%e</c>.</summary>
    public static int Exponential(double number, int precision, bool keepPoint, Span<byte> to)
    {
        if (!double.IsFinite(number)) return Special(number, to);
        Span<byte> text = stackalloc byte[MaxBytes];
        int exponent = Significant(Math.Abs(number), precision + 1, text);
        int at = 0;
        if (double.IsNegative(number)) to[at++] = (byte)'-';
        return at + Scientific(text[..(precision + 1)], exponent, keepPoint, to[at..]);
    }

    /// <summary><c>%f</c>.</summary>
    public static int Fixed(double number, int precision, bool keepPoint, Span<byte> to)
    {
        if (!double.IsFinite(number)) return Special(number, to);
        Span<byte> text = stackalloc byte[MaxBytes];
        text[0] = (byte)'0';
        int length = 0;
        scoped ReadOnlySpan<byte> rest = [];
        foreach (int more in (ReadOnlySpan<int>)[FewMore, ManyMore])
        {
            Format(Math.Abs(number), 'F', precision + more, text[1..], out length);
            length = length + 1 - more;
            rest = text.Slice(length, more);
            if (!rest.SequenceEqual("500"u8)) break;
        }

        int end = precision == 0 ? length - 1 : length;
        RoundAt(text, end, rest);
        ReadOnlySpan<byte> result = text[0] == '0' ? text[1..end] : text[..end];
        int at = 0;
        if (double.IsNegative(number)) to[at++] = (byte)'-';
        result.CopyTo(to[at..]);
        at += result.Length;
        if (precision == 0 && keepPoint) to[at++] = (byte)'.';
        return at;
    }

    // So many digits of a number that is not negative, without a point. Returns the exponent of the first.
    private static int Significant(double number, int digits, Span<byte> text)
    {
        if (number == 0)
        {
            text[..digits].Fill((byte)'0');
            return 0;
        }

        if (digits <= MaxExact && ExactDecimal.TrySignificant(number, digits, out ulong exact, out int scale))
        {
            Utf8Formatter.TryFormat(exact, text, out int count);
            text[count..digits].Fill((byte)'0');
            return scale + count - 1;
        }

        foreach (int more in (ReadOnlySpan<int>)[FewMore, ManyMore])
        {
            Format(number, 'E', digits + more - 1, text[1..], out _);
            // "d.ddd…E+xxx": the first digit moves over the point, and a 0 in front catches a carry.
            text[2] = text[1];
            text[1] = (byte)'0';
            Span<byte> rest = text.Slice(digits + 2, more);
            if (more == FewMore && rest.SequenceEqual("500"u8)) continue;
            bool hasExponent = Utf8Parser.TryParse(text[(digits + more + 3)..], out int exponent, out _);
            Invariant.That(hasExponent);
            RoundAt(text[1..], digits + 1, rest);
            int start = text[1] == '0' ? 2 : 1;
            text.Slice(start, digits).CopyTo(text);
            return start == 2 ? exponent : exponent + 1;
        }

        throw new InvalidOperationException();
    }

    // Rounds digits, which may have a point among them, by what follows them: to the nearest, from the middle to the even digit.
    private static void RoundAt(Span<byte> digits, int end, ReadOnlySpan<byte> rest)
    {
        int last = digits[end - 1] == '.' ? end - 2 : end - 1;
        bool isTie = rest[0] == '5' && !rest[1..].ContainsAnyExcept((byte)'0');
        if (rest[0] < '5' || (isTie && (digits[last] & 1) == 0)) return;
        for (int i = last; ; i--)
        {
            if (digits[i] == '.') continue;
            if (digits[i] != '9')
            {
                digits[i]++;
                return;
            }

            digits[i] = (byte)'0';
        }
    }

    private static int Scientific(ReadOnlySpan<byte> digits, int exponent, bool keepPoint, Span<byte> to)
    {
        int at = 0;
        to[at++] = digits[0];
        if (digits.Length > 1 || keepPoint) to[at++] = (byte)'.';
        digits[1..].CopyTo(to[at..]);
        at += digits.Length - 1;
        to[at++] = (byte)'e';
        to[at++] = (byte)(exponent < 0 ? '-' : '+');
        exponent = Math.Abs(exponent);
        if (exponent < 10) to[at++] = (byte)'0';
        Utf8Formatter.TryFormat(exponent, to[at..], out int length);
        return at + length;
    }

    private static int Special(double number, Span<byte> to)
    {
        ReadOnlySpan<byte> text = double.IsNaN(number) ? (double.IsNegative(number) ? "-nan"u8 : "nan"u8) : number > 0 ? "inf"u8 : "-inf"u8;
        text.CopyTo(to);
        return text.Length;
    }

    private static void Format(double number, char form, int precision, Span<byte> to, out int length)
    {
        Span<char> format = stackalloc char[8];
        format[0] = form;
        precision.TryFormat(format[1..], out int digits);
        number.TryFormat(to, out length, format[..(digits + 1)], CultureInfo.InvariantCulture);
    }
}
