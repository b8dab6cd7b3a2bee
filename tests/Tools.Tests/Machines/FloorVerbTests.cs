using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Control;
using Hexad.Life;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>The verbs at the floor of two copies. Machine 1 has the primary, 2 and 3 have its replicas, and 4 has a spare.</summary>
[Trait("length", "long")]
public sealed class FloorVerbTests
{
    private const int NewVoterMs = 45_000, RefusalMs = 10_000;

    [Fact]
    public void A_stop_that_leaves_one_copy_needs_consent_and_recover_then_accepts_that_copy() => Play(static machines =>
    {
        TroubleScene scene = WithTwoCopies(machines);
        foreach (string command in (string[])["service stop", "service restart"])
            Assert.Matches("(?s)two current copies that each write needs.*Nothing was changed.*--yes", machines.Type(2, command, 1));
        Assert.Contains("Nothing was changed", AssertExit(1, LeavingTests.AtTerminal(machines, 2, "no")));
        scene.Keys.Write(KnownKeys.PortOf(machines[2]), 10);

        PrintedFinding finding = StopSecondCopy(machines, scene);
        Assert.Matches("(?s)Commits:  none, until.*10.1.0.2:6380 does not respond", machines.Type(1, "status", exitCode: 1));
        Assert.Contains("Nothing was changed", AssertExit(1, LeavingTests.AtTerminal(machines, 1, "no", "recover")));
        Assert.True(IsWriteRefused(machines, scene));
        Assert.Matches("(?s)rest on the disk of 10.1.0.1:6380 alone.*Writes: accepted", scene.Follow(finding.Commands[^1]));
        scene.Keys.Write(KnownKeys.PortOf(machines[1]), 10);
        Assert.Empty(scene.Findings(FindingCode.BelowFloor));

        foreach (int number in (int[])[2, 3]) machines.Type(number, "service start");
        machines.Type(1, "manager resume");
        scene.AssertWhole();
        Assert.Contains("durability_floor:2", scene.Keys.Call(KnownKeys.NodeOf(machines[1], 0), "INFO", "durability").Text);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Writes_resume_when_a_replica_is_back_or_a_machine_has_joined(bool joins) => Play(machines =>
    {
        TroubleScene scene = WithTwoCopies(machines);
        PrintedFinding finding = StopSecondCopy(machines, scene);
        if (joins)
        {
            VirtualTool join = machines.Begin(5, $"join {scene.Follow(finding.Commands[0])}");
            Ambient.Sleep(RefusalMs);
            machines.Type(1, "manager resume");
            AssertExit(0, join);
        }
        else
        {
            machines.Type(3, "service start");
        }

        scene.Keys.Write(KnownKeys.PortOf(machines[1]), 10);
        scene.Keys.RequireAll(KnownKeys.PortOf(machines[1]));
        Assert.Contains("durability_floor:2", scene.Keys.Call(KnownKeys.NodeOf(machines[1], 0), "INFO", "durability").Text);
    });

    [Fact]
    public void Choosing_two_copies_lets_writes_go_on_before_any_machine_is_back() => Play(static machines =>
    {
        TroubleScene scene = WithTwoCopies(machines);
        StopSecondCopy(machines, scene);
        Assert.Contains("not wholly up", machines.Type(1, "scale --replicas 1 --node-memory 200mb --yes", exitCode: 1));
        string output = machines.Type(1, "scale --replicas 1 --yes");
        Assert.Matches("(?s)Only 10.1.0.1:6380 has current data.*keeps 2 copies.*Writes: accepted", output);
        Assert.DoesNotContain("Backlog:", output);
        scene.Keys.Write(KnownKeys.PortOf(machines[1]), 10);

        foreach (int number in (int[])[2, 3]) machines.Type(number, "service start");
        machines.Type(1, "manager resume");
        Ambient.Sleep(RefusalMs);
        Assert.Contains("on 2 of 2 copies", machines.Type(1, "status --wait"));
        scene.Keys.RequireAll(KnownKeys.PortOf(machines[1]));
    });

    [Fact]
    public void Two_copies_cannot_be_chosen_while_that_would_not_let_writes_go_on() => Play(static machines =>
    {
        _ = new TroubleScene(machines, "create");
        machines.Type(3, "service stop");
        machines.Type(2, "service stop --yes");
        Ambient.Sleep(RefusalMs);
        Assert.Matches("(?s)not wholly up.*hexad status", machines.Type(1, "scale --replicas 1 --yes", exitCode: 1));
        Assert.Contains("hexad recover", machines.Type(1, "status", exitCode: 1));
    });

    [Fact]
    public void A_drain_after_which_the_shard_is_still_below_its_floor_says_so() => Play(static machines =>
    {
        TroubleScene scene = WithTwoCopies(machines);
        StopSecondCopy(machines, scene);
        machines[4].Disk.Ailments.Add($"{Root}/node-1/appendonlydir/", Ailment.Stalled);
        machines.Type(1, "manager resume");
        Assert.Matches("(?s)Writes: NOT accepted.*only one copy in sync.*hexad status", machines.Type(1, "drain 10.1.0.3 --lost"));
    });

    [Fact]
    public void A_standby_below_its_floor_accepts_writes_once_it_is_promoted() => Play(static machines =>
    {
        machines.Type(4, "create");
        machines.Type(1, $"create --standby-of {machines.Type(4, "token")}");
        machines.Join(2);
        machines.Join(3);
        machines.Type(1, "status --wait");
        machines.Type(4, "cli -e set key old");
        foreach (int number in (int[])[2, 3]) machines[number].Disk.Ailments.Add($"{Root}/node-1/appendonlydir/", Ailment.Stalled);
        machines.Type(4, "cli -e set other 1");
        Ambient.Sleep(RefusalMs);
        machines[4].PowerFailure();
        Assert.Matches("(?s)accepts writes on one disk.*Writes: accepted", machines.Type(1, "promote --yes"));
        Assert.Equal("old", machines.Type(1, "cli -e set key new get"));
    });

    [Fact]
    public void A_transaction_on_several_shards_gets_the_error_after_which_workers_retry() => Play(static machines =>
    {
        var scene = new TroubleScene(machines, "create --sharded");
        machines.Type(3, "service stop");
        machines.Type(2, "service stop --yes");
        Ambient.Sleep(RefusalMs);
        foreach (string second in (string[])["a", "b", "c"])
        {
            using var input = new MemoryStream(Encoding.ASCII.GetBytes($"multi\nset a 1\nset {second} 1\nexec\n"));
            string replies = AssertExit(0, machines.World.StartHexad(machines[1], ["cli"], input));
            Assert.Contains("LOADING This shard has only one copy", replies);
            Assert.DoesNotContain("because of: LOADING", replies);
        }

        machines.Type(2, "service start");
        scene.Keys.Write(KnownKeys.PortOf(machines[1]), 10);
    });

    // The spare takes the vote of machine 3, and the pause keeps it from taking its copy.
    private static TroubleScene WithTwoCopies(SimulatedMachines machines)
    {
        var scene = new TroubleScene(machines, "create");
        machines.Join(4);
        machines.Type(1, "status --wait");
        machines.Type(1, "manager pause 1h");
        machines.Type(3, "service stop");
        Ambient.Sleep(NewVoterMs);
        return scene;
    }

    private static PrintedFinding StopSecondCopy(SimulatedMachines machines, TroubleScene scene)
    {
        machines.Type(2, "service stop --yes");
        Ambient.Sleep(RefusalMs);
        Assert.True(IsWriteRefused(machines, scene));
        return scene.Findings(FindingCode.BelowFloor).Single();
    }

    private static bool IsWriteRefused(SimulatedMachines machines, TroubleScene scene) =>
        scene.Keys.Call(KnownKeys.PortOf(machines[1]), "DEL", "absent").IsError;
}
