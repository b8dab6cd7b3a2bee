using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>What is wrong with the log of changes.</summary>
public static class ChangeFindings
{
    /// <summary>How far a backup and its bucket may be behind. An idle backup uploads once a minute.</summary>
    public const long BackupToleranceMs = 120_000, UploadToleranceMs = BackupToleranceMs + 60_000;

    private const long AheadToleranceMs = 5_000;

    public static IEnumerable<Finding> Of(IReadOnlyList<ObservedNode> nodes, CommandText commands)
    {
        // A node learns the state of the log from its data, and opens its file afterwards.
        nodes = [.. nodes.Where(static node => !node.IsLoading && node.Durability is not { State: "stopped" })];
        if (!nodes.Any(static node => node.Serves && node.LogsChanges)) yield break;
        foreach (ObservedNode node in nodes.Where(static node => node.Serves && !node.LogsChanges))
        {
            yield return Finding.Fault(FindingCode.LogOff, node.Address,
                $"{node.Address}: the change log is off for this shard, but not for all.",
                "Readers of its slots get an error.", commands.ForCluster("changes", node.Address, "on"));
        }

        foreach (ObservedNode node in nodes.Where(static node => node.LogsChanges && node.Info["aof_enabled"] == "0"))
        {
            yield return Finding.Risk(FindingCode.LogNotStored, node.Address,
                $"{node.Address} has no append-only file, so it keeps no change log.",
                "The history of its shard has a copy less, and a gap for the time in which this node is the primary.",
                "appendonly yes, also in its configuration file");
        }

        ObservedNode first = nodes.First(static node => node.Serves && node.LogsChanges);
        if (first.Info.Number("changes_readers_at_risk") is > 0 and var count)
        {
            string name = first.Info["changes_reader0"]?.Split("name=", 2)[^1] ?? "";
            long? lagMs = first.Info.Number("changes_slowest_lag_ms");
            yield return Finding.Risk(FindingCode.ReaderAtRisk, "",
                $"Readers that need changes which are deleted or will be soon: {count}. The slowest, {name}, is {lagMs / 1000} s behind.",
                "A reader that falls out of the history has to copy all keys again.",
                "let it catch up, or keep more history: " + commands.ForCluster("changes", first.Address, "on",
                    commands.Option("max-age"), Placeholder.Age, commands.Option("max-size"), Placeholder.Size).If(Precondition.Chosen));
        }

        foreach (Finding finding in OfBackup(first, commands)) yield return finding;
        if (nodes.Max(static node => node.Info.Number("changes_stamp_ahead_ms")) is > AheadToleranceMs and var aheadMs)
        {
            yield return Finding.Risk(FindingCode.StampsAhead, "",
                $"The stamps of the change log are {aheadMs / 1000} s ahead of a clock.",
                "The order of changes holds, but their ids do not tell the time.",
                "synchronize the clocks. Stamps never go back, so they are right again when that time has passed");
        }
    }

    private static IEnumerable<Finding> OfBackup(ObservedNode node, CommandText commands)
    {
        InfoFields info = node.Info;
        long? restorable = info.Number("facts_backup_restorable_until_ms");
        long? nowMs = InfoFields.NumberIn(info["changes_oldest_position"]?.Split('-')[0] ?? "") + info.Number("changes_history_ms");
        string Reach(long? stamp) => stamp > 1 ? $"can be restored only until {commands.Time(stamp.Value + 1)}" : "has nothing to restore";
        bool isUnread = info.List("changes_warnings").Contains("no-backup");
        if (isUnread && info.Number("changes_backup_idle_ms") is > 0 and var idleMs)
        {
            yield return Finding.Risk(FindingCode.BackupIdle, "",
                $"The continuous backup has not read the change log for {idleMs / 60_000} minutes.",
                restorable is null ? "No later time can be restored from its folder." : $"It {Reach(restorable)}.",
                "start it again, with the same folder");
        }
        else if (restorable == 0 || nowMs - restorable > BackupToleranceMs)
        {
            yield return Finding.Risk(FindingCode.BackupBehind, "", $"The continuous backup {Reach(restorable)}.",
                "Later writes would be lost with the cluster.",
                "see its output and the free space on its disk. It may still be taking a snapshot");
        }
        else if (isUnread && info["changes_backup_position"] is null)
        {
            // A cluster may have the log for its stream alone.
            yield return Finding.Note(FindingCode.NoBackup, "", "No continuous backup reads the change log.",
                "The data cannot be restored to a time.",
                commands.ForCluster("backup", node.Address, Placeholder.Folder, commands.Option("continuous")).If(Precondition.Chosen));
        }

        if (info.Number("facts_backups_lacking_settings") > 0)
        {
            yield return Finding.Risk(FindingCode.BackupLacksSettings, "", "A continuous backup cannot save the users and options.",
                "A restore would bring back old ones, or none.",
                "see its output. The cluster has to share its settings, and the backup's user needs +cluster|settings +acl|list");
        }

        // It is 0 without a bucket, and 1 before the first upload.
        if (info.Number("facts_backup_uploaded_at_ms") is > 0 and var uploaded && restorable - uploaded > UploadToleranceMs)
        {
            yield return Finding.Risk(FindingCode.BackupNotUploaded, "", $"The bucket of the continuous backup {Reach(uploaded)}.",
                "Later times are only on the backup's own disk.", "see its output for errors of the bucket");
        }
    }
}
