using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.SingleShard;

/// <summary><c>redelivery-window</c>.</summary>
public sealed class RedeliveryTests
{
    private const int WindowMs = 5000;

    [Theory]
    [InlineData(false, "BLPOP")]
    [InlineData(true, "BLPOP")]
    [InlineData(true, "BRPOP")]
    public void A_failover_puts_back_the_last_element_of_each_worker_in_its_place(bool isDurable, string pop)
    {
        ShardScene scene = Scene(isDurable);
        NetClient[] workers = [In(scene, 3), In(scene, 3)];
        scene.Ask(workers[0], (pop == "BLPOP" ? "RPUSH" : "LPUSH") + " jobs done 7 b c");
        foreach (int worker in (int[])[0, 0, 1]) Assert.StartsWith("*2", scene.Ask(workers[worker], $"{pop} other jobs 0"));
        FailOver(scene);
        Assert.Equal(pop == "BLPOP" ? "7 b c" : "c b 7", Jobs(scene, 3));
        Assert.Contains("cluster_redelivered_elements:2", scene.Ask(scene.Primary, "INFO cluster"), StringComparison.Ordinal);
        Assert.Single(scene.Net.Hosts.Skip(1).Select(host => scene.Ask(host, "INFO keyspace")).Distinct());
    }

    [Fact]
    public void An_element_comes_back_once()
    {
        ShardScene scene = Scene(isDurable: true);
        NetClient worker = In(scene, 0);
        worker.Run("BLPOP jobs 0");
        scene.Ask(scene[0], "RPUSH jobs a");
        FailOver(scene);
        NetHost second = scene.Primary;
        scene[0].Boot();
        scene.Net.Run(5000);
        second.Kill();
        scene.Until(() => scene.Net.Hosts.Any(static host => host is { IsUp: true, Node.SingleShard.IsServing: true }));
        Assert.Equal("a", Jobs(scene, 0));
    }

    [Theory]
    [InlineData(WindowMs, "BLPOP empty 0", 100)]
    [InlineData(WindowMs, "FLUSHALL", 100)]
    [InlineData(WindowMs, "FLUSHDB", 100)]
    [InlineData(WindowMs, "SWAPDB 0 1", 100)]
    [InlineData(WindowMs, "PING", WindowMs + 200)]
    [InlineData(0, "PING", 100)]
    public void An_element_is_forgotten(int windowMs, string next, int waitMs)
    {
        ShardScene scene = Scene(isDurable: true, windowMs);
        NetClient worker = In(scene, 0);
        scene.Ask(worker, "RPUSH jobs a");
        scene.Ask(worker, "BLPOP jobs 0");
        worker.Run(next);
        scene.Net.Run(waitMs);
        FailOver(scene);
        Assert.Equal("", Jobs(scene, 0));
    }

    [Fact]
    public void Pops_that_cannot_block_are_final()
    {
        ShardScene scene = Scene(isDurable: true);
        NetClient client = In(scene, 0);
        foreach (string call in (string[])["RPUSH jobs a b c", "LPOP jobs", "MULTI", "BLPOP jobs 0", "EXEC"]) scene.Ask(client, call);
        FailOver(scene);
        Assert.Equal("c", Jobs(scene, 0));
    }

    [Fact]
    public void An_element_whose_reply_was_never_sent_comes_back_without_a_failover()
    {
        ShardScene scene = Scene(isDurable: true);
        NetClient served = In(scene, 0), worker = In(scene, 0);
        scene.Ask(served, "RPUSH jobs a b");
        scene.Ask(served, "BLPOP jobs 0");
        served.Leave();
        scene[1].IsFrozen = true;
        Assert.Equal("", worker.Run("BLPOP jobs 0"));
        scene.Ask(scene[0], "CLIENT KILL TYPE normal");
        scene[1].IsFrozen = false;
        scene.Net.Run(100);
        Assert.Equal("b", Jobs(scene, 0));
        FailOver(scene);
        Assert.Equal("a b", Jobs(scene, 0));
    }

    [Fact]
    public void An_element_comes_back_when_its_connection_is_reset()
    {
        ShardScene scene = Scene(isDurable: true);
        NetClient worker = In(scene, 0);
        foreach (string call in (string[])["RPUSH jobs a", "BLPOP jobs 0"]) scene.Ask(worker, call);
        worker.Leave(LinkFault.Reset);
        Assert.Equal("a", Jobs(scene, 0));
    }

