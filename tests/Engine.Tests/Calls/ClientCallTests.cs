using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Engine.Tests.Cluster;
using Hexad.Serving;
using Hexad.Wire.Resp;
using Xunit;
using static Hexad.Engine.Tests.Cluster.ShardedCluster;

namespace Hexad.Engine.Tests.Calls;

public sealed class ClientCallTests
{
    [Theory]
    [InlineData(CallTraits.Writes)]
    [InlineData(CallTraits.Writes | CallTraits.Unordered)]
    public void A_pipeline_keeps_its_order_while_its_slots_move(CallTraits traits)
    {
        var cluster = new ShardedCluster();
        var client = new Caller(cluster) { Traits = traits };
        for (int i = 0; i < 300; i++) cluster.Net.At(i, () => client.Send("INCR {a}", "INCR {a}", "INCR {b}", "INCR {c}"));
        cluster.Net.Run(20);
        cluster.BeginMove(SlotOf("c"), cluster[1], cluster[2]);
        cluster.MoveKey("{c}", cluster[1], cluster[2]);
        cluster.Net.Run(50);
        cluster.EndMove(SlotOf("c"), cluster[1], cluster[2]);
        cluster.Move(SlotOf("a"), cluster[0]);
        cluster.Net.Run(300);
        Assert.Equal(string.Concat(Enumerable.Range(1, 300).Select(i => $":{2 * i - 1}\r\n:{2 * i}\r\n:{i}\r\n:{i}\r\n")), client.Await());
        Assert.NotEqual(0, cluster[0].Node.State.Statistics.CallsRefused);
    }

    [Fact]
    public void A_transaction_follows_ASK_as_a_whole()
    {
        var cluster = new ShardedCluster();
        cluster.BeginMove(SlotOf("c"), cluster[1], cluster[2]);
        var client = new Caller(cluster);
        cluster[0].Step(() => client.Calls.Send(SlotOf("c"), "MULTI\r\nINCR c\r\nINCR c\r\nEXEC\r\n"u8, CallTraits.Writes));
        Assert.Equal("+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n:2\r\n", client.Await());
        Assert.Equal(":1\r\n", cluster.Ask(cluster[2], "DBSIZE"));
    }

    [Fact]
    public void An_error_of_a_script_that_looks_like_a_redirection_is_a_reply()
    {
        var cluster = new ShardedCluster();
        var client = new Caller(cluster);
        byte[] script = [.. "EVAL \"redis.call('INCR','a') return {err='TRYAGAIN later'}\" 1 a\r\n"u8];
        cluster[0].Step(() => client.Calls.Send(SlotOf("a"), script, CallTraits.Writes));
        Assert.Equal("-TRYAGAIN later\r\n$1\r\n1\r\n", client.Run("GET a"));
    }

