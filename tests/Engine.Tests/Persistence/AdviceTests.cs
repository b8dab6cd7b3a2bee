using System;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Engine.Tests.SingleShard;
using Xunit;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>Each test does what a message of the server advises, and then counts the keys.</summary>
public sealed class AdviceTests
{
    [Theory]
    [InlineData(true, ".incr.aof")]
    [InlineData(false, ".incr.aof")]
    [InlineData(true, ".base.rdb")]
    public void A_primary_with_a_damaged_file_gets_all_keys_back_with_that_directory_moved_aside(bool isDurable, string damaged)
    {
        ShardScene scene = WithKeysInBaseAndIncrement(isDurable);
        NetHost node = scene[0];
        node.Kill();
        string file = node.Disk.Keys.Single(name => name.EndsWith(damaged, StringComparison.Ordinal));
        node.Disk[file] = damaged == ".base.rdb" ? [] : [.. "damage\r\n"u8, .. node.Disk[file]];
        scene.Start(node);
        Assert.Contains("aside and let this node copy", node.LineWith("If another node has"), StringComparison.Ordinal);

        foreach (string name in node.Disk.Keys.Where(static name => name.StartsWith(AofTests.Folder, StringComparison.Ordinal)).ToArray())
            node.Disk.Remove(name);
        scene.Start(node);
        AssertAllKeys(scene);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_primary_whose_base_is_removed_from_the_manifest_does_not_pass_for_complete(bool isDurable)
    {
        ShardScene scene = WithKeysInBaseAndIncrement(isDurable);
        NetHost node = scene[0];
        scene.Net.Hosts.ForEach(static host => host.Kill());
        node.Disk[node.Disk.Keys.Single(static name => name.EndsWith(".base.rdb", StringComparison.Ordinal))] = [];
        scene.Start(node);
        Assert.EndsWith("remove its line from the manifest.", node.LineWith("The base file"), StringComparison.Ordinal);

        string[] lines = Encoding.ASCII.GetString(node.Disk[AofTests.Manifest]).Split('\n');
        node.Disk[AofTests.Manifest] = Encoding.ASCII.GetBytes(string.Join('\n', lines[1..]));
        scene.Start(node);
        Assert.Equal(5, node.KeyCount());
        scene.Start(scene[1], scene[2]);
        AssertAllKeys(scene);
    }

    [Fact]
    public void A_log_that_a_start_has_ignored_is_loaded_with_the_option_of_the_warning()
    {
        var family = new Family();
        NetHost node = AofTests.Logging(family);
        family.Run(node, "MSET a 1 b 2");
        node.Change = static options => options.AppendOnly = false;
        // This disk lists only files.
        node.Disk[AofTests.Folder.TrimEnd('/')] = [];
        family.Reboot(node, orderly: false);
        Assert.Contains("start the node with appendonly yes", node.LineWith("is not loaded"), StringComparison.Ordinal);
        node.Change = null;
        family.Reboot(node, orderly: true);
        Assert.Equal(":2\r\n", family.Run(node, "DBSIZE"));
    }

    [Fact]
    public void A_log_with_more_databases_is_loaded_whole_with_the_options_of_its_writer()
    {
        var family = new Family();
        NetHost node = AofTests.Logging(family);
        foreach (string command in (string[])["SELECT 9", "SET a 1", "SELECT 0", "SET b 2"]) family.Run(node, command);
        node.Change = static options => options.Databases = 4;
        family.Reboot(node, orderly: false);
        family.Net.Run(50);
        Assert.Contains("keep the file as it is", node.LineWith("Cannot load"), StringComparison.Ordinal);
        node.Change = null;
        node.Boot();
        family.Net.Run(50);
        Assert.Equal(2, node.KeyCount());
    }

    [Fact]
    public void A_node_that_claims_foreign_slots_is_reset_only_without_keys_and_takes_none_when_it_joins()
    {
        NodeNet net = NetScene.Three();
        NetHost member = net.Hosts[0], stranger = net.Add(7009);
        net.Run(100);
        NetClient inside = member.Connect(), outside = stranger.Connect();
        Assert.Equal("+OK\r\n", NetScene.Await(net, inside, "SET b 1"));
        NetScene.Await(net, outside, "CLUSTER ADDSLOTSRANGE 0 16383");
        NetScene.Await(net, outside, "CLUSTER SET-CONFIG-EPOCH 99");
        Assert.NotEqual(-1, net.RunUntil(() => outside.Run("SET own 1") == "+OK\r\n", 20_000));
        inside.Run("CLUSTER MEET 127.0.0.1 7009");
        net.Run(500);
        Assert.EndsWith("with CLUSTER RESET.", member.LineWith("may not join"), StringComparison.Ordinal);
        Assert.StartsWith("-ERR", NetScene.Await(net, outside, "CLUSTER RESET"), StringComparison.Ordinal);
        Assert.Equal(":1\r\n", outside.Run("DEL own"));
        Assert.Equal("+OK\r\n", NetScene.Await(net, outside, "CLUSTER RESET"));
        inside.Run("CLUSTER MEET 127.0.0.1 7009");
        Assert.NotEqual(-1, net.RunUntil(() => NetScene.Machine(stranger).IsHealthy, 20_000));
        Assert.Equal("$1\r\n1\r\n", inside.Run("GET b"));
    }

    private static ShardScene WithKeysInBaseAndIncrement(bool isDurable)
    {
        var scene = new ShardScene(isDurable, MemberFiles.Always);
        scene.Write(0, 5);
        scene.Ask(scene[0], "BGREWRITEAOF");
        scene.Net.Run(300);
        scene.Write(5, 5);
        scene.Net.Run(300);
        return scene;
    }

    [Fact]
    public void At_the_limit_of_memory_keys_can_be_deleted_and_no_other_key_goes()
    {
        var family = new Family();
        NetHost host = family.Add(6379);
        family.Run(host, "SET kept 1");
        family.Run(host, "SETRANGE large 8000000 x");
        family.Run(host, "CONFIG SET maxmemory 6mb lazyfree-lazy-user-del no");
        Assert.Contains("Delete keys", family.Run(host, "MEMORY DOCTOR"), StringComparison.Ordinal);
        Assert.StartsWith("-OOM", family.Run(host, "SET next 1"), StringComparison.Ordinal);
        Assert.Equal((":1\r\n", "+OK\r\n"), (family.Run(host, "DEL large"), family.Run(host, "SET next 1")));
        Assert.Equal(2, host.KeyCount());
    }

    private static void AssertAllKeys(ShardScene scene)
    {
        scene.AwaitSuccessor();
        scene.Until(() => scene[0].Node.Replication.Replica.IsInTouch);
        Assert.All(scene.Net.Hosts, static host => Assert.Equal(10, host.KeyCount()));
    }
}
