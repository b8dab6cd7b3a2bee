using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Up;

/// <summary>One row of the table: the state of an instance. The texts are empty if it does not respond.</summary>
/// <param name="Address">Its address.</param>
/// <param name="Id">The first digits of its node id.</param>
/// <param name="Role">primary, replica, or why it does not serve.</param>
/// <param name="Detail">The slots of a primary, or the address of a replica's primary.</param>
/// <param name="Keys">Its number of keys.</param>
/// <param name="Lag">Bytes that a replica is behind its primary, and the seconds since it last received data, if they are unusually
/// many.</param>
/// <param name="OpsPerSecond">Commands per second.</param>
/// <param name="Memory">Its memory usage.</param>
/// <param name="IsHealthy">Whether it responds, and a replica also replicates its primary.</param>
/// <param name="Pid">Its process id; null if it does not respond.</param>
/// <param name="IsInstance">Whether "hexad up" starts and stops it; false for a node that the user has added to the cluster.</param>
public sealed record StatusRow(
    string Address, string Id, string Role, string Detail, string Keys, string Lag, string OpsPerSecond, string Memory, bool IsHealthy,
        string? Pid, bool IsInstance);

/// <summary>An address that the table shows, with its node; null if that does not respond.</summary>
public sealed record WatchedNode(Endpoint Endpoint, ObservedNode? Node, bool IsInstance = true)
{
    /// <summary>Which silent primary the node has replaced in its last failover, and after how long; or null.</summary>
    public string? LastFailover => Node?.Info["cluster_last_takeover_from"] is { } replaced
        ? $"{Endpoint} replaced {replaced} after {Node.Info.Number("cluster_last_takeover_ms") / 1000.0:F3} s" : null;
}

/// <summary>The state of a cluster, computed from the replies of its nodes.</summary>
public sealed record ClusterStatus(string Summary, bool IsHealthy, IReadOnlyList<StatusRow> Rows)
{
    /// <summary>How the last failover went that this program has seen; null if it has seen none.</summary>
    public string? LastFailover { get; init; }

    /// <summary>Whether it has durable shards.</summary>
    public bool IsDurable { get; init; }

    /// <summary>Whether its nodes have <c>cluster-single-shard yes</c>.</summary>
    public bool IsSingleShard { get; init; }

    /// <summary>Why durable shards have stopped, and what helps.</summary>
    public IReadOnlyList<string> Stops { get; init; } = [];

    /// <summary>The address of the primary that serves <see cref="Hints.SampleKey"/>; null if none responds.</summary>
    public string? SampleKeyPrimary { get; init; }

    private const int IdLength = 8;

    // After many moves, the slots of a node are scattered. Their list would leave no room for the other columns.
    private const int MaxSlotsLength = 20;

    // A primary without writes still sends a ping every 10 seconds (repl-ping-replica-period).
    private const int UsualSilenceSeconds = 12;

    /// <summary>
    /// The members of the cluster, as the node that knows most of them sees it: an instance that the user has removed knows only itself.
    /// Empty if no node responds.
    /// </summary>
    public static IReadOnlyList<NodeView> Members(IEnumerable<WatchedNode> answers) =>
        [.. answers.Select(static a => a.Node?.Views).MaxBy(static views => views?.Count)?.Where(static view => view.Port != 0) ?? []];

