using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.CrossShard;
using Hexad.Serving;
using Hexad.TransactionRules;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>The clients use the first shard's node. The first of the three writes does not need the last shard.</summary>
public sealed class TransactionBatchTests
{
    private static readonly string[] Writes = ["DEL b c", "DEL a f g", "DEL d {b}x"], Reads = ["MGET b c", "MGET a f g", "MGET d c"];

    private ShardedCluster _cluster = null!;

    private Statistics Statistics => _cluster[0].Node.State.Statistics;

    private bool HasDecided => TransactionScene.Has(_cluster[0], Stage.Decided);

    [Fact]
    public void Transactions_with_different_shards_share_their_requests()
    {
        Start();
        long before = Statistics.CallsSent;
        Assert.Equal(["*2 $1 2 $1 3", "*3 $1 1 $1 5 $1 6", "*2 $1 4 $1 3"], Replies(Post(Reads)));
        Assert.Equal(6, Statistics.CallsSent - before);
        Assert.Equal([":2", ":3", ":1"], Replies(Post(Writes)));
        Assert.Equal((6 + 8, 6), (Statistics.CallsSent - before, Statistics.Transactions.Combined));
    }

    [Theory]
    [InlineData("a", 1)]
    [InlineData("d", 2)]
    public void Only_the_member_that_meets_a_lock_waits(string key, int member)
    {
        Start();
        LockSet.Builder locks = new();
        locks.Add(Resource.OfKey(ShardedCluster.SlotOf(key), [(byte)key[0]]), isExclusive: true);
        var part = new Part(locks.Build(), new Work(default), Writes: false);
        var request = new Request(Verb.Lock, new PartId(new TransactionId(1, 1), part.Slot), [part]) { StepTimeoutMs = 500 };
        _cluster[1].Step(() => _cluster[1].Node.CrossShard!.Transport.Send(request, isFromCoordinator: false, static _ => { }));
        _cluster.Until(() => TransactionScene.Has(_cluster[2], Stage.Locked));

        NetClient[] clients = Post(Writes);
        _cluster.Net.Run(50);
        string[] expected = [":2", ":3", ":1"];
        Assert.Equal(expected.Select((reply, i) => i == member ? "" : reply), clients.Select(static client => client.Read().TrimEnd()));
        Assert.Equal((expected[member], 2), (_cluster.Hear(clients[member]), Statistics.Transactions.Combined));
        _cluster.Until(() => _cluster.Net.Hosts.TrueForAll(static host => host.Node.CrossShard!.IsIdle));
    }

    [Theory]
    [InlineData(false, null)]
    [InlineData(false, Stage.Locked)]
    [InlineData(true, null)]
    [InlineData(true, Stage.Locked)]
    [InlineData(true, Stage.Prepared)]
    public void A_shard_that_hangs_holds_up_no_member_that_does_not_need_it(bool writes, Stage? stage)
    {
        Start();
        NetClient[] clients = Post(writes ? Writes : Reads);
        if (stage is { } reached) _cluster.Until(() => TransactionScene.Has(_cluster[2], reached));
        _cluster[2].IsFrozen = true;
        _cluster.Net.Run(200);
        Assert.Equal([writes ? ":2\r\n" : "*2\r\n$1\r\n2\r\n$1\r\n3\r\n", "", ""], clients.Select(static client => client.Read()));
        Assert.Equal(stage == Stage.Prepared ? 1 : 0, Statistics.Transactions.Combined);
    }

    [Fact]
    public void Replies_that_a_shard_has_lost_cost_no_other_member_its_own()
    {
        Start(replicas: 1);
        NetClient[] clients = Post(Writes);
        _cluster.Until(() => TransactionScene.Has(_cluster[5], Stage.Prepared));
        _cluster.Until(() => !TransactionScene.Has(_cluster[5], Stage.Prepared));
        _cluster[2].Kill();
        Assert.Equal([":2", "-UNCOMMITTED", "-UNCOMMITTED"], Replies(clients).Select(static reply => reply.Split(' ')[0]));
    }

