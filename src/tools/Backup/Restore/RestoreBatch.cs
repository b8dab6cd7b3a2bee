using System;
using System.Buffers;
using System.Buffers.Text;
using System.Collections.Generic;
using Hexad.Persistence.Rdb;
using Hexad.Wire.Resp;

namespace Hexad.Backup;

/// <summary>The encoded RESTORE commands of a page for one primary. Later pages use its memory again.</summary>
internal sealed class RestoreBatch(bool replaces)
{
    private const int MaxDigits = 20;

    private readonly ArrayBufferWriter<byte> _bytes = new();
    private readonly List<(Range Key, Range Payload)> _values = [];

    public int Count => _values.Count;

    public ReadOnlyMemory<byte> Bytes => _bytes.WrittenMemory;

    public void Add(in DumpedKey key)
    {
        bool expires = key.DeadlineMs >= 0;
        Append(expires && replaces ? "*6\r\n"u8 : expires || replaces ? "*5\r\n"u8 : "*4\r\n"u8);
        Append("$7\r\nRESTORE\r\n"u8);
        Range name = AddArgument(key.Name);
        Span<byte> deadline = stackalloc byte[MaxDigits];
        Utf8Formatter.TryFormat(Math.Max(0, key.DeadlineMs), deadline, out int digits);
        AddArgument(deadline[..digits]);
        _values.Add((name, AddArgument(key.Payload)));
        if (expires) AddArgument("ABSTTL"u8);
        if (replaces) AddArgument("REPLACE"u8);
    }

    public (ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Payload) ValueAt(int index) =>
        (Bytes[_values[index].Key], Bytes[_values[index].Payload]);

    public void Clear()
    {
        _bytes.ResetWrittenCount();
        _values.Clear();
    }

    private Range AddArgument(ReadOnlySpan<byte> argument)
    {
        Span<byte> to = _bytes.GetSpan(ReplyWriter.MaxBulkHeaderBytes + argument.Length + 2);
        int header = ReplyWriter.BulkHeader(to, argument.Length), start = _bytes.WrittenCount + header;
        argument.CopyTo(to[header..]);
        "\r\n"u8.CopyTo(to[(header + argument.Length)..]);
        _bytes.Advance(header + argument.Length + 2);
        return start..(start + argument.Length);
    }

    private void Append(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(_bytes.GetSpan(bytes.Length));
        _bytes.Advance(bytes.Length);
    }
}
