using System;
using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace Hexad.Lua.Libraries;

/// <summary>Reads JSON that anybody may have written.</summary>
internal ref struct JsonReader
{
    // Whatever a script sets: the recursion has to stay within the stack.
    private const int MaxLevels = 1000;

    private readonly Call _call;
    private readonly JsonSettings _settings;
    private readonly Value _none;
    private readonly ReadOnlySpan<byte> _text;
    private readonly ByteBuffer _string;
    private int _at;

    // The token that was read last, where it begins, and its value.
    private Kind _kind;
    private int _start;
    private Value _value;
    private string _fault = "";

    public JsonReader(Call call, JsonSettings settings, Value none, ReadOnlySpan<byte> text)
    {
        _call = call;
        _settings = settings;
        _none = none;
        _text = text;
        _string = new ByteBuffer(call.State);
    }

    private enum Kind : byte
    {
        ObjectBegin,
        ObjectEnd,
        ArrayBegin,
        ArrayEnd,
        Comma,
        Colon,
        Text,
        Literal,
        Number,
        End,
        Fault,
    }

    public Value ReadDocument()
    {
        Next();
        Value value = ReadValue();
        // Tables are where the memory limit finds them before they are filled: the document on the stack, all others in their parents.
        _call.Thread.Push(in value);
        if (value.AsTable is { } table) Fill(table, 0);
        Next();
        if (_kind != Kind.End) Fail("the end");
        return value;
    }

    [DoesNotReturn]
    private readonly void Fail(string expected)
    {
        string found = _kind switch
        {
            Kind.ObjectBegin => "T_OBJ_BEGIN",
            Kind.ObjectEnd => "T_OBJ_END",
            Kind.ArrayBegin => "T_ARR_BEGIN",
            Kind.ArrayEnd => "T_ARR_END",
            Kind.Comma => "T_COMMA",
            Kind.Colon => "T_COLON",
            Kind.Text => "T_STRING",
            Kind.Number => "T_NUMBER",
            Kind.Literal => _value.Kind == ValueKind.Boolean ? "T_BOOLEAN" : "T_NULL",
            Kind.End => "T_END",
            _ => _fault,
        };
        _call.Fail($"Expected {expected} but found {found} at character {_start + 1}");
    }

    // A value, or the table for what an opening bracket begins.
    private readonly Value ReadValue()
    {
        _call.State.ChargeWork(1);
        if (_kind is Kind.Text or Kind.Number or Kind.Literal) return _value;
        if (_kind is not (Kind.ObjectBegin or Kind.ArrayBegin)) Fail("value");
        return new Table(_call.State);
    }

    private void Fill(Table table, int level)
    {
        if (++level > Math.Min(_settings.DecodeDepth, MaxLevels))
            _call.Fail($"Found too many nested data structures ({level}) at character {_at}");
        if (_kind == Kind.ObjectBegin) FillObject(table, level);
        else FillArray(table, level);
    }

    private void ReadInto(Table table, in Value key, int level)
    {
        Value value = ReadValue();
        table.Set(in key, in value);
        if (value.AsTable is { } inner) Fill(inner, level);
    }

    private void FillObject(Table table, int level)
    {
        Next();
        if (_kind == Kind.ObjectEnd) return;
        while (true)
        {
            if (_kind != Kind.Text) Fail("object key string");
            Value key = _value;
            Next();
            if (_kind != Kind.Colon) Fail("colon");
            Next();
            ReadInto(table, in key, level);
            Next();
            if (_kind == Kind.ObjectEnd) return;
            if (_kind != Kind.Comma) Fail("comma or object end");
            Next();
        }
    }

    private void FillArray(Table table, int level)
    {
        if (_settings.MarksArrays)
        {
            table.Metatable = new Table(_call.State);
            table.Metatable[_call.State.Constant(JsonLibrary.ArrayMark)] = true;
            table.Metatable.IsReadOnly = true;
        }

        Next();
        if (_kind == Kind.ArrayEnd) return;
        for (int i = 1; ; i++)
        {
            ReadInto(table, i, level);
            Next();
            if (_kind == Kind.ArrayEnd) return;
            if (_kind != Kind.Comma) Fail("comma or array end");
            Next();
        }
    }

    private void Next()
    {
        while (_at < _text.Length && _text[_at] is (byte)' ' or (byte)'\t' or (byte)'\n' or (byte)'\r') _at++;
        _start = _at;
        byte c = _at < _text.Length ? _text[_at] : (byte)0;
        switch (c)
        {
            case 0:
                _kind = Kind.End;
                return;
            case (byte)'"':
                ReadString();
                return;
            case (byte)'-' or (>= (byte)'0' and <= (byte)'9'):
                ReadNumber();
                return;
            case (byte)'t' when TryWord("true"u8, true):
            case (byte)'f' when TryWord("false"u8, false):
            case (byte)'n' when TryWord("null"u8, _none):
                return;
            case (byte)'+' or (byte)'i' or (byte)'I' or (byte)'n' or (byte)'N' when _settings.DecodesInvalid
                && NumberLength(_text[_at..]) > 0:
                ReadNumber();
                return;
        }

        int single = "{}[],:"u8.IndexOf(c);
        _kind = single < 0 ? Kind.Fault : (Kind)single;
        _fault = "invalid token";
        _at++;
    }

    private bool TryWord(ReadOnlySpan<byte> word, Value value)
    {
        if (!_text[_at..].StartsWith(word)) return false;
        _at += word.Length;
        _kind = Kind.Literal;
        _value = value;
        return true;
    }

    private void ReadNumber()
    {
        ReadOnlySpan<byte> text = _text[_at..];
        int length = NumberLength(text);
        _kind = Kind.Number;
        if (length > 0 && (_settings.DecodesInvalid || IsStrict(text[..length]))
            && NumberFormat.TryParse(text[..length], out double number))
        {
            _value = number;
            _at += length;
            return;
        }

        _kind = Kind.Fault;
        _fault = "invalid number";
    }

    // How much of the text C's strtod would take for a number.
    private static int NumberLength(ReadOnlySpan<byte> text)
    {
        int at = text[0] is (byte)'-' or (byte)'+' ? 1 : 0;
        ReadOnlySpan<byte> rest = text[at..];
        foreach (string word in (ReadOnlySpan<string>)["infinity", "inf", "nan"])
            if (rest.Length >= word.Length && Ascii.EqualsIgnoreCase(rest[..word.Length], word)) return at + word.Length;
        bool isHexadecimal = rest.Length > 2 && rest[0] == '0' && (rest[1] | 0x20) == 'x' && char.IsAsciiHexDigit((char)rest[2]);
        if (isHexadecimal) at += 2;
        int digits = 0;
        bool hasPoint = false;
        for (; at < text.Length; at++)
        {
            if (text[at] == '.' && !hasPoint) hasPoint = true;
            else if (isHexadecimal ? char.IsAsciiHexDigit((char)text[at]) : char.IsAsciiDigit((char)text[at])) digits++;
            else break;
        }

        if (digits == 0) return 0;
        if (at >= text.Length || (text[at] | 0x20) != (isHexadecimal ? 'p' : 'e')) return at;
        int exponent = at + 1;
        if (exponent < text.Length && text[exponent] is (byte)'-' or (byte)'+') exponent++;
        if (exponent >= text.Length || !char.IsAsciiDigit((char)text[exponent])) return at;
        while (exponent < text.Length && char.IsAsciiDigit((char)text[exponent])) exponent++;
        return exponent;
    }

    // No leading zeros, no hexadecimal digits, no words.
    private static bool IsStrict(ReadOnlySpan<byte> text)
    {
        if (text[0] == '-') text = text[1..];
        if (text.IsEmpty || !char.IsAsciiDigit((char)text[0])) return false;
        return text[0] != '0' || text.Length == 1 || (!char.IsAsciiDigit((char)text[1]) && (text[1] | 0x20) != 'x');
    }

    private void ReadString()
    {
        _string.Clear();
        _kind = Kind.Text;
        int plain = ++_at;
        ReadOnlySpan<byte> rest;
        while (true)
        {
            int length = _text[plain..].IndexOfAny((byte)'"', (byte)'\\', (byte)0);
            if (length < 0 || _text[plain + length] == 0)
            {
                _at = _start = length < 0 ? _text.Length : plain + length;
                _kind = Kind.Fault;
                _fault = "unexpected end of string";
                return;
            }

            rest = _text.Slice(plain, length);
            _at = plain + length;
            if (_text[_at] == '"') break;
            _string.Append(rest);
            _start = _at;
            if (!TryEscape()) return;
            plain = _at;
        }

        _at++;
        bool hasEscapes = !_string.Written.IsEmpty;
        if (hasEscapes) _string.Append(rest);
        _value = _call.State.NewString(hasEscapes ? _string.Written : rest);
    }

    private bool TryEscape()
    {
        byte c = _at + 1 < _text.Length ? _text[_at + 1] : (byte)0;
        int known = "\"\\/bfnrt"u8.IndexOf(c);
        if (known >= 0)
        {
            _string.Append("\"\\/\b\f\n\r\t"u8[known]);
            _at += 2;
            return true;
        }

        if (c == 'u' && TryCodePoint(out Rune rune))
        {
            Span<byte> bytes = stackalloc byte[4];
            _string.Append(bytes[..rune.EncodeToUtf8(bytes)]);
            return true;
        }

        _kind = Kind.Fault;
        _fault = c == 'u' ? "invalid unicode escape code" : "invalid escape code";
        return false;
    }

    // "\u20ac", or two of them for what is beyond 16 bits.
    private bool TryCodePoint(out Rune rune)
    {
        rune = default;
        if (!TryUnit(_at, out int unit)) return false;
        _at += 6;
        if (Rune.TryCreate(unit, out rune)) return true;
        if (!TryUnit(_at, out int second) || !Rune.TryCreate((char)unit, (char)second, out rune)) return false;
        _at += 6;
        return true;
    }

    private readonly bool TryUnit(int at, out int unit)
    {
        unit = 0;
        if (at + 6 > _text.Length || _text[at] != '\\' || _text[at + 1] != 'u') return false;
        for (int i = at + 2; i < at + 6; i++)
        {
            if (!char.IsAsciiHexDigit((char)_text[i])) return false;
            unit = (unit * 16) + NumberFormat.DigitOf(_text[i]);
        }

        return true;
    }
}
