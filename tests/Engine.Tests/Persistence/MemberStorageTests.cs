using System.Linq;
using Hexad.Durability;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.SingleShard;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>When a member of a durable shard counts as one that cannot store, and for how long. The timeout is two seconds.</summary>
public sealed class MemberStorageTests
{
    private readonly ShardScene _scene = new(isDurable: true, static options => options.AppendOnly = true);

    [Fact]
    public void A_primary_whose_sync_of_each_second_hangs_serves_for_ten_timeouts_and_then_hands_over()
    {
        _scene[0].Hanging = FileVerb.Sync;
        for (int second = 0; second < 18; second++)
        {
            Assert.Equal("+OK\r\n", _scene.Ask(_scene[0], "SET a 1"));
            _scene.Net.Run(1000);
        }

        _scene.Net.Run(4000);
        Assert.Equal("the sync of the append-only file has stalled", StatusOf(_scene[0]).StorageError);
        Assert.NotSame(_scene[0], _scene.Primary);
        Assert.Equal(":2\r\n", _scene.Ask(_scene.Primary, "INCR a"));
    }

    [Fact]
    public void Replicas_whose_trouble_has_returned_take_over_only_after_a_longer_probation()
    {
        StallReplicasOnce();
        _scene.Net.Run(4200);
        Assert.Equal(StorageState.Ok, StatusOf(_scene[1]).Storage);
        StallReplicasOnce();
        _scene[0].Hanging = FileVerb.Append;
        _scene[0].Connect().Run("SET a 1");
        _scene.Net.Run(7000);
        Assert.Equal([StorageState.Stalled, StorageState.Recovering], [StatusOf(_scene[0]).Storage, StatusOf(_scene[1]).Storage]);
        Assert.Equal(MemberState.Primary, StatusOf(_scene[0]).State);
        _scene.Net.Run(2500);
        Assert.NotSame(_scene[0], _scene.Primary);
    }

    private static ShardStatus StatusOf(NetHost host) => ((ShardMachine)host.Node.Cluster!.Shards!).Status;

    private void StallReplicasOnce()
    {
        NetHost[] replicas = [_scene[1], _scene[2]];
        foreach (NetHost replica in replicas) replica.Node.Storage.Aof.Writer.FlushDelayMs = 3000;
        Assert.Equal("+OK\r\n", _scene.Ask(_scene[0], "SET a 1"));
        _scene.Until(() => replicas.All(static replica => StatusOf(replica).Storage == StorageState.Stalled));
        foreach (NetHost replica in replicas) replica.Node.Storage.Aof.Writer.FlushDelayMs = 0;
        _scene.Until(() => replicas.All(static replica => StatusOf(replica).Storage == StorageState.Recovering));
    }
}
