using System;
using System.Linq;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.OneServer;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.Groups;

/// <summary>Clusters with the group of RQ.</summary>
internal static class GroupScene
{
    public const string Rq = "rq=rq:";

    public static int Slot { get; } = ShardedCluster.SlotOf("rq:");

    /// <summary>A key of the group that another shard would have without it.</summary>
    public static string Stray { get; } =
        Enumerable.Range(0, 100).Select(static i => $"rq:{i}").First(static key => ShardOf(ShardedCluster.SlotOf(key)) != ShardOf(Slot));

    public static int ShardOf(int slot) => slot <= 5460 ? 0 : slot <= 10922 ? 1 : 2;

    public static ShardedCluster Start(int replicas = 0, bool isDurable = false, Action<NodeOptions>? change = null)
    {
        ShardedCluster cluster = PortScene.Start(replicas, isDurable, change);
        cluster.Change($"ADD {Rq}");
        cluster.AssertAllHave(Rq);
        return cluster;
    }

    public static void Change(this ShardedCluster cluster, string how)
    {
        Assert.Equal(ShardedCluster.Ok, cluster.Ask(cluster[0], $"CLUSTER KEY-GROUPS {how}"));
        cluster.Settle();
    }

    public static void Settle(this ShardedCluster cluster)
    {
        cluster.Until(() => cluster.Net.Hosts.Select(StatusOf).Distinct().ToArray() is [{ Stage: GroupStage.Open }]);
        cluster.Net.Run(500);
    }

    public static NetClient[] Close(ShardedCluster cluster, string move)
    {
        NetClient[] movers = [.. cluster.Net.Hosts.Select(static host => host.Connect())];
        Assert.All(movers, mover => Assert.Equal("+OK", cluster.Talk(mover, $"CLUSTER KEY-GROUPS CLOSE {move}")));
        return movers;
    }

    public static void Open(ShardedCluster cluster, NetClient[] movers) =>
        Assert.All(movers, mover => Assert.Equal("+OK", cluster.Talk(mover, "CLUSTER KEY-GROUPS OPEN")));

    public static GroupStatus StatusOf(NetHost host) => NetScene.Machine(host).KeyGroups.Active;

    public static void AssertAllHave(this ShardedCluster cluster, string groups) =>
        Assert.All(cluster.Net.Hosts, host => Assert.Equal(KeyGroups.Parse(groups), host.Node.State.KeySlots.Groups));

    public static void Restart(this ShardedCluster cluster, NetHost host)
    {
        host.Kill();
        host.Boot();
        cluster.Net.Run(5000);
    }
}
