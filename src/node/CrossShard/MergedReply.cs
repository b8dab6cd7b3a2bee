using System;
using System.Globalization;
using System.Text.Unicode;
using Hexad.Calls;
using Hexad.Commands;

namespace Hexad.CrossShard;

/// <summary>Puts the reply of a call together from those of its shares of the keys, as its declaration says. An error wins.</summary>
public sealed class MergedReply(CommandRow row, int keyCount)
{
    private const int MaxHeaderBytes = 24;

    private readonly ReadOnlyMemory<byte>[] _elements =
        row.AcrossSlots == AcrossSlots.SplitAndCollect ? new ReadOnlyMemory<byte>[keyCount] : [];
    private ReadOnlyMemory<byte> _first, _error;
    private long _sum, _bytes;

    /// <summary>Whether a command is split by its keys.</summary>
    public static bool Splits(CommandRow row) =>
        row.AcrossSlots is AcrossSlots.SplitAndSum or AcrossSlots.SplitAndCollect or AcrossSlots.SplitAndAgree;

    /// <summary>Takes the reply to the call with only some keys, which are given by their indexes among all.</summary>
    public void Add(ReadOnlyMemory<byte> reply, ReadOnlySpan<int> keys)
    {
        var reader = new RespReader(reply.Span);
        if (_first.IsEmpty) _first = reply;
        if (reader.Type == (byte)'-' && _error.IsEmpty) _error = reply;
        if (!_error.IsEmpty || row.AcrossSlots == AcrossSlots.SplitAndAgree) return;
        _sum += reader.Number();
        for (int i = 0; i < keys.Length && row.AcrossSlots == AcrossSlots.SplitAndCollect; i++)
        {
            int start = reply.Length - reader.Rest.Length;
            _elements[keys[i]] = reply.Slice(start, reader.Skip().Length);
            _bytes += _elements[keys[i]].Length;
        }
    }

    /// <summary>False if the reply would not fit into an array.</summary>
    public bool TryComplete(out ReadOnlyMemory<byte> reply)
    {
        reply = _error.IsEmpty ? _first : _error;
        if (!_error.IsEmpty || row.AcrossSlots == AcrossSlots.SplitAndAgree) return true;
        if (_bytes > Array.MaxLength - MaxHeaderBytes) return false;
        byte[] bytes = GC.AllocateUninitializedArray<byte>(MaxHeaderBytes + (int)_bytes);
        (char type, long number) = row.AcrossSlots == AcrossSlots.SplitAndSum ? (':', _sum) : ('*', keyCount);
        Utf8.TryWrite(bytes, CultureInfo.InvariantCulture, $"{type}{number}\r\n", out int length);
        foreach (ReadOnlyMemory<byte> element in _elements)
        {
            element.Span.CopyTo(bytes.AsSpan(length));
            length += element.Length;
        }

        reply = bytes.AsMemory(0, length);
        return true;
    }
}
