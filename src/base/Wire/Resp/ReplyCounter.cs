using System;

using Hexad.Core;

namespace Hexad.Wire.Resp;

/// <summary>
/// Counts the replies in a stream of RESP2 or RESP3 without creating objects, because this is done for every byte. Data may be split
/// anywhere. Push messages are not counted. The state between calls is the number of bytes to skip, the number of missing elements, and the
/// start of an incomplete line.
/// </summary>
/// <param name="hasMessages">Whether arrays that look like the messages of RESP2 are push messages.</param>
public sealed class ReplyCounter(bool hasMessages = false)
{
    private const int MaxLineLength = 512, MaxHeadLength = 24;
    private readonly byte[] _line = new byte[MaxLineLength], _head = new byte[MaxHeadLength];
    private int _lineLength, _headLength;
    private long _skip;
    private long _missing = 1;
    private long _completed;
    private bool _inFrame, _inPush;

    /// <summary>The number of replies that have begun.</summary>
    public long Count => _completed + (_inFrame && !_inPush ? 1 : 0);

    /// <summary>The number of error replies.</summary>
    public long Errors { get; private set; }

    /// <summary>The last error reply.</summary>
    public string LastError { get; private set; } = "";

    /// <summary>Whether the data was not RESP. Counting has stopped then.</summary>
    public bool Malformed { get; private set; }

    /// <summary>Adds data.</summary>
    public void Add(ReadOnlySpan<byte> bytes) => Feed(bytes);

    /// <summary>Adds data; returns the number of replies that it has completed.</summary>
    public int Feed(ReadOnlySpan<byte> bytes)
    {
        int complete = 0;
        while (bytes.Length > 0 && !Malformed)
        {
            if (!_inFrame) (_inFrame, _inPush, _headLength) = (true, bytes[0] == '>', 0);
            if (_skip > 0)
            {
                int here = (int)Math.Min(_skip, bytes.Length);
                if (hasMessages) AddToHead(bytes[..here]);
                bytes = bytes[here..];
                _skip -= here;
                if (_skip == 0) complete += ElementDone();
                continue;
            }

            int feed = bytes.IndexOf((byte)'\n');
            if (hasMessages) AddToHead(feed < 0 ? bytes : bytes[..(feed + 1)]);
            if (feed < 0)
            {
                Keep(bytes);
                break;
            }

            if (_lineLength == 0) complete += Line(bytes[..feed]);
            else
            {
                Keep(bytes[..feed]);
                int length = _lineLength;
                _lineLength = 0;
                complete += Line(_line.AsSpan(0, length));
            }

            bytes = bytes[(feed + 1)..];
        }

        _completed += complete;
        return complete;
    }

    /// <summary>Discards an incomplete reply, for a new connection.</summary>
    public void Restart()
    {
        _lineLength = 0;
        _skip = 0;
        _missing = 1;
        _inFrame = false;
    }

    private void AddToHead(ReadOnlySpan<byte> bytes)
    {
        int room = Math.Min(bytes.Length, MaxHeadLength - _headLength);
        if (room == 0) return;
        bytes[..room].CopyTo(_head.AsSpan(_headLength));
        _headLength += room;
        ReadOnlySpan<byte> head = _head.AsSpan(0, _headLength);
        _inPush |= head.StartsWith("*3\r\n$7\r\nmessage\r\n"u8) || head.StartsWith("*4\r\n$8\r\npmessage\r\n"u8)
            || head.StartsWith("*3\r\n$8\r\nsmessage\r\n"u8);
    }

    private int Line(ReadOnlySpan<byte> line)
    {
        if (line.Length > 0 && line[^1] == '\r') line = line[..^1];
        switch (line.Length == 0 ? (byte)0 : line[0])
        {
            case (byte)'-':
                Errors++;
                LastError = System.Text.Encoding.Latin1.GetString(line[1..]);
                return ElementDone();
            case (byte)'+' or (byte)':' or (byte)'_' or (byte)'#' or (byte)',' or (byte)'(':
                return ElementDone();
            case (byte)'$' or (byte)'=' or (byte)'!':
                if (!NumberText.TryInt64(line[1..], out long length)) break;
                if (length < 0) return ElementDone();
                _skip = length + 2;
                return 0;
            case (byte)'*' or (byte)'~' or (byte)'>':
                return Aggregate(line, 1);
            case (byte)'%':
                return Aggregate(line, 2);
            case (byte)'|':
                // An attribute is not an element, but comes before the one that it belongs to.
                _missing++;
                return Aggregate(line, 2);
        }

        Malformed = true;
        return 0;
    }

    private int Aggregate(ReadOnlySpan<byte> line, int each)
    {
        if (!NumberText.TryInt64(line[1..], out long count))
        {
            Malformed = true;
            return 0;
        }

        if (count > 0) _missing += count * each;
        return ElementDone();
    }

    private int ElementDone()
    {
        if (--_missing > 0) return 0;
        _missing = 1;
        _inFrame = false;
        return _inPush ? 0 : 1;
    }

    private void Keep(ReadOnlySpan<byte> bytes)
    {
        int room = Math.Min(bytes.Length, MaxLineLength - _lineLength);
        bytes[..room].CopyTo(_line.AsSpan(_lineLength));
        _lineLength += room;
    }
}
