using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Xunit;
using static Hexad.Engine.Tests.Standby.Region;

namespace Hexad.Engine.Tests.Standby;

/// <summary>A standby knows of no move of keys to another group, and sees only its writes.</summary>
public sealed class ListenerInMoveTests
{
    [Fact]
    public void A_listener_hears_nothing_of_the_steps_of_a_move()
    {
        TwoRegions scene = new TwoRegions(1, 1).Follow();
        (Region source, Region standby) = (scene.Source, scene.Standby);
        int slot = ShardedCluster.SlotOf("q:1");
        string tag = Enumerable.Range(0, int.MaxValue).Select(static i => $"{{{{{i}}}").First(it => ShardedCluster.SlotOf(it) == slot);
        Assert.Equal(Ok, source.Run("MSET q:1 a other b"));
        scene.CatchUp();
        Assert.Equal(Ok, standby.Ask(standby[0], "CONFIG SET notify-keyspace-events Kg"));
        NetClient listener = standby[0].Connect();
        standby.Call(listener, "PSUBSCRIBE", "__keyspace@0__:*");

        Assert.Equal(Ok, source.Run($"SET {tag}moving:q:1 a"));
        string[] steps = [$"RENAMENX q:1 {tag}moved", $"UNLINK {tag}moved", $"RENAMENX {tag}moving:q:1 q:1", "DEL other"];
        Assert.All(steps, step => Assert.Equal(1, NumberOf(source.Run(step))));
        scene.AssertEqual();
        string heard = standby.Read(listener);
        Assert.Contains(":other", heard, StringComparison.Ordinal);
        Assert.DoesNotMatch("q:1|mov", heard);
    }
}
