using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Serving.Seam;
using Hexad.Simulator.Load;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Simulation.Tests.DurableScene;

namespace Hexad.Simulation.Tests;

/// <summary>The promise of a durable shard holds also for commands, options and files that leave the usual path.</summary>
public sealed class DurableSidePathTests
{
    private static readonly ClusterPlan InMemory = new() { SaveSeconds = 0 };

    [Theory]
    [InlineData("SYNC", "return redis.call('set', KEYS[1], 'pending')", "OK")]
    [InlineData("SYNC", "return redis.call('get', KEYS[1])", "pending")]
    [InlineData("YES", "return redis.call('get', KEYS[1])", "pending")]
    public void The_result_of_a_debugged_script_waits_for_the_replica(string mode, string script, string result)
    {
        using var scene = new DurableScene(InMemory);
        var client = new Client(scene, 0);
        client.Send(["SCRIPT", "DEBUG", mode], ["EVAL", script, "1", Key]);
        scene[3].Process!.Pause();
        scene.Send(0, "SET", Key, "pending");
        scene.World.RunFor(Second / 10);
        client.Send(["continue"]);
        Assert.Equal(2, client.Replies.Count);
        scene[3].Process!.Resume();
        scene.Await(() => client.Replies.Count == 4, Second, "the script's result");
        Assert.Equal(result, client.Replies[^1]);
    }

    [Fact]
    public void Below_the_floor_a_subscriber_gets_its_messages_and_no_result_that_rests_on_one_copy()
    {
        using var scene = new DurableScene(new ClusterPlan { Primaries = 1 }.WithMajority());
        scene.AwaitStatus(0, "floor", "2", 20 * Second);
        (Client listener, Client writer) = (new Client(scene, 0), new Client(scene, 0));
        listener.Send(["SUBSCRIBE", "news"]);
        foreach (int seat in (int[])[1, 2]) scene[seat].Machine.Disk.Ailments.Add(scene[seat].Folder + "/appendonlydir/", Ailment.Stalled);
        scene.Send(0, "SADD", "set", "member");
        scene.World.RunFor(Second / 10);
        writer.Send(["SADD", "set", "member"], ["SUBSCRIBE", "news"]);
        scene.Send(0, "PUBLISH", "news", "1");
        scene.Await(() => listener.Replies.Count == 2, 30 * Second, "the message has arrived");
        scene.World.RunFor(Second);
        Assert.DoesNotContain(listener.Replies, static reply => reply.StartsWith("UNCOMMITTED"));
        Assert.All(writer.Replies, static reply => Assert.StartsWith("UNCOMMITTED", reply));
    }

