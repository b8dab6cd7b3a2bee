using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>What <c>doctor</c> finds about the log of changes.</summary>
internal static class ChangeFindings
{
    private const long AheadToleranceMs = 5_000;

    /// <summary>INFO changes of a member of a durable shard; empty for other nodes.</summary>
    public static string InfoOf(ClusterNode node, DurabilityStatus? durability) =>
        durability is { IsMember: true } && node.TryRequest(out Reply info, out _, "INFO", "changes") ? info.Text : "";

    public static bool IsOn(string info) => InfoText.Number(info, "changes_enabled") == 1;

    public static IEnumerable<Finding> Of(IReadOnlyList<Patient> nodes, CommandText commands)
    {
        if (!nodes.Any(static node => node.Serves && IsOn(node.Changes))) yield break;
        foreach (Patient node in nodes.Where(static node => node.Serves && !IsOn(node.Changes)))
        {
            yield return new Finding($"{node.Address}: the log of changes is off for this shard, but not for all.",
                "Readers of its slots get an error.", commands.Tool($"changes {node.Address} on"));
        }

        foreach (Patient node in nodes.Where(static node => IsOn(node.Changes) && node.Options.GetValueOrDefault("appendonly") == "no"))
        {
            yield return new Finding($"{node.Address} has no append-only file, so it keeps no log of changes.",
                "The history of its shard has a copy less, and a gap for the time in which this node is the primary.",
                "appendonly yes, also in its configuration file");
        }

        if (nodes.Max(static node => InfoText.Number(node.Changes, "changes_stamp_ahead_ms")) is > AheadToleranceMs and var aheadMs)
        {
            yield return new Finding($"The stamps of the log of changes are {aheadMs / 1000} s ahead of a clock.",
                "The order of changes holds, but their ids do not tell the time.",
                "synchronize the clocks. Stamps never go back, so they are right again when that time has passed");
        }
    }
}
