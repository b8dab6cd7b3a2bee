using System;
using Hexad.Client;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;
using static Hexad.Tools.Tests.TheftTests;

namespace Hexad.Tools.Tests;

public sealed class RestoredLoginTests
{
    private const string Folder = "/var/backups/hexad/shop";

    private static readonly Endpoint Node = new("10.1.0.2", 6380);

    [Fact]
    public void A_deleted_user_returns_only_with_its_own_option() => Play(static machines =>
    {
        FormSingleShard(machines);
        machines.Type(1, "cli -e acl setuser shop on >shop +ping");
        machines.Type(1, $"backup {Folder}");
        string restore = RestoreOfPresent(machines);
        machines.Type(1, "cli -e acl deluser shop");

        Assert.Contains("revoked: the logins of shop (#", machines.Type(1, $"{restore} --yes"));
        Assert.StartsWith("WRONGPASS", LogIn(Node, ["shop", "shop"]));
        Assert.Contains("return: shop (#", machines.Type(1, $"{restore} --revive-logins"));
        Assert.Equal("OK", LogIn(Node, ["shop", "shop"]));
        Assert.DoesNotContain("revoked", machines.Type(1, restore));
    });

    [Fact]
    public void A_default_user_that_was_switched_off_returns_only_with_its_own_option() => Play(static machines =>
    {
        FormSingleShard(machines);
        machines.Type(1, $"backup {Folder}");
        string restore = RestoreOfPresent(machines);
        Assert.DoesNotContain("revoked", machines.Type(1, restore));
        machines.Type(1, "cli -e acl setuser default off");

        Assert.Contains("revoked: the logins of default (#", machines.Type(1, restore));
        Assert.Contains("user default off", machines.Type(1, "cli acl list"));
        Assert.Contains("return: default (#", machines.Type(1, $"{restore} --revive-logins"));
        Assert.Contains("user default on", machines.Type(1, "cli acl list"));
    });

    [Fact]
    [Trait("length", "long")]
    public void Nothing_that_was_struck_or_stolen_returns() => Play(static machines =>
    {
        FormSingleShard(machines);
        foreach (string user in (string[])["shop", "added"]) machines.Type(1, $"cli -e acl setuser {user} on >{user} +ping");
        machines.Type(1, "cli -e config set timeout 900");
        LoadLibrary(machines, "added", "1");
        machines.Type(1, $"backup {Folder}");
        string before = RestoreOfPresent(machines);
        const string Theft = "rotate --stolen none --strike user:added --strike option:timeout --strike function:added";
        AssertExit(0, LeavingTests.AtTerminal(machines, 1, "yes", Theft));
        Ambient.Sleep(30_000);
        string after = RestoreOfPresent(machines);
        Assert.Single(machines[1].Disk.ListFolders(Folder), static it => it.StartsWith("snapshot-", StringComparison.Ordinal));

        Assert.Contains("hexad add-user shop --new-password", machines.Type(2, "status", exitCode: 1));
        machines.Type(2, "add-user shpo --new-password", exitCode: 1);
        string password = machines.Type(2, "add-user shop --new-password").Split('\n')[0];
        machines.AssertOkWithThreeKeys(2);

        Assert.Contains("never return", machines.Type(1, before));
        Assert.Contains("never return", machines.Type(1, before.Replace("only-missing", "only-definitions"), exitCode: 1));
        Assert.StartsWith("WRONGPASS", LogIn(Node, ["added", "added"]));
        Assert.Equal("OK", LogIn(Node, ["shop", password]));
        Assert.DoesNotContain("900", machines.Type(1, "cli config get timeout"));
        Assert.DoesNotContain("added", machines.Type(1, "cli function list"));

        string later = machines.Type(1, after);
        Assert.True(later.Contains("a password of shop from before the theft", StringComparison.Ordinal), later);
        Assert.StartsWith("WRONGPASS", LogIn(Node, ["shop", "shop"]));
    });

    [Fact, Trait("stage", "soak")]
    [Trait("length", "long")]
    public void A_library_from_after_the_list_does_not_return() => Play(static machines =>
    {
        FormSingleShard(machines);
        machines.Type(1, $"backup {Folder}");
        string code = machines.Type(1, "rotate --stolen none", exitCode: 1).Split("--confirm ")[^1].Split()[0];
        LoadLibrary(machines, "late", "1");
        string before = RestoreOfPresent(machines);
        machines.Type(1, $"rotate --stolen none --confirm {code}");
        machines.Type(1, before);
        Assert.DoesNotContain("late", machines.Type(1, "cli function list"));
    });

    private static string RestoreOfPresent(SimulatedMachines machines)
    {
        Ambient.Sleep(1000);
        string command = $"restore --until {Ambient.UnixMs} --with-settings --only-missing --again";
        Ambient.Sleep(1000);
        machines.Type(1, "cli -e set b 2");
        Ambient.Sleep(3000);
        return command;
    }
}
