using System.Linq;
using System.Text;
using System.Text.RegularExpressions;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Hexad.Machines;

using Xunit;

using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>The machines 1 to 3 are the region east, and 4 to 6 are its standby west.</summary>
[Trait("length", "long")]
public sealed class SwitchOperationTests
{
    private const string SingleShard = "--single-shard", Sharded = "--nodes 1", ToWest = "switch west --yes";
    private const string AllStages = $"{SwitchFence.Entry} FOLLOW SEAL PROMOTE AFTER";
    private const string OpenEast = "cli --cluster promote 10.1.0.1:6379 --cluster-yes";
    private const int East = 1, West = 4;

    public enum Loss
    {
        Terminal,
        MachineOfSource,
        MachineOfStandby,
    }

    [Theory]
    [InlineData(SingleShard, Loss.MachineOfStandby, "PROMOTE")]
    [InlineData(SingleShard, Loss.Terminal, AllStages, Traits = ["stage", "soak"])]
    [InlineData(SingleShard, Loss.MachineOfSource, AllStages, Traits = ["stage", "soak"])]
    [InlineData(SingleShard, Loss.MachineOfStandby, AllStages, Traits = ["stage", "soak"])]
    [InlineData(Sharded, Loss.Terminal, AllStages, Traits = ["stage", "soak"])]
    [InlineData(Sharded, Loss.MachineOfSource, AllStages, Traits = ["stage", "soak"])]
    [InlineData(Sharded, Loss.MachineOfStandby, AllStages, Traits = ["stage", "soak"])]
    public void A_switch_is_finished_or_has_changed_nothing_after_a_loss(string shape, Loss loss, string stages) => Play(machines =>
    {
        SimulatedRegionTests.FormPair(machines, shape);
        (int source, int standby, int count) = (East, West, 0);
        foreach (string stage in stages.Split(' '))
        {
            Assert.Equal($"{++count}", machines.Type(source, "cli incr count"));
            int number = loss == Loss.MachineOfSource ? source : standby;
            var paused = PausedWorker.Begin(machines, number, $"switch {machines[standby].Address} --yes", stage);
            paused.Terminal.Kill();
            if (loss == Loss.Terminal) paused.Worker.SetPaused(false);
            else machines[number].PowerFailure();
            paused.AwaitEnd(machines, number + 1, () => Assert.False(IsOpen(machines, standby) && IsOpen(machines, source)));

            // Before the first order, either outcome is right. The checks below are the same for both.
            bool isFinished = loss == Loss.Terminal
                || (stage == "region-roles" ? !IsOpen(machines, source) : stage is not ("FOLLOW" or "SEAL"));
            if (isFinished) (source, standby) = (standby, source);
            // A node that was sealed within five minutes sends writers away until gossip tells it of the promotion.
            Assert.True(Polling.Until(() => IsOpen(machines, source), 2000));
            Assert.Equal($"{++count}", machines.Type(source + 1, "cli incr count"));
            Assert.Contains("following", machines.Type(standby + 1, "cli cluster standby status"));
            if (loss != Loss.Terminal) Start(machines, number);
            foreach (int region in (int[])[source, standby]) machines.Type(region, "status --wait 120");
        }
    });

    [Theory]
    [InlineData(SingleShard)]
    [InlineData(Sharded, Traits = ["stage", "soak"])]
    public void An_order_that_is_delayed_beyond_a_promotion_has_no_effect(string shape) => Play(machines =>
    {
        SimulatedRegionTests.FormPair(machines, shape);
        foreach (string order in (string[])["SEAL", "PROMOTE"])
        {
            var paused = PausedWorker.Begin(machines, West, ToWest, order);
            machines.Type(East, "promote --dry-run");
            Assert.Contains("running", machines.Type(East, "operations"));
            Assert.Contains("ends with this command", machines.Type(East, "promote --yes"));
            AssertExit(1, paused.Terminal);
            paused.Resume();
            AssertEastWrites(machines);
        }
    });

    [Theory]
    [InlineData(SingleShard)]
    [InlineData(Sharded, Traits = ["stage", "soak"])]
    public void Reopening_by_the_cluster_tool_stops_a_delayed_promotion(string shape) => Play(machines =>
    {
        SimulatedRegionTests.FormPair(machines, shape);
        var paused = PausedWorker.Begin(machines, West, ToWest, "PROMOTE");
        Assert.DoesNotContain("Not all nodes", machines.Type(East, OpenEast));
        paused.Resume();
        Assert.False(IsOpen(machines, West));
        Assert.Contains("A later command", AssertExit(1, paused.Terminal));
        AssertEastWrites(machines);
    });

