using System.Collections.Generic;
using System.Linq;
using System.Text;

using Hexad.Client;
using Hexad.Life;
using Hexad.Machines;

using Xunit;

using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

[Trait("length", "long")]
public sealed class RotationOperationTests
{
    private const string SingleShard = "create", Sharded = "create --sharded --replicas 1 --nodes 1", Password = MachineSecrets.Password;

    private static readonly string[] AllNames = [.. Rotation.Internal, Password, MachineSecrets.Authority];

    [Theory]
    [InlineData(SingleShard, true, 4, 4)]
    [InlineData(SingleShard, false, 0, 9, Traits = ["stage", "soak"])]
    [InlineData(SingleShard, true, 0, 9, Traits = ["stage", "soak"])]
    [InlineData(Sharded, false, 0, 9, Traits = ["stage", "soak"])]
    [InlineData(Sharded, true, 0, 9, Traits = ["stage", "soak"])]
    public void Each_secret_changes_once_after_a_loss(string shape, bool losesMachine, int firstRound, int lastRound) => Play(machines =>
    {
        OperationFaults.Form(machines, shape);
        for (int round = firstRound; round <= lastRound; round++)
        {
            string[] old = [.. Rotation.Internal.SelectMany(name => Accepted(machines, 2, name))];
            PausedWorker paused = BeginUntil(machines, "rotate secrets", round);
            HashSet<string> made = [.. Rotation.Internal.SelectMany(name => Accepted(machines, 2, name)).Except(old)];
            Lose(machines, paused, losesMachine);
            HashSet<string> present = [.. Rotation.Internal.Select(name => Assert.Single(Accepted(machines, 2, name)))];
            Assert.Empty(present.Intersect(old));
            Assert.Superset(made, present);
        }
    });

    [Theory, Trait("stage", "soak")]
    [InlineData(SingleShard, false, Password, 2)]
    [InlineData(SingleShard, true, Password, 2)]
    [InlineData(Sharded, false, Password, 2)]
    [InlineData(Sharded, true, Password, 2)]
    [InlineData(SingleShard, false, MachineSecrets.Authority, 1)]
    [InlineData(Sharded, true, MachineSecrets.Authority, 1)]
    [InlineData(Sharded, false, MachineSecrets.Authority, 1)]
    [InlineData(SingleShard, true, MachineSecrets.Authority, 1)]
    public void The_old_value_stays_until_the_finish(string shape, bool losesMachine, string name, int rounds) => Play(machines =>
    {
        OperationFaults.Form(machines, shape);
        for (int round = 0; round <= 2; round++)
        {
            string old = Assert.Single(Accepted(machines, 2, name));
            Lose(machines, BeginUntil(machines, $"rotate {name}", int.Min(round, rounds)), losesMachine);
            string next = Assert.Single(Accepted(machines, 2, name), value => value != old);
            Assert.Equal(name == Password ? [next, old] : [old, next], Accepted(machines, 2, name));
            Lose(machines, BeginUntil(machines, $"rotate {name} --finish --yes", int.Min(round, 3 - rounds)), losesMachine);
            Assert.Equal([next], Accepted(machines, 2, name));
        }
    });

    [Fact]
    public void A_late_finish_leaves_the_next_rotation_open_and_nothing_stores_a_secret() => Play(static machines =>
    {
        var journal = new StringBuilder();
        machines.World.Journal = (_, line) => journal.AppendLine(line);
        OperationFaults.Form(machines, SingleShard);
        machines.Type(1, "rotate password");
        PausedWorker paused = PausedWorker.Begin(machines, 1, "rotate password --finish", "SEALED");
        string printed = AtTerminal(machines, 2, "rotate password");
        string[] both = Accepted(machines, 2, Password);
        paused.Resume();
        Assert.Equal(2, both.Length);
        Assert.Equal(both, Accepted(machines, 2, Password));
        Assert.Contains(both[0], printed);

        string stored = machines.Type(1, "cli -e -p 6380 cluster facts get operation") + journal;
        Assert.Matches("(?s)kind Rotation.*takes the rotation", stored);
        Assert.All(AllNames.SelectMany(name => Accepted(machines, 2, name)), secret => Assert.DoesNotContain(secret, stored));
    });

    [Fact, Trait("stage", "soak")]
    public void Status_advises_only_to_wait_for_a_running_rotation() => Play(static machines =>
    {
        OperationFaults.Form(machines, SingleShard);
        PausedWorker paused = BeginUntil(machines, "rotate secrets", 1);
        VirtualTool status = machines.Begin(2, "status");
        Assert.True(status.WaitForExit(60_000));
        Assert.Matches(@"is still accepted\.\s+To wait for the rotation: hexad operations", status.Output);
        Assert.DoesNotMatch("rotate secrets|mend secrets", status.Output);
        paused.Resume();
        AssertExit(0, paused.Terminal);
    });

