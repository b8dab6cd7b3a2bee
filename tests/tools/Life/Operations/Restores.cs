using System;
using System.Linq;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>Backups, and the accidents that need them.</summary>
internal static class Restores
{
    public static void OrdinaryBackup(HandRunLife life)
    {
        string folder = Files.CreateFolder($"{life.World.Folder}/dumps");
        Write[] before = [.. life.Ledger.Writes.Where(static write => write.IsOwed)];
        life.Operator.Achieve(life.Source, () => $"backup {life.Source.Any} {folder}");
        life.Operator.Achieve(life.Source, () => $"backup-check {folder}");
        (Result restore, Contents? contents) = BackupChecks.Rehearse(life, folder);
        string? fault = contents is null ? $"fails: {restore.Error}" : life.Ledger.Judge(contents, before.Contains);
        ClusterLife.Require(fault is null, Rule.NoFalseOk, $"a restore of an ordinary backup {fault}");
    }

    public static void PruneAndCheck(HandRunLife life)
    {
        string rehearsal = $"backup-check {life.Backup.Folder} --cluster-rehearse";
        if (life.Operator.Type(rehearsal) is { IsOk: false } first && !first.Error.Contains("needs two snapshots"))
            life.Operator.Achieve(life.Source, () => rehearsal);
        life.Operator.Achieve(life.Source, () => $"backup-prune {life.Backup.Folder} --cluster-until {life.Episode.BeganMs}");
        life.Operator.Achieve(life.Source, () => $"backup-check {life.Backup.Folder}{life.Dice.Of("", " --cluster-list")}");
    }

    /// <summary>Someone deletes a key of an earlier episode.</summary>
    public static void UndoDeletion(HandRunLife life)
    {
        Key key = life.Dice.Of<Key>([.. life.Ledger.Keys.Where(key => key.Generation < life.Writers.Generation)]);
        long beforeMs = BeginAccident(life);
        using var caller = new Caller(life, Role.Application);
        life.Tell($"DEL {key.Name}: {caller.Pipeline(life.Source.Balancer, [["SELECT", $"{key.Database}"], ["DEL", key.Name]]).Text}");
        life.Writers.Resume();
        Ambient.Sleep(life.Dice.Between(500, 3000));
        string options = life.Dice.Of($"--cluster-pattern *:{key.Generation}:? --cluster-json", "--cluster-only-missing");
        Result result = Restore(life, $"--cluster-until {beforeMs} {options}");
        life.Check(() => ClusterLife.Require(!options.Contains("pattern") || result.Output.Contains("\"differing\":0"), Rule.NoFalseOk,
            $"a restore calls keys different that nobody has touched\n{result.Output}"));
    }

    public static void UndoFlush(HandRunLife life)
    {
        long beforeMs = BeginAccident(life);
        life.Operator.Insist(life.Source, "FLUSHALL");
        life.Writers.Resume();
        Ambient.Sleep(life.Dice.Between(100, 3000));
        Restore(life, $"{life.Dice.Of("--cluster-before-flush", $"--cluster-until {beforeMs}")} --cluster-only-missing");
    }

    /// <summary>All machines of the source lose their files, and a new cluster gets their addresses. The services run on.</summary>
    public static void LoseCluster(HandRunLife life)
    {
        Machine[] machines = life.Source.Machines;
        life.Episode.AwaitFaults();
        life.Episode.Note(Events.CopiesLost | Events.HistoryEnded);
        life.Outages.Allow(Impact.Outage);

        // After a fault, the backup may not have caught up yet.
        long savedMs = life.Episode.HasFaults ? life.Episode.BeganMs : Ambient.UnixMs - BackupChecks.LagMs;
        Membership.Lose(life, machines);
        life.Writers.Stop();
        life.ForgiveLoss(savedMs);
        Ambient.Sleep(3000);
        machines = life.Settings.IsSingleShard ? machines : machines[..4];
        life.Source.Install(machines);
        Creation.Create(life, life.Source, machines);
        Ambient.Sleep(life.Dice.Between(500, 20_000));
        Restore(life, "--cluster-until latest");
        life.Backup.BeginAnew();
    }

    /// <summary>A bit flips in the backup. A restore gives the right data or says why not, and can do without one snapshot.</summary>
    public static void RestoreDamagedBackup(HandRunLife life)
    {
        life.Operator.Mend();
        HealthChecks.Run(life);
        BackupChecks.Run(life);
        life.Backup.Stop(isKill: false);
        string[] files = [.. Files.ListFolders(life.Backup.Folder).Append(life.Backup.Folder).SelectMany(Files.ListFiles)
            .Where(static path => Files.LengthOf(path) > 0).Order(StringComparer.Ordinal)];
        string file = life.Dice.Of(files);
        byte[] whole = Files.ReadAllBytes(file);
        life.Tell($"A bit flips in {file}");
        Files.WriteAllBytes(file, Faults.WithFlippedBit(life.Dice, whole));
        (Result restore, Contents? contents) = BackupChecks.Rehearse(life, $"{life.Backup.Folder} --cluster-until latest");
        Files.WriteAllBytes(file, whole);
        bool saysWhole = restore.Arguments.Contains("latest") && !restore.Output.Contains("***");
        string? fault = contents is null ? null
            : saysWhole ? contents.DifferenceFrom(Contents.Of(life, life.Source.Balancer)) : life.Ledger.Judge(contents, static _ => false);
        life.Check(() => ClusterLife.Require(fault is null, Rule.NoFalseOk, $"a restore of a damaged backup {fault}"));
        bool hasOther = file.Contains("/snapshot-")
            && Files.ListFolders(life.Backup.Folder).Count(static path => path.Contains("/snapshot-")) > 2
            && life.Operator.Type($"backup-check {life.Backup.Folder} --cluster-json").Output.Split("\"era\"").Length == 2;
        life.Check(() => ClusterLife.Require(restore.IsOk || !hasOther, Rule.NoDeadEnd,
            $"one damaged snapshot of several prevents a restore: {restore.Error}"));
    }

    // Returns a time that has all writes so far, and not the accident.
    private static long BeginAccident(HandRunLife life)
    {
        // A gap in the history, or a shard that has stopped, would be another accident.
        if (life.Episode.MayEndHistory)
        {
            life.Operator.Mend();
            HealthChecks.Run(life);
            BackupChecks.Run(life);
        }

        life.Writers.Stop();
        life.Episode.Note(Events.KeysDeleted);
        Ambient.Sleep(2 * (int)life.Ledger.ClockErrorMs);
        return life.Episode.AccidentMs = Ambient.UnixMs - life.Ledger.ClockErrorMs;
    }

    private static Result Restore(HandRunLife life, string options) =>
        life.Operator.Achieve(life.Source, () => $"restore {life.Source.Any} {life.Backup.Folder} {options}");
}
