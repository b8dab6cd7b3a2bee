using System.Linq;
using Hexad.Control;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>What the tools conclude where a member in sync may lack writes. Nodes 1 to 3 are members, and 4 and 5 further voters.</summary>
public sealed class MajorityAdviceTests
{
    private const string Whole = "No acknowledged write is lost", Doubt = "It may lack the last writes";

    [Theory]
    [InlineData("all", "245", Whole)]
    [InlineData("majority", "245", Doubt)]
    [InlineData("majority", "2345", Whole)]
    public void One_survivor_has_all_writes_only_if_all_have_committed(string commit, string responding, string expected)
    {
        Incident stop = RecoveryPlan.Of(Observe(commit, responding, replicaState: "stopped").Nodes).Incidents[0];
        Assert.Equal([expected], new[] { Whole, Doubt }.Where(stop.Ways[^1].Effect.Contains));
        Assert.Equal(responding.Contains('3') ? "m3:1" : "m2:1", stop.Ways[^1].Orders[0].Address);
    }

    [Fact]
    public void A_member_that_has_missed_its_removal_vouches_for_nobody()
    {
        ObservedNode current = Observe("majority", "2345", replicaState: "stopped", inSync: "136").Find(Ids("3"))!;
        ObservedCluster stale = Observe("majority", "2345", replicaState: "stopped", inSync: "1236");
        Incident stop = RecoveryPlan.Of([.. stale.Nodes.Select(node => node.Id == current.Id ? current : node)]).Incidents[0];
        Assert.Contains(Doubt, stop.Ways[^1].Effect);
    }

    [Theory]
    [InlineData("all", "1245", "", 1, false)]
    [InlineData("majority", "1245", "", 1, true)]
    [InlineData("majority", "12345", "", 1, false)]
    [InlineData("majority", "12345", "3", 2, true)]
    [InlineData("majority", "12345", "3", 3, false)]
    public void A_machine_may_go_only_if_two_current_copies_stay(string commit, string responding, string behind, int goes, bool isNeeded)
    {
        var check = new DepartureCheck(Observe(commit, responding, behind), new ManagedMachine($"m{goes}", [$"m{goes}:1"]));
        Assert.Equal(isNeeded, check.WhyNeeded() is not null);
    }

    [Theory]
    [InlineData("all", null)]
    [InlineData("majority", "The loss of zone a would stop the shard of m1:1.")]
    public void Two_of_three_copies_must_not_share_a_zone(string commit, string? expected)
    {
        var cluster = new ObservedCluster(Observe(commit, "12345").Nodes
            .Select(static (node, index) => node with { Location = new($"{"aabcd"[index]}", node.Host) }));
        Assert.Equal(expected, new OutageForecast(cluster, CommandText.Plain).Findings().SingleOrDefault()?.Problem);
    }

    [Fact]
    public void A_member_that_is_catching_up_is_a_risk()
    {
        Finding found = Assert.Single(new ShardHealth(Observe("majority", "12345", behind: "3"), CommandText.Plain).Faults());
        Assert.Equal((FindingCode.NotInSync, Severity.Risk, "m3:1"), (found.Code, found.Severity, found.Subject));
        Assert.Contains("catching up", found.Problem);
    }

    private static string Ids(string nodes) => string.Join(',', nodes.Select(static node => new string(node, 40)));

    private static ObservedCluster Observe(
        string commit, string responding, string behind = "", string replicaState = "in-sync", string inSync = "123")
    {
        string View(char node, char self) => $"{Ids($"{node}")} m{node}:1@2 {(node == self ? "myself," : "")}"
            + (node is '2' or '3' ? $"slave {Ids("1")}" : "master -") + $" 0 0 1 {(responding.Contains(node) ? "" : "dis")}connected"
            + (node == '1' ? " 0-16383" : "");
        string[] Fields(char node) => node > '3' ? ["mode:off", "state:off"] :
        [
            "mode:on", $"state:{(node == '1' ? "primary" : behind.Contains(node) ? "syncing" : replicaState)}",
            "shard:s", "term:1", $"commit:{commit}",
            $"in_sync:{Ids(inSync)}", $"voters:{Ids("12345")}", $"catching_up:{Ids(behind)}", "life_in_sync:1",
            "data_state:known", "data_term:1", $"data_offset:{node}",
        ];
        return new ObservedCluster(responding.Select(self => ObservedNode.Of($"m{self}:1",
            string.Concat(Fields(self).Select(static line => $"durability_{line}\r\n")),
            string.Join('\n', "12345".Select(node => View(node, self))))!));
    }
}
