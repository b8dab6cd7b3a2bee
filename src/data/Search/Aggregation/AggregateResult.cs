using System;
using System.Collections.Generic;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.Search.Aggregation;

/// <summary>
/// The finished rows that have not been sent yet. Each is packed as its values in text, so that a cursor is compact, shows one state of
/// the data, and needs nothing of other nodes.
///
/// <code>
/// row   count of properties, and for each:   position of its output   [name, unless the output has a short one]   value
/// </code>
/// </summary>
public sealed class AggregateResult : IDisposable
{
    private const int BytesPerChunk = 32, BytesPerResult = 512, ChunkBytes = 4096;

    // A longer name is packed into each row, so that the limit of memory also bounds the reply.
    private const int MaxSharedNameBytes = 32;

    // A packed value is one of these tags, or that of a list plus the number of items that follow.
    private const int NullTag = 0, TextTag = 1, ExpandedTag = 2, ListTag = 3;

    // Each has whole rows. An array for each row would give the garbage collector most of the work.
    private readonly Queue<byte[]> _chunks = [];
    private readonly Output[] _outputs;
    private readonly HashSet<byte[]> _names = new(ByteStrings.Comparer);
    private readonly Account _account;
    private readonly bool _expands;
    private int _readBytes;

    internal AggregateResult(AggregateMemory memory, List<Output> outputs, bool expands)
    {
        (_account, _outputs, _expands) = (new(memory), [.. outputs], expands);
        _account.Charge(BytesPerResult);
        foreach (Output output in outputs)
        {
            if (output.Name is not null) _names.Add(output.Name);
        }
    }

    /// <summary>The number of rows before the last LIMIT.</summary>
    public long Total { get; internal set; }

    public int Count { get; private set; }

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

        reply.Raw("%5\r\n+attributes\r\n*0\r\n+format\r\n"u8);
        reply.Simple(_expands ? "EXPAND"u8 : "STRING"u8);
        reply.Simple("results"u8);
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

    /// <summary>Returns the error if there is no room. The row may stay in the writer until <see cref="Flush"/>.</summary>
    internal string? Add(Value[] row, FieldWriter writer)
    {
        (long bytes, int count) = (0, 0);
        foreach (ref readonly Output output in _outputs.AsSpan())
        {
            ref readonly Value value = ref row[output.Column];
            if (value.Kind <= ValueKind.Missing) continue;
            bytes += value.Bytes + (output.Name?.Length ?? 0);
            count += output.Name is null ? PackFields(value, 0, into: null) : 1;
        }

        if (bytes > SearchLimits.ResultBytes) return "ERR a row has more than 512 MB";
        writer.Number(count);
        for (int i = 0; i < _outputs.Length; i++)
        {
            ref readonly Value value = ref row[_outputs[i].Column];
            byte[]? name = _outputs[i].Name;
            if (name is null) PackFields(value, i, writer);
            if (name is null || value.Kind <= ValueKind.Missing) continue;
            writer.Number(i);
            if (name.Length > MaxSharedNameBytes) writer.Bytes(name);
            Pack(value, _outputs[i].IsExpanded, writer);
        }

        Count++;
        return writer.Length < ChunkBytes ? null : Flush(writer);
    }

    /// <summary>Takes the rows that are in the writer. Returns the error if there is no room.</summary>
    internal string? Flush(FieldWriter writer)
    {
        if (writer.Length == 0) return null;
        _account.Charge(BytesPerChunk + writer.Length);
        _chunks.Enqueue(writer.Take());
        return _account.Error;
    }

    // Returns the number of those fields of a list of names and values that no other output shows. Without a writer it only counts.
    private int PackFields(in Value list, int output, FieldWriter? into)
    {
        int count = 0;
        for (int i = 1; list.IsList && i < list.Items.Length; i += 2)
        {
            byte[] name = list.Items[i - 1].ToText();
            if (_names.Count > 0 && _names.Contains(name)) continue;
            if (into is not null) Pack(list.Items[i], _outputs[output].IsExpanded, into.Number(output).Bytes(name));
            count++;
        }

        return count;
    }

    private void Pack(in Value value, bool isExpanded, FieldWriter into)
    {
        bool isNumber = _expands && value.Kind == ValueKind.Number;
        int tag = isExpanded || isNumber ? ExpandedTag : TextTag;
        into.Number(value.IsAbsent ? NullTag : value.IsList ? ListTag + value.Items.Length : tag);
        if (value.IsList) foreach (Value item in value.Items) Pack(item, isExpanded: false, into);
        else if (value.IsText) into.Bytes(value.Text);
        else if (!value.IsAbsent) into.Bytes(isNumber ? ExpandedValues.Of(value.Number) : value.ToText(stackalloc byte[Value.MaxDigits]));
    }

    // A cursor may be read in RESP2, which can hold an expanded value only as a string.
    private static void WriteValue(ReplyWriter reply, ref FieldReader row)
    {
        long tag = row.Number();
        if (tag == NullTag) reply.Null();
        else if (tag == ExpandedTag && reply.Resp3) reply.Raw(row.Bytes());
        else if (tag < ListTag) reply.Bulk(row.Bytes());
        else reply.Array(tag - ListTag);
        for (; tag > ListTag; tag--) WriteValue(reply, ref row);
    }

    public static void WriteWarnings(ReplyWriter reply, ReadOnlySpan<byte> name, IReadOnlyList<string> warnings)
    {
        reply.Simple(name);
        reply.Array(warnings.Count);
        foreach (string warning in warnings) reply.Bulk(warning);
    }

    private void WriteRow(ReplyWriter reply)
    {
        var row = new FieldReader(_chunks.Peek(), _readBytes);
        long properties = row.Number();
        reply.Map(properties);
        for (; properties > 0; properties--)
        {
            reply.Bulk(_outputs[row.Number()].Name is { Length: <= MaxSharedNameBytes } name ? name : row.Bytes());
            WriteValue(reply, ref row);
        }

        (Count, _readBytes) = (Count - 1, row.HasMore ? row.Position : 0);
        if (!row.HasMore) _account.Charge(-BytesPerChunk - _chunks.Dequeue().Length);
    }
}
