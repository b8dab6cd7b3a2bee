using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.OneServer;
using Hexad.Engine.Tests.SingleShard;
using Hexad.Options;
using Hexad.Serving.Seam;
using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Engine.Tests.Restarts;

/// <summary>Which elements of BLPOP come back.</summary>
public sealed class PlannedStopTests
{
    private const string Doubt = "not known to have reached";

    [Theory]
    [InlineData(false, true, 0, 0, "b")]
    [InlineData(false, true, 1, 0, "b")]
    [InlineData(false, true, 1, 1, "b")]
    [InlineData(false, false, 1, 0, "b")]
    [InlineData(true, true, 0, 0, "b", Traits = ["stage", "soak"])]
    [InlineData(true, true, 1, 0, "a b")]
    [InlineData(true, true, 4, 4, "a b")]
    [InlineData(true, false, 1, 1, "b", Traits = ["stage", "soak"])]
    public void A_stop_puts_back_only_what_has_not_arrived(bool isSharded, bool isDurable, int entry, int stopped, string keys)
    {
        var scene = new RestartScene(isSharded, isDurable);
        TakeThree(scene, entry, keys);
        scene.Restart(stopped);
        Assert.Equal("*1 $6 unread", scene.Ask(2, "LRANGE b 0 -1"));
        Assert.True(scene.HasLogged(Doubt));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void So_does_a_requested_failover(bool isDurable)
    {
        var scene = new RestartScene(isSharded: false, isDurable);
        TakeThree(scene, entry: 1, "b");
        Assert.Equal("+OK", scene.Ask(scene[2].Connect(), "CLUSTER FAILOVER"));
        scene.Run(2000);
        Assert.Equal("*1 $6 unread", scene.Ask(2, "LRANGE b 0 -1"));
    }

    [Fact]
    public void The_stop_of_an_uninvolved_primary_puts_nothing_back_but_a_crash_of_its_next_process_does()
    {
        var scene = new RestartScene(isSharded: true);
        TakeThree(scene, entry: 1, "b");
        scene.Restart(2);
        Assert.Equal(":0", scene.Ask(1, "LLEN b"));
        scene[2].Kill();
        scene.Run(4000);
        Assert.Equal(":3", scene.Ask(1, "LLEN b"));
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(false, 1)]
    [InlineData(true, 0, Traits = ["stage", "soak"])]
    [InlineData(true, 1, Traits = ["stage", "soak"])]
    public void A_stop_waits_for_a_late_acknowledgement(bool isSharded, int stopped)
    {
        var scene = new RestartScene(isSharded);
        scene.Ask(1, "RPUSH b token");
        NetClient worker = scene.Connect(1, machine: 2).Post("BLPOP b 0");
        scene.Run(100);
        scene.Net.At(1500, () => Assert.Contains("token", worker.Read()));
        scene.Restart(stopped);
        Assert.Equal(":0", scene.Ask(2, "LLEN b"));
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(false, 1)]
    [InlineData(true, 0, Traits = ["stage", "soak"])]
    [InlineData(true, 1)]
    public void A_slow_worker_can_record_its_job_before_its_node_stops(bool isSharded, int entry)
    {
        var scene = new RestartScene(isSharded);
        NetClient recorder = scene.Connect(entry, machine: 3);
        Assert.Equal(":1", scene.Ask(recorder, "RPUSH b job"));
        Assert.EndsWith("job", scene.Ask(scene.Connect(entry, machine: 2), "BLPOP b 0"));
        long recordsAtMs = scene.Net.NowMs + 400;
        scene.Load = () =>
        {
            if (scene.Net.NowMs < recordsAtMs) return;
            scene.Load = null;
            if (scene[entry].IsUp && !recorder.HasEnded) recorder.Post("SET {b}unacked job");
        };
        scene.Restart(entry);
        Assert.Equal(("$3 job", ":0"), (scene.Ask(2, "GET {b}unacked"), scene.Ask(2, "LLEN b")));
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 0, Traits = ["stage", "soak"])]
    [InlineData(true, 1, Traits = ["stage", "soak"])]
    public void A_reply_that_arrives_just_before_the_end_of_the_wait_is_not_put_back(bool isSharded, int entry)
    {
        var scene = new RestartScene(isSharded);
        scene.Ask(entry, "RPUSH b token");
        NetClient worker = scene.Connect(entry, machine: 2).Post("BLPOP b 0");
        scene.Run(100);
        scene.Net.At(1800, () => Assert.Contains("token", worker.Read()));
        scene.Restart(entry);
        Assert.Equal(":0", scene.Ask(2, "LLEN b"));
    }

