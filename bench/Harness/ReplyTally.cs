using System;
using System.Text;

namespace Hexad.Bench.Harness;

/// <summary>
/// Counts the RESP2 replies of a connection, and notes what shows that a case does not measure what it should: errors, and replies
/// without content. Data may be split anywhere.
/// </summary>
public sealed class ReplyTally
{
    private readonly byte[] _line = new byte[1024];
    private int _lineLength;
    private long _skip;
    private long _missing = 1;
    private long _contents, _nulls;

    /// <summary>The number of complete replies.</summary>
    public long Replies { get; private set; }

    /// <summary>The replies that have no string and no positive number, or more nulls than those.</summary>
    public long Empty { get; private set; }

    /// <summary>The number of bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>The first error, at any depth; null if there was none.</summary>
    public string? Error { get; private set; }

    /// <summary>Adds data.</summary>
    public void Feed(ReadOnlySpan<byte> bytes)
    {
        Bytes += bytes.Length;
        while (bytes.Length > 0)
        {
            if (_skip > 0)
            {
                int here = (int)Math.Min(_skip, bytes.Length);
                bytes = bytes[here..];
                if ((_skip -= here) == 0) EndElement();
                continue;
            }

            byte next = bytes[0];
            bytes = bytes[1..];
            if (next == '\n')
            {
                Line(_line.AsSpan(0, _lineLength - 1));
                _lineLength = 0;
            }
            else if (_lineLength < _line.Length) _line[_lineLength++] = next;
        }
    }

    private void Line(ReadOnlySpan<byte> line)
    {
        if (line[0] == '-') Error ??= Encoding.UTF8.GetString(line[1..]);
        long number = line[0] is (byte)'+' or (byte)'-' ? 1 : long.Parse(line[1..]);
        if (number < 0 && line[0] != ':') _nulls++;
        if (number > 0 && line[0] != '*') _contents++;
        if (number > 0 && line[0] == '*') _missing += number;
        if (number >= 0 && line[0] == '$') _skip = number + 2;
        else EndElement();
    }

    private void EndElement()
    {
        if (--_missing > 0) return;
        Replies++;
        if (_contents == 0 || _nulls > _contents) Empty++;
        (_missing, _contents, _nulls) = (1, 0, 0);
    }
}