    [Fact]
    public void The_WAIT_of_a_member_covers_only_its_own_shards()
    {
        Start(replicas: 1, isDurable: false);
        _cluster[5].IsFrozen = true;
        NetClient[] clients = Post(Writes);
        Replies(clients);
        Assert.Equal([":1", ":0", ":0"], clients.Select(client => _cluster.Talk(client, "WAIT 1 50")));
        Assert.Equal(3, Statistics.Transactions.Combined);
    }

    [Fact]
    public void What_a_shard_refuses_of_one_member_fails_no_other()
    {
        Start();
        _cluster.Ask(_cluster[2], "CONFIG SET maxmemory 1");
        string[] replies = Replies(Post(Writes[0], "MSET a 0 f 0 g 0", Writes[2]));
        Assert.Equal([":2", "-OOM", ":1"], replies.Select(static reply => reply.Split(' ')[0]));
        Assert.Equal("*2 $1 5 $1 6", _cluster.Talk("MGET f g"));
    }

    [Fact]
    public void A_write_is_not_decided_by_a_shard_that_it_does_not_need()
    {
        Start();
        Assert.Equal([":2", ":3", ":1", ":0"], Replies(Post([.. Writes, "DEL {a}x {c}x"])));
        Assert.Equal(3, Statistics.Transactions.Combined);
    }

    [Fact]
    public void Writes_without_a_key_on_their_node_share_a_coordinator_that_all_of_them_need()
    {
        Start(replicas: 1);
        Assert.Equal([":2", ":3", ":1"], Replies(PostAtReplica(Writes)));
        Assert.Equal(3, _cluster[4].Node.State.Statistics.Transactions.Combined);
    }

    [Theory]
    [InlineData(Stage.Locked, false)]
    [InlineData(Stage.Prepared, false)]
    [InlineData(Stage.Prepared, true)]
    public void A_shard_that_hangs_holds_up_no_other_member_at_another_coordinator(Stage stage, bool handsOver)
    {
        Start(replicas: 1);
        NetClient[] clients = PostAtReplica(Writes);
        _cluster.Until(() => stage == Stage.Locked ? TransactionScene.Has(_cluster[2], stage) : HasDecided);
        _cluster[2].IsFrozen = true;
        if (handsOver) _cluster.Ask(_cluster[3], "CLUSTER FAILOVER");
        _cluster.Net.Run(200);
        Assert.Equal([":2\r\n", "", ""], clients.Select(static client => client.Read()));
        Assert.Equal(handsOver, _cluster[0].Node.IsReplica);
    }

    [Fact]
    public void A_shard_with_too_few_replicas_costs_no_other_member_its_reply()
    {
        Start(replicas: 1);
        NetClient[] clients = PostAtReplica(Writes);
        _cluster.Until(() => HasDecided);
        _cluster.Ask(_cluster[2], "CONFIG SET min-replicas-to-write 2");
        Assert.Equal([":2", "-UNCOMMITTED", "-UNCOMMITTED"], Replies(clients).Select(static reply => reply.Split(' ')[0]));
    }

    [Fact]
    public void A_shard_that_cannot_commit_does_not_become_the_coordinator()
    {
        Start(replicas: 1);
        _cluster.Talk(_cluster.Port(4), "MGET a b c");
        _cluster[3].IsFrozen = true;
        _cluster.Port().Post("SET {b}y 1");
        string[] writes = ["DEL c b", "DEL a f g", "DEL d {b}x"];
        Post(4, Array.ConvertAll(writes, _ => _cluster.Port(4)), writes);
        _cluster.Net.Run(300);
        Assert.Equal("$1\r\n3\r\n", _cluster.Blocked("GET c", node: 1).Read());
    }

