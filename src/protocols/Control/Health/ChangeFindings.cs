using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>What <c>doctor</c> finds about the log of changes.</summary>
public static class ChangeFindings
{
    private const long AheadToleranceMs = 5_000;

    /// <summary>A warning that is no finding, since a cluster may have the log for its stream alone; or null.</summary>
    public static string? WarningOf(IEnumerable<ObservedNode> nodes, CommandText commands) =>
        nodes.FirstOrDefault(static node => node.Serves && node.LogsChanges) is { } first
        && LacksBackup(first.Info) && first.Info["changes_backup_position"] is null
            ? "No continuous backup reads the log of changes, so the data cannot be restored to a time. To start one: "
                + commands.Tool($"backup {first.Address} FOLDER --cluster-continuous")
            : null;

    public static IEnumerable<Finding> Of(IReadOnlyList<ObservedNode> nodes, CommandText commands)
    {
        if (!nodes.Any(static node => node.Serves && node.LogsChanges)) yield break;
        foreach (ObservedNode node in nodes.Where(static node => node.Serves && !node.LogsChanges))
        {
            yield return new Finding($"{node.Address}: the log of changes is off for this shard, but not for all.",
                "Readers of its slots get an error.", commands.Tool($"changes {node.Address} on"));
        }

        foreach (ObservedNode node in nodes.Where(static node => node.LogsChanges && node.Info["aof_enabled"] == "0"))
        {
            yield return new Finding($"{node.Address} has no append-only file, so it keeps no log of changes.",
                "The history of its shard has a copy less, and a gap for the time in which this node is the primary.",
                "appendonly yes, also in its configuration file");
        }

        ObservedNode first = nodes.First(static node => node.Serves && node.LogsChanges);
        if (first.Info.Number("changes_readers_at_risk") is > 0 and var count)
        {
            string name = first.Info["changes_reader0"]!.Split("name=", 2)[1];
            long? lagMs = first.Info.Number("changes_slowest_lag_ms");
            yield return new Finding(
                $"Readers that need changes which are deleted or will be soon: {count}. The slowest, {name}, is {lagMs / 1000} s behind.",
                "A reader that falls out of the history has to copy all keys again.",
                "let it catch up, or keep more history: "
                    + commands.Tool($"changes {first.Address} on --cluster-max-age AGE --cluster-max-size SIZE"));
        }

        if (LacksBackup(first.Info) && first.Info.Number("changes_backup_idle_ms") is > 0 and var idleMs)
        {
            yield return new Finding($"The continuous backup has not read the log of changes for {idleMs / 60_000} minutes.",
                "No later time can be restored from its folder.", "start it again, with the same folder");
        }

        if (nodes.Max(static node => node.Info.Number("changes_stamp_ahead_ms")) is > AheadToleranceMs and var aheadMs)
        {
            yield return new Finding($"The stamps of the log of changes are {aheadMs / 1000} s ahead of a clock.",
                "The order of changes holds, but their ids do not tell the time.",
                "synchronize the clocks. Stamps never go back, so they are right again when that time has passed");
        }
    }

    private static bool LacksBackup(InfoFields info) => info.List("changes_warnings").Contains("no-backup");
}
