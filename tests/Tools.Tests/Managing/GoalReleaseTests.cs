using System;
using System.Linq;
using Hexad.Control;
using Hexad.Core;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>Goal and status between releases. The nodes of the model have release 0.6.0 until they are upgraded.</summary>
public sealed class GoalReleaseTests
{
    private readonly ModelCluster _cluster = new("abc", "ab bc ca");

    public static TheoryData<string> LaterLines =>
        ["later 1", "spares two", "replicas 1 2", "delay auto", "slots-held 5:restore", "machine c Resting c:1 c:2 c:3", "machine c 3 c:1"];

    [Theory]
    [MemberData(nameof(LaterLines))]
    public void A_manager_keeps_what_it_does_not_know_and_takes_no_step(string line)
    {
        _cluster.Goal = GoalWith(line);
        _cluster.Add("d");
        _cluster.Power("a", isUp: false);
        Assert.Equal(WaitReason.UnknownGoal, Assert.IsType<Wait>(_cluster.Pass(ModelCluster.DelayMs)).Reason);
        Assert.Empty(_cluster.Actions);
        Assert.Contains(line, _cluster.Goal.Encode().Split('\n'));
    }

    [Theory]
    [MemberData(nameof(LaterLines))]
    public void Nothing_new_enters_the_goal_until_all_machines_are_upgraded(string line)
    {
        Upgrade("ac");
        Assert.Contains("b:1 has 0.6.0. Upgrade it first", WhyRefused(GoalWith(line)));
        Upgrade("b");
        Assert.Null(WhyRefused(GoalWith(line)));
        _cluster.Power("b", isUp: false);
        Assert.Contains("b:1 does not respond", WhyRefused(GoalWith(line)));
        _cluster.Set("b", MachineState.Lost);
        Assert.Null(WhyRefused(GoalWith(line)));
    }

    [Fact]
    public void Afterwards_the_goal_changes_without_a_silent_machine_but_takes_no_older_one()
    {
        _cluster.Goal = GoalWith("later 1");
        _cluster.Power("b", isUp: false);
        Assert.Null(WhyRefused(_cluster.Goal with { UnknownLines = ["later 2"] }));
        string stored = _cluster.Goal.Encode();
        _cluster.Add("d");
        Assert.Contains("d:1 has 0.6.0", GoalGate.WhyRefused(stored, _cluster.Goal, _ => _cluster.Observe().Listed));
    }

    [Fact]
    public void The_basic_lines_need_no_upgrade()
    {
        _cluster.Add("d");
        _cluster.Set("a", MachineState.Draining);
        _cluster.Set("b", MachineState.Lost);
        ClusterGoal goal = _cluster.Goal with { PausedUntilUnixMs = 7, KeepsSpares = false, SlotHolds = [new SlotLease(5, 2)] };
        Assert.Null(GoalGate.WhyRefused(stored: null, goal, static _ => throw new InvalidOperationException("No node is to be asked.")));
        Assert.Contains("\nslots-held 60005\n", goal.Encode());
    }

    [Fact]
    public void A_later_phase_is_that_of_a_manager_that_runs()
    {
        var status = ManagerStatus.Shown(_cluster.Goal, "Resting\nlater\n9\nid\nA text\nAn error\nmore", unixMs: 10, CommandText.Plain);
        Assert.Equal("Waiting\nlater\n9\nid\nA text\nAn error\nmore", status.Encode());
        Assert.Equal(ManagerPhase.Waiting, ManagerStatus.In(new InfoFields("facts_manager_phase:resting"))?.Phase);
    }

    [Fact]
    public void Names_that_would_be_stored_alike_are_refused() =>
        Assert.Equal("Two machines have the same name.", _cluster.Goal.WithNode("m\udc80", "d:1").WithNode("m\udc81", "e:1").Fault);

    private ClusterGoal GoalWith(string line) => ClusterGoal.Parse($"{_cluster.Goal.Encode()}\n{line}")!;

    private string? WhyRefused(ClusterGoal goal) => GoalGate.WhyRefused(_cluster.Goal.Encode(), goal, _ => _cluster.Observe().Listed);

    private void Upgrade(string machines)
    {
        foreach (ModelNode node in _cluster.Nodes.Where(node => machines.Contains(node.Machine)))
            node.Info = $"hexad_version:{Versions.Hexad}";
    }
}
