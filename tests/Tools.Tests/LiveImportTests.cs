using System;
using System.Linq;
using System.Text;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Life;
using Hexad.RandomCalls;
using Xunit;
using static Hexad.Tools.Tests.ImportScene;

namespace Hexad.Tools.Tests;

/// <summary>import --cluster-follow and its cut-over. The keys a, b and c are on three shards.</summary>
public sealed class LiveImportTests
{
    private static readonly string Large = string.Join('.', Enumerable.Range(0, 120_000));

    [Theory, Trait("length", "long")]
    [InlineData(false)]
    [InlineData(true)]
    public void All_databases_functions_indexes_and_writes_across_slots_arrive(bool isSingleShard) => Play(scene =>
    {
        scene.Write(Library("old"), $"SET large {Large} EX 9999", "RPUSH a 3 1 2 4", "SADD s x y", "HSET doc:1 title early",
            "FT.CREATE early PREFIX 1 doc: SCHEMA title TEXT", "XADD x 1-1 f v", "XGROUP CREATE x g 0", "SELECT 15", "SET far 1");
        scene.Follow();
        Assert.StartsWith("READONLY This cluster imports", Ask(scene.Cluster, "SET k v"));
        Assert.StartsWith("READONLY", Ask(scene.Cluster, "FLUSHALL"));
        scene.Write("RPOPLPUSH a b", "LPUSH a 5", "LMOVE a b LEFT RIGHT", "MSET w1 9 w2 8 w3 7", "SORT a BY w* GET w* STORE c",
            "SMOVE s t x", "SUNIONSTORE u s t", "RENAME large moved", "COPY u v DB 3", "MOVE u 4", "SUNIONSTORE none u nothing",
            "XREADGROUP GROUP g c STREAMS x >", "DEL w1 w2", "PUBLISH news 1", Library("new"), "HSET doc:2 title late",
            "FT.CREATE late PREFIX 1 doc: SCHEMA title TEXT", "SET bull:q:1 1", "RENAME bull:q:1 bull:q:2",
            "SELECT 5", "SET a 1", "FLUSHDB");
        using var client = Connection.Open(scene.Source.Endpoint);
        string output = scene.CutOver(copies: 1);
        Assert.Throws<ConnectionException>(() => client.Call("PING"));
        Assert.Equal(["4 5", "7 8 9", Large, "1 doc:1", "1 doc:2", "new"], ((string[])["LRANGE b 0 -1", "LRANGE c 0 -1", "GET moved",
            "FT.SEARCH late early NOCONTENT", "FT.SEARCH early late NOCONTENT", "FCALL new 1 a"]).Select(it => Ask(scene.Cluster, it)));
        Assert.Equal("1", Ask(scene.Cluster, "SELECT 15", "GET far"));
        scene.Write(output[output.IndexOf("CONFIG SET", StringComparison.Ordinal)..].Split('\n')[0], "SET undone 1");
    }, replicas: isSingleShard ? 2 : 0, isSingleShard);

    [Fact, Trait("length", "long")]
    public void The_lag_includes_the_time_of_the_copy_and_is_unknown_after_a_restart() => Play(static scene =>
    {
        string[] backlog = ["SET b 1", $"SET a {Large}"];
        scene.Write("SET b 0");
        Ask(scene.Nodes[0].Endpoint, "CONFIG SET maxmemory 1");
        scene.StartFollower("--cluster-force");
        scene.AwaitOutput("above its maxmemory");
        scene.Write(backlog);
        Ambient.Sleep(3000);
        Ask(scene.Nodes[0].Endpoint, "CONFIG SET maxmemory 0");
        scene.AwaitOutput("Lag: 0 s, 0 bytes");
        Assert.Matches(@"Lag: up to [3-9]\.\d+ s, \d{6} bytes", scene.Follower.Output);

        scene.Follower.Kill();
        scene.Write(backlog);
        scene.StartFollower();
        scene.AwaitOutput("Lag:");
        Assert.Contains("Lag: an unknown time", scene.Follower.Output);
    });

