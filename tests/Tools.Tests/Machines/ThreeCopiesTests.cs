using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.Control;
using Hexad.Life;
using Hexad.Machines;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>Several shards have three copies, unless the operator has chosen two.</summary>
[Trait("length", "long")]
public sealed class ThreeCopiesTests
{
    [Fact]
    public void Three_machines_have_a_copy_of_each_shard_and_a_fourth_brings_the_spares() => Play(static machines =>
    {
        string plan = machines.Type(1, "create --sharded --node-memory 1gb --lost-after 5s");
        Assert.Contains("will hold 2.8 GB of data, in 3 copies", plan);
        Assert.DoesNotContain(ResizePlan.CostOfTwoCopies, plan);
        machines.Join(2);
        machines.Join(3);
        AssertThreeCopies(machines, 1, "Shards: 3, spares: 0");
        Assert.DoesNotContain(FindingsOn(machines, 1), static found => found.Code is FindingCode.TwoCopies or FindingCode.FewSpares);
        machines.Type(1, "cli -e mset a 1 b 2 c 3");

        machines.Join(4);
        AssertThreeCopies(machines, 1, "Shards: 3, spares: 3");
        machines[2].PowerFailure();
        Ambient.Sleep(30_000);
        machines.Type(1, "drain 10.1.0.2 --lost --yes");
        AssertThreeCopies(machines, 1, "Shards: 3, spares: 0");
        Assert.Equal("1\n2\n3", machines.Type(4, "cli mget a b c"));
    });

    [Fact]
    public void The_note_leads_from_two_copies_to_three_which_a_new_standby_gets_too() => Play(static machines =>
    {
        Assert.Contains(ResizePlan.CostOfTwoCopies, machines.Type(1, "create --sharded --nodes 2 --replicas 1"));
        machines.Join(2);
        machines.Join(3);
        Assert.Contains("Shards: 2, spares: 2", machines.Type(1, "status --wait"));
        machines.Type(1, "cli -e mset a 1 b 2 c 3");

        machines.Type(2, StepOfNote(machines, commandCount: 1));

        AssertThreeCopies(machines, 2, "Shards: 2, spares: 0");
        Assert.DoesNotContain(FindingsOn(machines, 2), static found => found.Code == FindingCode.TwoCopies);
        Assert.Equal("1\n2\n3", machines.Type(3, "cli mget a b c"));
        Assert.Contains("in 3 copies", machines.Type(4, $"create --standby-of {machines.Type(1, "token")}"));
    });

    [Fact]
    public void Where_nodes_are_missing_the_note_names_the_machines_that_keep_all_shards() => Play(static machines =>
    {
        machines.Type(1, "create --sharded --nodes 1 --replicas 1");
        for (int number = 2; number <= 5; number++) machines.Join(number);
        Assert.Matches("(?s)Shards: 2, spares: 1.*Let 2 more machines join", machines.Type(1, "status --wait"));
        string step = StepOfNote(machines, commandCount: 2);
        Assert.Contains("Then:     1 shard with 3 copies", machines.Type(1, $"{step} --dry-run"));

        machines.Join(6);
        machines.Join(7);
        machines.Type(1, "status --wait");
        machines.Type(1, $"{step} --yes");

        AssertThreeCopies(machines, 1, "Shards: 2, spares: 1");
    });

    [Fact]
    public void A_division_keeps_three_copies_and_offers_two_where_machines_are_missing() => Play(static machines =>
    {
        const string Divide = "scale --shards 2 --yes";
        machines.Type(1, "create");
        machines.Join(2);
        Assert.DoesNotContain(FindingsOn(machines, 1), static found => found.Code == FindingCode.TwoCopies);
        for (int number = 3; number <= 5; number++) machines.Join(number);
        machines.Type(1, "status --wait");
        machines.Type(1, "cli -e mset a 1 b 2 c 3");
        string refusal = machines.Type(1, Divide, exitCode: 1);
        Assert.Contains("needs 7 machines", refusal);
        string trial = Regex.Match(refusal, "scale --shards 2 --replicas.*").Value;
        Assert.Contains(ResizePlan.CostOfTwoCopies, machines.Type(1, trial));
        machines.Type(1, "cli -e config set min-replicas-to-write 2");
        Assert.Contains("would refuse writes", machines.Type(1, trial, exitCode: 1));
        machines.Type(1, "cli -e config set min-replicas-to-write 0");

        machines.Join(6);
        machines.Join(7);
        machines.Type(1, "status --wait");
        Assert.DoesNotContain(ResizePlan.CostOfTwoCopies, machines.Type(1, Divide));

        AssertThreeCopies(machines, 7, "Shards: 2, spares: 1");
        Assert.Equal("1\n2\n3", machines.Type(7, "cli mget a b c"));
    });

    private static PrintedFinding[] FindingsOn(SimulatedMachines machines, int number)
    {
        VirtualTool status = machines.Begin(number, "status --json");
        Assert.True(status.WaitForExit(60_000));
        return [.. PrintedFinding.AllIn(status.Output)];
    }

    private static string StepOfNote(SimulatedMachines machines, int commandCount)
    {
        PrintedFinding note = Assert.Single(PrintedFinding.AllIn(machines.Type(1, "status --json")),
            static found => found.Code == FindingCode.TwoCopies);
        Assert.Equal(commandCount, note.Commands.Length);
        return string.Join(' ', note.Commands[^1].Fill(static _ => null)!);
    }

    private static void AssertThreeCopies(SimulatedMachines machines, int number, string shape)
    {
        string status = machines.Type(number, "status --wait");
        Assert.Contains(shape, status);
        MatchCollection shards = Regex.Matches(status, @"(?m)^([\d.]+):\d+ +([\d.]+):\d+,([\d.]+):\d+ ");
        Assert.Contains($"Shards: {shards.Count},", shape);
        Assert.All(shards, static shard => Assert.Distinct(shard.Groups.Values.Select(static group => group.Value)));
    }
}
