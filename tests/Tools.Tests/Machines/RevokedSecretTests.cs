using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>Files of machines that still have what the cluster has revoked.</summary>
[Trait("length", "long")]
public sealed class RevokedSecretTests
{
    private const string PasswordFile = "secrets/password", LedgerFile = "secrets/.ledger";

    [Fact]
    public void A_machine_that_has_missed_a_rotation_and_starts_alone_takes_no_old_token() => Play(static machines =>
    {
        Form(machines);
        string revoked = machines.Type(3, "token");
        RotateWithoutThird(machines);
        machines.SetApart([3], [1, 2], areApart: true);
        machines.Begin(3, "service run");
        Ambient.Sleep(5000);
        Assert.Contains("LOADING", machines.Type(4, $"join {revoked}", exitCode: 1));
        Assert.Null(machines.FileOn(4, PasswordFile));
    });

    [Theory]
    [InlineData("join")]
    [InlineData("create --standby-of", Traits = ["stage", "soak"])]
    public void A_new_machine_never_accepts_a_password_that_the_operator_has_revoked(string verb) => Play(machines =>
    {
        Form(machines);
        string revoked = PasswordOn(machines, 1);
        machines.Type(1, "cli -e config set requirepass chosen");
        VirtualTool setUp = machines.Begin(4, $"{verb} {machines.Type(1, "token")}");
        while (!setUp.WaitForExit(50)) Assert.False(Accepts(machines, 4, revoked));
        Assert.False(Accepts(machines, 4, revoked));
        if (verb != "join")
        {
            foreach (int number in (int[])[5, 6]) machines.Type(number, $"join {machines.Type(4, "token")}");
        }

        Assert.DoesNotContain(revoked, AssertExit(0, setUp));
        Assert.True(Polling.Until(() => Accepts(machines, 4, "chosen"), 20_000, 1000));
        machines.Type(4, "rotate password");
        Assert.False(Accepts(machines, 4, revoked));
        Assert.True(Accepts(machines, 4, PasswordOn(machines, 1)));
        machines.Type(4, "status --wait 60");
    });

    [Fact]
    public void A_wiped_node_never_accepts_a_password_that_the_operator_has_revoked() => Play(static machines =>
    {
        Form(machines);
        string revoked = PasswordOn(machines, 1);
        machines.Type(1, "cli -e config set requirepass chosen");
        Ambient.Sleep(10_000);
        machines.Reboot(3);
        machines[3].Disk.DeleteFolder($"{Root}/node-1");
        machines.Begin(3, "service start");
        Assert.True(Polling.Until(HasSharedUsers, 120_000, 100));

        bool HasSharedUsers()
        {
            Assert.False(Accepts(machines, 3, revoked));
            return Accepts(machines, 3, "chosen");
        }
    });

    [Fact]
    public void Noting_a_revoked_password_gives_the_nodes_no_damaged_secret() => Play(static machines =>
    {
        Form(machines);
        machines.Type(1, "cli -e config set requirepass chosen");
        machines[3].Disk.Place($"{Root}/secrets/bus-secret", "garbled\n"u8);
        Ambient.Sleep(10_000);
        Assert.DoesNotContain("garbled", machines.FileOn(3, "secrets/.nodes.conf"));
    });

    [Fact]
    public void No_command_relies_on_a_new_password_that_the_operator_has_taken_back() => Play(static machines =>
    {
        Form(machines);
        string first = PasswordOn(machines, 1);
        machines.Type(1, "rotate password");
        machines.Type(1, $"cli -e config set requirepass {first}");
        Assert.Contains("no password", machines.Type(2, "rotate password --finish", exitCode: 1));
        Assert.True(Accepts(machines, 2, first));
        Assert.Contains("rotate password", machines.Type(2, "connect --show-password", exitCode: 1));

        machines.Type(1, "cli -e config set requirepass chosen");
        Assert.DoesNotContain("Only the new", machines.Type(2, "rotate password --finish"));
        machines.Type(2, "rotate password");
        Assert.Contains(PasswordOn(machines, 1), machines.Type(2, "connect --show-password"));
    });

