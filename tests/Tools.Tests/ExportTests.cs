using System;
using System.Linq;
using System.Text;
using System.Text.Json;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Life;
using Hexad.RandomCalls;
using Xunit;
using static Hexad.Tools.Tests.ImportScene;

namespace Hexad.Tools.Tests;

/// <summary>export, with the scene's single server as its target. The keys a, b and c are on three shards.</summary>
public sealed class ExportTests
{
    private const string Url = "redis://10.0.1.1";
    private const int StartMs = 100;

    [Theory, Trait("length", "long")]
    [InlineData(false)]
    [InlineData(true)]
    public void All_types_databases_functions_and_indexes_reach_a_server_and_a_file(bool isSingleShard) => Play(scene =>
    {
        string[] keys = [.. Enumerable.Range(0, SampleValues.Count).Select(static sample => $"sample:{sample}")];
        Ask(scene.Cluster, [.. keys.SelectMany(static (key, i) => SampleValues.CallsOf(i, key)).Select(static it => string.Join(' ', it))]);
        Ask(scene.Cluster, Library("one"), "HSET doc:1 title word", "FT.CREATE docs PREFIX 1 doc: SCHEMA title TEXT",
            "FT.ALIASADD alias docs", "SET bull:q:1 job", $"SET large {Noise(600_000)}", "SELECT 15", "SET far 1 EX 9999");
        Machine server = scene.Add("enable-debug-command yes\ntimeout 1"), loader = scene.Add("enable-debug-command yes");
        Ambient.Sleep(StartMs);
        Assert.Contains("of one moment", Export(scene, $"redis://{server}"));
        Assert.Contains("needs Redis 8.8 or newer, with the modules", Export(scene, $"{scene.Folder}/all.rdb"));
        loader.Write("dump.rdb", Files.ReadAllBytes($"{scene.Folder}/all.rdb"));
        Assert.Equal("OK", Ask(loader.Endpoint, "DEBUG RELOAD NOSAVE"));
        foreach (Endpoint copy in (Endpoint[])[server.Endpoint, loader.Endpoint])
        {
            Assert.Equal($"{keys.Length + 3}", Ask(copy, "DBSIZE"));
            foreach (string question in keys.Append("large").Append("bull:q:1").Select(static key => $"DEBUG DIGEST-VALUE {key}"))
                Assert.Contains(Ask(copy, question), scene.Nodes.Select(node => Ask(node.Endpoint, question)));
            Assert.Equal(Ask(scene.Cluster, "SELECT 15", "PEXPIRETIME far"), Ask(copy, "SELECT 15", "PEXPIRETIME far"));
            Assert.Equal("one", Ask(copy, "FCALL f 0"));
            scene.Until(() => Ask(copy, "FT.SEARCH alias word NOCONTENT") == "1 doc:1");
        }
    }, replicas: isSingleShard ? 2 : 0, isSingleShard);

    [Fact, Trait("length", "long")]
    public void The_report_says_how_to_open_a_target_that_a_cut_over_has_closed() => Play(static scene =>
    {
        scene.Follow();
        scene.CutOver(copies: 1);
        string export = $"export {scene.Cluster} redis://{scene.Source}", remedy = "CONFIG SET min-replicas-to-write 0";
        Assert.Contains(remedy, Finish(scene.Start($"{export} --cluster-dry-run"), exitCode: 1));
        scene.Write(remedy);
        Finish(scene.Start(export));
        Assert.Equal("3", Ask(scene.Source.Endpoint, "DBSIZE"));
    });