    [Fact, Trait("stage", "soak")]
    public void A_theft_ends_a_running_rotation_without_waiting() => Play(static machines =>
    {
        OperationFaults.Form(machines, SingleShard);
        PausedWorker paused = BeginUntil(machines, "rotate password", 1);
        string code = machines.Type(2, "rotate --stolen none", exitCode: 1).Split("--confirm ")[^1].Split()[0];
        string printed = AtTerminal(machines, 2, $"rotate --stolen none --confirm {code}");
        paused.Resume();
        AssertExit(1, paused.Terminal);
        Assert.Contains(Assert.Single(Accepted(machines, 1, Password)), printed);
        machines.Type(1, "status --wait 60");
    });

    [Fact, Trait("stage", "soak")]
    public void The_other_region_lists_a_rotation_and_waits_for_it() => Play(static machines =>
    {
        SimulatedRegionTests.FormPair(machines, "--single-shard");
        PausedWorker paused = BeginUntil(machines, "rotate secrets", 3);
        Assert.Matches(@"rotation \w+ on 10.1.0.1: running", machines.Type(5, "status --wait 10"));
        Assert.Contains("Waiting until the rotation", machines.Type(5, "switch --yes"));
        AssertExit(0, paused.Terminal);
    });

    [Fact, Trait("stage", "soak")]
    public void After_a_signal_the_old_password_works_and_a_repetition_prints_the_new_one() => Play(static machines =>
    {
        OperationFaults.Form(machines, SingleShard);
        string old = Assert.Single(Accepted(machines, 2, Password));
        PausedWorker paused = BeginUntil(machines, "rotate password", 1);
        paused.Terminal.Terminate();
        paused.Resume();
        Assert.True(paused.Terminal.WaitForExit(60_000));
        Assert.Contains(old, Accepted(machines, 2, Password));
        string repeated = AtTerminal(machines, 1, "rotate password");
        Assert.Contains(Assert.Single(Accepted(machines, 2, Password), password => password != old), repeated);
    });

    [Fact, Trait("stage", "soak")]
    public void A_finish_that_has_waited_for_the_new_password_needs_consent() => Play(static machines =>
    {
        OperationFaults.Form(machines, SingleShard);
        BeginUntil(machines, "rotate password", 1).Terminal.Kill();
        string refusal = machines.Type(2, "rotate password --finish", exitCode: 1);
        Assert.Contains("has changed while this command waited", refusal);
        Assert.Equal(2, Accepted(machines, 2, Password).Length);
        machines.Type(2, refusal.Split("\nhexad ")[^1]);
        Assert.Single(Accepted(machines, 2, Password));
    });

    [Fact, Trait("stage", "soak")]
    public void A_finish_in_any_region_asks_until_the_new_password_is_printed() => Play(static machines =>
    {
        const string Finish = "rotate password --finish", Warning = "no new password";
        SimulatedRegionTests.FormPair(machines, "--single-shard");
        Lose(machines, BeginUntil(machines, "rotate password", 1), losesMachine: false);
        foreach (int number in (int[])[2, 5])
            Assert.Contains(Warning, AssertExit(1, LeavingTests.AtTerminal(machines, number, "no", Finish)));
        Assert.Equal(2, Accepted(machines, 2, Password).Length);
        Assert.Contains(Accepted(machines, 2, Password)[0], AtTerminal(machines, 5, "rotate password"));
        Assert.DoesNotContain(Warning, machines.Type(2, Finish));

        Lose(machines, BeginUntil(machines, "rotate password", 1), losesMachine: false);
        Assert.Contains(Warning, machines.Type(2, $"{Finish} --yes"));
        Assert.Single(Accepted(machines, 2, Password));
        Assert.DoesNotContain(Warning, machines.Type(2, Finish));
    });

    private static string AtTerminal(SimulatedMachines machines, int number, string command) =>
        AssertExit(0, LeavingTests.AtTerminal(machines, number, "", command));

    // The one in use comes first.
    private static string[] Accepted(SimulatedMachines machines, int number, string name) =>
    [
        .. ((string[])[name, MachineSecrets.Next(name), MachineSecrets.Former(name)])
            .Select(file => machines.FileOn(number, $"secrets/{file}")?.TrimEnd()).OfType<string>().Distinct(),
    ];

    // Pauses the worker on the first machine when the second has stored this number of rounds.
    internal static PausedWorker BeginUntil(SimulatedMachines machines, string command, int rounds)
    {
        HashSet<string> states = [];
        return PausedWorker.Begin(machines, 1, command, _ =>
            states.Add(string.Join(' ', AllNames.SelectMany(name => Accepted(machines, 2, name)))) && states.Count > rounds);
    }

    private static void Lose(SimulatedMachines machines, PausedWorker paused, bool losesMachine)
    {
        paused.Terminal.Kill();
        if (losesMachine) machines.Reboot(1);
        else paused.Resume();
        paused.AwaitEnd(machines, 2);
        if (losesMachine) machines.Type(1, "service start");
        machines.Type(2, "status --wait 120");
        Assert.All(AllNames, name => Assert.Equal(Accepted(machines, 2, name), Accepted(machines, 1, name)));
    }
}
