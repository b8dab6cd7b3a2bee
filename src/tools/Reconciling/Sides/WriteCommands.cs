using System;
using System.Buffers;
using System.Buffers.Text;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Persistence.Rdb;
using Hexad.Wire.Resp;

namespace Hexad.Reconciling;

/// <summary>The commands that write keys to one shard. A command costs its copies and the backup more than a short string.</summary>
internal sealed class WriteCommands
{
    private const int MaxDigits = 20, MaxBundledBytes = 1024;

    private readonly ArrayBufferWriter<byte> _bytes = new(), _pairs = new();

    public ReadOnlyMemory<byte> Bytes => _bytes.WrittenMemory;

    /// <summary>The indexes of each command's keys. Several are a bundle, which is written whole or not at all.</summary>
    public List<(int First, int Count)> Keys { get; } = [];

    public void Clear()
    {
        _bytes.ResetWrittenCount();
        Keys.Clear();
    }

    /// <summary>Adds the first of some keys of one slot, with the short strings that follow it, and returns their number.</summary>
    public int Add(ReadOnlySpan<Entry> keys, int firstIndex, bool replaces, GrowableBuffer scratch)
    {
        _pairs.ResetWrittenCount();
        int count = 0;
        while (keys.Length > 1 && count < keys.Length && TryAddPair(keys[count], scratch)) count++;
        if (count > 1)
        {
            Begin(1 + (2 * count), replaces ? "MSET"u8 : "MSETNX"u8);
            _bytes.Write(_pairs.WrittenSpan);
        }
        else AddRestore(keys[0], replaces);

        Keys.Add((firstIndex, Math.Max(1, count)));
        return Keys[^1].Count;
    }

    private static void AddArgument(ArrayBufferWriter<byte> buffer, ReadOnlySpan<byte> argument)
    {
        Span<byte> to = buffer.GetSpan(ReplyWriter.MaxBulkHeaderBytes + argument.Length + 2);
        int header = ReplyWriter.BulkHeader(to, argument.Length);
        argument.CopyTo(to[header..]);
        "\r\n"u8.CopyTo(to[(header + argument.Length)..]);
        buffer.Advance(header + argument.Length + 2);
    }

    private static ReadOnlySpan<byte> DigitsOf(long number, Span<byte> to)
    {
        Utf8Formatter.TryFormat(number, to, out int count);
        return to[..count];
    }

    private bool TryAddPair(in Entry key, GrowableBuffer scratch)
    {
        if (key.DeadlineMs >= 0 || key.Name.Length + key.Payload.Length > MaxBundledBytes
            || !PayloadReader.TryReadString(key.Payload.Span, scratch, out ReadOnlySpan<byte> text) || text.Length > MaxBundledBytes)
            return false;
        AddArgument(_pairs, key.Name.Span);
        AddArgument(_pairs, text);
        return true;
    }

    private void AddRestore(in Entry key, bool replaces)
    {
        bool expires = key.DeadlineMs >= 0;
        Begin(4 + (expires ? 1 : 0) + (replaces ? 1 : 0), "RESTORE"u8);
        AddArgument(_bytes, key.Name.Span);
        AddArgument(_bytes, DigitsOf(Math.Max(0, key.DeadlineMs), stackalloc byte[MaxDigits]));
        AddArgument(_bytes, key.Payload.Span);
        if (expires) AddArgument(_bytes, "ABSTTL"u8);
        if (replaces) AddArgument(_bytes, "REPLACE"u8);
    }

    private void Begin(int wordCount, ReadOnlySpan<byte> name)
    {
        _bytes.Write("*"u8);
        _bytes.Write(DigitsOf(wordCount, stackalloc byte[MaxDigits]));
        _bytes.Write("\r\n"u8);
        AddArgument(_bytes, name);
    }
}
