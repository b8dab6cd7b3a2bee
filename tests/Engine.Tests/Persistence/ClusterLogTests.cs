using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Xunit;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>The append-only file of a cluster node whose slots have moved, in a single server.</summary>
public sealed class ClusterLogTests
{
    // The first node has this slot, and that of the tag f.
    private const int SlotOfB = 3300;

    [Fact]
    public void The_logs_of_the_source_and_the_target_have_the_keys_of_their_nodes()
    {
        NodeNet net = NetScene.Three(MemberFiles.EverySecond);
        (NetHost source, NetHost target) = (net.Hosts[0], net.Hosts[1]);
        NetClient from = source.Connect(), to = target.Connect();
        for (int i = 0; i < 50; i++)
            foreach (string tag in (string[])["{b}", "{f}"]) Assert.Equal("+OK\r\n", NetScene.Await(net, from, $"SET {tag}{i} {i} EX 999"));
        to.Run($"CLUSTER MIGRATION IMPORT {SlotOfB} {SlotOfB}");
        Assert.NotEqual(-1, net.RunUntil(() => source.KeyCount() == 50, 20_000));
        Assert.Equal(":8\r\n", NetScene.Await(net, to, "INCR {b}7"));
        net.Run(100);
        foreach (NetHost host in (NetHost[])[source, target])
        {
            NetHost single = Open(host.Disk);
            Assert.Equal((50, Family.Data(host)), (single.KeyCount(), Family.Data(single)));
            Assert.DoesNotContain(single.Lines, static line => line.Contains("CRITICAL", StringComparison.Ordinal));
        }
    }

    [Fact]
    public void Keys_that_a_base_has_on_their_way_count_if_their_move_ends_and_not_otherwise()
    {
        NodeNet net = NetScene.Three(MemberFiles.EverySecond);
        NetHost target = net.Hosts[1];
        Keyspace.Database incoming = target.Node.State.Databases.Incoming(0);
        incoming.SetString("{b}1"u8, "taken"u8);
        incoming.SetString("{f}1"u8, "abandoned"u8);
        target.Connect().Run("BGREWRITEAOF");
        net.Run(200);
        string[] taken = ["CLUSTER", "SYNCSLOTS", "TAKEN", NetScene.Id(target), "9", $"{SlotOfB}"];
        string command = $"*{taken.Length}\r\n" + string.Concat(taken.Select(static word => $"${word.Length}\r\n{word}\r\n"));
        target.Disk[target.LogPath()] = [.. target.Disk[target.LogPath()], .. Encoding.ASCII.GetBytes(command)];
        NetHost single = Open(target.Disk);
        Assert.Equal("0 {b}1 = taken @ never", Family.Data(single));
        Assert.Contains(" 1 keys", single.LineWith("keys are not loaded"), StringComparison.Ordinal);
    }

    private static NetHost Open(Dictionary<string, byte[]> files)
    {
        var family = new Family();
        NetHost single = family.Add(6379, MemberFiles.EverySecond);
        single.Kill();
        single.Disk.Clear();
        foreach ((string name, byte[] content) in files) single.Disk[name] = content;
        single.Boot();
        family.Net.Run(100);
        Assert.Null(single.ExitCode);
        Assert.Equal(single.Node.State.Databases.VisibleCount, single.Node.State.Databases.All.Length);
        return single;
    }
}