    [Fact]
    public void A_rotation_revives_no_password_after_the_operator_has_corrected_the_file_of_one_machine() => Play(static machines =>
    {
        Form(machines);
        string revoked = PasswordOn(machines, 1);
        machines.Type(1, "cli -e config set requirepass chosen");
        machines[1].Disk.Place($"{Root}/{PasswordFile}", "chosen\n"u8);
        machines[1].Disk.Delete(FileChecksum.ChecksumFileOf($"{Root}/{PasswordFile}"));
        machines.Type(2, "rotate password");
        Assert.False(Accepts(machines, 3, revoked));
    });

    [Fact]
    public void A_ledger_that_is_damaged_or_from_an_old_copy_is_replaced_by_that_of_the_others() => Play(static machines =>
    {
        Form(machines);
        machines.Type(1, "rotate password");
        string outdated = machines.FileOn(3, LedgerFile)!;
        machines.Type(1, "rotate password --finish");
        machines.Type(1, "rotate secrets");
        foreach (string ledger in (string[])[outdated, "damaged"])
        {
            machines.Reboot(3);
            machines[3].Disk.Place($"{Root}/{LedgerFile}", Encoding.UTF8.GetBytes(ledger));
            machines.Type(3, "service start");
            machines.AssertOkWithThreeKeys(3);
            Assert.Null(machines.FileOn(3, "secrets/former-password"));
            Assert.True(Polling.Until(() => machines.FileOn(1, LedgerFile) == machines.FileOn(3, LedgerFile), 15_000, 500));
        }
    });

    [Fact]
    public void Secrets_from_an_old_copy_do_not_replace_those_of_the_ledger() => Play(static machines =>
    {
        Form(machines);
        const string KeyFile = $"{Root}/secrets/service-key";
        string[] files = [KeyFile, FileChecksum.ChecksumFileOf(KeyFile)];
        var copy = files.ToDictionary(static file => file, file => machines[3].Disk.Peek(file)!);
        machines.Type(1, "rotate secrets");
        machines.Reboot(3);
        foreach (string file in files) machines[3].Disk.Place(file, copy[file]);
        machines.Type(3, "service start");
        Assert.Equal(machines[1].Disk.Peek(KeyFile), machines[3].Disk.Peek(KeyFile));
        machines.AssertOkWithThreeKeys(3);
    });

    [Fact]
    public void A_machine_that_has_missed_a_rotation_returns_at_another_address() => Play(static machines =>
    {
        Form(machines);
        RotateWithoutThird(machines);
        machines.RebootAt((3, "10.9.0.3"));
        machines.Type(3, "address 10.9.0.3");
        machines.AssertOkWithThreeKeys(1);
        Assert.DoesNotContain("has not confirmed", machines.Type(3, "rotate password"));
    });

    [Fact]
    public void The_last_machine_recovers_and_rotates_although_it_has_missed_a_rotation() => Play(static machines =>
    {
        Form(machines);
        RotateWithoutThird(machines);
        machines.Reboot(1);
        machines.Reboot(2);
        machines.Begin(3, "service run");
        Ambient.Sleep(15_000);
        machines.Type(3, "recover --yes");
        Ambient.Sleep(3000);
        foreach (int number in (int[])[4, 5]) machines.Type(number, $"join {machines.Type(3, "token")}");
        foreach (int number in (int[])[1, 2]) machines.Type(3, $"drain 10.1.0.{number} --lost");
        Assert.DoesNotContain("has not confirmed", machines.Type(3, "rotate secrets"));
        machines.AssertOkWithThreeKeys(4);
    });

    private static void Form(SimulatedMachines machines)
    {
        machines.Type(1, "create --sharded --replicas 1 --nodes 1");
        machines.Join(2);
        machines.Join(3);
        machines.Type(1, "status --wait");
        machines.Type(1, "cli -e mset a 1 b 2 c 3");
    }

    private static void RotateWithoutThird(SimulatedMachines machines)
    {
        machines.Reboot(3);
        Ambient.Sleep(10_000);
        machines.Type(1, "rotate secrets");
    }

    private static string PasswordOn(SimulatedMachines machines, int number) => machines.FileOn(number, PasswordFile)!.Trim();

    private static bool Accepts(SimulatedMachines machines, int number, string password)
    {
        VirtualTool login = machines.Begin(1, $"cli -h 10.1.0.{number} -p 6380 --tls --insecure --user default --pass {password} ping");
        return login.WaitForExit(-1) && login.Output.Contains("PONG");
    }
}
