// The reply to XREAD on the stream of changes, in RESP2:
//
//   -ERROR   |   *-1   |   *1  *2  $stream  *N  ( *2  $position  *2M  ( $field $value )M )N
//
// As a Reply, each change would be about forty objects that outlive a collection, and those would take most of a backup's CPU time. So the
// arguments are copied from the connection straight into the command.
using System;
using System.Buffers;
using System.Buffers.Text;
using System.Collections.Generic;
using System.Text;
using Hexad.ChangeRules;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>Parses one such reply while it arrives. Anything else is a <see cref="ConnectionException"/>.</summary>
/// <param name="receive">Waits for at least one byte, and returns at most that many.</param>
public sealed class ChangeReply(Func<int, ReadOnlySpan<byte>> receive)
{
    private const int BufferBytes = 32 << 10, LineEndBytes = 2, MaxHeaderBytes = 16;

    private readonly byte[] _buffer = new byte[BufferBytes];
    private readonly ArrayBufferWriter<byte> _arguments = new();
    private int _start, _end;

    /// <summary>The error that the node has replied, or why a change is unusable; null for none.</summary>
    public string? Error { get; private set; }

    /// <summary>The position of the last entry; null without entries.</summary>
    public ChangePosition? Through { get; private set; }

    /// <summary>Reads the whole reply, and adds its changes to a list.</summary>
    public void ReadInto(List<SavedChange> changes)
    {
        ReadOnlySpan<byte> first = ReadLine();
        if (first is [(byte)'-', .. var error]) Error = Encoding.UTF8.GetString(error);
        if (Error is not null || first.SequenceEqual("*-1"u8)) return;
        if (!first.SequenceEqual("*1"u8) || ReadHeader('*') != 2) throw Malformed();
        ReadWord();
        for (int count = ReadHeader('*'); count > 0; count--)
        {
            if (ReadHeader('*') != 2) throw Malformed();
            ChangePosition position = PositionOf(ReadWord());
            if (ReadFields(position) is { } change && Error is null) changes.Add(change);
            Through = position;
        }
    }

    private static ConnectionException Malformed() =>
        new(ConnectionFault.Protocol, "The reply to XREAD is not that of the stream of changes");

    private static long NumberOf(ReadOnlySpan<byte> digits, long max) =>
        Utf8Parser.TryParse(digits, out long number, out int used) && used == digits.Length && number >= 0 && number <= max
            ? number
            : throw Malformed();

    private static ChangePosition PositionOf(ReadOnlySpan<byte> id) => id.IndexOf((byte)'-') is >= 0 and var dash
        ? new ChangePosition(NumberOf(id[..dash], long.MaxValue), NumberOf(id[(dash + 1)..], long.MaxValue))
        : throw Malformed();

    private static int WriteHeader(Span<byte> target, char type, int number)
    {
        target[0] = (byte)type;
        Utf8Formatter.TryFormat(number, target[1..], out int digits);
        "\r\n"u8.CopyTo(target[(1 + digits)..]);
        return 1 + digits + LineEndBytes;
    }

    // Null for an entry without a command.
    private SavedChange? ReadFields(ChangePosition position)
    {
        (int database, int argumentCount, bool namesSlot, ChangeKind kind) = (0, 0, false, ChangeKind.Write);
        _arguments.ResetWrittenCount();
        int wordCount = ReadHeader('*');
        if (wordCount % 2 != 0) throw Malformed();
        for (; wordCount > 0; wordCount -= 2)
        {
            ReadOnlySpan<byte> field = ReadWord();
            if (field.StartsWith("arg"u8))
            {
                ReadValue(_arguments);
                argumentCount++;
            }
            else if (field.SequenceEqual("command"u8))
            {
                kind = ReadCommandName();
                argumentCount++;
            }
            else if (field.SequenceEqual("db"u8))
            {
                database = (int)NumberOf(ReadWord(), int.MaxValue);
            }
            else
            {
                if (field.SequenceEqual("truncated"u8)) Error ??= $"CHANGESLOST The change {position} is too long to read";
                namesSlot |= field.SequenceEqual("slot"u8);
                ReadValue(target: null);
            }
        }

        if (argumentCount == 0) return null;
        Span<byte> header = stackalloc byte[MaxHeaderBytes];
        byte[] command = [.. header[..WriteHeader(header, '*', argumentCount)], .. _arguments.WrittenSpan];
        int slot = kind == ChangeKind.Write || namesSlot ? position.Slot : SavedChange.AllSlots;
        return new SavedChange(position.Stamp, slot, database, kind, command);
    }

    private ChangeKind ReadCommandName()
    {
        ReadOnlySpan<byte> name = ReadWord();
        // The command of "function|load" is FUNCTION, and LOAD is its first argument.
        if (name.IndexOf((byte)'|') is > 0 and var bar) name = name[..bar];
        _arguments.Advance(WriteHeader(_arguments.GetSpan(MaxHeaderBytes), '$', name.Length));
        _arguments.Write(name);
        _arguments.Write("\r\n"u8);
        return name.SequenceEqual("flushall"u8) ? ChangeKind.FlushAll
            : name.SequenceEqual("flushdb"u8) ? ChangeKind.FlushDatabase : ChangeKind.Write;
    }

    // Copies a bulk string of any length with its framing, or skips it.
    private void ReadValue(ArrayBufferWriter<byte>? target)
    {
        int length = ReadHeader('$');
        target?.Advance(WriteHeader(target.GetSpan(MaxHeaderBytes), '$', length));
        for (int left = length + LineEndBytes; left > 0;)
        {
            if (_start == _end) Receive();
            int count = Math.Min(left, _end - _start);
            target?.Write(_buffer.AsSpan(_start, count));
            _start += count;
            left -= count;
        }
    }

    // A short bulk string, which is valid until the next read.
    private ReadOnlySpan<byte> ReadWord()
    {
        int length = ReadHeader('$');
        while (_end - _start < length + LineEndBytes) Receive();
        return Take(length);
    }

    private int ReadHeader(char type) =>
        ReadLine() is [var first, .. var digits] && first == type ? (int)NumberOf(digits, Array.MaxLength) : throw Malformed();

    private ReadOnlySpan<byte> ReadLine()
    {
        int length;
        while ((length = _buffer.AsSpan(_start.._end).IndexOf((byte)'\n')) < 0) Receive();
        return length > 0 ? Take(length - 1) : throw Malformed();
    }

    private ReadOnlySpan<byte> Take(int length)
    {
        ReadOnlySpan<byte> taken = _buffer.AsSpan(_start, length);
        _start += length + LineEndBytes;
        return taken;
    }

    private void Receive()
    {
        _buffer.AsSpan(_start.._end).CopyTo(_buffer);
        (_start, _end) = (0, _end - _start);
        if (_end == BufferBytes) throw Malformed();
        ReadOnlySpan<byte> received = receive(BufferBytes - _end);
        received.CopyTo(_buffer.AsSpan(_end));
        _end += received.Length;
    }
}
