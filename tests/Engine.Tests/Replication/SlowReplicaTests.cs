using System;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.Replication;

/// <summary>Replicas that need a long time to load a snapshot while their primary is written to.</summary>
public sealed class SlowReplicaTests
{
    private const int Keys = 200;
    private const int KeyLoadDelayUs = 20_000;
    private readonly Family _family = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_replica_that_loads_slowly_does_not_have_to_start_again(bool diskless)
    {
        NetHost primary = Primary(diskless), replica = Slow();
        _family.Run(replica, "REPLICAOF 127.0.0.1 6379");
        for (int i = 0; i < 100; i++)
        {
            _family.Run(primary, $"SET during:{i} {new string('x', 10_000)}");
            _family.Net.Run(30);
        }

        Assert.True(replica.Node.Storage.Persistence.IsLoading);
        _family.AwaitUp(replica);
        _family.AwaitSame(replica, primary);
        Assert.Equal(1, primary.Node.State.Statistics.FullSyncs);
    }

    [Fact]
    public void A_replica_acknowledges_only_what_it_has_applied()
    {
        NetHost primary = Primary(), replica = Slow();
        AwaitLoading(replica);
        for (int i = 0; i < 100; i++) _family.Run(primary, $"SET during:{i} {new string('x', 10_000)}");
        Assert.Equal(":0\r\n", _family.Run(primary, "WAIT 1 500"));
        Assert.NotEqual(-1, _family.Net.RunUntil(() => replica.Node.Replication.Replica.IsLinkUp, 20_000));
        Assert.True(replica.Node.Replication.Offset < primary.Node.Replication.Offset);
        Assert.Equal(":1\r\n", _family.Run(primary, "WAIT 1 500"));
        _family.AwaitSame(replica, primary);
    }

    [Fact]
    public void A_replica_whose_link_breaks_while_it_loads_continues_where_the_stream_broke_off()
    {
        NetHost primary = Primary(), replica = Slow();
        AwaitLoading(replica);
        for (int i = 0; i < 100; i++) _family.Run(primary, $"SET before:{i} {new string('x', 10_000)}");
        _family.Net.Run(10);
        _family.Run(primary, "CLIENT KILL TYPE replica");
        _family.Run(primary, "SET after 1");
        Assert.True(replica.Node.Storage.Persistence.IsLoading);
        _family.AwaitUp(replica);
        _family.AwaitSame(replica, primary);
        Assert.Equal((1, 1), (primary.Node.State.Statistics.FullSyncs, primary.Node.State.Statistics.PartialSyncs));
    }

    [Fact]
    public void A_replica_that_takes_over_has_applied_all_that_it_received()
    {
        NetHost primary = Primary(), replica = Slow();
        AwaitLoading(replica);
        for (int i = 0; i < 100; i++) _family.Run(primary, $"SET during:{i} {new string('x', 10_000)}");
        string data = Family.Data(primary);
        _family.Net.Run(10);
        primary.Kill();
        Assert.NotEqual(-1, _family.Net.RunUntil(() => !replica.Node.Storage.Persistence.IsLoading, 20_000));
        Assert.NotEqual(data, Family.Data(replica));
        Assert.Equal("+OK\r\n", _family.Run(replica, "REPLICAOF NO ONE"));
        Assert.Equal(data, Family.Data(replica));
    }

    [Fact]
    public void A_replica_keeps_on_disk_what_its_memory_does_not_hold()
    {
        NetHost primary = Primary();
        NetHost replica = _family.Add(6380, static options =>
        {
            options.KeyLoadDelayUs = KeyLoadDelayUs;
            Limit(options);
        });
        AwaitLoading(replica);
        for (int i = 0; i < 300; i++)
        {
            _family.Run(primary, $"SET during:{i} {new string('x', 10_000)}");
            _family.Net.Run(10);
        }

        Assert.True(replica.Node.Storage.Persistence.IsLoading);
        Assert.Contains(replica.Disk.Keys, static path => path.Contains("temp-stream", StringComparison.Ordinal));
        _family.AwaitUp(replica);
        _family.AwaitSame(replica, primary);
        Assert.Equal(1, primary.Node.State.Statistics.FullSyncs);
        _family.Net.Run(100);
        Assert.DoesNotContain(replica.Disk.Keys, static path => path.Contains("temp-stream", StringComparison.Ordinal));
    }

    [Fact]
    public void Loading_is_delayed_only_by_the_number_of_keys()
    {
        NetHost primary = _family.Add(6379, static options => options.RdbCompression = false);
        for (int i = 0; i < 100; i++) _family.Run(primary, $"SET key:{i} {new string('x', 100_000)}");
        NetHost replica = _family.Add(6380, static options => options.KeyLoadDelayUs = 1000);
        _family.Run(replica, "REPLICAOF 127.0.0.1 6379");
        Assert.NotEqual(-1, _family.Net.RunUntil(() => replica.Node.Replication.Replica.IsLinkUp, 1500));
    }

    private NetHost Primary(bool diskless = true)
    {
        NetHost primary = _family.Add(6379, options =>
        {
            options.BacklogSizeBytes = 16_384;
            options.DisklessSync = diskless;
            Limit(options);
        });
        for (int i = 0; i < Keys; i++) _family.Run(primary, $"SET key:{i} {i}");
        return primary;
    }

    private static void Limit(NodeOptions options)
    {
        string[] limit = ["replica", "100000", "0", "0"];
        OutputBufferLimits before = options.ClientOutputBufferLimits;
        Assert.Null(OutputBufferLimits.TryParse(limit, before, OptionSource.Client, out OutputBufferLimits limits));
        options.ClientOutputBufferLimits = limits;
    }

    private NetHost Slow() => _family.Add(6380, options => options.KeyLoadDelayUs = KeyLoadDelayUs);

    private void AwaitLoading(NetHost replica)
    {
        _family.Run(replica, "REPLICAOF 127.0.0.1 6379");
        Assert.NotEqual(-1, _family.Net.RunUntil(() => replica.Node.Storage.Persistence.IsLoading, 20_000));
        _family.Net.Run(10);
    }
}
