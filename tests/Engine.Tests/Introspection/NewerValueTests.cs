using System;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.Introspection;

/// <summary>What the commands and the values of options do that configurations of Redis 8 and Valkey 9 name.</summary>
public sealed class NewerValueTests
{
    [Fact]
    public void Data_types_are_listed_as_modules_and_no_other_can_be_loaded()
    {
        Conversation talk = new(new NodeOptions { EnableModuleCommand = ProtectedAction.Yes });
        Assert.Contains("$4\r\nname\r\n$9\r\nvectorset\r\n", talk.Call("MODULE", "LIST"), StringComparison.Ordinal);
        foreach (string load in (string[])["LOAD", "LOADEX"])
            Assert.Equal("-ERR Error loading the extension. Please check the server logs.\r\n", talk.Call("MODULE", load, "a.so"));
        Assert.Contains("no such module", talk.Call("MODULE", "UNLOAD", "a"), StringComparison.Ordinal);
        Assert.Contains("+LIST", talk.Call("MODULE", "HELP"), StringComparison.Ordinal);
        Assert.StartsWith("-ERR MODULE command not allowed", new Conversation().Call("MODULE", "LOAD", "a.so"), StringComparison.Ordinal);
    }

    [Fact]
    public void Setting_an_option_that_only_other_servers_have_names_the_cause() =>
        Assert.Contains("has no effect in Hexad", new Conversation().Call("CONFIG", "SET", "mptcp", "yes"), StringComparison.Ordinal);

    [Fact]
    public void A_safe_shutdown_is_refused_while_the_node_has_slots_unless_it_is_forced()
    {
        NodeNet net = NetScene.Three();
        NetHost primary = net.Hosts[0];
        NetClient client = primary.Connect();
        Assert.StartsWith("-ERR Errors trying to SHUTDOWN", NetScene.Await(net, client, "SHUTDOWN SAFE"), StringComparison.Ordinal);
        net.Run(500);
        Assert.Equal("+OK\r\n", client.Run($"SET {NetScene.KeyOf(primary)} v"));
        client.Run("SHUTDOWN SAFE FORCE");
        Assert.NotEqual(-1, net.RunUntil(() => primary.ExitCode == 0, 20_000));
    }

    [Theory]
    [InlineData("SHUTDOWN FAILOVER SAFE")]
    [InlineData("SHUTDOWN FAILOVER NOW")]
    public void A_shutdown_with_failover_hands_over_although_that_is_not_the_default(string line)
    {
        NodeNet net = NetScene.Three(options => options.AutoFailoverOnShutdown = false);
        NetHost primary = net.Hosts[0], replica = NetScene.AddReplica(net, primary, 7004);
        net.Run(3_000);
        primary.Connect().Run(line);
        Assert.NotEqual(-1, net.RunUntil(() => primary.ExitCode == 0, 20_000));
        Assert.Contains(primary.Lines, logged => logged.Contains("A replica has taken over", StringComparison.Ordinal));
        Assert.True(NetScene.Machine(replica).Myself.ServesSlots);
        Assert.Contains("only supported in cluster mode", new Conversation().Call("SHUTDOWN", "FAILOVER"), StringComparison.Ordinal);
    }

    [Fact]
    public void Slot_statistics_have_the_selected_metrics_only()
    {
        (_, _, NetClient client) = NetScene.Fresh();
        client.Run("CLUSTER ADDSLOTS 1");
        Assert.Equal("+OK\r\n", client.Run("CONFIG SET cluster-slot-stats-enabled cpu"));
        Assert.Equal("*1\r\n*2\r\n:1\r\n*4\r\n$9\r\nkey-count\r\n:0\r\n$8\r\ncpu-usec\r\n:0\r\n",
            client.Run("CLUSTER SLOT-STATS SLOTSRANGE 1 1"));
        Assert.StartsWith("-ERR Unrecognized sort metric", client.Run("CLUSTER SLOT-STATS ORDERBY memory-bytes"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("flushdb")]
    [InlineData("flush-before-load")]
    public void A_replica_that_flushes_first_loads_without_a_file(string way)
    {
        Family family = new();
        NetHost primary = family.Add(25_062), replica = family.Add(25_063);
        Assert.Equal("+OK\r\n", family.Run(replica, "CONFIG SET repl-diskless-load " + way));
        family.Run(primary, "SET new 1");
        family.Run(replica, "SET old 1");
        family.Follow(replica, primary);
        family.AwaitSame(replica, primary);
        Assert.Contains(replica.Lines, line => line.EndsWith("to parser", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("allkeys-lrm", ":0\r\n")]
    [InlineData("volatile-lrm", ":1\r\n")]
    public void The_lrm_policies_evict_from_the_keys_that_they_name(string policy, string persistentKeys)
    {
        Family family = new();
        NetHost node = family.Add(25_064);
        family.Run(node, "SET persistent v");
        family.Run(node, "SET volatile v EX 1000");
        family.Run(node, $"CONFIG SET maxmemory-policy {policy} maxmemory 1");
        family.Net.Run(500);
        Assert.Equal((":0\r\n", persistentKeys), (family.Run(node, "EXISTS volatile"), family.Run(node, "EXISTS persistent")));
    }
}
