using System.Linq;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>Restores the backup into an empty cluster, and looks at the data. The application does not write meanwhile.</summary>
internal static class BackupChecks
{
    public static void Run(ClusterLife life)
    {
        long endMs = Ambient.UnixMs;
        Ambient.Sleep(1000);
        HealthChecks.Eventually(life, () => FaultOfLatest(life));
        if (life.Episode.Number == 0 || life.Episode.Has(Events.KeysDeleted | Events.CopiesLost)) return;
        life.Check(() => RestoreTo(life, life.Episode.BeganMs + life.Dice.Below((int)(endMs - life.Episode.BeganMs))));
    }

    /// <summary>Says how the end of the backup differs from the source; null if it does not.</summary>
    public static string? FaultOfLatest(ClusterLife life)
    {
        life.Backup.TellOutput();
        (Result restore, Contents? contents) = Rehearse(life, $"{life.Backup.Folder} --cluster-until latest");
        string? fault = contents is null ? $"fails: {restore.Error}" : contents.DifferenceFrom(Contents.Of(life, life.Source.Balancer));
        return fault is null ? null : $"a restore of the latest time {fault}\n{life.Backup.Output}";
    }

    /// <summary>The contents are null if the restore has failed.</summary>
    public static (Result Restore, Contents? Contents) Rehearse(ClusterLife life, string arguments)
    {
        Machine machine = life.Rehearsal.Machines[0];
        life.Insist(machine.Endpoint, "FLUSHALL");
        life.Insist(machine.Endpoint, "FUNCTION", "FLUSH");
        Result restore = life.Operator.TypeAndAmend($"restore {machine} {arguments}");
        KeyMoves.Finish(life, restore);
        return (restore, restore.IsOk ? Contents.Of(life, machine.Endpoint) : null);
    }

    private static void RestoreTo(ClusterLife life, long untilMs)
    {
        (Result restore, Contents? contents) = Rehearse(life, $"{life.Backup.Folder} --cluster-until {untilMs}");
        if (contents is null)
        {
            bool isNearEnd = untilMs < life.Episode.BeganMs + life.Ledger.ClockErrorMs
                || !life.Ledger.Writes.Any(write => write.IsOwed && write.BeganMs > untilMs + life.Ledger.ClockErrorMs);
            ClusterLife.Require(isNearEnd || life.Episode.Has(Events.HistoryEnded) || life.Backup.BeganIn == life.Episode,
                Rule.NoDestruction, $"the backup has a gap that nobody has accepted: {restore.Error}\n{life.Backup.Output}");
            return;
        }

        string? fault = life.Ledger.Judge(contents, untilMs);
        ClusterLife.Require(fault is null, Rule.NoFalseOk, $"a restore to a time {fault}\n{restore.Output}");
    }
}
