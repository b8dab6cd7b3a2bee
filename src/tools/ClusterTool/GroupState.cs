using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.ClusterTool;

/// <summary>What a node's reply to INFO says about its key groups. Other servers have none.</summary>
public sealed class GroupState(InfoFields info)
{
    public KeyGroups Groups { get; } = KeyGroupsField.Read(info["cluster_key_groups"]);

    /// <summary>The number of changes that have been made or called off.</summary>
    public long Version => info.Number("cluster_key_groups_version") ?? 0;

    public bool IsChanging => info.Number("cluster_key_groups_changing") == 1;

    /// <summary>The move for which this node has closed keys, or null.</summary>
    public GroupMove? Move => GroupMove.Parse(Encoding.ASCII.GetString(KeyGroup.Unescape(info["cluster_key_groups_move"] ?? "") ?? []));

    /// <summary>The id of the client that may use the closed keys, or null.</summary>
    public string? MoverId => info["cluster_key_groups_mover"];

    /// <summary>The time since its last request; null without such a client.</summary>
    public long? MoverIdleMs => info.Number("cluster_key_groups_mover_idle_ms");

    /// <summary>Why this node has called the last change off, or null.</summary>
    public string? CalledOff => info["cluster_key_groups_called_off"];

    /// <summary>Null after an error, which is printed.</summary>
    public static GroupState? Of(ClusterNode node) =>
        node.Ask(out Reply info, "INFO", "cluster") ? new GroupState(new InfoFields(info.Text)) : null;

    /// <summary>The groups of a cluster with the figures of their slots; null after an error, which is printed.</summary>
    public static List<GroupFigures>? Figures(ClusterMap map)
    {
        var all = new Dictionary<string, GroupFigures>();
        foreach (ClusterNode master in map.Masters)
        {
            if (Of(master) is not { } state) return null;
            foreach (KeyGroup group in state.Groups.All)
            {
                if (state.FiguresOf(group, master) is { } figures) all[group.Name] = figures;
                else all.TryAdd(group.Name, new GroupFigures(group, null, 0, 0, 0));
            }
        }

        return [.. all.Values];
    }

    /// <summary>Prints the groups of a cluster; false after an error.</summary>
    public static bool Show(ClusterMap map, ClusterLog log)
    {
        if (Figures(map) is not { } all) return false;
        if (all.Count > 0) log.Step(">>> Key groups. All keys of a group are in one slot, and so on one shard. Other keys can share it");
        foreach ((KeyGroup group, ClusterNode? owner, long keys, long bytes, long calls) in all)
        {
            string count = keys == 1 ? "1 key" : $"{keys} keys";
            string use = owner is null ? "" : $" on {owner.Address} | whole slot: {count} | {bytes} bytes | {calls} calls";
            log.Line($"{group} -> slot {group.Slot}{use}");
        }

        return true;
    }

    /// <summary>Null unless the node is the primary of the group's slot.</summary>
    public GroupFigures? FiguresOf(KeyGroup group, ClusterNode node)
    {
        if (info[$"key_group_{group.Name}"] is not { } line) return null;
        long Figure(string name) =>
            line.Split(',').Select(static pair => pair.Split('=')).Where(pair => pair[0] == name).Sum(pair => CNumber.Integer(pair[^1]));
        return new GroupFigures(group, node, Figure("keys"), Figure("bytes"), Figure("calls"));
    }
}

/// <summary>A key group, the primary that reports its slot, and what that slot has.</summary>
public sealed record GroupFigures(KeyGroup Group, ClusterNode? Owner, long Keys, long Bytes, long Calls);
