using System;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;
using Xunit;
using static Hexad.Tools.Tests.RestoreScene;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

[Trait("length", "long")]
public sealed class RestoreConflictTests
{
    private const string Merge = "restore --before-flush --merge", Deadline = "4000000000000";

    [Theory]
    [InlineData(false)]
    [InlineData(true, Traits = ["stage", "soak"])]
    public void Both_versions_stay_and_a_list_gets_its_elements_back_once(bool isSharded) => Play(machines =>
    {
        var scene = new RestoreScene(machines, isSharded, isBucket: false);
        CallAll(scene, $"rpush queue 3 2 1|-n 1 rpush a}}b old|set session old pxat {Deadline}|sadd same a b|hset doc t word"
            + "|ft.create all schema t text|flushall"
            + "|lpush queue 4|-n 1 rpush a}b new|set session new|sadd same b a|expire same 9999|hset doc t word u new");
        string printed = machines.Type(1, Merge);
        Assert.Matches($"Restored {KeyCount} keys.*with 4 conflicts", printed);
        string session = CopyOf(machines, "session");
        Assert.Equal($"new old {Deadline}", CallAll(scene, $"get session|get {session}|pexpiretime {session}"));
        Assert.Equal("1 doc", CallAll(scene, "ft.search all word nocontent"));

        machines.Type(1, "conflicts --database 1 --put-back head");
        Assert.Equal("old new 4", CallAll(scene, "-n 1 lrange a}b 0 -1|lrange queue 0 -1"));
        machines.Type(1, Regex.Match(printed, "hexad (conflicts --put-back tail)").Groups[1].Value);
        Assert.Equal("1 2 3 4", CallAll(scene, "rpop queue 9"));
        machines.Type(1, $"{Merge} --put-back tail --again");
        Assert.Equal("old new 0", CallAll(scene, "-n 1 lrange a}b 0 -1|llen queue"));

        machines.Type(1, "conflicts --delete", exitCode: 1);
        Assert.Equal(2, VerbDocument.Of(machines, 1, "conflicts").All("conflict").Length);
        machines.Type(1, "conflicts --delete --yes");
        Assert.Equal($"{KeyCount + 3} 1 new", CallAll(scene, "dbsize|-n 1 dbsize|get session"));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true, Traits = ["stage", "soak"])]
    public void An_exact_restore_deletes_the_later_keys_of_its_databases(bool isSharded) => Play(machines =>
    {
        var scene = new RestoreScene(machines, isSharded, isBucket: false);
        CallAll(scene, "set key:1 wrong|del key:2|set later 1|-n 1 set later 1");
        string exact = $"{scene.Restore} --exact";
        Assert.Contains("2 keys are not in the backup", machines.Type(1, exact, exitCode: 1));
        foreach (string other in (string[])["--merge", "--only-missing", "--pattern *", "--put-back tail"])
            machines.Type(1, $"{exact} --yes {other}", exitCode: 1);
        machines.Type(1, $"{exact} --yes --database 1");
        Assert.Equal("wrong 1 0", CallAll(scene, "get key:1|get later|-n 1 dbsize"));
        machines.Type(1, $"{exact} --yes --only-slots {SlotIndex.Of("key:1"u8)}");
        Assert.Equal("saved 1", CallAll(scene, "get key:1|get later"));
        machines.Type(1, $"{exact} --yes");
        Assert.Equal((KeyCount, $"{KeyCount}"), (scene.CountOf("saved"), scene.Call("dbsize")));
    });

    [Fact, Trait("stage", "soak")]
    public void BullMQ_gives_no_new_job_the_id_of_a_restored_one() => Play(machines =>
    {
        var scene = new RestoreScene(machines, isSharded: true, isBucket: false);
        string[] queues = ["bull:mail:", "{own}:mail:"];
        AddJobs("a", "b", "c");
        CallAll(scene, "set user:id 9|flushall|set user:id 1");
        AddJobs("d");
        machines.Type(1, $"{Merge} --put-back tail");
        AddJobs("e");
        foreach (string queue in queues)
        {
            Assert.Equal(["b", "c", "d", "e"], scene.Call($"rpop {queue}wait 9").Split('\n').Select(id => DataOf(queue + id)));
            Assert.Equal("a", DataOf(CopyOf(machines, $"{queue}1")));
        }

        Assert.Equal("1", scene.Call("get user:id"));

        string DataOf(string job) => scene.Call($"hget {job} data");

        void AddJobs(params string[] jobs)
        {
            foreach ((string queue, string data) in queues.SelectMany(queue => jobs.Select(data => (queue, data))))
            {
                string id = scene.Call($"incr {queue}id");
                CallAll(scene, $"hset {queue}meta opts.maxLenEvents 10000|hset {queue}{id} data {data}|lpush {queue}wait {id}");
            }
        }
    });

