using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.OldConnectionTests;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>What logs and applications get to know.</summary>
[Trait("length", "long")]
public sealed class ExposureTests
{
    [Fact]
    public void A_restarted_container_prints_no_secret_and_starts_whatever_has_become_of_its_arguments() => Play(static machines =>
    {
        VirtualTool first = Run(machines, 1, "create --sharded --nodes 1 --foreground", until: "After the joins");
        Run(machines, 2, $"join {machines.Type(1, "token")} --foreground", until: "has joined");
        machines.Reboot(1);
        machines.Reboot(2);

        VirtualTool again = Run(machines, 1, "create --sharded --nodes 1 --foreground --zone other", until: "After the joins");
        VirtualTool joined = Run(machines, 2, "join --token-file /gone --foreground", until: "has joined");
        machines.Join(3);
        machines.Type(1, "status --wait");
        Assert.Contains("ignores the other arguments", again.Output);
        Assert.DoesNotMatch($@"hexad:\w+:\d+:|{Secret(machines, "password")}", first.Output + again.Output + joined.Output);
    });

    [Fact]
    public void Only_a_terminal_gets_secrets_and_a_log_gets_the_commands_that_show_them() => Play(static machines =>
    {
        string created = machines.Type(1, "create");
        Assert.DoesNotMatch(@"hexad:\w+:\d+:", created);
        Assert.Contains("'hexad token' prints", created);
        AssertHidden(created);
        AssertHidden(machines.Type(1, "rotate password"));
        string code = machines.Type(1, "rotate --stolen none", exitCode: 1).Split("--confirm ")[^1].Split()[0];
        AssertHidden(machines.Type(1, $"rotate --stolen none --confirm {code}"));

        string typed = AssertExit(0, LeavingTests.AtTerminal(machines, 2, "", "create"));
        Assert.Contains("hexad join hexad:", typed);
        Assert.Contains(machines.FileOn(2, "secrets/password")!.Trim(), typed);

        void AssertHidden(string output)
        {
            Assert.DoesNotContain(Secret(machines, "password"), output);
            Assert.Contains("'hexad connect --show-password'", output);
            Assert.Contains(Secret(machines, "password"), machines.Type(1, "connect --show-password"));
        }
    });

    [Fact]
    public void The_restarted_container_of_a_drained_machine_warns_of_its_new_cluster() => Play(static machines =>
    {
        VirtualTool first = Run(machines, 1, "create --foreground", until: "After the joins");
        foreach (int number in (int[])[2, 3, 4]) machines.Join(number);
        machines.Type(2, "status --wait");
        machines.Type(2, "scale --replicas 3");
        Assert.Contains("hexad scale --replicas 2", machines.Type(2, "drain 10.1.0.1", exitCode: 1));
        machines.Type(2, "scale --replicas 2 --yes");
        machines.Type(2, "drain 10.1.0.1");
        Assert.True(first.WaitForExit(60_000), first.Output);

        VirtualTool again = Run(machines, 1, "create --foreground", until: "After the joins");
        Assert.Contains("taken out of its cluster", again.Output);
    });

    [Fact]
    public void The_audit_log_has_each_new_machine_and_the_end_of_a_rotation() => Play(static machines =>
    {
        TheftTests.FormSingleShard(machines);
        machines.Join(4);
        machines.Type(2, "status --wait");
        machines.Type(2, "rotate password");
        Ambient.Sleep(5000);
        string[] log = machines.FileOn(2, "audit.log")!.Split('\n');
        Assert.Single(log, static line => line.EndsWith("has joined from 10.1.0.4", StringComparison.Ordinal));
        Assert.Single(log, static line => line.Contains("finished 'rotate password'", StringComparison.Ordinal));
    });

    [Fact]
    public void A_full_audit_log_begins_anew_and_its_predecessor_stays() => Play(static machines =>
    {
        machines.Type(1, "create");
        machines[1].Disk.Place($"{Root}/audit.log", new byte[4 << 20]);
        machines.Type(1, "token");
        machines.Type(1, "token");
        Assert.Equal(4 << 20, machines.FileOn(1, "audit.log.1")?.Length);
        Assert.Matches(@"^(\d{4}-\S+ issued .*\n){2}$", machines.FileOn(1, "audit.log"));
    });

