// Divides a dump and its changes into smaller dumps with changes, whose replays together give the data of the whole:
//
//   first pass    weighs the keys, and joins those that depend on each other
//   second pass   writes each key and each change to the files of its part
//
// A part that is too heavy may be so by collisions of hashes, and is divided again with other ones. That goes on only while it shrinks
// by a quarter, so the cost is linear.
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Persistence.Rdb;

namespace Hexad.Backup;

/// <summary>Writes parts of about <paramref name="partBytes"/> of memory to a folder.</summary>
internal sealed class DumpDivision(string folder, long partBytes, ChangeDivision changes)
{
    private const int MinCells = 1 << 16, MaxCells = 1 << 30, FileBytesPerCell = 16;

    private int _divisionCount;

    /// <summary>The definitions, and then the heaviest parts, for which a machine has most room before its node is filled.</summary>
    /// <returns>The dump itself if it is no more than a part.</returns>
    public List<BackupDump> Run(BackupDump dump)
    {
        List<Part> parts = Divide(dump);
        return [parts[0].Dump, .. Refine(parts).OrderByDescending(static part => part.Bytes).Select(static part => part.Dump)];
    }

    private static void Read(BackupDump dump, Action<RdbItemReader, RdbItemKind, ReadOnlySpan<byte>> take)
    {
        using var reader = new RdbItemReader(take);
        using Stream file = Files.OpenRead(dump.Fetch());
        byte[] piece = new byte[DumpFacts.PieceBytes];
        RdbOutcome outcome = RdbOutcome.NeedMore;
        while (outcome == RdbOutcome.NeedMore && file.Read(piece) is > 0 and var length) outcome = reader.Receive(piece.AsSpan(0, length));
        if (outcome != RdbOutcome.Finished) throw new InvalidDataException(outcome == RdbOutcome.Faulty ? reader.Fault : "It is cut off.");
    }

    // Returns the parts that have keys.
    private List<Part> Refine(List<Part> parts)
    {
        // The partition's table must not stay beside the next one, or beside a server.
        RestoreMemory.FreeGarbage(partBytes);
        long totalBytes = parts.Sum(static part => part.Bytes);
        List<Part> refined = [];
        foreach (Part part in parts.Skip(1))
        {
            if (part.Bytes > 2 * partBytes && part.Bytes <= totalBytes / 4 * 3 && Divide(part.Dump) is { Count: > 1 } smaller)
            {
                Files.Delete(part.Dump.Fetch());
                if (part.Dump.Changes is not null) Files.Delete(part.Dump.Changes);
                refined.AddRange(Refine(smaller));
            }
            else refined.Add(part);
        }

        return refined;
    }

    private List<Part> Divide(BackupDump dump)
    {
        int number = _divisionCount++;
        long cellCount = Math.Min(DumpParts.FileBytesOf(dump) / FileBytesPerCell, 2 * partBytes / sizeof(int));
        var partition = new KeyPartition((int)Math.Clamp(cellCount, MinCells, MaxCells), seed: number);
        Weigh(dump, partition);
        if (partition.TotalBytes <= partBytes) return [new Part(dump, partition.TotalBytes)];

        List<Part> parts = [.. partition.Assign(partBytes).Select((bytes, index) => new Part(dump with
        {
            PartFile = Path.Combine(folder, $"{number}-{index}.rdb"),
            Changes = dump.Changes is null ? null : Path.Combine(folder, $"{number}-{index}.aof"),
        }, bytes))];
        Write(dump, partition, parts);
        return parts;
    }

    private void Weigh(BackupDump dump, KeyPartition partition)
    {
        Read(dump, (reader, kind, _) =>
        {
            if (kind is not (RdbItemKind.Key or RdbItemKind.Value)) return;
            partition.Weigh(reader.Key, reader.MemoryBytes);
            if (reader.LinkedKey is { } source) partition.Join(reader.Key, source);
        });
        if (dump.Changes is not null) changes.Weigh(dump.Changes, partition);
    }

    private void Write(BackupDump dump, KeyPartition partition, List<Part> parts)
    {
        var dumps = new PartFiles([.. parts.Select(static part => part.Dump.Fetch())]);
        Read(dump, (reader, kind, bytes) =>
        {
            if (kind == RdbItemKind.Frame) dumps.WriteToAll(reader.Selection, bytes);
            else if (kind == RdbItemKind.Definition) dumps.Write(KeyPartition.Definitions, reader.Selection, bytes);
            else dumps.Write(partition.PartOf(reader.Key), reader.Selection, bytes);
        });
        dumps.Finish();
        if (dump.Changes is null) return;

        var replays = new PartFiles([.. parts.Select(static part => part.Dump.Changes!)]);
        changes.Write(dump.Changes, partition, replays);
        replays.Finish();
    }

    private sealed record Part(BackupDump Dump, long Bytes);
}
