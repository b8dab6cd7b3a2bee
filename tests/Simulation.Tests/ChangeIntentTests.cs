using System.Collections.Generic;
using System.Linq;
using Hexad.Serving.Seam;
using Hexad.Simulator.Schedules;
using Xunit;
using static Hexad.Simulation.Tests.DurableScene;

namespace Hexad.Simulation.Tests;

/// <summary>Node 1 keeps an intent for a while: node 0 has decided, and waits for its replica, which is cut off.</summary>
public sealed class ChangeIntentTests() : ChangeScene(new ClusterPlan { Machines = 6, DurableTimeoutMs = 2_000 })
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_intent_holds_later_changes_back_and_a_key_that_expires_under_its_lock_goes_before_its_part(bool failsOver)
    {
        string ofSlot = $"{Stream}:{SlotOf("c")}-{SlotOf("c")}";
        Assert.Equal("OK", Scene.Ask(1, "DEBUG", "SET-ACTIVE-EXPIRE", "0"));
        Assert.Equal("OK", Scene.Ask(1, "SET", "c", "old", "PX", "1"));
        Assert.Equal(["write 0 set c"], Read());
        KeepIntent();
        if (failsOver) Scene.Kill(1);
        else Assert.Equal("OK", Scene.Ask(1, "DEBUG", "SET-ACTIVE-EXPIRE", "1"));
        int primary = failsOver ? 4 : 1;
        Scene.Await(() => Info(primary, "expired_keys", "stats") == "1", Second, "the key has expired");
        Assert.Equal("OK", Scene.Ask(primary, "SET", "{c}other", "1"));
        List<string> replies = Scene.Send(2, "XREAD", "STREAMS", ofSlot, Position);
        Scene.World.RunFor(Second / 4);
        Assert.Equal("1", Info(primary, "txn_intents", "transactions"));
        Assert.Empty(replies);

        Scene.Isolate(3, by: -1);
        Scene.Await(() => replies.Count > 0, 5 * Second, "the reader has its reply");
        (string Id, string Text)[] all = ReadEntries(seat: 2);
        Assert.Equal(
            ["expired 0 del c", "write 0 mset c", "write 0 set {c}other"],
            all.Select(static entry => entry.Text).Where(static text => text != "write 0 mset b"));
        Assert.Single(all.Where(static entry => entry.Text.Contains("mset")).DistinctBy(static entry => StampOf(entry.Id)));
    }

    [Fact]
    public void A_reader_that_begins_now_in_a_new_era_gets_no_part_of_an_earlier_transaction()
    {
        // With stamps that stand still, the reader begins where the era does.
        Scene.Cluster.StepWallClock(Scene[1].Machine, 4 * Second);
        KeepIntent();
        Scene.Cluster.StepWallClock(Scene[1].Machine, -4 * Second);
        Scene.Send(1, "CLUSTER", "CHANGES", "ON", "8", "3600000", "1000000");
        Scene.World.RunFor(Second / 2000);
        List<string> replies = Scene.Send(1, "XREAD", "STREAMS", $"__changes__:8:{SlotOf("c")}-{SlotOf("c")}", "$");
        Scene.World.RunFor(Second / 10);
        Scene.Isolate(3, by: -1);
        Scene.Await(() => replies.Count > 0, 5 * Second, "the reader has its reply");
        Assert.Equal("progress", Assert.Single(EntriesOf(replies[0])).Text);
    }

    private void KeepIntent()
    {
        Scene.Isolate(3);
        Scene.Cluster.Operator.Send(new Endpoint(Scene[0].Machine.Address, Scene[0].PrimaryPort), null, "MSET", "b", "1", "c", "1");
        Scene.World.RunFor(Second / 10);
        Assert.Equal("1", Info(1, "txn_intents", "transactions"));
    }
}
