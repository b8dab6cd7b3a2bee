using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Net.Sockets;
using System.Text;
using Hexad.Processes;
using Xunit;

namespace Hexad.Compat.Tests.Cluster;

/// <summary>What a primary does that was stopped, as with its virtual machine, and goes on after it was replaced.</summary>
public sealed class PauseTests
{
    private const int NodeTimeoutMs = 2000;
    private const int Writers = 20;
    private const int Writes = 1000;

    [Fact]
    public void A_primary_that_was_replaced_while_it_stood_still_acknowledges_nothing_that_waited_in_its_sockets()
    {
        using ProcessCluster cluster =
            ProcessCluster.OfSix([SourceTree.Hexad, "server"], [SourceTree.Hexad, "cli"], FreePorts.Take(6), NodeTimeoutMs);
        cluster.AwaitHealth();
        ServerProcess old = cluster.Nodes[0];
        string key = Enumerable.Range(0, 1000).Select(static i => i.ToString(CultureInfo.InvariantCulture))
            .First(k => old.Ask("SET", k, "before") == "OK");
        old.Freeze();
        Patience.Until(() =>
            cluster.Nodes.Skip(1).Any(n => n.Ask("SET", key, "during") == "OK"), "a replica has taken over", explanation: cluster.Views);

        var waiting = new List<TcpClient>();
        for (int i = 0; i < Writers; i++)
        {
            var client = new TcpClient("127.0.0.1", old.Port);
            client.GetStream().Write(Encoding.ASCII.GetBytes($"SET {key} after{i}\r\n"));
            waiting.Add(client);
        }

        old.Thaw();
        foreach (TcpClient client in waiting)
        {
            int first = client.GetStream().ReadByte();
            client.Dispose();
            Assert.Equal('-', (char)first);
        }

        cluster.AwaitHealth();
        Assert.Contains("during", cluster.Nodes.Select(n => n.Ask("GET", key)));
    }

    /// <summary>The replica finds in its sockets that its primary has failed, which was true when both stood still.</summary>
    [Fact]
    public void A_replica_that_goes_on_after_its_primary_does_not_replace_it()
    {
        using ProcessCluster cluster =
            ProcessCluster.OfSix([SourceTree.Hexad, "server"], [SourceTree.Hexad, "cli"], FreePorts.Take(6), nodeTimeoutMs: 1000);
        cluster.AwaitHealth();
        ServerProcess primary = cluster.Nodes[0], witness = cluster.Nodes[1];
        string id = primary.Ask("CLUSTER", "MYID");
        ServerProcess replica =
            cluster.Nodes.First(n => n.Ask("CLUSTER", "NODES").Contains($"myself,slave {id}", StringComparison.Ordinal));
        string key = Enumerable.Range(0, 1000).Select(static i => i.ToString(CultureInfo.InvariantCulture))
            .First(k => primary.Ask("SET", k, "0") == "OK");

        replica.Freeze();
        primary.Freeze();
        Patience.Until(() => witness.Ask("CLUSTER", "NODES").Contains("master,fail ", StringComparison.Ordinal), "the primary has failed",
            explanation: cluster.Views);
        primary.Thaw();
        // With so short a node timeout, a busy machine can take the cluster down for a moment.
        for (int i = 1; i <= Writes; i++)
            Patience.Until(() => primary.Ask("SET", key, $"{i}") == "OK", "the primary serves", explanation: cluster.Views);
        replica.Thaw();

        cluster.AwaitHealth();
        Assert.Equal("master", primary.Field("role", "INFO", "replication"));
        Patience.Until(() => primary.Ask("GET", key) == $"{Writes}", "it has the last write", explanation: cluster.Views);
    }
}
