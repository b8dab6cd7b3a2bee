using System;
using System.Globalization;
using System.Text;

namespace Hexad.Serving;

/// <summary>Arguments in readable form, as MONITOR shows them: <c>"a\n\x00"</c>.</summary>
public static class QuotedText
{
    /// <summary>Appends an argument in quotes.</summary>
    public static void Append(StringBuilder text, ReadOnlySpan<byte> argument)
    {
        text.Append('"');
        foreach (byte b in argument)
        {
            _ = b switch
            {
                (byte)'\\' => text.Append("\\\\"),
                (byte)'"' => text.Append("\\\""),
                (byte)'\n' => text.Append("\\n"),
                (byte)'\r' => text.Append("\\r"),
                (byte)'\t' => text.Append("\\t"),
                (byte)'\a' => text.Append("\\a"),
                (byte)'\b' => text.Append("\\b"),
                >= 32 and < 127 => text.Append((char)b),
                _ => text.Append(CultureInfo.InvariantCulture, $"\\x{b:x2}"),
            };
        }

        text.Append('"');
    }
}