    [Fact, Trait("length", "long")]
    public void What_only_the_target_has_is_reported_and_an_exact_export_deletes_it_after_a_question() => Play(static scene =>
    {
        Ask(scene.Cluster, "MSET a new b new", "HSET doc:1 title word", "FT.CREATE docs PREFIX 1 doc: SCHEMA title TEXT");
        scene.Write("MSET a old paid 1", Library("old"), "FT.CREATE docs SCHEMA n NUMERIC", "FT.CREATE gone SCHEMA n NUMERIC", "SELECT 3",
            "SET a 1");
        const string Surplus = "2 keys (\"paid\" in database 0, \"a\" in database 3), the library";
        Assert.Contains($"Only the target has {Surplus}", Export(scene, $"{Url} --cluster-replace", exitCode: 1));
        Assert.Equal("old", Ask(scene.Source.Endpoint, "GET a"));
        Export(scene, $"{Url} --cluster-replace --cluster-keep-other-keys --cluster-accept-loss");
        Assert.Contains("Choose one", Export(scene, $"{Url} --cluster-exact --cluster-keep-other-keys", exitCode: 1));
        Assert.Contains($"deletes what only the target has: {Surplus}", Export(scene, $"{Url} --cluster-exact --cluster-dry-run"));
        Finish(scene.World.StartTool(["--cluster", "export", $"{scene.Cluster}", Url, "--cluster-exact"], "no\n"), exitCode: 1);
        Assert.Equal("1", Ask(scene.Source.Endpoint, "GET paid"));

        Export(scene, $"{Url} --cluster-exact");
        Assert.Equal(("3", "0"), (Ask(scene.Source.Endpoint, "DBSIZE"), Ask(scene.Source.Endpoint, "SELECT 3", "DBSIZE")));
        Assert.Equal(("", "docs"), (Ask(scene.Source.Endpoint, "FUNCTION LIST"), Ask(scene.Source.Endpoint, "FT._LIST")));
        scene.Until(() => Ask(scene.Source.Endpoint, "FT.SEARCH docs word NOCONTENT") == "1 doc:1");
    });

    [Fact]
    public void No_key_library_or_file_is_overwritten_without_the_flag() => Play(static scene =>
    {
        Ask(scene.Cluster, "MSET a new b new", Library("new"));
        scene.Write("MSET a old own old", Library("old"));
        Assert.Equal(["existing-keys", "existing-libraries", "other-keys"], Obstacles(scene, Url));
        Assert.Equal(("old  old", "old"), (Ask(scene.Source.Endpoint, "MGET a b own"), Ask(scene.Source.Endpoint, "FCALL f 0")));
        Export(scene, $"{Url} --cluster-replace --cluster-keep-other-keys");
        Assert.Equal(("new new old", "new"), (Ask(scene.Source.Endpoint, "MGET a b own"), Ask(scene.Source.Endpoint, "FCALL f 0")));
        foreach (Endpoint own in (Endpoint[])[scene.Cluster, scene.Nodes[1].Endpoint])
            Assert.Contains("this cluster itself", Export(scene, $"redis://{own} --cluster-replace", exitCode: 1));

        string file = $"{scene.Folder}/dump.rdb";
        Files.WriteAllText(file, "precious");
        Export(scene, file, exitCode: 1);
        Export(scene, $"{file} --cluster-replace --cluster-dry-run");
        Assert.Equal("precious", Files.ReadAllText(file));
        Export(scene, $"{file} --cluster-replace");
        Assert.StartsWith("REDIS0010", Files.ReadAllText(file));
    });

    [Fact, Trait("length", "long")]
    public void What_the_target_cannot_hold_is_named_first_and_left_out_only_with_consent() => Play(static scene =>
    {
        Ask(scene.Cluster, "SET a 1", "ARSET b 0 x", "HSETEX c EX 9999 FIELDS 1 f v", $"SET large {Noise(1_200_000)}",
            "FT.CREATE docs SCHEMA title TEXT", "SELECT 5", "SET far 1");
        string file = $"{scene.Folder}/dump.rdb";
        Assert.Equal(["arrays", "expiring-fields", "indexes"], Obstacles(scene, $"{file} --cluster-for redis-7.2"));
        Assert.Equal(["arrays", "indexes"], Obstacles(scene, $"{file} --cluster-for valkey-9.1 --cluster-dry-run"));
        Assert.False(Files.Exists(file));

        Machine small = scene.Add("databases 2\nproto-max-bulk-len 1mb\nmaxmemory 1");
        Ambient.Sleep(StartMs);
        Assert.Equal(["databases", "large-values", "memory"], Obstacles(scene, $"redis://{small}"));
        Ask(small.Endpoint, "CONFIG SET maxmemory 0");
        Export(scene, $"redis://{small} --cluster-accept-loss --cluster-dry-run");
        Assert.Equal("0", Ask(small.Endpoint, "DBSIZE"));
        Assert.Contains("without 2 other keys", Export(scene, $"redis://{small} --cluster-accept-loss"));
        Assert.Equal(("3", "3"), (Ask(small.Endpoint, "EXISTS a b c"), Ask(small.Endpoint, "DBSIZE")));
    });