    [Fact]
    public void A_client_that_quits_behind_its_pop_has_got_the_element()
    {
        ShardScene scene = Scene(isDurable: true);
        scene.Ask(scene[0], "RPUSH jobs a");
        NetClient worker = In(scene, 0);
        worker.Send("BLPOP jobs 0\r\nQUIT\r\n"u8.ToArray());
        scene.Net.Run(100);
        Assert.Equal("", Jobs(scene, 0));
    }

    [Fact]
    public void The_window_begins_when_the_reply_is_sent()
    {
        ShardScene scene = Scene(isDurable: true, windowMs: 300);
        NetClient worker = In(scene, 0);
        scene.Ask(worker, "RPUSH jobs a");
        scene[2].IsFrozen = true;
        Assert.Equal("", worker.Run("BLPOP jobs 0"));
        scene.Net.Run(1000);
        scene[0].Kill();
        scene[2].IsFrozen = false;
        scene.AwaitSuccessor();
        Assert.Equal("a", Jobs(scene, 0));
    }

    [Fact]
    public void A_standalone_replica_passes_over_the_notes()
    {
        ShardScene scene = Scene(isDurable: false);
        NetHost replica = scene.Net.Add(7009, static options => options.ClusterEnabled = false);
        scene.Net.Run(100);
        Assert.Equal("+OK\r\n", scene.Ask(replica, "REPLICAOF 127.0.0.1 7001"));
        scene.Net.Run(6000);
        foreach (string call in (string[])["RPUSH jobs a b", "BLPOP jobs 0"]) scene.Ask(scene[0], call);
        scene.Net.Run(100);
        Assert.Equal(":1\r\n", scene.Ask(replica, "LLEN jobs"));
        Assert.DoesNotContain(replica.Lines, static line => line.Contains("cannot continue", StringComparison.OrdinalIgnoreCase));
    }

