using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>Deletes old snapshots and changes, once a later snapshot is verified. It needs neither the cluster nor free space.</summary>
internal sealed class RetentionDuty(
    SharedWriter history, long ageMs, int minSnapshots, VerificationDuty verification, UploadDuty? upload, ServiceLog log) : BackupLoop(log)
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
        if (outdated.Count > 0 && !IsDiskFull())
            outdated = Retention.Outdated(writer.Index, ageMs, minSnapshots, Ambient.UnixMs, IsVerified);
        int count = writer.Drop(outdated);
        if (count > 0) Log.Line($"Dropped the history before {TimeText.Of(writer.Index.FirstAfter(outdated[count - 1]) + 1)}.");
        return count == outdated.Count;
    }

    // Then keeping old history would stop the backup, and prevent the very snapshot that could replace a damaged one.
    private bool IsDiskFull() => history.Folder.Spool?.LacksRoomFor(0) ?? BackupDisk.IsFull(history.Folder.Root);

    // Dropping deletes in both the directory and the bucket. A spool has given its files to the bucket.
    private bool IsVerified(HistorySnapshot snapshot) =>
        (upload is null || upload.Published?.SpanThatRestores(snapshot) is not null)
        && verification.IsVerified(new StoredSnapshot(upload?.CopyId, snapshot, IsInFolder: history.Folder.Spool is null));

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