    [Theory]
    [InlineData("redis")]
    [InlineData("valkey")]
    public void Hashes_whose_fields_expire_too_late_for_Redis_are_named_and_left_out_whole(string flavour) => Play(scene =>
    {
        const long LatestMs = (1L << 48) - 1;
        Assert.All(scene.Nodes, node => Assert.Equal("OK", Ask(node.Endpoint, $"CONFIG SET rdb-flavour {flavour}")));
        Ask(scene.Cluster, $"HSETEX a PXAT {LatestMs} FIELDS 1 f v", "HSETEX b EX 9999 FIELDS 1 early v", "HSET b lasting v",
            $"HSET c x {Noise(300_000)} y {Noise(300_000)}", $"HSETEX b PXAT {LatestMs + 1} FIELDS 1 f v",
            $"HSETEX c PXAT {LatestMs + 1} FIELDS 1 f v", $"MSET {string.Join(' ', Enumerable.Range(0, 400))}");
        string file = $"{scene.Folder}/dump.rdb";
        Assert.Equal(["field-deadlines"], Obstacles(scene, file));
        Assert.Contains("export 203 keys", Export(scene, $"{file} --cluster-for valkey-9.1 --cluster-dry-run"));
        Machine loader = scene.Add("enable-debug-command yes");
        Export(scene, $"{file} --cluster-accept-loss");
        loader.Write("dump.rdb", Files.ReadAllBytes(file));
        Assert.Equal(("201", "0"), (Ask(loader.Endpoint, "DEBUG RELOAD NOSAVE", "DBSIZE"), Ask(loader.Endpoint, "EXISTS b c")));
    });

    [Fact]
    public void A_server_can_be_named_by_its_host_and_port() => Play(static scene =>
    {
        Ask(scene.Cluster, "MSET a 1 b 2 c 3");
        Export(scene, $"{scene.Folder}/dump.rdb --cluster-for {scene.Source}");
        Assert.DoesNotContain("1234", Export(scene, $"admin:1234@{scene.Source}", exitCode: 1));
        Assert.Equal("0", Ask(scene.Source.Endpoint, "DBSIZE"));
        Export(scene, $"{scene.Source}");
        Assert.Equal("1 2 3", Ask(scene.Source.Endpoint, "MGET a b c"));
    });

    [Theory, Trait("length", "long")]
    [InlineData(100, true)]
    [InlineData(500, false)]
    public void Snapshots_that_begin_apart_are_of_one_moment_or_the_export_says_so(int apartMs, bool isOfOneMoment) => Play(scene =>
    {
        var tool = (VirtualTool)scene.Start($"export {scene.Cluster} {Url} --cluster-snapshot");
        int requestCount = 0;
        tool.BeforeSend = (_, request) =>
        {
            if (request.AsSpan().IndexOf("PSYNC"u8) >= 0 && ++requestCount == 2) Ambient.Sleep(apartMs);
        };
        Task<string> writer = Ambient.Start(() =>
        {
            do Ask(scene.Cluster, "INCR a", "INCR b", "INCR c");
            while (!tool.WaitForExit(5));
            return Finish(tool);
        });
        Assert.Contains(isOfOneMoment ? "of one moment" : "of several moments", Ambient.ResultOf(writer));
        long[] counts = [.. Ask(scene.Source.Endpoint, "MGET a b c").Split(' ').Select(static count => CNumber.Integer(count))];
        Assert.Equal(isOfOneMoment, counts[0] >= counts[1] && counts[1] >= counts[2] && counts[2] >= counts[0] - 1);
    });

    [Theory]
    [InlineData("EXISTS", "")]
    [InlineData("ABSTTL", "1 2 3")]
    public void A_write_after_the_snapshot_fails_the_export_although_a_save_follows_it(string step, string exported) => Play(scene =>
    {
        Ask(scene.Cluster, "MSET a 1 b 2 c 3");
        Array.ForEach(scene.Nodes, static node => Ask(node.Endpoint, "SAVE"));
        string refusal = Finish(ExportWith(scene, Url, step, () => Ask(scene.Cluster, "DEL b", "SAVE")), exitCode: 1);
        Assert.Contains("has taken writes since the snapshot", refusal);
        Assert.Equal(exported, Ask(scene.Source.Endpoint, "MGET a b c").Trim());
        Assert.Contains(exported == "" ? "--cluster-snapshot" : "again with --cluster-exact", refusal);
        Export(scene, $"{Url} --cluster-exact");
        Assert.Equal("1  3", Ask(scene.Source.Endpoint, "MGET a b c"));
    });

