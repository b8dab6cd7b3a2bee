using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Standby;
using Xunit;
using static Hexad.Engine.Tests.Standby.Region;

namespace Hexad.Engine.Tests.Facts;

/// <summary>CLUSTER STEP, in a shard with three copies.</summary>
public sealed class StepTests
{
    private readonly Region _region = new(new NodeNet(), 7001, shards: 1, change: Scenes.Configure);

    public StepTests()
    {
        _region.SwitchLogOn();
        Assert.Equal(Ok, Ask(0, "SET a 1"));
        Assert.Equal(":1\r\n", Ask(0, "CLUSTER FACTS AMEND SET manager 1"));
    }

    [Fact]
    public void Of_two_managers_that_each_see_a_surplus_copy_only_one_removes_it()
    {
        string planned = Record(0);
        Assert.Equal(Ok, Step(0, $"RELEASE {Id(1)} 2", planned));
        Assert.StartsWith("-STALE The record", Step(0, $"RELEASE {Id(2)} 1", planned));
        Assert.StartsWith("-STALE Fewer than 2", Step(0, $"RELEASE {Id(2)} 2"));
        _region.Until(() => _region[1].Node.Calls!.Myself.IsPrimary);
        _region.Net.Run(500);
        _region[1].Kill();
        _region[1].Boot();
        _region.Net.Run(500);
        Assert.Equal(("none", ":0\r\n", ":1\r\n"), (Record(1), Ask(1, "DBSIZE"), Ask(2, "DBSIZE")));

        Assert.Equal(Ok, Step(1, $"REPLICATE {Id(0)}"));
        _region.Net.Run(7000);
        Assert.Equal(("3", ":1\r\n"), (_region.Info(_region[0], "copies", "durability"), Ask(1, "DBSIZE")));
        Assert.Equal(Ok, Step(1, "FAILOVER"));
        _region.Until(() => _region.Primaries.SingleOrDefault() == _region[1]);
    }

    [Fact]
    public void No_step_empties_or_forgets_a_copy_and_none_is_taken_after_its_successor_or_in_a_minority()
    {
        string[] actions = ["RESET", "DETACH", $"REPLICATE {Id(0)}", $"FORGET {Id(2)}", $"FORGET {Id(0)}", $"RELEASE {Id(0)} 1"];
        foreach (string action in actions)
            foreach (int node in (int[])[0, 1]) Assert.StartsWith("-STALE", Step(node, action));
        foreach (string bad in (string[])["RESET HARD", "FORGET x", $"RELEASE {Id(1)} 0", "IMPORT 1", "IMPORT 1 99999", "TAKEOVER"])
            Assert.StartsWith("-ERR", Step(0, bad));
        Assert.StartsWith("-STALE The record", Step(1, "FAILOVER", "any"));
        Assert.StartsWith("-STALE Another step", Ask(1, $"CLUSTER STEP manager 0 {Record(1)} FAILOVER"));

        string lost = Id(2);
        _region.Lose(_region[0], _region[2]);
        Assert.StartsWith("-TRYAGAIN", Step(1, $"FORGET {lost}"));
    }

    [Fact]
    public void A_late_step_does_not_undo_a_later_change_of_the_memory()
    {
        Assert.Equal(Ok, Ask(0, "CLUSTER SETTINGS ON"));
        foreach (string bad in (string[])["MEMORY 1", "MEMORY -1 1", "MEMORY 1 0", "MEMORY x 1"]) Assert.StartsWith("-ERR", Step(0, bad));
        Assert.Equal(Ok, Step(0, "MEMORY 640000000 20000000"));
        Assert.StartsWith("-STALE Another step", Ask(1, $"CLUSTER STEP manager 0 {Record(1)} MEMORY 64000000 2000000"));
        Assert.Contains("640000000", Ask(2, "CONFIG GET maxmemory"));
        Assert.Contains("20000000", Ask(2, "CONFIG GET repl-backlog-size"));
    }

    [Fact]
    public void A_shard_that_gets_slots_keeps_its_replica_and_a_spare_can_leave()
    {
        NetHost target = _region.AddShard();
        string spare = Id(2);
        Assert.Equal(Ok, Step(0, $"RELEASE {spare} 2"));
        _region.Net.Run(2000);
        string alone = Record(3);
        Assert.Equal(Ok, Step(2, $"REPLICATE {Id(3)}"));
        _region.Net.Run(7000);
        Assert.StartsWith("-STALE The record", Step(3, "IMPORT 9 9", alone));

        string step = $"CLUSTER STEP manager 1 {Record(3)}";
        NetClient first = target.Connect(), second = target.Connect();
        string[] begun = [first.Call($"{step} IMPORT 9 9".Split(' ')), second.Call($"{step} RELEASE {spare} 1".Split(' '))];
        Assert.StartsWith("$", _region.Read(first, begun[0]));
        Assert.StartsWith("-STALE Slots", _region.Read(second, begun[1]));
        _region.Net.Run(2000);
        Assert.True(target.Node.Calls!.Serves(9));

        Assert.Equal(Ok, Step(3, $"RELEASE {spare} 1"));
        _region.Net.Run(1500);
        Assert.Equal(Ok, Step(2, "RESET"));
        Assert.Equal(Ok, Step(0, $"FORGET {spare}", "any"));
        Assert.DoesNotContain(spare, Ask(0, "CLUSTER NODES"));
    }

    [Fact]
    public void The_replica_of_a_lost_shard_without_slots_becomes_a_spare()
    {
        NetHost primary = _region.AddShard();
        string lost = Id(3);
        Assert.Equal(Ok, Step(0, $"RELEASE {Id(2)} 2"));
        _region.Net.Run(2000);
        Assert.Equal(Ok, Ask(3, "CONFIG SET repl-diskless-sync yes repl-diskless-sync-delay 100"));
        Assert.Equal(Ok, Step(2, $"REPLICATE {lost}"));
        _region.Until(() => Record(2) != "none");
        primary.Kill();
        _region.Net.Run(8000);
        Assert.Equal("stopped", _region.Info(_region[2], "state", "durability"));
        Assert.Equal(Ok, Step(2, "DETACH"));
        Assert.Equal((Ok, "none"), (Step(2, $"FORGET {lost}", "any"), Record(2)));
    }

    private string Ask(int node, string line) => _region.Ask(_region[node], line);

    private string Id(int node) => $"{_region[node].Node.Calls!.Myself.Id}";

    private string Record(int node) => _region.Info(_region[node], "record", "durability") is [_, ..] record ? record : "none";

    private string Step(int node, string action, string? record = null) =>
        Ask(node, $"CLUSTER STEP manager 1 {record ?? Record(node)} {action}");
}
