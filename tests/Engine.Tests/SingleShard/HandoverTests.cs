using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;
using Hexad.Serving.Seam;
using Xunit;
using static Hexad.Engine.Tests.SingleShard.ShardScene;

namespace Hexad.Engine.Tests.SingleShard;

/// <summary>What clients see of a planned change of the primary.</summary>
public sealed class HandoverTests
{
    private const string Ok = "+OK\r\n";

    public static MatrixTheoryData<string, bool> Handovers => new(["signal", "cluster", "sentinel"], [false, true]);

    [Theory]
    [MemberData(nameof(Handovers))]
    public void All_sentinels_announce_the_successor_before_any_client_is_disconnected(string way, bool isDurable)
    {
        ShardScene scene = Scene(isDurable);
        NetClient[] listeners = [.. scene.Net.Hosts.Select(static host => Sentinel(host))];
        foreach (NetClient listener in listeners) listener.Run("SUBSCRIBE +switch-master");
        NetClient[] clients = [.. from host in scene.Net.Hosts
                                  from call in (string[])["PING", "BLPOP jobs 0", "SUBSCRIBE news", "MULTI", "WAIT 5 0"]
                                  select Calling(host, call)];
        scene.Net.Run(100);
        scene[2].DistanceMs = 4;
        Begin(scene, way);
        EachMsUntil(scene, () => clients.Any(static client => client.IsClosed));
        Assert.All(listeners, static listener => Assert.Contains("+switch-master", listener.Read(), StringComparison.Ordinal));
        scene.Until(() => clients.All(static client => client.IsClosed));
        Assert.All(clients, static client => Assert.DoesNotContain('-', client.Read()));
    }

    [Theory]
    [MemberData(nameof(Handovers))]
    public void A_command_either_gets_its_reply_or_has_no_effect(string way, bool isDurable)
    {
        ShardScene scene = Scene(isDurable);
        NetClient[] clients = [.. scene.Net.Hosts.Select(static host => Relayed(host))];
        (string replies, int passedMs) = ("", 0);
        EachMsUntil(scene, () =>
        {
            foreach (NetClient client in clients) replies += client.IsClosed ? client.Read() : client.Run("INCR n");
            if (++passedMs == 20) Begin(scene, way);
            return clients.All(static client => client.IsClosed);
        });
        Assert.DoesNotContain('-', replies);
        Assert.Equal($":{replies.Count(static letter => letter == ':')}\r\n", scene.Ask(Relayed(scene[1]), "INCRBY n 0"));
    }

    [Fact]
    public void A_cancelled_handover_keeps_the_clients_and_runs_their_commands()
    {
        ShardScene scene = Scene(isDurable: true);
        NetClient worker = Calling(scene[0], "BLPOP jobs 0"), client = Relayed(scene[0]);
        scene[1].ReceivesAtMs = scene.Net.NowMs + (scene[0].Node.State.Options.ClusterDurableTimeoutMs / 2) + 100;
        Calling(scene[0], "SET a 1");
        Begin(scene, "cluster");
        scene.Net.Run(20);
        Assert.Equal("", client.Run("RPUSH jobs one"));
        scene.Until(() => client.Read() == ":1\r\n");
        Assert.Contains(scene[0].Lines, static line => line.Contains("No hand-over", StringComparison.Ordinal));
        Assert.Contains("one", worker.Read(), StringComparison.Ordinal);
        Assert.False(client.IsClosed || worker.IsClosed);
    }

    [Fact]
    public void Clients_are_not_held_for_ever_if_no_successor_is_elected()
    {
        ShardScene scene = Scene(isDurable: true);
        NetClient client = Calling(scene[0], "BLPOP jobs 0");
        Begin(scene, "cluster");
        (scene[1].IsFrozen, scene[2].IsFrozen) = (true, true);
        scene.Until(() => client.IsClosed);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_primary_that_stops_hands_over_to_the_member_that_has_restarted_already(int restarted)
    {
        ShardScene scene = Scene(isDurable: true);
        Stop(scene[restarted]);
        scene.Until(() => !scene[restarted].IsUp);
        scene[restarted].Boot();
        scene.Net.Run(4000);
        Stop(scene[0]);
        scene.AwaitSuccessor();
        Assert.Same(scene[restarted], scene.Primary);
    }

    private static ShardScene Scene(bool isDurable)
    {
        var scene = new ShardScene(isDurable, static options => options.PrimaryPortUnknownOutcome = UnknownOutcome.Close);
        scene.Net.Run(1000);
        return scene;
    }

    private static NetClient Calling(NetHost host, string line)
    {
        NetClient client = Relayed(host);
        client.Run(line);
        return client;
    }

    private static void Stop(NetHost host) => host.Step(() => host.Node.StopRequested(host.Time, StopReason.Terminate));

    private static void Begin(ShardScene scene, string way)
    {
        if (way == "signal") Stop(scene[0]);
        else if (way == "cluster") Assert.Equal(Ok, scene[1].Connect().Run("CLUSTER FAILOVER"));
        else Assert.Equal(Ok, Sentinel(scene[2]).Run("SENTINEL FAILOVER mymaster"));
    }

    private static void EachMsUntil(ShardScene scene, Func<bool> isDone)
    {
        for (int leftMs = 5000; !isDone(); scene.Net.Run(1)) Assert.True(--leftMs > 0);
    }
}
