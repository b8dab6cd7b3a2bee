using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication.Agreement;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.RandomCalls;
using Hexad.Serving;
using Xunit;

namespace Hexad.Engine.Tests.Changes;

/// <summary>
/// A restore and a standby replay the changes by position, each slot at its own pace. That must give the data of the source.
/// <c>HEXAD_REPLAY_SEED</c> and <c>HEXAD_REPLAY_RUNS</c> choose the first seed and the number of runs.
/// </summary>
public sealed class ReplayTests
{
    private const int Steps = 400;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(Setting("SEED", 1), Setting("RUNS", 2))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Random_writes_replayed_slot_by_slot_give_the_same_data(int seed)
    {
        var random = new SeededRandom((ulong)seed);
        var scene = new LoggingCluster(replicas: seed % 2, Configure);
        NetHost[] nodes = [.. scene.Net.Hosts];
        NetHost other = scene.Net.Add(7020, static options => options.ClusterEnabled = false);
        var writes = new ConcurrentWrites(random, scene.Cluster, other.Port);
        for (int step = 1; step <= Steps; step++)
        {
            writes.Step();
            if (random.Percent(1)) Disturb(scene, random, random.Pick(nodes));
        }

        scene.Cluster.Until(() => writes.AreAnswered);
        foreach (NetHost node in nodes) node.Node.Serving.Cron.Expires = false;
        scene.Net.Run(2000);
        List<Change> changes = scene.Read();
        Assert.InRange(changes.Count, Steps / 4, int.MaxValue);
        Assert.All(changes, static change => Assert.All(change.Keys, key => Assert.Equal(change.Slot, ShardedCluster.SlotOf(key))));
        Dictionary<string, string> source = new(nodes[..3].SelectMany(primary => StateOf(scene.Cluster, primary)));
        Compare(source, ObservedState.Of(Replay(scene.Net, changes.OrderByDescending(static it => it.Slot))), changes);
        if (nodes.Length == 3) return;

        // Positions count commands, so the files of the replicas must have the same.
        foreach (NetHost primary in nodes[..3]) primary.Disk.Keys.Where(IsIncrement).ToList().ForEach(path => primary.Disk.Remove(path));
        Assert.Equal(changes.Select(static it => $"{it}"), scene.Read().Select(static it => $"{it}"));
    }

    private static bool IsIncrement(string path) => path.EndsWith(".incr.aof", StringComparison.Ordinal);

    private static int Setting(string name, int usual) =>
        int.TryParse(Environment.GetEnvironmentVariable($"HEXAD_REPLAY_{name}"), out int value) ? value : usual;

    // Version 10 does not store whether a consumer has been active, so a slot move would change that.
    private static void Configure(NodeOptions options) =>
        (options.Databases, options.ClusterDatabases, options.RdbVersion) = (ObservedState.DatabaseCount, ObservedState.DatabaseCount, 11);

    private static void Disturb(LoggingCluster scene, SeededRandom random, NetHost node)
    {
        int kind = random.Below(4), slot = random.Pick(0, ShardedCluster.SlotOf("f"), ShardedCluster.SlotOf("c"));
        scene.Cluster.Ask(node, kind == 0 ? "BGREWRITEAOF"
            : kind == 1 ? "CONFIG SET maxmemory-policy volatile-random maxmemory 1" : $"CLUSTER MIGRATION IMPORT {slot} {slot}");
        scene.Net.Run(2);
        scene.Cluster.Ask(node, "CONFIG SET maxmemory 0");
    }

    // What has no key comes from the owner of slot 0.
    private static IEnumerable<KeyValuePair<string, string>> StateOf(ShardedCluster cluster, NetHost primary)
    {
        // This renews the lease, so that no later read waits.
        cluster.Ask(primary, "DBSIZE");
        return ObservedState.Of(primary).Where(item => char.IsDigit(item.Key[0]) || primary.Node.Calls!.Serves(0));
    }

    private static NetHost Replay(NodeNet net, IEnumerable<Change> changes)
    {
        NetHost host = net.Add(7021, Configure);
        net.Run(100);
        Assert.Equal(ShardedCluster.Ok, host.Connect().Run("CLUSTER ADDSLOTSRANGE 0 16383"));
        net.Run(3000);
        host.Node.Serving.Cron.Expires = false;
        NetClient client = host.Connect();
        client.Session.Flags |= SessionFlags.Primary;
        Databases databases = host.Node.State.Databases;
        foreach (Change change in changes)
        {
            client.Session.Db = databases[int.Parse(change.Fields["db"])];
            if (change.Fields.ContainsKey("slot"))
            {
                foreach (Database database in databases.Visible)
                    if (change.Call[0] == "flushall" || database.Index == client.Session.Db.Index)
                        database.FlushSlot(new SlotIndex((ushort)change.Slot), FreeMode.Later);
                continue;
            }

            host.Node.State.Statistics.UnexpectedErrorReplies = 0;
            client.Call(change.Call);
            Assert.True(host.Node.State.Statistics.UnexpectedErrorReplies == 0, $"{change}\n{host.Lines[^1]}");
        }

        // The indexes read the keys that precede their definitions.
        net.Run(500);
        return host;
    }

    private static void Compare(Dictionary<string, string> source, Dictionary<string, string> copy, List<Change> changes)
    {
        foreach (string item in source.Keys.Union(copy.Keys))
        {
            if (source.GetValueOrDefault(item) == copy.GetValueOrDefault(item)) continue;
            IEnumerable<Change> concerned = changes.Where(it => char.IsDigit(item[0]) ? it.Keys.Contains(item[2..]) : it.Slot == 0);
            Assert.Fail($"'{item}' differs.\nsource: {source.GetValueOrDefault(item)}\ncopy:   {copy.GetValueOrDefault(item)}\n"
                .Replace("\r\n", " ", StringComparison.Ordinal) + string.Join('\n', concerned.TakeLast(20)));
        }
    }
}
