using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>The INFO of six nodes, as the tool and as the dashboard get it. Nodes 4, 5 and 6 are the replicas of 1, 2 and 3.</summary>
internal sealed class ClusterState
{
    private static readonly string[] Slots = ["0-5460", "5461-10922", "10923-16383"];

    private readonly Dictionary<string, string>[] _info = [.. Enumerable.Range(0, 7).Select(static _ => new Dictionary<string, string>())];
    private readonly HashSet<int> _gone = [];
    private readonly HashSet<string> _busy = [];

    /// <summary>A change names some nodes, and "gone", "busy", "durable" or a line of their INFO, where @1 is the id of node 1.</summary>
    public ClusterState(string[] changes)
    {
        foreach (string[] change in changes.Select(static change => change.Split(' ', 2)))
            foreach (char digit in change[0]) Apply(digit - '0', change[1]);
    }

    private static string Id(int node) => new((char)('0' + node), 40);

    private static int PrimaryOf(int node) => (node - 1) % 3 + 1;

    private static string Address(int node) => $"m{node}:{7000 + node}";

    public JsonObject Status() => new() { ["isHealthy"] = true, ["nodes"] = new JsonArray([.. Enumerable.Range(1, 6).Select(Status)]) };

    private void Apply(int node, string change)
    {
        int primary = PrimaryOf(node);
        if (change is "gone" or "busy") _gone.Add(node);
        if (change == "busy") _busy.Add(Id(node));
        string[] lines = change is "gone" or "busy" ? [] : change != "durable" ? [change] :
        [
            "durability_mode:on", $"durability_state:{(node == primary ? "primary" : "in-sync")}", $"durability_shard:s{primary}",
            "durability_term:1", "durability_takeover_time:0", $"durability_in_sync:@{primary},@{primary + 3}",
            "durability_voters:@1,@2,@3",
        ];
        foreach (string[] line in lines.Select(static line => line.Split(':', 2)))
            _info[node][line[0]] = Regex.Replace(line[1], @"@(\d)", static match => Id(match.Value[1] - '0'));
    }

    private string Info(int node) => string.Concat(_info[node].Select(static line => $"{line.Key}:{line.Value}\r\n"));

    private List<NodeView> Views(int self)
    {
        Assert.True(NodeView.TryParse(string.Join('\n', Enumerable.Range(1, 6).Select(node =>
            $"{Id(node)} {Address(node)}@1 {(node == self ? "myself," : "")}"
            + (node <= 3 ? $"master - 0 0 1 connected {Slots[node - 1]}" : $"slave {Id(node - 3)} 0 0 1 connected"))), out var views));
        return views;
    }

    private ObservedNode Examine(int node)
    {
        List<NodeView> views = Views(node);
        return new ObservedNode(Address(node), views[node - 1], views.Where(static view => !view.IsMyself), Info(node))
        {
            Options = new Dictionary<string, string> { ["io-threads"] = _info[node].GetValueOrDefault("io_threads", "1") },
        };
    }

    public IEnumerable<string> OfTool()
    {
        ObservedNode[] nodes = [.. Enumerable.Range(1, 6).Except(_gone).Select(Examine)];
        var cluster = new ObservedCluster(nodes)
        {
            Absences = _gone.Where(node => _busy.Contains(Id(node))).ToDictionary(Address, static _ => Absence.LongScript),
        };
        var shards = new ShardHealth(cluster, CommandText.Plain);
        IEnumerable<string> lines = new Diagnosis(cluster, CommandText.Plain).Findings()
            .Concat(shards.Losses()).Append(StandbyTrouble()).OfType<Finding>().Select(static finding => finding.ToLine());
        return ChangeFindings.WarningOf(nodes, CommandText.Plain) is { } warning ? lines.Append(warning) : lines;
    }

    // CLUSTER STANDBY STATUS has the worst shard, which is the second here.
    private Finding? StandbyTrouble()
    {
        string Field(int node, string name) => _info[node].GetValueOrDefault("standby_" + name, name == "state" ? "none" : "");
        StandbyState[] states =
            [.. Enumerable.Range(1, 3).Select(node => Enum.Parse<StandbyState>(Field(node, "state"), ignoreCase: true))];
        if (states.All(static state => state == StandbyState.None)) return LagCommand.Trouble(Info(1), CommandText.Plain);
        var status = new StandbyStatus(states.Distinct().Count() > 1 ? StandbyState.Mixed : states[0], states.Contains(StandbyState.None))
        {
            Source = Field(2, "source"),
            Stamp = CNumber.Integer(Field(2, "promotable_stamp")),
            LagMs = CNumber.Integer(Field(2, "lag_ms")) is >= 0 and long lagMs ? lagMs : null,
            Cause = Field(2, "cause"),
            Detail = Field(2, "cause_detail"),
        };
        return StandbyText.Trouble(Address(1), status, ClusterLog.CommandsFor());
    }

    private JsonObject Status(int node) => new()
    {
        ["id"] = Id(node),
        ["address"] = Address(node),
        ["role"] = node <= 3 ? "primary" : "replica",
        ["primary"] = node <= 3 ? null : Id(node - 3),
        ["slots"] = node <= 3 ? Slots[node - 1] : "",
        ["health"] = _gone.Contains(node) && !_busy.Contains(Id(node)) ? "failed" : "ok",
        ["isBusy"] = _busy.Contains(Id(node)),
        ["isMyself"] = node == 1,
        ["report"] = JsonNode.Parse(Web.NodeReport.Of(Info(node))),
    };
}
