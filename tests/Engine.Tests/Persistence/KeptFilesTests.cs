using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Engine.Tests.Scripting;
using Hexad.Engine.Tests.SingleShard;
using Hexad.Options;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>Writes that are only in the files of a node outlast a takeover and a rewrite. Each test loads what was kept.</summary>
public sealed class KeptFilesTests
{
    private const string Failing = "*3\r\n$5\r\nRPUSH\r\n$4\r\nkey0\r\n$6\r\nunique\r\n";

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, true)]
    [InlineData(1, false)]
    public void A_member_keeps_its_log_when_it_goes_on_without_its_failed_commands(int heir, bool fails)
    {
        var scene = new ShardScene(isDurable: true, MemberFiles.Always);
        scene.Write(0, 2);
        scene[1].Kill();
        scene[2].Kill();
        Assert.Equal("", scene[0].Connect().Run("SET key2 2"));
        scene.Net.Run(20);
        scene[0].Kill();
        if (fails) Spoil(scene[0]);
        scene.Start(scene[heir]);
        scene.TakeOver(scene[heir]);
        if (heir != 0) scene.Start(scene[0]);
        scene.Until(() => KeptLog(scene[0]).Count == 3 && scene[0].KeyCount() == (heir == 0 ? 3 : 2));
        Assert.Equal("0", scene.Field(scene[0], "aof_load_failed_commands"));
        Assert.Contains(scene.Field(scene[0], "aof_kept_directory") + "/appendonly.aof.manifest", scene[0].Disk.Keys);
        NetHost reader = Load(KeptLog(scene[0]));
        Assert.Equal((3, fails), (reader.KeyCount(), reader.Node.Storage.Aof.HasFailedCommands));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_rewrite_keeps_the_files_with_a_failed_command_once(bool isKilledBeforeTheMove)
    {
        var family = new Family();
        NetHost host = family.Add(6379, MemberFiles.Always);
        Assert.Equal("+OK\r\n", family.Run(host, "SET key0 0"));
        Spoil(host);
        family.Reboot(host, orderly: false);
        family.Net.Run(100);
        Assert.True(host.Node.Storage.Aof.HasFailedCommands);
        host.Hanging = isKilledBeforeTheMove ? FileVerb.Delete : null;
        for (int i = 0; i < (isKilledBeforeTheMove ? 1 : 2); i++)
        {
            Assert.StartsWith("+Background", family.Run(host, "BGREWRITEAOF"), StringComparison.Ordinal);
            family.Net.Run(500);
            Assert.False(host.Node.Storage.Aof.HasFailedCommands);
        }

        // Another process finds the files where the first has left them.
        if (isKilledBeforeTheMove) host = Load(host.Disk);
        Assert.Equal(3, KeptLog(host).Count);
        Assert.True(Load(KeptLog(host)).Node.Storage.Aof.HasFailedCommands);
    }

    [Fact]
    public void A_restart_after_the_cause_has_been_mended_brings_the_failed_command_and_the_shard_back()
    {
        var scene = new ShardScene(isDurable: true, MemberFiles.Always);
        scene.Write(0, 2);
        scene.Net.Hosts.ForEach(static host => host.Kill());
        string path = scene[0].LogPath();
        Edit(scene[0], path, "$3\r\nSET\r\n$4\r\nkey1", "$5\r\nRPUSH\r\n$4\r\nkey0");
        scene.Start(scene[0]);
        scene.Net.Run(3000);
        Assert.Equal(("1", 1), (scene.Field(scene[0], "aof_load_failed_commands"), scene[0].KeyCount()));
        scene[0].Kill();
        Edit(scene[0], path, "$5\r\nRPUSH\r\n$4\r\nkey0", "$3\r\nSET\r\n$4\r\nkey1");
        scene.Start(scene[0]);
        Assert.Equal(("0", "known"), (scene.Field(scene[0], "aof_load_failed_commands"), scene.Field(scene[0], "durability_data_state")));
        scene.TakeOver(scene[0]);
        Assert.Equal(2, scene[0].KeyCount());
    }

    [Fact]
    public void Failed_commands_are_reported_until_a_rewrite_that_was_asked_for_is_complete()
    {
        var family = new Family();
        NetHost host = family.Add(6379, MemberFiles.Always);
        Assert.Equal("+OK\r\n", family.Run(host, "SET key0 0"));
        Spoil(host);
        family.Reboot(host, orderly: false);
        family.Net.Run(100);
        host.Step(() => host.Node.Storage.Aof.Rewrite(atOnce: true));
        Assert.StartsWith("-ERR Background append only", host.Connect().Run("BGREWRITEAOF"), StringComparison.Ordinal);
        family.Net.Run(500);
        Assert.True(host.Node.Storage.Aof.HasFailedCommands);
        host.WriteFault = "No space left on device";
        Assert.StartsWith("+Background", family.Run(host, "BGREWRITEAOF"), StringComparison.Ordinal);
        family.Net.Run(500);
        Assert.True(host.Node.Storage.Aof.HasFailedCommands);
        host.WriteFault = null;
        Assert.NotEqual(-1, family.Net.RunUntil(() => !host.Node.Storage.Aof.HasFailedCommands, 20_000));
    }

    [Fact]
    public void The_replica_of_a_primary_that_goes_on_without_a_command_gets_the_same_data()
    {
        (Family family, NetHost first, NetHost second) = PrimaryWithFailedCommand();
        family.Net.Run(1500);
        Assert.Equal((1, 2), (first.KeyCount(), second.KeyCount()));
        family.Run(first, "BGREWRITEAOF");
        family.Net.Run(3000);
        family.AwaitSame(second, first);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, true)]
    public void A_former_primary_with_a_failed_command_copies_all_data(bool isAccepted, bool restartsFromNewBase)
    {
        (Family family, NetHost first, NetHost second) = PrimaryWithFailedCommand();
        family.Run(second, "REPLICAOF NO ONE");
        if (isAccepted) family.Run(first, "BGREWRITEAOF");
        else if (restartsFromNewBase) first.Step(() => first.Node.Storage.Aof.Rewrite(atOnce: true));
        family.Net.Run(500);
        if (restartsFromNewBase) family.Reboot(first, orderly: false);
        family.Net.Run(100);
        family.Follow(first, second);
        family.AwaitSame(first, second);
        Assert.False(first.Node.Storage.Aof.HasFailedCommands);
    }

    [Fact]
    public void A_replica_that_is_promoted_in_the_middle_of_a_copy_does_not_append_to_its_old_log()
    {
        var family = new Family();
        NetHost primary = family.Add(6379), replica = family.Add(6380, options =>
        {
            MemberFiles.Always(options);
            options.DisklessLoad = DisklessLoad.FlushBeforeLoad;
        });
        for (int i = 0; i < 100; i++) family.Run(primary, $"SET key{i} {new string('x', 1000)}");
        family.Run(replica, "SET counter 100");
        primary.Node.State.Options.RdbKeySaveDelayUs = 10_000;
        family.Run(replica, "REPLICAOF 127.0.0.1 6379");
        Assert.NotEqual(-1, family.Net.RunUntil(() => replica.Node.State.IsLoading, 20_000));
        primary.Kill();
        family.Net.Run(200);
        Assert.Equal(("+OK\r\n", ":1\r\n"), (family.Run(replica, "REPLICAOF NO ONE"), family.Run(replica, "INCR counter")));
        family.Reboot(replica, orderly: false);
        family.Net.Run(200);
        Assert.Equal("$1\r\n1\r\n", family.Run(replica, "GET counter"));
        Assert.Equal("0 counter = 100 @ never", Family.Data(Load(KeptLog(replica))));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restart_brings_back_the_data_that_is_only_in_the_log_with_its_term(bool isRewritten)
    {
        var scene = new ShardScene(isDurable: true, options => Overdue(options, hasLog: true));
        scene.Write(0, 2);
        RunEndlessScript(scene[0]);
        scene[1].Kill();
        scene[2].Kill();
        scene.Net.Run(1500);
        Assert.Equal((0, "1"), (scene[0].KeyCount(), scene.Field(scene[0], "durability_data_only_in_log")));
        if (isRewritten)
        {
            scene.Ask(scene[0], "BGREWRITEAOF");
            scene.Net.Run(500);
            Assert.DoesNotContain("only_in_log", scene.Ask(scene[0], "INFO durability"), StringComparison.Ordinal);
            Assert.Equal(2, Load(KeptLog(scene[0])).KeyCount());
            return;
        }

        scene[0].Kill();
        scene.Start(scene[0]);
        Assert.Equal((2, "known"), (scene[0].KeyCount(), scene.Field(scene[0], "durability_data_state")));
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void A_member_that_has_dropped_its_data_after_a_script_keeps_a_file_for_a_takeover(bool hasLog, bool isHeir)
    {
        var scene = new ShardScene(isDurable: true, options => Overdue(options, hasLog));
        scene.Write(0, 2);
        scene.Net.Run(1500);
        scene.Ask(scene[2], "SAVE");
        scene[2].Kill();
        scene.Write(2, 3);
        NetHost witness = NetScene.AddReplica(scene.Net, scene[0], 7004, options =>
        {
            Overdue(options, hasLog);
            options.ClusterSingleShard = true;
        });
        scene.Until(() => scene.Field(witness, "durability_state") == "in-sync");
        scene.Net.Run(3000);
        RunEndlessScript(scene[0]);
        scene[1].Kill();
        witness.Kill();
        scene.Net.Run(500);
        Assert.Equal(0, scene[0].KeyCount());
        Assert.Equal(hasLog, scene.Ask(scene[0], "INFO durability").Contains("data_only_in_log:1", StringComparison.Ordinal));
        Assert.DoesNotContain("kept_path", scene.Ask(scene[0], "INFO durability"), StringComparison.Ordinal);
        scene.Start(scene[2]);
        scene.TakeOver(scene[isHeir ? 0 : 2]);
        scene.Until(() => scene[0].KeyCount() == scene[2].KeyCount());
        scene.Net.Run(1000);
        Assert.Equal(isHeir ? 0 : 2, scene[0].KeyCount());
        Assert.Equal(!hasLog, scene[0].Node.Replication.Kept.FileToRestore.Length > 0);
        NetHost reader = hasLog ? Load(KeptLog(scene[0]))
            : Load(new() { ["dump.rdb"] = scene[0].Disk[scene[0].Node.Replication.Kept.LastFile] });
        Assert.Equal(5, Family.Data(reader).Split('\n').Count(static line => line.StartsWith("0 key", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Nothing_is_kept_once_the_successor_has_given_its_data_back(bool hasLog)
    {
        var scene = new ShardScene(isDurable: true, options => Overdue(options, hasLog));
        scene.Write(0, 2);
        RunEndlessScript(scene[0]);
        scene.Until(() => scene[0].KeyCount() == 2);
        scene.Net.Run(1000);
        Assert.DoesNotContain(scene[0].Disk.Keys, static name => name.Contains("kept-", StringComparison.Ordinal));
    }

    [Fact]
    public void The_dump_of_a_member_without_a_log_outlasts_the_data_that_it_drops_with_a_script()
    {
        var scene = new ShardScene(isDurable: true, static options => Overdue(options, hasLog: false));
        scene.Write(0, 2);
        Assert.Equal("+OK\r\n", scene[0].Connect().Call("CONFIG", "SET", "save", "3600 1"));
        Assert.Equal("+OK\r\n", scene.Ask(scene[0], "SAVE"));
        byte[] dump = scene[0].Disk["dump.rdb"];
        RunEndlessScript(scene[0]);
        scene.Until(() => scene[0].KeyCount() == 0);
        scene[1].Kill();
        scene[2].Kill();
        scene.Net.Run(3000);
        Assert.Equal(0, scene[0].KeyCount());
        Assert.Equal(dump, scene[0].Disk["dump.rdb"]);
    }

    [Theory]
    [InlineData("SHUTDOWN", "NOW")]
    [InlineData("CONFIG", "SET", "save", "1 0")]
    [InlineData("SAVE")]
    [InlineData("CLUSTER", "FAILOVER", "TAKEOVER")]
    public void The_dump_of_a_member_without_a_log_outlasts_a_full_copy_that_breaks_off(params string[] command)
    {
        var scene = new ShardScene(isDurable: true, static options => options.DisklessLoad = DisklessLoad.FlushBeforeLoad);
        scene.Write(0, 100);
        Assert.Equal("+OK\r\n", scene[1].Connect().Call("CONFIG", "SET", "save", "3600 1"));
        Assert.Equal("+OK\r\n", scene.Ask(scene[1], "SAVE"));
        scene[0].Node.State.Options.RdbKeySaveDelayUs = 10_000;
        scene[1].Step(() => scene[1].Node.Replication.ChangeHistory());
        scene.Until(() => scene[1].Node.State.IsLoading);
        scene[0].Kill();
        scene[2].Kill();
        scene.Net.Run(3000);
        Assert.Equal(0, scene[1].KeyCount());
        Assert.DoesNotMatch("^-", scene[1].Connect().Call(command));
        scene.Net.Run(3000);
        bool isRenamed = command[0] is "SAVE" or "CLUSTER";
        Assert.Equal(command[0] != "SHUTDOWN", scene[1].IsUp);
        string file = isRenamed ? scene.Field(scene[1], "durability_kept_path") : "dump.rdb";
        Assert.Equal(100, Load(new() { ["dump.rdb"] = scene[1].Disk[file] }).KeyCount());
    }

    [Fact]
    public void A_member_without_a_log_saves_again_when_its_full_copy_has_arrived()
    {
        var scene = new ShardScene(isDurable: true);
        scene.Write(0, 1);
        scene.Ask(scene[1], "SAVE");
        scene[1].Step(() => scene[1].Node.Replication.ChangeHistory());
        scene.Write(1, 1);
        scene.Net.Run(8000);
        scene[1].Connect().Run("SHUTDOWN SAVE NOW");
        scene.Until(() => !scene[1].IsUp);
        Assert.Equal(2, Load(new() { ["dump.rdb"] = scene[1].Disk["dump.rdb"] }).KeyCount());
        Assert.DoesNotContain(scene[1].Disk.Keys, static name => name.Contains("kept-", StringComparison.Ordinal));
    }

    [Fact]
    public void A_kept_file_is_reported_until_it_is_removed_also_after_a_restart()
    {
        var scene = new ShardScene(isDurable: true, MemberFiles.Always);
        scene[1].Kill();
        scene.Write(0, 1);
        scene[2].Kill();
        scene[0].Kill();
        scene.Start(scene[1]);
        scene.TakeOver(scene[1]);
        scene.Start(scene[0]);
        scene.Until(() => scene[0].KeyCount() == 0);
        string file = scene.Field(scene[0], "durability_kept_file");
        scene[0].Kill();
        scene.Start(scene[0]);
        scene.Net.Run(1500);
        Assert.Equal(file, scene.Field(scene[0], "durability_kept_file"));
        Assert.True(scene[0].Disk.Remove(file));
        scene.Until(() => scene[0].Node.Replication.Kept.LastFile.Length == 0);
    }

    [Fact]
    public void A_shard_that_is_switched_on_after_a_failed_replay_has_the_same_data_on_all_members()
    {
        var scene = new ShardScene(change: static options =>
            (options.AppendOnly, options.AppendFsync, options.ClusterReplicaNoFailover) = (true, AppendFsync.Always, true));
        scene.Write(0, 2);
        scene.Net.Run(100);
        scene[0].Kill();
        Edit(scene[0], scene[0].LogPath(), "$3\r\nSET\r\n$4\r\nkey1", "$5\r\nRPUSH\r\n$4\r\nkey0");
        scene.Start(scene[0]);
        scene.Until(() => scene[0].Node.SingleShard!.IsServing && scene[1].Node.Replication.Replica.IsLinkUp);
        scene.Net.Run(3000);
        Assert.Equal((1, 2), (scene[0].KeyCount(), scene[1].KeyCount()));
        scene.Ask(scene[0], "CLUSTER DURABILITY ON");
        scene.Until(() => scene.Field(scene[1], "durability_state") == "in-sync");
        Assert.Equal(Family.Data(scene[0]), Family.Data(scene[1]));
    }

    // The replica has the key that the primary lacks.
    private static (Family, NetHost Primary, NetHost Replica) PrimaryWithFailedCommand()
    {
        var family = new Family();
        NetHost first = family.Add(6379, MemberFiles.Always), second = family.Add(6380);
        family.Follow(second, first);
        family.Run(first, "SET key0 0");
        family.Run(first, "SET key1 1");
        family.AwaitSame(second, first);
        Edit(first, first.LogPath(), "$3\r\nSET\r\n$4\r\nkey1", "$5\r\nRPUSH\r\n$4\r\nkey0");
        family.Reboot(first, orderly: false);
        family.Net.Run(100);
        return (family, first, second);
    }

    private static void Overdue(NodeOptions options, bool hasLog) =>
        (options.ClusterDurableScriptTimeoutMs, options.AppendOnly) = (300, hasLog);

    private static void RunEndlessScript(NetHost host) =>
        ScriptScene.SendSlowly(host, host.Connect(), $"EVAL \"redis.call('set', 'half', 1) {ScriptScene.Endless}\" 0");

    // A command that fails follows the first SET.
    private static void Spoil(NetHost host) => Edit(host, host.LogPath(), "key0\r\n$1\r\n0\r\n", "key0\r\n$1\r\n0\r\n" + Failing);

    private static void Edit(NetHost host, string path, string old, string text) =>
        host.Disk[path] = Encoding.Latin1.GetBytes(Encoding.Latin1.GetString(host.Disk[path]).Replace(old, text, StringComparison.Ordinal));

    // The kept files, as they are after the directory has been copied to appendonlydir of another server.
    private static Dictionary<string, byte[]> KeptLog(NetHost host) => host.Disk
        .Where(static file => file.Key.StartsWith("appendonlydir/kept-", StringComparison.Ordinal))
        .ToDictionary(static file => "appendonlydir/" + file.Key.Split('/')[^1], static file => file.Value);

    private static NetHost Load(Dictionary<string, byte[]> files)
    {
        var family = new Family();
        NetHost host = family.Add(6400);
        host.Kill();
        foreach ((string name, byte[] bytes) in files) host.Disk[name] = bytes;
        host.Change = options => options.AppendOnly = !files.ContainsKey("dump.rdb");
        host.Boot();
        family.Net.Run(200);
        Assert.True(host.IsUp, string.Join('\n', host.Lines));
        return host;
    }
}
