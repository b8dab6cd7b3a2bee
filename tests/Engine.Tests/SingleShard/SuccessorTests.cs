using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Xunit;
using static Hexad.Engine.Tests.SingleShard.ShardScene;

namespace Hexad.Engine.Tests.SingleShard;

/// <summary><c>replica-priority</c>, <c>replica-announced</c> and SENTINEL FAILOVER.</summary>
public sealed class SuccessorTests
{
    private const string Ok = "+OK\r\n", One = "$1\r\n1\r\n", Failover = "SENTINEL FAILOVER mymaster";

    public static MatrixTheoryData<bool, string, int> Failovers => new([false, true], ["kill", "shutdown", "request"], [1, 2]);

    [Theory]
    [MemberData(nameof(Failovers))]
    public void The_replica_with_the_lowest_priority_takes_over(bool isDurable, string cause, int preferred)
    {
        var scene = new ShardScene(isDurable);
        SetPriority(scene, preferred, 10);
        if (cause == "kill") scene[0].Kill();
        else if (cause == "shutdown") scene[0].Connect().Run("SHUTDOWN");
        else Assert.Equal(Ok, Sentinel(scene[3 - preferred]).Run(Failover));
        scene.AwaitSuccessor();
        Assert.True(scene[preferred].Node.SingleShard!.IsServing);
    }

    [Theory]
    [InlineData(false, "CLUSTER FAILOVER FORCE")]
    [InlineData(false, "CONFIG SET replica-priority 1")]
    [InlineData(true, "CLUSTER FAILOVER FORCE")]
    [InlineData(true, "CONFIG SET replica-priority 1")]
    public void Priority_0_leaves_the_decision_to_an_operator(bool isDurable, string order)
    {
        var scene = new ShardScene(isDurable, static options => options.ReplicaPriority = 0);
        Assert.Equal(Ok, scene.Ask(scene[0], "SET a 1"));
        Assert.StartsWith("-NOGOODSLAVE", Sentinel(scene[1]).Run(Failover), StringComparison.Ordinal);
        scene.Net.Run(100);
        scene[0].Kill();
        scene.Net.Run(8000);
        string refusal = scene.Ask(scene[2], "SET b 1");
        Assert.StartsWith("-READONLY", refusal, StringComparison.Ordinal);
        Assert.StartsWith("-READONLY", scene.Ask(scene[1], "SET b 1"), StringComparison.Ordinal);
        if (isDurable) Assert.Matches("replica-priority 0.*CLUSTER FAILOVER FORCE", refusal);
        Assert.Equal(Ok, scene.Ask(scene[2], order));
        scene.AwaitSuccessor();
        Assert.Same(scene[2], scene.Primary);
        Assert.Equal(One, scene.Ask(scene[2], "GET a"));
    }

