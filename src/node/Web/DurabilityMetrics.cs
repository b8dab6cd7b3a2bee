using System;
using System.Globalization;

namespace Hexad.Web;

/// <summary>The lines of INFO durability as metrics. Ids of nodes and shards are left out, and lists become counts.</summary>
internal static class DurabilityMetrics
{
    private const string Prefix = "hexad_durability_";
    private static readonly string[] States = ["primary", "in-sync", "syncing", "electing", "stopped"];
    private static readonly string[] Warnings =
        ["one-copy", "below-floor", "no-majority", "few-machines", "no-persistence", "cannot-store", "replica-cannot-store"];

    private static readonly string[] StorageStates = ["ok", "recovering", "full", "failing", "stalled", "snapshot-failed"];

    /// <summary>Adds a line, whose name is given without <c>durability_</c>.</summary>
    public static void Add(Exposition page, string field, string value)
    {
        switch (field)
        {
            case "mode":
                page.Add(Prefix + "on", Flag(value == "on"));
                break;
            case "state" when value != "off":
                foreach (string state in States) page.Add(Prefix + "state", Flag(value == state), ("state", state));
                break;
            case "warnings":
                foreach (string kind in Warnings)
                    page.Add(Prefix + "warning", Flag(Array.IndexOf(value.Split(','), kind) >= 0), ("kind", kind));
                break;
            case "storage":
                foreach (string state in StorageStates) page.Add(Prefix + field, Flag(value == state), ("state", state));
                break;
            case "storage_error" or "cannot_store" or "hears" or "slots" or "slots_taken" or "data_primary" or "move_shards" or "kept_file":
                break;
            case "commit":
                page.Add(Prefix + "commit_majority", Flag(value == "majority"));
                break;
            case "voters" or "catching_up":
                int count = value.Split(',', StringSplitOptions.RemoveEmptyEntries).Length;
                page.Add(Prefix + field, count.ToString(CultureInfo.InvariantCulture));
                break;
            case "commit_lag_ms":
                page.Add(Prefix + "commit_lag_seconds",
                    (long.Parse(value, CultureInfo.InvariantCulture) / 1000.0).ToString(CultureInfo.InvariantCulture));
                break;
            case "elections" or "removals":
                page.Add(Prefix + field + "_total", value);
                break;
            case not ("shard" or "primary" or "in_sync" or "waits_for" or "stop_reason" or "commit_reason"):
                page.Add(Prefix + field, value);
                break;
        }
    }

    private static string Flag(bool holds) => holds ? "1" : "0";
}
