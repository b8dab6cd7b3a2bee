using System;
using System.Linq;
using Hexad.Client;
using Hexad.Machines;
using Hexad.Simulator.Virtual;

namespace Hexad.Life;

/// <summary>Accidents of the directory from which a backup is uploaded. The bucket's history survives, and the backup goes on.</summary>
internal static class SpoolLosses
{
    public static void LoseSpoolFiles(ManagedLife life) => Surviving(life, (server, spool) =>
    {
        Disk disk = server.Hardware.Disk;
        string start = life.Dice.Of("", "upload", "history", "changes");
        life.Tell($"{server} loses {spool}/{start}*");
        if (start.Length == 0) disk.DeleteFolder(spool);
        foreach (string name in disk.List(spool).Where(name => name.Split('-', '.')[0] == start)) disk.Delete($"{spool}/{name}");
        if (life.Dice.OneIn(2)) server.Kill().Dispose();
    });

    public static void FillDiskInBucketOutage(ManagedLife life) => Surviving(life, (server, _) =>
    {
        using (life.Backups.Fail(life.Dice.Of(BucketFault.Unavailable, BucketFault.LosesResponses)))
        {
            Ambient.Sleep(6000);
            using (server.FillDisk()) Ambient.Sleep(7000);
        }
    });

    private static void Surviving(ManagedLife life, Action<Server, string> accident)
    {
        if (!life.Source.Backup!.IsBucket) life.Backups.Assign(life.Source, life.Backups.NewBucket());
        life.ComeToRest();
        life.Writers.Resume();
        AwaitUpload(life);
        long beforeMs = AwaitUpload(life);
        BackupAssignment backup = life.Source.Backup!;
        life.Outages.Allow(Impact.Failover, life.Source);
        accident(life.Source.Find(backup.Machine)!, $"{Server.Root}/backup/{backup.Number}");
        Ambient.Sleep(6000);
        AwaitUpload(life);
        life.ComeToRest();
        Result restore = life.Operator.Type(life.Source.Any, $"restore --until {beforeMs} --only-missing --dry-run");
        ClusterLife.Require(restore.IsOk, Rule.NoDestruction, $"history has left the bucket: {restore.Error}");
    }

    private static long AwaitUpload(ManagedLife life)
    {
        long nowMs = Ambient.UnixMs;
        ManagedLife.AwaitRepair(() => life.Backups.LackUntil(nowMs));
        return life.Source.RestorableUntilMs;
    }
}
