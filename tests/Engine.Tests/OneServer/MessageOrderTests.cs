using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

public sealed class MessageOrderTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_messages_of_a_connection_keep_their_order_on_all_nodes(bool isDurable)
    {
        string[] conversations =
        [
            $"PUBLISH x 1; {Script(2, "a")}; PUBLISH x 3; {Script(4, "c")}",
            $"MULTI; {Script(1, "a")}; {Script(2, "c")}; {Script(3, "b")}; {Script(4, "a")}; EXEC",
            $"MULTI; PUBLISH x 1; {Script(2, "a")}; PUBLISH x 3; EXEC; {Script(4, "c")}",
            $"WATCH d; MULTI; PUBLISH x 1; {Script(2, "a")}; EXEC; MULTI; DEL b; {Script(3, "c")}; PUBLISH x 4; EXEC",
            $"MULTI; PUBLISH x 1; {Script(2, "a", "c")}; PUBLISH x 3; EXEC; {Script(4, "c")}",
        ];
        ShardedCluster cluster = PortScene.Start(isDurable ? 1 : 0, isDurable);
        NetClient[] subscribers = [.. Enumerable.Range(0, 3).Select(node => cluster.Blocked("SUBSCRIBE x", node))];
        foreach (NetClient subscriber in subscribers) cluster.Hear(subscriber);
        Assert.All(conversations, calls =>
        {
            Assert.DoesNotContain("-", cluster.Talk(calls));
            string[] heard = [.. subscribers.Select(subscriber => cluster.Hear(subscriber, 4))];
            Assert.All(heard, messages => Assert.Equal("1234", string.Concat(messages.Split(' ').Where(word => char.IsDigit(word[0])))));
        });
    }

    [Fact]
    public void No_message_leaves_another_node_before_a_slow_node_has_the_one_before()
    {
        string[] conversations =
        [
            $"PUBLISH x 1; {Script(2, "a")}", $"{Script(1, "a")}; PUBLISH x 2", $"{Script(1, "b", "f")}; {Script(2, "a")}",
            $"MULTI; DEL b; {Script(1, "a")}; PUBLISH x 2; EXEC", $"PUBLISH x 1; MULTI; {Script(2, "a")}; EXEC",
        ];
        ShardedCluster cluster = PortScene.Start();
        cluster.Blocked("SUBSCRIBE x", node: 1);
        NetClient near = cluster.Blocked("SUBSCRIBE x");
        Assert.All(conversations, calls =>
        {
            cluster[1].ReceivesAtMs = cluster.Net.NowMs + 150;
            cluster.Blocked(calls);
            Assert.EndsWith("\n1\r\n", near.ReadAll());
            cluster.Net.Run(100);
            Assert.EndsWith("\n2\r\n", near.ReadAll());
        });
    }

    [Fact]
    public void A_hung_node_with_subscribers_delays_a_publisher_only_once()
    {
        ShardedCluster cluster = PortScene.Start();
        cluster.Blocked("SUBSCRIBE x", node: 1);
        cluster[1].IsFrozen = true;
        NetClient client = cluster.Blocked(Script(1, "a"));
        cluster.Net.Run(500);
        Assert.Equal(":1\r\n", client.ReadAll());
        Assert.Equal(":1\r\n", cluster.Blocked(Script(2, "a")).ReadAll());
    }

    [Fact]
    public void Shard_messages_wait_for_a_slow_node_too()
    {
        ShardedCluster cluster = PortScene.Start();
        NetClient[] subscribers = [cluster.Blocked("SSUBSCRIBE a"), cluster.Blocked("SSUBSCRIBE a", node: 1)];
        cluster[1].ReceivesAtMs = cluster.Net.NowMs + 150;
        cluster.Blocked("EVAL redis.call('SPUBLISH','a','first') 1 a; SPUBLISH a second");
        Assert.EndsWith("first\r\n", subscribers[0].ReadAll());
        cluster.Net.Run(100);
        Assert.Matches("(?s)first.*second", subscribers[1].ReadAll());
    }

    private static string Script(int number, params string[] keys) =>
        $"EVAL redis.call('INCR',KEYS[1])return(redis.call('PUBLISH','x',{number})) {keys.Length} {string.Join(' ', keys)}";
}
