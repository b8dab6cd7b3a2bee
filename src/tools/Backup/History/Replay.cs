using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Backup;

/// <summary>
/// The dumps of a snapshot, each with a temporary file of the changes that its slots have had up to a stamp, wherever they have moved. One
/// pass over the segments writes all files, and so checks the segments before the cluster gets a key.
/// </summary>
internal sealed class Replay(long through) : IDisposable
{
    private const int BufferBytes = 1 << 16;

    private readonly IScratchFolder _folder = ScratchFolder.Create();

    /// <summary>The last stamp whose changes it has.</summary>
    public long Stamp => through;

    /// <summary>The one with slot 0 is the first, so that indexes exist before their keys arrive.</summary>
    public List<BackupDump> Dumps { get; } = [];

    /// <summary>The files of the dumps in whose replay commands have failed.</summary>
    public HashSet<string> FailedDumps { get; } = [];

    /// <summary>Writes the files, and returns the number of writes in them.</summary>
    /// <exception cref="InvalidDataException">A file of the backup is missing or damaged.</exception>
    public long Fill(HistoryFolder history, HistorySpan span, HistorySnapshot snapshot)
    {
        List<(FileStream File, ShardReplay Replay, long Stamp)> shards = [];
        int[] shardOfSlot = new int[Layout.SlotCount];
        try
        {
            foreach (BackupDump dump in history.DumpsOf(snapshot).OrderBy(static dump => dump.Slots.Next(0, present: true)))
            {
                if (BackupFolder.FaultOf(dump) is { } fault) throw new InvalidDataException(fault);
                long stamp = StampedSnapshot.StampOf(dump, span.Era);
                var file = new FileStream(
                    Path.Combine(_folder.Root, $"{shards.Count}"), FileMode.Create, FileAccess.Write, FileShare.Read, BufferBytes);
                foreach (int slot in Enumerable.Range(0, Layout.SlotCount).Where(dump.Slots.Has)) shardOfSlot[slot] = shards.Count;
                shards.Add((file, new ShardReplay(file, dump.Slots), stamp));
                Dumps.Add(dump with { Changes = file.Name });
            }

            long count = 0;
            foreach (SavedChange change in history.Read(span, snapshot.Start, Stamp))
            {
                (_, ShardReplay replay, long stamp) = shards[change.Slot == SavedChange.AllSlots ? 0 : shardOfSlot[change.Slot]];
                if (change.Stamp <= stamp) continue;
                replay.Add(change);
                if (change.Kind == ChangeKind.Write) count++;
            }

            shards.ForEach(static shard => shard.Replay.EndStamp());
            return count;
        }
        finally
        {
            shards.ForEach(static shard => shard.File.Dispose());
        }
    }

    public void Dispose() => _folder.Dispose();
}
