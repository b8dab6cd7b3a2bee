using System;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Options;
using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Engine.Tests.Cluster;

/// <summary>Clusters of production nodes for tests.</summary>
internal static class NetScene
{
    public static (NodeNet Net, NetHost Host, NetClient Client) Fresh(Action<NodeOptions>? change = null)
    {
        var net = new NodeNet();
        NetHost host = net.Add(7001, change);
        net.Run(100);
        return (net, host, host.Connect());
    }

    /// <summary>Three primaries with a third of the slots each.</summary>
    public static NodeNet Three(Action<NodeOptions>? change = null)
    {
        var net = new NodeNet();
        Join(net, _ => change);
        return net;
    }

    /// <summary>The same, with options for each of them.</summary>
    public static void Join(NodeNet net, Func<int, Action<NodeOptions>?> changeOf)
    {
        for (int i = 0; i < 3; i++) net.Add(7001 + i, changeOf(i));
        net.Run(100);
        string[] ranges = ["0 5460", "5461 10922", "10923 16383"];
        for (int i = 0; i < 3; i++)
        {
            NetClient client = net.Hosts[i].Connect();
            Assert.Equal("+OK\r\n", client.Run($"CLUSTER ADDSLOTSRANGE {ranges[i]}"));
            Assert.Equal("+OK\r\n", client.Run($"CLUSTER SET-CONFIG-EPOCH {i + 1}"));
        }

        NetClient first = net.Hosts[0].Connect();
        for (int i = 1; i < 3; i++) Assert.Equal("+OK\r\n", first.Run($"CLUSTER MEET 127.0.0.1 {7001 + i}"));
        Assert.True(net.RunUntil(() => net.Hosts.TrueForAll(h => Machine(h).IsHealthy && Machine(h).Nodes.Count == 3), 20_000) >= 0);
    }

    /// <summary>Adds a replica of a node, and waits until it has the data.</summary>
    public static NetHost AddReplica(NodeNet net, NetHost primary, int port, Action<NodeOptions>? change = null)
    {
        NetHost replica = net.Add(port, change);
        net.Run(100);
        NetClient client = replica.Connect();
        client.Run($"CLUSTER MEET 127.0.0.1 {primary.Port}");
        Assert.True(net.RunUntil(() => client.Run($"CLUSTER REPLICATE {Id(primary)}") == "+OK\r\n", 20_000) >= 0);
        Assert.True(net.RunUntil(() => replica.Node.Replication.Replica.IsInTouch && Machine(replica).IsHealthy, 20_000) >= 0);
        return replica;
    }

    /// <summary>The reply to a command that may take a moment.</summary>
    public static string Await(NodeNet net, NetClient client, string line)
    {
        string reply = client.Run(line);
        for (int i = 0; i < 100 && reply.Length == 0; i++)
        {
            net.Run(10);
            reply = client.Read();
        }

        return reply;
    }

    /// <summary>Makes a node announce that it takes no calls, like another server.</summary>
    public static void RefuseCalls(NodeNet net, NetHost host) => Hide(net, host, HexadFlags.TakesCalls, static node => node.RefusesCalls);

    /// <summary>Makes a node announce the flags of the previous release.</summary>
    public static void AnnounceLastRelease(NodeNet net, NetHost host) =>
        Hide(net, host, HexadFlags.HasVersion09Features, static node => node.IsOlderHexad);

    private static void Hide(NodeNet net, NetHost host, HexadFlags hidden, Predicate<ClusterNode> isKnown)
    {
        host.ChangesOutput = bytes =>
        {
            for (Span<byte> rest = bytes; rest.IndexOf("Hexad\x01"u8) is >= 0 and var at; rest = rest[(at + 1)..])
            {
                HexadStatus status = HexadStatus.Read(rest[at..])!.Value;
                (status with { HexadFlags = status.HexadFlags & ~hidden }).Write(rest[at..]);
            }
        };
        NodeId id = Machine(host).Myself.Id;
        // The net may have another cluster.
        bool Knows(NetHost other) => other == host || Machine(other).Nodes.Find(id) is not { } known || isKnown(known);
        Assert.True(net.RunUntil(() => net.Hosts.TrueForAll(Knows), 20_000) >= 0);
    }

    public static ClusterMachine Machine(NetHost host) => host.Node.Cluster!.Machine;

    public static string Id(NetHost host) => Machine(host).Myself.Id.ToString();

    /// <summary>A key whose slot belongs to that node.</summary>
    public static string KeyOf(NetHost host)
    {
        for (int i = 0; ; i++)
        {
            string key = $"key{i}";
            if (Machine(host).Slots.Owner(SlotIndex.Of(System.Text.Encoding.ASCII.GetBytes(key)).Value) == Machine(host).Myself) return key;
        }
    }
}
