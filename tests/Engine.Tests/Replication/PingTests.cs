using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.Replication;

/// <summary>The pings in the replication stream.</summary>
public sealed class PingTests
{
    private readonly Family _family = new();

    [Fact]
    public void A_replica_hears_pings_so_that_a_quiet_primary_is_not_taken_for_dead()
    {
        NetHost primary = _family.Add(6379, options => options.ReplPingPeriodSeconds = 1);
        NetHost replica = _family.Add(6380, options => options.ReplTimeoutSeconds = 5);
        _family.Follow(replica, primary);
        _family.Net.Run(30_000);
        Assert.Equal((1, 0), (primary.Node.State.Statistics.FullSyncs, primary.Node.State.Statistics.PartialSyncs));
        Assert.True(replica.Node.Replication.Replica.IsLinkUp);
    }

    [Fact]
    public void The_first_replica_hears_no_ping_before_the_period_is_over()
    {
        NetHost primary = _family.Add(6379);
        NetHost replica = _family.Add(6380);
        _family.Net.Run(30_000);
        _family.Follow(replica, primary);
        long offset = primary.Node.Replication.Offset.Value;
        _family.Net.Run(5000);
        Assert.Equal(offset, primary.Node.Replication.Offset.Value);
        _family.Net.Run(10_000);
        Assert.True(primary.Node.Replication.Offset.Value > offset);
    }

    [Fact]
    public void Another_ping_period_holds_at_once()
    {
        NetHost primary = _family.Add(6379, options => options.ReplPingPeriodSeconds = 1000);
        NetHost replica = _family.Add(6380);
        _family.Follow(replica, primary);
        long offset = primary.Node.Replication.Offset.Value;
        _family.Run(primary, "CONFIG SET repl-ping-replica-period 1");
        _family.Net.Run(2500);
        Assert.True(replica.Node.Replication.Offset.Value > offset);
        _family.Run(primary, "CONFIG SET repl-ping-replica-period 1000");
        _family.Net.Run(100);
        offset = primary.Node.Replication.Offset.Value;
        _family.Net.Run(5000);
        Assert.Equal(offset, primary.Node.Replication.Offset.Value);
    }
}