    [Fact]
    public void A_primary_whose_life_has_ended_answers_no_read()
    {
        using var scene = new DurableScene(InMemory with { DurableTimeoutMs = 2000 });
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "old"));
        var client = new Client(scene, 0);
        // After a wait, commands run at the end of an iteration, and their replies are sealed before the term ends.
        client.Send(["WAIT", "2", "50"], ["DEBUG", "CHANGE-REPL-ID"], ["GET", Key]);
        Assert.StartsWith("UNCOMMITTED", client.Replies[^1]);
    }

    [Fact]
    public void A_primary_that_has_lost_its_term_lists_its_keys_only_after_READONLY()
    {
        using var scene = new DurableScene(InMemory);
        scene.Isolate(0);
        List<string> write = scene.Send(0, "SET", Key, "lost");
        scene.Await(() => write.Count > 0, 10 * Second, "the primary gives up");
        foreach (string[] listing in (string[][])[["KEYS", "*"], ["SCAN", "0"], ["DBSIZE"], ["RANDOMKEY"]])
            Assert.StartsWith("CLUSTERDOWN", scene.Ask(0, listing));
        Assert.Contains("cluster is down", scene.Ask(0, "EVAL", "return redis.call('keys', '*')", "0"));
        var client = new Client(scene, 0);
        client.Send(["READONLY"], ["KEYS", "*"]);
        Assert.Contains(Key, client.Replies[^1]);
    }

    [Fact]
    public void A_transaction_that_was_queued_in_a_term_lists_no_keys_after_it()
    {
        using var scene = new DurableScene(InMemory);
        var client = new Client(scene, 0);
        client.Send(["MULTI"], ["KEYS", "*"]);
        scene.Isolate(0);
        List<string> write = scene.Send(0, "SET", Key, "lost");
        scene.Await(() => write.Count > 0, 10 * Second, "the primary gives up");
        client.Send(["EXEC"]);
        Assert.StartsWith("CLUSTERDOWN", client.Replies[^1]);
    }

    [Fact]
    public void A_transaction_that_waits_beyond_the_end_of_the_term_reads_no_old_value()
    {
        using var scene = new DurableScene(InMemory);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "old"));
        var client = new Client(scene, 0);
        NodeSeat target = scene[scene.Status(0, "voters").Contains(scene.Id(4), StringComparison.Ordinal) ? 5 : 4];
        target.Process!.Pause();
        Endpoint silent = target.Address;
        client.Send(["MULTI"], ["MIGRATE", silent.Address, $"{silent.Port}", Key, "0", "9000", "COPY"], ["GET", Key], ["EXEC"]);
        scene.Isolate(0);
        scene.AwaitValue("old", 5 * Second, 3);
        Assert.Equal("OK", scene.Ask(3, "SET", Key, "new"));
        scene.Await(() => client.Replies.Count == 4, 20 * Second, "the transaction ends");
        Assert.Contains("CLUSTERDOWN", client.Replies[^1]);
    }

    [Theory]
    [InlineData("replica-read-only", "no")]
    [InlineData("replica-ignore-maxmemory", "no")]
    public void A_replica_that_may_have_changed_its_data_copies_all_of_it_before_it_counts(string option, string value)
    {
        using var scene = new DurableScene(InMemory, switchesOn: false);
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "41"));
        scene.World.RunFor(Second / 10);
        Assert.Equal("OK", scene.Ask(3, "CONFIG", "SET", option, value, "maxmemory-policy", "allkeys-random", "maxmemory", "1"));
        scene.Ask(3, "FLUSHALL");
        Assert.Equal("OK", scene.Ask(3, "CONFIG", "SET", "maxmemory", "0"));
        Assert.Equal("0", scene.Ask(3, "DBSIZE"));
        Assert.Equal("OK", scene.Ask(0, "CLUSTER", "DURABILITY", "ON"));
        Assert.Equal("42", scene.Ask(0, "INCR", Key));
        scene.Kill(0);
        scene.AwaitValue("42", Second, 3);
    }

    [Fact]
    public void A_write_that_a_script_has_kept_from_the_replica_is_copied_when_the_shard_is_switched_on()
    {
        using var scene = new DurableScene(InMemory, switchesOn: false);
        Assert.Equal("OK", scene.Ask(0, "EVAL", "redis.set_repl(redis.REPL_NONE) return redis.call('set', KEYS[1], 41)", "1", Key));
        Assert.Equal("OK", scene.Ask(0, "CLUSTER", "DURABILITY", "ON"));
        Assert.Equal("42", scene.Ask(0, "INCR", Key));
        scene.Kill(0);
        scene.AwaitValue("42", Second, 3);
    }

    [Fact]
    public void MIGRATE_sends_a_value_only_when_it_is_committed()
    {
        using var scene = new DurableScene(InMemory with { Machines = 6 });
        scene[3].Process!.Pause();
        scene.Send(0, "SET", Key, "pending");
        scene.World.RunFor(Second / 10);
        List<string> replies = scene.Send(0, "MIGRATE", scene[1].Machine.Address, $"{scene[1].Port}", Key, "0", "100", "COPY");
        scene.World.RunFor(Second / 2);
        Assert.DoesNotContain("restore", scene.Ask(1, "INFO", "commandstats"));
        scene[3].Process!.Resume();
        scene.Await(() => replies.Count > 0, Second, "the target answers");
        Assert.Contains("Target instance replied with error: MOVED", replies[0]);
    }

    [Fact]
    public void A_slot_stays_in_its_durable_shard_while_MIGRATE_waits_with_one_of_its_keys()
    {
        using var scene = new DurableScene(InMemory with { Machines = 6 });
        int slot = Core.SlotIndex.Of(Encoding.ASCII.GetBytes(Key)).Value;
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "kept"));
        NodeSeat slow = scene[scene.Status(0, "voters").Contains(scene.Id(5), StringComparison.Ordinal) ? 2 : 5];
        slow.Process!.Pause();
        List<string> replies = scene.Send(0, "MIGRATE", slow.Machine.Address, $"{slow.Port}", Key, "0", "1000");
        scene.World.RunFor(Second / 10);
        scene.Send(1, "CLUSTER", "MIGRATION", "IMPORT", $"{slot}", $"{slot}");
        scene.Await(() => scene[1].View!.Myself.Slots.Has(slot), 5 * Second, "the slot moves");
        Assert.StartsWith("IOERR", Assert.Single(replies));
        scene.AwaitValue("kept", Second, 1);
    }

    [Fact]
    public void MIGRATE_reports_what_a_target_says_before_it_is_asked()
    {
        using var scene = new DurableScene(InMemory with { Machines = 6 });
        Assert.Equal("OK", scene.Ask(1, "CONFIG", "SET", "maxclients", "1"));
        scene[3].Process!.Pause();
        scene.Send(0, "SET", Key, "pending");
        scene.World.RunFor(Second / 10);
        List<string> replies = scene.Send(0, "MIGRATE", scene[1].Machine.Address, $"{scene[1].Port}", Key, "0", "100");
        scene.World.RunFor(Second / 2);
        scene[3].Process!.Resume();
        scene.Await(() => replies.Count > 0, Second, "MIGRATE ends");
        Assert.Contains("max number of clients", replies[0]);
        Assert.Equal("pending", scene.Ask(0, "GET", Key));
    }

    [Fact]
    public void MIGRATE_sends_nothing_from_a_primary_that_is_being_replaced()
    {
        using var scene = new DurableScene(InMemory with { Machines = 6 });
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "old"));
        scene.World.Network.Cut(scene[0].Machine, scene[3].Machine, 1);
        List<string> replies = scene.Send(0, "MIGRATE", scene[1].Machine.Address, $"{scene[1].Port}", Key, "0", "9000");
        scene.World.RunFor(Second / 10);
        Assert.Equal("OK", scene.Ask(3, "CLUSTER", "FAILOVER", "FORCE"));
        scene.Await(() => replies.Count > 0, 5 * Second, "the term ends");
        Assert.Matches("^(CLUSTERDOWN|UNCOMMITTED|no answer)", replies[0]);
        Assert.DoesNotContain("restore", scene.Ask(1, "INFO", "commandstats"));
    }

    [Fact]
    public void The_rest_of_a_transaction_that_has_waited_is_propagated_as_a_transaction()
    {
        using var scene = new DurableScene(new ClusterPlan { Log = Options.AppendFsync.Always });
        Assert.Equal("OK", scene.Ask(0, "SET", Key, "1"));
        new Client(scene, 0).Send(["MULTI"], ["MIGRATE", scene[1].Machine.Address, $"{scene[1].Port}", Key, "0", "100", "COPY"],
            ["APPEND", Key, "2"], ["APPEND", Key, "3"], ["EXEC"]);
        foreach (int seat in (int[])[0, 3])
        {
            string log = Regex.Match(scene.File(seat, "appendonlydir/appendonly.aof.manifest")!, @"\S+\.incr\.aof").Value;
            Assert.Matches("(?s)MULTI.*APPEND.*APPEND.*EXEC", scene.File(seat, $"appendonlydir/{log}"));
        }
    }

    [Fact]
    public void A_client_that_a_move_has_held_stays_blocked_in_its_next_command()
    {
        using var scene = new DurableScene(InMemory with { Machines = 6 });
        int slot = Core.SlotIndex.Of(Encoding.ASCII.GetBytes(Key)).Value;
        var client = new Client(scene, 0);
        scene.Send(1, "CLUSTER", "MIGRATION", "IMPORT", $"{slot}", $"{slot}");
        Assert.True(scene.World.RunUntil(() => scene[0].View!.Slots.IsWithheld(slot), 5 * Second));
        client.Post(["GET", Key], ["BLPOP", "b", "0"], ["PING"]);
        Assert.True(scene.World.RunUntil(() => scene[1].View!.Myself.Slots.Has(slot), Second));
        // The source sees the target's claim, but cannot end the move.
        scene.World.Network.Cut(scene[0].Machine, scene[1].Machine, 1);
        scene.World.RunFor(2 * Second);
        Assert.Equal("1", scene.Status(0, "open_moves"));
        Assert.StartsWith("MOVED", Assert.Single(client.Replies));
    }

    [Fact]
    public void A_witness_keeps_its_directory_until_durability_is_off()
    {
        using var scene = new DurableScene(InMemory with { ReplicasEach = 0 }, switchesOn: false);
        string other = scene[1].Folder + "-other";
        scene[1].Machine.Disk.MakeFolder(other);
        Assert.Equal("OK", scene.Ask(0, "CLUSTER", "DURABILITY", "ON"));
        Assert.Contains("must find its records", scene.Ask(1, "CONFIG", "SET", "dir", other));
        Assert.Equal("OK", scene.Ask(0, "CLUSTER", "DURABILITY", "OFF"));
        scene.Await(() => !scene.HoldsRecords(1), 2 * Second, "nodes.conf has the old form");
        Assert.Equal("OK", scene.Ask(1, "CONFIG", "SET", "dir", other));
    }

    [Fact]
    public void A_node_does_not_start_with_the_records_of_another_node()
    {
        using var scene = new DurableScene(InMemory);
        scene.Kill(3);
        byte[] foreign = Encoding.Latin1.GetBytes(scene.File(4, "nodes.conf.records")!);
        scene[3].Machine.Disk.Place($"{scene[3].Folder}/nodes.conf.records", foreign);
        scene.Start(3);
        scene.Await(() => !scene[3].IsAlive, Second, "it ends");
        Assert.Contains(scene[3].Process!.LastLog, static line => line.Contains("nodes.conf.records is damaged"));
    }

    /// <summary>A connection that stays open.</summary>
    private sealed class Client : IStation
    {
        private readonly DurableScene _scene;
        private readonly Socket _socket;
        private readonly ReplyReader _reader = new();

        public Client(DurableScene scene, int seat)
        {
            _scene = scene;
            _socket = scene.Cluster.Operator.Dial(scene[seat].Address, this);
            scene.Await(() => _socket.IsOpen, Second, "the connection opens");
        }

        public Machine Machine => _scene.Cluster.Operator.Machine;

        public List<string> Replies { get; } = [];

        /// <summary>Sends commands in one piece, and gives the node time to answer.</summary>
        public void Send(params string[][] commands)
        {
            Post(commands);
            _scene.World.RunFor(Second / 5);
        }

        public void Post(params string[][] commands) => _socket.Send([.. commands.SelectMany(Requests.Encode)]);

        public void Readable(Socket socket)
        {
            while (socket.TryPeek(out ReadOnlySpan<byte> bytes, out _))
            {
                _reader.Add(bytes);
                socket.Consume(bytes.Length);
            }

            while (_reader.TryTake(out Reply reply)) Replies.Add(reply.Text);
            if (socket.IsAtEnd) socket.Close();
        }

        public void Opened(Socket socket)
        {
        }

        public void Writable(Socket socket)
        {
        }

        public void Failed(Socket socket, LinkFault fault) => Replies.Add($"{fault}");
    }
}
