using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Xunit;
using static Hexad.Engine.Tests.Standby.Region;

namespace Hexad.Engine.Tests.Standby;

/// <summary>A standby follows a source that is full or busy.</summary>
[Trait("length", "long")]
public sealed class CapacityTests
{
    [Theory]
    [InlineData(0, "allkeys-lru")]
    [InlineData(2, "allkeys-lru")]
    [InlineData(1, "noeviction")]
    public void A_standby_of_equal_size_follows_a_source_beyond_its_limit_and_back(int shards, string policy)
    {
        TwoRegions scene = new TwoRegions(shards, shards, change: static options => options.BacklogSizeBytes = 16 << 10).Follow();
        long limit = scene.Source[0].Node.Serving.Eviction.UsedBytes + 300_000;
        foreach (NetHost host in scene.Net.Hosts)
            Assert.Equal(Ok, scene.Source.Ask(host, $"CONFIG SET maxmemory {limit} maxmemory-policy {policy}"));
        // The standby has a client of its own, so it has a little less room for keys.
        scene.Standby.Call(scene.Standby[0].Connect(), "SUBSCRIBE", new string('x', 30_000));
        for (int round = 0; round < 2; round++, scene.Switch())
        {
            scene.Source.Call("EVAL", "for i = 1, 300 do redis.call('setrange', KEYS[1] .. i, 10000, 'x') end", "1", "{b}");
            scene.Net.Run(500);
            scene.Source.Run("DEL {b}300");
            scene.CatchUp();
            Assert.Equal(scene.Source.Run("DBSIZE"), scene.Standby.Run("DBSIZE"));
            scene.Source.Run("FLUSHALL");
            scene.Net.Run(100);
            scene.Write(1);
            scene.AssertEqual();
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_standby_that_is_too_small_goes_on_when_its_source_shrinks_or_it_gets_a_shard(bool getsShard)
    {
        TwoRegions scene = new TwoRegions(1, 2).Follow();
        (Region source, Region standby) = (scene.Source, scene.Standby);
        standby.Ask(standby[1], $"CONFIG SET maxmemory {standby[1].Node.Serving.Eviction.UsedBytes + 500_000}");
        source.Run("SETRANGE a 3000000 x");
        for (int i = 0; i < 20; i++, scene.Net.Run(50)) source.Run("INCR b");
        standby.AwaitStatus("cause", "out-of-memory");
        if (getsShard)
        {
            NetHost added = standby.AddShard();
            standby.Move(3300, 3300, added);
            standby.Move(15495, 15495, added);
        }
        else source.Run("DEL a");
        scene.AssertEqual();
    }

    [Fact]
    public void A_primary_serves_the_bus_amid_the_writes_of_a_long_script_and_keeps_its_role()
    {
        TwoRegions scene = new TwoRegions(1, 1).Follow();
        NetHost primary = scene.Standby[0];
        Assert.Equal(Ok, scene.Standby.Ask(primary, "CONFIG SET cluster-durable-script-timeout 1000"));
        int interruptions = 0;
        primary.Node.Serving.LongScripts.Interrupting += () => interruptions++;
        (primary.InterruptsAtEachChance, primary.PumpMs) = (true, 100);
        scene.Source.Call("EVAL", "for i = 1, 60 do redis.call('incr', KEYS[1]) end", "1", "a");
        scene.AssertEqual();
        Assert.Equal((60, primary), (interruptions, scene.Standby.Primaries.Single()));
    }
}
