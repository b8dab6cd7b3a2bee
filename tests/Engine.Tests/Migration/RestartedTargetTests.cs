using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.Migration;

/// <summary>The target of an atomic migration is killed just after it has got the slots.</summary>
public sealed class RestartedTargetTests
{
    [Theory, Trait("length", "long")]
    [InlineData(true)]
    [InlineData(false)]
    public void It_keeps_all_keys_if_it_learns_that_the_slots_are_its_own_while_it_loads(bool hasLog)
    {
        NodeNet net = NetScene.Three(options => options.AppendOnly = hasLog);
        (NetHost source, NetHost target) = (net.Hosts[0], net.Hosts[1]);
        NetClient from = source.Connect();
        // Values that do not compress, so that the files are loaded in many pieces.
        var dice = new SeededRandom(1);
        List<string> keys = [.. Enumerable.Range(0, 400).Select(static i => "{b}" + i)];
        foreach (string key in keys) from.Call("SET", key, string.Concat(Enumerable.Range(0, 1000).Select(_ => dice.Id())));
        int slot = SlotIndex.Of(Encoding.ASCII.GetBytes(keys[0])).Value;
        target.Connect().Run($"CLUSTER MIGRATION IMPORT {slot} {slot}");
        Assert.True(net.RunUntil(() => NetScene.Machine(source).Slots.Owner(slot)!.Id == NetScene.Machine(target).Myself.Id, 20_000) >= 0);
        target.Kill();
        target.ReadMs = 20;
        target.Boot();
        Assert.True(net.RunUntil(() => target.Node.Storage.Persistence.IsReady && NetScene.Machine(target).IsHealthy, 20_000) >= 0);
        int decided = target.Lines.FindIndex(static line => line.EndsWith("before the restart are mine", StringComparison.Ordinal));
        Assert.InRange(decided, 0, target.Lines.FindLastIndex(static line => line.Contains("DB loaded", StringComparison.Ordinal)));
        Assert.Equal(keys.Count, target.Node.State.Databases[0].KeyCount);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_source_serves_the_slots_until_a_replica_of_the_target_has_stored_the_keys(bool hasLog)
    {
        NodeNet net = NetScene.Three();
        (NetHost source, NetHost target) = (net.Hosts[0], net.Hosts[1]);
        NetClient from = source.Connect(), to = target.Connect(), replica = NetScene.AddReplica(net, target, 7004).Connect();
        from.Run("SET {b} v");
        for (int i = 0; i < 30; i++) to.Run($"SET {{{NetScene.KeyOf(target)}}}{i} v");
        net.Run(100);
        replica.Run("CONFIG SET rdb-key-save-delay 1000000");
        if (hasLog) Assert.Equal("+OK\r\n", NetScene.Await(net, replica, "CONFIG SET appendonly yes"));
        to.Run("CLUSTER MIGRATION IMPORT 0 5000");
        net.Run(12_000);
        Assert.Equal("$1\r\nv\r\n", from.Run("GET {b}"));
        replica.Run("CONFIG SET rdb-key-save-delay 0");
        Assert.True(net.RunUntil(() => to.Run("CLUSTER MIGRATION STATUS ALL").Contains("completed", StringComparison.Ordinal), 5_000) >= 0);
    }
}
