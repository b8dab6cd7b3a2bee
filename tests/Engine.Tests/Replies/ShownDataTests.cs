using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Engine.Tests.Scripting;
using Hexad.Keyspace;
using Hexad.Options;
using Xunit;
using static Hexad.Engine.Tests.Scripting.ScriptScene;

namespace Hexad.Engine.Tests.Replies;

/// <summary>Every way in which data shows: replies, watches and messages.</summary>
public sealed class ShownDataTests
{
    private const string Library = "#!lua name=l\nredis.register_function{function_name='f', flags={'no-writes'}, callback=function() end}";

    [Fact]
    public void What_waits_for_a_commit_is_refused_by_a_primary_that_has_lost_its_shard()
    {
        var scene = new ScriptScene(isDurable: true);
        string[] lines =
        [
            "FUNCTION LIST", "FUNCTION DUMP", "FCALL f 0", "FCALL_RO f 0", "KEYS *", $"CLUSTER COUNTKEYSINSLOT {Slot}",
            $"CLUSTER GETKEYSINSLOT {Slot} 9", $"CLUSTERSCAN 00000000-{Key}-0",
        ];
        NetClient queuing = scene.Primary.Connect();
        queuing.Send(Requests("MULTI", "FCALL f 0"));
        queuing.Read();
        scene.CutOff();
        scene.Primary.Connect().Call("FUNCTION", "LOAD", Library);
        foreach (string line in lines)
        {
            NetClient client = scene.Primary.Connect();
            client.Send(Requests(line));
            Assert.Equal((line, ""), (line, client.Read()));
        }

        scene.LoseShardAfter("SET", Key, "lost");
        Assert.All(lines, line => Assert.StartsWith("-CLUSTERDOWN", scene.Ask(scene.Primary, line)));
        Assert.StartsWith("-CLUSTERDOWN", queuing.Run("EXEC"));
        Assert.Contains("library_name", scene.Ask(scene.Primary, "READONLY", "FUNCTION LIST"));
    }

    [Fact]
    public void A_replica_of_a_shard_that_has_stopped_says_why_and_what_to_do()
    {
        var scene = new ScriptScene(isDurable: true);
        scene.Primary.Kill();
        scene.Other.Kill();
        scene.Net.Hosts[2].Kill();
        scene.Net.Run(3_000);
        string reply = scene.Ask(scene.Replica, $"GET {Key}");
        Assert.StartsWith("-CLUSTERDOWN The durable shard has stopped. ", reply);
        Assert.Contains("hexad cli --cluster recover", reply);
        Assert.Equal(reply, scene.Ask(scene.Replica, $"SET {Key} 1"));
        Assert.StartsWith("-MOVED ", scene.Ask(scene.Replica, "GET {a}"));
    }

    [Theory]
    [InlineData("disabled")]
    [InlineData("swapdb")]
    [InlineData("flush-before-load")]
    public void A_full_copy_that_brings_a_watched_key_fails_the_transaction(string load)
    {
        var family = new Family();
        NetHost host = family.Add(25021), other = family.Add(25023);
        family.Run(other, "SET lock taken");
        Assert.Equal(Ok, family.Run(host, $"CONFIG SET repl-diskless-load {load}"));
        NetClient client = host.Connect();
        client.Run("WATCH lock");
        family.Follow(host, other);
        family.Run(host, "REPLICAOF NO ONE");
        // Not even if the key goes again in the same way.
        host.Step(() => host.Node.State.Databases.Flush(FreeMode.Now));
        client.Send(Requests("MULTI", "SET lock mine", "EXEC"));
        Assert.EndsWith("*-1\r\n", client.Read());
    }

    [Fact]
    public void A_reload_that_brings_keys_fails_transactions_and_serves_those_who_wait()
    {
        var family = new Family();
        NetHost host = family.Add(25021, static options => options.EnableDebugCommand = ProtectedAction.Yes);
        foreach (string line in (string[])["SET lock taken", "RPUSH jobs job", "SAVE", "DEL lock jobs"]) family.Run(host, line);
        NetClient watcher = host.Connect(), worker = host.Connect();
        watcher.Run("WATCH lock");
        worker.Run("BLPOP jobs 0");
        Assert.Equal(Ok, family.Run(host, "DEBUG RELOAD NOSAVE"));
        family.Net.Run(100);
        watcher.Send(Requests("MULTI", "SET lock mine", "EXEC"));
        Assert.EndsWith("*-1\r\n", watcher.Read());
        Assert.EndsWith("job\r\n", worker.Read());
    }

    [Theory]
    [InlineData($"EVAL \"redis.call('publish', 'news', 1) redis.call('set', '{Key}', 1) redis.call('spublish', '{Key}', 2)\" 0")]
    [InlineData($"MULTI|PUBLISH news 1|SET {Key} 1|SPUBLISH {Key} 2|EXEC")]
    [InlineData($"SET {Key} 1|PUBLISH news 1|SPUBLISH {Key} 2")]
    public void Subscribers_of_other_nodes_get_a_message_when_the_writes_before_it_are_committed(string lines)
    {
        var scene = new ScriptScene(isDurable: true,
            static options => (options.AppendOnly, options.AppendFsync) = (true, AppendFsync.Always));
        NetClient subscriber = scene.Replica.Connect();
        subscriber.Run("SUBSCRIBE news");
        subscriber.Run($"SSUBSCRIBE {Key}");
        scene.Replica.SyncMs = 500;
        scene.Primary.Connect().Send(Requests(lines.Split('|')));
        scene.Net.Run(400);
        Assert.Equal("", subscriber.Read());
        scene.Net.Run(1_000);
        Assert.Matches("(?s)\nmessage.*\n1\r.*smessage.*\n2\r\n$", subscriber.Read());
    }

    [Fact]
    public void A_message_behind_a_write_that_is_never_committed_is_not_sent()
    {
        var scene = new ScriptScene(isDurable: true);
        scene.LoseShardAfter("EVAL", $"redis.call('set', '{Key}', 1) redis.call('publish', 'news', 'lost')", "0");
        Assert.DoesNotContain("publish_sent", scene.Ask(scene.Primary, "CLUSTER INFO"));
        Assert.Equal(scene.Other.Node.PubSub.MemoryBytes, scene.Primary.Node.PubSub.MemoryBytes);
        scene.Ask(scene.Primary, "PUBLISH news later");
        Assert.Contains("publish_sent", scene.Ask(scene.Primary, "CLUSTER INFO"));
    }
}