    [Fact]
    public void An_added_user_works_with_data_and_manages_nothing() => Play(static machines =>
    {
        machines.Form();
        Assert.Contains("add-user", machines.Type(1, "connect"));
        Connection shop = LogIn(3, 6379, "shop", machines.Type(2, "add-user shop").Split('\n')[0]);
        string[] allowed = ["MSET a 1 b 2", "KEYS *", "INFO", "ROLE", "CLIENT LIST", "EVAL return(1) 0", "PUBLISH a b", "FLUSHDB"];
        foreach (string command in allowed) Assert.False(shop.Call(command.Split(' ')).IsError, command);
        string[] denied =
        [
            "CLUSTER FACTS GET a", "CLUSTER CHANGES OFF", "CLUSTER READERS REMOVE a", "CLUSTER SETTINGS EXPORT", "CONFIG GET masterauth",
            "ACL SETUSER a", "CLUSTER CONNECTIONS CLOSE-ALL", "MONITOR", "PSYNC ? -1", "FLUSHALL", "SHUTDOWN", "XCHANGES STREAMS a 0",
        ];
        foreach (string command in denied) Assert.StartsWith("NOPERM", shop.Call(command.Split(' ')).Text);

        Assert.DoesNotContain("add-user", machines.Type(1, "connect --user shop"));
        foreach (string command in (string[])["add-user shop", "add-user default", "add-user hexad", "add-user a'b", "add-user"])
            machines.Type(1, command, exitCode: 1);
    });

    [Fact]
    public void Tokens_and_joins_are_logged_with_their_origin_and_a_full_disk_prevents_no_token() => Play(static machines =>
    {
        machines.Type(1, "create --sharded --replicas 1");
        string token = machines.Type(1, "token --valid 2h");
        machines.Type(2, $"join {token}");
        string log = machines.FileOn(1, "audit.log")!;
        Assert.Matches(@"(?ms)^\d{4}-\S+ issued (a token that expires at \S+), by root from 10.1.0.1$.*\1, .* from 10.1.0.2$", log);
        Assert.DoesNotContain(token.Split(':')[4], log, StringComparison.Ordinal);

        machines[1].Disk.CapacityBytes = machines[1].Disk.UsedBytes;
        Assert.StartsWith("hexad:", machines.Type(1, "token"));
    });

    [Theory]
    [InlineData(6379, "PING")]
    [InlineData(6380, "CLUSTER SETTINGS LOCAL")]
    public void Each_change_of_a_user_is_logged_once_with_its_client_and_without_its_password(int port, string first) => Play(machines =>
    {
        machines.Form();
        Connection admin = LogIn(2, port, "default", Secret(machines, "password"));
        string origin = $", by 'default' from {admin.Call("CLIENT", "INFO").Text.Split(' ')[1]["addr=".Length..]}";
        string[] calls = [first, "ACL SETUSER a\e on >secret", "ACL SETUSER b bad", "ACL DELUSER a\e b", "CONFIG SET requirepass secret"];
        foreach (string command in calls) admin.Call(command.Split(' '));

        string[] actions = [@"set the user 'a\x1b'", @"deleted the user 'a\x1b'", "set the user 'default'"];
        IEnumerable<string> logged = Enumerable.Range(1, 3).SelectMany(number => machines[number].Processes)
            .SelectMany(node => node.LastLog).Where(line => line.Contains("by 'default'")).Select(line => line.Split("Audit: ")[1]);
        Assert.Equal(actions.Select(action => action + origin), logged);
    });

    private static VirtualTool Run(SimulatedMachines machines, int number, string command, string until)
    {
        VirtualTool tool = machines.Begin(number, command);
        Assert.True(Polling.Until(() => tool.Output.Contains(until), 60_000, 100), tool.Output);
        return tool;
    }
}
