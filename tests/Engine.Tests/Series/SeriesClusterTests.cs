using System;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.SingleShard;
using Hexad.Migration;
using Hexad.RandomCalls;
using Xunit;
using static Hexad.Engine.Tests.Cluster.ShardedCluster;

namespace Hexad.Engine.Tests.Series;

/// <summary>Time series in a cluster. The source {b}s and its destinations {b}d and {b}e begin in shard 0.</summary>
public sealed class SeriesClusterTests
{
    private static readonly int Slot = SlotOf("b");

    [Fact]
    public void Every_node_and_both_ports_reply_as_one_server()
    {
        var cluster = new ShardedCluster(replicas: 1, hasPort: true);
        var random = new SeededRandom(1);
        var calls = new RandomSeries(random, SeriesTraits.All & ~SeriesTraits.Rules);
        NetHost standalone = cluster.Net.Add(6379, static options => options.ClusterEnabled = false);
        cluster.Net.Run(100);
        NetClient alone = standalone.Connect(), port = cluster.Port(4);
        Assert.Equal(3, calls.Keys.Select(key => cluster.OwnerOf(SlotOf(key))).Distinct().Count());
        cluster[1].InterruptsAtEachChance = cluster[4].InterruptsAtEachChance = true;
        foreach (string[] call in calls.Setup()
            .Concat(Enumerable.Range(0, 400).Select(i => i % 4 == 0 ? calls.NextWrite() : calls.NextRead())))
        {
            // Sums depend on their order in the last bits.
            if (call is [.., "REDUCE", not ("min" or "max" or "range" or "count" or "countnan")]) call[^1] = "countall";
            string expected = cluster.Call(alone, call);
            Assert.True(expected == cluster.Call(port, call), string.Join(' ', call));
            if (call.Contains("FILTER")) Assert.Equal(expected, cluster.Call(cluster[random.Below(6)].Connect(), call));
        }
    }

    [Theory]
    [InlineData("atomic")]
    [InlineData("{b}s")]
    [InlineData("{b}e")]
    public void Rules_and_open_buckets_survive_a_slot_move_and_then_a_failover(string way)
    {
        ShardedCluster cluster = WithRules(new ShardedCluster(replicas: 1));
        cluster[0].Node.Migrations.PartSizes = new PartSizes(WholeBytes: 300, PartBytes: 50);
        if (way == "atomic") cluster.Move(Slot, cluster[1]);
        else
        {
            cluster.BeginMove(Slot, cluster[0], cluster[1]);
            NetClient mover = cluster[0].Connect(), reader = cluster[2].Connect();
            string begun = mover.Run($"MIGRATE 127.0.0.1 {cluster[1].Port} {way} 0 5000");
            Assert.StartsWith("-ASK", cluster.Ask(cluster[0], "TS.ADD {b}s 10 1"));
            Assert.Equal(Ok, cluster.Read(mover, 1, begun));
            Assert.Equal(":0\r\n", cluster.Ask(cluster[0], "DBSIZE"));
            reader.Run("TS.QUERYINDEX a=1");
            cluster.Net.Run(100);
            cluster.EndMove(Slot, cluster[0], cluster[1]);
            Assert.Equal("{b}d {b}e", Flat(cluster.Read(reader)));
        }

        cluster.Net.Run(1000);
        cluster[1].Kill();
        AssertCompacts(cluster);
    }

