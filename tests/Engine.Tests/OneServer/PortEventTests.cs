using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.Engine.Tests.Cluster;
using Xunit;
using static Hexad.Engine.Tests.Cluster.ShardedCluster;

namespace Hexad.Engine.Tests.OneServer;

public sealed class PortEventTests
{
    private const string Everything = ">2\r\n$10\r\ninvalidate\r\n_\r\n";

    private readonly ShardedCluster _cluster = new(replicas: 1, isDurable: true, hasPort: true);

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void Each_notification_comes_once_and_the_ordinary_port_gets_only_its_own(int node)
    {
        (NetClient subscriber, NetClient direct, NetClient writer) = (_cluster.Port(node), _cluster[node].Connect(), _cluster.Port(1));
        Ask(writer, "CONFIG SET notify-keyspace-events EA");
        Ask(direct, "SUBSCRIBE __keyevent@0__:set");
        Ask(subscriber, "SUBSCRIBE __keyevent@0__:set");
        foreach (char key in "cab") Ask(writer, $"SET {key} 1");
        Assert.Equal((Events("cab"), Events("b")), (Heard(subscriber), Heard(direct)));
        _cluster[2].Kill();
        _cluster.Net.Run(10);
        Assert.Equal(Ok, Ask(writer, "SET a 2"));
        Assert.Equal(Events("a"), Heard(subscriber));

        subscriber.Leave();
        _cluster.Until(() => _cluster[1].Node.PubSub.Listeners is null);

        static string Events(string keys) =>
            string.Concat(keys.Select(static key => $"*3\r\n$7\r\nmessage\r\n$18\r\n__keyevent@0__:set\r\n$1\r\n{key}\r\n"));
    }

    [Fact]
    public void A_notification_waits_for_its_commit_and_a_slot_that_moves_causes_none()
    {
        NetClient subscriber = _cluster.Port();
        Ask(subscriber, "CONFIG SET notify-keyspace-events EA");
        Ask(subscriber, "PSUBSCRIBE *");
        _cluster[5].ReceivesAtMs = _cluster.Net.NowMs + 80;
        _cluster[2].Connect().Run("SET a 1");
        Assert.Equal("", Heard(subscriber));
        Assert.Contains("__keyevent@0__:set", Heard(subscriber));
        _cluster.Move(SlotOf("a"), _cluster[1]);
        Assert.Equal("", Heard(subscriber));
    }

    [Fact]
    public void A_shard_message_reaches_the_subscribers_of_both_ports_once()
    {
        const string Message = "*3\r\n$8\r\nsmessage\r\n$1\r\na\r\n$2\r\nhi\r\n";
        NetClient[] subscribers = [_cluster.Port(0), _cluster.Port(1), _cluster.Port(2), _cluster.Port(5), _cluster[5].Connect()];
        foreach (NetClient subscriber in subscribers) Ask(subscriber, "SSUBSCRIBE a");
        foreach (NetClient publisher in (NetClient[])[_cluster.Port(0), _cluster[2].Connect()])
        {
            Assert.Equal(":1\r\n", Ask(publisher, "SPUBLISH a hi"));
            Assert.All(subscribers, subscriber => Assert.Equal(Message, Heard(subscriber)));
        }

        _cluster.Move(SlotOf("a"), _cluster[1]);
        Ask(_cluster.Port(4), "SPUBLISH a hi");
        Assert.All(subscribers[..4], subscriber => Assert.Equal(Message, Heard(subscriber)));
    }

    [Theory]
    [InlineData(0, "", "GET a;GET b", "ab")]
    [InlineData(3, "", "MGET a b", "ab")]
    [InlineData(0, "", "MULTI;GET a;GET c;EXEC", "ac")]
    [InlineData(0, "", "EVAL return(redis.call('GET','a')) 1 a", "a")]
    [InlineData(0, " OPTIN", "GET a;CLIENT CACHING YES;GET c", "c")]
    [InlineData(0, " NOLOOP", "GET a;GET c;SET a 1", "c")]
    [InlineData(3, " BCAST", "PING", "abcabc")]
    [InlineData(0, " BCAST PREFIX a NOLOOP", "SET a 1", "aa")]
    public void Tracked_keys_of_all_shards_are_invalidated(int node, string mode, string reads, string expected)
    {
        (NetClient client, NetClient writer) = (Tracking(node, mode), _cluster.Port(1));
        foreach (string line in reads.Split(';')) Assert.DoesNotContain("invalidate", Ask(client, line));
        foreach (char key in "abcabc") Ask(writer, $"SET {key} 2");
        Assert.Equal(string.Concat(expected.Select(static key => $">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\n{key}\r\n")), Heard(client));
    }

    [Fact]
    public void After_a_flush_or_a_failover_a_client_drops_all_copies()
    {
        NetClient client = Tracking(0, "");
        _cluster.Ask(_cluster[1], "FLUSHALL");
        Assert.Equal(Everything, Heard(client));
        Ask(client, "GET a");
        _cluster[2].Kill();
        Assert.StartsWith(Everything, Heard(client));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_cache_never_keeps_an_old_value(int seed)
    {
        var random = new Random(seed);
        (NetClient client, NetClient writer) = (Tracking(seed, ""), _cluster.Port(4));
        (Dictionary<char, string> cache, int checkedCount) = ([], 0);
        for (int round = 0; round < 100; round++)
        {
            string keys = random.GetString("abc", 2);
            char written = "abc"[random.Next(3)];
            _cluster.Net.At(random.Next(12), () => writer.Run($"INCR {written}"));
            _cluster.Net.At(random.Next(12), () => client.Send(Encoding.Latin1.GetBytes($"MGET {keys[0]} {keys[1]}\r\n")));
            if (round % 30 == 29) _cluster.Move(SlotOf($"{written}"), _cluster[(_cluster.OwnerOf(SlotOf($"{written}")).Port - 7000) % 3]);
            _cluster.Net.Run(150);
            for (var reader = new RespReader(Encoding.Latin1.GetBytes(Heard(client))); !reader.IsAtEnd;)
            {
                string[] lines = Encoding.Latin1.GetString(reader.Skip()).Split("\r\n")
                    .Where(static line => line is not ['$', ..]).ToArray();
                if (lines[0] == "*2") (cache[keys[0]], cache[keys[1]]) = (lines[1], lines[2]);
                else if (lines[2] == "_") cache.Clear();
                else cache.Remove(lines[3][0]);
            }

            writer.Read();
            foreach ((char key, string value) in cache)
                Assert.EndsWith(value == "_" ? "-1\r\n" : $"\n{value}\r\n", Ask(writer, $"GET {key}"));
            checkedCount += cache.Count;
        }

        Assert.True(checkedCount > 50);
    }

    private NetClient Tracking(int node, string mode)
    {
        NetClient client = _cluster.Port(node);
        Ask(client, "HELLO 3");
        Assert.Equal(Ok, Ask(client, "CLIENT TRACKING ON" + mode));
        return client;
    }

    private string Ask(NetClient client, string line) => _cluster.Ask(client, line);

    private string Heard(NetClient client)
    {
        _cluster.Net.Run(50);
        return client.Read();
    }
}
