using System;
using System.Collections.Generic;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>Deletes old snapshots and changes. It needs neither the cluster nor free space.</summary>
internal sealed class RetentionDuty(SharedWriter history, long ageMs, int minSnapshots, ServiceLog log) : Duty(log)
{
    private const int EveryMs = 1000;

    protected override int Step()
    {
        Array.ForEach(history.Use(Drop), HistoryFolder.Delete);
        history.Use(writer => writer.NoteLimits(ageMs, minSnapshots));
        return EveryMs;
    }

    private string[] Drop(HistoryWriter writer)
    {
        PruneCommand.Serve(history.Folder, writer);
        List<HistorySnapshot> outdated = Retention.Outdated(writer.Index, ageMs, minSnapshots, Ambient.UnixMs);
        int count = writer.Drop(outdated);
        if (count > 0) Log.Line($"Dropped the history before {TimeText.Of(writer.Index.FirstAfter(outdated[count - 1]) + 1)}.");
        if (count < outdated.Count) Trouble("Old snapshots stay while a restore or a check is reading them.");
        else if (count > 0) Recover("Old snapshots are deleted again.");
        return writer.Garbage();
    }
}
