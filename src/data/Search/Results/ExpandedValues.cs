using System;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Search;

/// <summary>Values in RESP3, for FORMAT EXPAND. As RediSearch: a whole number is an integer, and so is a boolean.</summary>
internal static class ExpandedValues
{
    private const int MaxLineBytes = 48;

    public static void Header(GrowableBuffer to, char type, long number)
    {
        to.Append((byte)type);
        number.TryFormat(to.Reserve(MaxLineBytes), out int length);
        to.Advance(length);
        to.Append("\r\n"u8);
    }

    public static byte[] Of(double number)
    {
        Span<byte> digits = stackalloc byte[MaxLineBytes];
        bool isWhole = NumberText.TryWhole(number, out long whole);
        if (!isWhole || !whole.TryFormat(digits, out int length)) length = NumberText.Double(number, digits);
        return [(byte)(isWhole ? ':' : ','), .. digits[..length], .. "\r\n"u8];
    }

    public static byte[] Of(ReadOnlySpan<byte> text) => [.. LosslessUtf8.GetBytes($"${text.Length}\r\n"), .. text, .. "\r\n"u8];

    public static void Write(GrowableBuffer to, in JsonValue value)
    {
        switch (value.Kind)
        {
            case JsonKind.Text:
                Header(to, '$', value.Text.Length);
                to.Append(value.Text);
                to.Append("\r\n"u8);
                break;
            case JsonKind.Array or JsonKind.Map:
                Header(to, value.IsMap ? '%' : '*', value.Count);
                foreach (ref readonly JsonValue item in value.Items) Write(to, item);
                break;
            case JsonKind.Whole or JsonKind.Bool:
                Header(to, ':', value.Kind == JsonKind.Whole ? value.Whole : value.IsTrue ? 1 : 0);
                break;
            default:
                to.Append(value.IsNumber ? Of(value.Real) : "_\r\n"u8);
                break;
        }
    }
}
