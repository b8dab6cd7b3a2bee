// A floating-point number in the extended precision of x87, with a significand of 64 bits. INCRBYFLOAT uses it, so that its results have
// the same digits as those of Redis, which uses long double.
//
//   value = mantissa · 2^exponent      |mantissa| < 2^64, rounded half to even
//
// Short decimals are parsed and formatted, and numbers of similar size added, in 128 bits. The rest uses BigInteger, which allocates.
using System;
using System.Globalization;
using System.Numerics;
using System.Text;

namespace Hexad.Core;

/// <summary>A number in 80-bit extended precision, or infinity.</summary>
public readonly struct ExtendedFloat
{
    /// <summary>The size of the buffer for <see cref="ToText"/>.</summary>
    public const int RoomBytes = 40;

    private const int Precision = 64;
    private const int MinExponent = -16445;
    private const int MaxBits = 16384;
    private const int MaxTextLength = 5 * 1024;
    private const int MaxDecimalExponent = 5200;
    private const int WrittenDecimals = 17;
    private const int SignificantDigits = 17;
    private const int RoomBits = 126;
    private readonly Int128 _mantissa;
    private readonly int _exponent;
    private readonly bool _infinite;

    private ExtendedFloat(Int128 mantissa, int exponent, bool infinite)
    {
        _mantissa = mantissa;
        _exponent = exponent;
        _infinite = infinite;
    }

    /// <summary>0.</summary>
    public static ExtendedFloat Zero => default;

    /// <summary>The greatest finite number.</summary>
    public static ExtendedFloat MaxValue => new(ulong.MaxValue, MaxBits - Precision, false);

    /// <summary>Whether it is not infinity.</summary>
    public bool IsFinite => !_infinite;

    /// <summary>-1, 0 or 1.</summary>
    public int Sign => Int128.Sign(_mantissa);

    public ExtendedFloat Negated => new(-_mantissa, _exponent, _infinite);

    /// <summary>An integer, exactly.</summary>
    public static ExtendedFloat OfInteger(long number) => new(number, 0, false);

    /// <summary>A finite double, exactly.</summary>
    public static ExtendedFloat Of(double number)
    {
        if (number == 0) return Zero;
        int exponent = Math.ILogB(number) - 52;
        return new ExtendedFloat((long)Math.ScaleB(number, -exponent), exponent, false);
    }

    /// <summary>
    /// Parses a text that strtold accepts as a whole: decimal or hexadecimal with an optional exponent, "inf", "infinity". False for other
    /// texts, for "nan", and for numbers that overflow or underflow.
    /// </summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out ExtendedFloat value)
    {
        value = default;
        if (text.Length is 0 or >= MaxTextLength) return false;
        bool negative = text[0] == '-';
        if (text[0] is (byte)'-' or (byte)'+') text = text[1..];
        if (Ascii.EqualsIgnoreCase(text, "inf"u8) || Ascii.EqualsIgnoreCase(text, "infinity"u8))
        {
            value = Infinity(negative ? -1 : 1);
            return true;
        }

        if (TryShortDecimal(text, negative, out value)) return true;
        if (text.IsEmpty || (text[0] != '.' && !char.IsAsciiDigit((char)text[0]))) return false;
        bool hexadecimal = text.Length > 2 && text[0] == '0' && (text[1] | 0x20) == 'x';
        if (!TryDigits(hexadecimal ? text[2..] : text, hexadecimal, out BigInteger digits, out int exponent)) return false;
        if (negative) digits = -digits;
        value = hexadecimal ? Round(digits, exponent, false) : FromDecimal(digits, exponent);
        return !value._infinite && (digits.IsZero || value._mantissa != 0);
    }

    /// <summary>The rounded sum; infinity if it overflows, or if one of the numbers is infinity.</summary>
    public ExtendedFloat Plus(ExtendedFloat other)
    {
        if (_infinite || other._infinite) return _infinite ? this : other;
        int exponent = Math.Min(_exponent, other._exponent), shift = _exponent - exponent, otherShift = other._exponent - exponent;
        return BitsOf(_mantissa) + shift <= RoomBits && BitsOf(other._mantissa) + otherShift <= RoomBits && Math.Abs(exponent) < MaxBits / 2
            ? RoundShort((_mantissa << shift) + (other._mantissa << otherShift), exponent, false)
            : Round(((BigInteger)_mantissa << shift) + ((BigInteger)other._mantissa << otherShift), exponent, false);
    }

    /// <summary>Whether it is less than another number.</summary>
    public bool IsBelow(ExtendedFloat other) =>
        _infinite && other._infinite ? Sign < other.Sign : Plus(other.Negated).Sign < 0;

    /// <summary>The integer part; false if the number is beyond the integers of 64 bits.</summary>
    public bool TryTruncate(out long value)
    {
        value = 0;
        if (IsBelow(new ExtendedFloat(long.MinValue, 0, false)) || new ExtendedFloat(long.MaxValue, 0, false).IsBelow(this)) return false;
        Int128 magnitude = _exponent >= 0 ? Int128.Abs(_mantissa) << _exponent : Int128.Abs(_mantissa) >> Math.Min(-_exponent, RoomBits);
        value = (long)(magnitude * Sign);
        return true;
    }

    /// <summary>Converts seconds to milliseconds, rounded up; false if the result does not fit 64 bits.</summary>
    public bool TryToMilliseconds(out long value)
    {
        value = 0;
        if (_infinite) return false;
        if (_exponent is > -RoomBits and <= 0)
        {
            ExtendedFloat rounded = RoundShort(_mantissa * 1000, _exponent, false);
            Int128 ms = rounded._exponent >= 0 ? rounded._mantissa << rounded._exponent : -(-rounded._mantissa >> -rounded._exponent);
            if (ms > long.MaxValue) return false;
            value = long.CreateSaturating(ms);
            return true;
        }

        ExtendedFloat product = Round((BigInteger)_mantissa * 1000, _exponent, false);
        if (product._infinite || product._exponent > 64) return false;
        BigInteger mantissa = product._mantissa;
        BigInteger whole = product._exponent >= 0 ? mantissa << product._exponent : -((-mantissa) >> -product._exponent);
        if (whole > long.MaxValue) return false;
        value = whole < long.MinValue ? long.MinValue : (long)whole;
        return true;
    }

    /// <summary>
    /// The number with 17 decimal places (<c>%.17Lf</c> in C), without trailing zeros, in ASCII: in <paramref name="room"/>, which has
    /// <see cref="RoomBytes"/>, unless it is very large or very small.
    /// </summary>
    public ReadOnlySpan<byte> ToText(Span<byte> room)
    {
        const ulong One = 100_000_000_000_000_000;
        Invariant.That(IsFinite);
        if (_exponent is > 0 or <= -RoomBits || BitsOf(_mantissa) > Precision) return ToLongText();
        int shift = -_exponent;
        var magnitude = (UInt128)Int128.Abs(_mantissa);
        ulong whole = (ulong)(magnitude >> shift);
        UInt128 scaled = (magnitude - ((UInt128)whole << shift)) * One, twiceRest = (scaled - (scaled >> shift << shift)) << 1;
        ulong decimals = (ulong)(scaled >> shift);
        if (twiceRest > UInt128.One << shift || (twiceRest == UInt128.One << shift && (decimals & 1) != 0)) decimals++;
        if (decimals == One) (whole, decimals) = (whole + 1, 0);
        int at = 0;
        if (Sign < 0 && (whole | decimals) != 0) room[at++] = (byte)'-';
        whole.TryFormat(room[at..], out int length, default, CultureInfo.InvariantCulture);
        at += length;
        if (decimals == 0) return room[..at];

        // The 1 keeps the zeros at the start, and the point replaces it.
        (One + decimals).TryFormat(room[at..], out length, default, CultureInfo.InvariantCulture);
        room[at] = (byte)'.';
        return room[..(at + length)].TrimEnd((byte)'0');
    }

    /// <summary>As <see cref="ToText"/>, for any finite number.</summary>
    public byte[] ToLongText()
    {
        BigInteger scaled = BigInteger.Abs(_mantissa) * BigInteger.Pow(10, WrittenDecimals);
        scaled = _exponent >= 0 ? scaled << _exponent : ShiftHalfEven(scaled, -_exponent, false);
        string digits = scaled.ToString(CultureInfo.InvariantCulture).PadLeft(WrittenDecimals + 1, '0');
        string whole = digits[..^WrittenDecimals];
        string decimals = digits[^WrittenDecimals..].TrimEnd('0');
        string text = decimals.Length > 0 ? whole + "." + decimals : whole;
        return Encoding.ASCII.GetBytes(Sign < 0 && !scaled.IsZero ? "-" + text : text);
    }

    /// <summary>The number with 17 significant digits (<c>%.17Lg</c> in C), in ASCII.</summary>
    public byte[] ToSignificantText()
    {
        if (_infinite || Sign == 0) return Encoding.ASCII.GetBytes(Sign == 0 ? "0" : Sign < 0 ? "-inf" : "inf");
        if (_exponent == 0 && Int128.Abs(_mantissa) < 100_000_000_000_000_000) return ToText(stackalloc byte[RoomBytes]).ToArray();

        // All digits of the exact value, which are rounded half to even.
        BigInteger exact = BigInteger.Abs(_mantissa) * BigInteger.Pow(_exponent >= 0 ? 2 : 5, Math.Abs(_exponent));
        int dropped = Math.Max(0, exact.ToString(CultureInfo.InvariantCulture).Length - SignificantDigits);
        BigInteger unit = BigInteger.Pow(10, dropped), kept = BigInteger.DivRem(exact, unit, out BigInteger rest);
        if (rest * 2 > unit || (rest * 2 == unit && !kept.IsEven)) kept++;
        string digits = kept.ToString(CultureInfo.InvariantCulture);
        int power = digits.Length - 1 + dropped + Math.Min(0, _exponent);
        bool isScientific = power is < -4 or >= SignificantDigits;
        if (!isScientific) digits = power < 0 ? new string('0', -power) + digits : digits.PadRight(power + 1, '0');
        string text = digits.Insert(isScientific ? 1 : Math.Max(0, power) + 1, ".").TrimEnd('0').TrimEnd('.');
        if (isScientific) text += power.ToString("'e'+00;'e'-00", CultureInfo.InvariantCulture);
        return Encoding.ASCII.GetBytes(Sign < 0 ? "-" + text : text);
    }

    private static ExtendedFloat Infinity(int sign) => new(sign, 0, true);

    private static int BitsOf(Int128 mantissa) => 128 - (int)Int128.LeadingZeroCount(Int128.Abs(mantissa));

    // Up to 19 digits with at most one point. The divisor 10^n is 5^n · 2^n.
    private static bool TryShortDecimal(ReadOnlySpan<byte> text, bool negative, out ExtendedFloat value)
    {
        const int MaxDigits = 19;
        value = default;
        int point = text.IndexOf((byte)'.'), decimals = point < 0 ? 0 : text.Length - point - 1;
        if (text.Length - (point < 0 ? 0 : 1) is < 1 or > MaxDigits) return false;
        ulong digits = 0, divisor = 1;
        for (int i = 0; i < text.Length; i++)
        {
            if (i == point) continue;
            if (!char.IsAsciiDigit((char)text[i])) return false;
            digits = digits * 10 + text[i] - '0';
            if (point >= 0 && i > point) divisor *= 5;
        }

        int shift = decimals == 0 ? 0 : RoomBits - BitsOf(digits);
        (Int128 quotient, Int128 remainder) = decimals == 0 ? (digits, 0) : Int128.DivRem((Int128)digits << shift, divisor);
        value = RoundShort(negative ? -quotient : quotient, -shift - decimals, remainder != 0);
        return true;
    }

    // As Round, for a result that can neither overflow nor underflow.
    private static ExtendedFloat RoundShort(Int128 mantissa, int exponent, bool inexact)
    {
        int drop = BitsOf(mantissa) - Precision;
        if (drop <= 0) return mantissa == 0 ? Zero : new ExtendedFloat(mantissa, exponent, false);
        Int128 kept = Int128.Abs(mantissa) >> drop, rest = Int128.Abs(mantissa) - (kept << drop), half = Int128.One << (drop - 1);
        if (rest > half || (rest == half && (inexact || Int128.IsOddInteger(kept)))) kept++;
        return new ExtendedFloat(mantissa < 0 ? -kept : kept, exponent + drop, false);
    }

    // digits := {d} ["." {d}] [("e" | "p") [sign] d {d}], at least one digit before the exponent
    private static bool TryDigits(ReadOnlySpan<byte> text, bool hexadecimal, out BigInteger digits, out int exponent)
    {
        var kept = new StringBuilder("0");
        digits = default;
        exponent = 0;
        bool afterPoint = false;
        int at = 0;
        for (; at < text.Length; at++)
        {
            if (text[at] == '.' && !afterPoint) afterPoint = true;
            else if (hexadecimal ? char.IsAsciiHexDigit((char)text[at]) : char.IsAsciiDigit((char)text[at]))
            {
                kept.Append((char)text[at]);
                if (afterPoint) exponent -= hexadecimal ? 4 : 1;
            }
            else break;
        }

        if (kept.Length == 1) return false;
        digits = BigInteger.Parse(kept.ToString(), hexadecimal ? NumberStyles.AllowHexSpecifier : NumberStyles.None,
            CultureInfo.InvariantCulture);
        if (at == text.Length) return true;
        if ((text[at] | 0x20) != (hexadecimal ? 'p' : 'e')) return false;
        return TryExponent(text[(at + 1)..], ref exponent);
    }

    private static bool TryExponent(ReadOnlySpan<byte> text, ref int exponent)
    {
        bool negative = text.Length > 0 && text[0] == '-';
        if (text.Length > 0 && text[0] is (byte)'-' or (byte)'+') text = text[1..];
        if (text.IsEmpty) return false;
        int value = 0;
        foreach (byte b in text)
        {
            if (!char.IsAsciiDigit((char)b)) return false;
            value = Math.Min(value * 10 + (b - '0'), 1_000_000);
        }

        exponent += negative ? -value : value;
        return true;
    }

    private static ExtendedFloat FromDecimal(BigInteger digits, int exponent)
    {
        if (digits.IsZero) return Zero;
        if (exponent > MaxDecimalExponent) return Infinity(digits.Sign);
        if (exponent >= 0) return Round(digits * BigInteger.Pow(10, exponent), 0, false);
        if (exponent < -2 * MaxDecimalExponent) return Zero;
        BigInteger divisor = BigInteger.Pow(10, -exponent);
        int shift = (int)Math.Max(0, divisor.GetBitLength() - BigInteger.Abs(digits).GetBitLength() + Precision + 2);
        BigInteger quotient = BigInteger.DivRem(digits << shift, divisor, out BigInteger remainder);
        return Round(quotient, -shift, !remainder.IsZero);
    }

    // "inexact": the magnitude of the value is a little larger than that of the mantissa.
    private static ExtendedFloat Round(BigInteger mantissa, int exponent, bool inexact)
    {
        BigInteger magnitude = BigInteger.Abs(mantissa);
        int drop = (int)Math.Max(magnitude.GetBitLength() - Precision, MinExponent - (long)exponent);
        if (drop > 0)
        {
            magnitude = ShiftHalfEven(magnitude, drop, inexact);
            exponent += drop;
        }

        if (magnitude.IsZero) return Zero;
        bool infinite = magnitude.GetBitLength() + exponent > MaxBits;
        return infinite
            ? Infinity(mantissa.Sign)
            : new ExtendedFloat((Int128)magnitude * mantissa.Sign, exponent, false);
    }

    private static BigInteger ShiftHalfEven(BigInteger magnitude, int bits, bool inexact)
    {
        BigInteger kept = magnitude >> bits;
        BigInteger rest = magnitude - (kept << bits);
        int compared = rest.CompareTo(BigInteger.One << (bits - 1));
        bool up = compared > 0 || (compared == 0 && (inexact || !kept.IsEven));
        return up ? kept + 1 : kept;
    }
}