    [Theory, Trait("stage", "soak")]
    [InlineData(false)]
    [InlineData(true)]
    public void The_missing_lists_of_BullMQ_return_without_the_ids_of_later_jobs(bool isInterrupted) => Play(machines =>
    {
        var scene = new RestoreScene(machines, isSharded: !isInterrupted, isBucket: false);
        CallAll(scene, string.Concat(Enumerable.Range(1, 4).Select(static id => $"hset bull:q:{id} data old|"))
            + "set bull:q:id 4|zadd bull:q:completed 1 1 3 3|lpush bull:q:wait 2 4"
            + "|set bull:r:id 1|hset bull:r:1 data old|lpush bull:r:wait 1|flushall"
            + "|set bull:q:id 2|hset bull:q:1 data new|hset bull:q:2 data new|zadd bull:q:delayed 1 1 2 2"
            + "|set bull:r:id 1|hset bull:r:1 data new|lpush bull:r:wait 1");
        string printed = isInterrupted ? MergeThroughCrash() : machines.Type(1, Merge);
        Assert.Equal("3 4", CallAll(scene, "zrange bull:q:completed 0 -1|lrange bull:q:wait 0 -1"));
        Assert.Equal("1 2 1", CallAll(scene, "zrange bull:q:delayed 0 -1|lrange bull:r:wait 0 -1"));
        Assert.Contains("with 4 conflicts", printed);
        if (!isInterrupted) Assert.Contains($"Restored {KeyCount + 4} keys", printed);

        string MergeThroughCrash()
        {
            var verb = scene.BeginAndHold(Merge, "\nRENAMENX\r", skippedCount: 1);
            scene.Worker.Abort();
            scene.Release();
            return AssertExit(0, verb);
        }
    });

    [Fact, Trait("stage", "soak")]
    public void A_repeated_merge_warns_and_does_not_copy_a_list_that_it_has_kept() => Play(machines =>
    {
        var scene = new RestoreScene(machines, isBucket: false);
        CallAll(scene, "lpush queue 1 2|flushall|lpush queue 3");
        Assert.DoesNotContain("brought this data back already", machines.Type(1, Merge));
        scene.Call("rpop queue");
        string printed = machines.Type(1, $"{Merge} --put-back tail --again");
        Assert.Equal("1 2", CallAll(scene, "rpop queue 9"));
        machines.Type(1, "conflicts --put-back tail");
        Assert.Equal("0", scene.Call("llen queue"));
        Assert.Matches("(?s)brought this data back already.*with 0 conflicts", printed);
    });

    [Theory, Trait("stage", "soak")]
    [InlineData(false)]
    [InlineData(true)]
    public void Elements_are_put_back_once_through_a_takeover_or_a_failover(bool losesMachine) => Play(machines =>
    {
        var scene = new RestoreScene(machines);
        string elements = string.Join(' ', Enumerable.Range(0, 2500));
        CallAll(scene, $"rpush queue {elements}|sadd members {elements}|flushall|rpush queue new");
        int primary = Enumerable.Range(1, 3).First(number => machines.Type(number, "cli -p 6380 role").StartsWith('m'));
        scene.BeginAndHold($"{Merge} --put-back tail", "\nLLEN\r", skippedCount: 1);
        if (losesMachine) machines.Reboot(primary);
        else scene.Worker.SetPaused(true);
        scene.Release();
        Assert.True(Polling.Until(() => machines.Type(2, "cli llen queue") == "2501", 120_000, 3000));
        scene.AwaitEnd();
        if (!losesMachine) scene.Worker.SetPaused(false);
        Assert.True(scene.Worker.WaitForExit(60_000));
        Assert.Equal($"new {elements}", CallAll(scene, "lrange queue 0 -1"));
        Assert.Empty(VerbDocument.Of(machines, 2, "conflicts").All("conflict"));
    });

