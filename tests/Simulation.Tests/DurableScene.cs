using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Xunit;

namespace Hexad.Simulation.Tests;

/// <summary>
/// A virtual cluster whose shards are durable, seen only through commands. The node timeout is a minute: nothing may wait for it. With
/// three shards, nodes 0, 1 and 2 are the primaries and 3, 4 and 5 their replicas; <see cref="Key"/> is in the shard of node 0.
/// </summary>
internal sealed class DurableScene : IDisposable
{
    public const long Second = 1_000_000;
    public const string Key = "JAMES";

    public DurableScene(ClusterPlan plan, bool switchesOn = true, int nodeTimeoutMs = 60_000)
    {
        Cluster = new VirtualCluster(39, plan with { NodeTimeoutMs = nodeTimeoutMs });
        World.Watcher = null;
        Assert.True(Cluster.Create(), string.Join("\n", Cluster.Verdict.Violations));
        ITestOutputHelper output = TestContext.Current.TestOutputHelper!;
        World.LogSink = (atUs, process, _, line) => output.WriteLine($"{atUs / 1000} {process.Name} {line}");
        for (int i = 0; switchesOn && i < plan.Primaries; i++) Assert.Equal("OK", Ask(i, "CLUSTER", "DURABILITY", "ON"));
        World.RunFor(Second);
    }

    public VirtualCluster Cluster { get; }

    public World World => Cluster.World;

    public NodeSeat this[int seat] => Cluster.Seats[seat];

    public string Ask(int seat, params string[] words) => Cluster.Operator.Ask(this[seat].Address, words)?.Text ?? "no answer";

    /// <summary>Sends a command without waiting. The list gets its reply.</summary>
    public List<string> Send(int seat, params string[] words)
    {
        var replies = new List<string>();
        Cluster.Operator.Send(this[seat].Address, reply => replies.Add(reply?.Text ?? "no answer"), words);
        return replies;
    }

    public string Id(int seat) => Ask(seat, "CLUSTER", "MYID");

    public string Status(int seat, string field) => Ask(seat, "CLUSTER", "DURABILITY", "STATUS").Split("\r\n")
        .FirstOrDefault(line => line.StartsWith($"durability_{field}:", StringComparison.Ordinal))?.Split(':', 2)[1] ?? "";

    /// <summary>Lets time pass until something holds, and returns the milliseconds that it took.</summary>
    public long Await(Func<bool> holds, long withinUs, string what)
    {
        long began = World.NowUs;
        while (!holds())
        {
            Assert.True(World.NowUs - began <= withinUs, $"Not within {withinUs / 1000} ms: {what}");
            World.RunFor(Math.Clamp(withinUs / 100, 2_000, 100_000));
        }

        return (World.NowUs - began) / 1000;
    }

    public void AwaitStatus(int seat, string field, string value, long withinUs = 5 * Second) =>
        Await(() => Status(seat, field) == value, withinUs, $"node {seat} has {field} {value}");

    /// <summary>Waits until one of these nodes returns the value of the key, and returns that node.</summary>
    public int AwaitValue(string value, long withinUs, params int[] seats)
    {
        int found = -1;
        Await(() => (found = seats.FirstOrDefault(seat => Ask(seat, "GET", Key) == value, -1)) >= 0, withinUs, $"the key is {value}");
        return found;
    }

    public void Kill(params int[] seats)
    {
        foreach (int seat in seats) this[seat].Process!.Kill();
    }

    public void Start(params int[] seats)
    {
        foreach (int seat in seats) Cluster.Start(this[seat]);
    }

    /// <summary>Cuts the machine of a node off from the other nodes, or with -1 mends that. The operator still reaches it.</summary>
    public void Isolate(int seat, int by = 1)
    {
        foreach (Machine other in World.Machines.Take(Cluster.Plan.Machines).Where(machine => machine != this[seat].Machine))
        {
            World.Network.Cut(this[seat].Machine, other, by);
            World.Network.Cut(other, this[seat].Machine, by);
        }
    }

    public string? File(int seat, string name) =>
        this[seat].Machine.Disk.Peek($"{this[seat].Folder}/{name}") is { } bytes ? System.Text.Encoding.Latin1.GetString(bytes) : null;

    /// <summary>Whether its nodes.conf has the form that older releases refuse.</summary>
    public bool HoldsRecords(int seat) => File(seat, "nodes.conf")!.StartsWith("durable-shards", StringComparison.Ordinal);

    public void Dispose()
    {
        Cluster.End();
        Assert.Empty(Cluster.Verdict.Violations);
    }
}
