using System;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Unicode;

namespace Hexad.Structures;

/// <summary>Why a text is not accepted as JSON.</summary>
public enum JsonFault : byte
{
    None,
    NotUtf8,
    TooLarge,
    TooDeep,
    EndInValue,
    EndInString,
    EndInArray,
    EndInMap,
    NoValue,
    NoKeyword,
    NoName,
    NoColon,
    NoCommaInArray,
    NoCommaInMap,
    TrailingComma,
    TrailingText,
    BadNumber,
    NumberOutOfRange,
    BeyondPrecision,
    ControlCharacter,
    BadEscape,
    LoneSurrogate,
    UnfinishedSurrogate,
}

/// <summary>Reads JSON text (RFC 8259) into native blocks, in one pass and linear time. After a fault, nothing stays allocated.</summary>
public ref struct JsonParser(JsonBuilder builder, ReadOnlySpan<byte> text, long maxSize, JsonPrecision precision = JsonPrecision.None)
{
    private const int EndOfText = -1;

    private readonly ReadOnlySpan<byte> _text = text;
    private int _at;

    public JsonFault Fault { get; private set; }

    /// <summary>After a fault: the number of bytes up to and including the one that showed it.</summary>
    public readonly int Position => _at;

    private static ReadOnlySpan<double> PowersOfTen =>
        [1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19];

    private readonly int Current => (uint)_at < (uint)_text.Length ? _text[_at] : EndOfText;

    public bool TryParse(out JsonItem item)
    {
        bool isValid = (Utf8.IsValid(_text) || Fail(JsonFault.NotUtf8)) && ReadValue()
            && (SkipSpace() == EndOfText || FailAtNext(JsonFault.TrailingText, JsonFault.TrailingText));
        item = builder.End(isValid);
        return isValid;
    }

    private bool ReadValue()
    {
        bool isRead = SkipSpace() switch
        {
            '"' => ReadString(),
            '-' or (>= '0' and <= '9') => ReadNumber(),
            '{' => ReadMap(),
            '[' => ReadArray(),
            't' => ReadKeyword("true"u8, JsonValue.Of(true)),
            'f' => ReadKeyword("false"u8, JsonValue.Of(false)),
            'n' => ReadKeyword("null"u8, JsonValue.Null),
            _ => FailAtNext(JsonFault.NoValue, JsonFault.EndInValue),
        };
        return isRead && (builder.Size <= maxSize || Fail(JsonFault.TooLarge));
    }

    private bool ReadArray()
    {
        _at++;
        if (!builder.TryOpen()) return Fail(JsonFault.TooDeep);
        int first = builder.Count, next = SkipSpace();
        if (next == EndOfText) return Fail(JsonFault.EndInArray);
        bool isRounded = precision != JsonPrecision.None;
        while (next != ']')
        {
            if (!ReadValue()) return false;
            // As Redis: the numbers before the first other value are rounded.
            isRounded = isRounded && builder.Last.IsNumber;
            if (isRounded && !RoundLast()) return false;
            if ((next = SkipSpace()) == ']') break;
            if (next != ',') return FailAtNext(JsonFault.NoCommaInArray, JsonFault.EndInArray);
            _at++;
            if (SkipSpace() == ']') return FailAtNext(JsonFault.TrailingComma, JsonFault.TrailingComma);
        }

        _at++;
        builder.Close(first, isMap: false);
        return true;
    }

    private bool ReadMap()
    {
        _at++;
        if (!builder.TryOpen()) return Fail(JsonFault.TooDeep);
        int first = builder.Count, next = SkipSpace();
        if (next == EndOfText) return Fail(JsonFault.EndInMap);
        while (next != '}')
        {
            if (next != '"') return FailAtNext(JsonFault.NoName, JsonFault.EndInValue);
            if (!ReadString()) return false;
            if (SkipSpace() != ':') return FailAtNext(JsonFault.NoColon, JsonFault.EndInMap);
            _at++;
            if (!ReadValue()) return false;
            if ((next = SkipSpace()) == '}') break;
            if (next != ',') return FailAtNext(JsonFault.NoCommaInMap, JsonFault.EndInMap);
            _at++;
            if ((next = SkipSpace()) == '}') return FailAtNext(JsonFault.TrailingComma, JsonFault.TrailingComma);
        }

        _at++;
        builder.Close(first, isMap: true);
        return true;
    }

    private bool ReadKeyword(ReadOnlySpan<byte> keyword, JsonValue value)
    {
        int same = _text[_at..].CommonPrefixLength(keyword);
        _at += same;
        if (same < keyword.Length) return FailAtNext(JsonFault.NoKeyword, JsonFault.EndInValue);
        builder.Push(value);
        return true;
    }

    private bool ReadString()
    {
        ReadOnlySpan<byte> rest = _text[++_at..];
        int length = rest.IndexOfAny(JsonEscapes.Special);
        if (length < 0 || rest[length] != '"') return ReadEscapedString();
        if (length > maxSize) return Fail(JsonFault.TooLarge);
        builder.Push(builder.Heap.NewText(rest[..length], length));
        _at += length + 1;
        return true;
    }

    private bool ReadEscapedString()
    {
        builder.Scratch.Truncate(0);
        while (true)
        {
            int length = _text[_at..].IndexOfAny(JsonEscapes.Special);
            if (length < 0) length = _text.Length - _at;
            builder.Scratch.Append(_text.Slice(_at, length));
            _at += length;
            if (Current == '"') break;
            if (Current != '\\') return FailAtNext(JsonFault.ControlCharacter, JsonFault.EndInString);
            _at++;
            if (!ReadEscape()) return false;
        }

        _at++;
        builder.Push(builder.Heap.NewText(builder.Scratch.Written));
        return true;
    }

    private bool ReadEscape()
    {
        int letter = Current, known = letter == EndOfText ? -1 : JsonEscapes.Letters.IndexOf((byte)letter);
        if (known < 0 && letter is not ('/' or 'u')) return FailAtNext(JsonFault.BadEscape, JsonFault.EndInString);
        _at++;
        if (letter != 'u')
        {
            builder.Scratch.Append(known < 0 ? (byte)'/' : JsonEscapes.Short[known]);
            return true;
        }

        if (!ReadCodeUnit(out char first)) return false;
        if (!Rune.TryCreate(first, out Rune rune))
        {
            if (char.IsLowSurrogate(first)) return Fail(JsonFault.LoneSurrogate);
            int same = _text[_at..].CommonPrefixLength("\\u"u8);
            _at += same;
            if (same < 2) return FailAtNext(JsonFault.UnfinishedSurrogate, JsonFault.EndInString);
            if (!ReadCodeUnit(out char second)) return false;
            if (!Rune.TryCreate(first, second, out rune)) return Fail(JsonFault.LoneSurrogate);
        }

        builder.Scratch.Advance(rune.EncodeToUtf8(builder.Scratch.Reserve(4)));
        return true;
    }

    private bool ReadCodeUnit(out char unit)
    {
        unit = default;
        ReadOnlySpan<byte> digits = _text.Slice(_at, Math.Min(4, _text.Length - _at));
        _at += digits.Length;
        if (digits.Length < 4) return Fail(JsonFault.EndInString);
        foreach (byte digit in digits)
        {
            if (!char.IsAsciiHexDigit((char)digit)) return Fail(JsonFault.BadEscape);
            unit = (char)(unit * 16 + (digit <= '9' ? digit - '0' : (digit | 0x20) - 'a' + 10));
        }

        return true;
    }

    private bool ReadNumber()
    {
        const int MaxSafeDigits = 19;
        int start = _at;
        bool isNegative = Current == '-';
        if (isNegative) _at++;
        if (Current == '0' && _at + 1 < _text.Length && char.IsAsciiDigit((char)_text[_at + 1]))
        {
            _at += 2;
            return Fail(JsonFault.BadNumber);
        }

        ulong digits = 0;
        int whole = ReadDigits(ref digits), decimals = 0;
        if (whole == 0) return FailAtNext(JsonFault.BadNumber, JsonFault.EndInValue);
        if (Current == '.')
        {
            _at++;
            if ((decimals = ReadDigits(ref digits)) == 0) return FailAtNext(JsonFault.BadNumber, JsonFault.EndInValue);
        }

        if (Current is 'e' or 'E')
        {
            _at++;
            if (Current is '+' or '-') _at++;
            return ReadDigits(ref digits) == 0 ? FailAtNext(JsonFault.BadNumber, JsonFault.EndInValue) : PushReal(start);
        }

        bool isExact = whole + decimals <= MaxSafeDigits;
        if (decimals > 0)
        {
            // Both operands are exact, so the quotient is rounded correctly.
            if (!isExact || digits > 1UL << 53) return PushReal(start);
            double real = digits / PowersOfTen[decimals];
            builder.Push(JsonValue.Of(isNegative ? -real : real));
            return true;
        }

        bool fits = (isExact || ulong.TryParse(_text[(_at - whole).._at], CultureInfo.InvariantCulture, out digits))
            && !(isNegative && digits > 1UL << 63);
        if (!fits) builder.RoundedIntegers++;
        if (!fits || (isNegative && digits == 0)) return PushReal(start);
        builder.Push(isNegative ? builder.Heap.NewWhole(-(long)digits) : builder.Heap.NewWhole(digits));
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int ReadDigits(ref ulong value)
    {
        ReadOnlySpan<byte> rest = _text[_at..];
        int count = 0;
        for (; count < rest.Length && (uint)(rest[count] - '0') < 10; count++) value = value * 10 + (uint)(rest[count] - '0');
        _at += count;
        return count;
    }

    private bool PushReal(int start)
    {
        double real = double.Parse(_text[start.._at], NumberStyles.Float, CultureInfo.InvariantCulture);
        if (!double.IsFinite(real)) return Fail(JsonFault.NumberOutOfRange);
        builder.Push(JsonValue.Of(real));
        return true;
    }

    private bool RoundLast()
    {
        double rounded = JsonNumbers.Round(builder.Last.Real, precision);
        if (!double.IsFinite(rounded))
        {
            SkipSpace();
            return FailAtNext(JsonFault.BeyondPrecision, JsonFault.BeyondPrecision);
        }

        builder.ReplaceLast(JsonValue.Of(JsonNumbers.Shorten(rounded, precision)));
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int SkipSpace()
    {
        int next;
        while ((next = Current) <= ' ' && next is ' ' or '\n' or '\t' or '\r') _at++;
        return next;
    }

    private bool FailAtNext(JsonFault fault, JsonFault atEnd)
    {
        if (Current == EndOfText) return Fail(atEnd);
        _at++;
        return Fail(fault);
    }

    private bool Fail(JsonFault fault)
    {
        Fault = fault;
        return false;
    }
}
