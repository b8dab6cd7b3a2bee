using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>
/// The options that choose how values are stored. A node converts a value as it arrives, and never back, and a set can need many times
/// the memory in another encoding. So a cluster must have these options before its first key.
/// </summary>
internal static class EncodingOptions
{
    /// <summary>Those that apply to a value from a dump or from RESTORE. All are numbers.</summary>
    public static string[] OfLoading { get; } =
    [
        "hash-max-listpack-entries", "hash-max-listpack-value", "list-compress-depth", "list-max-listpack-size", "set-max-intset-entries",
        "set-max-listpack-entries", "set-max-listpack-value", "zset-max-listpack-entries", "zset-max-listpack-value",
    ];

    // The others apply to writes, such as those that an import follows.
    private static string[] All { get; } =
        [.. OfLoading, "hll-sparse-max-bytes", "stream-node-max-bytes", "stream-node-max-entries", "ts-chunk-size-bytes", "ts-encoding"];

    /// <summary>Those that a server has; null if it refuses CONFIG GET.</summary>
    public static Dictionary<string, string>? Of(ClusterNode server)
    {
        Dictionary<string, string> options = [];
        foreach (string name in All)
        {
            if (!server.TryRequest(out Reply reply, out _, "CONFIG", "GET", name)) return null;
            // Before Redis 7.0, an option has only its former name, and CONFIG GET takes only one.
            string former = name.Replace("listpack", "ziplist", StringComparison.Ordinal);
            if (reply.Elements is [] && former != name && !server.TryRequest(out reply, out _, "CONFIG", "GET", former)) return null;
            if (reply.Elements is [_, { Text.Length: > 0 } value]) options[name] = value.Text.ToLowerInvariant();
        }

        return options;
    }

    /// <summary>Those among the <see cref="SavedSettings"/> of a backup; none without such.</summary>
    public static Dictionary<string, string> In(byte[]? settings) =>
        (settings is null ? [] : MemorySettings.OptionsIn(settings) ?? []).Where(static option => All.Contains(option.Key)).ToDictionary();

    /// <summary>Those with which a node will load values once it has the copied ones. It lacks those that are unknown.</summary>
    public static Dictionary<string, string> PlannedFor(ClusterNode target, Dictionary<string, string> copied) =>
        copied.UnionBy(Of(target) ?? [], static option => option.Key).Where(static option => OfLoading.Contains(option.Key)).ToDictionary();

    /// <summary>Gives them to each node that has others. Returns an error, or null.</summary>
    public static string? SetOn(ClusterMap map, Dictionary<string, string> wanted)
    {
        // With shared settings, the first CONFIG SET returns when the other nodes have them too.
        foreach (ClusterNode node in map.Nodes)
        {
            if (ChangesOf(node, wanted) is [_, ..] changes && !node.TryRequest(out _, out string fault, ["CONFIG", "SET", .. changes]))
                return $"The encoding options cannot be set on {node.Address}: {fault}";
        }

        return null;
    }

    /// <summary>The step for that, which must precede the keys; none if the cluster has these options.</summary>
    public static PlanStep[] Steps(ClusterMap map, Dictionary<string, string> wanted, ClusterLog log)
    {
        string[] changes = map.Nodes.Select(node => ChangesOf(node, wanted)).FirstOrDefault(static it => it.Length > 0) ?? [];
        return changes is [] ? [] : [new PlanStep("encodings", $"Set the encoding options {string.Join(' ', changes)}", Run)];

        bool Run()
        {
            if (SetOn(map, wanted) is not { } error) return true;
            log.Bad($"[ERR] {error}");
            return false;
        }
    }

    // Names and values for CONFIG SET. A node that hides its options gets all.
    private static string[] ChangesOf(ClusterNode node, Dictionary<string, string> wanted)
    {
        if (wanted.Count == 0) return [];
        Dictionary<string, string>? own = Of(node);
        return [.. wanted.Where(option => own is null || own.GetValueOrDefault(option.Key, option.Value) != option.Value)
            .SelectMany(static option => (string[])[option.Key, option.Value])];
    }
}
