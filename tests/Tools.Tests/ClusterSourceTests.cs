using System;
using System.Linq;
using Hexad.Client;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.ImportScene;
using static Hexad.Tools.Tests.SourceCluster;

namespace Hexad.Tools.Tests;

/// <summary>An import follows a cluster. No cut-over here compares, since that would repair what the streams got wrong.</summary>
[Trait("length", "long")]
public sealed class ClusterSourceTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_flush_deletes_only_the_keys_of_its_shard(bool isSingleShard) => Play(static scene =>
    {
        var source = new SourceCluster(scene);
        source.Write([.. Enumerable.Range(0, 20).Select(static i => $"SET bull:q:{i} 1")]);
        Ask(source.Nodes[0].Endpoint, "SELECT 2", "SET b far");
        Ask(source.Nodes[1].Endpoint, "SELECT 2", "SET c far");
        scene.Follow();
        Ask(source.Nodes[0].Endpoint, "INCR b", "FLUSHDB", "INCRBY b 7");
        Ask(source.Nodes[1].Endpoint, "FLUSHALL");
        source.CutOver();
        Assert.Equal(("1 7 ", "far "), (Ask(scene.Cluster, "MGET a b c"), Ask(scene.Cluster, "SELECT 2", "MGET b c")));
        Assert.Equal(Ask(source.Nodes[2].Endpoint, "KEYS bull*").Split(' ').Order(), Ask(scene.Cluster, "KEYS bull*").Split(' ').Order());
    }, replicas: isSingleShard ? 2 : 0, isSingleShard);

    [Fact]
    public void The_cut_over_tries_a_script_on_each_primary() => Play(static scene =>
    {
        var source = new SourceCluster(scene);
        scene.Follow();
        source.CutOver();
        Assert.All(source.Nodes, static node => Assert.Contains("errorstat_NOREPLICAS", Ask(node.Endpoint, "INFO errorstats")));
    });

    [Fact]
    public void A_library_or_index_stays_while_any_shard_has_it() => Play(static scene =>
    {
        var source = new SourceCluster(scene);
        source.Write("FT.CREATE early SCHEMA t TEXT", "FT.CREATE dropped SCHEMA t TEXT", "FT.ALIASADD other early", "HSET doc t word");
        foreach (Machine node in source.Nodes) Ask(node.Endpoint, Library("kept"), Library("gone"));
        scene.Follow();
        foreach (Machine node in source.Nodes) Ask(node.Endpoint, Library("late"), "FUNCTION DELETE gone");
        Ask(source.Nodes[0].Endpoint, "FUNCTION FLUSH");
        Ask(source.Nodes[2].Endpoint, Library("lone"));
        scene.Until(() => Libraries(scene) == "kept late lone");
        Assert.Equal([1, 1, 1], source.Copies());
        source.Write("FT.CREATE late SCHEMA t TEXT", "FT.DROPINDEX dropped");
        source.CutOver();
        Assert.Equal("kept late lone", Libraries(scene));
        Assert.Equal(["early", "late"], Ask(scene.Cluster, "FT._LIST").Split(' ').Order());
        Assert.Equal("1 doc", Ask(scene.Cluster, "FT.SEARCH other word NOCONTENT"));
    });

    [Fact]
    public void No_cut_over_happens_while_a_slot_moves_and_only_its_two_shards_are_copied_again() => Play(static scene =>
    {
        var source = new SourceCluster(scene);
        source.Write("SET {b}gone 1", "RPUSH {c}list old", "PEXPIRE {c}list 3000");
        scene.Follow();
        Migrate("b", source.Nodes[0], source.Nodes[1], () => Finish(scene.Import("--cluster-cut-over --cluster-patience 3"), exitCode: 1));
        source.Write("INCR b", "DEL {b}gone", "INCR a");
        scene.Until(() => source.Copies().Sum() == 5);
        source.Write("RPUSH {c}list new");
        source.CutOver();
        Assert.Equal(("2 2 1 ", "new"), (Ask(scene.Cluster, "MGET a b c {b}gone"), Ask(scene.Cluster, "LRANGE {c}list 0 -1")));
        Assert.Equal([2, 2, 1], source.Copies());
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_slot_that_moves_there_and_back_while_no_follower_runs_is_noticed(bool isAtomic) => Play(scene =>
    {
        var source = new SourceCluster(scene);
        source.Write("SET {b}gone 1");
        scene.Follow();
        scene.Follower.Kill();
        foreach (int to in (int[])[1, 0])
        {
            if (isAtomic) Ask(source.Nodes[to].Endpoint, "CLUSTER MIGRATION IMPORT 3300 3300");
            else Migrate("b", source.Nodes[1 - to], source.Nodes[to]);
            scene.Until(() => Ask(source.Nodes[to].Endpoint, "EXISTS b") == "1");
            source.Write("INCR b", "DEL {b}gone", "INCR a");
            Ambient.Sleep(500);
        }

        scene.StartFollower();
        source.CutOver();
        Assert.Equal("3 3 1 ", Ask(scene.Cluster, "MGET a b c {b}gone"));
        Assert.Equal([1, 1, 0], source.Copies());
    });

    [Fact]
    public void A_shard_can_come_and_go() => Play(static scene =>
    {
        var source = new SourceCluster(scene);
        scene.Follow();
        Machine added = source.Join();
        Migrate("b", source.Nodes[0], added);
        source.Write("INCR b");
        scene.Until(() => Ask(scene.Cluster, "GET b") == "2");
        Migrate("b", added, source.Nodes[1]);
        source.Write("INCR b");
        Finish(scene.Start($"del-node {source.Nodes[1]} {IdOf(added)}"));
        source.CutOver();
        Assert.Equal(("1 3 1", 1), (Ask(scene.Cluster, "MGET a b c"), source.Copies()[2]));
    });

    [Fact]
    public void The_stored_members_lead_to_the_successor_of_the_node_that_was_named() => Play(static scene =>
    {
        var source = new SourceCluster(scene);
        source.Join(source.Nodes[0]);
        scene.Write("INCR b", "WAIT 1 0");
        scene.Follow();
        scene.Follower.Kill();
        scene.Write("INCR b", "WAIT 1 0");
        source.Nodes[0].Disable();
        scene.StartFollower();
        source.Write("INCR b", "INCR c");
        source.CutOver();
        Assert.Equal("1 4 2", Ask(scene.Cluster, "MGET a b c"));
        Assert.Equal([0, 0, 0, 0], source.Copies());
    });

    [Fact]
    public void A_shard_that_returns_empty_is_replaced_only_with_consent() => Play(static scene =>
    {
        var source = new SourceCluster(scene);
        scene.Follow();
        source.Nodes[1].Disable();
        source.Nodes[1].Enable();
        scene.AwaitOutput("--cluster-drop-copy");
        source.Write("INCR a");
        Finish(scene.Import("--cluster-cut-over --cluster-patience 1"), exitCode: 1);
        scene.Until(() => Ask(scene.Cluster, "MGET a b c") == "2 1 1");
        scene.Follower.Kill();
        ITool consenting = scene.Import("--cluster-follow --cluster-drop-copy");
        scene.Until(() => consenting.Output.Contains(">>> Following", StringComparison.Ordinal));
        Assert.Equal(("2 1 ", 2), (Ask(scene.Cluster, "MGET a b c"), consenting.Output.Split(">>> Copying").Length));
    });

    [Fact]
    public void A_follower_that_is_killed_at_any_time_repeats_no_write_and_keeps_the_finished_shards() => Play(static scene =>
    {
        var source = new SourceCluster(scene);
        int count = 1;
        for (int copies = 1; Ask(scene.Cluster, "DBSIZE") != "3" || copies > 0; count++)
        {
            scene.StartFollower();
            scene.Until(() => source.Copies().Sum() > 0 || scene.Follower.Output.Contains(">>> Following", StringComparison.Ordinal));
            source.Write("INCR a", "INCR b", "INCR c");
            Ambient.Sleep(2 * count);
            scene.Follower.Kill();
            copies = source.Copies().Sum();
            Assert.True(count < 30, scene.Follower.Output);
        }

        scene.StartFollower();
        source.CutOver();
        Assert.Equal(($"{count} {count} {count}", 0), (Ask(scene.Cluster, "MGET a b c"), source.Copies().Sum()));
    });

    private static string Library(string name) =>
        $"FUNCTION LOAD #!lua\tname={name}\nredis.register_function('{name}',function()return(1)end)";

    private static string Libraries(ImportScene scene) =>
        string.Join(' ', Ask(scene.Cluster, "FUNCTION LIST").Split("library_name ")[1..].Select(static it => it.Split(' ')[0]).Order());
}