    [Fact]
    public void Reads_expirations_and_saves_do_not_fail_an_export() => Play(static scene =>
    {
        Ask(scene.Cluster, "SET brief 1 PX 2000", "HSETEX h PX 2000 FIELDS 1 f v", "MSET a 1 b 2 c 3");
        Finish(ExportWith(scene, Url, "ABSTTL", () =>
        {
            Ambient.Sleep(3000);
            Ask(scene.Cluster, "MGET a b c brief", "HGETALL h", "PUBLISH news 1", "SAVE");
        }));
    });

    [Fact, Trait("length", "long")]
    public void A_file_whose_shards_are_of_different_moments_needs_consent_if_clients_have_written() => Play(static scene =>
    {
        string file = $"{scene.Folder}/dump.rdb";
        Assert.Contains("--cluster-snapshot", Finish(ExportWith(scene, file, "PSYNC", () => WaitAnd("SET a 1")), exitCode: 1));
        Assert.False(Files.Exists(file));
        Assert.Contains("of one moment", Finish(ExportWith(scene, file, "PSYNC", () => WaitAnd("GET a"))));

        void WaitAnd(string command)
        {
            Ambient.Sleep(500);
            Ask(scene.Cluster, command);
        }
    });

    [Fact, Trait("length", "long")]
    public void A_cluster_that_imports_or_lacks_a_shard_is_not_exported() => Play(static scene =>
    {
        string file = $"{scene.Folder}/dump.rdb";
        scene.Follow();
        Assert.Contains("Finish the import", Export(scene, file, exitCode: 1));
        scene.CutOver(copies: 1);
        scene.Nodes[2].Send(NodeSignal.Kill);
        Assert.Contains("slots are covered", Export(scene, file, exitCode: 1));
        Assert.False(Files.Exists(file));
    });

    [Fact, Trait("length", "long")]
    public void The_temporary_files_of_imports_and_exports_leave_a_reserve_of_their_disk() => Play(static scene =>
    {
        const int DiskBytes = 1 << 20;
        scene.Write($"SET a {Noise(2_500_000)}");
        scene.Follow();
        scene.World.Desk.Disk.CapacityBytes = scene.World.Desk.Disk.UsedBytes + DiskBytes;
        Array.ForEach(scene.Nodes, static node => Ask(node.Endpoint, "CONFIG SET maxmemory 1"));
        scene.Write("SET c 1");
        scene.AwaitOutput("above its maxmemory");
        scene.Write($"SET b {Noise(2_500_000)}");
        Assert.Contains("TMPDIR", Finish(scene.Follower, exitCode: 1));

        scene.World.Desk.Disk.CapacityBytes = long.MaxValue;
        Array.ForEach(scene.Nodes, static node => Ask(node.Endpoint, "CONFIG SET maxmemory 0"));
        scene.Follow();
        Finish(scene.Import("--cluster-cut-over"));
        scene.World.Desk.Disk.CapacityBytes = scene.World.Desk.Disk.UsedBytes + (4 * DiskBytes);
        Assert.Contains("stays free for others", Export(scene, $"{scene.Folder}/dump.rdb", exitCode: 1));
    });

    [Fact]
    public void A_partial_export_is_completed_as_advised() => Play(static scene =>
    {
        Ask(scene.Cluster, "MSET a 1 b 2 c 3");
        var tool = (VirtualTool)scene.Start($"export {scene.Cluster} {Url}");
        tool.BeforeSend = (_, request) =>
        {
            if (request.AsSpan().IndexOf("ABSTTL"u8) >= 0) scene.Write("ACL SETUSER default resetkeys ~b");
        };
        Assert.Contains("again with --cluster-replace", Finish(tool, exitCode: 1));
        scene.Write("ACL SETUSER default allkeys", "SET own 4");
        Export(scene, $"{Url} --cluster-replace --cluster-keep-other-keys");
        Assert.Equal("1 2 3 4", Ask(scene.Source.Endpoint, "MGET a b c own"));
    });

    [Fact]
    public void A_replica_of_the_target_that_is_promoted_meanwhile_fails_the_export() => Play(static scene =>
    {
        Ask(scene.Cluster, "MSET a 1 b 2 c 3");
        Machine replica = scene.Add($"replicaof {scene.Source.Host} {scene.Source.Endpoint.Port}");
        scene.Until(() => Ask(scene.Source.Endpoint, "INFO replication").Contains("state=online", StringComparison.Ordinal));
        var tool = (VirtualTool)scene.Start($"export {scene.Cluster} {Url}");
        tool.BeforeSend = (_, request) =>
        {
            if (request.AsSpan().IndexOf("PSYNC"u8) >= 0) Ask(replica.Endpoint, "REPLICAOF NO ONE");
        };
        Assert.Contains("may have taken over", Finish(tool, exitCode: 1));
        Export(scene, $"redis://{replica.Host} --cluster-replace");
        Assert.Equal("1 2 3", Ask(replica.Endpoint, "MGET a b c"));
    });

