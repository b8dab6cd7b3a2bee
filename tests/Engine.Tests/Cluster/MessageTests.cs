using System;
using Xunit;

namespace Hexad.Engine.Tests.Cluster;

/// <summary>Published messages between the nodes of a cluster.</summary>
public sealed class MessageTests
{
    /// <summary>The next ping may come seconds later; until then, short messages would come from nobody.</summary>
    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 0)]
    public void Messages_arrive_as_soon_as_two_nodes_know_each_other(int publisher, int subscriber)
    {
        var net = new NodeNet();
        NetHost[] hosts = [net.Add(7001), net.Add(7002)];
        net.Run(100);
        NetClient[] clients = [hosts[0].Connect(), hosts[1].Connect()];
        clients[0].Run("CLUSTER MEET 127.0.0.1 7002");
        Assert.True(net.RunUntil(() => Array.TrueForAll(clients, static client =>
        {
            string nodes = client.Run("CLUSTER NODES");
            return nodes.Split("master").Length == 3 && !nodes.Contains("handshake", StringComparison.Ordinal)
                && !nodes.Contains("disconnected", StringComparison.Ordinal);
        }), 10_000) >= 0);
        clients[subscriber].Run("SUBSCRIBE news");
        clients[publisher].Run("PUBLISH news hello");
        net.Run(20);
        Assert.Equal("*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$5\r\nhello\r\n", clients[subscriber].Read());
    }

    [Fact]
    public void Messages_that_wait_for_the_end_of_a_transaction_count_as_memory_of_the_links()
    {
        var net = new NodeNet();
        NetHost host = net.Add(7001);
        net.Run(100);
        NetClient client = host.Connect();
        client.Run("MULTI");
        client.Run($"PUBLISH news {new string('x', 1000)}");
        client.Run("INFO memory");
        Assert.Matches(@"mem_cluster_links:1\d{3}\r", client.Run("EXEC"));
        Assert.Contains("mem_cluster_links:0\r", client.Run("INFO memory"), StringComparison.Ordinal);
    }
}