    /// <summary>Computes the state of the members of the cluster; of all instances if none responds.</summary>
    public static ClusterStatus Of(IReadOnlyList<WatchedNode> answers)
    {
        IReadOnlyList<NodeView> members = Members(answers);
        List<WatchedNode> shown = answers.Where(a => members.Count == 0 || members.Any(m => IsAt(m, a.Endpoint))).ToList();
        var cluster = new ObservedCluster(shown.Select(static a => a.Node).OfType<ObservedNode>());
        List<StatusRow> rows = shown.ConvertAll(a => WithDurability(Row(a, cluster, members), a.Node?.Durability));
        ObservedNode[] primaries = [.. cluster.Nodes.Where(static node => node.Serves)];
        (int served, int masters) = (primaries.Sum(static node => node.Self.Slots.Count), primaries.Length);
        bool isHealthy = served == Layout.SlotCount && rows.TrueForAll(r => r.IsHealthy);
        string summary = $"{rows.Count(r => r.IsHealthy)} of {rows.Count} nodes healthy, "
            + $"{masters} {(masters == 1 ? "primary serves" : "primaries serve")} {served} of {Layout.SlotCount} slots";
        var durable = new ShardHealth(cluster, ClusterLog.CommandsFor());
        if (durable.Count > 0) summary += durable.WithOneCopy == 0 ? ", durable" : $", durable, {durable.WithOneCopy} with one copy";
        KeyGroups groups = cluster.Nodes is [var first, ..] ? new GroupState(first.Info).Groups : KeyGroups.None;
        int sampleSlot = groups.SlotOf(Encoding.ASCII.GetBytes(Hints.SampleKey)).Value;
        int outside = answers.Except(shown).Count(static a => a.Node is not null);
        if (outside > 0) summary += $"; {outside} more {(outside == 1 ? "runs" : "run")} outside the cluster";
        return new ClusterStatus(summary, isHealthy, rows)
        {
            IsSingleShard = cluster.Nodes.Any(static node => node.Info["cluster_single_shard"] == "1"),
            IsDurable = durable.Count > 0,
            SampleKeyPrimary = Array.Find(primaries, node => node.Self.Slots.Has(sampleSlot))?.Address,
            Stops = [.. durable.Stops().Select(static stop => stop.ToLine())],
        };
    }

    /// <summary>Whether a line of CLUSTER NODES is about the node at this address.</summary>
    public static bool IsAt(NodeView view, Endpoint endpoint) => view.Host == endpoint.Host && view.Port == endpoint.Port;

    private static StatusRow Row(WatchedNode reply, ObservedCluster cluster, IReadOnlyList<NodeView> members)
    {
        string address = reply.Endpoint.ToString();
        if (reply.Node is not { Info: var info, Self: var me })
        {
            NodeView? seen = members.FirstOrDefault(m => IsAt(m, reply.Endpoint));
            string state = seen is null ? "down" : seen.Has("fail") ? "down, failed" : seen.Has("fail?") ? "down, suspected" : "down";
            return new StatusRow(address, seen?.Id[..IdLength] ?? "", state, "", "", "", "", "", IsHealthy: false, Pid: null,
                reply.IsInstance);
        }

        string id = me.Id[..IdLength];
        string keys = info.Keys.ToString();
        string ops = info["instantaneous_ops_per_sec"] ?? "";
        string memory = info["used_memory_human"] ?? "";
        string? pid = info["process_id"];
        if (!me.IsSlave)
            return new StatusRow(address, id, "primary", SlotsText(me.Slots), keys, "", ops, memory, IsHealthy: true, pid,
                reply.IsInstance);
        ObservedNode? master = cluster.Find(me.MasterId);
        bool linked = info["master_link_status"] == "up";
        string lag = linked ? Lag(info, master?.Info) : "link down";
        return new StatusRow(address, id, "replica", $"of {master?.Address ?? Name(me.MasterId, members)}", keys, lag, ops, memory,
            linked, pid, reply.IsInstance);
    }

    private static StatusRow WithDurability(StatusRow row, DurabilityStatus? status) => status?.State switch
    {
        "syncing" or "electing" or "stopped" => row with { Role = status.State, IsHealthy = false },
        _ => row,
    };

    private static string SlotsText(SlotSet slots)
    {
        if (slots.Count == 0) return "none";
        string text = Layout.Text(slots, brackets: false);
        return text.Length <= MaxSlotsLength ? text : $"{slots.Count} in {Layout.Ranges(slots).Count} ranges";
    }

    /// <summary>The address of a node that does not respond, as another node knows it.</summary>
    private static string Name(string? id, IReadOnlyList<NodeView> members) =>
        members.FirstOrDefault(v => v.Id == id) is { } seen ? $"{seen.Host}:{seen.Port}" : id?[..IdLength] ?? "nobody";

    private static string Lag(InfoFields info, InfoFields? masterInfo)
    {
        if (masterInfo is null) return "";
        long behind = Math.Max(0, masterInfo.Number("master_repl_offset") - info.Number("slave_repl_offset") ?? 0);
        long silence = info.Number("master_last_io_seconds_ago") ?? 0;
        return silence <= UsualSilenceSeconds ? $"{behind} B" : $"{behind} B, {silence} s";
    }
}
