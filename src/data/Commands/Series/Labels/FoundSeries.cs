using System;
using System.Buffers.Binary;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// A record of what a shard has found: four fields, each with a length of 4 bytes. Records are in the order of their names.
///
/// <code>
///            name              labels     sources     rows
/// series     key               as shown               timestamp, values
/// group      value of label               its keys    timestamp, moments (GroupRow)
/// listing    key, name, value
/// </code>
/// </summary>
internal readonly ref struct FoundSeries
{
    private const int FieldCount = 4;

    /// <summary>Reads the record at the start of the bytes.</summary>
    public FoundSeries(ReadOnlySpan<byte> bytes)
    {
        var fields = new ElementReader(bytes);
        Name = fields.Bytes();
        Labels = fields.Bytes();
        Sources = fields.Bytes();
        Rows = fields.Bytes();
    }

    public ReadOnlySpan<byte> Name { get; }

    public ReadOnlySpan<byte> Labels { get; }

    public ReadOnlySpan<byte> Sources { get; }

    public ReadOnlySpan<byte> Rows { get; }

    public int Size => FieldCount * sizeof(int) + Name.Length + Labels.Length + Sources.Length + Rows.Length;

    /// <summary>Whether bytes from another node begin with a record whose rows have this size.</summary>
    public static bool IsValid(ReadOnlySpan<byte> bytes, int rowBytes) => CountFields(bytes, FieldCount) == FieldCount
        && new FoundSeries(bytes) is var found && found.Rows.Length % rowBytes == 0
        && CountFields(found.Labels, int.MaxValue) % 2 == 0 && CountFields(found.Sources, int.MaxValue) >= 0;

    /// <summary>Adds a record without rows to the rows of the work. Returns where its rows begin, for <see cref="End"/>.</summary>
    public static int Begin(SeriesWork work, ReadOnlySpan<byte> name, ReadOnlySpan<byte> labels = default,
        ReadOnlySpan<byte> sources = default)
    {
        long bytes = FieldCount * sizeof(int) + (long)name.Length + labels.Length + sources.Length;
        if (!work.HasRoom(bytes)) return work.Rows.Length;
        Put(Put(Put(Put(work.Rows.Reserve((int)bytes), name), labels), sources), default);
        work.Rows.Advance((int)bytes);
        work.Spend(bytes / 16);
        return work.Rows.Length;
    }

    /// <summary>Makes what has been added since <see cref="Begin"/> the rows of the record.</summary>
    public static void End(SeriesWork work, int rowsStart)
    {
        if (work.Error is not null) return;
        BinaryPrimitives.WriteInt32LittleEndian(work.Rows.Written[(rowsStart - sizeof(int))..], work.Rows.Length - rowsStart);
    }

    /// <summary>The number of fields, up to a limit; -1 if one is cut.</summary>
    public static int CountFields(ReadOnlySpan<byte> bytes, int most)
    {
        int count = 0;
        for (; count < most && !bytes.IsEmpty; count++)
        {
            if (!BinaryPrimitives.TryReadUInt32LittleEndian(bytes, out uint length) || length > bytes.Length - sizeof(int)) return -1;
            bytes = bytes[(sizeof(int) + (int)length)..];
        }

        return count;
    }

    private static Span<byte> Put(Span<byte> to, ReadOnlySpan<byte> field)
    {
        BinaryPrimitives.WriteInt32LittleEndian(to, field.Length);
        field.CopyTo(to[sizeof(int)..]);
        return to[(sizeof(int) + field.Length)..];
    }
}
