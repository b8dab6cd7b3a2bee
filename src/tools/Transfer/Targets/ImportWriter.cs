using System;
using System.Buffers.Text;
using Hexad.Backup;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Persistence.Rdb;
using Hexad.Wire.Resp;

namespace Hexad.Transfer;

/// <summary>An importing cluster as the target of a transfer. A key or a library that comes again replaces the earlier one.</summary>
internal sealed class ImportWriter(ImportTarget cluster) : ITransferTarget
{
    private const int BlockBytes = 64 << 10, FramingBytes = 256, MaxDigits = 20;

    // Commands are encoded one behind the other, since arrays for each key and argument would cost more than splitting the snapshot.
    private Memory<byte> _restOfBlock;

    public void Put(SplitKey key, PayloadPart part)
    {
        var name = new SourceKey(key.Database, key.Name);
        if (part.IsWhole && part.Bytes.Length <= ValueParts.WholeBytes)
        {
            cluster.Add(cluster.SlotOf(name), new ImportCommand(key.Database, EncodeRestore(key, part.Bytes)));
            return;
        }

        if (part.IsFirst) cluster.Add(name.Command("RESTORE-PART", SourceCommand.Words("BEGIN REPLACE")));
        for (ReadOnlySpan<byte> rest = part.Bytes; !rest.IsEmpty;)
        {
            int length = Math.Min(rest.Length, ValueParts.WholeBytes);
            cluster.Add(name.Command("RESTORE-PART", [.. SourceCommand.Words($"ADD {part.RdbVersion}"), rest[..length].ToArray()]));
            rest = rest[length..];
        }

        if (part.IsLast) cluster.Add(name.Command("RESTORE-PART", SourceCommand.Words($"END {key.DeadlineMs} ABSTTL REPLACE")));
    }

    public void AddLibrary(byte[] code) => cluster.AddToAll(new SourceCommand(0, [.. SourceCommand.Words("FUNCTION LOAD REPLACE"), code]));

    public void AddDefinition(byte[][] command) => cluster.Add(0, new SourceCommand(0, command));

    public void Flush() => cluster.Flush();

    private ReadOnlyMemory<byte> EncodeRestore(SplitKey key, ReadOnlySpan<byte> payload)
    {
        int maxBytes = FramingBytes + key.Name.Length + payload.Length;
        if (_restOfBlock.Length < maxBytes) _restOfBlock = GC.AllocateUninitializedArray<byte>(Math.Max(BlockBytes, maxBytes));
        Memory<byte> start = _restOfBlock;
        Span<byte> digits = stackalloc byte[MaxDigits];
        Utf8Formatter.TryFormat(key.DeadlineMs, digits, out int digitCount);
        Append("*6\r\n$7\r\nRESTORE\r\n"u8);
        AppendArgument(key.Name);
        AppendArgument(digits[..digitCount]);
        AppendArgument(payload);
        Append("$6\r\nABSTTL\r\n$7\r\nREPLACE\r\n"u8);
        return start[..^_restOfBlock.Length];
    }

    private void AppendArgument(ReadOnlySpan<byte> bytes)
    {
        _restOfBlock = _restOfBlock[ReplyWriter.BulkHeader(_restOfBlock.Span, bytes.Length)..];
        Append(bytes);
        Append("\r\n"u8);
    }

    private void Append(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(_restOfBlock.Span);
        _restOfBlock = _restOfBlock[bytes.Length..];
    }
}
