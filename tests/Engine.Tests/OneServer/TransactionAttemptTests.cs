using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Groups;
using Hexad.TransactionRules;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>What the client's node must know, and must check, before it sends the parts of a transaction.</summary>
public sealed class TransactionAttemptTests
{
    [Fact]
    public void The_key_groups_may_change_between_its_phases()
    {
        ShardedCluster cluster = PortScene.Start();
        cluster.Talk("MSET b 1 c 1");
        NetClient admin = cluster[0].Connect();
        admin.Run($"CLUSTER KEY-GROUPS ADD {GroupScene.Rq}");
        List<NetClient> clients = [];
        cluster.Until(() =>
        {
            if (cluster[0].Node.CrossShard!.OpenCount < 4) clients.Add(cluster.Port().Post("MULTI; MSETNX b 2 c 2; MGET rq:1 a; EXEC"));
            return cluster[0].Node.State.KeySlots.HasGroups;
        });
        List<string> replies = clients.ConvertAll(client => cluster.Hear(client, 4));
        Assert.NotEmpty(replies);
        Assert.All(replies, static reply => Assert.EndsWith("QUEUED *2 :0 *2 $-1 $-1", reply, StringComparison.Ordinal));
    }

    [Fact]
    public void One_that_has_waited_during_a_change_of_the_key_groups_runs_once()
    {
        const string Calls = "MULTI; INCR rq:1; INCR a; INCR c; EXEC";
        ShardedCluster cluster = PortScene.Start();
        NetClient[] backups = [.. cluster.Net.Hosts.Select(static host => host.Connect())];
        foreach (NetClient backup in backups) cluster.Ask(backup, "CLUSTER TRANSACTIONS HOLD 60000");
        NetClient client = cluster.Blocked(Calls);
        cluster.Change($"ADD {GroupScene.Rq}");
        foreach (NetClient backup in backups) cluster.Ask(backup, "CLUSTER TRANSACTIONS RELEASE");
        Assert.EndsWith("*3 :1 :1 :1", cluster.Hear(client, 5), StringComparison.Ordinal);
        Assert.EndsWith("*3 :2 :2 :2", cluster.Talk(client, Calls), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("JSON.MGET KEYS LONG")]
    [InlineData("XREADGROUP GROUP LONG me STREAMS KEYS KEYS")]
    public void Arguments_that_are_repeated_for_each_key_count_in_the_whole_transaction(string form)
    {
        ShardedCluster cluster = PortScene.Start(change: static options => options.ClusterTransactionMaxBytes = 100_000);
        string call = form.Replace("LONG", new string('x', 600), StringComparison.Ordinal)
            .Replace("KEYS", string.Join(' ', Enumerable.Range(0, 100).Select(static i => $"k{i}")), StringComparison.Ordinal);
        Assert.Contains("+QUEUED *1 ", cluster.Talk($"MULTI; {call}; EXEC"), StringComparison.Ordinal);
        Assert.Matches("QUEUED -EXECABORT .* would move more than 100000 bytes", cluster.Talk($"MULTI; {call}; {call}; EXEC"));
    }
}