    [Theory]
    [InlineData(false, "CLUSTER FAILOVER FORCE")]
    [InlineData(false, "CONFIG SET replica-priority 1")]
    [InlineData(true, "CLUSTER FAILOVER FORCE")]
    [InlineData(true, "CONFIG SET replica-priority 1")]
    public void A_primary_that_restarts_without_data_does_not_empty_replicas_with_priority_0(bool isDurable, string order)
    {
        var scene = new ShardScene(isDurable, static options => options.ReplicaPriority = 0);
        Assert.Equal(Ok, scene.Ask(scene[0], "SET a 1"));
        scene.Net.Run(100);
        scene[0].Kill();
        scene[0].Boot();
        scene.Net.Run(40_000);
        Assert.Matches("^-.*replica-priority 0", scene.Ask(scene[0], "SET b 1"));
        Assert.Equal(Ok, scene.Ask(scene[1], order));
        scene.AwaitSuccessor();
        Assert.Equal(One, scene.Ask(scene[1], "GET a"));
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    [InlineData(true, 1)]
    public void A_primary_without_data_goes_on_waiting_while_its_replicas_restart(bool hasLog, int priority)
    {
        ShardScene scene = HeldBack(hasLog);
        foreach (int index in (int[])[1, 2]) scene[index].Connect().Run("SHUTDOWN SAVE");
        scene.Net.Run(8000);
        scene[1].Change = options => options.ReplicaPriority = priority;
        foreach (int index in (int[])[1, 2]) scene[index].Boot();
        scene.Net.Run(8000);
        if (priority == 0) Assert.Equal(Ok, scene.Ask(scene[1], "CLUSTER FAILOVER FORCE"));
        scene.AwaitSuccessor();
        Assert.Equal(One, scene.Ask(scene[1], "GET a"));
    }

    [Fact]
    public void A_primary_without_data_goes_on_waiting_if_the_handover_fails()
    {
        ShardScene scene = HeldBack(hasLog: false);
        scene[1].ReceivesAtMs = scene[2].ReceivesAtMs = scene.Net.NowMs + 8000;
        Assert.Equal(Ok, scene.Ask(scene[1], "CONFIG SET replica-priority 1"));
        scene.AwaitSuccessor();
        Assert.Equal(One, scene.Ask(scene[1], "GET a"));
    }

    [Fact]
    public void A_primary_without_data_stops_waiting_for_replicas_that_have_lost_it_or_are_forgotten()
    {
        ShardScene scene = HeldBack(hasLog: false);
        string lost = NetScene.Machine(scene[2]).Myself.Id.ToString();
        scene[2].Kill();
        scene[1].Kill();
        Assert.True(scene[1].Disk.Remove(scene[1].Disk.Keys.Single(static path => path.EndsWith(".rdb", StringComparison.Ordinal))));
        scene[1].Boot();
        scene.Net.Run(8000);
        Assert.Matches($"^-.*{lost}.*CLUSTER FORGET", scene.Ask(scene[0], "SET b 1"));
        Assert.Equal(Ok, scene.Ask(scene[0], $"CLUSTER FORGET {lost}"));
        scene.Until(() => scene[0].Node.SingleShard!.IsServing);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_primary_that_stops_hands_over_to_no_replica_with_priority_0(bool isDurable)
    {
        var scene = new ShardScene(isDurable, static options => options.ReplicaPriority = 0);
        scene[0].Connect().Run("SHUTDOWN");
        scene.Net.Run(15_000);
        Assert.Equal((false, false, false), (scene[0].IsUp, scene[1].Node.SingleShard!.IsServing, scene[2].Node.SingleShard!.IsServing));
    }

    [Fact]
    public void A_preferred_replica_that_is_not_in_sync_is_not_elected()
    {
        var scene = new ShardScene(isDurable: true);
        SetPriority(scene, 1, 1);
        scene[1].ReceivesAtMs = scene.Net.NowMs + 6000;
        Write(scene);
        scene[0].Kill();
        scene.AwaitSuccessor();
        Assert.Same(scene[2], scene.Primary);
        Assert.Equal(One, scene.Ask(scene[2], "GET a"));
    }

    [Fact]
    public void A_sharded_cluster_ignores_the_priority()
    {
        NetClient client = NetScene.Fresh().Client;
        Assert.Equal(Ok, client.Run("CONFIG SET replica-priority 0"));
        Assert.Contains(" myself,master ", client.Run("CLUSTER NODES"), StringComparison.Ordinal);
    }

    [Fact]
    public void Every_sentinel_shows_the_priority_and_hides_a_replica_that_is_not_announced()
    {
        var scene = new ShardScene();
        Assert.Equal(Ok, scene.Ask(scene[1], "CONFIG SET replica-announced no"));
        SetPriority(scene, 2, 7);
        Assert.All(scene.Net.Hosts, static host =>
            Assert.Matches("(?s)^\\*1\r\n.*7003.*slave-priority\r\n\\$1\r\n7\r\n", Sentinel(host).Run("SENTINEL REPLICAS mymaster")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_request_replaces_a_primary_that_hangs(bool isDurable)
    {
        var scene = new ShardScene(isDurable, static options =>
            (options.ClusterNodeTimeoutMs, options.ClusterDurableTimeoutMs) = (60_000, 60_000));
        scene.Net.Run(1000);
        scene[0].IsFrozen = true;
        Assert.Equal(Ok, Sentinel(scene[1]).Run(Failover));
        scene.Net.Run(10);
        Assert.StartsWith("-INPROG", Sentinel(scene[2]).Run(Failover), StringComparison.Ordinal);
        scene.AwaitSuccessor();
        Assert.Equal(Ok, scene.Ask(scene.Primary, "SET a 1"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_request_at_a_replica_without_a_link_promotes_the_other(bool isDurable)
    {
        var scene = new ShardScene(isDurable);
        SetPriority(scene, 1, 1);
        Assert.Equal(Ok, scene.Ask(scene[1], "CONFIG SET masteruser nobody masterauth wrong"));
        scene.Ask(scene[1], "CLIENT KILL TYPE master");
        Write(scene);
        Assert.Equal(Ok, Sentinel(scene[1]).Run(Failover));
        scene.AwaitSuccessor();
        scene.Net.Run(100);
        Assert.Same(scene[2], scene.Primary);
        Assert.Equal(One, scene.Ask(scene[2], "GET a"));
    }

    [Fact]
    public void A_request_goes_on_to_the_next_replica_and_reports_when_none_follows()
    {
        var scene = new ShardScene(change: static options => options.ClusterNodeTimeoutMs = 60_000);
        SetPriority(scene, 1, 1);
        scene[1].IsFrozen = true;
        Assert.Equal(Ok, Sentinel(scene[0]).Run(Failover));
        scene.AwaitSuccessor();
        scene.Net.Run(1000);
        Assert.Same(scene[2], scene.Primary);

        scene[0].IsFrozen = true;
        NetClient listener = Sentinel(scene[2]);
        listener.Run("PSUBSCRIBE -failover-abort-*");
        Assert.Equal(Ok, Sentinel(scene[2]).Run(Failover));
        scene.Until(() => listener.Read().Length > 0);
    }

    // The primary has restarted without its data, which both replicas have.
    private static ShardScene HeldBack(bool hasLog)
    {
        var scene = new ShardScene(change: options => (options.ReplicaPriority, options.AppendOnly) = (0, hasLog && options.Port != 7001));
        Assert.Equal(Ok, scene.Ask(scene[0], "SET a 1"));
        scene.Net.Run(100);
        scene[0].Kill();
        scene[0].Boot();
        scene.Net.Run(5000);
        return scene;
    }

    // A durable shard first has to go on without the replica that is away.
    private static void Write(ShardScene scene)
    {
        NetClient client = scene[0].Connect();
        string reply = client.Run("SET a 1");
        scene.Until(() => (reply += client.Read()) == Ok);
    }

    private static void SetPriority(ShardScene scene, int index, int priority)
    {
        Assert.Equal(Ok, scene.Ask(scene[index], $"CONFIG SET replica-priority {priority}"));
        scene.Net.Run(1000);
    }
}
