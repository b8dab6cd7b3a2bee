using System;
using System.Linq;
using System.Threading;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Life;

/// <summary>Accidents that <c>hexad restore</c> undoes. Afterwards the cluster has exactly the data of before.</summary>
internal static class ManagedRestores
{
    private const int SlowRestoreMs = 20_000, TinyPartBytes = 32 << 10;
    private const string PartVariable = "HEXAD_RESTORE_PART_BYTES";

    public static void RestoreDeletedKey(ManagedLife life) => Undoing(life, (before, beforeMs) =>
    {
        Key key = life.Dice.Of<Key>([.. before.Cells.Keys.OrderBy(static key => key.Name, StringComparer.Ordinal)]);
        using var caller = new Caller(life, Role.Application) { Database = key.Database };
        life.Tell($"DEL {key}: {caller.Call(life.Source.Balancer, "DEL", key.Name).Text}");
        Restore(life, $"--until {beforeMs} {life.Dice.Of($"--pattern {key}", "--only-missing")}");
    });

    public static void RestoreAfterFlush(ManagedLife life) => Undoing(life, (_, beforeMs) =>
    {
        life.Insist(life.Source.Balancer, "FLUSHALL");
        Restore(life, $"{life.Dice.Of("--before-flush", $"--until {beforeMs}")} --only-missing");
    });

    /// <summary>A server joins while a restore is under way, which must succeed at its first attempt.</summary>
    public static void JoinDuringRestore(ManagedLife life)
    {
        Region region = life.Source;
        if (region.Members.Length > ClusterGoal.FewestMachines) MachineChanges.Drain(life, region.Any);
        life.Mend();
        Undoing(life, (_, beforeMs) =>
        {
            life.Insist(region.Balancer, "FLUSHALL");
            VirtualTool restore = life.Operator.Begin(ServerFor(life), ["restore", "--until", $"{beforeMs}"]);
            restore.BeforeSend = (_, request) =>
            {
                if (request.AsSpan().IndexOf("DUMP-SCAN"u8) < 0) return;
                restore.BeforeSend = null;
                Ambient.Sleep(SlowRestoreMs);
            };
            Ambient.Host!.Wait(() => restore.BeforeSend is null || restore.HasEnded, Timeout.Infinite);
            ClusterLife.Require(!restore.HasEnded, Rule.NoDeadEnd, $"the restore ends before it copies keys: {restore.Output}");
            MachineChanges.Enter(life, region.Add());
            Result result = life.Operator.Await(restore);
            ClusterLife.Require(result.IsOk, Rule.NoDeadEnd, $"a restore fails beside a join: {result.Error}");
        });
    }

    // The accident gets the data, and a time at which the backup has it. A gap in the history would be another accident.
    private static void Undoing(ManagedLife life, Action<Contents, long> accident)
    {
        life.ComeToRest();
        using IDisposable phase = life.Measure(Phase.Restores);
        // An idle backup reports its progress only once a minute.
        life.Writers.Resume();
        long restMs = Ambient.UnixMs;
        ManagedLife.AwaitRepair(() => life.Backups.LackUntil(restMs));
        life.Writers.Stop();
        Contents before = Contents.Of(life, life.Source.Balancer);
        Ambient.Sleep(2 * (int)life.Ledger.ClockErrorMs);
        Ambient.SetVariable(PartVariable, life.IsSingleShard ? $"{TinyPartBytes}" : null);
        accident(before, Ambient.UnixMs - life.Ledger.ClockErrorMs);
        Ambient.SetVariable(PartVariable, null);
        life.ComeToRest();
        string? difference = Contents.Of(life, life.Source.Balancer).DifferenceFrom(before);
        ClusterLife.Require(difference is null, Rule.NoFalseOk, $"after the restore, the cluster {difference}");
        life.Count(life.Source.Backup!.IsBucket ? ManagedEvent.RestoredFromBucket : ManagedEvent.RestoredFromDirectory);
    }

    private static void Restore(ManagedLife life, string options)
    {
        if (life.Episode.HasFaults)
        {
            life.Count(ManagedEvent.RestoredUnderFault);
            life.StrikeSoon(life.Dice.Of(life.Source.Members), withinMs: 8000);
        }

        life.Operator.Achieve(() => ServerFor(life), () => $"restore {options}");
    }

    private static Server ServerFor(ManagedLife life) =>
        life.Source.Backup is { IsBucket: false } backup ? life.Source.Find(backup.Machine)! : life.Source.Any;
}
