using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Bench.Limits;

/// <summary>
/// The cluster of a probe. A single node has all slots. Of more, the first has the upper half, with the keys "a" and "d", the second has
/// the lower half, with "b", and the third has none.
/// </summary>
internal static class ProbedCluster
{
    /// <summary>How many ports in a row it may use.</summary>
    public const int Ports = BusPortOffset + 3;

    private const int PrimaryPortOffset = 10, BusPortOffset = 20;

    /// <summary>The options of the node on a port.</summary>
    public static string[] Options(int port) =>
        ["--cluster-enabled", "yes", "--cluster-port", $"{port + BusPortOffset}", "--primary-port", $"{port + PrimaryPortOffset}"];

    public static Endpoint PrimaryPortOf(ServerProcess node) => node.Endpoint with { Port = node.Port + PrimaryPortOffset };

    /// <summary>Makes a cluster of running nodes, and waits until each of them can write in all shards.</summary>
    public static void Form(IReadOnlyList<ServerProcess> nodes)
    {
        nodes[0].Call("CLUSTER", "ADDSLOTSRANGE", nodes.Count == 1 ? "0" : "8192", "16383");
        if (nodes.Count > 1) nodes[1].Call("CLUSTER", "ADDSLOTSRANGE", "0", "8191");
        for (int i = 0; i < nodes.Count; i++)
            foreach (ServerProcess other in nodes.Skip(i + 1))
                nodes[i].Call("CLUSTER", "MEET", other.Endpoint.Host, $"{other.Port}", $"{other.Port + BusPortOffset}");
        foreach (ServerProcess node in nodes)
        {
            Patience.Until(() => node.Field("cluster_state", "CLUSTER", "INFO") == "ok", "the cluster is up");
            using Connection link = Connection.Open(PrimaryPortOf(node));
            Patience.Until(() => !link.Call("DEL", "a", "b").IsError, "a transaction across slots runs");
        }
    }
}