    [Fact]
    public void A_blocked_call_delays_no_other_client_and_outlasts_the_timeout_and_a_move()
    {
        var cluster = new ShardedCluster(change: static options => options.ClusterCallTimeoutMs = 1000);
        (Caller waiter, Caller leaver, Caller other) = (new(cluster), new(cluster), new(cluster));
        leaver.Send("BLPOP a 0");
        waiter.Send("BLPOP a 0");
        Assert.Equal(Ok, other.Run("SET {a}x 1"));
        cluster.Net.Run(5000);
        Assert.Equal((1, 0), (waiter.BlockedCount, other.BlockedCount));
        cluster.Move(SlotOf("a"), cluster[1]);
        cluster.Net.Run(200);
        leaver.Client.Leave();
        Assert.Equal(":1\r\n", other.Run("RPUSH a job"));
        Assert.Equal("*2\r\n$1\r\na\r\n$3\r\njob\r\n", waiter.Await());

        waiter.Send("BLPOP a 0");
        cluster[0].Step(() => waiter.Calls.Unblock(withError: false));
        Assert.Equal("*-1\r\n", waiter.Await());
        waiter.Client.Leave();
        other.Client.Leave();
        cluster.Until(() => cluster.Net.Hosts.TrueForAll(static host => host.Node.Serving.Sessions.ForwardedCount == 0));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    public void Long_values_pass_and_a_client_that_does_not_read_holds_only_its_window(string key)
    {
        var cluster = new ShardedCluster();
        (Caller slow, Caller other) = (new(cluster), new(cluster));
        string value = string.Concat(Enumerable.Range(0, 200_000));
        Assert.Equal(Ok, slow.Run($"SET {key} {value}"));
        slow.Send([.. Enumerable.Repeat($"GET {key}", 5)]);
        cluster.Net.Run(500);
        Assert.InRange(slow.Client.Session.Link!.Output.Length, 1, 3 * Frame.WindowBytes);
        Assert.Equal($":{value.Length}\r\n", other.Run($"STRLEN {key}"));
        Assert.Equal(string.Concat(Enumerable.Repeat($"${value.Length}\r\n{value}\r\n", 5)), slow.Await());
    }

    [Fact]
    public void The_owner_checks_the_user_and_uses_the_database_and_the_protocol_of_the_client()
    {
        var cluster = new ShardedCluster(change: static options => options.ClusterDatabases = 4);
        cluster.Ask(cluster[0], "ACL SETUSER shop on nopass ~* +@all");
        cluster.Ask(cluster[2], "ACL SETUSER shop on nopass ~* +@read");
        cluster.Ask(cluster[2], "CONFIG SET requirepass secret");
        cluster.Ask(cluster[0], "CONFIG SET masterauth secret");
        var client = new Caller(cluster);
        Assert.Equal(Ok, client.Run("SET a 1"));
        client.Client.Run("HELLO 3 AUTH shop any");
        client.Client.Run("SELECT 2");
        Assert.Equal("_\r\n", client.Run("GET a"));
        Assert.StartsWith("-NOPERM User shop", client.Run("SET a 2"), StringComparison.Ordinal);
        Assert.Matches("^-Error NOPERM Node .*:7002 does not know the user shop", client.Run("GET c"));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void In_a_failover_only_a_write_that_has_left_gets_an_error(bool isDurable, bool hangs)
    {
        var cluster = new ShardedCluster(replicas: 1, isDurable);
        (Caller writer, Caller reader, Caller later) = (new(cluster), new(cluster) { Traits = CallTraits.None }, new(cluster));
        Assert.Equal(Ok, writer.Run("SET a 1"));
        cluster.Net.Run(100);
        cluster[2].IsFrozen = true;
        writer.Send("INCR a");
        reader.Send("GET a");
        if (!hangs) cluster[2].Kill();
        Assert.StartsWith("-Unknown UNCOMMITTED", writer.Await(), StringComparison.Ordinal);
        Assert.Equal(7003, Assert.Single(writer.LostAt).Port);
        Assert.Equal(":1\r\n", later.Run("INCR {a}other"));
        Assert.Equal("$1\r\n1\r\n", reader.Await());
    }

    [Fact]
    public void A_planned_failover_is_a_pause()
    {
        var cluster = new ShardedCluster(replicas: 1, isDurable: true);
        (Caller client, Caller waiter) = (new(cluster), new(cluster));
        waiter.Send("BLPOP {a}list 0");
        for (int i = 0; i < 300; i++) cluster.Net.At(i, () => client.Send("INCR a"));
        cluster.Net.Run(20);
        Assert.Equal(Ok, cluster.Ask(cluster[5], "CLUSTER FAILOVER"));
        cluster.Net.Run(300);
        Assert.Equal(string.Concat(Enumerable.Range(1, 300).Select(i => $":{i}\r\n")), client.Await());
        Assert.Same(cluster[5], cluster.OwnerOf(SlotOf("a")));
        client.Run("RPUSH {a}list job");
        Assert.EndsWith("job\r\n", waiter.Await(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_reply_waits_for_its_own_commit_and_a_call_for_that_of_the_clients_local_write()
    {
        var cluster = new ShardedCluster(replicas: 1, isDurable: true);
        (Caller writer, Caller reader, Caller local) = (new(cluster), new(cluster), new(cluster));
        reader.Run("GET a", "GET c");
        cluster[3].ReceivesAtMs = cluster[5].ReceivesAtMs = cluster.Net.NowMs + 50;
        writer.Send("SET a 1");
        local.Client.Run("SET b 1");
        local.Send("SET c 1");
        cluster.Net.Run(10);
        Assert.Equal("$-1\r\n$-1\r\n", reader.Run("GET foo", "GET c"));
        Assert.Equal("", writer.Client.Read());
        Assert.Equal((Ok, Ok + Ok), (writer.Await(), local.Await()));
    }

    [Fact]
    public void A_write_that_the_log_of_the_owner_cannot_take_is_not_acknowledged()
    {
        var cluster = new ShardedCluster(change: static options => options.AppendOnly = true);
        var client = new Caller(cluster);
        Assert.Equal(Ok, client.Run("SET a 1"));
        cluster[2].WriteFault = "No space left on device";
        Assert.StartsWith("-Unknown UNCOMMITTED", client.Run("SET a 2"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_shard_that_stays_down_is_named_after_the_timeout()
    {
        var cluster = new ShardedCluster(change: static options => options.ClusterCallTimeoutMs = 500);
        cluster[2].Kill();
        Assert.Matches("^-Refused CLUSTERDOWN Node .*:7003 cannot be reached", new Caller(cluster).Run("SET a 1"));
    }

    [Fact]
    public void Only_the_calls_that_were_open_share_the_timeout_of_a_shard()
    {
        var cluster = new ShardedCluster(change: static options =>
            (options.ClusterCallTimeoutMs, options.ClusterRequireFullCoverage) = (500, false));
        var client = new Caller(cluster);
        cluster[2].Kill();
        client.Send("SET a 1", "SET a 2", "BLPOP c 0");
        cluster.Net.Run(700);
        Assert.Equal(1, client.Calls.Count);
        client.Send("SET a 3");
        Assert.Equal(":1\r\n", cluster.Ask(cluster[1], "RPUSH c job"));
        cluster.Net.Run(200);
        Assert.Equal(1, client.Calls.Count);
        Assert.Matches("^(-Refused .*\n){2}\\*2[^-]*job\r\n-Refused ", client.Await());
    }

    [Fact]
    public void A_node_that_takes_no_calls_is_named_at_once()
    {
        var cluster = new ShardedCluster();
        NetScene.RefuseCalls(cluster.Net, cluster[2]);
        Assert.Matches("^-Error ERR Node .*:7003 takes no calls.*\r\n\\+OK", new Caller(cluster).Run("SET a 1", "SET c 1"));
    }

    [Fact]
    public void Calls_use_TLS_when_replication_does()
    {
        var cluster = new ShardedCluster(change: static options => (options.TlsPort, options.TlsReplication) = (options.Port + 100, true));
        Assert.Equal(Ok, cluster.Ask(cluster[2], "CONFIG SET cluster-announce-port 1"));
        cluster.Net.Run(2000);
        Assert.Equal(Ok, new Caller(cluster).Run("SET a 1"));
    }

    [Fact]
    public void A_slow_TLS_handshake_with_a_living_node_is_not_begun_anew()
    {
        var cluster = new ShardedCluster(change: static options =>
            (options.TlsPort, options.TlsReplication, options.BusyReplyThresholdMs) = (options.Port + 100, true, 100));
        cluster[0].TlsHandshakeMs = 4000;
        Assert.Equal(Ok, new Caller(cluster).Run("SET a 1"));
    }

    [Fact]
    public void A_connection_needs_the_token_and_ends_at_a_damaged_frame()
    {
        var cluster = new ShardedCluster();
        var client = new Caller(cluster) { Traits = CallTraits.None };
        string greeting = $"CLUSTER CALLS {NetScene.Id(cluster[0])} {NetScene.Id(cluster[2])} ";
        Assert.StartsWith("-TRYAGAIN", cluster.Ask(cluster[2], greeting), StringComparison.Ordinal);
        client.Run("GET a");
        Assert.StartsWith("-TRYAGAIN", cluster.Ask(cluster[2], greeting + new string('0', 40)), StringComparison.Ordinal);
        greeting += cluster[0].Node.Calls!.Myself.CallToken;
        Assert.StartsWith("-ERR Another node", cluster.Ask(cluster[1], greeting), StringComparison.Ordinal);

        var random = new Random(1);
        for (int i = 0; i < 100; i++)
        {
            NetClient peer = cluster[2].Connect();
            Assert.Equal(Ok, peer.Run(greeting));
            while (!peer.IsClosed)
            {
                var bytes = new byte[Frame.HeaderBytes + random.Next(30)];
                new Frame((FrameKind)random.Next(1, 10), random.Next(2), (FrameFlags)random.Next(128), (short)random.Next(-1, 17_000))
                    .Write(bytes, bytes.Length - Frame.HeaderBytes);
                foreach (byte[] part in bytes.Chunk(random.Next(1, 20))) peer.Send(part);
            }
        }

        Assert.Equal("$-1\r\n", client.Run("GET a"));
    }

    [Fact]
    public void With_a_secret_of_the_bus_the_token_alone_is_refused_also_while_the_secret_changes()
    {
        var cluster = new ShardedCluster(change: static options =>
            (options.ClusterBusSecret, options.ClusterBusAcceptedSecret) = options.Port == 7003 ? ("new", "old") : ("old", "new"));
        Assert.Equal(Ok + Ok, new Caller(cluster).Run("SET a 1", "SET c 1"));
        string greeting = $"CLUSTER CALLS {NetScene.Id(cluster[0])} {NetScene.Id(cluster[2])} {cluster[0].Node.Calls!.Myself.CallToken}";
        Assert.StartsWith("-TRYAGAIN", cluster.Ask(cluster[2], greeting), StringComparison.Ordinal);
    }

    /// <summary>A client of the first node, whose commands go to the slot of their first argument.</summary>
    private sealed class Caller : ICallReceiver
    {
        private readonly ShardedCluster _cluster;
        private readonly Session _session;

        public Caller(ShardedCluster cluster)
        {
            (_cluster, Client) = (cluster, cluster[0].Connect());
            Calls = cluster[0].Node.Calls!.Open(_session = Client.Session, this);
        }

        public NetClient Client { get; }

        public ClientCalls Calls { get; }

        public CallTraits Traits { get; init; } = CallTraits.Writes;

        public int BlockedCount { get; private set; }

        public List<ClusterNode> LostAt { get; } = [];

        public void Send(params string[] lines) => _cluster[0].Step(() =>
        {
            foreach (string[] words in lines.Select(static line => line.Split(' ')))
            {
                var command = new CommandEncoder();
                command.Begin(words.Length);
                foreach (string word in words) command.Add(Encoding.Latin1.GetBytes(word));
                Calls.Send(SlotOf(words[1]), command.Bytes, Traits);
            }
        });

        public string Await()
        {
            var text = new StringBuilder();
            _cluster.Until(() =>
            {
                text.Append(Client.ReadAll());
                return Calls.Count == 0;
            });
            return text.ToString();
        }

        public string Run(params string[] lines)
        {
            Send(lines);
            return Await();
        }

        public void Replied(object? tag, ReadOnlySpan<byte> part, bool isLast) => Write(part);

        public void Failed(object? tag, CallFault fault, string error) => Write(Encoding.Latin1.GetBytes($"-{fault} {error}\r\n"));

        private void Write(ReadOnlySpan<byte> message)
        {
            _session.Link!.Output.Write(message);
            _cluster[0].Node.Serving.Commit.SendIndependent(_session.Link);
        }

        public void Blocked() => BlockedCount++;

        public void StateLost(ClusterNode node) => LostAt.Add(node);
    }
}