    [Fact, Trait("length", "long")]
    public void A_full_cluster_neither_evicts_nor_expires_and_goes_on_with_more_memory() => Play(static scene =>
    {
        scene.Write("SET a 1 PX 2000", "HSET b f 1", "HPEXPIRE b 2000 FIELDS 1 f");
        scene.Follow();
        foreach (Machine node in scene.Nodes) Ask(node.Endpoint, "CONFIG SET maxmemory 1 maxmemory-policy allkeys-lru");
        scene.Write("RENAME a c", "PERSIST c", "HPERSIST b FIELDS 1 f");
        scene.AwaitOutput("above its maxmemory");
        Ambient.Sleep(3000);
        foreach (Machine node in scene.Nodes) Ask(node.Endpoint, "CONFIG SET maxmemory 0");
        scene.CutOver(copies: 1);
        Assert.Equal(("1", "1"), (Ask(scene.Cluster, "GET c"), Ask(scene.Cluster, "HGET b f")));
    });

    [Theory, Trait("length", "long")]
    [InlineData("Kill")]
    [InlineData("Pause")]
    public void Failovers_of_the_cluster_repeat_no_write_and_need_no_new_copy(string signal) => Play(scene =>
    {
        scene.Write([.. Enumerable.Range(0, 7).Select(static i => $"SET {{b}}{i} {Large}")]);
        scene.StartFollower();
        Task<int> writer = Count(scene);
        scene.Until(() => Ask(scene.Nodes[0].Endpoint, "DBSIZE") != "0");
        scene.Nodes[0].Send(Enum.Parse<NodeSignal>(signal));
        scene.AwaitOutput("Lag:");
        scene.Nodes[0].Send(NodeSignal.Resume);
        foreach (Machine node in scene.Nodes) node.Disable();
        foreach (Machine node in scene.Nodes) node.Enable();
        Ambient.Sleep(3000);
        scene.CutOver(copies: 1);
        AssertCounted(scene, writer);
    }, replicas: 1);

    [Theory, Trait("length", "long")]
    [InlineData(true)]
    [InlineData(false)]
    public void The_replica_that_takes_the_source_over_is_followed(bool isPlanned) => Play(scene =>
    {
        Machine replica = scene.Add($"replicaof {scene.Source.Host} {Machine.Port}");
        scene.Write("SELECT 2", "INCR a", "WAIT 1 0");
        scene.Follow();
        scene.Write("SELECT 2", "INCR a", "WAIT 1 0", isPlanned ? "FAILOVER" : "PING");
        if (!isPlanned) scene.Source.Disable();
        if (!isPlanned) Ask(replica.Endpoint, "REPLICAOF NO ONE");
        scene.AwaitOutput($"Following {scene.Source = replica}");
        scene.Write("SELECT 2", "INCR a");
        scene.CutOver(copies: 1);
        Assert.Equal("3", Ask(scene.Cluster, "SELECT 2", "GET a"));
    });

    [Fact, Trait("length", "long")]
    public void Both_commands_can_be_killed_at_any_time_and_a_second_follower_replaces_the_first() => Play(static scene =>
    {
        Task<int> writer = Count(scene);
        for (int ms = 50; ms < 400; ms += 23)
        {
            scene.StartFollower();
            Ambient.Sleep(ms);
            scene.Follower.Kill();
        }

        scene.Follow();
        ITool first = scene.Follower;
        scene.Follow();
        Assert.Contains("taken this import over", Finish(first, exitCode: 1));
        for (int ms = 1; scene.Nodes.Any(IsImporting); ms++)
        {
            ITool cutOver = scene.Import("--cluster-cut-over");
            cutOver.WaitForExit(ms);
            cutOver.Kill();
            if (!scene.Nodes.All(IsImporting)) Assert.StartsWith("NOREPLICAS", Ask(scene.Source.Endpoint, "SET k v"));
        }

        Finish(scene.Follower);
        Assert.Contains("imports nothing", Finish(scene.Import("--cluster-cut-over"), exitCode: 1));
        AssertCounted(scene, writer);
    });

