using System;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Machines;

namespace Hexad.Life;

/// <summary>Operations in which the backup of a managed cluster changes its machine or its target.</summary>
internal static class BackupChanges
{
    public static void MoveBackup(ManagedLife life)
    {
        Region region = life.AnyRegion;
        string target = life.Dice.OneIn(2) ? region.Backup!.Target : life.Backups.Draw();
        if (life.Dice.OneIn(4)) life.Backups.Assign(region, BackupAssignment.Off);
        life.Backups.Assign(region, target);
    }

    public static void LoseBackupServer(ManagedLife life)
    {
        Server server = life.Source.Find(InBucket(life).Machine)!;
        life.Outages.Allow(Impact.Failover, life.Source);
        long laterMs = Ambient.UnixMs + ManagedLife.DelayMs;
        using (life.Dice.OneIn(2) ? server.CutPower() : server.Isolate()) ManagedLife.AwaitRepair(() => life.Backups.LackUntil(laterMs));
        life.ComeToRest();
        RequireContinued(life, laterMs);
    }

    /// <summary>The bucket fails, and the operator names another. The history of the time between must not be deleted.</summary>
    public static void LeaveFailingBucket(ManagedLife life)
    {
        BackupAssignment old = InBucket(life);
        string next;
        Server writer = life.Source.Find(old.Machine)!;
        long betweenMs = Ambient.UnixMs + 2000;
        using (life.Backups.Fail(BucketFault.Unavailable))
        {
            Ambient.Sleep(4000);
            life.Backups.Assign(life.Source, next = life.Backups.NewBucket());
            Ambient.Sleep(7000);
        }

        long laterMs = Ambient.UnixMs;
        Ambient.Sleep(10_000);
        ClusterLife.Require(Restores(next, laterMs), Rule.NoFalseOk, "the new bucket cannot be restored");
        ManagedLife.AwaitRepair(() => writer.Hardware.Disk.HasFolder($"{Server.Root}/backup/{old.Number}") ? "its rest stays local" : null);
        ClusterLife.Require(Restores(old.Target, betweenMs), Rule.NoDestruction, "history that was not uploaded is gone");
        life.Count(ManagedEvent.UnsentHistoryKept);

        bool Restores(string target, long untilMs) =>
            life.Operator.Type(writer, $"restore {target} --until {untilMs} --only-missing --dry-run").IsOk;
    }

    /// <summary>Only the server of the backup cannot reach the bucket, so another must take over.</summary>
    public static void CutOffFromBucket(ManagedLife life)
    {
        BackupAssignment backup = InBucket(life);
        VirtualBucket bucket = life.Backups[backup.Target];
        bucket.CutOff.Add(backup.Machine);
        long laterMs = Ambient.UnixMs + ManagedLife.DelayMs;
        using var repair = new Undo(bucket.CutOff.Clear);
        ClusterLife.Eventually(Rule.NoDeadEnd, (int)ChangeFindings.UploadToleranceMs, () => life.Backups.LackUntil(laterMs));
        RequireContinued(life, laterMs);
    }

    // The time lies between the predecessor's last upload and the successor's snapshot.
    private static void RequireContinued(ManagedLife life, long betweenMs)
    {
        life.Count(ManagedEvent.BackupTakenOver);
        BackupAssignment backup = life.Source.Backup!;
        Server writer = life.Source.Find(backup.Machine)!;
        ClusterLife.Require(life.Operator.Type(writer, $"restore --until {betweenMs} --only-missing --dry-run").IsOk,
            Rule.NoDestruction, "the takeover has left a gap");
        ManagedLife.AwaitRepair(() => life.Insist(writer.Nodes[0], "INFO", "changes", "facts").Text
            .Split('\n', StringSplitOptions.TrimEntries)
            .FirstOrDefault(line => line.Contains("kind=backup") && !line.EndsWith(backup.ReaderName, StringComparison.Ordinal)));
    }

    private static BackupAssignment InBucket(ManagedLife life)
    {
        if (!life.Source.Backup!.IsBucket) life.Backups.Assign(life.Source, life.Backups.NewBucket());
        life.ComeToRest();
        return life.Source.Backup!;
    }
}
