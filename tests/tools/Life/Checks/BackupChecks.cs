using System;
using System.Linq;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>Restores the backup into an empty cluster, and looks at the data. The application does not write meanwhile.</summary>
internal static class BackupChecks
{
    /// <summary>How far a healthy backup may be behind.</summary>
    public const int LagMs = 1000;

    public static void Run(HandRunLife life)
    {
        long endMs = Ambient.UnixMs - LagMs;
        DataChecks.Eventually(life, () => FaultOfLatest(life));
        life.Count(HandRunEvent.RestoredToLatest);
        if (life.Episode.Number == 0 || life.Episode.Has(Events.KeysDeleted | Events.CopiesLost)) return;
        life.Check(() => RestoreTo(life, life.Episode.BeganMs + life.Dice.Below((int)(endMs - life.Episode.BeganMs))));
    }

    /// <summary>Says how the end of the backup differs from the source; null if it does not.</summary>
    public static string? FaultOfLatest(HandRunLife life)
    {
        life.Backup.TellOutput();
        (Result restore, Contents? contents) = Rehearse(life, $"{life.Backup.Folder} --cluster-until latest");
        string? fault = contents is null ? $"fails: {restore.Error}" : contents.DifferenceFrom(Contents.Of(life, life.Source.Balancer));
        return fault is null ? null : $"a restore of the latest time {fault}\n{life.Backup.Output}";
    }

    /// <summary>The contents are null if the restore has failed.</summary>
    public static (Result Restore, Contents? Contents) Rehearse(HandRunLife life, string arguments)
    {
        using IDisposable phase = life.Measure(Phase.Restores);
        Machine machine = EmptyNode(life);
        Result restore = life.Operator.TypeAndAmend($"restore {machine} {arguments}");
        KeyMoves.Finish(life, restore);
        return (restore, restore.IsOk ? Contents.Of(life, machine.Endpoint) : null);
    }

    /// <summary>Returns the only node of the cluster for rehearsals, which is set up at its first use.</summary>
    public static Machine EmptyNode(HandRunLife life)
    {
        if (life.Rehearsal.Machines.Length == 0)
        {
            Endpoint node = life.Rehearsal.Add(1)[0].Endpoint;
            life.Insist(node, "CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            life.Insist(node, "EXISTS", "any");
        }

        Machine machine = life.Rehearsal.Machines[0];
        life.Insist(machine.Endpoint, "FLUSHALL");
        life.Insist(machine.Endpoint, "FUNCTION", "FLUSH");
        return machine;
    }

    /// <summary>An advised restore must leave out none of the writes that a restore of the same backup has reached.</summary>
    public static void RequireNoEarlier(HandRunLife life, Result advised, Result restore)
    {
        ClusterLife.Require(advised.IsOk || life.Episode.HasFaults, Rule.NoDeadEnd, $"the advised restore fails: {advised.Error}");
        if (!advised.IsOk) return;
        long advisedMs = StampOf(advised), reachedMs = StampOf(restore);
        int count = life.Ledger.Writes.Count(write => write.BeganMs > advisedMs && write.AcknowledgedMs < reachedMs);
        ClusterLife.Require(count == 0, Rule.NoLoss, $"the advised restore ends {count} writes and {reachedMs - advisedMs} ms too early");

        static long StampOf(Result result) => long.Parse(result.Output.Split("which is position ")[1].Split('-')[0]);
    }

    private static void RestoreTo(HandRunLife life, long untilMs)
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

        life.Count(HandRunEvent.RestoredToTime);
        string? fault = life.Ledger.Judge(contents, untilMs);
        ClusterLife.Require(fault is null, Rule.NoFalseOk, $"a restore to a time {fault}\n{restore.Output}");
    }
}