    [Fact, Trait("stage", "soak")]
    public void A_pattern_keeps_large_values_and_lists_that_cannot_simply_be_put_back() => Play(machines =>
    {
        var scene = new RestoreScene(machines, isBucket: false);
        CallAll(scene, "config set rdbcompression no|setrange p:large 1500000 old|setrange p:equal 1500000 old|rpush p:used 3 2 1"
            + "|rpush p:typed 1|flushall|setrange p:large 1500000 new|setrange p:equal 1500000 old|rpush p:used 4 3|set p:typed text");
        Assert.Contains("--merge keeps both", machines.Type(1, "restore --before-flush --only-missing --dry-run"));
        Assert.Matches("Restored 0 keys.*with 3 conflicts", machines.Type(1, $"{Merge} --pattern p:* --yes"));
        Assert.Equal("new old", CallAll(scene, $"getrange p:large -3 -1|getrange {CopyOf(machines, "p:large")} -3 -1"));
        Assert.Contains("2 lists stay conflicts", machines.Type(1, "conflicts --put-back tail", exitCode: 1));
        machines.Type(1, "conflicts --put-back tail --pattern p:used --allow-duplicates");
        Assert.Equal("4 3 3 2 1 text", CallAll(scene, "lrange p:used 0 -1|get p:typed"));
    });

    [Fact, Trait("stage", "soak")]
    public void A_list_that_was_put_back_returns_after_another_mistake() => Play(machines =>
    {
        var scene = new RestoreScene(machines, isBucket: false);
        CallAll(scene, "rpush pool 1 2|flushall|rpush pool x");
        machines.Type(1, $"{Merge} --put-back tail");
        CallAll(scene, "del pool|rpush pool x");
        string repeated = machines.Type(1, $"{Merge} --again");
        machines.Type(1, "conflicts --delete --pattern pool");
        machines.Type(1, $"{Merge} --put-back tail --again");
        Assert.Equal("x 1 2", CallAll(scene, "lpop pool|lrange pool 0 -1"));

        string later = $"{RestoreOfNow()} --merge --put-back tail --again";
        scene.Call("del pool");
        machines.Type(1, later);
        Assert.Equal("1 2", CallAll(scene, "lpop pool|lrange pool 0 -1"));
        Assert.Contains("It has old elements already", machines.Type(1, later));
        Assert.Contains("'conflicts' with --delete and --pattern", repeated);
    });

    [Fact, Trait("stage", "soak")]
    public void An_exact_restore_deletes_a_later_value_whose_saved_one_expires_meanwhile() => Play(machines =>
    {
        var scene = new RestoreScene(machines, isBucket: false);
        CallAll(scene, "set small old px 40000|setrange large 1500000 old|pexpire large 40000");
        string exact = $"{RestoreOfNow()} --exact --yes";
        scene.Call("mset small later large later added 1");
        var verb = scene.BeginAndHold(exact, RestoreStage.Deletions);
        Ambient.Sleep(40_000);
        scene.Release();
        Assert.Contains("2 keys have expired", AssertExit(0, verb));
        Assert.Equal("0", scene.Call("exists small large added"));
    });

    [Fact, Trait("stage", "soak")]
    public void A_merge_evicts_nothing_for_values_that_compress_well() => Play(static machines =>
    {
        const int Count = 60, Bytes = 100_000;
        var scene = new RestoreScene(machines, isBucket: false);
        CallAll(scene, $"{Fill("old")}|flushall|{Fill("new")}");
        long usedBytes = InfoText.Number(scene.Call("info memory"), "used_memory");
        scene.Call($"config set maxmemory {usedBytes + (Count * Bytes / 2)} maxmemory-policy allkeys-lru");
        Assert.Contains("Raise maxmemory", machines.Type(1, Merge, exitCode: 1));
        Assert.Equal(0, InfoText.Number(scene.Call("info stats"), "evicted_keys"));
        scene.Call($"config set maxmemory {usedBytes + (4 * Count * Bytes)}");
        machines.Type(1, Merge);
        Assert.Equal($"{Count}", scene.Call($"exists {string.Join(' ', Enumerable.Range(0, Count).Select(static i => $"old:{i}"))}"));

        static string Fill(string prefix) => string.Join('|', Enumerable.Range(0, Count).Select(i => $"setrange {prefix}:{i} {Bytes} x"));
    }, seed: 4731913);

    // Of 128 MB, the nodes keep 8 MB for clients.
    [Fact]
    public void A_merge_evicts_nothing_from_a_node_that_keeps_room_for_clients() => Play(static machines =>
    {
        const int Count = 40, Bytes = 200_000, LimitBytes = 128 << 20;
        var scene = new RestoreScene(machines, isBucket: false);
        CallAll(scene, string.Join('|', Enumerable.Range(0, Count).Select(static i => $"setrange old:{i} {Bytes} x")) + "|flushall");
        scene.Call($"config set maxmemory {LimitBytes} maxmemory-policy allkeys-lru maxmemory-clients 25%");
        for (int i = 0; InfoText.Number(scene.Call("info memory"), "used_memory") < LimitBytes - (14 << 20); i++)
            scene.Call($"setrange new:{i} 2000000 x");
        Assert.Contains("Raise maxmemory", machines.Type(1, Merge, exitCode: 1));
        Assert.Equal(0, InfoText.Number(scene.Call("info stats"), "evicted_keys"));
    });

