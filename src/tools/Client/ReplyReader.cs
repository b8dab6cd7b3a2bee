using System;
using System.Buffers.Text;
using System.Collections.Generic;
using System.Text;
using Hexad.Core;

namespace Hexad.Client;

/// <summary>The received data is not RESP.</summary>
public sealed class ProtocolException(string message) : Exception(message);

/// <summary>
/// Parses replies from data that arrives in parts of any size. <see cref="Append"/> adds data, <see cref="TryRead"/> returns replies. The
/// state of an incomplete reply is kept: only its last line is parsed again, so that the cost of a large reply is linear.
///
/// <code>
///   _buffer  [ consumed | to be parsed ............ | free ]
///             0          _start                _end
///   _open    the incomplete aggregates, outermost first
/// </code>
/// </summary>
public sealed class ReplyReader
{
    private const int DepthLimit = 512;
    private const int LineLimitBytes = 64 * 1024 * 1024;
    private const int LongStringBytes = 64 * 1024;
    private const int ManyElements = 1000;

    // The header of a string is parsed again whenever more of the string arrives, so it must be short.
    private const int NumberLimitBytes = 32;

    // A whole string must fit into the buffer, which is one array, with room to receive.
    private const int StringLimitBytes = int.MaxValue - LineLimitBytes;

    // What an aggregate reserves before its elements have arrived.
    private const int ReservedElements = 16;

    private static readonly Reply Ok = Reply.Scalar(ReplyKind.Status, "OK");

    private readonly Stack<OpenAggregate> _open = new();
    private byte[] _buffer = new byte[16 * 1024];
    private int _start;
    private int _end;
    private int _searched;
    private Reply? _attribute;

    /// <summary>The number of bytes that have not been parsed yet.</summary>
    public int PendingBytes => _end - _start;

