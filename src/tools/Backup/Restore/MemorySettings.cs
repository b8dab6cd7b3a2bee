using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Durability;

namespace Hexad.Backup;

/// <summary>
/// The shared options that depend on the size of the machines. Settings of another time or cluster must get the right values before
/// their import, since a lower limit evicts keys or refuses writes at once.
/// </summary>
public static class MemorySettings
{
    internal const string Limit = "option:maxmemory", Backlog = "option:repl-backlog-size";

    /// <summary>Both in a reply to CONFIG GET; null if one is missing, or is no size.</summary>
    public static (long LimitBytes, long BacklogBytes)? In(Reply options) =>
        InfoFields.NumberIn(options.Find("maxmemory")?.Text) is long limitBytes and >= 0
        && InfoFields.NumberIn(options.Find("repl-backlog-size")?.Text) is long backlogBytes and >= 0 ? (limitBytes, backlogBytes) : null;

    /// <summary>Sets both in a payload of CLUSTER SETTINGS. An unreadable one stays as it is, and the node reports it.</summary>
    public static byte[] With(byte[] settings, long limitBytes, long backlogBytes)
    {
        Dictionary<string, string?> sizes = new() { [Limit] = $"{limitBytes}", [Backlog] = $"{backlogBytes}" };
        return SharedDocument.Decode(settings)?.With(sizes).Encode() ?? settings;
    }

    /// <summary>All options in a payload of CLUSTER SETTINGS; null if it is unreadable or empty.</summary>
    public static Dictionary<string, string>? OptionsIn(byte[] settings) =>
        SharedDocument.Decode(settings)?.Under("option:").ToDictionary(static entry => entry.Name, static entry => entry.Value);

    /// <summary>Machines keep their sizes, and other clusters if their data needs that. Null after an error, which is printed.</summary>
    internal static byte[]? Fit(byte[] saved, ClusterMap map, ClusterLog log)
    {
        if (!log.Commands.IsOnMachine)
        {
            long savedBytes = CNumber.Integer(SharedDocument.Decode(saved)?[Limit] ?? "0");
            if (savedBytes <= 0) return saved;
            long?[] usedBytes = [.. map.Masters.Select(UsedBytesOf)];
            if (usedBytes.Contains(null)) return null;
            if (usedBytes.Max() <= savedBytes) return saved;
            log.Warn($"*** The cluster keeps its own maxmemory, since a shard uses more than the backup's {savedBytes} bytes.");
        }

        if (!map.Nodes[0].Ask(out Reply own, "CONFIG", "GET", "maxmemory", "repl-backlog-size")) return null;
        if (In(own) is var (limitBytes, backlogBytes)) return With(saved, limitBytes, backlogBytes);
        log.Bad($"[ERR] {map.Nodes[0].Address} has not reported its memory limits.");
        return null;
    }

    private static long? UsedBytesOf(ClusterNode primary) =>
        primary.Ask(out Reply info, "INFO", "memory") ? InfoText.Number(info.Text, "used_memory") : null;
}
