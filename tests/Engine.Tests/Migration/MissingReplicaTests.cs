using System;
using Hexad.Cluster;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.Migration;

/// <summary>A replica of the target is dead or cut off. If it were elected later, it would own slots without their keys.</summary>
public sealed class MissingReplicaTests
{
    // In slot 3300.
    private const string Key = "b";
    private const string Value = "$1\r\nv\r\n";
    private const string Import = "CLUSTER MIGRATION IMPORT 0 5000";

    private readonly NodeNet _net = NetScene.Three();
    private readonly NetHost _source;
    private readonly NetHost _target;
    private readonly NetHost _replica;
    private readonly string _replicaId;

    public MissingReplicaTests()
    {
        (_source, _target) = (_net.Hosts[0], _net.Hosts[1]);
        _replica = AddReplica(7004);
        _replicaId = NetScene.Id(_replica);
        _net.Run(3_000);
        Assert.Equal("+OK\r\n", Run(_source, $"SET {Key} v"));
    }

    private string Offer => $"CLUSTER MIGRATESLOTS SLOTSRANGE 0 5000 NODE {NetScene.Id(_target)}";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Both_commands_refuse_and_name_the_replica_and_the_ways_out(bool isKilled)
    {
        if (isKilled) _replica.Kill();
        else Freeze(_replica);
        _net.Run(70_000);
        AssertRefusal(Run(_target, Import));
        AssertRefusal(Run(_source, Offer));
        Assert.Equal("*0\r\n", Run(_source, "CLUSTER GETSLOTMIGRATIONS"));
    }

    [Fact]
    public void One_that_is_cut_off_for_the_replication_timeout_is_refused_before_it_is_suspected()
    {
        foreach (NetHost host in _net.Hosts) Run(host, "CONFIG SET cluster-node-timeout 60000 repl-timeout 3");
        Freeze(_replica);
        Assert.True(_net.RunUntil(() => _target.Node.Replication.Primary.Table.All.Count == 0, 10_000) >= 0);
        AssertRefusal(Run(_target, Import));
        AssertRefusal(Run(_source, Offer));
        Run(_target, Import + " FORCE");
        Assert.Contains("completed", AwaitEnd());
    }

    [Fact]
    public void A_second_replica_that_follows_does_not_stand_in_for_it()
    {
        AddReplica(7005);
        Freeze(_replica);
        Run(_target, Import);
        AssertRefusal(AwaitEnd());
    }

    [Fact]
    public void A_replica_that_is_alive_and_does_not_follow_is_named_after_the_replication_timeout()
    {
        AddReplica(7005);
        Run(_replica, "CONFIG SET masteruser nobody masterauth wrong");
        Run(_target, "CLIENT KILL TYPE replica");
        Run(_target, "CONFIG SET repl-timeout 20");
        Run(_target, Import);
        AssertRefusal(AwaitEnd());
    }

    [Fact]
    public void A_target_that_has_not_heard_of_it_since_its_start_refuses_too()
    {
        _replica.Kill();
        _target.Kill();
        _target.Boot();
        _net.Run(100);
        AssertRefusal(Run(_target, Import));
    }

    /// <summary>At a long node timeout, the source loses patience before the replica is suspected.</summary>
    [Theory, Trait("length", "long")]
    [InlineData(2_000)]
    [InlineData(40_000)]
    public void Whenever_it_goes_missing_the_slots_stay_or_it_has_their_keys(int nodeTimeoutMs)
    {
        int refusals = 0;
        for (int ms = 0; ; ms++)
        {
            var scene = new MissingReplicaTests();
            foreach (NetHost host in scene._net.Hosts) scene.Run(host, $"CONFIG SET cluster-node-timeout {nodeTimeoutMs}");
            scene.Run(scene._target, Import);
            Assert.True(scene._net.RunUntil(() => scene._target.Node.SlotMigrations!.Tasks[0].StartedAt.Value != 0, 1_000) >= 0);
            scene._net.Run(ms);
            Freeze(scene._replica);
            string status = scene.AwaitEnd();
            if (status.Contains("completed", StringComparison.Ordinal))
            {
                Assert.Equal(1, scene._replica.Node.State.Databases.KeyCount);
                break;
            }

            scene.AssertRefusal(status);
            refusals++;
            // One that is refused in every millisecond says nothing new.
            ms += ms / 4;
        }

        Assert.InRange(refusals, 3, 30);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(0, false)]
    [InlineData(10_000, true)]
    [InlineData(10_000, false)]
    public void FORCE_moves_the_slots_without_it(int missingMs, bool isAtTarget)
    {
        Freeze(_replica);
        _net.Run(missingMs);
        Assert.DoesNotContain("-ERR", isAtTarget ? Run(_target, Import + " FORCE") : Run(_source, Offer + " force"));
        Assert.Contains("completed", AwaitEnd());
        Assert.Equal(Value, Run(_target, $"GET {Key}"));
    }

    [Fact]
    public void After_CLUSTER_FORGET_the_slots_move()
    {
        Freeze(_replica);
        _net.Run(10_000);
        foreach (NetHost host in _net.Hosts[..3]) Assert.Equal("+OK\r\n", Run(host, $"CLUSTER FORGET {_replicaId}"));
        Run(_target, Import);
        Assert.Contains("completed", AwaitEnd());
    }

    [Fact]
    public void One_that_never_takes_over_may_be_missing()
    {
        Run(_replica, "CONFIG SET cluster-replica-no-failover yes");
        _net.Run(3_000);
        Freeze(_replica);
        Run(_target, Import);
        Assert.Contains("completed", AwaitEnd());
    }

    /// <summary>It comes back as a replica. Only after a restart does it have to synchronize before it can be elected.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_replaced_primary_counts_unless_its_process_has_ended(bool isKilled)
    {
        string predecessor = NetScene.Id(_target);
        if (isKilled) _target.Kill();
        else Freeze(_target);
        ClusterMachine successor = NetScene.Machine(_replica);
        Assert.True(_net.RunUntil(() => successor is { Myself.IsPrimary: true, IsHealthy: true }, 30_000) >= 0);
        string reply = Run(_replica, Import);
        if (isKilled) Assert.StartsWith("$40\r\n", reply, StringComparison.Ordinal);
        else Assert.Matches($@"^-ERR a replica of the target is missing: {predecessor}.* \[replica-missing]\s*$", reply);
    }

    private NetHost AddReplica(int port)
    {
        NetHost replica = NetScene.AddReplica(_net, _target, port);
        Run(replica, "CONFIG SET cluster-allow-replica-migration no");
        return replica;
    }

    // Its connections stay open, and nothing comes from it.
    private static void Freeze(NetHost host) => host.IsFrozen = true;

    private string Run(NetHost host, string line) => NetScene.Await(_net, host.Connect(), line);

    private string AwaitEnd()
    {
        Assert.True(_net.RunUntil(() => _target.Node.SlotMigrations!.Tasks is [{ IsOver: true }], 70_000) >= 0);
        return Run(_target, "CLUSTER MIGRATION STATUS ALL");
    }

    private void AssertRefusal(string text)
    {
        foreach (string part in (string[])[$"{_replicaId} (127.0.0.1:7004)", "CLUSTER FORGET", "FORCE"])
            Assert.Contains(part, text, StringComparison.Ordinal);
        NetClient client = _source.Connect();
        Assert.True(_net.RunUntil(() => NetScene.Await(_net, client, $"GET {Key}") == Value, 10_000) >= 0);
    }
}