    [Theory]
    [InlineData(1, "RESTORE-ASKING {b}e 0 #", "BUSYKEY")]
    [InlineData(0, "ACL SETUSER mover resetkeys ~{b}s", "NOPERM")]
    public void No_key_of_a_rule_leaves_unless_all_can(int node, string obstacle, string error)
    {
        ShardedCluster cluster = WithRules(new ShardedCluster());
        cluster.BeginMove(Slot, cluster[0], cluster[1]);
        NetClient mover = cluster[0].Connect();
        mover.Run("ACL SETUSER mover on nopass +@all ~*");
        mover.Run("AUTH mover x");
        string payload = mover.Run("DUMP {b}e").Split("\r\n", 2)[1][..^2];
        Assert.Equal(Ok, cluster.Call(cluster[node].Connect(), [.. obstacle.Split(' ').Select(word => word == "#" ? payload : word)]));
        string migrate = $"MIGRATE 127.0.0.1 {cluster[1].Port} {{b}}s 0 5000";
        Assert.Contains(error, cluster.Ask(mover, migrate), StringComparison.Ordinal);
        Assert.Equal(":3\r\n", cluster.Ask(cluster[0], "DBSIZE"));
        Assert.Equal(Ok, cluster.Ask(cluster[0], migrate + " REPLACE"));
        cluster.EndMove(Slot, cluster[0], cluster[1]);
        AssertCompacts(cluster);
    }