    [Fact, Trait("length", "long")]
    public void A_follower_goes_on_where_another_has_ended_and_copies_anew_after_a_write_that_fails() => Play(static scene =>
    {
        Finish(scene.Start($"shared-settings {scene.Nodes[0]} on"));
        ITool backup = scene.Start($"backup {scene.Cluster} {scene.Folder}/backup --cluster-continuous");
        Ambient.Sleep(2000);
        scene.Write("MSET a 1 b 2", $"SET large {Large}", Library("old"));
        scene.Follow();
        scene.Follower.Kill();
        Assert.Contains("--cluster-cut-over", Finish(scene.Start($"doctor {scene.Cluster}"), exitCode: 1));
        Ask(scene.Nodes[0].Endpoint, "CLUSTER MIGRATION IMPORT 16000 16000");
        scene.Until(() => Ask(scene.Nodes[0].Endpoint, "CLUSTER MIGRATION STATUS ALL").Contains("cut-over", StringComparison.Ordinal));
        Ask(scene.Nodes[0].Endpoint, "CLUSTER MIGRATION CANCEL ALL");
        scene.Write("INCR a");
        Assert.Contains("--cluster-follow", Finish(scene.Import("--cluster-cut-over --cluster-patience 1"), exitCode: 1));
        scene.Follow();
        scene.Write("SWAPDB 0 1", "SET c 3");
        scene.CutOver(copies: 1);
        Ambient.Sleep(3000);
        backup.Terminate();
        Finish(backup);
        Ask(scene.Cluster, "FLUSHALL", "FUNCTION FLUSH");
        Finish(scene.Start($"restore {scene.Cluster} {scene.Folder}/backup --cluster-until latest"));
        Assert.Equal(($"2 2 {Large}", " 3"), (Ask(scene.Cluster, "SELECT 1", "MGET a b large"), Ask(scene.Cluster, "MGET a c")));
        Assert.Equal("old", Ask(scene.Cluster, "FCALL old 1 a"));
    });

    [Fact, Trait("length", "long")]
    public void A_failed_cut_over_restores_the_option_and_a_cancelled_import_leaves_an_empty_cluster() => Play(static scene =>
    {
        scene.Write("SET a 1", "CONFIG SET min-replicas-to-write 1");
        scene.Follow();
        scene.Write("INCR a", Library("hidden"));
        var cutOver = (VirtualTool)scene.Import("--cluster-cut-over --cluster-compare");
        cutOver.BeforeSend = (_, _) =>
        {
            if (!cutOver.Output.Contains(">>> Closing", StringComparison.Ordinal)) return;
            cutOver.BeforeSend = null;
            scene.Write("ACL SETUSER default -function");
        };
        Assert.Contains("called off", Finish(cutOver, exitCode: 1));
        Assert.Equal("min-replicas-to-write 1", Ask(scene.Source.Endpoint, "CONFIG GET min-replicas-to-write"));
        Finish(scene.Start($"import {scene.Cluster} --cluster-cancel"));
        Assert.Equal(("1", "2"), (Ask(scene.Cluster, "SET b 1", "DBSIZE"), Ask(scene.Source.Endpoint, "GET a")));
    });

    [Fact, Trait("length", "long")]
    public void The_data_is_equal_after_random_commands() => Play(static scene =>
    {
        var calls = new CallGenerator(new SeededRandom(1), new CallSettings
        {
            Families = [Group.String, Group.List, Group.Set, Group.SortedSet, Group.Hash, Group.Geo, Group.HyperLogLog],
            ExtremePercent = 0,
        });
        using var client = Connection.Open(scene.Source.Endpoint);
        for (int i = 0; i < 3000; i++)
        {
            if (i == 500) scene.Follow();
            if (calls.NextCommand() is var command && command.FullName is "swapdb" or "restore" or "flushall" or "flushdb") continue;
            // Nothing blocks in a transaction.
            client.Call("MULTI");
            client.Call(Array.ConvertAll(calls.Next(command), Encoding.Latin1.GetBytes));
            client.Call("EXEC");
        }

        Assert.Matches(@"All \d\d+ keys", scene.CutOver(copies: 1));
    });

    [Fact]
    public void What_cannot_work_is_refused_first_and_names_a_way_on() => Play(static scene =>
    {
        foreach (string bytes in (string[])["x", "\0\u0001x"])
            Assert.StartsWith("ERR", Ask(scene.Cluster, $"CLUSTER STANDBY IMPORT {bytes}"));
        scene.Write("SET a 1", "ACL SETUSER default -psync -config");
        Finish(scene.Start(Finish(scene.Import("--cluster-follow"), exitCode: 1).Split(" --cluster ")[1].Trim()));
        Assert.Contains("this one has 1", Finish(scene.Import("--cluster-follow"), exitCode: 1));
        Assert.Contains("imports nothing", Finish(scene.Import("--cluster-cancel"), exitCode: 1));
        Assert.Equal("1", Ask(scene.Cluster, "GETDEL a"));
        scene.Write("ACL SETUSER default +psync");
        Finish(scene.Import("--cluster-follow --cluster-dry-run"));
        Assert.DoesNotContain(scene.Nodes, IsImporting);
        scene.Follow();
        Assert.Contains("Stop its writers", Finish(scene.Import("--cluster-cut-over"), exitCode: 1));
        scene.Source.Send(NodeSignal.Kill);
        Assert.Contains("--cluster-accept-loss", Finish(scene.Import("--cluster-cut-over"), exitCode: 1));
        Finish(scene.Import("--cluster-cut-over --cluster-accept-loss"));
        Assert.Equal("2", Ask(scene.Cluster, "INCR a"));
    });

