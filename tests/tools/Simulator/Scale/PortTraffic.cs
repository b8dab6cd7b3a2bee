using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Simulator.Load;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Scale;

/// <summary>
/// Counts what nodes send to each other for a call on primary-port, replication included and the bus left out. The shards are durable, and
/// have a replica each. All clients use one primary, and their requests reach it in the same iteration.
/// </summary>
public sealed class PortTraffic
{
    public const int FewestShards = 3, MostShards = 120;

    private const long Second = 1_000_000, GatherUs = 1_000;
    private const int Rounds = 21, ManyClients = 16, Depth = 16, KeysEach = 10, KeyCount = 100_000;

    private static readonly (string Name, string Verb, int Keys, int Depth, int Clients, string Order)[] Cases =
    [
        ("GET", "GET", 1, 1, 1, "strict"),
        ("SET", "SET", 1, 1, 1, "strict"),
        ("MGET of 10", "MGET", KeysEach, 1, 1, "strict"),
        ("MSET of 10", "MSET", KeysEach, 1, 1, "strict"),
        ("GET by 16", "GET", 1, Depth, 1, "strict"),
        ("SET by 16", "SET", 1, Depth, 1, "strict"),
        ("GET by 16, 16 clients", "GET", 1, Depth, ManyClients, "strict"),
        ("SET by 16, 16 clients", "SET", 1, Depth, ManyClients, "strict"),
        ("GET by 16, 16 clients, relaxed", "GET", 1, Depth, ManyClients, "relaxed"),
        ("SET by 16, 16 clients, relaxed", "SET", 1, Depth, ManyClients, "relaxed"),
    ];

    private readonly VirtualCluster _cluster;

    private PortTraffic(int shards, ulong seed)
    {
        var plan = new ClusterPlan { Primaries = shards, NodeTimeoutMs = 15_000, DurableTimeoutMs = 2_000, HasPrimaryPort = true };
        _cluster = new VirtualCluster(seed, plan with { Machines = plan.Nodes, SaveSeconds = 0 });
        // The checkers look at all nodes after each step.
        World.Watcher = null;
        foreach (Machine from in World.Machines)
            foreach (Machine to in World.Machines) World.Network.Path(from, to).LossPpm = 0;
    }

    private World World => _cluster.World;

    private List<NodeSeat> Seats => _cluster.Seats;

    /// <summary>Prints a table with a column for each number of shards.</summary>
    public static void Print(int[] shardCounts, ulong seed, TextWriter output)
    {
        string[][] columns = Array.ConvertAll(shardCounts, shards => new PortTraffic(shards, seed).Play());
        output.WriteLine("<!-- table: traffic -->");
        output.WriteLine($"| messages / bytes for a call | {string.Join(" shards | ", shardCounts)} shards |");
        output.WriteLine(string.Concat(Enumerable.Repeat("|---", shardCounts.Length + 1)) + "|");
        for (int i = 0; i < Cases.Length; i++)
            output.WriteLine($"| {Cases[i].Name} | {string.Join(" | ", columns.Select(column => column[i]))} |");
        output.WriteLine("<!-- end -->");
    }

    private string[] Play()
    {
        Form();
        Measure(clientCount: 1, rounds: 1, () => [Call("MSET", 20 * Seats.Count)]);
        string[] cells = Array.ConvertAll(Cases, each =>
        {
            Tell(Seats[..1], _ => ["CONFIG", "SET", "primary-port-order", each.Order]);
            string[][] Next() => [.. Enumerable.Range(0, each.Depth).Select(_ => Call(each.Verb, each.Keys))];
            (double messages, double bytes) = Measure(each.Clients, Rounds, Next);
            string count = (messages / each.Depth).ToString(messages < 10 * each.Depth ? "G2" : "F0", CultureInfo.InvariantCulture);
            return FormattableString.Invariant($"{count} / {bytes / each.Depth:N0}");
        });
        Seats.ForEach(static seat => seat.Process!.Discard());
        return cells;
    }