    [Fact]
    public void The_keys_of_a_rule_stay_in_one_slot_on_both_ports()
    {
        ShardedCluster cluster = WithRules(new ShardedCluster(hasPort: true));
        NetClient port = cluster.Port(2);
        cluster.Ask(port, "TS.ADD {c}free 0 9");
        foreach (NetClient client in new[] { port, cluster[0].Connect() })
        {
            foreach (string call in (string[])["RENAME {b}s {c}s", "RENAMENX {b}d {a}d", "TS.CREATERULE {b}s {c}free AGGREGATION max 1"])
                Assert.StartsWith("-CROSSSLOT", cluster.Ask(client, call));
        }

        Assert.Equal("0 5 9", Flat(cluster.Ask(port, "TS.NRANGE 2 {b}d {c}free - + LATEST")));
        foreach (string call in (string[])["RENAME {c}free {a}free", "RENAME {b}s {b}t", "RENAME {b}t {b}s"])
            Assert.Equal(Ok, cluster.Ask(port, call));
        Assert.Equal("2 3", Flat(cluster.Ask(port, "TS.READ {b}s + BLOCK 50 2")));
        AssertCompacts(cluster);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_query_can_end_a_transaction_but_not_interrupt_one(bool usesPort)
    {
        ShardedCluster cluster = WithRules(new ShardedCluster(hasPort: true));
        NetClient client = usesPort ? cluster.Port(2) : cluster[0].Connect();
        Assert.Equal("10 {b}d 0 5 {b}e 0 2.5 a", Exec("TS.ADD {b}s 10 1", "TS.MGET FILTER a=1", "TS.QUERYLABELS LABELS"));
        Assert.Matches("EXECABORT .*TS.MGET", Exec("TS.MGET FILTER a=1", "TS.ADD {b}s 11 1"));
        Assert.Matches("^-.*script", Exec("EVAL redis.call('TS.QUERYINDEX','a=1') 1 {b}s"));

        string Exec(params string[] calls)
        {
            foreach (string call in calls.Prepend("MULTI")) cluster.Ask(client, call);
            return Flat(cluster.Ask(client, "EXEC"));
        }
    }

    [Theory]
    [InlineData("{b}s $ BLOCK 0 2", "{b}s", "3 7 4 8")]
    [InlineData("{b}s + BLOCK 0 3", "{b}s", "2 3 3 7 4 8")]
    [InlineData("{b}new $ BLOCK 0 2", "{b}new", "3 7 4 8")]
    public void A_reader_on_the_port_keeps_its_position_when_the_slot_moves(string read, string key, string expected)
    {
        ShardedCluster cluster = WithRules(new ShardedCluster(hasPort: true));
        NetClient reader = cluster.Port(2);
        reader.Run($"TS.READ {read}");
        cluster.Net.Run(100);
        cluster.Ask(cluster[0], $"TS.ADD {key} 3 7");
        cluster.Move(Slot, cluster[1]);
        cluster.Net.Run(2000);
        cluster.Ask(cluster[1], $"TS.ADD {key} 4 8");
        cluster.Net.Run(100);
        Assert.Equal(expected, Flat(reader.ReadAll()));
        cluster.Ask(reader, "SET {b}text 1");
        Assert.StartsWith("-WRONGTYPE", cluster.Ask(reader, "TS.READ {b}text $ BLOCK 0 1"));
    }

    [Fact]
    public void A_query_fails_rather_than_leave_a_shard_out()
    {
        ShardedCluster cluster = WithRules(new ShardedCluster());
        NetClient client = cluster[1].Connect(), leaver = cluster[1].Connect();
        foreach (NetHost host in cluster.Net.Hosts) cluster.Ask(host, "ACL SETUSER u on nopass +@all ~{b}d");
        client.Run("CONFIG SET cluster-call-timeout 500");
        client.Run("AUTH u x");
        Assert.StartsWith("-NOPERM", cluster.Ask(client, "TS.MGET FILTER a=1"));
        client.Send(Encoding.ASCII.GetBytes("TS.QUERYINDEX a=1\r\nPING\r\nTS.QUERYLABELS LABELS\r\n"));
        Assert.Equal("{b}d PONG a", Flat(cluster.Read(client, 3)));
        cluster[2].Kill();
        leaver.Run("TS.QUERYINDEX a=1");
        leaver.Leave();
        Assert.StartsWith("-", cluster.Ask(client, "TS.QUERYINDEX a=1"));
        Assert.Equal("+PONG\r\n", cluster.Ask(client, "PING"));
    }

    [Theory]
    [InlineData("TS.ADD s 10 1", "TS.GET d")]
    [InlineData("TS.ADD s 2 0", "TS.GET d LATEST")]
    public void A_destination_in_another_slot_of_a_durable_shard_shows_no_uncommitted_sample(string write, string read)
    {
        var scene = new ShardScene(isDurable: true);
        foreach (string call in (string[])["TS.CREATE s", "TS.CREATE d", "TS.CREATERULE s d AGGREGATION sum 10", "TS.ADD s 1 2"])
            scene.Ask(scene[0], call);
        NetClient reader = scene[0].Connect();
        Assert.Equal("*0\r\n", reader.Run("TS.GET d"));
        Assert.Equal("", scene[0].Connect().Run(write) + reader.Run(read));
        scene.Net.Run(100);
        Assert.Equal("0 2", Flat(reader.ReadAll()));
        Assert.Matches("cluster_unshardable_calls:[1-9]", scene.Ask(reader, "INFO cluster"));
    }

    private static string Flat(string reply) =>
        string.Join(' ',
            reply.Split("\r\n")[..^1].Where(static line => line[0] is not ('*' or '$')).Select(static line => line.TrimStart(':', '+')));

    private static ShardedCluster WithRules(ShardedCluster cluster)
    {
        const string Calls =
            "TS.CREATE {b}s; TS.CREATE {b}d LABELS a 1; TS.CREATE {b}e LABELS a 1; TS.CREATERULE {b}s {b}d AGGREGATION sum 10; "
            + "TS.CREATERULE {b}s {b}e AGGREGATION avg 10; TS.MADD {b}s 1 2 {b}s 2 3; TS.QUERYINDEX a=1";
        Assert.Equal("OK OK OK OK OK 1 2 {b}d {b}e", Flat(string.Concat(Calls.Split("; ").Select(call => cluster.Ask(cluster[0], call)))));
        return cluster;
    }

    private static void AssertCompacts(ShardedCluster cluster)
    {
        cluster.Ask(cluster.OwnerOf(Slot), "TS.MADD {b}s 3 4 {b}s 10 1");
        Assert.Equal("{b}d 0 9 {b}e 0 3", Flat(cluster.Ask(cluster[2], "TS.MRANGE - + FILTER a=1")));
    }
}
