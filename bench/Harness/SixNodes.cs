using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;

using Hexad.Core;
using Hexad.Processes;

namespace Hexad.Bench.Harness;

/// <summary>Builds a cluster of three primaries with a replica each, all on one core, and knows which shard has a key.</summary>
public static class SixNodes
{
    /// <summary>The number of shards.</summary>
    public const int Shards = 3;

    private const int SlotsEach = (SlotIndex.Count + Shards - 1) / Shards;
    private static readonly string[] Options = ["--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0"];

    /// <summary>The shard of the key <c>$k</c> with this number.</summary>
    public static int ShardOf(long key) => SlotIndex.Of(Encoding.ASCII.GetBytes($"key:{key:D12}")).Value / SlotsEach;

    /// <summary>Starts the first primary, which has the five others as its <see cref="ServerUnderTest.Others"/>.</summary>
    public static void Start(ServerCommand command, int core, string[] options, bool hasPrimaryPort, List<ServerUnderTest> started)
    {
        ServerUnderTest first = StartNode();
        started.Add(first);
        while (first.Others.Count < (2 * Shards) - 1) first.Others.Add(StartNode());
        foreach ((int shard, ServerUnderTest primary) in first.Primaries.Index())
        {
            int last = Math.Min((shard + 1) * SlotsEach, SlotIndex.Count) - 1;
            primary.Call("CLUSTER", "ADDSLOTSRANGE", $"{shard * SlotsEach}", $"{last}");
            primary.Call("CLUSTER", "SET-CONFIG-EPOCH", $"{shard + 1}");
        }

        foreach (ServerUnderTest other in first.Others) first.Call("CLUSTER", "MEET", "127.0.0.1", $"{other.Port}");

        ServerUnderTest StartNode()
        {
            int primaryPort = hasPrimaryPort ? FreePorts.Take() : 0;
            string[] port = hasPrimaryPort ? ["--primary-port", $"{primaryPort}"] : [];
            ServerUnderTest node = ServerUnderTest.Start(command, core, [.. Options, .. options, .. port]);
            node.PrimaryPort = primaryPort;
            return node;
        }
    }

    /// <summary>Gives the primaries their replicas, and waits until all nodes serve.</summary>
    public static void Complete(ServerUnderTest first, bool isDurable)
    {
        ServerUnderTest[] replicas = [.. first.Others.TakeLast(Shards)];
        foreach (ServerUnderTest node in first.Others.Prepend(first)) node.Await("cluster_state:ok", "CLUSTER", "INFO");
        foreach ((ServerUnderTest primary, ServerUnderTest replica) in first.Primaries.Zip(replicas))
            replica.Call("CLUSTER", "REPLICATE", primary.Call("CLUSTER", "MYID").Text);
        foreach (ServerUnderTest replica in replicas) replica.Await("master_link_status:up", "INFO", "replication");
        if (!isDurable) return;
        foreach (ServerUnderTest primary in first.Primaries)
        {
            primary.Await($"slave {primary.Call("CLUSTER", "MYID").Text}", "CLUSTER", "NODES");
            primary.Call("CLUSTER", "DURABILITY", "ON");
        }

        foreach (ServerUnderTest primary in first.Primaries) primary.Await("durability_copies:2", "INFO", "durability");
    }
}
