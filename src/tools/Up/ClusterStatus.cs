using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;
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

/// <summary>The replies of a node to CLUSTER NODES and INFO; null if it did not respond.</summary>
public sealed record NodeAnswers(Endpoint Endpoint, string? ClusterNodes, string? Info, bool IsInstance = true)
{
    /// <summary>Which silent primary the node has replaced in its last failover, and after how long; or null.</summary>
    public string? LastFailover => Info is not null && InfoText.Field(Info, "cluster_last_takeover_from") is { } replaced
        ? $"{Endpoint} replaced {replaced} after {InfoText.Number(Info, "cluster_last_takeover_ms") / 1000.0:F3} s" : null;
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
    public static IReadOnlyList<NodeView> Members(IEnumerable<NodeAnswers> answers) =>
        answers.Select(Views).MaxBy(views => views.Count)?.FindAll(v => v.Port != 0 && !v.InHandshake) ?? [];

    /// <summary>Computes the state of the members of the cluster; of all instances if none responds.</summary>
    public static ClusterStatus Of(IReadOnlyList<NodeAnswers> answers)
    {
        IReadOnlyList<NodeView> members = Members(answers);
        List<NodeAnswers> shown = answers.Where(a => members.Count == 0 || members.Any(m => IsAt(m, a.Endpoint))).ToList();
        var selves = new Dictionary<Endpoint, NodeView>();
        foreach (NodeAnswers reply in shown)
        {
            if (Views(reply).Find(v => v.IsMyself) is { } me) selves[reply.Endpoint] = me;
        }

        List<StatusRow> rows = shown.Select(a => WithDurability(Row(a, shown, selves, members), StatusOf(a))).ToList();
        int served = selves.Values.Where(v => !v.IsSlave).Sum(v => v.Slots.Count);
        int masters = selves.Values.Count(v => !v.IsSlave && v.Slots.Count > 0);
        bool isHealthy = served == Layout.SlotCount && rows.TrueForAll(r => r.IsHealthy);
        string summary = $"{rows.Count(r => r.IsHealthy)} of {rows.Count} nodes healthy, "
            + $"{masters} {(masters == 1 ? "primary serves" : "primaries serve")} {served} of {Layout.SlotCount} slots";
        var durable = new ShardHealth(
            [.. selves.Select(self => new ShardNode($"{self.Key}", self.Value, StatusOf(shown.First(a => a.Endpoint == self.Key))))],
            members, CommandText.Plain);
        if (durable.Count > 0) summary += durable.WithOneCopy == 0 ? ", durable" : $", durable, {durable.WithOneCopy} with one copy";
        KeyGroups groups = new GroupState(shown.Find(static a => a.Info is not null)?.Info ?? "").Groups;
        int sampleSlot = groups.SlotOf(Encoding.ASCII.GetBytes(Hints.SampleKey)).Value;
        int outside = answers.Except(shown).Count(static a => a.Info is not null);
        if (outside > 0) summary += $"; {outside} more {(outside == 1 ? "runs" : "run")} outside the cluster";
        return new ClusterStatus(summary, isHealthy, rows)
        {
            IsSingleShard = shown.Exists(static a => a.Info is { } info && InfoText.Number(info, "cluster_single_shard") == 1),
            IsDurable = durable.Count > 0,
            SampleKeyPrimary = selves.Where(self => !self.Value.IsSlave && self.Value.Slots.Has(sampleSlot))
                .Select(static self => $"{self.Key}").FirstOrDefault(),
            Stops = [.. durable.Stops().Select(static stop => stop.ToLine())],
        };
    }

    /// <summary>Whether a line of CLUSTER NODES is about the node at this address.</summary>
    public static bool IsAt(NodeView view, Endpoint endpoint) => view.Host == endpoint.Host && view.Port == endpoint.Port;

    private static List<NodeView> Views(NodeAnswers reply) =>
        reply.ClusterNodes is { } text && NodeView.TryParse(text, out List<NodeView> views) ? views : [];

    private static StatusRow Row(NodeAnswers reply, IReadOnlyList<NodeAnswers> all, Dictionary<Endpoint, NodeView> selves,
        IReadOnlyList<NodeView> members)
    {
        string address = reply.Endpoint.ToString();
        if (reply.Info is not { } info || !selves.TryGetValue(reply.Endpoint, out NodeView? me))
        {
            NodeView? seen = members.FirstOrDefault(m => IsAt(m, reply.Endpoint));
            string state = seen is null ? "down" : seen.Has("fail") ? "down, failed" : seen.Has("fail?") ? "down, suspected" : "down";
            return new StatusRow(address, seen?.Id[..IdLength] ?? "", state, "", "", "", "", "", IsHealthy: false, Pid: null,
                reply.IsInstance);
        }

        string id = me.Id[..IdLength];
        string keys = Keys(info).ToString();
        string ops = InfoText.Field(info, "instantaneous_ops_per_sec") ?? "";
        string memory = InfoText.Field(info, "used_memory_human") ?? "";
        string? pid = InfoText.Field(info, "process_id");
        if (!me.IsSlave)
            return new StatusRow(address, id, "primary", SlotsText(me.Slots), keys, "", ops, memory, IsHealthy: true, pid,
                reply.IsInstance);
        Endpoint? master = selves.FirstOrDefault(s => s.Value.Id == me.MasterId).Key;
        bool linked = InfoText.Field(info, "master_link_status") == "up";
        string lag = linked ? Lag(info, all.FirstOrDefault(a => a.Endpoint == master)?.Info) : "link down";
        return new StatusRow(address, id, "replica", $"of {master?.ToString() ?? Name(me.MasterId, members)}", keys, lag, ops, memory,
            linked, pid, reply.IsInstance);
    }

    private static DurabilityStatus? StatusOf(NodeAnswers reply) => reply.Info is { } info ? DurabilityStatus.Of(info) : null;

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

    private static string Lag(string info, string? masterInfo)
    {
        if (masterInfo is null) return "";
        long behind = Math.Max(0, InfoText.Number(masterInfo, "master_repl_offset") - InfoText.Number(info, "slave_repl_offset"));
        long silence = InfoText.Number(info, "master_last_io_seconds_ago");
        return silence <= UsualSilenceSeconds ? $"{behind} B" : $"{behind} B, {silence} s";
    }

    private static long Keys(string info) => InfoText.Databases(info).Sum(database => InfoText.KeyCount(info, database, "keys"));
}