    [Fact]
    public void A_sealed_source_opens_only_by_consent_while_a_standby_could_take_writes_unnoticed() => Play(static machines =>
    {
        SimulatedRegionTests.FormPair(machines, SingleShard);
        machines.Type(East, "cli -e cluster standby seal");
        Assert.Contains("names no standby", machines.Type(East, OpenEast, exitCode: 1));
        machines.Type(East, $"{OpenEast} --cluster-no-fence");

        PausedWorker.Begin(machines, West, ToWest, "PROMOTE");
        VirtualTool verb = machines.Begin(East, "promote --yes");
        verb.BeforeSend = static (_, request) =>
        {
            if (Encoding.Latin1.GetString(request).Contains($"SET\r\n${SwitchFence.Entry.Length}\r\n{SwitchFence.Entry}"))
                throw new ConnectionException(ConnectionFault.Broken, "cut");
        };
        Assert.Contains("has not stored the end of its switches", AssertExit(1, verb));
        machines[West + 2].PowerFailure();
        Assert.Contains("Not all nodes have confirmed", machines.Type(East, OpenEast, exitCode: 1));
        Assert.EndsWith("hexad promote --yes --beside west", machines.Type(East, "promote --yes", exitCode: 1));
        Assert.False(IsOpen(machines, East));
        machines.Type(East, $"{OpenEast} --cluster-no-fence");
    });

    [Fact, Trait("stage", "soak")]
    public void The_cluster_tool_warns_of_a_silent_standby_before_it_asks() => Play(static machines =>
    {
        SimulatedRegionTests.FormPair(machines, SingleShard);
        PausedWorker.Begin(machines, West, ToWest, "PROMOTE");
        for (int number = West; number < West + 3; number++) machines[number].PowerFailure();
        Assert.Contains("may have promoted it", machines.Type(East, $"{OpenEast} --cluster-dry-run"));
    });

    [Fact, Trait("stage", "soak")]
    public void Reopening_by_the_cluster_tool_is_refused_if_the_switch_is_faster() => Play(static machines =>
    {
        SimulatedRegionTests.FormPair(machines, SingleShard);
        var paused = PausedWorker.Begin(machines, West, ToWest, "PROMOTE");
        VirtualTool tool = machines.Begin(East, OpenEast);
        RunUntil(tool, "AMEND", "UNSEAL");
        RunUntil(paused.Worker, "AFTER");
        tool.SetPaused(false);
        Assert.Contains("meanwhile", AssertExit(1, tool));
        new LossTrial(machines, East, OpenEast.Replace(" --cluster-yes", ""), ClusterTool.LossCode.TwoSidesWrite, "--cluster-no-fence")
        {
            IsUnchanged = () => Assert.False(IsOpen(machines, East)),
        }.Refuse();
        paused.Resume();
        Assert.Equal((false, true), (IsOpen(machines, East), IsOpen(machines, West)));
        machines.Type(East, ToWest);
        machines.Type(East, "status --wait 60");
    });

    [Theory, Trait("stage", "soak")]
    [InlineData(SingleShard)]
    [InlineData(Sharded)]
    public void Unsealing_by_hand_finds_no_promotion_that_waits_for_changes(string shape) => Play(machines =>
    {
        SimulatedRegionTests.FormPair(machines, shape);
        var paused = PausedWorker.Begin(machines, West, ToWest, "SEAL");
        machines.Type(West, "cli -e cluster standby stop");
        machines.Type(East, "cli -e set last 1");
        paused.Worker.SetPaused(false);
        Assert.False(paused.Worker.WaitForExit(3000));
        Assert.Contains("sealed", machines.Type(East, "cli cluster standby status"));
        paused.Worker.SetPaused(true);

        // This takes no token, and closes no connection.
        machines.Type(East, "cli -e cluster standby unseal");
        machines.Type(West, $"cli -e cluster standby follow {machines[East].Address} 6379");
        OperationFaults.Until(() => machines.Type(West, "cli get last") == "1");
        paused.Resume();
        Assert.False(IsOpen(machines, West));
        AssertEastWrites(machines);
    });

    [Fact, Trait("stage", "soak")]
    public void A_former_worker_seals_nothing_after_a_switch_and_its_way_back() => Play(static machines =>
    {
        SimulatedRegionTests.FormPair(machines, SingleShard);
        var paused = PausedWorker.Begin(machines, West, ToWest, "SEAL");
        Assert.Contains("Waiting until the switch", machines.Type(East, ToWest));
        Assert.Contains("east still takes the writes", AssertExit(1, paused.Terminal));
        machines.Type(East, "switch --yes");
        paused.Resume();
        AssertEastWrites(machines);
    });

