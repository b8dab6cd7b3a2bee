using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.SingleShard;

/// <summary>A single shard of three nodes with all its ports; the first is the primary.</summary>
internal sealed class ShardScene
{
    public const int SentinelOffset = 1000, PrimaryOffset = 2000;

    public ShardScene(bool isDurable = false, Action<NodeOptions>? change = null)
    {
        NetHost primary = Add(7001, change);
        Assert.Equal("+OK\r\n", Ask(primary, "CLUSTER ADDSLOTSRANGE 0 16383"));
        Until(() => primary.Node.SingleShard!.IsServing);
        for (int port = 7002; port <= 7003; port++) NetScene.AddReplica(Net, primary, port, options => Single(options, change));
        Net.Run(5000);
        if (isDurable) Assert.Equal("+OK\r\n", Ask(primary, "CLUSTER DURABILITY ON"));
    }

    public NodeNet Net { get; } = new();

    public NetHost Primary => Net.Hosts.Single(static host => host is { IsUp: true, IsFrozen: false, Node.SingleShard.IsServing: true });

    public NetHost this[int index] => Net.Hosts[index];

    public static NetClient Sentinel(NetHost host, string from = "127.0.0.1") => host.ConnectTo(host.Port + SentinelOffset, from);

    public static NetClient Relayed(NetHost host, string from = "127.0.0.1") => host.ConnectTo(host.Port + PrimaryOffset, from);

    public NetHost Add(int port, Action<NodeOptions>? change = null)
    {
        NetHost host = Net.Add(port, options => Single(options, change));
        Net.Run(100);
        return host;
    }

    public string Ask(NetHost host, string line) => Ask(host.Connect(), line);

    public string Ask(NetClient client, string line) => NetScene.Await(Net, client, line);

    public void Until(Func<bool> isDone) => Assert.True(Net.RunUntil(isDone, 20_000) >= 0);

    public void AwaitSuccessor() => Until(() => Net.Hosts.Skip(1).Any(static host => host.Node.SingleShard!.IsServing));

    private static void Single(NodeOptions options, Action<NodeOptions>? change)
    {
        options.ClusterSingleShard = true;
        (options.SentinelPort, options.PrimaryPort) = (options.Port + SentinelOffset, options.Port + PrimaryOffset);
        change?.Invoke(options);
    }
}
