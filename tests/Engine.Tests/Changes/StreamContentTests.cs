using System;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.OneServer;
using Xunit;
using static Hexad.Engine.Tests.Changes.LoggingCluster;

namespace Hexad.Engine.Tests.Changes;

/// <summary>The stream never pretends that nothing has changed.</summary>
public sealed class StreamContentTests
{
    [Fact]
    public void Other_commands_for_streams_get_an_error()
    {
        var scene = new LoggingCluster();
        string[] calls = ["XLEN @", "XREVRANGE @ + -", "XGROUP CREATE @ g $ MKSTREAM", "XREADGROUP GROUP g c STREAMS @ >", "XADD @ * a 1",
            "XINFO STREAM @", "XTRIM @:arguments MAXLEN 0", "XACK @ g 1-1", "EVAL return(redis.call('XLEN',KEYS[1])) 1 @"];
        Assert.All(calls, call => Assert.StartsWith("-ERR The stream of changes can only be read",
            scene.Cluster.Ask(scene.Cluster.Port(), call.Replace("@", Stream, StringComparison.Ordinal)), StringComparison.Ordinal));
        Assert.Contains("can only be read", scene.Cluster.Talk($"MULTI; SET a 1; SET b 1; XLEN {Stream}; EXEC"), StringComparison.Ordinal);
        Assert.Equal(":0\r\n", scene.Cluster.Ask(scene.Cluster.Port(), "XLEN __changes__:mine"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_reader_does_not_wait_on_an_ordinary_key_when_the_log_was_off(bool keyExists)
    {
        var scene = new LoggingCluster();
        string position = scene.Now();
        for (int i = 0; i < 3; i++) scene.Ask(i, "CLUSTER CHANGES OFF");
        if (keyExists) scene.Cluster.Talk($"XADD {Stream} 1-1 a 1");
        NetClient[] readers = [.. Enumerable.Range(0, 3).Select(scene.Cluster.Port)];
        foreach (NetClient reader in readers) reader.Post($"XREAD BLOCK 0 STREAMS {Stream} {position}");
        scene.Net.Run(500);
        BeginEra(scene);
        Assert.All(readers, reader => Assert.Matches("^-.* of changes", scene.Cluster.Read(reader)));
    }

    [Fact]
    public void An_entry_names_the_keys_and_the_database_that_a_command_changes_indirectly()
    {
        var scene = new LoggingCluster(replicas: 1, static options => options.ClusterDatabases = 3);
        scene.Cluster.Talk("TS.CREATE b; TS.CREATE {b}sum; TS.CREATERULE b {b}sum AGGREGATION sum 10; SET {b}k 1");
        string position = scene.Now();
        string[] calls = ["TS.ADD b 1 1", "TS.ADD b 20 1", "TS.MADD b 30 1 b 40 1", "TS.INCRBY b 1 TIMESTAMP 50", "TS.DEL b 0 25",
            "RENAME b {b}new", "RENAME {b}sum {b}total", "COPY {b}k {b}db REPLACE DB 2", "MOVE {b}k 1"];
        foreach (string call in calls) Assert.NotEqual('-', scene.Ask(0, call)[0]);
        string[] expected = ["b", "b {b}sum", "b b {b}sum", "b {b}sum", "b {b}sum", "b {b}new {b}sum", "{b}sum {b}total {b}new",
            "{b}k {b}db 2", "{b}k 1"];
        Assert.Equal(expected, scene.Read(position).Select(Named));
        scene[0].Kill();
        scene.Cluster.OwnerOf(0);
        Assert.Equal(expected, scene.Read(position, count: 1).Select(Named));

        static string Named(Change change) =>
            string.Join(' ', change.Fields.TryGetValue("db2", out string? other) ? change.Keys.Append(other) : change.Keys);
    }

    [Fact]
    public void An_era_that_has_ended_is_read_to_its_last_cut_also_while_a_replica_is_dead()
    {
        var scene = new LoggingCluster(replicas: 1);
        string position = scene.Now(), all = "", reply;
        scene.Cluster.Talk("SET a 1; MSET b 2 c 3");
        scene[4].Kill();
        string end = scene.Now();
        BeginEra(scene);
        scene.Cluster.Talk("DEL a");
        for (; (reply = scene.Ask(2, $"XREAD COUNT 2 BLOCK 0 STREAMS {Stream}:ended {position}"))[0] == '*'; all += reply)
            position = Regex.Matches(reply, @"\d+-\d+")[^1].Value;
        Assert.StartsWith("-CHANGESLOST The stream of changes is __changes__:8", reply, StringComparison.Ordinal);
        Assert.Equal(["set", "mset", "mset"], all.Split("\r\n").Where(static word => word is "set" or "mset" or "del"));
        Assert.True(string.CompareOrdinal(position, end) >= 0, $"{position} is before {end}");
    }

    [Fact]
    public void No_slot_changes_its_shard_while_a_backup_begins_its_snapshots()
    {
        var scene = new LoggingCluster(change: static options => options.ClusterCallTimeoutMs = 2000);
        NetClient backup = scene[0].Connect();
        Assert.Equal(ShardedCluster.Ok, scene.Cluster.Ask(backup, "CLUSTER TRANSACTIONS HOLD 15000"));
        scene.Ask(1, "CLUSTER MIGRATION IMPORT 5 5");
        scene.Net.Run(14_000);
        Assert.True(scene[0].Node.Calls!.Serves(5));
        Assert.Equal("0", scene.Info(0, "open_moves"));
        scene.Cluster.Ask(backup, "CLUSTER TRANSACTIONS RELEASE");
        scene.Cluster.Until(() => scene[1].Node.Calls!.Serves(5));
    }

    private static void BeginEra(LoggingCluster scene)
    {
        for (int i = 0; i < 3; i++) Assert.Equal(ShardedCluster.Ok, scene.Ask(i, "CLUSTER CHANGES ON 8 3600000 1000000"));
    }
}