    /// <summary>Adds received data.</summary>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Room(bytes.Length));
        _end += bytes.Length;
    }

    /// <summary>Returns a buffer to receive into; call <see cref="Filled"/> after that.</summary>
    public Memory<byte> Free(int atLeast)
    {
        Room(atLeast);
        return _buffer.AsMemory(_end);
    }

    /// <summary>Adds the data that was received into the buffer of <see cref="Free"/>.</summary>
    public void Filled(int count) => _end += count;

    /// <summary>Removes and returns up to <paramref name="limit"/> bytes that are not RESP, such as a file.</summary>
    public ReadOnlySpan<byte> TakeRaw(int limit)
    {
        int count = Math.Min(limit, PendingBytes);
        ReadOnlySpan<byte> taken = _buffer.AsSpan(_start, count);
        _start += count;
        return taken;
    }

    /// <summary>Returns the next complete reply; false if there is none yet.</summary>
    /// <exception cref="ProtocolException">The bytes are not RESP.</exception>
    public bool TryRead(out Reply reply)
    {
        while (TryItem(out Reply? item))
        {
            // An item is null after the header of an aggregate.
            if (item is null) continue;
            if (TryClose(item, out reply)) return true;
        }

        reply = null!;
        return false;
    }

    /// <summary>
    /// If the next reply is a long string or aggregate, removes only its header. The elements then follow as replies of their own. The
    /// bytes follow for <see cref="TakeRaw"/>, with a line end after them.
    /// </summary>
    /// <param name="kind">The type: a string, or an aggregate.</param>
    /// <param name="length">The number of bytes or elements.</param>
    /// <exception cref="ProtocolException">The length is not valid.</exception>
    public bool TryTakeHeader(out ReplyKind kind, out int length)
    {
        (kind, length) = (ReplyKind.Null, 0);
        ReadOnlySpan<byte> pending = _buffer.AsSpan(_start, PendingBytes);
        if (_open.Count > 0 || _attribute is not null || pending.Length == 0) return false;
        kind = pending[0] switch
        {
            (byte)'$' => ReplyKind.Bulk, (byte)'*' => ReplyKind.Array, (byte)'~' => ReplyKind.Set, (byte)'%' => ReplyKind.Map, _ => kind,
        };
        if (kind == ReplyKind.Null) return false;
        int lineEnd = pending[..Math.Min(pending.Length, NumberLimitBytes)].IndexOf("\r\n"u8);
        if (lineEnd < 0) return false;
        Int128 number = (Int128)Number(pending[1..lineEnd]) * (kind == ReplyKind.Map ? 2 : 1);
        // TryRead reports a length that is out of range.
        if (number <= (kind == ReplyKind.Bulk ? LongStringBytes : ManyElements) || number > int.MaxValue) return false;
        _start += lineEnd + 2;
        length = (int)number;
        return true;
    }

    private Span<byte> Room(int count)
    {
        if (_buffer.Length - _end < count)
        {
            int pending = PendingBytes;
            long doubled = Math.Min(2L * _buffer.Length, Array.MaxLength);
            byte[] target = pending + count > _buffer.Length ? new byte[Math.Max(doubled, pending + count)] : _buffer;
            Array.Copy(_buffer, _start, target, 0, pending);
            _buffer = target;
            _searched = Math.Max(0, _searched - _start);
            (_start, _end) = (0, pending);
        }

        return _buffer.AsSpan(_end);
    }

    /// <summary>Adds an item to the innermost aggregate; true if the whole reply is complete.</summary>
    private bool TryClose(Reply item, out Reply reply)
    {
        reply = item;
        while (_open.TryPeek(out OpenAggregate? parent))
        {
            parent.Elements.Add(reply);
            if (parent.Elements.Count < parent.Expected) return false;
            _open.Pop();
            Reply whole = Reply.Aggregate(parent.Kind, parent.Elements);
            if (parent.Kind == ReplyKind.Attribute)
            {
                _attribute = whole;
                return false;
            }

            reply = parent.Attribute is null ? whole : whole.With(parent.Attribute);
        }

        return true;
    }

    private bool TryItem(out Reply? item)
    {
        item = null;
        ReadOnlySpan<byte> pending = _buffer.AsSpan(_start, PendingBytes);
        // The start of a long line is not searched again when more of it has arrived.
        int searched = Math.Max(0, _searched - _start);
        int lineEnd = pending[searched..].IndexOf("\r\n"u8);
        if (lineEnd < 0)
        {
            if (pending.Length > LineLimitBytes) throw new ProtocolException("Protocol error, the reply has a line without end");
            _searched = Math.Max(_start, _end - 1);
            return false;
        }

        lineEnd += searched;

        if (lineEnd == 0) throw new ProtocolException("Protocol error, got an empty line as reply type");
        ReadOnlySpan<byte> rest = pending[1..lineEnd];
        switch (pending[0])
        {
            case (byte)'+': item = rest.SequenceEqual("OK"u8) ? Ok : Reply.Scalar(ReplyKind.Status, rest.ToArray()); break;
            case (byte)'-': item = Reply.Scalar(ReplyKind.Error, rest.ToArray()); break;
            case (byte)':': item = Reply.Number(Number(rest)); break;
            case (byte)',': item = Reply.Scalar(ReplyKind.Double, rest.ToArray()); break;
            case (byte)'(': item = Reply.Scalar(ReplyKind.BigNumber, rest.ToArray()); break;
            case (byte)'#': item = Reply.Boolean(rest is [(byte)'t']); break;
            case (byte)'_': item = Reply.Null(); break;
            case (byte)'$': return TryBulk(ReplyKind.Bulk, rest, lineEnd + 2, out item);
            case (byte)'!': return TryBulk(ReplyKind.Error, rest, lineEnd + 2, out item);
            case (byte)'=': return TryBulk(ReplyKind.Verbatim, rest, lineEnd + 2, out item);
            case (byte)'*': item = Begin(ReplyKind.Array, rest, 1); break;
            case (byte)'~': item = Begin(ReplyKind.Set, rest, 1); break;
            case (byte)'>': item = Begin(ReplyKind.Push, rest, 1); break;
            case (byte)'%': item = Begin(ReplyKind.Map, rest, 2); break;
            case (byte)'|': item = Begin(ReplyKind.Attribute, rest, 2); break;
            default: throw new ProtocolException(WhyNoReply(pending[..lineEnd]));
        }

        _start += lineEnd + 2;
        if (item is not null) item = WithAttribute(item);
        return true;
    }

    private bool TryBulk(ReplyKind kind, ReadOnlySpan<byte> lengthText, int headerLength, out Reply? item)
    {
        item = null;
        long length = Number(lengthText);
        if (length is < -1 or > StringLimitBytes) throw new ProtocolException("Protocol error, bulk length out of range");
        if (length == -1)
        {
            _start += headerLength;
            item = WithAttribute(Reply.Null());
            return true;
        }

        if (PendingBytes < headerLength + length + 2) return false;
        byte[] bytes = _buffer.AsSpan(_start + headerLength, (int)length).ToArray();
        if (kind == ReplyKind.Verbatim)
        {
            if (length < 4 || bytes[3] != (byte)':') throw new ProtocolException("Protocol error, verbatim text without its format");
            item = Reply.Verbatim(Encoding.Latin1.GetString(bytes, 0, 3), bytes[4..]);
        }
        else
        {
            item = Reply.Scalar(kind, bytes);
        }

        _start += headerLength + (int)length + 2;
        item = WithAttribute(item);
        return true;
    }

    /// <summary>Starts an aggregate; returns it if it is empty or null, else returns null.</summary>
    private Reply? Begin(ReplyKind kind, ReadOnlySpan<byte> countText, int width)
    {
        long count = Number(countText);
        if (count == -1) return Reply.Null();
        if (count < 0 || count > int.MaxValue / width) throw new ProtocolException("Protocol error, multi-bulk length out of range");
        if (count == 0) return kind == ReplyKind.Attribute ? null : Reply.Aggregate(kind, []);
        if (_open.Count >= DepthLimit) throw new ProtocolException("Protocol error, the reply is nested too deeply");
        _open.Push(new OpenAggregate(kind, (int)count * width, kind == ReplyKind.Attribute ? null : _attribute));
        _attribute = null;
        return null;
    }

    private Reply WithAttribute(Reply item)
    {
        if (_attribute is null) return item;
        Reply whole = item.With(_attribute);
        _attribute = null;
        return whole;
    }

    private static long Number(ReadOnlySpan<byte> text)
    {
        if (text is [(byte)'+', ..]) text = text[1..];
        if (text.Length > NumberLimitBytes || !Utf8Parser.TryParse(text, out long value, out int used) || used != text.Length)
            throw new ProtocolException("Protocol error, bad number in a reply");
        return value;
    }

    private static string WhyNoReply(ReadOnlySpan<byte> line) =>
        TlsRefusal.Matches(line) ? Encoding.ASCII.GetString(line) : $"Protocol error, got {Shown(line[0])} as reply type byte";

    private static string Shown(byte b) => b is > 32 and < 127 ? $"\"{(char)b}\"" : $"\"\\x{b:x2}\"";

    private sealed class OpenAggregate(ReplyKind kind, int expected, Reply? attribute)
    {
        public ReplyKind Kind { get; } = kind;
        public int Expected { get; } = expected;
        public Reply? Attribute { get; } = attribute;
        public List<Reply> Elements { get; } = new(Math.Min(expected, ReservedElements));
    }
}
