using System;
using Hexad.Core;

namespace Hexad.Wire.Resp;

/// <summary>Counts the replies in this server's own output, without the pushes among them. A reply counts when it begins.</summary>
/// <param name="hasMessages">Whether arrays that look like the messages of RESP2 are messages.</param>
public sealed class ReplyCounter(bool hasMessages)
{
    private const int MaxHeadBytes = 24;
    private readonly byte[] _line = new byte[MaxHeadBytes], _head = new byte[MaxHeadBytes];
    private int _lineLength, _headLength;
    private long _skippedBytes;
    private long _missingValues;

    /// <summary>The number of replies so far.</summary>
    public long Count { get; private set; }

    /// <summary>Takes the next part of the output.</summary>
    public void Add(ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length > 0)
        {
            if (_missingValues == 0 && _skippedBytes == 0) BeginFrame(bytes[0]);
            int lineEnd = _skippedBytes > 0 ? -1 : bytes.IndexOf((byte)'\n');
            int length = _skippedBytes > 0 ? (int)Math.Min(_skippedBytes, bytes.Length) : lineEnd < 0 ? bytes.Length : lineEnd + 1;
            AddToHead(bytes[..length]);
            if (_skippedBytes > 0) _skippedBytes -= length;
            else _lineLength += CopySome(bytes[..length], _line.AsSpan(_lineLength));
            if (lineEnd >= 0) EndLine();
            bytes = bytes[length..];
        }
    }

    private static int CopySome(ReadOnlySpan<byte> from, Span<byte> to)
    {
        int length = Math.Min(from.Length, to.Length);
        from[..length].CopyTo(to);
        return length;
    }

    private void BeginFrame(byte type)
    {
        _missingValues = 1;
        _headLength = 0;
        if (type != '>') Count++;
    }

    private void AddToHead(ReadOnlySpan<byte> bytes)
    {
        if (!hasMessages || _headLength == MaxHeadBytes) return;
        _headLength += CopySome(bytes, _head.AsSpan(_headLength));
        ReadOnlySpan<byte> head = _head.AsSpan(0, _headLength);
        if (!head.StartsWith("*3\r\n$7\r\nmessage\r\n"u8) && !head.StartsWith("*4\r\n$8\r\npmessage\r\n"u8)
            && !head.StartsWith("*3\r\n$8\r\nsmessage\r\n"u8))
            return;
        Count--;
        _headLength = MaxHeadBytes;
    }

    private void EndLine()
    {
        ReadOnlySpan<byte> line = _line.AsSpan(0, _lineLength).TrimEnd("\r\n"u8);
        _lineLength = 0;
        _missingValues--;
        if (line.Length < 2 || !NumberText.TryInt64(line[1..], out long number) || number < 0) return;
        switch ((char)line[0])
        {
            case '$' or '=' or '!': _skippedBytes = number + 2; break;
            case '*' or '~' or '>': _missingValues += number; break;
            case '%': _missingValues += 2 * number; break;
            case '|': _missingValues += (2 * number) + 1; break;
            default: break;
        }
    }
}
