using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Engine.Tests.Changes;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication.Agreement;
using Hexad.Options;
using Hexad.RandomCalls;
using Xunit;

namespace Hexad.Engine.Tests.Standby;

/// <summary>
/// A standby has the keys, functions and indexes of its source after random commands. <c>HEXAD_STANDBY_SEED</c> and
/// <c>HEXAD_STANDBY_RUNS</c> choose the first seed and the number of runs.
/// </summary>
public sealed class RandomWriteTests
{
    private const int Steps = 400;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(Setting("SEED", 1), Setting("RUNS", 4))];

    [Theory, Trait("length", "long")]
    [MemberData(nameof(Seeds))]
    public void A_standby_that_begins_and_is_resharded_under_random_writes_gets_the_same_data(int seed)
    {
        var random = new SeededRandom((ulong)seed);
        var source = new LoggingCluster(replicas: 0, Configure);
        NetHost other = source.Net.Add(7020, static options => options.ClusterEnabled = false);
        var standby = new Region(source.Net, 7101, shards: 2 + seed % 2, replicas: 0, Configure);
        var writes = new ConcurrentWrites(random, source.Cluster, other.Port);
        NetClient tool = standby.Port();
        for (int step = 1; step <= Steps; step++)
        {
            writes.Step();
            if (step == Steps / 4) tool.Run($"CLUSTER STANDBY FOLLOW 127.0.0.1 {source[0].Port}");
            if (!random.Percent(3)) continue;
            int slot = random.Pick(0, ShardedCluster.SlotOf("f"), ShardedCluster.SlotOf("c"));
            standby.Ask(random.Pick([.. standby.Hosts]), random.Percent(20) ? "BGREWRITEAOF" : $"CLUSTER MIGRATION IMPORT {slot} {slot}");
            source.Net.Run(random.Below(150));
        }

        source.Cluster.Until(() => writes.AreAnswered);
        Assert.Equal(Region.Ok, standby.Read(tool));
        Region.NumberOf(source.Ask(0, "CLUSTER STANDBY SEAL"));
        source.Net.Run(5000);
        Assert.Equal(("none", ""), (standby.Status("cause"), standby.Status("detail")));
        NetHost[] primaries = [source[0], source[1], source[2]];
        // This renews the leases, so that no later read waits.
        foreach (NetHost primary in primaries.Concat(standby.Primaries.ToArray())) standby.Ask(primary, "DBSIZE");
        Assert.Equal(StateOf(primaries), StateOf(standby.Primaries));
    }

    private static int Setting(string name, int usual) =>
        int.TryParse(Environment.GetEnvironmentVariable($"HEXAD_STANDBY_{name}"), out int value) ? value : usual;

    // In an older format, a copy lacks the times at which consumers were active.
    private static void Configure(NodeOptions options) =>
        (options.Databases, options.ClusterDatabases, options.RdbVersion) = (ObservedState.DatabaseCount, ObservedState.DatabaseCount, 11);

    // What has no key comes from the owner of slot 0.
    private static string[] StateOf(IEnumerable<NetHost> primaries) => [.. primaries
        .SelectMany(static host => ObservedState.Of(host).Where(item => char.IsDigit(item.Key[0]) || host.Node.Calls!.Serves(0)))
        .Select(static item => $"{item.Key}: {item.Value}").Order(StringComparer.Ordinal)];
}