    [Fact, Trait("length", "long")]
    public void An_import_from_one_server_is_not_taken_for_that_of_another() => Play(static scene =>
    {
        scene.Write("SET a first");
        scene.Follow();
        Machine first = scene.Source;
        string import = $"import {scene.Cluster} --cluster-from {scene.Source = scene.Add("")}";
        Ambient.Sleep(100);
        scene.Write("SET a second");
        foreach (string mode in (string[])["cut-over", "follow"])
            Assert.Contains($"imports from {first}", Finish(scene.Start($"{import} --cluster-{mode}"), exitCode: 1));
        Finish(scene.Start($"import {scene.Cluster} --cluster-cancel"));
        scene.Start($"{import} --cluster-follow");
        Finish(scene.Start($"{import} --cluster-cut-over"));
        Assert.Equal(("second", "OK"), (Ask(scene.Cluster, "GET a"), Ask(first.Endpoint, "SET a 1")));
    });

    [Fact, Trait("length", "long")]
    public void Another_server_at_the_address_of_a_replica_stays_writable() => Play(static scene =>
    {
        string replicaOf = $"replicaof {scene.Source.Host} {Machine.Port}";
        Machine other = scene.Add(""), replica = scene.Add(replicaOf);
        scene.Add($"{replicaOf}\nreplica-announce-ip {other.Host}");
        scene.Write("SET a 1", "WAIT 2 0");
        scene.Follow();
        Assert.Contains($"{other} cannot be made to refuse", Finish(scene.Import("--cluster-cut-over"), exitCode: 1));
        string output = Finish(scene.Import("--cluster-cut-over --cluster-accept-loss"));
        Assert.Equal("OK", Ask(other.Endpoint, "SET a 1"));
        Assert.Contains($"The replica {other}", output);
        Assert.StartsWith("NOREPLICAS", Ask(replica.Endpoint, "REPLICAOF NO ONE", "SET a 2"));
    });

    [Fact, Trait("length", "long")]
    public void The_newer_types_of_a_Hexad_server_arrive_also_across_slots() => Play(static scene =>
    {
        scene.Write("ARSET c 5 x");
        scene.Follow();
        scene.Write("CMS.INITBYDIM a 9 2", "CMS.INITBYDIM b 9 2", "CMS.INCRBY a x 2", "CMS.MERGE b 1 a", "TDIGEST.CREATE {a}t",
            "TDIGEST.ADD {a}t 1 2", "TDIGEST.MERGE {b}t 1 {a}t", "JSON.MSET {a}j $ 1 {b}j $ 2", "FT.SUGADD {a}s word 1",
            "TS.CREATE {a}r", "TS.CREATE {b}r", "TS.MADD {a}r 1 1 {b}r 1 2");
        scene.CutOver(copies: 1);
    });

    private static string Library(string name) =>
        $"FUNCTION LOAD #!lua\tname={name}\nredis.register_function('{name}',function()return'{name}'end)";

    private static bool IsImporting(Machine node) => Ask(node.Endpoint, "INFO standby").Contains("importing", StringComparison.Ordinal);

    // Returns the number of acknowledged transactions, once the source refuses one.
    private static Task<int> Count(ImportScene scene) => Ambient.Start(() =>
    {
        const string Script = "redis.call('incr','a');redis.call('lpush','b',1);return(redis.call('rpoplpush','b','c'))";
        int count = 0;
        try
        {
            for (; Ask(scene.Source.Endpoint, $"EVAL {Script} 0") == "1"; Ambient.Sleep(100)) count++;
        }
        catch (ConnectionException) when (!scene.Nodes.Any(IsImporting))
        {
            // The cut-over has disconnected this client.
        }

        return count;
    });

    private static void AssertCounted(ImportScene scene, Task<int> writer)
    {
        string count = $"{Ambient.ResultOf(writer)}";
        Assert.Equal((count, count), (Ask(scene.Cluster, "GET a"), Ask(scene.Cluster, "LLEN c")));
    }
}
