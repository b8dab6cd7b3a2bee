using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Core;
using Hexad.Options;
using Hexad.Simulator.Load;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Scale;

/// <summary>What writes cost on three machines with durable shards and <c>appendfsync always</c>.</summary>
public sealed class WritePath : IDisposable
{
    private const long Second = 1_000_000;
    private const int SlowUs = 20_000, UsualSyncUs = 1_000, UsualRoundTripUs = 500, HotClients = 24, HotRounds = 20;

    // The key b is in the first of three shards, and a in the last.
    private static readonly string[] Set = ["SET", "b", "1"];
    private static readonly string[] SetTen = ["MSET", .. "abcdefghij".SelectMany(static key => new[] { $"{key}", "1" })];
    private static readonly string[][] HotMulti = [["MULTI"], ["DECR", "a"], ["INCR", "b"], ["EXEC"]];

    private static readonly (string Name, int Seat, string[][] Pipeline)[] Cases =
    [
        ("SET", 0, [Set]),
        ("SET through another machine", 1, [Set]),
        ("MSET of 10", 0, [SetTen]),
        ("SET by 16", 0, OnSixteenKeys(static key => ["SET", key, "1"])),
        ("scripts by 16", 0, OnSixteenKeys(static key => ["EVAL", "return redis.call('INCR', KEYS[1])", "1", key])),
        ("MSET by 4", 0, [SetTen, SetTen, SetTen, SetTen]),
    ];

    private readonly VirtualCluster _cluster;

    public WritePath(int shards, bool isSingleShard = false, CommitQuorum quorum = CommitQuorum.All)
    {
        _cluster = new VirtualCluster(1, new ClusterPlan
        {
            Primaries = shards,
            ReplicasEach = shards == 1 || quorum == CommitQuorum.Majority ? 2 : 1,
            Quorum = quorum,
            IsSingleShard = isSingleShard,
            HasPrimaryPort = true,
            Log = AppendFsync.Always,
            SaveSeconds = 0,
            NodeTimeoutMs = 60_000,
        });
        World.Watcher = null;
        Require(_cluster.Create(), "the cluster has not formed");
        TellPrimaries("CLUSTER", "DURABILITY", "ON");
    }

    public VirtualCluster Cluster => _cluster;

    private World World => _cluster.World;

    private long SyncCount => World.Machines.Sum(static machine => machine.Disk.SyncCount);

    public static void Print(TextWriter output)
    {
        using WritePath three = new(3), one = new(1), single = new(1, isSingleShard: true);
        WritePath[] all = [three, one, single];
        string[][] steps = Array.ConvertAll(all, static each => each.CountSteps());
        (double Syncs, double Rate)[] hot = Array.ConvertAll(all, static each => each.MeasureHotKeys());
        output.WriteLine("| syncs + round trips in a row | three shards | one shard | `cluster-single-shard` |");
        output.WriteLine("|---|---|---|---|");
        for (int i = 0; i < Cases.Length; i++) PrintRow(Cases[i].Name, steps.Select(column => column[i]));
        PrintRow("hot MULTI: syncs of all nodes for one", hot.Select(static each => $"{each.Syncs:F2}"));
        PrintRow("hot MULTI: calls a second", hot.Select(static each => $"{each.Rate:N0}"));

        void PrintRow(string name, IEnumerable<string> cells) => output.WriteLine($"| {name} | {string.Join(" | ", cells)} |");
    }

    /// <summary>For each case, the syncs and the round trips that one client waits for. Each is counted by making only it slow.</summary>
    public string[] CountSteps() => Array.ConvertAll(Cases, each =>
    {
        SetDelays(SlowUs, roundTripUs: 0);
        long syncs = Run(each.Seat, each.Pipeline, clientCount: 1, rounds: 4).Min() / SlowUs;
        SetDelays(syncUs: 0, SlowUs);
        long roundTrips = Run(each.Seat, each.Pipeline, clientCount: 1, rounds: 4).Min() / SlowUs;
        return $"{syncs} + {roundTrips}";
    });

    /// <summary>Many clients of one node repeat a MULTI on the same two keys. A sync takes 1 ms, and a round trip half of that.</summary>
    public (double Syncs, double Rate) MeasureHotKeys()
    {
        // As after hexad create. Steps are counted without it, since slow syncs would make its marks sync by themselves.
        LogChanges();
        SetDelays(UsualSyncUs, UsualRoundTripUs);
        (long syncsBefore, long beganUs) = (SyncCount, World.NowUs);
        double calls = Run(seat: 0, HotMulti, HotClients, HotRounds).Count;
        return ((SyncCount - syncsBefore) / calls, calls * Second / (World.NowUs - beganUs));
    }

    public void LogChanges() => TellPrimaries("CLUSTER", "CHANGES", "ON", "1", "3600000", "1000000000");

    public void Dispose() => _cluster.End();

    private static string[][] OnSixteenKeys(Func<string, string[]> callOf) => [.. "abcdefghijklmnop".Select(key => callOf($"{key}"))];

    private void TellPrimaries(params string[] words)
    {
        foreach (NodeSeat seat in _cluster.Seats[.._cluster.Plan.Primaries])
        {
            string? reply = _cluster.Operator.Ask(seat.Address, words)?.Text;
            Require(reply == "OK", $"{seat} replies {reply} to {string.Join(' ', words)}");
        }

        World.RunFor(Second);
    }

    public void SetDelays(int syncUs, int roundTripUs)
    {
        foreach (Machine from in World.Machines)
        {
            from.Disk.FixedSyncUs = syncUs;
            foreach (Machine to in World.Machines.Where(to => to != from))
            {
                bool isOfClient = _cluster.ClientMachines.Contains(from) || _cluster.ClientMachines.Contains(to);
                World.Network.Path(from, to) = new NetworkPath { LatencyUs = (isOfClient ? UsualRoundTripUs : roundTripUs) / 2 };
            }
        }

        World.RunFor(10 * SlowUs);
    }

    /// <summary>Returns the duration of each pipeline.</summary>
    public List<long> Run(int seat, string[][] pipeline, int clientCount, int rounds)
    {
        List<long> durationsUs = [];
        List<RepeatingClient> clients = [];
        for (int i = 0; i < clientCount; i++)
        {
            _cluster.Load.AddClient(_cluster.ClientMachines[0], transport =>
            {
                long sentUs = World.NowUs;
                clients.Add(new RepeatingClient(transport, _cluster.PrimaryPorts()[seat], () => pipeline, pauseUs: 1, 60 * Second));
                clients[^1].Ended = error =>
                {
                    Require(error is null, $"a call has failed: {error}");
                    durationsUs.Add(World.NowUs - sentUs);
                    sentUs = World.NowUs;
                };
                return clients[^1];
            });
        }

        Require(World.RunUntil(() => durationsUs.Count >= clientCount * rounds, 60 * Second), "a reply has not come");
        clients.ForEach(static client => client.Stop());
        return durationsUs;
    }

    private static void Require(bool holds, string otherwise)
    {
        if (!holds) throw new InvalidOperationException(otherwise);
    }
}
