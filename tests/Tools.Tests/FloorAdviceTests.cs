using System.Linq;
using Hexad.Control;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>
/// What the tools conclude from a floor of two copies. Node 1 is the primary, 2 and 3 are its replicas, and all five nodes vote.
/// A change names some nodes, and a line of their INFO, in which @23 stands for the ids of nodes 2 and 3.
/// </summary>
public sealed class FloorAdviceTests
{
    private const string Lowered = "123 durability_floor:1", OldRelease = "123 durability_floor:", TwoInSync = "123 durability_in_sync:@12";
    private static readonly string[] Below =
        ["123 durability_in_sync:@1", "1 durability_warnings:one-copy,below-floor", "1 durability_waits_for:@23"];

    [Theory]
    [InlineData("145", "m2:1 does not respond. m3:1 does not respond.")]
    [InlineData("1245", "m2:1 cannot store: no space. m3:1 does not respond.", "2 durability_storage_error:no space")]
    [InlineData("1245", "m2:1 has damaged files.", "2 damaged_file:base.rdb", "2 loading:1")]
    [InlineData("1245", "m2:1 runs, but gets no data from m1:1", "2 master_link_status:down")]
    [InlineData("1245", "m2:1 confirms no writes.")]
    public void The_finding_names_each_replica_with_its_trouble_and_the_ways_on(string responding, string cause, params string[] changes)
    {
        Finding found = FindingIn(Observe(responding, [.. Below, .. changes]), CommandText.Plain);
        Assert.Equal((Severity.Fault, "m1:1"), (found.Severity, found.Subject));
        Assert.Contains(cause, found.Reason);
        Assert.StartsWith("Bring a replica back", found.Remedy.Text);
        Assert.Equal(["add-node", "recover"], found.Remedy.Commands.Select(static command => command.Verb));
    }

    [Fact]
    public void On_machines_the_finding_advises_a_join_and_leaves_one_copy_to_the_choice_of_the_operator() => Assert.Equal(
        [("token", Precondition.Chosen), ("recover", Precondition.Chosen)],
        FindingIn(Observe("145", Below), CommandText.Verbs).Remedy.Commands.Select(static command => (command.Verb, command.Condition)));

    [Fact]
    public void Without_a_majority_of_the_voters_the_finding_advises_no_join()
    {
        ObservedCluster cluster = Observe("14", [.. Below, "1 durability_warnings:one-copy,below-floor,no-majority"]);
        Assert.Equal(["recover"], FindingIn(cluster, CommandText.Verbs).Remedy.Commands.Select(static command => command.Verb));
    }

    [Fact]
    public void Recover_lets_the_primary_go_on_alone_and_says_that_writes_rest_on_one_disk()
    {
        var plan = RecoveryPlan.Of(Observe("145", Below).Nodes);
        Assert.Equal(IncidentKind.BelowFloor, plan.Incidents[0].Kind);
        Assert.Equal("Send CLUSTER FAILOVER TAKEOVER to m1:1", $"{Assert.Single(plan.Orders)}");
        Assert.Contains("rest on the disk of m1:1 alone", plan.Incidents[0].Ways[^1].Effect);
        Assert.Empty(plan.MustBeStopped);
    }

    [Theory]
    [InlineData("3 master_sync_in_progress:1", "3 master_link_status:down")]
    [InlineData("3 loading:1")]
    [InlineData("3 durability_state:syncing")]
    public void A_replica_that_catches_up_is_named_first_and_does_not_close_the_other_way(params string[] changes)
    {
        ObservedCluster cluster = Observe("1345", [.. Below, .. changes]);
        Incident incident = RecoveryPlan.Of(cluster.Nodes).Incidents[0];
        Assert.Equal("Wait for m3:1 to catch up.", incident.Ways[0].Action);
        Assert.Single(incident.Orders);
        Assert.StartsWith("Wait for m3:1", FindingIn(cluster, CommandText.Plain).Remedy.Text);
    }

    [Theory]
    [InlineData("1 durability_storage_error:no space")]
    [InlineData("1 durability_open_moves:1", "1 durability_move_shards:s")]
    public void A_primary_is_not_offered_to_go_on_alone_if_that_would_not_help_or_would_lose_keys(params string[] changes) =>
        Assert.Empty(RecoveryPlan.Of(Observe("145", [.. Below, .. changes]).Nodes).Orders);

    [Fact]
    public void A_move_to_a_lost_shard_can_be_abandoned_below_the_floor() => Assert.Equal([IncidentKind.OpenMove],
        RecoveryPlan.Of(Observe("145", [.. Below, "1 durability_open_moves:1", "1 durability_move_shards:lost"]).Nodes).Incidents
            .Where(static incident => incident.Orders.Count > 0).Select(static incident => incident.Kind));

