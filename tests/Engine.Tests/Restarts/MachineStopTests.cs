using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.OneServer;
using Hexad.Engine.Tests.SingleShard;
using Hexad.Options;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.Restarts;

/// <summary>The nodes of a sharded cluster stop on the machine that the sentinels name.</summary>
public sealed class MachineStopTests
{
    [Fact]
    public void A_replica_serves_its_clients_until_its_neighbour_has_handed_the_first_slot_over()
    {
        NodeNet net = Start();
        (NetHost named, NetHost replica) = (net.Hosts[0], net.Hosts[^1]);
        NetClient client = ShardScene.Relayed(replica);
        Stop(replica);
        net.Run(300);
        Assert.Equal(":1\r\n", NetScene.Await(net, client, "INCR b"));
        Stop(named);
        Assert.True(net.RunUntil(() => client.IsClosed, 500) >= 0);
        Assert.NotEqual(named.Port, NetScene.Machine(net.Hosts[1]).Slots.Owner(0)!.Port);
    }

    [Fact]
    public void The_wait_for_the_neighbour_ends_with_the_shutdown_timeout()
    {
        NodeNet net = Start();
        NetHost replica = net.Hosts[^1];
        NetClient client = ShardScene.Relayed(replica);
        Assert.Equal(":1\r\n", NetScene.Await(net, client, "INCR b"));
        replica.Node.State.Options.ShutdownTimeoutSeconds = 0;
        Stop(replica);
        Assert.True(net.RunUntil(() => client.IsClosed, 500) >= 0);
    }

    private static NodeNet Start() => PortScene.Start(replicas: 1, true, static options =>
    {
        (options.SentinelPort, options.SentinelPortTarget) = (options.Port + ShardScene.SentinelOffset, SentinelTarget.PrimaryPort);
        options.PrimaryPortShared = true;
    }).Net;

    private static void Stop(NetHost host) => host.Step(() => host.Node.StopRequested(host.Time, StopReason.Terminate));
}
