using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.SingleShard;
using Xunit;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>The files of a durable shard on a node that has lost its identity, and what the messages about them advise.</summary>
public sealed class StrayDataTests
{
    private const string Config = "nodes.conf", Records = "nodes.conf.records", Refusal = "second primary";

    [Theory]
    [InlineData(true, Config)]
    [InlineData(true, Config, Records)]
    [InlineData(true, Config, Records, "nodes.conf.life")]
    [InlineData(false, Config, Records)]
    public void A_member_without_its_identity_does_not_start_and_its_data_stays(bool hasLog, params string[] removed)
    {
        var scene = new ShardScene(change: options => options.AppendOnly = hasLog);
        scene.Write(0, 5);
        Assert.Equal("+OK\r\n", scene.Ask(scene[0], "SAVE"));
        Assert.Equal("+OK\r\n", scene.Ask(scene[0], "CLUSTER DURABILITY ON"));
        scene.Net.Run(500);
        scene[0].Kill();
        foreach (string file in removed) scene[0].Disk.Remove(file);
        Dictionary<string, byte[]> data = DataFiles(scene[0]);
        for (int starts = 0; starts < 2; starts++)
        {
            scene.Start(scene[0]);
            Assert.Equal(1, scene[0].ExitCode);
        }

        Assert.Contains("have 5 keys", scene[0].LineWith(Refusal), StringComparison.Ordinal);
        Assert.Equal(data, DataFiles(scene[0]));
    }

    [Fact]
    public void Data_files_that_are_copied_from_a_sharded_cluster_give_a_new_node_no_slots()
    {
        NodeNet net = NetScene.Three(MemberFiles.EverySecond);
        NetHost member = net.Hosts[0];
        NetClient client = member.Connect();
        net.Run(3000);
        Assert.Equal("+OK\r\n", NetScene.Await(net, client, "CLUSTER DURABILITY ON"));
        Assert.Equal("+OK\r\n", NetScene.Await(net, client, $"SET {NetScene.KeyOf(member)} 1"));
        NetHost copy = net.Add(7010, MemberFiles.EverySecond);
        net.Run(100);
        copy.Kill();
        foreach ((string name, byte[] content) in DataFiles(member)) copy.Disk[name] = content;
        copy.Boot();
        net.Run(100);
        Assert.Equal(1, copy.ExitCode);
        Assert.Contains("have 1 keys", copy.LineWith(Refusal), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("damaged")]
    [InlineData("missing")]
    public void A_member_with_unusable_records_returns_as_its_message_advises_and_no_key_is_lost(string fault)
    {
        var scene = new ShardScene(isDurable: true, MemberFiles.EverySecond);
        scene.Write(0, 5);
        NetHost node = scene[0];
        node.Kill();
        if (fault == "missing") node.Disk.Remove(Records);
        else node.Disk[Records][10] ^= 1;
        scene.Start(node);
        Assert.Contains("directory aside, start it with an empty one", node.LineWith($"records is {fault}"), StringComparison.Ordinal);
        scene.AwaitSuccessor();
        scene.Write(5, 5);
        NetHost primary = scene.Primary;

        node.Disk.Clear();
        scene.Start(node);
        NetClient client = node.Connect();
        client.Run($"CLUSTER MEET 127.0.0.1 {primary.Port}");
        scene.Until(() => scene.Ask(client, $"CLUSTER REPLICATE {NetScene.Id(primary)}") == "+OK\r\n");
        scene.Until(() => node.KeyCount() == 10);
        Assert.Same(primary, scene.Primary);
    }

    [Fact]
    public void An_operator_founds_a_new_shard_with_the_option_of_the_message_and_no_key_is_lost()
    {
        var scene = new ShardScene(isDurable: true, MemberFiles.EverySecond);
        scene.Write(0, 5);
        scene.Net.Hosts.ForEach(static host => host.Kill());
        NetHost node = scene[0];
        node.Disk.Remove(Config);
        node.Disk.Remove(Records);
        node.Change = static options => options.ClusterAdoptShard = new string('1', 40);
        scene.Start(node);
        string[] advice = node.LineWith(Refusal).Split(' ')[^2..];
        Assert.Equal("--cluster-adopt-shard", advice[0]);

        node.Change = options => options.ClusterAdoptShard = advice[1];
        scene.Start(node);
        scene.Until(() => node.Node.SingleShard!.IsServing);
        scene.Write(5, 1);
        node.Kill();
        node.Change = null;
        scene.Start(node);
        Assert.Equal((null, 6), (node.ExitCode, node.KeyCount()));
    }

    [Fact]
    public void A_node_whose_shard_was_switched_off_starts_with_files_from_before()
    {
        var scene = new ShardScene(isDurable: true);
        scene.Write(0, 5);
        Assert.Equal("+OK\r\n", scene.Ask(scene[0], "SAVE"));
        Assert.Equal("+OK\r\n", scene.Ask(scene[0], "CLUSTER DURABILITY OFF"));
        scene.Net.Run(500);
        scene.Net.Hosts.ForEach(static host => host.Kill());
        scene.Start(scene[0]);
        Assert.Equal((null, 5), (scene[0].ExitCode, scene[0].KeyCount()));
    }

    private static Dictionary<string, byte[]> DataFiles(NetHost host) => host.Disk
        .Where(static file => !file.Key.StartsWith(Config, StringComparison.Ordinal))
        .Where(static file => !file.Key.EndsWith(".lock", StringComparison.Ordinal))
        .ToDictionary();
}