    [Fact]
    public void A_primary_that_has_lost_its_voters_too_needs_the_promise_that_the_others_are_stopped()
    {
        var plan = RecoveryPlan.Of(Observe("1", [.. Below, "1 durability_warnings:below-floor,no-majority"]).Nodes);
        Assert.Equal(["m2:1", "m3:1"], plan.MustBeStopped);
        Assert.Contains("rest on the disk of m1:1 alone", plan.Incidents[0].Ways[^1].Effect);
    }

    [Fact]
    public void A_new_node_is_added_before_one_copy_is_offered() =>
        Assert.Equal(OrderKind.Add, Assert.Single(RecoveryPlan.Of(Observe("145", Below).Nodes, spare: "m6:1").Orders).Kind);

    [Theory]
    [InlineData("12345", 1, false)]
    [InlineData("12345", 2, false)]
    [InlineData("1245", 1, true, TwoInSync)]
    [InlineData("1245", 2, true, TwoInSync)]
    [InlineData("1245", 2, true)]
    [InlineData("1245", 4, false, TwoInSync)]
    [InlineData("1245", 2, false, TwoInSync, Lowered)]
    [InlineData("1245", 2, false, TwoInSync, OldRelease)]
    [InlineData("12345", 2, true, "1 durability_catching_up:@3")]
    [InlineData("12345", 2, true, "3 durability_storage_error:no space")]
    [InlineData("12345", 3, false, "3 durability_storage_error:no space")]
    public void A_machine_may_stop_only_if_two_copies_can_still_store(string responding, int goes, bool isNeeded, params string[] changes)
    {
        string? reason = new DepartureCheck(Observe(responding, changes), new ManagedMachine($"m{goes}", [$"m{goes}:1"])).WhyNeeded();
        string? expected = isNeeded ? $"m{goes} has one of the two current copies that each write needs in 1 shard" : null;
        Assert.Equal(expected, reason?.Split('.')[0]);
    }

    /// <summary>Without a manager, the removal of one of three members ends the floor.</summary>
    [Theory]
    [InlineData("1245", null, TwoInSync)]
    [InlineData("1245", "one of the two current copies that each write needs", TwoInSync, $"1 {ClusterGoal.CopiesField}:3")]
    [InlineData("12345", null, $"1 {ClusterGoal.CopiesField}:3")]
    [InlineData("2345", "the last current copy", TwoInSync, "3 durability_state:syncing")]
    public void The_removal_of_a_replica_asks_the_same_question(string responding, string? need, params string[] changes)
    {
        ObservedCluster cluster = Observe(responding, changes);
        Decision decision = new Removal(cluster, CommandText.Plain).Of(cluster.Find(Ids("2"))!);
        Assert.Equal(need is not null, decision is Refused);
        Assert.Contains(need ?? "Remove m2:1", decision.Text);
    }

    [Theory]
    [InlineData("The loss of zone a would stop the shard of m1:1.")]
    [InlineData(null, Lowered)]
    public void Two_of_three_copies_must_not_share_a_zone(string? expected, params string[] changes)
    {
        var cluster = new ObservedCluster(Observe("12345", changes).Nodes
            .Select(static (node, index) => node with { Location = new($"{"aabcd"[index]}", node.Host) }));
        Assert.Equal(expected, new OutageForecast(cluster, CommandText.Plain).Findings().SingleOrDefault()?.Problem);
    }

    private static Finding FindingIn(ObservedCluster cluster, CommandText commands) =>
        Assert.Single(new Diagnosis(cluster, commands).Findings(), static found => found.Code == FindingCode.BelowFloor);

    private static string Ids(string nodes) => string.Join(',', nodes.Select(static node => new string(node, 40)));

    private static ObservedCluster Observe(string responding, string[] changes)
    {
        string[] healthy =
        [
            "123 durability_mode:on", "1 durability_state:primary", "23 durability_state:in-sync", "123 durability_shard:s",
            "123 durability_term:1", "123 durability_floor:2", "123 durability_in_sync:@123", "123 durability_voters:@12345",
            "23 master_link_status:up", "45 durability_mode:off", "45 durability_state:off",
        ];
        string View(char node, char self) => $"{Ids($"{node}")} m{node}:1@2 {(node == self ? "myself," : "")}"
            + (node is '2' or '3' ? $"slave {Ids("1")}" : "master -") + $" 0 0 1 {(responding.Contains(node) ? "" : "dis")}connected"
            + (node == '1' ? " 0-16383" : "");
        // Of two lines with one name, the first counts.
        string Info(char node) => string.Concat(healthy.Concat(changes).Reverse().Select(static change => change.Split(' ', 2))
            .Where(change => change[0].Contains(node))
            .Select(static change => (change[1].Split('@') is [var name, var nodes] ? name + Ids(nodes) : change[1]) + "\r\n"));
        return new ObservedCluster(responding.Select(self =>
            ObservedNode.Of($"m{self}:1", Info(self), string.Join('\n', "12345".Select(node => View(node, self))))!));
    }
}
