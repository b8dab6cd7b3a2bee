using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Cluster.Tests;

/// <summary>A replica announces the config epoch of its primary, which may be greater than its own.</summary>
public sealed class FormerReplicaTests
{
    private readonly LoneMachine _lone = new();
    private readonly Peer _primary;

    public FormerReplicaTests()
    {
        _primary = _lone.Meet(7001);
        (_primary.CurrentEpoch, _primary.ConfigEpoch) = (5, 5);
        _primary.Own(0, 9);
        _primary.Ping();
    }

    [Fact]
    public void The_status_of_an_emptied_replica_counts_although_its_epoch_has_fallen()
    {
        Peer replica = _lone.Meet(7002);
        replica.CurrentEpoch = 5;
        replica.Follow(_primary);
        replica.Slots.Clear();
        (replica.Role, replica.Primary, replica.ConfigEpoch) = (NodeFlags.Primary, default, 2);
        replica.HexadFlags = HexadFlags.KnowsRecords;
        replica.Ping();
        Assert.True(replica.View.KnowsRecords);
    }

    [Fact]
    public void A_replica_that_leaves_its_shard_takes_an_epoch_above_the_one_that_it_has_announced()
    {
        Assert.Null(_lone.Machine.Operate(_lone.Time, op => op.Replicate($"{_primary.Id}")));
        Assert.Null(_lone.Machine.Operate(_lone.Time, static op => op.Detach()));
        Assert.True(_lone.Machine.Myself.ConfigEpoch > _primary.ConfigEpoch);
    }
}
