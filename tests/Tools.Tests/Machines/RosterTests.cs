using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Machines;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed class RosterTests
{
    private static readonly Roster Three = new([Machine(1), Machine(2), Machine(3)]);

    [Fact]
    public void Only_the_latest_removals_are_remembered()
    {
        KnownMachine[] passing = [.. Enumerable.Range(10, Roster.MaxRemoved + 2).Select(Machine)];
        Roster roster = passing.Aggregate(Three, static (all, machine) => all.Register(machine).Remove(machine));
        Assert.Equal(passing[2..].Select(static machine => machine.Id), roster.Removed.Select(static machine => machine.Id));
        Assert.Equal(Three.Encode(), new Roster([.. roster.Members]).Encode());
    }

    [Fact]
    public void A_new_machine_at_the_address_of_a_member_removes_that()
    {
        Roster roster = Three.Register(Machine(4) with { Address = "10.0.0.2" });
        Assert.Equal("m4", roster.MemberAt("10.0.0.2")!.Id);
        Assert.Equal("m2", Assert.Single(roster.Removed).Id);
    }

    [Fact]
    public void A_node_that_its_machine_has_replaced_is_known_but_not_one_that_was_added_by_hand()
    {
        Roster roster = Three.Register(Machine(1) with { NodeIds = ["old"] }).Register(Machine(1) with { NodeIds = ["new"] });
        Roster stored = Roster.Parse(roster.Encode());
        Assert.Equal(["old", "new"], ((string[])["old", "new", "by-hand"]).Where(stored.Knows));
        Assert.True(stored.Remove(stored.Find("m1")!).Knows("new"));
    }

    [Fact]
    public void Lines_of_later_releases_are_kept()
    {
        const string Later = "\nmachine m9 sleeping 10.0.0.9 key\nrack m1 4";
        Assert.Equal(Three.With(Machine(4)).Encode() + Later, Roster.Parse(Three.Encode() + Later).With(Machine(4)).Encode());
    }

    [Theory]
    [InlineData("m2 m4", "m1 m3", true)]
    [InlineData("m2 m3", "m1", false)]
    [InlineData("m4 m5", "m1 m3", false)]
    public void A_side_that_has_missed_a_removal_or_a_join_does_not_continue_this_one(string members, string removed, bool continues) =>
        Assert.Equal(continues, Three.Remove(Machine(3)).IsContinuedBy(members.Split(' '), removed.Split(' ')));

    [Fact]
    public void A_drain_and_the_backup_stay_with_their_machines_when_these_exchange_addresses()
    {
        var settings = new MachineSettings { Cluster = "shop", Address = "10.0.0.1" };
        ClusterGoal goal = Machines.Membership.GoalOf(settings, Three.Members.Select(static machine => machine.Address));
        goal = goal.With(goal.Machines[0] with { State = MachineState.Draining });
        var backup = new BackupAssignment(7, "10.0.0.2", "/backups");
        MachineFacts moved = new MachineFacts(goal, Three, backup.Encode()).Move("10.0.0.1", "10.0.0.2");
        Assert.Contains("machine 10.0.0.2 Draining 10.0.0.2:6380 ", moved.Goal.Encode());
        Assert.Equal("m2", moved.Roster.MemberAt("10.0.0.1")!.Id);
        Assert.Equal(backup with { Machine = "10.0.0.1" }, BackupAssignment.Parse(moved.Backup));
    }

    private static KnownMachine Machine(int number) => new($"m{number}", RosterState.Registered, $"10.0.0.{number}", "key", []);
}
