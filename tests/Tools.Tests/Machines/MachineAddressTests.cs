using System;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

[Trait("length", "long")]
public sealed class MachineAddressTests
{
    [Fact]
    public void The_service_waits_for_a_late_address_and_can_be_stopped_meanwhile() => Play(static machines =>
    {
        machines.Type(1, "create --sharded --replicas 1");
        machines.RebootAt((1, "10.9.0.1"));
        Assert.Contains(" address IP'", machines.Type(1, "service start", exitCode: 1));
        Assert.Contains("address-absent", machines.Type(1, "status --json", exitCode: 1));
        machines.Type(1, "service stop --yes");

        VirtualTool service = machines.Begin(1, "service run");
        Assert.False(service.WaitForExit(60_000));
        Assert.DoesNotContain(machines.World.ToolsOn(machines[1]), static tool => tool.Arguments is [_, "duties", ..]);
        machines.World.World.Move([(machines[1], "10.1.0.1")]);
        machines.Type(1, "service start");
        Assert.Null(service.ExitCode);
    });

    [Fact]
    public void A_machine_keeps_its_nodes_and_its_backup_at_a_new_address() => Play(static machines =>
    {
        machines.FormWithThreeKeys();
        machines.Type(2, "backup /var/backups/hexad");
        string[] before = IdsOn(machines, 2);
        machines.RebootAt((2, "10.9.0.2"));
        Assert.Contains("Nothing was changed", machines.Type(2, "address 10.9.0.3", exitCode: 1));
        machines[2].Disk.Place($"{Root}/common.conf", [.. "no-such-option 1\n"u8]);
        Assert.Contains("Nothing was changed", machines.Type(2, "address 10.9.0.2", exitCode: 1));
        machines[2].Disk.Place($"{Root}/common.conf", []);
        Assert.Contains("has taken it over", machines.Type(2, "address 10.9.0.2"));
        machines.AssertOkWithThreeKeys(2);
        Assert.Contains("written by 10.9.0.2", machines.Type(1, "status --wait"));
        Assert.DoesNotContain("10.1.0.2", machines.FileOn(1, "node-1/nodes.conf"));
        Assert.Equal(before, IdsOn(machines, 1));
    });

    [Theory]
    [InlineData("10.9.0.1 10.9.0.2 10.9.0.3", " --peer 10.9.0.3")]
    [InlineData("10.1.0.2 10.1.0.3 10.1.0.1", "", Traits = ["stage", "soak"])]
    [InlineData("10.1.0.1 10.1.0.3 10.1.0.2", "", Traits = ["stage", "soak"])]
    public void All_machines_return_at_new_addresses_or_at_those_of_each_other(string list, string flags) => Play(machines =>
    {
        machines.FormWithThreeKeys();
        (int, string)[] moves = [.. list.Split(' ').Select(static (address, index) => (index + 1, address))];
        string[] before = IdsOn(machines, 1);
        machines.RebootAt(moves);
        foreach ((int number, string address) in moves)
        {
            // The first two have a manager by then, which must not forget the nodes of the third.
            if (number == 3) Ambient.Sleep(20_000);
            machines.Type(number, $"address {address}{flags}");
        }

        machines.AssertOkWithThreeKeys(3);
        Assert.Equal(before, IdsOn(machines, 1));
    });

    [Fact, Trait("stage", "soak")]
    public void A_dead_machine_whose_address_another_has_taken_can_be_replaced() => Play(static machines =>
    {
        machines.FormWithThreeKeys();
        machines.RebootAt((3, "10.9.0.3"));
        Ambient.Sleep(20_000);
        machines.RebootAt((2, "10.1.0.3"));
        machines.Type(2, "address 10.1.0.3");
        machines.Join(4);
        Assert.Contains("drain 10.1.0.2 --lost", machines.Type(1, "status", exitCode: 1));
        machines.Type(1, "drain 10.1.0.2 --lost");
        machines.AssertOkWithThreeKeys(2);
    });