    private void Form()
    {
        int shards = _cluster.Plan.Primaries;
        Seats.ForEach(PlaceNodesFile);
        Seats.ForEach(_cluster.Start);
        Await("has started", static seat => seat.View is not null && seat.Occupant.HasLoaded && seat.Process!.Listeners.Count >= 3);
        Tell(Seats, static _ => ["CONFIG", "SET", "notify-keyspace-events", "", "repl-diskless-sync-delay", "0"]);
        Await("has heard all others", static seat => seat.View!.Nodes.All.All(static node => node.IsHexad));
        Tell(Seats[shards..], i => ["CLUSTER", "REPLICATE", $"{Seats[i].View!.Myself.Id}"]);
        Await("is ready", seat => seat.View!.IsHealthy && (seat.Index < shards || seat.Replication.PrimaryLinkUp));
        Tell(Seats[..shards], static _ => ["CLUSTER", "DURABILITY", "ON"]);
        Await("is in sync", static seat => seat.Shards!.Status.State is MemberState.Primary or MemberState.InSync);
    }

    // Meeting would take hundreds of nodes much longer than the measurement.
    private void PlaceNodesFile(NodeSeat own)
    {
        int shards = _cluster.Plan.Primaries;
        IEnumerable<string> lines = Seats.Select((seat, i) =>
            $"{string.Concat(Enumerable.Repeat($"{i + 1:x4}", 10))} {seat.Address}@{seat.Port + 10_000} "
            + $"{(seat == own ? "myself," : "")}master - 0 0 {i + 1} connected"
            + (i < shards ? $" {i * SlotIndex.Count / shards}-{((i + 1) * SlotIndex.Count / shards) - 1}\n" : "\n"));
        string text = $"{string.Concat(lines)}vars currentEpoch {Seats.Count} lastVoteEpoch 0\n";
        own.Machine.Disk.Place($"{own.Folder}/nodes.conf", Encoding.ASCII.GetBytes(text));
    }

    // For one request, in the median round: the first ones open sessions, and a few include the heartbeats of all shards.
    private (double Messages, double Bytes) Measure(int clientCount, int rounds, Func<string[][]> next)
    {
        List<RepeatingClient> clients = [];
        for (int i = 0; i < clientCount; i++)
        {
            _cluster.Load.AddClient(_cluster.ClientMachines[0], transport =>
            {
                clients.Add(new RepeatingClient(transport, _cluster.PrimaryPorts()[0], next, 60 * Second, 60 * Second));
                clients[^1].Ended = static error => Require(error is null, $"a call has failed: {error}");
                return clients[^1];
            });
        }

        World.RunFor(GatherUs);
        AwaitReplies(clients);
        (long[] messages, long[] bytes) = (new long[rounds], new long[rounds]);
        for (int round = 0; round < rounds; round++)
        {
            (long messagesBefore, long bytesBefore) = (World.Network.DataMessages, World.Network.DataBytes);
            Seats[0].Process!.StayBusy(GatherUs);
            clients.ForEach(client => client.Send(World.NowUs));
            AwaitReplies(clients);
            (messages[round], bytes[round]) = (World.Network.DataMessages - messagesBefore, World.Network.DataBytes - bytesBefore);
        }

        clients.ForEach(static client => client.Stop());
        return (ForOne(messages), ForOne(bytes));

        double ForOne(long[] counts) => (double)counts.Order().ElementAt(rounds / 2) / clientCount;
    }

    private void AwaitReplies(List<RepeatingClient> clients) =>
        Require(World.RunUntil(() => clients.TrueForAll(static client => client.Pending is null), 30 * Second), "a reply has not come");

    private string[] Call(string verb, int keys) => [verb, .. Enumerable.Range(0, keys).SelectMany(_ =>
        (string[])[$"key{World.ChanceOfClients.Below(KeyCount):D12}", .. verb is "SET" or "MSET" ? ["value"] : (string[])[]])];

    private void Tell(List<NodeSeat> seats, Func<int, string[]> commandOf)
    {
        int open = seats.Count;
        foreach ((int index, NodeSeat seat) in seats.Index())
        {
            _cluster.Operator.Send(seat.Address, reply =>
            {
                Require(reply is { Sign: '+' }, $"{seat} replies {reply?.Text} to {string.Join(' ', commandOf(index))}");
                open--;
            }, commandOf(index));
        }

        Require(World.RunUntil(() => open == 0, 30 * Second), $"not all nodes reply to {string.Join(' ', commandOf(0))}");
    }

    private void Await(string what, Predicate<NodeSeat> holds)
    {
        for (long us = 0; !Seats.TrueForAll(holds); us += VirtualCluster.LookEveryUs)
        {
            Require(us < 60 * Second, $"not each node {what}");
            World.RunFor(VirtualCluster.LookEveryUs);
        }
    }

    private static void Require(bool holds, string otherwise)
    {
        if (!holds) throw new InvalidOperationException(otherwise);
    }
}
