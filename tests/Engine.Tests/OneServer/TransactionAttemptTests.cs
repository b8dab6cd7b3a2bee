using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Groups;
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
        Assert.All(clients, client => Assert.Matches(@"QUEUED \*2 :0 |TRYAGAIN The key groups", cluster.Hear(client, 4)));
    }

    [Fact]
    public void One_that_has_waited_during_a_change_of_the_key_groups_can_be_sent_again()
    {
        const string Calls = "MULTI; INCR rq:1; INCR a; INCR c; EXEC";
        ShardedCluster cluster = PortScene.Start();
        NetClient[] backups = [.. cluster.Net.Hosts.Select(static host => host.Connect())];
        foreach (NetClient backup in backups) cluster.Ask(backup, "CLUSTER TRANSACTIONS HOLD 60000");
        NetClient client = cluster.Blocked(Calls);
        cluster.Change($"ADD {GroupScene.Rq}");
        foreach (NetClient backup in backups) cluster.Ask(backup, "CLUSTER TRANSACTIONS RELEASE");
        Assert.Contains("TRYAGAIN The key groups", cluster.Hear(client, 5), StringComparison.Ordinal);
        Assert.EndsWith("*3 :1 :1 :1", cluster.Talk(client, Calls), StringComparison.Ordinal);
    }
}
