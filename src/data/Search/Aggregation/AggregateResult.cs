using System;
using System.Collections.Generic;
using Hexad.Wire.Resp;

namespace Hexad.Search.Aggregation;

/// <summary>
/// The finished rows that have not been sent yet. Each is packed as its names and its values in text, so that a cursor is compact, shows
/// one state of the data, and needs nothing of other nodes.
/// </summary>
public sealed class AggregateResult : IDisposable
{
    private const int BytesPerRow = 32, BytesPerResult = 512;

    private readonly Queue<byte[]> _rows = [];
    private readonly List<Output> _outputs;
    private readonly HashSet<byte[]> _names = new(ByteStrings.Comparer);
    private readonly Account _account;

    internal AggregateResult(AggregateMemory memory, List<Output> outputs)
    {
        (_account, _outputs) = (new(memory), outputs);
        _account.Charge(BytesPerResult);
        foreach (Output output in outputs)
        {
            if (output.Name is not null) _names.Add(output.Name);
        }
    }

    /// <summary>The number of rows before the last LIMIT.</summary>
    public long Total { get; internal set; }

    public int Count => _rows.Count;

    /// <summary>Writes and removes up to this many rows, as a reply of FT.AGGREGATE.</summary>
    public void Write(ReplyWriter reply, int maxRows, IReadOnlyList<string> warnings)
    {
        int count = Math.Min(maxRows, Count);
        if (!reply.Resp3)
        {
            reply.Array(1L + count);
            reply.Integer(Total);
            for (int i = 0; i < count; i++) WriteRow(reply);
            return;
        }

        reply.Raw("%5\r\n+attributes\r\n*0\r\n+format\r\n+STRING\r\n+results\r\n"u8);
        reply.Array(count);
        for (int i = 0; i < count; i++)
        {
            reply.Raw("%2\r\n+extra_attributes\r\n"u8);
            WriteRow(reply);
            reply.Raw("+values\r\n*0\r\n"u8);
        }

        reply.Simple("total_results"u8);
        reply.Integer(Total);
        WriteWarnings(reply, "warning"u8, warnings);
    }

    /// <summary>Writes and removes all rows, as a reply of FT.HYBRID.</summary>
    public void WriteHybrid(ReplyWriter reply, IReadOnlyList<string> warnings, double durationMs)
    {
        reply.Map(4);
        reply.Simple("total_results"u8);
        reply.Integer(Total);
        reply.Simple("results"u8);
        reply.Array(Count);
        while (Count > 0) WriteRow(reply);
        WriteWarnings(reply, "warnings"u8, warnings);
        reply.Simple("execution_time"u8);
        reply.Double(durationMs);
    }

    public void Dispose() => _account.Dispose();

    /// <summary>Returns the error if there is no room.</summary>
    internal string? Add(Value[] row, Packer packer)
    {
        List<(byte[] Name, Value Value)> shown = new(_outputs.Count);
        long bytes = 0;
        foreach ((byte[]? name, int column) in _outputs)
        {
            if (row[column] is not { Kind: > ValueKind.Missing } value) continue;
            bytes += value.Bytes + (name?.Length ?? 0);
            if (name is not null) shown.Add((name, value));
            for (int i = 1; name is null && value.IsList && i < value.Items.Length; i += 2)
            {
                if (value.Items[i - 1].ToText() is var field && !_names.Contains(field)) shown.Add((field, value.Items[i]));
            }
        }

        if (bytes > SearchLimits.ResultBytes) return "ERR a row has more than 512 MB";
        packer.Number(shown.Count);
        foreach ((byte[] name, Value value) in shown)
        {
            packer.Bytes(name);
            Pack(value, packer);
        }

        _account.Charge(BytesPerRow + packer.Length);
        _rows.Enqueue(packer.Take());
        return _account.Error;
    }

    // 0 for null, 1 and a text, or 2 plus the number of items that follow.
    private static void Pack(Value value, Packer into)
    {
        into.Number(value.IsAbsent ? 0 : value.IsList ? 2L + value.Items.Length : 1);
        if (value.IsList) foreach (Value item in value.Items) Pack(item, into);
        else if (!value.IsAbsent) into.Bytes(value.ToText());
    }

    private static void WriteValue(ReplyWriter reply, ref Unpacker row)
    {
        long tag = row.Number();
        if (tag == 0) reply.Null();
        else if (tag == 1) reply.Bulk(row.Bytes());
        else reply.Array(tag - 2);
        for (; tag > 2; tag--) WriteValue(reply, ref row);
    }

    public static void WriteWarnings(ReplyWriter reply, ReadOnlySpan<byte> name, IReadOnlyList<string> warnings)
    {
        reply.Simple(name);
        reply.Array(warnings.Count);
        foreach (string warning in warnings) reply.Bulk(warning);
    }

    private void WriteRow(ReplyWriter reply)
    {
        byte[] bytes = _rows.Dequeue();
        _account.Charge(-BytesPerRow - bytes.Length);
        var row = new Unpacker(bytes);
        reply.Map(row.Number());
        while (row.HasMore)
        {
            reply.Bulk(row.Bytes());
            WriteValue(reply, ref row);
        }
    }
}
