using System;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>Conversations on the port. The keys b, c and a belong to the shards 0, 1 and 2, and so do f, g and d, in other slots.</summary>
internal static class PortScene
{
    public static ShardedCluster Start(int replicas = 0, bool isDurable = false, Action<NodeOptions>? change = null) =>
        new(replicas, isDurable, change, hasPort: true);

    /// <summary>Sends calls that are separated by "; " as one pipeline.</summary>
    public static NetClient Post(this NetClient client, string calls)
    {
        client.Send(Encode(calls));
        return client;
    }

    public static byte[] Encode(string calls) => Encoding.Latin1.GetBytes(string.Concat(calls.Split("; ").Select(call =>
        $"*{call.Split(' ').Length}\r\n" + string.Concat(call.Split(' ').Select(word => $"${word.Length}\r\n{word}\r\n")))));

    /// <summary>The replies to a pipeline, on one line.</summary>
    public static string Talk(this ShardedCluster cluster, NetClient client, string calls) =>
        cluster.Hear(client.Post(calls), calls.Split("; ").Length);

    public static string Talk(this ShardedCluster cluster, string calls) => cluster.Talk(cluster.Port(), calls);

    public static string Hear(this ShardedCluster cluster, NetClient client, int count = 1) =>
        cluster.Read(client, count).Replace("\r\n", " ", StringComparison.Ordinal).TrimEnd();

    /// <summary>A client whose call has reached all queues that it waits in.</summary>
    public static NetClient Blocked(this ShardedCluster cluster, string call, int node = 0)
    {
        NetClient client = cluster.Port(node).Post(call);
        cluster.Net.Run(100);
        return client;
    }
}
