using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Core;
using Hexad.Wire.Resp;

namespace Hexad.Client;

/// <summary>
/// The quoting rules of the interactive prompt and of printed replies: <c>"…"</c> with the escapes <c>\n \r \t \a \b \xHH</c>, and
/// <c>'…'</c> with the escape <c>\'</c> only.
/// </summary>
public static class QuotedText
{
    /// <summary>
    /// Splits a line into arguments. A closing quote must be followed by a space or the end of the line. Null if the quotes are unbalanced.
    /// </summary>
    public static List<byte[]>? Split(ReadOnlySpan<byte> line)
    {
        var arguments = new List<byte[]>();
        var parser = new QuotedArguments(line);
        var argument = new byte[line.Length];
        while (parser.Next(argument, out int length)) arguments.Add(argument[..length]);
        return parser.Unbalanced ? null : arguments;
    }

    /// <summary>Splits a line of text; see <see cref="Split(ReadOnlySpan{byte})"/>.</summary>
    public static List<byte[]>? Split(string line) => Split(LosslessUtf8.GetBytes(line));

    /// <summary>Removes the quotes of one argument; null if the text is not exactly one argument.</summary>
    public static byte[]? Unquote(ReadOnlySpan<byte> text) => Split(text) is { Count: 1 } one ? one[0] : null;

    /// <summary>Quotes bytes, with escapes for everything but printable ASCII.</summary>
    public static string Quote(ReadOnlySpan<byte> bytes) => $"\"{Escape(bytes)}\"";

    /// <summary>Escapes bytes as <see cref="Quote"/> does, without the quotes.</summary>
    public static string Escape(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder(bytes.Length);
        foreach (byte b in bytes)
        {
            switch (b)
            {
                case (byte)'\\' or (byte)'"': text.Append('\\').Append((char)b); break;
                case (byte)'\n': text.Append("\\n"); break;
                case (byte)'\r': text.Append("\\r"); break;
                case (byte)'\t': text.Append("\\t"); break;
                case 7: text.Append("\\a"); break;
                case 8: text.Append("\\b"); break;
                case >= 32 and < 127: text.Append((char)b); break;
                default: text.Append("\\x").Append(b.ToString("x2")); break;
            }
        }

        return text.ToString();
    }
}
