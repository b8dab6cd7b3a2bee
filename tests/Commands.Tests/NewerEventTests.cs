using System.Linq;
using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>The notifications of Redis 8: arrays, overwritten keys, changed types, and fields of hashes.</summary>
public sealed class NewerEventTests
{
    private readonly TestNode _node = new();

    [Theory]
    [InlineData("Ea", "ARSET k 0 x; ARDEL k 5; ARRING k 2 y; SET s v", "keyevent@0__:arset k, keyevent@0__:arring k")]
    [InlineData("Koc", "SET k 1; INCR k; SET k 2; SADD s x; SUNIONSTORE k s",
        "keyspace@0__:k overwritten, keyspace@0__:k overwritten, keyspace@0__:k type_changed")]
    [InlineData(
        "Kc", "SET k 1; SADD s x; COPY s k REPLACE; RENAME s k; MSET k 1",
        "keyspace@0__:k type_changed, keyspace@0__:k type_changed")]
    [InlineData("STIVh", "HSET h a 1 bb 2",
        "subkeyspace@0__:h hset|1:a,2:bb, subkeyevent@0__:hset 1:h|1:a,2:bb, subkeyspaceitem@0__:h\na hset, "
        + "subkeyspaceitem@0__:h\nbb hset, subkeyspaceevent@0__:hset|h 1:a,2:bb")]
    [InlineData("Sh", "HSETEX h PX 50 FIELDS 2 a 1 b 2; HPERSIST h FIELDS 2 b c; HDEL h c b",
        "subkeyspace@0__:h hset|1:a,1:b, subkeyspace@0__:h hexpire|1:a,1:b, subkeyspace@0__:h hpersist|1:b, subkeyspace@0__:h hdel|1:b, "
        + "subkeyspace@0__:h hexpired|1:a")]
    [InlineData("Ih", "HSET h\ni a 1", "")]
    [InlineData("Sg", "HSET h a 1", "")]
    public void Calls_publish_these_messages(string classes, string calls, string messages)
    {
        TestClient client = _node.Connect(), subscriber = _node.Connect();
        client.Run($"CONFIG SET notify-keyspace-events {classes}");
        subscriber.Run("PSUBSCRIBE __*");
        Replies.Of(client, calls);
        _node.Pass(300);
        string[] heard = Replies.Flat(subscriber.Read()).Split("pmessage __* __");
        Assert.Equal(messages, string.Join(", ", heard.Skip(1).Select(message => message.TrimEnd())));
    }

    [Theory]
    [InlineData("allkeys-lrm", "GET k", 5)]
    [InlineData("volatile-lrm", "SETNX k v", 5)]
    [InlineData("allkeys-lrm", "APPEND k v", 0)]
    [InlineData("allkeys-lrm", "EXPIRE k 100", 0)]
    [InlineData("allkeys-lru", "GET k", 0)]
    public void With_an_lrm_policy_only_a_change_counts_as_a_use(string policy, string call, int idleSeconds)
    {
        TestClient client = _node.Connect();
        Replies.Of(client, $"CONFIG SET maxmemory-policy {policy}; SET k v");
        _node.Jump(5_000);
        client.Run(call);
        Assert.Equal($":{idleSeconds}\r\n", client.Run("OBJECT IDLETIME k"));
    }
}
