using System;
using System.Linq;
using Hexad.Core;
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
    public void No_other_member_overtakes_a_successor_that_is_a_little_slow()
    {
        ShardScene scene = Scene(isDurable: true);
        Restart(scene, 1);
        // The third member would leave the election to a former primary that keeps running.
        Stop(scene[0]);
        EachMsUntil(scene, () => !scene[0].Node.SingleShard!.IsServing);
        scene[1].ReceivesAtMs = scene.Net.NowMs + 400;
        scene.AwaitSuccessor();
        Assert.Same(scene[1], scene.Primary);
    }

    [Fact]
    public void No_client_of_the_former_primary_reads_once_the_successor_serves()
    {
        ShardScene scene = Scene(isDurable: true);
        NetClient[] readers = [scene[0].Connect(), .. scene.Net.Hosts.Select(static host => Relayed(host))];
        Assert.All(readers, reader => Assert.Equal("$-1\r\n", scene.Ask(reader, "GET a")));
        scene[0].DistanceMs = 20;
        Begin(scene, "cluster");
        EachMsUntil(scene, () => scene[1].Node.SingleShard!.IsServing);
        Assert.DoesNotContain(readers, static reader => reader.IsClosed);
        Assert.All(readers, static reader => Assert.Equal("", reader.Run("GET a")));
        scene.Until(() => readers.All(static reader => reader.IsClosed));
        Assert.All(readers, static reader => Assert.Equal("", reader.Read()));
    }

    [Fact]
    public void A_primary_that_holds_its_clients_exits_although_no_successor_is_elected()
    {
        ShardScene scene = Scene(isDurable: true);
        Calling(scene[0], "BLPOP jobs 0");
        Stop(scene[0]);
        EachMsUntil(scene, () => !scene[0].Node.SingleShard!.IsServing);
        (scene[1].IsFrozen, scene[2].IsFrozen) = (true, true);
        EachMsUntil(scene, () => scene[0].ExitCode == 0);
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
        Restart(scene, restarted);
        Stop(scene[0]);
        scene.AwaitSuccessor();
        Assert.Same(scene[restarted], scene.Primary);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(200)]
    public void Clients_do_not_wait_for_a_restarted_member_that_the_majority_has_left_behind(int lagMs)
    {
        var scene = new ShardScene(isDurable: true, static options =>
            (options.ClusterDurableCommit, options.AppendOnly, options.AppendFsync) = (CommitQuorum.Majority, true, AppendFsync.Always));
        Restart(scene, 1);
        scene.Until(() => scene[0].Node.Serving.Commit.Gate.CommitsByMajority);
        scene[1].ReceivesAtMs = scene.Net.NowMs + 5000;
        Assert.Equal(Ok, scene.Ask(scene[0], "SET a 1"));
        scene.Net.Run(lagMs);
        Stop(scene[0]);
        Assert.True(scene.Net.RunUntil(() => scene[2].Node.SingleShard!.IsServing, 400) >= 0);
    }

    private static void Restart(ShardScene scene, int index)
    {
        Stop(scene[index]);
        scene.Until(() => !scene[index].IsUp);
        scene[index].Boot();
        scene.Net.Run(4000);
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