    [Fact]
    public void A_target_that_becomes_a_replica_after_the_last_key_fails_the_export() => Play(static scene =>
    {
        Ask(scene.Cluster, "MSET a 1 b 2 c 3");
        Machine successor = scene.Add("");
        var tool = (VirtualTool)scene.Start($"export {scene.Cluster} {Url} --cluster-accept-loss");
        bool hasSentKeys = false;
        tool.BeforeSend = (_, request) =>
        {
            bool hadSentKeys = hasSentKeys;
            hasSentKeys = request.AsSpan().IndexOf("ABSTTL"u8) >= 0;
            if (hadSentKeys) scene.Write($"REPLICAOF {successor.Host} {Machine.Port}");
        };
        Assert.Contains("has become a replica", Finish(tool, exitCode: 1));
        Assert.Contains("Name the primary", Export(scene, $"{Url} --cluster-replace", exitCode: 1));
        Export(scene, $"redis://{successor} --cluster-replace");
        Assert.Equal("1 2 3", Ask(successor.Endpoint, "MGET a b c"));
    });

    [Fact]
    public void A_pause_of_the_operator_outlasts_the_export() => Play(static scene =>
    {
        Array.ForEach(scene.Nodes, static node => Ask(node.Endpoint, "CLIENT PAUSE 60000 WRITE"));
        Task<string> write = Ambient.Start(() => Ask(scene.Cluster, "SET a 1"));
        Export(scene, Url);
        Assert.False(Ambient.Wait(write, 1000));
    });

    [Theory, Trait("length", "long")]
    [InlineData("create --sharded --replicas 1")]
    [InlineData("create")]
    public void The_verb_exports_with_the_login_of_its_machine(string init) => SimulatedMachines.Play(machines =>
    {
        Machine target = machines.World.AddMachine("10.0.1.1", balancer: "");
        target.Install("requirepass secret");
        machines.Type(1, init);
        machines.Join(2);
        machines.Join(3);
        machines.Type(1, "status --wait");
        machines.Type(1, "cli MSET a 1 b 2 bull:q:1 3");
        Assert.Contains("NOAUTH", machines.Type(2, $"export {Url}", exitCode: 1));
        Assert.Contains("of one moment", machines.Type(2, "export redis://:secret@10.0.1.1"));
        Assert.Equal("1 2 3", Ask(target.Endpoint, "AUTH secret", "MGET a b bull:q:1"));
        Assert.Contains("redis://:PASSWORD@10.0.1.1 --replace", machines.Type(2, "export redis://:secret@10.0.1.1", exitCode: 1));
        const string Login = $"--password-file {SimulatedMachines.Root}/secrets/password --cacert {SimulatedMachines.Root}/ca.crt";
        Assert.Contains("this cluster itself", machines.Type(2, $"export rediss://10.1.0.3 --replace {Login}", exitCode: 1));
    });

    private static string Library(string result) =>
        $"FUNCTION LOAD #!lua\tname=lib\nredis.register_function('f',function()return'{result}'end)";

    private static string Noise(int length) => Convert.ToBase64String(Ambient.RandomBytes(length * 3 / 4));

    private static string Export(ImportScene scene, string arguments, int exitCode = 0) =>
        Finish(scene.Start($"export {scene.Cluster} {arguments}"), exitCode);

    // The action runs before the first request with that word.
    private static VirtualTool ExportWith(ImportScene scene, string target, string word, Action action)
    {
        var tool = (VirtualTool)scene.Start($"export {scene.Cluster} {target}");
        tool.BeforeSend = (_, request) =>
        {
            if (request.AsSpan().IndexOf(Encoding.ASCII.GetBytes(word)) < 0) return;
            tool.BeforeSend = null;
            action();
        };
        return tool;
    }

    private static string[] Obstacles(ImportScene scene, string arguments)
    {
        using var report = JsonDocument.Parse(Export(scene, $"{arguments} --cluster-json", exitCode: 1).TrimEnd().Split('\n')[^1]);
        return [.. report.RootElement.GetProperty("result").EnumerateArray().Skip(1)
            .Where(static finding => finding.GetProperty("severity").GetString() == "obstacle")
            .Select(static finding => finding.GetProperty("code").GetString()!).Order(StringComparer.Ordinal)];
    }
}
