using System;
using System.Text;
using Hexad.Engine.Tests.Replication;
using Hexad.Options;
using Hexad.Web;
using Xunit;

namespace Hexad.Engine.Tests.Cluster;

/// <summary>Nodes are restarted one after the other, each when the one before is ready.</summary>
public sealed class RollingUpdateTests
{
    private const int Keys = 31;

    private readonly NodeNet _net = NetScene.Three(Monitored);
    private readonly NetHost _primary;
    private readonly NetHost _replica;

    public RollingUpdateTests()
    {
        _primary = _net.Hosts[0];
        _replica = NetScene.AddReplica(_net, _primary, 7004, Monitored);
        Run(_primary, "SET {b}0 v");
        _net.Run(1_000);
    }

    [Fact]
    public void A_restarted_replica_is_ready_when_it_has_all_keys()
    {
        RestartReplica(msPerKey: 200);
        Assert.Equal("503 synchronizing", Readiness(_replica));
        AwaitReady(_replica);
        Assert.Equal(Keys, _replica.Node.State.Databases.KeyCount);
    }

    [Fact]
    public void A_node_is_a_member_while_it_is_ready_and_in_a_cluster()
    {
        RestartReplica(msPerKey: 200);
        Assert.Equal("503 synchronizing", Readiness(_replica, "member"));
        AwaitReady(_replica);
        Assert.Equal("200 member", Readiness(_replica, "member"));
        Run(_replica, "CLUSTER RESET");
        Assert.Equal("200 ready", Readiness(_replica));
        Assert.Equal("503 not in a cluster", Readiness(_replica, "member"));
    }

    [Fact]
    public void A_replica_that_has_synchronized_stays_ready_when_its_link_breaks()
    {
        Run(_replica, "CONFIG SET masteruser nobody masterauth wrong");
        Run(_primary, "CLIENT KILL TYPE replica");
        Run(_primary, "SET {b}1 v");
        _net.Run(5_000);
        Assert.Equal("200 ready", Readiness(_replica));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_replica_is_ready_while_its_primary_is_gone(bool isKilled)
    {
        RestartReplica(msPerKey: 1_000);
        if (isKilled) _primary.Kill();
        else _primary.IsFrozen = true;
        AwaitReady(_replica);
        Assert.False(_replica.Node.Replication.Replica.HasSynchronised);
    }

    [Fact]
    public void A_restarted_primary_is_not_ready_before_it_knows_who_has_the_newest_data()
    {
        _replica.IsFrozen = true;
        _primary.Kill();
        _primary.Boot();
        _net.Run(500);
        Assert.Equal("503 synchronizing", Readiness(_primary));
        AwaitReady(_primary);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2_000, true)]
    [InlineData(1, false)]
    public void A_primary_that_stops_waits_for_a_replica_that_loads_or_synchronizes(int readMs, bool handsOver)
    {
        _replica.ReadMs = readMs;
        Run(_primary, $"CONFIG SET shutdown-timeout 30 auto-failover-on-shutdown {(handsOver ? "yes" : "no")}");
        RestartReplica(msPerKey: 200);
        _primary.Connect().Run("SHUTDOWN NOSAVE");
        Assert.Equal("+OK\r\n", Run(_primary, "SET {b}0 later"));
        Assert.InRange(_net.RunUntil(() => !_primary.IsUp, 40_000), 1_000, 25_000);
        if (handsOver) Assert.True(NetScene.Machine(_replica).Myself.IsPrimary);
        Assert.True(_net.RunUntil(() => NetScene.Machine(_replica) is { Myself.IsPrimary: true, IsHealthy: true }, 10_000) >= 0);
        Assert.Equal(Keys, _replica.Node.State.Databases.KeyCount);
        Assert.Equal("$5\r\nlater\r\n", Run(_replica, "GET {b}0"));
    }

    [Theory]
    [InlineData("SHUTDOWN NOSAVE", 9_900, 10_500)]
    [InlineData("SHUTDOWN NOSAVE NOW", 0, 100)]
    public void It_waits_no_longer_than_it_may(string command, int minMs, int maxMs)
    {
        RestartReplica(msPerKey: 1_000);
        _primary.Connect().Run(command);
        Assert.InRange(_net.RunUntil(() => !_primary.IsUp, 40_000), minMs, maxMs);
    }

    [Fact]
    public void It_does_not_wait_for_a_replica_that_is_dead()
    {
        _replica.Kill();
        _net.Run(100);
        _primary.Connect().Run("SHUTDOWN NOSAVE");
        Assert.InRange(_net.RunUntil(() => !_primary.IsUp, 40_000), 0, 100);
    }

    [Fact]
    public void The_wait_can_be_aborted()
    {
        RestartReplica(msPerKey: 200);
        _primary.Connect().Run("SHUTDOWN NOSAVE");
        Assert.Equal("+OK\r\n", Run(_primary, "SHUTDOWN ABORT"));
        _net.Run(20_000);
        Assert.True(_primary.IsUp && NetScene.Machine(_primary).Myself.IsPrimary);
    }

    [Fact]
    public void Without_a_cluster_a_replica_is_ready_and_waited_for_in_the_same_way()
    {
        var family = new Family();
        NetHost primary = family.Add(25021);
        for (int i = 0; i < Keys; i++) family.Run(primary, $"SET key:{i} v");
        family.Run(primary, "CONFIG SET rdb-key-save-delay 200000");
        NetHost replica = family.Add(25022, Following(primary.Port)), orphan = family.Add(25023, Following(25024));
        family.Net.Run(500);
        Assert.StartsWith("503 ", Readiness(replica), StringComparison.Ordinal);
        Assert.Equal("200 ready", Readiness(orphan));
        primary.Connect().Run("SHUTDOWN NOSAVE");
        Assert.True(family.Net.RunUntil(() => !primary.IsUp, 20_000) >= 0);
        Assert.Equal(Keys, replica.Node.State.Databases.KeyCount);
        Assert.Equal("200 ready", Readiness(replica));

        static Action<NodeOptions> Following(int port) => options =>
        {
            Monitored(options);
            options.ReplicaOf = ReplicaSource.To("127.0.0.1", port);
        };
    }

    private static void Monitored(NodeOptions options) => options.MetricsPort = 9121;

    private static string Readiness(NetHost host, string probe = "ready")
    {
        NetClient client = host.ConnectToWeb();
        client.Send(Encoding.ASCII.GetBytes($"GET /health/{probe} HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"));
        string response = client.Read();
        return $"{response.Split(' ')[1]} {response.Split("\r\n\r\n")[1].TrimEnd()}";
    }

    // It starts with one key, and needs a slow snapshot for the others.
    private void RestartReplica(int msPerKey)
    {
        _replica.Connect().Run("SHUTDOWN SAVE");
        Assert.True(_net.RunUntil(() => !_replica.IsUp, 5_000) >= 0);
        for (int i = 1; i < Keys; i++) Run(_primary, $"SET {{b}}{i} v");
        _primary.Node.Replication.ChangeHistory();
        Run(_primary, $"CONFIG SET rdb-key-save-delay {msPerKey * 1000}");
        _replica.Boot();
        Assert.True(_net.RunUntil(() => _replica.Node.Cluster!.IsStarted, 10_000) >= 0);
        _net.Run(500);
    }

    private void AwaitReady(NetHost host) => Assert.True(_net.RunUntil(() => Readiness(host) == "200 ready", 20_000) >= 0);

    private string Run(NetHost host, string line) => NetScene.Await(_net, host.Connect(), line);
}
