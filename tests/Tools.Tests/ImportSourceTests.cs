using System;
using System.IO;
using System.Linq;
using System.Text;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Hexad.Transfer;
using Xunit;
using static Hexad.Tools.Tests.ImportScene;

namespace Hexad.Tools.Tests;

/// <summary>Imports without a stream, and the report before any import. The keys a, b and c are on three shards.</summary>
[Trait("length", "long")]
public sealed class ImportSourceTests
{
    private const string Deadline = "99999999999999";

    private static readonly string Large = string.Join('.', Enumerable.Range(0, 300_000));

    private static readonly string[] Data =
    [
        "FUNCTION LOAD #!lua\tname=lib\nredis.register_function('f',function()return'called'end)", "SET a 1", $"SET b 2 PXAT {Deadline}",
        "HSET c title word", "FT.CREATE titles SCHEMA title TEXT", "SELECT 9", "RPUSH jobs x y",
    ];

    [Fact]
    public void The_command_that_a_refusal_to_follow_prints_copies_all_databases_and_definitions() => Play(static scene =>
    {
        UseRestrictedSource(scene, "FT._DEFINITIONS");
        scene.Write(["FT.CREATE rich ON JSON PREFIX 2 p: q: LANGUAGE german SCORE 0.5 NOFREQS STOPWORDS 1 der SCHEMA "
            + "$.t AS t TEXT WEIGHT 2 NOSTEM SORTABLE $.g AS g TAG CASESENSITIVE INDEXEMPTY $.n AS n NUMERIC SORTABLE NOINDEX "
            + "$.s AS s GEOSHAPE FLAT $.v AS v VECTOR HNSW 8 TYPE FLOAT32 DIM 4 DISTANCE_METRIC L2 M 9 INDEXMISSING",
            "FT.SYNUPDATE rich 1 auto wagen", .. Data]);
        string refusal = Finish(Import(scene, "--cluster-follow"), exitCode: 1);
        string output = Finish(scene.Start(refusal.Split("--cluster ")[1].Split('\n')[0]));
        Assert.Contains("writers of the source must stop", output);
        Assert.Contains("is refused: notify-keyspace-events", output);
        Assert.DoesNotContain("during the copy", output);
        AssertArrived(scene.Cluster);
        AssertArrived(scene.Source.Endpoint);
        foreach (string question in (string[])["FT.INFO rich", "FT.SYNDUMP rich"])
            Assert.Equal(Ask(scene.Source.Endpoint, question).Split("num_docs")[0], Ask(scene.Cluster, question).Split("num_docs")[0]);
    });

    [Fact]
    public void A_scan_notices_writers_and_opens_the_cluster_only_when_they_have_stopped() => Play(static scene =>
    {
        UseRestrictedSource(scene);
        scene.Write([$"SET large {Large}", .. Data]);
        ClusterRequest scan = Scan(scene.Source.Endpoint);
        Assert.Contains("does not offer PSYNC", Run(scene, scan with { DryRun = true, Copy = false }));
        scene.Write("DEL large");
        WhileWriting(scene, ["SET a 1"], () =>
        {
            Assert.Contains("is not at rest", Run(scene, scan with { DryRun = true }, exitCode: 1));
            Assert.Contains("is not at rest", Run(scene, scan, exitCode: 1));
        });
        // A whole copy fits into one SAVE, so the writer must not wait for that. Every run must fail, and one must meet a save.
        WhileWriting(scene, ["SET a 1"], () => WhileWriting(scene, ["SAVE"], () => Assert.Contains(
            Enumerable.Range(0, 20).Select(_ => Run(scene, scan, exitCode: 1)), static said => said.Contains("has run SET"))));
        Assert.StartsWith("READONLY", Ask(scene.Cluster, "SET k v"));

        scene.Write("FLUSHALL", "FUNCTION FLUSH");
        Assert.Contains("may be the only copy", Run(scene, scan, exitCode: 1));
        Assert.Equal("1", Ask(scene.Cluster, "GET a"));

        scene.Write([$"SET large {Large}", .. Data, .. Enumerable.Range(1, 100).Select(static i => $"SET brief{i} 1 PX {2 * i}")]);
        Run(scene, scan);
        AssertArrived(scene.Cluster);
        AssertArrived(scene.Source.Endpoint);
        Assert.Equal(Large, Ask(scene.Cluster, "GETDEL large"));
        WhileWriting(scene, ["SET a 1"],
            () => Assert.Contains("writes during the copy", Finish(Import(scene, "--cluster-copy --cluster-replace"))));
        const string Whole = "--cluster-copy --cluster-replace --cluster-all-databases";
        WhileWriting(scene, ["SET a 1"], () =>
        {
            Assert.Contains("add --cluster-accept-loss", Finish(Import(scene, Whole), exitCode: 1));
            Finish(Import(scene, $"{Whole} --cluster-accept-loss"));
        });
    });

