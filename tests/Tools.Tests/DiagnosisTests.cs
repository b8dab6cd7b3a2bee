using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Cli;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>
/// What <c>doctor</c> finds. A node is described as <c>machine:port role slots</c>; the role of a replica is the port of its primary.
/// </summary>
public sealed class DiagnosisTests
{
    private static readonly string[] Sound =
        ["m1:1 master 0-5460", "m2:2 master 5461-10922", "m3:3 master 10923-16383", "m2:4 1", "m3:5 2", "m1:6 3"];

    [Fact]
    public void A_sound_cluster_has_no_findings() => Assert.Empty(Find(Nodes(Sound), []));

    [Theory]
    [InlineData("The loss of machine m1 would stop the shard of m1:1.",
        "m1:1 master 0-5460", "m2:2 master 5461-10922", "m3:3 master 10923-16383", "m1:4 1", "m3:5 2", "m1:6 3")]
    [InlineData("Master m3:3 has no replica.",
        "m1:1 master 0-5460", "m2:2 master 5461-10922", "m3:3 master 10923-16383", "m2:4 1", "m3:5 2")]
    [InlineData("The loss of machine m1 would stop all shards.",
        "m1:1 master 0-5460", "m1:2 master 5461-10922", "m2:3 master 10923-16383", "m2:4 1", "m2:5 2", "m1:6 3")]
    [InlineData("The cluster has 2 nodes, of which 1 vote.", "m1:1 master 0-16383", "m2:2 1")]
    [InlineData("The loss of machine m1 would stop all shards.", "m1:1 master 0-8191", "m1:2 master 8192-16383", "m2:3 1", "m2:4 2")]
    [InlineData("No node that responds serves 1 of 16384 slots.",
        "m1:1 master 1-5460", "m2:2 master 5461-10922", "m3:3 master 10923-16383", "m2:4 1", "m3:5 2", "m1:6 3")]
    [InlineData("2 slots are half moved: 7,9.",
        "m1:1 master 0-5460 [7->-2] [9->-2]", "m2:2 master 5461-10922 [7-<-1]", "m3:3 master 10923-16383", "m2:4 1", "m3:5 2", "m1:6 3")]
    [InlineData("Master m4:7 has no slots.",
        "m1:1 master 0-5460", "m2:2 master 5461-10922", "m3:3 master 10923-16383", "m2:4 1", "m3:5 2", "m1:6 3", "m4:7 master")]
    public void A_layout_that_cannot_last_is_named(string problem, params string[] nodes) =>
        Assert.Contains(Find(Nodes(nodes), []), finding => finding.Problem == problem && finding.Remedy.Text.Length > 0);

    [Fact]
    public void One_shard_with_two_replicas_on_three_machines_is_sound() =>
        Assert.Empty(Find(Nodes("m1:1 master 0-16383", "m2:2 1", "m3:3 1"), []));

    [Fact]
    public void Replicas_of_other_servers_do_not_vote()
    {
        List<ObservedNode> nodes =
            [.. Nodes("m1:1 master 0-16383", "m2:2 1", "m3:3 1").Select(static node => With(node, "cluster_voters:"))];
        Assert.Equal("The cluster has 3 nodes, of which 1 vote.", Assert.Single(Find(nodes, [])).Problem);
    }

    [Fact]
    public void The_list_of_voters_counts_also_if_the_first_node_has_none()
    {
        List<ObservedNode> nodes = Nodes("m1:1 master 0-16383", "m2:2 1", "m3:3 1");
        nodes[0] = With(nodes[0], "cluster_voters:");
        Assert.Empty(Find(nodes, []));
    }

    [Fact]
    public void A_server_without_the_option_is_not_told_to_name_its_zone()
    {
        List<ObservedNode> nodes = [.. Nodes(Sound).Select(static node => node.Port == 6 ? node
            : node with
            {
                Options = new Dictionary<string, string>(node.Options) { ["availability-zone"] = node.Host },
                Location = new(node.Host, node.Host),
            })];
        Assert.Empty(Find(nodes, []));
    }

    [Fact]
    public void Keys_that_no_client_can_read_are_named()
    {
        List<ObservedNode> nodes = Nodes(Sound);
        var old = new SlotSet();
        for (int slot = 6000; slot < 6003; slot++) old.Add(slot);
        nodes[0] = nodes[0] with { OldKeys = old };
        Assert.Equal("Master m1:1 has keys of slots that others serve: 6000-6002.", Assert.Single(Find(nodes, [])).Problem);
    }

