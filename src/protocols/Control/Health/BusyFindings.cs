using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>Commands that keep a node from serving its other clients.</summary>
internal static class BusyFindings
{
    private const long ShownForMs = 3_600_000;

    /// <summary>A node does not respond, and others get its signs of life.</summary>
    public static Finding Running(NodeView node) => new(
        node.IsSlave || node.Slots.Count == 0 ? Severity.Risk : Severity.Fault, FindingCode.NodeBusy, node.Address,
        $"Node {node.Address} is busy with a slow command.", "Its clients wait until that has ended.",
        "Wait. A primary keeps its role until cluster-durable-script-timeout has passed.");

    /// <summary>The last command of over a second on each node, for an hour.</summary>
    public static IEnumerable<Finding> Recent(ObservedCluster cluster, CommandText commands) =>
        from node in cluster.Reported
        let ageMs = node.Info.Number("long_command_age_ms")
        where ageMs < ShownForMs
        select Finding.Note(FindingCode.LongCommand, node.Address,
            $"{node.Info["long_command_name"]?.ToUpperInvariant().Replace('|', ' ')} blocked {node.Address} for "
                + $"{node.Info.Number("long_command_duration_ms") / 1000.0:F1} s, {ageMs / 1000} s ago.",
            $"The client {node.Info["long_command_client"]} sent it, and all others had to wait.",
            "Split such work into smaller commands, for example with SCAN instead of KEYS. To see recent slow commands: "
                + commands.ForNode(node.Host, node.Port, "SLOWLOG", "GET"));
}
