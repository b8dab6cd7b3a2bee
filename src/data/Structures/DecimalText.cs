using System;
using System.Buffers.Text;

namespace Hexad.Structures;

/// <summary>Integers in their canonical decimal form, as Redis writes them: an optional minus sign and no leading zeros.</summary>
public static class DecimalText
{
    /// <summary>The longest text: 19 digits and a sign.</summary>
    public const int MaxBytes = 20;

    /// <summary>
    /// Writes an integer to <paramref name="text"/>, which has room for <see cref="MaxBytes"/>. Returns the bytes written.
    /// </summary>
    public static ReadOnlySpan<byte> Format(long value, Span<byte> text)
    {
        Utf8Formatter.TryFormat(value, text, out int written);
        return text[..written];
    }

    /// <summary>The length of the text of an integer.</summary>
    public static int LengthOf(long value)
    {
        ulong magnitude = value < 0 ? 0 - (ulong)value : (ulong)value;
        int length = value < 0 ? 2 : 1;
        for (ulong limit = 10; magnitude >= limit; limit *= 10)
        {
            length++;
            if (limit > ulong.MaxValue / 10) break;
        }

        return length;
    }
}
