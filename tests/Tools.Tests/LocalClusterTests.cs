using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Up;
using Spectre.Console;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed class LocalClusterTests
{
    [Fact]
    public void Six_nodes_stand_where_the_guide_puts_them()
    {
        IReadOnlyList<LocalNode> plan = LocalPlan.Make(6, 1, 6379, out _)!;
        Assert.Equal(
            [
                "127.0.0.1:6379 shard 0 master", "127.0.0.2:6380 shard 1 master", "127.0.0.3:6381 shard 2 master",
                "127.0.0.2:6379 shard 0 replica", "127.0.0.3:6380 shard 1 replica", "127.0.0.1:6381 shard 2 replica",
            ],
            plan.Select(n => $"{n} shard {n.Shard} {(n.IsMaster ? "master" : "replica")}"));
    }

    [Theory]
    [InlineData(3, 0)]
    [InlineData(4, 1)]
    [InlineData(5, 1)]
    [InlineData(6, 2)]
    [InlineData(9, 2)]
    [InlineData(7, 1)]
    [InlineData(20, 4)]
    [InlineData(23, 5)]
    public void No_two_instances_share_an_address_and_no_copy_its_masters_machine(int nodes, int replicas)
    {
        IReadOnlyList<LocalNode> plan = LocalPlan.Make(nodes, replicas, 7000, out _)!;
        Assert.Equal(nodes, plan.Select(n => n.ToString()).Distinct().Count());
        Assert.True(plan.DistinctBy(n => n.Host).Count() >= 3);
        Assert.All(plan.GroupBy(n => n.Shard), shard => Assert.Equal(shard.Count(), shard.Select(n => n.Host).Distinct().Count()));
        Assert.All(plan.GroupBy(n => n.Shard), shard => Assert.Single(shard, n => n.IsMaster));
    }

    [Theory]
    [InlineData(3, 1, 6379)]
    [InlineData(2, 0, 6379)]
    [InlineData(6, int.MaxValue, 6379)]
    [InlineData(6, -1, 6379)]
    [InlineData(6, 1, 60000)]
    [InlineData(6, 1, 0)]
    public void Numbers_that_do_not_fit_are_refused_with_a_reason(int nodes, int replicas, int port)
    {
        Assert.Null(LocalPlan.Make(nodes, replicas, port, out string fault));
        Assert.NotEmpty(fault);
    }

    [Fact]
    public void For_one_shard_of_three_the_option_that_makes_it_is_named()
    {
        Assert.Null(LocalPlan.Make(3, 2, 6379, out string fault));
        Assert.EndsWith("add --single-shard.", fault, StringComparison.Ordinal);
        Assert.Equal(3, LocalPlan.MakeSingleShard(3, 2, 6379, out _)!.Count);
    }

    [Fact]
    public void The_table_says_who_serves_what_and_how_far_behind_a_replica_is()
    {
        ClusterStatus status = ClusterStatus.Of([Master(), Replica("up")]);
        Assert.True(status.IsHealthy);
        Assert.Equal("2 of 2 nodes healthy, 1 primary serves 16384 of 16384 slots", status.Summary);
        Assert.Equal(("primary", "0-16383", "7"), (status.Rows[0].Role, status.Rows[0].Detail, status.Rows[0].Keys));
        Assert.Equal(("replica", "of 127.0.0.1:6379", "14 B"), (status.Rows[1].Role, status.Rows[1].Detail, status.Rows[1].Lag));
    }

    [Fact]
    public void A_durable_cluster_is_not_healthy_while_a_replica_is_outside_the_in_sync_set()
    {
        static string Durable(string state) => $"durability_mode:on\r\ndurability_state:{state}\r\ndurability_warnings:one-copy\r\n";
        ClusterStatus status = ClusterStatus.Of([Master(Durable("primary")), Replica("up", Durable("syncing"))]);
        Assert.Equal("1 of 2 nodes healthy, 1 primary serves 16384 of 16384 slots, durable, 1 with one copy", status.Summary);
        Assert.Equal(["primary", "syncing"], status.Rows.Select(r => r.Role));
    }

    [Theory]
    [InlineData(70, "node role slots keys lag")]
    [InlineData(80, "node role slots keys lag ops/s")]
    [InlineData(150, "node id role slots keys lag ops/s memory")]
    public void The_table_fits_the_terminal(int width, string columns)
    {
        ClusterStatus status = ClusterStatus.Of([Master() with { Node = null }, Replica("up")]);
        var text = new StringWriter();
        IAnsiConsole terminal = AnsiConsole.Create(
            new AnsiConsoleSettings { Ansi = AnsiSupport.No, Interactive = InteractionSupport.No, Out = new AnsiConsoleOutput(text) });
        terminal.Profile.Width = width;
        terminal.Write(StatusTable.Of(status, [], width));
        string[] lines = text.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.All(lines, line => Assert.True(line.TrimEnd().Length <= width, line));
        Assert.Equal(columns, string.Join(' ', lines[2].Split([' ', '│'], StringSplitOptions.RemoveEmptyEntries)));
        // Title, border, header, line, two nodes, border: no line was wrapped.
        Assert.Equal(7, lines.Length);
    }

    [Fact]
    public void The_table_shows_the_members_of_the_cluster_whoever_started_them()
    {
        const string Removed = "cccccccccc 127.0.0.3:6380@16380 myself,master - 0 0 1 connected\n";
        WatchedNode added = Replica("up") with { IsInstance = false };
        WatchedNode[] answers = [Watched(new Endpoint("127.0.0.3", 6380), Removed, "process_id:73\r\n"), Master(), added];
        Assert.Equal(["127.0.0.1:6379", "127.0.0.2:6379"], ClusterStatus.Members(answers).Select(m => $"{m.Host}:{m.Port}"));
        ClusterStatus status = ClusterStatus.Of(answers);
        Assert.True(status.IsHealthy);
        Assert.Equal(["127.0.0.1:6379", "127.0.0.2:6379"], status.Rows.Select(r => r.Address));
        Assert.EndsWith("; 1 more runs outside the cluster", status.Summary, StringComparison.Ordinal);

        // "hexad up" cannot start it again, so there is no such hint.
        ClusterStatus dead = ClusterStatus.Of([Master(), added with { Node = null }]);
        Assert.DoesNotContain(new Hints("hexad", "").For(dead, isAttached: true), h => h.StartsWith("Restart", StringComparison.Ordinal));
    }

    [Fact]
    public void Scattered_slots_are_counted_and_a_new_primary_has_none()
    {
        WatchedNode scattered = Master(slots: "0-131 1365-5460 6827-6959 12288-12420");
        Assert.Equal("4494 in 4 ranges", ClusterStatus.Of([scattered]).Rows[0].Detail);
        WatchedNode empty = Master(slots: "");
        Assert.Equal(("none", true), (ClusterStatus.Of([empty]).Rows[0].Detail, ClusterStatus.Of([empty]).Rows[0].IsHealthy));
    }

    [Fact]
    public void A_new_primary_reports_how_long_the_failover_took()
    {
        Assert.Null(Master().LastFailover);
        WatchedNode node = Master("cluster_last_takeover_from:127.0.0.2:6379\r\ncluster_last_takeover_ms:124\r\n");
        Assert.Equal("127.0.0.1:6379 replaced 127.0.0.2:6379 after 0.124 s", node.LastFailover);
    }

    [Theory]
    [InlineData("out/hexad", "hexad-cluster", "")]
    [InlineData("out/hexad", "other", " --dir other")]
    [InlineData("hexad", "hexad-cluster", " --dir {0}/hexad-cluster")]
    [InlineData("/usr/local/bin/hexad", "other", " --dir {0}/other")]
    public void Hints_work_wherever_the_program_does(string program, string folder, string expected)
    {
        string here = Directory.GetCurrentDirectory();
        Assert.Equal(string.Format(expected, here), Hints.Of(program, Path.Combine(here, folder), "hexad-cluster").Folder);
    }

    [Fact]
    public void Hints_name_a_dashboard_that_outlives_the_proposed_kill()
    {
        var hints = new Hints("hexad", "")
        {
            DashboardUrls = new Dictionary<string, string> { ["127.0.0.1:6379"] = "first", ["127.0.0.2:6379"] = "second" },
        };
        Assert.Contains("Dashboard:         second", hints.For(ClusterStatus.Of([Master(), Replica("up")]), isAttached: true));
        Assert.Contains("Dashboard:         first",
            hints.For(ClusterStatus.Of([Master(), Replica("up") with { Node = null }]), isAttached: true));
    }

    [Theory]
    [InlineData("none", "following", true, "lag b:2")]
    [InlineData("following", "promoted 5", false, "lag a:1")]
    [InlineData("none", "promoted 5", false, "standby a:1 b:2 --cluster-replace")]
    [InlineData("none", "promoted 5", false, "If you opened a:1 again with promote")]
    [InlineData("promoted 7", "promoted 5", true, "standby b:2 a:1 --cluster-replace")]
    [InlineData("sealed", "promoted 5", false, "Finish the switch: hexad cli --cluster switch a:1 b:2")]
    [InlineData("following", "none,promoted 5", false, "The sides have switched")]
    [InlineData("none", "none,promoted 5", false, "standby a:1 b:2 --cluster-replace")]
    [InlineData("sealing,sealed", "following", false, "Finish the switch")]
    [InlineData("none", "following,promoted 5", true, "b:2 has shards with different roles.")]
    [InlineData("following", "", false, "[WARNING] a:1 refuses writes, and b:2 has no primary that responds.")]
    public void Hints_follow_the_roles_of_both_sides(string first, string second, bool writesToFirst, string expected)
    {
        var hints = new Hints("hexad", "") { Standby = () => new PairHints("hexad", Side("a", 1, first), Side("b", 2, second), null) };
        string text = string.Join('\n', hints.For(ClusterStatus.Of([Master(), Replica("up")]), isAttached: true));
        Assert.Contains(expected, text, StringComparison.Ordinal);
        Assert.Equal(writesToFirst, text.Contains("6379 set hello", StringComparison.Ordinal));
        Assert.NotEqual(text.Contains("The standby:", StringComparison.Ordinal), text.Contains("[WARNING]", StringComparison.Ordinal));

        static LocalSide Side(string host, int port, string shards) => new(new Endpoint(host, port),
            Array.ConvertAll(shards.Split(',', StringSplitOptions.RemoveEmptyEntries),
                static shard => $"standby_state:{shard.Replace(" ", "\r\nstandby_promoted_stamp:", StringComparison.Ordinal)}\r\n"));
    }

    [Fact]
    public void Hints_name_nodes_that_are_alive()
    {
        var hints = new Hints("out/hexad", " --dir x");
        Assert.Equal(
            ["Connect:           out/hexad cli -c -h 127.0.0.2 -p 6379",
                "Write a key:       out/hexad cli -c -h 127.0.0.2 -p 6379 set hello world", "Kill its primary:  kill -9 71",
                "Read the key:      out/hexad cli -c -h 127.0.0.2 -p 6379 get hello", "Stop the cluster:  Ctrl-C"],
            hints.For(ClusterStatus.Of([Master(), Replica("up")]), isAttached: true));
        Assert.Equal(
            ["Connect:           out/hexad cli -c -h 127.0.0.2 -p 6379",
                "Read the key:      out/hexad cli -c -h 127.0.0.2 -p 6379 get hello", "Restart the node:  out/hexad up --detach --dir x",
                "Stop the cluster:  out/hexad down --dir x"],
            hints.For(ClusterStatus.Of([Master() with { Node = null }, Replica("up")]), isAttached: false));
    }

    [Theory]
    [InlineData(null, null, null, null, null)]
    [InlineData(6, 1, 6379, null, null)]
    [InlineData(9, null, null, null, "--nodes cannot change it")]
    [InlineData(null, null, 7000, null, "--port cannot change it")]
    [InlineData(null, 2, null, null, "--replicas cannot change it")]
    [InlineData(null, null, null, 15_000, null)]
    [InlineData(null, null, null, 5000, "--node-timeout cannot change it")]
    public void Options_that_contradict_an_existing_cluster_are_refused(
        int? nodes, int? replicas, int? port, int? timeoutMs, string? refusal)
    {
        string? given = new UpRequest(nodes, replicas, port, "/c", timeoutMs, Detach: false, Server: null)
            .Contradiction(LocalPlan.Make(6, 1, 6379, out _)!, nodeTimeoutMs: 15_000);
        if (refusal is null) Assert.Null(given);
        else Assert.Contains(refusal, given, StringComparison.Ordinal);
    }

    [Fact]
    public void The_node_timeout_of_an_existing_cluster_is_known()
    {
        DirectoryInfo root = Directory.CreateTempSubdirectory("hexad-up-");
        var folder = new ClusterFolder(root.FullName);
        IReadOnlyList<LocalNode> nodes = LocalPlan.Make(6, 1, 6379, out _)!;
        folder.Write(nodes, 2000, pinSource: false);
        Assert.Equal(2000, folder.ReadNodeTimeoutMs(nodes[0]));
        root.Delete(recursive: true);
    }

    [Fact]
    public void A_broken_link_and_a_dead_node_are_not_well()
    {
        ClusterStatus broken = ClusterStatus.Of([Master(), Replica("down")]);
        Assert.False(broken.IsHealthy);
        Assert.Equal("link down", broken.Rows[1].Lag);
        ClusterStatus dead = ClusterStatus.Of([Master() with { Node = null }, Replica("down")]);
        Assert.Equal(("down, failed", "of 127.0.0.1:6379"), (dead.Rows[0].Role, dead.Rows[1].Detail));
        Assert.Equal("0 of 2 nodes healthy, 0 primaries serve 0 of 16384 slots", dead.Summary);
    }

    private static WatchedNode Watched(Endpoint at, string views, string info) => new(at, ObservedNode.Of($"{at}", info, views));

    private static WatchedNode Master(string info = "", string slots = "0-16383") => Watched(
        new Endpoint("127.0.0.1", 6379),
        $"aaaaaaaaaa 127.0.0.1:6379@16379 myself,master - 0 0 1 connected {slots}\nbbbbbbbbbb 127.0.0.2:6379@16379 slave "
        + "aaaaaaaaaa 0 0 1 connected\n",
        "process_id:71\r\nused_memory_human:1.00M\r\nmaster_repl_offset:114\r\ninstantaneous_ops_per_sec:3\r\n"
        + "db0:keys=7,expires=0,avg_ttl=0\r\n" + info);

    private static WatchedNode Replica(string link, string info = "") => Watched(
        new Endpoint("127.0.0.2", 6379),
        "aaaaaaaaaa 127.0.0.1:6379@16379 master,fail - 0 0 1 connected 0-16383\nbbbbbbbbbb 127.0.0.2:6379@16379 myself,slave "
        + "aaaaaaaaaa 0 0 1 connected\n",
        $"process_id:72\r\nmaster_link_status:{link}\r\nslave_repl_offset:100\r\nmaster_last_io_seconds_ago:2\r\n{info}");
}
