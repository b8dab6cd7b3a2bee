using System;
using System.Linq;
using System.Text.RegularExpressions;

using Hexad.Client;
using Hexad.Life;

using Xunit;

using static Hexad.Tools.Tests.OperationFaults;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>A machine that an operation or a record names comes back with a new address, and nobody repeats a command.</summary>
[Trait("length", "long")]
public sealed class MovedOperationTests
{
    private const string Value = "saved-value", Merge = "restore --before-flush --merge --yes";

    [Theory]
    [InlineData(1, "/backups")]
    [InlineData(3, "/backups", Traits = ["stage", "soak"])]
    [InlineData(3, "s3://backups/shop", Traits = ["stage", "soak"])]
    public void A_restore_ends_and_applications_go_on(int machineCount, string target) => Play(machines =>
    {
        if (machineCount == 1) machines.Type(1, "create");
        else Form(machines, "create");
        MeantRestoreTests.NewBucket(machines);
        BackUpAndFlush(machines, 1, target);
        new OperationFaults(machines).Strike(1, Merge, Value, OperationLoss.Address);
        Until(() => machines.Type(1, "operations").Contains(": done"));
        Assert.Equal(Value, machines.Type(machineCount, "cli get a"));
    });

    [Fact]
    public void The_import_of_a_file_ends() => Play(static machines =>
    {
        machines.Type(1, "create");
        PlaceDump(machines, 1);
        new OperationFaults(machines).Strike(1, "import /old.rdb", Value, OperationLoss.Address);
        Until(() => machines.Type(1, "operations") == "No operation is under way.");
        Assert.Equal(Value, machines.Type(1, "cli get a"));
    });

    [Fact, Trait("stage", "soak")]
    public void A_machine_that_gets_the_address_of_the_owner_leaves_the_restore_to_that() => Play(static machines =>
    {
        Form(machines, "create");
        BackUpAndFlush(machines, 1, "/backups");
        new OperationFaults(machines).Strike(1, Merge, Value, OperationLoss.Machine);
        machines[1].SwitchOn();
        machines.RebootAt((1, "10.1.0.2"), (2, "10.1.0.1"));
        foreach (int number in (int[])[2, 1]) machines.Type(number, $"address {machines[number].Address}");
        Until(() => machines.Type(3, "operations").Contains("on 10.1.0.2: done"));
        Assert.Equal(Value, machines.Type(3, "cli get a"));
    });

    [Theory, Trait("stage", "soak")]
    [InlineData(0)]
    [InlineData(4)]
    public void A_rotation_ends(int round) => Play(machines =>
    {
        Form(machines, "create");
        string? old = machines.FileOn(1, $"secrets/{MachineSecrets.NodePassword}");
        Move(machines, 1, RotationOperationTests.BeginUntil(machines, "rotate secrets", round));
        Assert.NotEqual(old, machines.FileOn(1, $"secrets/{MachineSecrets.NodePassword}"));
    });

    [Theory, Trait("stage", "soak")]
    [InlineData(1)]
    [InlineData(4)]
    public void A_switch_ends(int number) => Play(machines =>
    {
        SimulatedRegionTests.FormPair(machines, "--single-shard");
        Move(machines, number, PausedWorker.Begin(machines, number, "switch west --yes", "PROMOTE"));
        Assert.Equal("1", machines.Type(5, "cli incr count"));
    });

    [Fact]
    public void No_record_keeps_the_old_address() => Play(static machines =>
    {
        Form(machines, "create");
        PlaceDump(machines, 2);
        machines.Type(2, "import /old.rdb");
        BackUpAndFlush(machines, 2, "/backups");
        machines.Type(2, Merge);
        VerifiedBackupTests.DamageNewest(machines, "/backups", number: 2);
        machines.Type(2, "backup --check", exitCode: 1);
        string[] before = LinesWith("10.1.0.2");

        machines.ReturnAtNewAddress(2);
        machines.Type(1, "status --wait 120");
        Assert.Empty(LinesWith("10.1.0.2"));
        Assert.Matches("(?s)some have failed a check.*may not be restorable", machines.Type(2, "backup --list"));
        foreach (string field in (string[])["owner", "machine", "home", "place"])
            Assert.Contains(before, line => line.StartsWith($"machine-id.{field} ", StringComparison.Ordinal));

        // What a command has printed stays as it was.
        string[] LinesWith(string address) =>
        [
            .. machines.Type(1, "cli cluster facts get").Split('\n')
                .Where(line => line.Contains(address) && !Regex.IsMatch(line, "^(output|outcome|result) ")),
        ];
    });

    private static void Move(SimulatedMachines machines, int number, PausedWorker paused)
    {
        paused.Terminal.Kill();
        machines.ReturnAtNewAddress(number);
        paused.AwaitEnd(machines, number + 1);
        machines.Type(number, "status --wait 120");
    }

    private static void BackUpAndFlush(SimulatedMachines machines, int number, string target)
    {
        machines.Type(number, $"cli set a {Value}");
        machines.Type(number, $"backup {target}");
        Assert.Equal("OK", machines.Type(number, "cli flushall"));
    }

    private static void PlaceDump(SimulatedMachines machines, int number)
    {
        var source = new OldServers(machines.World, ["10.2.0.1"]);
        source.Call("SET", "a", Value);
        source.Call("SAVE");
        machines[number].Disk.Place("/old.rdb", source.Machines[0].Read("dump.rdb"));
    }
}