    [Theory]
    [InlineData("maxmemory-policy", "allkeys-lru", "noeviction", Precondition.DataUnneeded)]
    [InlineData("appendfsync", "no", "always", Precondition.DataUnneeded)]
    [InlineData("appendfsync", "always", "no", Precondition.None)]
    public void The_value_of_most_nodes_is_advised_with_what_it_can_lose(string name, string usual, string odd, Precondition condition)
    {
        List<ObservedNode> nodes = [.. Nodes(Sound).Select((node, index) =>
            node with { Options = new Dictionary<string, string> { [name] = index == 0 ? odd : usual } })];
        Assert.Equal(condition, Assert.Single(Find(nodes, [])).Remedy.Commands[0].Condition);
    }

    [Fact]
    public void In_a_managed_cluster_no_value_is_advised_that_could_undo_a_change()
    {
        List<ObservedNode> nodes = [.. Nodes(Sound).Select(static (node, index) => With(node, "facts_manager_phase:idle") with
        {
            Options = new Dictionary<string, string> { ["maxmemory"] = index == 5 ? "2000" : "1000" },
        })];
        Assert.Equal([Placeholder.Value], Assert.Single(Find(nodes, [])).Remedy.Commands[0].Placeholders);
    }

    [Fact]
    public void Clocks_load_and_options_are_compared()
    {
        List<ObservedNode> nodes = Nodes(Sound);
        nodes[0] = With(nodes[0], "db0:keys=3000") with { ClockMs = -1500 };
        nodes[1] = With(nodes[1], "db0:keys=1000");
        nodes[2] = With(nodes[2], "db0:keys=1000");
        var options = new Dictionary<string, string> { ["maxmemory"] = "1", ["port"] = "4", ["requirepass"] = "x" };
        nodes[3] = nodes[3] with { Options = options };
        List<Finding> findings = Find(nodes, []);
        Assert.Equal(
            [
                "Master m1:1 has 3000 of 5000 keys, 1.8 times its share.", "The clock of m2 is 1.5 s ahead of that of m1.",
                "The option maxmemory is '0' on m1:1, m2:2, m3:3, m3:5, m1:6, and '1' on m2:4.",
                "The option requirepass differs between nodes.",
            ],
            findings.Select(static finding => finding.Problem));
        Assert.EndsWith("-h m2 -p 4 CONFIG SET maxmemory '0', then CONFIG REWRITE", findings[2].Remedy.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_saturated_thread_is_named_with_the_option_that_relieves_it()
    {
        List<ObservedNode> nodes = Nodes(Sound);
        nodes[0] = With(nodes[0], "main_thread_busy_percent:89");
        nodes[1] = With(nodes[1], "main_thread_busy_percent:97 main_thread_cpu_percent:96");
        Finding finding = Assert.Single(Find(nodes, []));
        Assert.Equal("The thread that runs the commands of m2:2 is 97% busy.", finding.Problem);
        Assert.Contains("raise io-threads (now 1)", finding.Remedy.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_saturated_thread_that_gets_half_a_CPU_is_not_advised_to_share_it_with_more_threads()
    {
        List<ObservedNode> nodes = Nodes(Sound);
        nodes[1] = With(nodes[1], "main_thread_busy_percent:100 main_thread_cpu_percent:48");
        Finding finding = Assert.Single(Find(nodes, []));
        Assert.Contains("gets only 48% of a CPU", finding.Remedy.Text, StringComparison.Ordinal);
        Assert.DoesNotContain("io-threads", finding.Remedy.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void More_threads_than_CPUs_are_named()
    {
        List<ObservedNode> nodes = [.. Nodes(Sound).Select(static node =>
            node with { Options = new Dictionary<string, string>(node.Options) { ["io-threads"] = "4" } })];
        nodes[0] = With(nodes[0], "io_threads_active:1 available_cpus:4");
        nodes[1] = With(nodes[1], "io_threads_active:1 available_cpus:2");
        Assert.Equal("m2:2 has io-threads 4, but may use only 2 of the CPUs.", Assert.Single(Find(nodes, [])).Problem);
    }

    [Fact]
    public void A_bus_port_that_others_cannot_reach_is_named()
    {
        List<ObservedNode> nodes = Nodes(Sound);
        nodes[0] = With(nodes[0], "", nodes[0].Views.Select(static view => view.Port == 2 ? view with { Connected = false } : view));
        Assert.Equal("Bus port 10002 of node m2:2 cannot be reached from m1:1.", Assert.Single(Find(nodes, [])).Problem);
    }

    [Fact]
    public void A_dead_machine_is_one_finding_and_its_return_leaves_a_failover_to_do()
    {
        string[] layout = ["m1:1 master 0-5460", "m2:2 master 5461-10922", "m1:6 master 10923-16383", "m2:4 1", "m3:5 2", "m3:3 6"];
        Finding finding = Assert.Single(Find(Nodes(layout)[..4], []));
        Assert.Equal((FindingCode.MachineAbsent, "m3"), (finding.Code, finding.Subject));
        Assert.EndsWith("one copy now: m2:2, m1:6.", finding.Reason, StringComparison.Ordinal);
        Assert.EndsWith("del-node m1:1 5\nhexad cli --cluster del-node m1:1 3", finding.Remedy.Text, StringComparison.Ordinal);
        Assert.Equal("hexad cli -h m3 -p 3 CLUSTER FAILOVER",
            Find(Nodes(layout), []).Single(static found => found.Code == FindingCode.UnevenPrimaries).Remedy.Text);
    }

    [Fact]
    public void A_node_that_does_not_respond_is_named()
    {
        List<ObservedNode> nodes = Nodes(Sound);
        Finding finding = Find(nodes, [nodes[0].Views[5] with { Id = "x", Port = 9 }])[0];
        Assert.Equal("Node m1:9 does not respond.", finding.Problem);
        Assert.EndsWith("--cluster del-node m1:1 x", finding.Remedy.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "Node m1:9 refuses the commands of this tool.", "requirepass")]
    [InlineData("master,fail", "Node m1:9 responds, but m1:1 counts it as failed.", "cluster-bus-secret")]
    public void A_node_that_responds_is_not_to_be_removed(string flags, string problem, string option)
    {
        List<ObservedNode> nodes = Nodes(Sound);
        NodeView view = nodes[0].Views[5] with { Id = "x", Port = 9 };
        if (flags.Length > 0) view = view with { Flags = flags.Split(',') };
        Finding finding = Find(nodes, [view], Absence.LeftOut)[0];
        Assert.Equal(problem, finding.Problem);
        Assert.Contains(option, finding.Remedy.Text, StringComparison.Ordinal);
        Assert.DoesNotContain("del-node", finding.Remedy.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void For_the_slots_of_a_shard_that_is_gone_the_command_that_gives_them_up_is_named()
    {
        List<ObservedNode> nodes = [.. Nodes(Sound)];
        string lost = nodes[1].Self.Id;
        NodeView[] shard = [.. nodes[0].Views.Where(view => view.Id == lost || view.MasterId == lost)];
        nodes.RemoveAll(node => node.Self.Id == lost || node.Self.MasterId == lost);
        Finding finding = Find(nodes, [.. shard]).Single(static each => each.Code == FindingCode.ShardLost);
        Assert.Matches(@"recover \S+$", finding.Remedy.Text);
    }

    [Fact]
    public void While_a_master_is_lost_nobody_is_told_to_add_masters()
    {
        List<ObservedNode> nodes = [.. Nodes(Sound).Select(static node => With(node, "cluster_voters:"))];
        NodeView lost = nodes[0].Views[1];
        nodes.RemoveAt(1);
        Assert.Equal([FindingCode.ShardLost, FindingCode.NodeAbsent], Find(nodes, [lost]).Select(static found => found.Code));
    }

    [Fact]
    public void A_node_that_belongs_to_no_cluster_yet_is_told_to_create_one() =>
        Assert.Contains("--cluster create", Find(Nodes("m1:1 master"), [])[0].Remedy.Text, StringComparison.Ordinal);

    [Fact]
    public void A_replica_that_does_not_follow_its_master_is_named()
    {
        List<ObservedNode> nodes = Nodes(Sound);
        nodes[4] = With(nodes[4], "master_link_status:down");
        Assert.Equal("Replica m3:5 does not follow its master m2:2.", Assert.Single(Find(nodes, [])).Problem);
    }

    [Fact]
    public void A_lost_master_matters_as_long_as_no_replica_has_its_slots()
    {
        List<ObservedNode> nodes = Nodes(Sound);
        NodeView lost = nodes[0].Views[1] with { Id = "x", Port = 9 };
        Assert.Contains("nobody serves its slots", Find(nodes, [lost])[1].Reason, StringComparison.Ordinal);
        Assert.Equal("Its shard has one replica fewer.", Find(nodes, [lost with { Slots = new SlotSet() }])[0].Reason);
        Assert.Contains("may have taken its place", Find(nodes, [lost with { Slots = new SlotSet(), Host = "", Port = 0 }])[0].Reason,
            StringComparison.Ordinal);
    }

    [Fact]
    public void Slots_whose_nodes_do_not_respond_are_not_given_to_others()
    {
        List<ObservedNode> nodes = Nodes(Sound);
        NodeView lost = nodes[0].Views[1];
        nodes.RemoveAt(1);
        List<Finding> findings = Find(nodes, [lost with { Host = "", Port = 0 }]);
        Assert.Equal("Nobody knows the address of node 2.", findings[1].Problem);
        Assert.Contains("-h m1 -p 1 CLUSTER MEET NEW-HOST NEW-PORT", findings[1].Remedy.Text, StringComparison.Ordinal);
        Assert.All(findings, static found => Assert.DoesNotContain("fix", found.Remedy.Text, StringComparison.Ordinal));
    }

    /// <summary>The commands can be copied: they lead to the same cluster, in the form of the program that was started.</summary>
    [Fact]
    public void Remedies_have_the_options_of_the_connection()
    {
        List<ObservedNode> nodes = Nodes([.. Sound[..4], Sound[5]]);
        string[] typed = ["doctor", "--tls", "--cacert", "a b.crt", "--user", "o'neil", "--pass", "secret", "m1:1"];
        Credentials credentials = TribArguments.Parse(typed, _ => null, out _)!.Credentials;
        CommandText commands = ClusterLog.CommandsFor(CommandLineForm.RedisTrib, credentials);
        Finding finding = Assert.Single(new Diagnosis(new ObservedCluster(nodes), commands).Findings());
        string options = """--tls --cacert 'a b.crt' --user 'o'\''neil' --pass PASSWORD""";
        Assert.Equal($"redis-trib add-node NEW-NODE m1:1 --slave --master-id 2 {options}", finding.Remedy.Text);
    }

    [Fact]
    public void Nodes_that_accept_no_commands_are_named()
    {
        List<ObservedNode> nodes = Nodes(Sound);
        nodes[2] = With(nodes[2], "cluster_state:fail");
        Assert.Equal("Nodes accept no commands: m3:3.", Assert.Single(Find(nodes, [])).Problem);
    }

    [Fact]
    public void Nodes_that_cannot_log_in_at_the_next_master_are_named()
    {
        List<ObservedNode> nodes = [.. Nodes(Sound).Select(static node => node with
        {
            Options = new Dictionary<string, string> { ["requirepass"] = "x", ["masterauth"] = node.Address == "m1:1" ? "" : "x" },
        })];
        Assert.EndsWith("no masterauth: m1:1.", Find(nodes, [])[0].Problem, StringComparison.Ordinal);
    }

    /// <summary>Redis has this option in a cluster, too, where it has no effect.</summary>
    [Fact]
    public void The_number_of_databases_may_differ()
    {
        List<ObservedNode> nodes = [.. Nodes(Sound).Select(static node => node with
        {
            Options = new Dictionary<string, string> { ["databases"] = node.Address == "m1:1" ? "1" : "16" },
        })];
        Assert.Empty(Find(nodes, []));
    }

    // The first node gets these lines about the missing ones.
    private static List<Finding> Find(List<ObservedNode> nodes, NodeView[] missing, Absence why = Absence.NoReply)
    {
        ObservedNode first = With(nodes[0], "", missing.Concat(nodes[0].Views).DistinctBy(static view => view.Id));
        var cluster = new ObservedCluster([first, .. nodes[1..]]) { Absences = missing.ToDictionary(static v => v.Address, _ => why) };
        return new Diagnosis(cluster, CommandText.Plain).Findings();
    }

    // The same node with further fields of INFO, which spaces separate, or with other lines of CLUSTER NODES.
    private static ObservedNode With(ObservedNode node, string fields, IEnumerable<NodeView>? views = null)
    {
        fields += $" {node.Info["fields"]}";
        string info = $"fields:{fields}\n{fields.Replace(' ', '\n')}";
        return new ObservedNode(node.Address, node.Self, (views ?? node.Views).Where(static view => !view.IsMyself), info)
        {
            Options = node.Options,
            Location = node.Location,
            ClockMs = node.ClockMs,
            OldKeys = node.OldKeys,
        };
    }

    private static List<ObservedNode> Nodes(params string[] nodes)
    {
        string Lines(string me) => string.Join('\n', nodes.Select(node =>
        {
            string[] words = node.Split(' ');
            string port = words[0].Split(':')[1];
            string role = words[1] == "master" ? "master -" : $"slave {words[1]}";
            string slots = node == me ? string.Join(' ', words[2..]) : words.ElementAtOrDefault(2) ?? "";
            return $"{port} {words[0]}@{int.Parse(port) + 10_000} {(node == me ? "myself," : "")}{role} 0 0 1 connected {slots}";
        }));

        // In a small cluster, three nodes vote.
        string[] voters = nodes.Count(static node => node.Contains("master ", StringComparison.Ordinal)) < 3 && nodes.Length >= 3
            ? [.. nodes.Take(3).Select(static node => node.Split(' ')[0].Split(':')[1])]
            : [];
        return [.. nodes.Select(node =>
        {
            string address = node.Split(' ')[0];
            var options = new Dictionary<string, string> { ["maxmemory"] = "0", ["port"] = address, ["requirepass"] = "" };
            ObservedNode observed = ObservedNode.Of(address, "", Lines(node))! with { Options = options, ClockMs = 0 };
            return With(observed, $"cluster_voters:{string.Join(',', voters)}");
        })];
    }
}
