using Hexad.Client;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

[Trait("length", "long")]
public sealed class SecretStoreTests
{
    [Fact]
    public void No_rotation_revives_a_password_that_the_operator_has_revoked() => Play(static machines =>
    {
        machines.Form();
        string first = PasswordOn(machines, 1);
        machines.Type(1, "cli -e config set requirepass chosen");
        machines.Type(1, "rotate password --finish");
        Assert.DoesNotContain("continues an earlier", machines.Type(1, "rotate password"));
        Assert.False(Accepts(machines, 2, first));
        Assert.True(Accepts(machines, 2, "chosen"));
        Assert.Contains("continues an earlier", machines.Type(2, "rotate password"));

        string second = PasswordOn(machines, 1);
        machines.Type(1, $"cli -e acl setuser default <{second}");
        machines.Type(3, "rotate password");
        Assert.False(Accepts(machines, 2, second));
        machines.Type(3, "rotate password --finish");
        Assert.False(Accepts(machines, 2, "chosen"));
        Assert.True(Accepts(machines, 2, PasswordOn(machines, 1)));
    });

    [Fact, Trait("stage", "soak")]
    public void A_machine_that_was_cut_off_during_all_rotations_is_named_and_catches_up() => Play(static machines =>
    {
        Form(machines);
        machines.SetApart([3], [1, 2], areApart: true);
        string old = RotateAllWithoutThird(machines);
        Assert.Contains("10.1.0.3 has not confirmed", machines.Type(2, "status", exitCode: 1));
        machines.Type(3, "rotate password", exitCode: 1);
        machines.SetApart([3], [1, 2], areApart: false);
        AssertThirdIsBack(machines, old);
    });

    [Fact]
    public void A_machine_that_has_missed_rotations_and_starts_first_admits_no_old_password() => Play(static machines =>
    {
        Form(machines);
        machines.Reboot(3);
        string old = RotateAllWithoutThird(machines);
        machines.Reboot(1);
        machines.Reboot(2);
        machines.Begin(3, "service run");
        Ambient.Sleep(5000);
        Assert.Contains("LOADING", machines.Type(3, $"cli -p 6380 auth default {old}"));
        machines.Begin(1, "service run");
        machines.Begin(2, "service run");
        AssertThirdIsBack(machines, old);
    });

    [Fact, Trait("stage", "soak")]
    public void A_machine_without_its_key_returns_only_with_a_token_for_it() => Play(static machines =>
    {
        Form(machines);
        machines.Reboot(3);
        machines[3].Disk.Place($"{Root}/secrets/.machine-key", "damaged"u8);
        string old = RotateAllWithoutThird(machines);
        machines.Begin(3, "service run");
        Ambient.Sleep(5000);
        Assert.Contains("hexad token --for 10.1.0.3", machines.Type(3, "status", exitCode: 1));
        Assert.Equal(old, PasswordOn(machines, 3));
        Assert.Contains("hexad token --for 10.1.0.3", machines.Type(3, $"mend secrets --token {machines.Type(1, "token")}", exitCode: 1));
        Assert.Contains("known with another key", machines.Type(1, "status --wait 5", exitCode: 1));
        machines.Type(3, $"mend secrets --token {machines.Type(1, "token --for 10.1.0.3")}");
        AssertThirdIsBack(machines, old);
    });

    [Fact, Trait("stage", "soak")]
    public void A_machine_that_has_missed_a_rotation_and_was_then_removed_still_learns_that() => Play(static machines =>
    {
        Form(machines);
        machines.Reboot(3);
        Ambient.Sleep(10_000);
        machines.Type(1, "rotate secrets");
        machines.Join(4);
        machines.Type(1, "drain 10.1.0.3 --lost");
        machines.AssertOkWithThreeKeys(1);
        machines.Begin(3, "service run");
        machines.AssertRetiresSoon(3);
    });

    [Fact, Trait("stage", "soak")]
    public void The_login_of_the_bucket_changes_while_a_machine_is_down() => Play(static machines =>
    {
        Form(machines);
        machines.Reboot(3);
        Ambient.Sleep(10_000);
        machines.World.Buckets.Create("bucket", "new-login");
        Ambient.SetVariable("AWS_ACCESS_KEY_ID", "new-login");
        Ambient.SetVariable("AWS_SECRET_ACCESS_KEY", "secret");
        Assert.Contains("10.1.0.3 has not confirmed", machines.Type(1, "backup s3://bucket/shop"));
        machines.Type(3, "service start");
        Assert.Contains("new-login", machines.FileOn(3, "secrets/bucket-login"));
        machines.AssertOkWithThreeKeys(2);
    });

    private static void Form(SimulatedMachines machines)
    {
        machines.Form();
        machines.Type(1, "cli -e mset a 1 b 2 c 3");
    }

    private static string RotateAllWithoutThird(SimulatedMachines machines)
    {
        string old = PasswordOn(machines, 1);
        Ambient.Sleep(10_000);
        foreach (string what in (string[])["secrets", "password", "password --finish", "authority", "authority --finish"])
            Assert.Contains("10.1.0.3 has not confirmed", machines.Type(1, $"rotate {what}"));
        return old;
    }

    private static void AssertThirdIsBack(SimulatedMachines machines, string oldPassword)
    {
        machines.AssertOkWithThreeKeys(1);
        machines.AssertOkWithThreeKeys(3);
        Assert.False(Accepts(machines, 3, oldPassword));
        Assert.All((string[])["ca.crt", "secrets/password", "secrets/service-key", "secrets/.nodes.conf"],
            file => Assert.Equal(machines.FileOn(1, file), machines.FileOn(3, file)));
    }

    private static string PasswordOn(SimulatedMachines machines, int number) => machines.FileOn(number, "secrets/password")!.Trim();

    private static bool Accepts(SimulatedMachines machines, int number, string password) =>
        machines.Type(number, $"cli auth default {password}") == "OK";
}
