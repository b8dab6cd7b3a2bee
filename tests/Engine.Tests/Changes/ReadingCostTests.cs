using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.OneServer;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.Changes;

/// <summary>A member reads its files a few times for a reader, and not once for each page.</summary>
public sealed class ReadingCostTests
{
    [Theory]
    [InlineData("{b}")]
    [InlineData("")]
    public void A_large_stamp_in_one_slot_or_in_many_is_read_a_few_times(string tag)
    {
        var scene = new LoggingCluster();
        string[] keys = [.. Enumerable.Range(0, 20_000).Select(i => $"{tag}{i}").Where(static it => ShardedCluster.SlotOf(it) < 5000)];
        keys = keys[..4000];
        NetClient client = scene[0].Connect();
        scene[0].Step(() => Array.ForEach(keys, key => client.Deliver(Encoding.ASCII.GetBytes($"INCR {key}\r\n"))));
        scene.Cluster.Read(client, keys.Length);
        scene.Net.Run(20);
        scene.Ask(0, "DEL " + keys[0]);

        List<Change> changes = ReadAtMost(scene, node: 0, times: 6, count: 100);
        Assert.Equal([.. keys.OrderBy(ShardedCluster.SlotOf), keys[0]], changes.Select(static change => change.Call[1]));
        Assert.Equal(changes.Select(static change => change.Id), scene.Read(count: 10_000).Select(static change => change.Id));
    }

    [Theory]
    [InlineData(1L << 30)]
    [InlineData(8L << 20)]
    public void The_writes_before_the_late_part_of_a_transaction_are_read_a_few_times(long maxBytes)
    {
        var scene = new LoggingCluster();
        scene.SwitchOn(maxBytes: maxBytes);
        scene.Cluster.Port().Post("MSET b 1 c 1");
        for (int ms = 0; ms < 1000 && !scene[1].Node.CrossShard!.Intents.Any(); ms++) scene.Net.Run(1);
        scene[0].Hanging = FileVerb.Append;
        for (int i = 0; i < 100; i++) Assert.Equal(ShardedCluster.Ok, scene.Ask(1, $"SET {{c}}{i} {new string('v', 30_000)}"));
        Assert.Single(scene[1].Node.CrossShard!.Intents);
        scene[0].EndHanging();
        scene.Net.Run(3000);

        List<Change> changes = ReadAtMost(scene, node: 1, times: 8, count: 3);
        Assert.Equal(Enumerable.Range(0, 100).Select(static i => $"{{c}}{i}"),
            changes.Where(static change => change.Call[0] == "set").Select(static change => change.Call[1]));
        Assert.Equal(2, changes.Count(static change => change.Call[0] == "mset"));
        Assert.Equal(changes.Select(static change => change.Id), scene.Read(count: 20).Select(static change => change.Id));
    }

    private static List<Change> ReadAtMost(LoggingCluster scene, int node, int times, int count)
    {
        List<FileWork> works = [];
        scene[node].OnFileWork = works.Add;
        List<Change> changes = scene.Read(count: count);
        long bytes = scene[node].Disk.Where(static file => file.Key.EndsWith(".incr.aof", StringComparison.Ordinal))
            .Sum(static file => file.Value.Length);
        Assert.InRange(works.Sum(static work => (long)work.Result.Length), bytes / 2, times * bytes);
        return changes;
    }
}
