using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Options;
using Hexad.Simulator.Checks;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Simulation.Tests.DurableScene;

namespace Hexad.Simulation.Tests;

/// <summary>The slot of a key that is written to moves between two durable shards: nodes 0 and 3, and nodes 1 and 4.</summary>
public sealed class DurableMoveTests : IDisposable
{
    private static readonly int Slot = SlotIndex.Of(Encoding.ASCII.GetBytes(Key)).Value;
    private static readonly int[] Members = [0, 3, 1, 4];

    private readonly DurableScene _scene = new(new ClusterPlan { Log = AppendFsync.Always, LatencyUs = 500 });
    private readonly List<(string Value, List<string> Replies)> _writes = [];

    public enum Accident
    {
        Kill,
        Cut,
        PowerFailureEverywhere,
    }

    private enum Step
    {
        Staged,
        Stopped,
        Receiving,
        GaveProposed,
        Gave,
        Taken,
    }

    public void Dispose() => _scene.Dispose();

    [Theory, Trait("length", "long")]
    [InlineData(Accident.Kill, true)]
    [InlineData(Accident.Kill, false)]
    [InlineData(Accident.Cut, true)]
    [InlineData(Accident.Cut, false)]
    [InlineData(Accident.PowerFailureEverywhere, true)]
    public void An_accident_at_any_step_leaves_one_owner_with_every_acknowledged_write(Accident accident, bool hitsSource)
    {
        foreach (Step step in Enum.GetValues<Step>())
        {
            int source = AwaitRest(), target = PrimaryOf(1 - (source % 3));
            MoveUntil(step, source, target);
            int victim = hitsSource ? source : target;
            if (accident == Accident.Kill) _scene.Kill(victim);
            else if (accident == Accident.Cut) _scene.Isolate(victim);
            else foreach (Machine machine in _scene.World.Machines.Take(3)) machine.PowerFailure();
            for (int i = 0; i < (accident == Accident.Cut ? 12 : 2); i++) WriteEverywhere(thenUs: Second / 4);
            if (accident == Accident.Cut) _scene.Isolate(victim, -1);
            _scene.Cluster.SwitchOnAll();
        }

        AwaitRest();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_shard_that_is_switched_off_still_ends_a_move_that_the_other_one_has_open(bool isSourceOff)
    {
        int off = isSourceOff ? 0 : 1, away = 1 - off;
        MoveUntil(isSourceOff ? Step.Receiving : Step.Taken, 0, 1);
        _scene.Kill(0, 3);
        _scene.World.RunFor(Second / 2);
        _scene.Kill(1, 4);
        _scene.Start(off, off + 3);
        _scene.Await(() => _scene.Ask(PrimaryOf(off), "CLUSTER", "DURABILITY", "OFF") == "OK", 10 * Second, "the shard is off");
        _scene.Start(away, away + 3);
        _scene.Await(() => _scene.Status(PrimaryOf(away), "state") == "primary" && _scene.Status(PrimaryOf(away), "open_moves") == "0",
            10 * Second, "the move ends");
        _scene.Await(() => Members.Count(Owns) == 1, 5 * Second, "one owner");
        Assert.Equal(off, Members.Single(Owns) % 3);
    }

    [Fact]
    public void A_slot_moves_there_and_back_at_once_and_clients_see_no_error_but_redirections()
    {
        foreach ((int source, int target) in new[] { (0, 1), (1, 0), (0, 1) }) MoveUntil(Step.Taken, source, target);
        Assert.Equal(1, AwaitRest());
        Assert.All(_writes, static write => Assert.Matches("^(MOVED .*|[0-9]+)$", Assert.Single(write.Replies)));
    }

    [Fact]
    public void A_missing_replica_of_the_target_does_not_prevent_a_move()
    {
        _scene.Kill(4);
        MoveUntil(Step.Taken, 0, 1);
        _scene.Start(4);
        Assert.Equal(1, AwaitRest());
    }

    [Fact]
    public void The_source_serves_the_slots_again_if_the_target_does_not_record_the_move()
    {
        MoveUntil(Step.Stopped, 0, 1);
        _scene[1].Process!.Pause();
        _scene.Await(() => _scene.Ask(0, "STRLEN", Key).All(char.IsAsciiDigit), 4 * Second, "the source serves");
        _scene[1].Process!.Resume();
        Assert.Equal(0, AwaitRest());
    }

    [Fact]
    public void No_flush_is_acknowledged_while_a_move_is_open()
    {
        MoveUntil(Step.Gave, 0, 1);
        _scene.Kill(1, 4);
        Assert.StartsWith("TRYAGAIN", _scene.Ask(0, "FLUSHALL"));
        Assert.StartsWith("TRYAGAIN", _scene.Ask(0, "CLUSTER", "FLUSHSLOT", $"{Slot}"));
        Assert.Contains("being handed over", _scene.Ask(0, "EVAL", "return redis.call('FLUSHDB')", "0"));
        _scene.Start(1, 4);
        Assert.Equal(1, AwaitRest() % 3);
    }

    [Fact]
    public void Slots_move_only_between_shards_of_the_same_mode_and_never_key_by_key()
    {
        Assert.Equal("OK", _scene.Ask(1, "CLUSTER", "DURABILITY", "OFF"));
        _scene.World.RunFor(Second);
        Assert.Contains("same mode", _scene.Ask(1, "CLUSTER", "MIGRATION", "IMPORT", $"{Slot}", $"{Slot}"));
        Assert.Contains("same mode", _scene.Ask(0, "CLUSTER", "MIGRATION", "IMPORT", "6000", "6000"));
        Assert.Contains("MIGRATION IMPORT", _scene.Ask(1, "CLUSTER", "SETSLOT", $"{Slot}", "IMPORTING", _scene.Id(0)));
        Assert.Contains("CLUSTER FAILOVER", _scene.Ask(0, "CLUSTER", "BUMPEPOCH"));
    }

    [Fact]
    public void The_slots_of_a_lost_shard_are_taken_over_only_on_request_and_it_does_not_get_them_back()
    {
        Assert.Equal("OK", _scene.Ask(0, "SET", Key, "old"));
        _scene.Kill(0, 3);
        _scene.World.RunFor(Second);
        Assert.Contains("busy", _scene.Ask(1, "CLUSTER", "ADDSLOTSRANGE", "0", "5460"));
        Assert.Contains("busy", _scene.Ask(1, "CLUSTER", "ADDSLOTSRANGE", "16000", "16000", "TAKEOVER"));
        Assert.Equal("OK", _scene.Ask(1, "CLUSTER", "ADDSLOTSRANGE", "0", "5460", "TAKEOVER"));
        Assert.Equal("OK", _scene.Ask(1, "SET", Key, "new"));
        _scene.Start(0, 3);
        _scene.World.RunFor(5 * Second);
        Assert.Equal("new", _scene.Ask(1, "GET", Key));
        Assert.All([0, 2, 3], seat => Assert.Equal($"MOVED {Slot} {_scene[1].Address}", _scene.Ask(seat, "GET", Key)));
    }

    [Fact]
    public void A_replica_changes_its_shard_and_a_primary_with_slots_cannot_leave()
    {
        Assert.Contains("only copy", _scene.Ask(0, "CLUSTER", "RESET"));
        Assert.Contains("Unknown node", _scene.Ask(3, "CLUSTER", "REPLICATE", new string('a', 40)));
        Assert.Equal("OK", _scene.Ask(3, "CLUSTER", "REPLICATE", _scene.Id(0)));
        Assert.Equal("in-sync", _scene.Status(3, "state"));
        Assert.Equal("OK", _scene.Ask(3, "CLUSTER", "REPLICATE", _scene.Id(1)));
        _scene.AwaitStatus(1, "copies", "3", 15 * Second);
        _scene.AwaitStatus(0, "copies", "1");
        Assert.Equal("OK", _scene.Ask(0, "SET", Key, "1"));
    }

    private void MoveUntil(Step step, int source, int target)
    {
        _scene.Await(() => _scene.Ask(source, "APPEND", Key, ",").All(char.IsAsciiDigit), Second, "a write");
        _scene.Await(() => !Owns(target) && !_scene[target].View!.Slots.IsWithheld(Slot), Second, "the target knows the owner");
        (string from, string to) = (_scene.Status(source, "shard"), _scene.Status(target, "shard"));
        List<string> replies = _scene.Send(target, "CLUSTER", "MIGRATION", "IMPORT", $"{Slot}", $"{Slot}");

        // The file also has the records of the shards for which the node is a witness.
        bool HasStored(int seat, string shard) => _scene.File(seat, "nodes.conf.records")!.Split('\n').Any(line =>
            line.Contains($"shard={shard} ", StringComparison.Ordinal) && line.Contains($"moves={from};", StringComparison.Ordinal));
        Func<bool> isReached = step switch
        {
            Step.Staged => () => Occupant(target).Place(Key) == KeyPlace.Hidden,
            Step.Stopped => () => _scene[source].View!.Slots.IsWithheld(Slot),
            // The other voters can decide the record before the target's own file has it.
            Step.Receiving => () => Enumerable.Range(0, _scene.Cluster.Seats.Count).Any(seat => HasStored(seat, to)),
            Step.GaveProposed => () => HasStored(source, from),
            Step.Gave => () => !Owns(source),
            _ => () => Owns(target),
        };
        for (long end = _scene.World.NowUs + 10 * Second; !_scene.World.RunUntil(isReached, 10_000);)
        {
            Assert.True(_scene.World.NowUs < end, $"The move does not reach the step {step}: {string.Join(' ', replies)}");
            WriteEverywhere(thenUs: 0);
        }
    }

    private void WriteEverywhere(long thenUs)
    {
        foreach (int seat in Members)
        {
            string value = $"{_writes.Count},";
            _writes.Add((value, _scene.Send(seat, "APPEND", Key, "," + value)));
        }

        _scene.World.RunFor(thenUs);
    }

    /// <summary>Waits until no move is open and all members are in sync. Checks the key, and returns the node that serves it.</summary>
    private int AwaitRest()
    {
        _scene.Await(() => Members.All(seat => _scene.Status(seat, "state") is "primary" or "in-sync"
            && _scene.Status(seat, "open_moves") == "0") && _scene.Cluster.IsConverged() && _scene.Cluster.AllLevel()
            && _scene.Cluster.WithIncomingKeys() is null, 40 * Second, "the shards come to rest");
        int owner = Assert.Single(Members, Owns);
        Assert.All(Members.Where(seat => seat % 3 != owner % 3), seat => Assert.Equal(KeyPlace.Nowhere, Occupant(seat).Place(Key)));
        string[] kept = _scene.Ask(owner, "GET", Key).Split(',', StringSplitOptions.RemoveEmptyEntries);
        Assert.Distinct(kept);
        foreach ((string value, List<string> replies) in _writes)
            if (replies is [var reply] && reply.All(char.IsAsciiDigit)) Assert.Contains(value.TrimEnd(','), kept);
        return owner;
    }

    private int PrimaryOf(int shard) => _scene.Status(shard, "state") == "primary" ? shard : shard + 3;

    private bool Owns(int seat) => _scene[seat].View!.Myself.Slots.Has(Slot);

    private ClusterOccupant Occupant(int seat) => (ClusterOccupant)_scene[seat].Process!.Occupant;
}