    [Theory]
    [InlineData(1, ":0")]
    [InlineData(5, ":3")]
    public void A_late_report_that_a_restarted_replica_is_down_counts_only_if_it_has_workers_or_is_silent(int entry, string length)
    {
        var scene = new RestartScene(isSharded: true);
        scene.Restart(5);
        TakeThree(scene, entry, "b");
        var reporter = new PacketHeader { Sender = scene[4].Node.Calls!.Myself.Id, Address = "" };
        scene[0].ConnectToBus().Send(PacketWriter.Fail(reporter, scene[5].Node.Calls!.Myself.Id));
        Assert.Contains("FAIL message received", scene[0].Lines[^1]);
        scene.Run(1500);
        Assert.Equal(length, scene.Ask(1, "LLEN b"));
        scene[5].IsFrozen = true;
        scene.Run(4000);
        Assert.Equal(":3", scene.Ask(1, "LLEN b"));
    }

    [Fact, Trait("stage", "soak")]
    public void A_stop_does_not_wait_for_a_node_that_has_just_exited()
    {
        var scene = new RestartScene(isSharded: true);
        scene.Stop(4);
        long beganMs = scene.Net.NowMs;
        scene.Stop(5);
        Assert.InRange(scene.Net.NowMs - beganMs, 0, 500);
    }

    [Fact]
    public void A_primary_that_stays_away_without_a_successor_counts_as_lost()
    {
        var scene = new RestartScene(isSharded: true, isDurable: false);
        scene.Stop(5);
        scene.Run(4000);
        scene.Ask(1, "RPUSH b job");
        Assert.EndsWith("job", scene.Ask(1, "BLPOP b 0"));
        scene.Stop(2);
        scene.Run(4000);
        scene[2].Boot();
        scene.Run(8000);
        Assert.Equal(":1", scene.Ask(1, "LLEN b"));
    }

    [Theory, Trait("stage", "soak")]
    [InlineData(false, 0)]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    [InlineData(true, 1)]
    public void A_node_that_dies_while_it_stops_neither_loses_a_job_nor_holds_pops(bool isSharded, int stopped)
    {
        var scene = new RestartScene(isSharded);
        scene.Ask(1, "RPUSH b job");
        scene.Connect(1, machine: 2).Post("BLPOP b 0");
        scene.Run(100);
        scene.Net.At(200, () => scene[stopped].Kill(LinkFault.ClosedByPeer));
        scene.Restart(stopped);
        scene.Run(3000);
        Assert.EndsWith("job", scene.Ask(1, "BLPOP a b 0"));
    }

    [Fact, Trait("stage", "soak")]
    public void A_mutex_that_is_taken_across_slots_keeps_one_token_in_a_division() =>
        A_busy_mutex_keeps_one_token_in_a_rolling_restart("divided", "a b", "all");

