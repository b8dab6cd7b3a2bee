using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>
/// Decides whether add-node may add a node. This is checked before the node is changed, because joining a cluster cannot be undone.
/// </summary>
/// <param name="Endpoint">The address of the node.</param>
/// <param name="Self">Its own line in its CLUSTER NODES.</param>
/// <param name="Others">The other nodes that it knows.</param>
/// <param name="KeyCount">Its number of keys.</param>
/// <param name="IsMember">Whether the cluster knows it.</param>
public sealed record Admission(Endpoint Endpoint, NodeView Self, IReadOnlyList<NodeView> Others, long KeyCount, bool IsMember)
{
    /// <summary>Writes the commands that help.</summary>
    public CommandText Commands { get; init; } = CommandText.Plain;

    /// <summary>The ids of the nodes of the cluster.</summary>
    public IReadOnlyCollection<string> MemberIds { get; init; } = [];

    /// <summary>Why the node cannot be added, and what to do about it; null if it can.</summary>
    public string? Refusal()
    {
        bool isEmpty = KeyCount == 0 && Self.Slots.Count == 0;
        if (IsMember)
        {
            // An earlier run was interrupted after CLUSTER MEET, and can be repeated.
            if (isEmpty && !Self.IsSlave && !Others.Any(o => o.MasterId == Self.Id)) return null;
            return $"[ERR] Node {Endpoint} is already a member of this cluster. To make it a replica of another master, use:\n"
                + Command("CLUSTER REPLICATE <master id>");
        }

        // The member that an earlier run let it meet has crashed before it stored that. A former primary has an epoch.
        if (isEmpty && Self is { IsSlave: false, Epoch: 0 } && Others.All(o => o.InHandshake || MemberIds.Contains(o.Id))) return null;
        if (KeyCount > 0 || Others.Any(o => !o.InHandshake))
        {
            return $"[ERR] Node {Endpoint} is not empty. Either the node already knows other nodes (check with CLUSTER NODES) "
                + "or contains some key in database 0.\nIf it has been removed from a cluster, start it with an empty directory. "
                + "Keep the old one, which may have the only copy of its keys.";
        }

        if (isEmpty) return null;
        return $"[ERR] Node {Endpoint} has no keys, but claims {Self.Slots.Count} slots. If it joined, it could take them from their "
            + "masters, which would "
            + $"then delete the keys in them. Make it give them up first:\n{Command("CLUSTER RESET")}";
    }

    private string Command(string text) => $"  {Commands.Node(Endpoint.Host, Endpoint.Port, text)}";
}
