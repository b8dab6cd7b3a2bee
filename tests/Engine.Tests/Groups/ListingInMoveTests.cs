using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.OneServer;

using Xunit;

using static Hexad.Engine.Tests.Groups.GroupScene;

namespace Hexad.Engine.Tests.Groups;

/// <summary>KEYS and SCAN while the tool moves keys to another key group.</summary>
public sealed class ListingInMoveTests
{
    [Fact]
    public void A_pattern_that_can_match_a_moving_key_is_refused()
    {
        ShardedCluster cluster = GroupScene.Start(change: static options => options.ClusterCallTimeoutMs = 200);
        NetClient[] movers = Close(cluster, $"{GroupScene.Rq}|");
        foreach (string call in (string[])["KEYS *", "KEYS rq:j*", "KEYS x{rq:*", "SCAN 0", "SCAN 0 MATCH r*", "MULTI; KEYS rq:j*; EXEC",
            "EVAL return(redis.call('KEYS','rq:j*')) 0"])
            Assert.Contains("TRYAGAIN", cluster.Talk(call), StringComparison.Ordinal);
        Assert.Equal("*0 *0 *2 $1 0 *0", cluster.Talk("KEYS {a}*; KEYS a; SCAN 0 MATCH {a}*"));
        Assert.Equal("*2 $1 0 *0", cluster.Talk(cluster[0].Connect(), "SCAN 0"));
        Open(cluster, movers);
        Assert.Equal("*0", cluster.Talk("KEYS *"));
    }

    // The group has the slot of b, in the first shard. The cursor is at the end of that shard, or within the second.
    [Theory]
    [InlineData("MSET f 1", false)]
    [InlineData("MSET f 1", true)]
    [InlineData("MSET c 1 g 1 k 1", false)]
    [InlineData("MSET c 1 g 1 k 1", true)]
    public void A_scan_returns_a_key_that_has_moved_behind_its_cursor(string fill, bool restarts)
    {
        ShardedCluster cluster = PortScene.Start();
        string key = Enumerable.Range(0, 99).Select(static i => $"b{i}").First(static it => ShardedCluster.SlotOf(it) > 12_000);
        cluster.Talk($"{fill}; SET {key} 1");
        List<string> seen = [];
        string cursor = Scan("0");
        Assert.True(cursor != "0" && !seen.Contains(key));
        NetClient[] movers = Close(cluster, "|b=b");
        Assert.Equal(":1", cluster.Talk(movers[2], $"DEL {key}"));
        cluster.Change("SET b=b");
        Assert.Equal("+OK", cluster.Talk(movers[0], $"SET {key} 1"));
        Open(cluster, movers);
        if (restarts)
        {
            cluster.Ask(cluster[1], "SAVE");
            cluster[1].Kill();
            cluster[1].Boot();
            cluster.Net.Run(3000);
        }

        for (int i = 0; i < 20 && cursor != "0"; i++) cursor = Scan(cursor);
        Assert.Equal("0", cursor);
        Assert.Contains(key, seen);

        string Scan(string from)
        {
            string[] reply = cluster.Talk($"SCAN {from} COUNT 1").Split(' ');
            seen.AddRange(reply);
            return reply[2];
        }
    }
}
