using System;
using Hexad.Core;

namespace Hexad.Calls;

/// <summary>Reads replies that are complete. Where the bytes are no reply, it is at their end, and returns 0 or nothing.</summary>
public ref struct RespReader(ReadOnlySpan<byte> bytes)
{
    /// <summary>What has not been read.</summary>
    public ReadOnlySpan<byte> Rest { get; private set; } = bytes;

    /// <summary>Whether everything has been read.</summary>
    public readonly bool IsAtEnd => Rest.IsEmpty;

    /// <summary>The first byte of the next value; 0 at the end.</summary>
    public readonly byte Type => Rest.IsEmpty ? (byte)0 : Rest[0];

    /// <summary>Returns the next value whole, with all its elements.</summary>
    public ReadOnlySpan<byte> Skip()
    {
        ReadOnlySpan<byte> from = Rest;
        for (long left = 1; left > 0 && !IsAtEnd; left--)
        {
            char type = (char)Type;
            if (type is not ('*' or '~' or '>' or '%' or '|')) Text();
            else left += Math.Clamp(Number(), 0, int.MaxValue) * (type is '%' or '|' ? 2 : 1) + (type == '|' ? 1 : 0);
        }

        return from[..^Rest.Length];
    }

    /// <summary>Reads an integer, or the count with which an array, a set or a map begins.</summary>
    public long Number() => NumberText.TryInt64(Line(), out long number) ? number : 0;

    /// <summary>Reads a string or an error, or the text of another value without elements. A null is empty.</summary>
    public ReadOnlySpan<byte> Text()
    {
        const int FormatBytes = 4;
        char type = (char)Type;
        if (type is not ('$' or '=' or '!')) return Line();
        long length = Number();
        if (length < 0) return default;
        if (length > Rest.Length - 2) return Rest = default;
        ReadOnlySpan<byte> text = Rest[..(int)length];
        Rest = Rest[(text.Length + 2)..];
        return type == '=' && text.Length >= FormatBytes ? text[FormatBytes..] : text;
    }

    private ReadOnlySpan<byte> Line()
    {
        int end = Rest.IndexOf("\r\n"u8);
        if (end < 1) return Rest = default;
        ReadOnlySpan<byte> line = Rest[1..end];
        Rest = Rest[(end + 2)..];
        return line;
    }
}
