using System;
using Hexad.Durability;
using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Cluster.Tests;

/// <summary>The messages about records of durable shards, and what their rules learn about other nodes.</summary>
public sealed class RecordBusTests
{
    private readonly TestNetwork _network = Scene.Cluster(settings: static options => options.ClusterNodeTimeoutMs = 30_000);

    private TestNode One => _network.Nodes[0];
    private TestNode Other => _network.Nodes[4];

    [Fact]
    public void A_message_arrives_while_other_packets_wait_for_the_disk()
    {
        One.DiskDelayMs = 500;
        One.Machine.Operate(_network.Time, static op => op.SaveConfig());
        One.Routing.Send(Other.Id, "hello"u8);
        _network.Run(TestNetwork.DelayMs);
        Assert.Equal([(One.Id, "hello")], Other.Shards.Messages);
    }

    [Fact]
    public void The_first_message_of_a_holder_of_records_waits_for_its_nodes_conf()
    {
        string before = One.Machine.DescribeConfig();
        One.Routing.HoldsRecords = true;
        One.Routing.Send(Other.Id, "stored"u8);
        Assert.True(_network.RunUntil(() => Other.Shards.Messages.Count > 0, 100) > One.DiskDelayMs);
        Assert.StartsWith("durable-shards ", One.Disk, StringComparison.Ordinal);
        One.Crash();
        One.Boot();
        Assert.True(One.Routing.HoldsRecords);
        One.Routing.HoldsRecords = false;
        Assert.Equal(before[..40], One.Machine.DescribeConfig()[..40]);
    }

    [Theory]
    [InlineData(true, false, true)]
    [InlineData(false, false, false)]
    [InlineData(true, true, false)]
    public void A_stranger_that_pings_is_met_if_the_record_names_it(bool isNamed, bool isForgotten, bool isMet)
    {
        var network = new TestNetwork();
        TestNode member = network.Add(), stranger = network.Add();
        Assert.Null(member.Do(op => op.Meet(TestNode.Address, stranger.Port)));
        network.Run(500);
        Assert.Null(member.Do(op => isForgotten ? op.Forget($"{stranger.Id}") : op.Reset(hard: false)));
        member.Shards.Record = new ShardRecord(default, default, ShardMode.On, [], [isNamed ? stranger.Id : member.Id],
            member.Routing.OwnSlots(), []);
        network.Run(10_000);
        Assert.Equal(isMet, member.Routing.Find(stranger.Id) is not null);
    }

    [Fact]
    public void A_node_that_does_not_announce_the_capability_gets_nothing()
    {
        Other.Routing.Shards = null;
        _network.Run(20_000);
        int sent = 0;
        _network.Passing = (_, _, packet) => sent += PacketTypes.Of(packet) == PacketType.Module ? 1 : 0;
        One.Routing.Send(Other.Id, "hello"u8);
        Assert.Equal(0, sent);
        Assert.False(One.Routing.Find(Other.Id)!.Value.KnowsRecords);
    }

    [Fact]
    public void A_message_from_or_for_another_node_than_those_of_its_link_is_dropped()
    {
        Assert.True(_network.RunUntil(() => Scene.View(Other, One).InboundLink is not null, 20_000) >= 0);
        long link = Scene.View(Other, One).InboundLink!.Id;
        TestNode third = _network.Nodes[2];
        Other.Machine.Receive(_network.Time, link, PacketWriter.Record(One.Id, third.Id, "a"u8));
        Other.Machine.Receive(_network.Time, link, PacketWriter.Record(third.Id, Other.Id, "b"u8));
        Other.Machine.Receive(_network.Time, link, PacketWriter.Record(One.Id, Other.Id, "c"u8));
        Assert.Equal([(One.Id, "c")], Other.Shards.Messages);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_killed_replica_is_gone_at_the_first_refusal_unless_fast_suspicion_is_off(bool isOn)
    {
        One.Configure(options => options.ClusterFastSuspicion = isOn);
        int changes = One.Shards.PeerChanges;
        Other.Crash();
        _network.Run(5 * TestNetwork.DelayMs);
        Assert.Equal(isOn, One.Routing.Find(Other.Id)!.Value.IsGone);
        Assert.True(One.Shards.PeerChanges > changes);
        Other.Boot();
        _network.Run(200);
        Assert.True(One.Routing.Find(Other.Id) is { IsGone: false, IsReachable: true });
    }

    [Fact]
    public void A_silent_link_between_voters_is_replaced_within_seconds_whatever_the_node_timeout()
    {
        One.Routing.Send(Other.Id, "hello"u8);
        ClusterLink first = Scene.View(One, Other).Link!;
        _network.Run(5_000);
        _network.Cut(One, Other);
        _network.Run(3_500);
        Assert.NotSame(first, Scene.View(One, Other).Link);
        _network.Heal();
        _network.Run(2_500);
        One.Routing.Send(Other.Id, "again"u8);
        _network.Run(TestNetwork.DelayMs);
        Assert.Equal((One.Id, "again"), Other.Shards.Messages[^1]);
        Assert.False(Scene.View(One, Other).IsSuspected);
    }

    [Fact]
    public void A_machine_is_the_address_until_a_node_names_it_and_the_name_survives_a_restart()
    {
        Assert.Equal(TestNode.Address, One.Routing.Find(Other.Id)!.Value.Machine);
        Other.Configure(static options => options.ClusterMachine = "rack-7");
        _network.Run(20_000);
        One.Crash();
        One.Boot();
        Assert.Equal("rack-7", One.Routing.Find(Other.Id)!.Value.Machine);
    }
}