    [Fact]
    public void A_coordinator_with_too_few_replicas_reports_no_reply()
    {
        Start(replicas: 1);
        NetClient[] clients = PostAtReplica(Writes);
        _cluster.Until(() => HasDecided);
        _cluster[2].IsFrozen = true;
        _cluster.Ask(_cluster[0], "CONFIG SET min-replicas-to-write 2");
        Assert.All(Replies(clients), static reply => Assert.StartsWith("-UNCOMMITTED", reply, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true, 1, 0)]
    [InlineData(true, 3, 2)]
    [InlineData(false, 3, 0)]
    public void Writes_on_many_shards_wait_for_each_other_only_after_several_unusually_slow_batches(
        bool wasPrompt, int slowBatches, int combined)
    {
        Start();
        AddShardWith("d");
        AddShardWith("g");
        if (wasPrompt) _cluster.Talk("MGET a b c d g");
        _cluster[4].DistanceMs = 15;
        for (int i = 0; i < slowBatches; i++) Replies(Post(Reads));

        long before = Statistics.Transactions.Combined;
        NetClient[] first = Post("DEL a b c d g");
        _cluster.Net.Run(2);
        Assert.Equal([":5", ":1"], Replies([.. first, .. Post("DEL f {a}x {c}x {d}x")]));
        Assert.Equal(combined, Statistics.Transactions.Combined - before);
    }

    // Each write gives one value to both keys of a pair, so a read that sees two values has seen a half of one.
    [Fact]
    public void Batches_of_all_nodes_that_compete_for_few_keys_stay_atomic()
    {
        Start();
        var random = new Random(1);
        int[] places = [.. Enumerable.Range(0, 12)];
        NetClient[][] clients = [.. Enumerable.Range(0, 3).Select(node => places.Select(_ => _cluster.Port(node)).ToArray())];
        for (int round = 0, value = 0; round < 15; round++)
        {
            for (int node = 0; node < 3; node++)
            {
                Post(node, clients[node], [.. places.Select(i => (random.Next(60), ++value, i % 4) switch
                {
                    (int pair, _, 0) => $"MGET x{pair} {pair}y",
                    (int pair, int next, _) => $"MSET x{pair} {next} {pair}y {next}",
                })]);
                _cluster.Net.Run(random.Next(3));
            }

            Assert.All(clients.SelectMany(Replies), static reply => Assert.Matches(@"^(\+OK|\*2 (.+) \2)$", reply));
        }

        Assert.True(Statistics.Transactions is { Combined: > 0, Retries: > 0 });
        _cluster.Until(() => _cluster.Net.Hosts.TrueForAll(static host => host.Node.CrossShard is { IsIdle: true, OpenCount: 0 }));
    }

    private void AddShardWith(string key)
    {
        NetHost added = _cluster.Net.Add(7001 + _cluster.Net.Hosts.Count, _cluster.Configure);
        _cluster.Net.Run(100);
        _cluster.Ask(added, $"CLUSTER MEET 127.0.0.1 {_cluster[0].Port}");
        _cluster.Net.Run(3000);
        _cluster.Move(ShardedCluster.SlotOf(key), added);
        _cluster.Net.Run(1000);
    }

    private void Start(int replicas = 0, bool isDurable = true)
    {
        _cluster = PortScene.Start(replicas, isDurable && replicas > 0);
        Assert.Equal("+OK", _cluster.Talk("MSET a 1 b 2 c 3 d 4 f 5 g 6"));
    }

    private NetClient[] Post(params string[] calls) => Post(0, Array.ConvertAll(calls, _ => _cluster.Port()), calls);

    private NetClient[] PostAtReplica(string[] calls)
    {
        _cluster.Talk(_cluster.Port(4), "MGET a b c");
        return Post(4, Array.ConvertAll(calls, _ => _cluster.Port(4)), calls);
    }

    private NetClient[] Post(int node, NetClient[] clients, string[] calls)
    {
        _cluster[node].Step(() =>
        {
            for (int i = 0; i < clients.Length; i++) clients[i].Deliver(PortScene.Encode(calls[i]));
        });
        return clients;
    }

    private string[] Replies(NetClient[] clients) => Array.ConvertAll(clients, client => _cluster.Hear(client));
}