    [Fact, Trait("stage", "soak")]
    public void A_drain_goes_on_if_the_manager_sees_the_new_address_before_the_machine_reports_it() => Play(static machines =>
    {
        machines.FormWithThreeKeys();
        machines.Join(4);
        machines.Type(1, "status --wait");
        VirtualTool drain = machines.Begin(1, "drain 10.1.0.4");
        Ambient.Sleep(1000);
        drain.Kill();
        machines.RebootAt((4, "10.9.0.4"));
        long reportsAtUs = machines.World.World.NowUs + 15_000_000;
        machines.World.HexadStarted += tool => tool.BeforeSend = (_, request) =>
        {
            if (request.AsSpan().IndexOf("registered 10.9.0.4"u8) >= 0)
                Ambient.Host!.Wait(() => machines.World.World.NowUs >= reportsAtUs, -1);
        };
        machines.Type(4, "address 10.9.0.4");
        machines.AssertOkWithThreeKeys(1);
        machines.AssertRetiresSoon(4);
    });

    [Fact]
    public void A_change_can_be_repeated_after_a_power_failure_at_any_sync() => Play(static machines =>
    {
        machines.FormWithThreeKeys();
        machines[2].Disk.Reorders = true;
        machines.RebootAt((2, "10.9.0.2"));
        VirtualTool command;
        int attemptCount = 0;
        do
        {
            int syncCount = attemptCount++;
            command = machines.Begin(2, "address 10.9.0.2 --peer 10.1.0.1");
            command.BeforeSync = _ =>
            {
                if (syncCount-- == 0) machines.Reboot(2);
            };
            command.WaitForExit(-1);
        }
        while (command.ExitCode != 0 && attemptCount < 20);

        Assert.InRange(attemptCount, 3, 19);
        machines.AssertOkWithThreeKeys(2);
    });

    [Fact]
    public void Machines_without_ids_get_them_also_if_they_move_before_their_first_start() => Play(static machines =>
    {
        machines.FormWithThreeKeys();
        foreach (int number in (int[])[1, 2, 3])
            machines.World.ToolsOn(machines[number]).Single(static tool => tool.Arguments is [_, "duties", ..]).SetPaused(true);
        Assert.Equal("1", machines.Type(1, $"cli -p 6380 cluster facts amend del {Roster.Entry}"));
        Ambient.Sleep(3000);
        machines.RebootAt((1, "10.1.0.2"), (2, "10.1.0.1"), (3, "10.1.0.3"));
        foreach (int number in (int[])[1, 2, 3])
        {
            foreach (string name in (string[])["identity", "roster"]) machines[number].Disk.Place($"{Root}/{name}", []);
            machines.Type(number, $"address {machines[number].Address}");
        }

        machines.AssertOkWithThreeKeys(1);
        Assert.Equal(machines.FileOn(2, "identity")!.Trim(), machines.RosterOn(1).MemberAt("10.1.0.1")!.Id);
        Assert.All(machines.RosterOn(1).Machines, static machine => Assert.Equal(RosterState.Registered, machine.State));
    });

    [Fact, Trait("stage", "soak")]
    public void Two_regions_find_each_other_when_all_their_addresses_have_changed() => Play(static machines =>
    {
        machines.FormWithThreeKeys();
        machines.Type(4, $"create --standby-of {machines.Type(1, "token")}");
        foreach (int number in (int[])[5, 6]) machines.Type(number, $"join {machines.Type(4, "token")}");
        machines.Type(4, "status --wait");
        machines.RebootAt([.. Enumerable.Range(1, 6).Select(static number => (number, $"10.9.0.{number}"))]);
        for (int number = 1; number <= 6; number++)
            machines.Type(number, $"address 10.9.0.{number} --peer 10.9.0.{(number > 4 ? 4 : 1)}");
        machines.AssertOkWithThreeKeys(4);
        machines.AssertOkWithThreeKeys(1);
        machines.Type(1, "rotate password");
    });

    // Those of the machines and of their nodes.
    private static string[] IdsOn(SimulatedMachines machines, int number)
    {
        Ambient.Sleep(4000);
        return [.. machines.RosterOn(number).Machines.SelectMany(static machine => machine.NodeIds.Prepend(machine.Id))];
    }
}
