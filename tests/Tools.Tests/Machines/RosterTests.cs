using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Machines;
using Hexad.Transfer;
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
    public void A_drain_stays_with_its_machine_when_that_exchanges_addresses_with_another()
    {
        ClusterGoal goal = Facts().Goal;
        goal = goal.With(goal.Machines[0] with { State = MachineState.Draining });
        MachineFacts moved = (Facts() with { Goal = goal }).Move("10.0.0.1", "10.0.0.2");
        Assert.Contains("machine 10.0.0.2 Draining 10.0.0.2:6380 ", moved.Goal.Encode());
        Assert.Equal("m2", moved.Roster.MemberAt("10.0.0.1")!.Id);
    }

    // Records have no id if an earlier release has stored them, and the id of a removed machine if another has got its address.
    [Theory]
    [InlineData("m2", "10.0.0.2", "10.9.0.2", "10.9.0.2")]
    [InlineData("m2", "10.0.0.2", "fd00::2", "fd00::2")]
    [InlineData("m2", "10.0.0.1", "10.0.0.2", "10.0.0.1")]
    [InlineData("m2", "10.0.0.1", "10.9.0.1", "10.0.0.2")]
    [InlineData(null, "10.0.0.2", "10.9.0.2", "10.9.0.2")]
    [InlineData(null, "10.0.0.1", "10.0.0.2", "10.0.0.1")]
    [InlineData("removed", "10.0.0.2", "10.9.0.2", "10.9.0.2")]
    public void Each_record_stays_with_its_machine(string? id, string from, string to, string expected)
    {
        MachineFacts facts = Facts() with { Records = RecordsOf(id is null ? new("m3", "10.0.0.3") : new(id, "10.0.0.2"), "10.0.0.2") };
        Assert.True(facts.WithPresentAddresses().IsSameAs(facts));
        facts = facts.Move(from, to);
        Assert.All(AddressesIn(facts), address => Assert.Equal(expected, address));
        Assert.True(facts.WithPresentAddresses().IsSameAs(facts));
        Assert.All(AddressesIn(facts.Move(expected, "10.8.0.2")), static address => Assert.Equal("10.8.0.2", address));
    }

    [Fact]
    public void Records_of_any_kind_that_have_missed_a_move_are_corrected_by_their_ids()
    {
        Dictionary<string, string> records = RecordsOf(new("m2", "fd00::2"), "fd00::2");
        records["later"] = "keeper fd00::2\nmachine-id.keeper m2-fd00::2\nsource fd00::2";
        MachineFacts facts = (Facts() with { Records = records }).WithPresentAddresses();
        Assert.All(AddressesIn(facts), static address => Assert.Equal("10.0.0.2", address));
        Assert.Equal("keeper 10.0.0.2\nmachine-id.keeper m2-10.0.0.2\nsource fd00::2", facts.Records["later"]);
    }

    [Fact]
    public void An_id_does_not_count_after_a_release_without_ids_has_given_the_record_to_another_machine()
    {
        var records = RecordsOf(new("m2", "10.0.0.2"), "10.0.0.2")
            .ToDictionary(static it => it.Key, static it => it.Value.Replace(" 10.0.0.2", " 10.0.0.3", StringComparison.Ordinal));
        MachineFacts facts = Facts() with { Records = records };
        Assert.All(AddressesIn(facts.Move("10.0.0.2", "10.9.0.2")), static address => Assert.Equal("10.0.0.3", address));
        Assert.All(AddressesIn(facts.Move("10.0.0.3", "10.9.0.3")), static address => Assert.Equal("10.9.0.3", address));
        Assert.All(facts.WithPresentAddresses().Records.Values, static text => Assert.DoesNotContain("m2", text));
    }

    private static MachineFacts Facts()
    {
        var settings = new MachineSettings { Cluster = "shop", Address = "10.0.0.1" };
        ClusterGoal goal = MachineSetup.GoalOf(settings, Three.Members.Select(static machine => machine.Address));
        return new MachineFacts(goal, Three, new Dictionary<string, string>());
    }

    // They get the id only if the caller has their address.
    private static Dictionary<string, string> RecordsOf(MachineRef caller, string address)
    {
        BackupAssignment backup = new BackupAssignment(7, address, "/my backups").StoredBy(caller);
        var import = new ImportGoal("1", "/dump", ImportMethod.File, ImportStage.Running, address) { Home = address };
        string failure = FailedCheck.Now(backup, retryCount: 0, "damaged").Encode();
        return new()
        {
            [BackupAssignment.Entry] = backup.Encode(),
            [FailedCheck.Entry] = failure,
            [PastFailures.Entry] = $"{failure}\n\n{failure}",
            [ImportGoal.Entry] = import.StoredBy(caller).Encode(),
            [$"{Operation.EntryPrefix}1"] = new Operation("1", OperationKind.Restore) { Owner = address }.StoredBy(caller).Encode(),
        };
    }

    private static string?[] AddressesIn(MachineFacts facts)
    {
        BackupAssignment backup = BackupAssignment.Parse(facts.Records[BackupAssignment.Entry])!;
        ImportGoal import = ImportGoal.Parse(facts.Records[ImportGoal.Entry])!;
        Assert.NotNull(FailedCheck.Of(backup, facts.Records[FailedCheck.Entry]));
        Assert.Equal(2, PastFailures.Of(backup, facts.Records[PastFailures.Entry]).Count());
        return [backup.Machine, import.Machine, import.Home, Assert.Single(Operation.AllIn(facts.Records)).Owner];
    }

    private static KnownMachine Machine(int number) => new($"m{number}", RosterState.Registered, $"10.0.0.{number}", "key", []);
}
