using System;
using System.Collections.Generic;
using System.Text;

namespace Hexad.Traffic;

/// <summary>A reply that no correct server gives.</summary>
internal sealed class BadReplyException(string message) : Exception(message);

/// <summary>A RESP2 reply. Its sign is the first byte on the wire, or '_' for both kinds of null.</summary>
internal sealed record Reply(char Sign, string Text, Reply[]? Children = null)
{
    private const int PrintedLength = 200;

    public bool IsError => Sign == '-';

    public bool IsNull => Sign == '_';

    /// <summary>The first word of an error.</summary>
    public string Code => Text.Split(' ', 2)[0];

    public string Bulk => Sign == '$' ? Text : throw Unexpected("a string");

    public long Number => Sign is ':' or '$' && long.TryParse(Text, out long number) ? number : throw Unexpected("a number");

    public Reply[] Elements => Children ?? throw Unexpected("an array");

    public Reply[] Tuple(int length) => Elements.Length == length ? Elements : throw Unexpected($"{length} elements");

    public void Expect(string text)
    {
        if (IsError || Text != text) throw Unexpected(text);
    }

    public BadReplyException Unexpected(string expected) => new($"expected {expected}, got {this}");

    public override string ToString()
    {
        string text = Children is null ? $"{Sign}{Text}" : $"[{string.Join<Reply>(", ", Children)}]";
        return text.Length <= PrintedLength ? text : text[..PrintedLength] + "…";
    }
}

/// <summary>Cuts replies from a stream of bytes. It shares no code with the server whose replies it reads.</summary>
internal sealed class ReplyBuffer
{
    private const int MaxDepth = 8;
    private byte[] _bytes = new byte[1024];
    private int _start, _end;

    public bool IsEmpty => _start == _end;

    public void Clear() => _start = _end = 0;

    public void Add(ReadOnlySpan<byte> bytes)
    {
        if (IsEmpty) Clear();
        if (_end + bytes.Length > _bytes.Length) Array.Resize(ref _bytes, 2 * (_end + bytes.Length));
        bytes.CopyTo(_bytes.AsSpan(_end));
        _end += bytes.Length;
    }

    /// <summary>Returns the next reply, or null if it is not complete.</summary>
    public Reply? Take()
    {
        int at = _start;
        Reply? reply = Parse(ref at, depth: 0);
        if (reply is not null) _start = at;
        return reply;
    }

    private Reply? Parse(ref int at, int depth)
    {
        int length = _bytes.AsSpan(at, _end - at).IndexOf("\r\n"u8);
        if (length < 0) return null;
        string line = Encoding.Latin1.GetString(_bytes, at, length);
        at += length + 2;
        if (line is ['+' or '-' or ':', ..]) return new Reply(line[0], line[1..]);
        if (line is not ['$' or '*', ..] || !int.TryParse(line.AsSpan(1), out int count) || count < -1 || depth > MaxDepth)
            throw new Reply('?', line).Unexpected("RESP");
        if (count < 0) return new Reply('_', "");
        return line[0] == '$' ? ParseBulk(ref at, count) : ParseArray(ref at, count, depth);
    }

    private Reply? ParseBulk(ref int at, int length)
    {
        if (_end - at - 2 < length) return null;
        if (!_bytes.AsSpan(at + length).StartsWith("\r\n"u8)) throw new BadReplyException($"a string does not end after {length} bytes");
        var reply = new Reply('$', Encoding.Latin1.GetString(_bytes, at, length));
        at += length + 2;
        return reply;
    }

    private Reply? ParseArray(ref int at, int count, int depth)
    {
        var elements = new List<Reply>();
        while (elements.Count < count)
        {
            if (Parse(ref at, depth + 1) is not { } element) return null;
            elements.Add(element);
        }

        return new Reply('*', "", [.. elements]);
    }
}