    [Theory]
    [InlineData("single", "b", "all", Traits = ["stage", "soak"])]
    [InlineData("divided", "b", "all", Traits = ["stage", "soak"])]
    [InlineData("sharded", "a b", "all", Traits = ["stage", "soak"])]
    [InlineData("single", "b", "queue:*", Traits = ["stage", "soak"])]
    [InlineData("sharded", "b", "all", Traits = ["stage", "soak"])]
    [InlineData("sharded", "b", "queue:*", Traits = ["stage", "soak"])]
    [InlineData("sharded", "a b", "queue:*", Traits = ["stage", "soak"])]
    public void A_busy_mutex_keeps_one_token_in_a_rolling_restart(string shape, string keys, string lists)
    {
        var scene = new RestartScene(shape == "sharded", lists: lists);
        scene.Ask(0, "RPUSH b token");
        Contender[] contenders = [.. Enumerable.Range(0, 6).Select(number => new Contender(scene, number, keys))];
        scene.Load = () =>
        {
            foreach (Contender contender in contenders) contender.Step();
        };
        scene.Run(200);
        if (shape == "divided") scene.Convert();
        for (int node = 0; node < scene.Net.Hosts.Count; node++) scene.Restart(node);
        foreach (Contender contender in contenders) contender.WantsToken = false;
        scene.Run(2000);
        Assert.Equal(":1", scene.Ask(0, "LLEN b"));
        Assert.All(contenders, static contender => Assert.True(contender.TurnCount > 10));
        Assert.False(scene.HasLogged(Doubt));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_crash_puts_elements_back_only_into_the_named_lists(bool isSharded)
    {
        var scene = new RestartScene(isSharded, lists: "other,{b}queue:*");
        foreach (string key in (string[])["{b}queue:mail", "{b}mutex"])
        {
            scene.Ask(1, $"RPUSH {key} x");
            Assert.EndsWith("x", scene.Ask(1, $"BLPOP {key} 0"));
        }

        scene[0].Kill();
        scene.Run(4000);
        Assert.Equal((":1", ":0"), (scene.Ask(1, "LLEN {b}queue:mail"), scene.Ask(1, "LLEN {b}mutex")));
    }

    [Fact]
    public void A_sentinel_that_is_still_starting_sends_no_error_so_that_clients_ask_the_next()
    {
        var scene = new ShardScene(true, static options => options.SentinelPortTarget = SentinelTarget.PrimaryPort);
        NetHost host = scene.Net.Hosts[1];
        host.Node.Users.Doubt();
        NetClient client = ShardScene.Sentinel(host);
        Assert.Equal(("", true), (client.Read(), client.IsClosed));
    }

    [Fact]
    public void Pops_go_on_if_the_prepared_hand_over_does_not_come()
    {
        var scene = new RestartScene(isSharded: false);
        scene[0].Step(() => scene[0].Node.Serving.PlannedStops!.TryPrepareHandOver());
        NetClient worker = scene.Connect(0).Post("BLPOP b 0");
        Assert.Equal(":1", scene.Ask(0, "RPUSH b job"));
        Assert.Equal(":1", scene.Ask(0, "LLEN b"));
        scene.Run(1500);
        Assert.Contains("job", worker.Read());
    }

    [Theory]
    [InlineData(1, "BLPOP b 0")]
    [InlineData(5 << 20, "BLMOVE b c LEFT LEFT 0")]
    public void A_worker_that_leaves_while_an_earlier_reply_is_held_takes_no_job(int uncommittedBytes, string pop)
    {
        var scene = new RestartScene(isSharded: false);
        Assert.Equal("+OK", scene.Ask(scene[0].Connect(), "CONFIG SET cluster-durable-commit majority"));
        scene.Connect(0).Call("SET", "large", new string('x', uncommittedBytes));
        NetClient worker = scene.Connect(0).Post($"SET done 1; {pop}");
        Assert.True(worker.IsRead);
        worker.EndInput();
        scene.Ask(0, "RPUSH b job");
        Assert.Equal((":1", "+OK\r\n"), (scene.Ask(0, "LLEN b"), worker.Read()));
    }

    private static void TakeThree(RestartScene scene, int entry, string keys)
    {
        scene.Ask(entry, "RPUSH b stays leaves unread");
        Assert.EndsWith("stays", scene.Ask(scene.Connect(entry, machine: 2), $"BLPOP {keys} 0"));
        NetClient leaving = scene.Connect(entry, machine: 3);
        Assert.EndsWith("leaves", scene.Ask(leaving, $"BLPOP {keys} 0"));
        leaving.Leave();
        scene.Connect(entry, machine: 4).Post($"BLPOP {keys} 0; PING");
        scene.Run(100);
    }

    /// <summary>Takes the token and returns it. As libraries do, it repeats a command whose connection has ended without a reply.</summary>
    private sealed class Contender(RestartScene scene, int number, string keys)
    {
        private NetClient? _client;
        private int _node = number % scene.Net.Hosts.Count;
        private bool _hasToken, _awaitsReply;

        public bool WantsToken { get; set; } = true;

        public int TurnCount { get; private set; }

        public void Step()
        {
            if (_client?.Read() is [_, ..] reply)
            {
                Assert.Matches(_hasToken ? "^:1\r" : "token", reply);
                (_hasToken, _awaitsReply) = (!_hasToken, false);
                TurnCount++;
            }

            if (_client is null || !scene[_node].IsUp || _client.HasEnded) Reconnect();
            if (_awaitsReply || !(_hasToken || WantsToken)) return;
            if (!_client!.IsClosed && _client.IsRead) _client.Post(_hasToken ? "RPUSH b token" : $"BLPOP {keys} 0");
            _awaitsReply = true;
        }

        private void Reconnect()
        {
            do _node = (_node + 1) % scene.Net.Hosts.Count;
            while (scene[_node] is not { IsUp: true, Node.Phase: NodePhase.Ready });
            (_client, _awaitsReply) = (scene.Connect(_node, machine: 10 + number), false);
        }
    }
}
