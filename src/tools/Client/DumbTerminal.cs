using System;
using System.Text;

namespace Hexad.Client;

/// <summary>Rewrites text for a terminal without escape sequences. It drops colors, and erases a line by writing spaces.</summary>
internal sealed class DumbTerminal
{
    private int _column;
    private int _lineWidth;

    /// <summary>Notes that other output has begun a new line.</summary>
    public void EndLine() => _column = _lineWidth = 0;

    /// <summary>
    /// A sequence is ESC [ parameters letter. G moves to a column and K erases the line; the tools use both only for the first column.
    /// </summary>
    public string Translate(string text)
    {
        var plain = new StringBuilder();
        ReadOnlySpan<char> rest = text;
        for (int at; (at = rest.IndexOf("\x1b[")) >= 0;)
        {
            Append(plain, rest[..at]);
            rest = rest[(at + 2)..].TrimStart("0123456789;");
            if (rest is ['G', ..]) Append(plain, "\r");
            if (rest is ['K', ..] && _lineWidth > 0)
            {
                plain.Append(' ', _lineWidth).Append('\r');
                EndLine();
            }

            rest = rest[Math.Min(1, rest.Length)..];
        }

        Append(plain, rest);
        return plain.ToString();
    }

    private void Append(StringBuilder plain, ReadOnlySpan<char> text)
    {
        plain.Append(text);
        foreach (char c in text)
        {
            if (c == '\n') EndLine();
            else _column = c == '\r' ? 0 : _column + 1;
            _lineWidth = Math.Max(_lineWidth, _column);
        }
    }
}