    [Fact]
    public void A_key_of_another_type_keeps_its_value()
    {
        ShardScene scene = Scene(isDurable: true);
        NetClient worker = In(scene, 0);
        foreach (string call in (string[])["RPUSH jobs a", "BLPOP jobs 0", "SET jobs text"]) scene.Ask(worker, call);
        FailOver(scene);
        Assert.Equal("$4\r\ntext\r\n", scene.Ask(scene.Primary, "GET jobs"));
        Assert.Contains("cluster_redelivered_elements:0", scene.Ask(scene.Primary, "INFO cluster"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("is killed", "a")]
    [InlineData("restarts at once", "a")]
    [InlineData("hangs", "a")]
    [InlineData("hangs for longer than the window, and is killed", "a")]
    [InlineData("loses its client by a reset", "a")]
    [InlineData("sees its client leave", "")]
    [InlineData("sees its client leave, and is killed later", "")]
    [InlineData("is killed after the window", "")]
    public void An_element_that_went_through_a_relay_comes_back_if_the_relay(string story, string jobs)
    {
        var scene = new ShardScene(change: RedeliveryScene.OfAllLists(3000) + (static options => options.ClusterNodeTimeoutMs = 6000));
        NetClient[] workers = [ShardScene.Relayed(scene[1]), ShardScene.Relayed(scene[1], "127.0.0.9")];
        foreach (NetClient worker in workers) Assert.Equal("+PONG\r\n", scene.Ask(worker, "PING"));
        foreach (NetClient worker in workers) worker.Run("BLPOP jobs 0");
        scene.Net.Run(10);
        scene[1].IsFrozen = story.StartsWith("hangs", StringComparison.Ordinal);
        scene.Ask(scene[0], "RPUSH jobs a");
        scene.Net.Run(10);
        if (story.Contains("client", StringComparison.Ordinal))
        {
            workers[1].Leave();
            Assert.StartsWith("*2", workers[0].Read(), StringComparison.Ordinal);
            workers[0].Leave(story.Contains("reset", StringComparison.Ordinal) ? LinkFault.Reset : LinkFault.ClosedByPeer);
        }

        if (story.Contains("window", StringComparison.Ordinal)) scene.Net.Run(4000);
        if (story.Contains("later", StringComparison.Ordinal)) scene.Net.Run(2000);
        if (story.Contains("killed", StringComparison.Ordinal) || story == "restarts at once") scene[1].Kill(LinkFault.ClosedByPeer);
        if (story == "restarts at once") scene[1].Boot();
        scene.Net.Run(10_000);
        Assert.Equal(jobs, Jobs(scene, 0));
    }

    [Theory]
    [InlineData("is killed", "a")]
    [InlineData("restarts at once", "a")]
    [InlineData("hangs", "a")]
    [InlineData("loses its client by a reset", "a")]
    [InlineData("sees its client leave", "")]
    [InlineData("lives", "")]
    public void A_primary_that_has_been_converted_puts_an_element_back_if_the_relay(string story, string jobs)
    {
        var scene = new ShardScene(change: RedeliveryScene.OfAllLists(3000) + (static options => options.ClusterNodeTimeoutMs = 6000));
        Assert.Equal("+OK\r\n", scene.Ask(scene[0], "CLUSTER SINGLE-SHARD CONVERT FORCE"));
        scene.Net.Run(1000);
        scene[2].Kill();
        scene[2].Change = static options => (options.ClusterSingleShard, options.SentinelPort, options.ClusterDatabases) = (false, 0, 16);
        scene[2].Boot();
        scene.Net.Run(8000);
        Assert.Equal("+OK\r\n", scene.Ask(scene[2], "CLUSTER FAILOVER"));
        scene.Net.Run(3000);
        NetClient[] workers = [ShardScene.Relayed(scene[1]), ShardScene.Relayed(scene[1], "127.0.0.9")];
        foreach (NetClient worker in workers) Assert.Equal("+PONG\r\n", scene.Ask(worker, "PING"));
        foreach (NetClient worker in workers) worker.Run("BLPOP jobs 0");
        scene.Net.Run(10);
        scene[1].IsFrozen = story == "hangs";
        Assert.Equal(":1\r\n", scene.Ask(scene[2], "RPUSH jobs a"));
        scene.Net.Run(10);
        if (story.Contains("client", StringComparison.Ordinal))
        {
            workers[1].Leave();
            Assert.StartsWith("*2", workers[0].Read(), StringComparison.Ordinal);
            workers[0].Leave(story.Contains("reset", StringComparison.Ordinal) ? LinkFault.Reset : LinkFault.ClosedByPeer);
        }

        if (story is "is killed" or "restarts at once") scene[1].Kill(LinkFault.ClosedByPeer);
        if (story == "restarts at once") scene[1].Boot();
        scene.Net.Run(10_000);
        Assert.Equal($":{jobs.Length}\r\n", scene.Ask(scene[2], "LLEN jobs"));
    }

    [Fact]
    public void A_packet_that_a_relay_has_sent_before_it_hung_does_not_settle_an_element()
    {
        (ShardScene scene, _) = RelayedWorker();
        scene[1].Connect().Run("PUBLISH channel text");
        scene[1].IsFrozen = true;
        scene[0].Connect().Run("RPUSH jobs a");
        scene.Net.Run(10_000);
        Assert.Equal("a", Jobs(scene, 0));
    }

    [Fact]
    public void An_element_comes_back_if_the_report_of_its_relay_is_late()
    {
        (ShardScene scene, NetClient worker) = RelayedWorker();
        scene.Ask(scene[0], "RPUSH jobs a");
        scene.Net.Run(10);
        Assert.StartsWith("*2", worker.Read(), StringComparison.Ordinal);
        worker.Leave();
        scene.Net.Run(500);
        scene.Ask(scene[1], "PUBLISH channel text");
        scene.Net.Run(100);
        string token = NetScene.Machine(scene[1]).Myself.Services!.RelayToken;
        ShardScene.Relayed(scene[0]).Send(System.Text.Encoding.ASCII.GetBytes($"\0BROKEN {token} 127.0.0.1 50000\n"));
        scene.Net.Run(100);
        Assert.Equal("a", Jobs(scene, 0));
    }

    private static (ShardScene Scene, NetClient Worker) RelayedWorker()
    {
        var scene = new ShardScene(change: RedeliveryScene.OfAllLists(3000) + (static options => options.ClusterNodeTimeoutMs = 6000));
        NetClient worker = ShardScene.Relayed(scene[1]);
        Assert.Equal("+PONG\r\n", scene.Ask(worker, "PING"));
        worker.Run("BLPOP jobs 0");
        scene.Net.Run(10);
        return (scene, worker);
    }

    private static ShardScene Scene(bool isDurable, int windowMs = WindowMs) =>
        new(isDurable, RedeliveryScene.OfAllLists(windowMs));

    private static NetClient In(ShardScene scene, int database)
    {
        NetClient client = scene.Primary.Connect();
        Assert.Equal("+OK\r\n", scene.Ask(client, $"SELECT {database}"));
        return client;
    }

    private static void FailOver(ShardScene scene)
    {
        scene.Net.Run(10);
        scene[0].Kill();
        scene.AwaitSuccessor();
        scene.Net.Run(1000);
    }

    private static string Jobs(ShardScene scene, int database) => string.Join(' ',
        scene.Ask(In(scene, database), "LRANGE jobs 0 -1").Split("\r\n").Where(static line => line is not ("" or ['*' or '$', ..])));
}
