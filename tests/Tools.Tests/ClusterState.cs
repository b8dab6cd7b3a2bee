using System.Collections.Generic;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Control;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>The INFO of six nodes. Nodes 4, 5 and 6 are the replicas of 1, 2 and 3.</summary>
internal sealed class ClusterState
{
    private static readonly string[] Slots = ["0-5460", "5461-10922", "10923-16383"];

    private readonly Dictionary<string, string>[] _info = [.. Enumerable.Range(0, 7).Select(static _ => new Dictionary<string, string>())];
    private readonly HashSet<int> _gone = [];
    private readonly HashSet<string> _busy = [];

    /// <summary>A change names some nodes, and "gone", "busy", "durable" or a line of INFO, where @1 is the id of node 1.</summary>
    public ClusterState(string[] changes)
    {
        foreach (string[] change in changes.Select(static change => change.Split(' ', 2)))
            foreach (char digit in change[0]) Apply(digit - '0', change[1]);
    }

    private static string Id(int node) => new((char)('0' + node), 40);

    private static int PrimaryOf(int node) => (node - 1) % 3 + 1;

    private static string Address(int node) => $"m{(node <= 3 ? node : (node % 3) + 1)}:{7000 + node}";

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

    /// <summary>The findings of an observer that has the INFO of these nodes.</summary>
    public List<Finding> Findings(params int[] reported) => new Diagnosis(Observe(reported), CommandText.Plain).Findings();

    public ObservedCluster Observe(params int[] reported) =>
        new(Enumerable.Range(1, 6).Except(_gone).Select(node => Observe(node, reported.Contains(node))))
        {
            Absences = _gone.Where(node => _busy.Contains(Id(node))).ToDictionary(Address, static _ => Absence.LongScript),
        };

    private ObservedNode Observe(int node, bool hasReported) =>
        new(Address(node), Views(node)[node - 1], Views(node).Where(static view => !view.IsMyself), hasReported ? Info(node) : "")
        {
            HasReported = hasReported,
        };
}
