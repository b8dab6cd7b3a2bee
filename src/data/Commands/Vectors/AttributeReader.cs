// Reads the fields at the top of a JSON object, once from left to right and without recursion:
//
//   TryBegin ─▶ TryName ─▶ TryValue or TrySkipValue ─▶ TryComma ─▶ TryName ─▶ …
//
// As Redis: attributes are stored unchecked, and only as much of them is checked here as has to be read. Names are compared as they are
// spelled. In texts, \n, \r and \t are replaced, and any other backslash is dropped. true and false are 1 and 0. An object is no value.
using System;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Commands;

internal ref struct AttributeReader(ReadOnlySpan<byte> json, FilterValues values)
{
    private ReadOnlySpan<byte> _rest = json;

    public static bool IsSpace(byte b) => b is (byte)' ' or >= (byte)'\t' and <= (byte)'\r';

    public bool TryBegin() => TryTake('{');

    public bool TryComma() => TryTake(',');

    /// <summary>Reads a name and its colon.</summary>
    public bool TryName(out ReadOnlySpan<byte> name) => TryText(out name) && TryTake(':');

    public bool TryValue(out FilterValue value) => Peek() == '[' ? TryList(out value) : TryScalar(out value);

    public bool TrySkipValue()
    {
        byte first = Peek();
        if (first == '"') return TryText(out _);
        if (first is not ((byte)'[' or (byte)'{')) return TryWord(out _) || !TakeNumber().IsEmpty;
        byte closing = first == '[' ? (byte)']' : (byte)'}';
        for (int depth = 0, at; (at = _rest.IndexOfAny(first, closing, (byte)'"')) >= 0;)
        {
            _rest = _rest[at..];
            if (_rest[0] == '"')
            {
                if (!TryText(out _)) return false;
                continue;
            }

            depth += _rest[0] == first ? 1 : -1;
            _rest = _rest[1..];
            if (depth == 0) return true;
        }

        return false;
    }

    // An inner list is one item, whose contents no operator reads.
    private bool TryList(out FilterValue list)
    {
        int start = values.Items.Count, depth = 0;
        list = default;
        while (true)
        {
            bool opens = TryTake('[');
            var item = new FilterValue(FilterKind.List);
            if (!opens && !TryScalar(out item)) return false;
            if (depth == 1) values.Items.Add(item);
            if (opens) depth++;
            if (opens && Peek() != ']') continue;
            while (depth > 0 && TryTake(']')) depth--;
            if (depth == 0) break;
            if (!TryComma()) return false;
        }

        list = values.ListFrom(start);
        return true;
    }

    private bool TryScalar(out FilterValue value)
    {
        value = default;
        if (Peek() == '"')
        {
            if (!TryText(out ReadOnlySpan<byte> text)) return false;
            value = Unescaped(text);
            return true;
        }

        if (TryWord(out value)) return _rest.IsEmpty || IsSpace(_rest[0]) || ",]}"u8.Contains(_rest[0]);
        ReadOnlySpan<byte> digits = TakeNumber();
        if (digits.Length is 0 or > FilterValues.MaxNumberBytes || digits[0] == '.') return false;
        bool isNumber = FloatText.TryParse(digits, out double number) || FloatText.TryParseBound(digits, out number);
        value = FilterValue.Of(number);
        return isNumber;
    }

    private readonly FilterValue Unescaped(ReadOnlySpan<byte> text)
    {
        int start = values.Bytes.Count;
        for (int at; (at = text.IndexOf((byte)'\\')) >= 0; text = text[(at + 2)..])
        {
            values.Bytes.AddRange(text[..at]);
            values.Bytes.Add("nrt"u8.IndexOf(text[at + 1]) is >= 0 and int known ? "\n\r\t"u8[known] : text[at + 1]);
        }

        values.Bytes.AddRange(text);
        return values.TextFrom(start);
    }

    private bool TryText(out ReadOnlySpan<byte> text)
    {
        text = default;
        if (!TryTake('"')) return false;
        int end = 0;
        while (end < _rest.Length && _rest[end] != '"') end += _rest[end] == '\\' ? 2 : 1;
        if (end >= _rest.Length) return false;
        text = _rest[..end];
        _rest = _rest[(end + 1)..];
        return true;
    }

    private bool TryWord(out FilterValue value)
    {
        (value, int length) = _rest.StartsWith("true"u8) ? (FilterValue.Of(true), 4)
            : _rest.StartsWith("false"u8) ? (FilterValue.Of(false), 5)
            : (new FilterValue(FilterKind.Null), _rest.StartsWith("null"u8) ? 4 : 0);
        _rest = _rest[length..];
        return length > 0;
    }

    private ReadOnlySpan<byte> TakeNumber()
    {
        int length = 0;
        while (length < _rest.Length && (char.IsAsciiDigit((char)_rest[length]) || "+-.eE"u8.Contains(_rest[length]))) length++;
        ReadOnlySpan<byte> digits = _rest[..length];
        _rest = _rest[length..];
        return digits;
    }

    private bool TryTake(char expected)
    {
        if (Peek() != expected) return false;
        _rest = _rest[1..];
        return true;
    }

    // The next byte that is not a space; 0 at the end.
    private byte Peek()
    {
        while (!_rest.IsEmpty && IsSpace(_rest[0])) _rest = _rest[1..];
        return _rest.IsEmpty ? (byte)0 : _rest[0];
    }
}