    [Fact, Trait("stage", "soak")]
    public void A_record_in_a_lost_region_does_not_act_when_that_returns_after_a_promotion() => Play(static machines =>
    {
        SimulatedRegionTests.FormPair(machines, SingleShard);
        var paused = PausedWorker.Begin(machines, West, ToWest, SwitchFence.Entry);
        foreach (int number in Enumerable.Range(West, 3)) machines[number].PowerFailure();
        machines.Type(East, "promote --yes");
        Start(machines, West, West + 1, West + 2);
        paused.AwaitEnd(machines, West);
        AssertEastWrites(machines);
    });

    [Fact, Trait("stage", "soak")]
    public void After_a_long_outage_of_the_standby_each_machine_names_the_command_that_goes_on() => Play(static machines =>
    {
        SimulatedRegionTests.FormPair(machines, SingleShard);
        var paused = PausedWorker.Begin(machines, East, $"{ToWest} --patience 5", "PROMOTE");
        foreach (int number in Enumerable.Range(West, 3)) machines[number].PowerFailure();
        paused.Resume();
        Assert.Contains("hexad promote east", AssertExit(1, paused.Terminal));
        Start(machines, West, West + 1, West + 2);
        machines.Type(West, "status --wait 20", exitCode: 1);
        foreach (int number in Enumerable.Range(East, 6)) Assert.Contains("hexad switch west", machines.Type(number, "status --all", 1));
        Assert.Contains("finishes it", machines.Type(West, "switch west"));
        foreach (int number in (int[])[West, East]) machines.Type(number, "status --wait 60");
    });

    [Fact, Trait("stage", "soak")]
    public void A_record_with_an_edited_address_is_not_run() => Play(static machines =>
    {
        SimulatedRegionTests.FormPair(machines, SingleShard);
        var paused = PausedWorker.Begin(machines, East, ToWest, SwitchFence.ClientName);
        var editor = new VirtualTool(machines.World, static _ =>
        {
            using NodeSession node = NodeSession.ToCluster(new MachineDirectory(Root));
            string id = Assert.Single(Control.Operation.AllIn(node.Facts.Read(Control.Operation.EntryPrefix))).Id;
            OperationObservation.Amend(node, id, static stored => stored.With(("via", "10.1.0.5:6379")));
            return 0;
        })
        { Machine = machines[East] };
        AssertExit(0, editor);
        paused.Worker.Kill();
        Assert.Contains("is not signed", AssertExit(1, paused.Terminal));
        AssertEastWrites(machines);
    });

    [Fact, Trait("stage", "soak")]
    public void A_standby_takes_another_address_of_its_sealed_source() => Play(static machines =>
    {
        SimulatedRegionTests.FormPair(machines, SingleShard);
        machines.Type(East, "cli -e cluster standby seal");
        string address = $"{machines[East + 2].Address}:6379";
        machines.Type(West, $"standby west --of {address} --yes");
        Assert.Contains(address, machines.Type(West, "cli cluster standby status"));
    });

    // Pauses it before its next request with one of these arguments.
    private static void RunUntil(VirtualTool tool, params string[] arguments)
    {
        tool.BeforeSend = (_, request) =>
        {
            if (!Encoding.Latin1.GetString(request).Split("\r\n").Intersect(arguments).Any()) return;
            tool.BeforeSend = null;
            tool.SetPaused(true);
            tool.Wait(() => !tool.IsPaused, -1);
        };
        tool.SetPaused(false);
        Assert.True(Ambient.Host!.Wait(() => tool.IsPaused, 60_000), tool.Output);
    }

    private static void Start(SimulatedMachines machines, params int[] numbers)
    {
        foreach (int number in numbers) machines[number].SwitchOn();
        foreach (VirtualTool start in numbers.Select(number => machines.Begin(number, "service start")).ToList()) AssertExit(0, start);
    }

    private static bool IsOpen(SimulatedMachines machines, int region)
    {
        VirtualTool write = machines.Begin(region + 1, "cli -e set probe 1");
        return write.WaitForExit(60_000) && write.ExitCode == 0;
    }

    private static void AssertEastWrites(SimulatedMachines machines)
    {
        foreach (int number in (int[])[East, West]) machines.Type(number, "status --wait 60");
        // For a second after the notice of a seal, a node may still disconnect writers.
        Assert.True(Polling.Until(() => IsOpen(machines, East), 2000, 250));
        Assert.False(IsOpen(machines, West));
    }
}