    [Theory]
    [InlineData("")]
    [InlineData(" --pattern old:* --yes")]
    public void A_merge_stops_before_the_reserve_of_a_cluster_that_evicts(string option) => Play(machines =>
    {
        var scene = new RestoreScene(machines, isBucket: false);
        CallAll(scene, "set old:1 old|flushall|set new new");
        long usedBytes = InfoText.Number(scene.Call("info memory"), "used_memory");
        scene.Call($"config set maxmemory {usedBytes + (3 << 19)} maxmemory-policy allkeys-lru");
        Assert.Matches("(?s)would evict keys that may be newer.*Raise maxmemory", machines.Type(1, Merge + option, exitCode: 1));
        scene.Call($"config set maxmemory {usedBytes + (8 << 20)}");
        machines.Type(1, Merge + option);
        Assert.Equal("old new", CallAll(scene, "get old:1|get new"));
    });

    [Theory, Trait("stage", "soak")]
    [InlineData("allkeys-lru", true)]
    [InlineData("allkeys-lru", false)]
    [InlineData("noeviction", true)]
    public void A_merge_that_does_not_fit_keeps_all_later_keys(string policy, bool areConflicts) => Play(machines =>
    {
        const int Count = 8;
        // Large values travel alone, so the comparison has room, and only the copies lack it.
        int bytes = areConflicts ? 1_500_000 : 500_000;
        var scene = new RestoreScene(machines, isBucket: false);
        CallAll(scene, $"config set rdbcompression no|{Fill("old", "old")}|flushall|{Fill(areConflicts ? "old" : "new", "new")}");
        long usedBytes = InfoText.Number(scene.Call("info memory"), "used_memory");
        int reserveBytes = policy == "noeviction" ? 0 : 2 << 20;
        scene.Call($"config set maxmemory {usedBytes + (3 * bytes) + reserveBytes} maxmemory-policy {policy}");
        string printed = machines.Type(1, Merge, exitCode: 1);
        Assert.Equal(0, InfoText.Number(scene.Call("info stats"), "evicted_keys"));
        Assert.Contains("Raise maxmemory", printed);
        // A cluster that evicts is refused before the first copy.
        if (policy == "noeviction") machines.Type(1, $"{Regex.Match(printed, "hexad (conflicts --delete)").Groups[1].Value} --yes");
        scene.Call($"config set maxmemory {4 * usedBytes}");
        Assert.Contains($"with {(areConflicts ? Count : 0)} conflicts", machines.Type(1, Merge));
        Assert.Equal(areConflicts ? "new" : "old", scene.Call("getrange old:0 -3 -1"));

        string Fill(string prefix, string value) =>
            string.Join('|', Enumerable.Range(0, Count).Select(i => $"setrange {prefix}:{i} {bytes} {value}"));
    });

    [Fact, Trait("stage", "soak")]
    public void The_plan_of_a_merge_allows_for_the_time_of_conflicts() => Play(machines =>
    {
        var scene = new RestoreScene(machines, isBucket: false);
        scene.Call($"mset {string.Join(' ', Enumerable.Range(0, 7000).Select(static i => $"{i} old"))}");
        Assert.Matches(@"about \d+ seconds, or about \d+ seconds if all", machines.Type(1, $"{RestoreOfNow()} --merge --dry-run"));
        scene.Call("flushall");
        Assert.DoesNotContain("if all", machines.Type(1, $"{Merge} --dry-run"));
    });

    // The clocks of the machines differ a little.
    private static string RestoreOfNow()
    {
        Ambient.Sleep(1000);
        string restore = $"restore --until {Ambient.UnixMs}";
        Ambient.Sleep(1000);
        return restore;
    }

    private static string CallAll(RestoreScene scene, string commands) =>
        string.Join(' ', Array.ConvertAll(commands.Split('|'), scene.Call)).Replace('\n', ' ');

    private static string CopyOf(SimulatedMachines machines, string key) =>
        $"{VerbDocument.Of(machines, 1, $"conflicts --pattern {key}").One("conflict")["copy"]}";
}