    [Theory]
    [InlineData("rename-command COMMAND \"\"")]
    [InlineData("rename-command INFO \"\"\nrename-command PING INFO")]
    public void Without_counters_a_second_pass_tells_writes_from_expirations(string hiding) => Play(scene =>
    {
        scene.Source = scene.Add(hiding);
        Ambient.Sleep(100);
        scene.Write([$"SET gone 1 PXAT {Deadline}", "HSET h f 1", $"SET later 1 PXAT {Deadline}", .. Data]);
        ClusterRequest scan = Scan(scene.Source.Endpoint);
        foreach (string write in (string[])["HSET h f 2", "DEL gone", "SET new 1 EX 1000", "EXPIRE later 1000"])
        {
            // Each save resets the counter of changes. The write comes between the passes.
            ImportOptions writing = scan.Import with
            {
                WhenClosed = () =>
                {
                    scene.Write("SAVE");
                    Ambient.Spawn(() =>
                    {
                        Ambient.Sleep(800);
                        scene.Write(write, "SAVE");
                    });
                },
            };
            Assert.Contains($"the key \"{write.Split(' ')[1]}\"", Run(scene, scan with { Import = writing }, exitCode: 1));
        }

        scene.Write("SET brief 1 PX 800", "HSETEX h PX 800 FIELDS 1 brief 1", "HSETEX all PX 800 FIELDS 1 brief 1");
        Assert.Contains("Comparing", Run(scene, scan with { Import = scan.Import with { WhenClosed = () => scene.Write("SAVE") } }));
        AssertArrived(scene.Cluster);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_failover_stops_a_scan_even_if_writes_may_be_lost(bool isDemoted) => Play(scene =>
    {
        Machine other = scene.Add(isDemoted ? "" : $"replicaof {scene.Source.Host} {Machine.Port}");
        scene.Write("SET a 1", "WAIT 1 2000");
        ClusterRequest scan = Scan(scene.Source.Endpoint) with { AcceptLoss = true };
        Assert.Contains("changed its role", Run(scene, scan with { Import = scan.Import with { WhenClosed = FailOver } }, exitCode: 1));

        void FailOver()
        {
            if (isDemoted) scene.Write($"REPLICAOF {other.Host} {Machine.Port}");
            else Ask(other.Endpoint, "REPLICAOF NO ONE", "SET a 2");
            Ambient.Sleep(2000);
        }
    });

    [Fact]
    public void A_slow_copy_outlasts_the_timeout_of_idle_shards_and_a_missing_dump_is_named() => Play(static scene =>
    {
        var old = new OldServers(scene.World, ["10.2.0.1", "10.2.0.2", "10.2.0.3"], "timeout 3");
        for (int i = 0; i < 600; i++) old.Call("SET", $"key:{i}", "1");
        var copy = (VirtualTool)scene.Start($"import {scene.Cluster} --cluster-from {old.Url} --cluster-copy --cluster-pipeline 10");
        copy.BeforeSend = static (_, bytes) =>
        {
            if (bytes.AsSpan().IndexOf("RESTORE\r"u8) >= 0) Ambient.Sleep(250);
        };
        Assert.Contains("Copied 600 keys", Finish(copy));

        string folder = Path.Combine(scene.Folder, "dumps"), report = $"import {scene.Cluster} --cluster-from {folder} --cluster-dry-run";
        Finish(scene.Start($"backup {scene.Nodes[0]} {folder}"));
        Ask(scene.Cluster, "FLUSHALL");
        Assert.DoesNotContain("seems to be missing", Finish(scene.Start($"{report} --cluster-follow")));
        Files.Delete(Files.ListFiles(folder).First(static file => Path.GetExtension(file) == ".rdb"));
        Assert.Contains("seems to be missing", Finish(scene.Start($"{report} --cluster-follow")));
    });

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void A_durable_cluster_arrives_from_either_port(bool isFromSingleShard, bool isToSingleShard) => Play(scene =>
    {
        Machine[] old = AddDurableSource(scene, isFromSingleShard);
        var port = new Endpoint(old[1].Host, Machine.PrimaryPort);
        Ask(port, ["MSET cart:1 1 cart:2 2", .. Data]);
        foreach (Endpoint address in (Endpoint[])[port, old[2].Endpoint])
        {
            Assert.Contains("its shards are durable", Run(scene, Scan(address) with { DryRun = true, Copy = false }));
            Run(scene, Scan(address) with { WithSettings = true });
            AssertArrived(scene.Cluster);
            Ask(scene.Cluster, "FLUSHALL", "FUNCTION FLUSH");
            Finish(scene.Start($"import {scene.Cluster} --cluster-from {address} --cluster-copy --cluster-all-databases"));
            AssertArrived(scene.Cluster);
            Assert.Equal("1 2", Ask(scene.Cluster, "MGET cart:1 cart:2"));
            Ask(scene.Cluster, "FLUSHALL", "FUNCTION FLUSH");
        }

        Assert.Equal(!isFromSingleShard && !isToSingleShard, Ask(scene.Nodes[0].Endpoint, "INFO cluster").Contains("carts"));
        Assert.Contains("this cluster itself", Run(scene, Scan(scene.Cluster) with { DryRun = true }, exitCode: 1));
    }, replicas: isToSingleShard ? 2 : 0, isToSingleShard);

    [Fact]
    public void A_slot_move_stops_a_scan_and_the_primary_port_alone_suffices_for_the_next() => Play(static scene =>
    {
        Machine[] old = AddDurableSource(scene, isSingleShard: false);
        var port = new Endpoint(old[0].Host, Machine.PrimaryPort);
        Ask(port, Data);
        ClusterRequest scan = Scan(port);
        string reshard = $"reshard {old[0]} --cluster-from {old[2]} --cluster-to {old[0]} --cluster-slots 1";
        ImportOptions moving = scan.Import with { WhenClosed = () => Finish(scene.Start(reshard)) };
        Assert.Contains("slots have other primaries", Run(scene, scan with { Import = moving, AcceptLoss = true }, exitCode: 1));

        foreach (var machine in scene.World.World.Machines.Where(it => old.Any(node => node.Host == it.Address)))
            scene.World.World.Network.Rejects.Add(new(scene.World.Desk, machine, Machine.Port));
        Assert.Throws<ConnectionException>(() => Ask(old[0].Endpoint, "PING"));
        ImportOptions writing = scan.Import with { WhenClosed = () => Ask(port, "SET a 1") };
        Assert.Contains("is not at rest", Run(scene, scan with { Import = writing }, exitCode: 1));
        Assert.Contains("The writers must stop", Run(scene, scan with { DryRun = true, Copy = false }));
        Run(scene, scan);
        AssertArrived(scene.Cluster);
    });

    [Fact]
    public void Dumps_arrive_whole_and_a_damaged_or_surplus_one_changes_nothing() => Play(static scene =>
    {
        Machine[] old = AddDurableSource(scene, isSingleShard: false);
        Ask(new Endpoint(old[0].Host, Machine.PrimaryPort), Data);
        string folder = Path.Combine(scene.Folder, "dumps"), surplus = Path.Combine(folder, "surplus.rdb");
        Finish(scene.Start($"backup {old[0]} {folder}"));
        byte[] dump = Files.ReadAllBytes(Files.ListFiles(folder).First(static file => Path.GetExtension(file) == ".rdb"));
        string import = $"import {scene.Cluster} --cluster-from";
        Files.WriteAllBytes(surplus, dump);
        Assert.Contains("keys of the same slots", Finish(scene.Start($"{import} {folder} --cluster-follow"), exitCode: 1));
        Files.WriteAllBytes(surplus, dump.AsSpan(..^10));
        Assert.Contains("cut off", Finish(scene.Start($"{import} {surplus} --cluster-follow"), exitCode: 1));
        Files.Delete(surplus);
        Assert.Contains("surplus.rdb", Finish(scene.Start($"{import} {surplus} --cluster-copy"), exitCode: 1));
        Assert.Equal("0", Ask(scene.Cluster, "DEL a b c"));

        Finish(scene.Start($"{import} {folder} --cluster-copy"));
        AssertArrived(scene.Cluster);
        string exported = Path.Combine(scene.Folder, "exported.rdb");
        Finish(scene.Start($"export {scene.Cluster} {exported}"));
        Assert.Contains("FLUSHALL", Finish(scene.Start($"{import} {folder} --cluster-follow"), exitCode: 1));
        Ask(scene.Cluster, "FLUSHALL", "FUNCTION FLUSH");
        Assert.DoesNotContain("as of 1970", Finish(scene.Start($"{import} {exported} --cluster-follow --cluster-dry-run")));

        // Killed between the first shard's opening and that of the others. Its requests are far slower than the questions here.
        var killed = (VirtualTool)scene.Start($"{import} {folder} --cluster-follow");
        killed.BeforeSend = static (_, _) => Ambient.Sleep(20);
        using var first = Connection.Open(scene.Nodes[0].Endpoint);
        foreach (bool isImporting in (bool[])[true, false])
        {
            while (first.Call("INFO", "standby").Text.Contains("importing") != isImporting)
                Assert.False(killed.WaitForExit(0), killed.Output);
        }

        killed.Kill();
        Assert.Contains("accept writes already", Finish(scene.Start($"import {scene.Cluster} --cluster-cancel"), exitCode: 1));
        Finish(scene.Start($"{import} {folder} --cluster-follow"));
        AssertArrived(scene.Cluster);
        Assert.Equal("3", Ask(scene.Cluster, "DEL a b c"));
    });

    [Fact]
    public void The_report_names_the_one_shard_that_a_key_group_overfills() => Play(static scene =>
    {
        scene.Write("EVAL for\ti=1,6000\tdo\tredis.call('setrange','bull:q:'..i,1000,'x')end 0", "SELECT 1", "MSET a 1 b 1 c 1");
        foreach (Machine node in scene.Nodes)
            Ask(node.Endpoint, $"CONFIG SET maxmemory {InfoText.Number(Ask(node.Endpoint, "INFO memory"), "used_memory") + 3_000_000}");
        string report = Finish(Import(scene, "--cluster-follow --cluster-dry-run"));
        Assert.True((report.Split("does not fit").Length - 1, report.Split("The data fits").Length - 1) == (1, 2), report);
        ClusterRequest verb = Scan(scene.Source.Endpoint) with { DryRun = true, Copy = false };
        Assert.Contains("--cluster-force", Run(scene, verb, exitCode: 1));
        Run(scene, verb with { Import = verb.Import with { IsForced = true } });
        Assert.Equal("1", Ask(scene.Cluster, "SET a 1", "DBSIZE"));
        Assert.Contains("--cluster-yes --cluster-force", Finish(Import(scene, "--cluster-copy"), exitCode: 1));
        Assert.Equal("1", Ask(scene.Cluster, "DBSIZE"));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Settings_are_named_and_copied_on_request_and_no_login_of_the_cluster_is_lost(bool areShared) => Play(scene =>
    {
        if (areShared) Finish(scene.Start($"shared-settings {scene.Nodes[0]} on"));
        foreach (Machine node in scene.Nodes)
            Ask(node.Endpoint, "ACL SETUSER admin on >new ~* &* +@all", "ACL SETUSER backup on >new ~* +@all");
        scene.Write("CONFIG SET maxmemory-policy allkeys-lru notify-keyspace-events Ex", "ACL SETUSER shop on >old ~shop:* +get (~x +set)",
            "ACL SETUSER admin on >old ~* &* +@all", "ACL SETUSER backup on >old +ping", "ACL SETUSER default off");
        string import = $"import {scene.Cluster} --cluster-from redis://admin:old@{scene.Source} --cluster-follow";
        Assert.Matches("(?s)maxmemory-policy.*user admin.*user backup.*user default.*user shop.*with-settings.*notify-keyspace-events",
            Finish(scene.Start($"{import} --cluster-dry-run")));
        Finish(scene.Start($"{import} --cluster-dry-run --cluster-with-settings"));
        Assert.Equal("admin backup default", Ask(scene.Nodes[0].Endpoint, "ACL USERS"));

        ITool follower = scene.Start($"{import} --cluster-with-settings");
        while (!follower.Output.Contains(">>> Following")) Assert.False(follower.WaitForExit(10), follower.Output);
        foreach (Endpoint node in scene.Nodes.Select(static node => node.Endpoint))
        {
            Assert.Equal("maxmemory-policy allkeys-lru", Ask(node, "CONFIG GET maxmemory-policy"));
            Assert.Equal("notify-keyspace-events xE", Ask(node, "CONFIG GET notify-keyspace-events"));
            Assert.Equal(Ask(scene.Source.Endpoint, "AUTH admin old", "ACL GETUSER shop"), Ask(node, "ACL GETUSER shop"));
            Assert.All(["admin old", "admin new", "backup new"], login => Assert.Equal("OK", Ask(node, $"AUTH {login}")));
            Assert.StartsWith("WRONGPASS", Ask(node, "AUTH backup old"));
        }
    });

    private static void UseRestrictedSource(ImportScene scene, params string[] alsoMissing)
    {
        string[] missing = ["PSYNC", "SYNC", "REPLCONF", "CONFIG", "MIGRATE", .. alsoMissing];
        scene.Source = scene.Add(string.Join('\n', missing.Select(static name => $"rename-command {name} \"\"")));
        Ambient.Sleep(100);
    }

    private static Machine[] AddDurableSource(ImportScene scene, bool isSingleShard)
    {
        Machine[] nodes = [.. Enumerable.Range(0, 3).Select(_ => scene.Add(
            $"cluster-enabled yes\nprimary-port {Machine.PrimaryPort}\nappendonly yes\nappendfsync always\n"
            + (isSingleShard ? "cluster-single-shard yes" : "cluster-databases 16")))];
        Ambient.Sleep(100);
        Finish(scene.Start($"create {string.Join<Machine>(' ', nodes)} --cluster-replicas {(isSingleShard ? 2 : 0)} --cluster-durable "
            + "--cluster-changes"));
        if (!isSingleShard) Finish(scene.Start($"key-groups {nodes[0]} add carts=cart:"));
        return nodes;
    }

    private static ITool Import(ImportScene scene, string options) =>
        scene.Start($"import {scene.Cluster} --cluster-from {scene.Source} {options}");

    // What the service of a machine runs.
    private static ClusterRequest Scan(Endpoint source) =>
        new() { Command = "import", From = $"{source}", Follow = true, Copy = true, Import = new() { ChoosesWay = true } };

    private static string Run(ImportScene scene, ClusterRequest request, int exitCode = 0)
    {
        using var output = new MemoryStream();
        var log = new ClusterLog(new ToolConsole(Stream.Null, output, output), ClusterLog.CommandsFor());
        int actual = new ClusterImport(request, log).Run(scene.Cluster);
        log.Console.Flush();
        string text = Encoding.UTF8.GetString(output.ToArray());
        Assert.True(actual == exitCode, text);
        return text;
    }

    private static void WhileWriting(ImportScene scene, string[] commands, Action action)
    {
        bool isOver = false;
        Task<int> writer = Ambient.Start(() =>
        {
            int count = 0;
            // A copy of a few keys could fit into any pause.
            for (; !isOver; count++) scene.Write(commands);
            return count;
        });
        action();
        isOver = true;
        Assert.NotEqual(0, Ambient.ResultOf(writer));
    }

    private static void AssertArrived(Endpoint server)
    {
        string[] questions = ["MGET a b", "PTTL a", "FCALL f 1 a", "FCALL f 1 b", "FT.SEARCH titles word NOCONTENT"];
        Assert.Equal(["1 2", "-1", "called", "called", "1 c"], questions.Select(question => Ask(server, question)));
        // A copy by the cluster tool keeps the time to live.
        Assert.InRange(CNumber.Integer(Ask(server, "PEXPIRETIME b")) - CNumber.Integer(Deadline), -1000, 1000);
        Assert.Equal("x y", Ask(server, "SELECT 9", "LRANGE jobs 0 -1"));
    }
}
