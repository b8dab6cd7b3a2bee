using System.Linq;

namespace Hexad.Control;

/// <summary>A change of the key groups, or a move of keys for one, that has not ended.</summary>
public static class GroupChangeFinding
{
    /// <summary>After this time without a request, the client that moves keys counts as gone.</summary>
    public const int MoverSilenceMs = 10_000;

    /// <summary>Whether a command or the manager is moving keys.</summary>
    public static bool IsMoving(ObservedCluster cluster) =>
        cluster.Nodes.Any(static node => node.Info.Number("cluster_key_groups_mover_idle_ms") < MoverSilenceMs);

    /// <summary>Null if neither is open.</summary>
    public static Finding? Of(ObservedCluster cluster, CommandText commands)
    {
        ObservedNode? closed = cluster.Nodes.FirstOrDefault(static node => node.Info["cluster_key_groups_move"] is not null);
        ObservedNode[] changing = [.. cluster.Nodes.Where(static node => node.Info["cluster_key_groups_changing"] == "1")];
        if (closed is null)
        {
            return changing.Length == 0 ? null : Finding.Risk(FindingCode.GroupsChanging, "", "A change of the key groups has not ended.",
                "The keys that it concerns get TRYAGAIN, and no slot moves.",
                WayOut(cluster, changing, commands) ?? "It ends by itself when all nodes are up. Remove a node that is lost for good.");
        }

        if (IsMoving(cluster))
        {
            return Finding.Note(FindingCode.GroupsChanging, "", "Keys are being moved to other key groups.",
                "Calls on these keys wait, and no slot moves.", "Wait for its end.");
        }

        string unless = cluster.Manager is null ? "Unless it is still running, finish it: " : "The manager ends it. If it does not: ";
        return Finding.Fault(FindingCode.GroupsChanging, "", "A move of keys to other key groups has not ended.",
            "Calls on these keys wait or get TRYAGAIN, and no slot moves.",
            WayOut(cluster, changing, commands) ?? unless
            + commands.ForCluster("key-groups", closed.Address, commands.Option("move-keys")).If(Precondition.Persists));
    }

    // Null unless the nodes cannot end the change by themselves.
    private static Remedy? WayOut(ObservedCluster cluster, ObservedNode[] changing, CommandText commands)
    {
        // While a slot is not served, an absent node may have the only copy of some keys.
        bool mayForget = cluster.CoveredSlots == Layout.SlotCount && !cluster.Nodes.Any(static node => node.HasStopped);
        NodeView[] lost = [.. cluster.Missing.Where(static view => view.IsGone)];
        if (!mayForget || lost.Length == 0 || changing.Length < cluster.Nodes.Count || cluster.Manager is null) return null;
        ObservedNode asked = cluster.Nodes[0];
        // No machine can join meanwhile, which a drain may need.
        return "If it stays so, it needs the nodes that are down. Start them. If they are gone for good, begin with: "
            + Remedy.Join("\n", lost.Select(view =>
                commands.ForNode(asked.Host, asked.Port, "CLUSTER", "FORGET", view.Id).If(Precondition.GoneForGood, view.Id)));
    }
}
