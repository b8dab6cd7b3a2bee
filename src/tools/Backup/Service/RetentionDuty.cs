using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>Deletes old snapshots and changes. It needs neither the cluster nor free space.</summary>
internal sealed class RetentionDuty(SharedWriter history, long ageMs, int minSnapshots, ServiceLog log) : BackupLoop(log)
{
    private const int EveryMs = 1000;

    protected override int Step()
    {
        bool isHeld = !history.Use(TryDrop);
        bool isDeleted = !history.Use(static writer => writer.Garbage()).Select(TryDelete).ToArray().Contains(false);
        history.Use(writer => writer.NoteLimits(ageMs, minSnapshots));
        if (isHeld) Trouble("Old snapshots stay while they are being read, as by a restore.");
        else if (isDeleted) Recover("Old snapshots are deleted again.");
        return EveryMs;
    }

    private bool TryDrop(HistoryWriter writer)
    {
        PruneCommand.Serve(history.Folder, writer);
        List<HistorySnapshot> outdated = Retention.Outdated(writer.Index, ageMs, minSnapshots, Ambient.UnixMs);
        int count = writer.Drop(outdated);
        if (count > 0) Log.Line($"Dropped the history before {TimeText.Of(writer.Index.FirstAfter(outdated[count - 1]) + 1)}.");
        return count == outdated.Count;
    }

    private bool TryDelete(string part)
    {
        try
        {
            HistoryWriter.DeleteGarbage(part);
            return true;
        }
        catch (Exception e) when (HistoryFolder.IsFault(e))
        {
            Trouble($"{part} cannot be deleted: {e.Message}");
            return false;
        }
    }
}
