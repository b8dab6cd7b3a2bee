using System;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.Life;
using Hexad.Machines;
using Xunit;
using static Hexad.Tools.Tests.OldConnectionTests;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>The command after a theft restarts all nodes. That must neither lose data, nor bring anything back.</summary>
[Trait("length", "long")]
public sealed class TheftRestartTests
{
    private const string Listing = "rotate --stolen 10.1.0.3";

    [Theory]
    [InlineData(1, 2)]
    [InlineData(3, 1, Traits = ["stage", "soak"])]
    public void A_stolen_machine_that_keeps_running_is_not_left_with_the_shard(int stolen, int honest) => Play(machines =>
    {
        Form(machines);
        machines.World.World.Network.Rejects.AddRange(
            [new(machines[honest], machines[stolen], 16379), new(machines[honest % 3 + 1], machines[stolen], 16379)]);
        VirtualTool command = LeavingTests.AtTerminal(machines, honest, "yes", $"rotate --stolen 10.1.0.{stolen}");
        command.AlterSent = static bytes => bytes.AsSpan().IndexOf("SHUTDOWN"u8) < 0 ? bytes : [.. "PING\r\n"u8];
        AssertExit(0, command);
        Assert.Equal("2", machines.Type(honest, "cli incr a"));
    });

    [Fact]
    public void What_is_stored_in_the_files_of_the_nodes_stays_only_if_it_is_confirmed() => Play(static machines =>
    {
        Form(machines);
        machines.Type(1, "cli -e acl setuser shop on >shop ~shop:* +get (~other:* +set)");
        machines.Type(1, "cli -e acl setuser added on >added +@all");
        machines.Type(1, "cli -e config set maxmemory-policy allkeys-lru timeout 900");
        machines.Type(2, "cli -e -p 6380 config set cluster-announce-hostname other.example");
        machines.Type(2, "cli -e -p 6380 config set sentinel-password hidden");
        foreach (int number in (int[])[1, 2]) machines.Type(number, "cli -e -p 6380 config rewrite");
        string list = machines.Type(1, Listing, exitCode: 1);
        Assert.Contains("allkeys-lru", list);
        Assert.DoesNotContain("hidden", list);
        machines.Type(1, "cli -e config set timeout 800");
        machines.Type(1, "cli -e acl setuser shop +flushall");
        foreach (int number in (int[])[1, 2]) machines.Type(number, "cli -e -p 6380 config rewrite");

        MatchCollection struck = Regex.Matches(list, @"user:added|line:(maxmemory-policy|cluster-announce-hostname|sentinel-password)\S*");
        machines.Type(1, Thefts.AcceptingCommand(list) + string.Concat(struck.Select(static label => $" --strike {label}")));

        Assert.EndsWith("noeviction", machines.Type(1, "cli config get maxmemory-policy"));
        Assert.EndsWith("900", machines.Type(1, "cli config get timeout"));
        Assert.DoesNotContain("other.example", machines.Type(2, "cli -p 6380 cluster nodes"));
        string stored = machines.FileOn(2, "node-1/node.conf")!;
        Assert.DoesNotMatch("user added|flushall|hidden|other.example|allkeys-lru", stored);
        Assert.Contains("user shop on", stored);
    });

    [Fact, Trait("stage", "soak")]
    public void Nodes_that_would_start_without_data_restart_only_after_their_files_are_corrected() => Play(static machines =>
    {
        Form(machines, "create");
        machines.Type(1, "cli -e set a 2");
        string options = machines.FileOn(2, "common.conf")!;
        machines[2].Disk.Place($"{Root}/common.conf", Encoding.UTF8.GetBytes($"{options}appendonly no\nsave \"\"\n"));
        Assert.Contains("appendonly", AssertExit(1, LeavingTests.AtTerminal(machines, 1, "yes", Listing)));
        machines[2].Disk.Place($"{Root}/common.conf", Encoding.UTF8.GetBytes(options));
        AssertExit(0, LeavingTests.AtTerminal(machines, 1, "yes", Listing));
        Assert.Equal("3", machines.Type(1, "cli incr a"));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true, Traits = ["stage", "soak"])]
    public void Nodes_that_start_from_a_dump_save_one_although_saving_was_switched_off(bool failsAtFirst) => Play(machines =>
    {
        Form(machines, "create --cache");
        foreach (int number in (int[])[1, 2, 3])
        {
            string options = $"{machines.FileOn(number, "common.conf")}appendonly no\nsave 3600 1\n";
            machines[number].Disk.Place($"{Root}/common.conf", Encoding.UTF8.GetBytes(options));
            machines.Type(number, "cli -e -p 6380 config set appendonly no");
            machines.Type(number, "cli -e -p 6380 config set shutdown-on-sigterm nosave");
        }

        machines.Type(1, "cli -e set a 2");
        if (failsAtFirst)
        {
            machines[2].Disk.Ailments[$"{Root}/node-1/temp"] = Simulator.Virtual.Ailment.Full;
            AssertExit(1, LeavingTests.AtTerminal(machines, 1, "yes", Listing));
            machines[2].Disk.Ailments.Clear();
            Ambient.Sleep(60_000);
        }

        AssertExit(0, LeavingTests.AtTerminal(machines, 1, "yes", Listing));
        Assert.Equal("3", machines.Type(1, "cli incr a"));
    });

    [Fact]
    public void Writes_survive_although_the_append_only_file_was_switched_off() => Play(static machines =>
    {
        Form(machines, "create --cache");
        foreach (int number in (int[])[1, 2, 3]) machines.Type(number, "cli -e -p 6380 config set appendonly no");
        machines.Type(1, "cli -e set a 2");
        string options = machines.FileOn(2, "common.conf")!;
        machines[2].Disk.Place($"{Root}/common.conf", Encoding.UTF8.GetBytes($"{options}io-treads 2\n"));
        Assert.Contains("io-treads", AssertExit(1, LeavingTests.AtTerminal(machines, 1, "yes", Listing)));
        Assert.Equal("3", machines.Type(1, "cli incr a"));

        machines[2].Disk.Place($"{Root}/common.conf", Encoding.UTF8.GetBytes(options));
        AssertExit(0, LeavingTests.AtTerminal(machines, 1, "yes", Listing));
        Assert.Equal("4", machines.Type(1, "cli incr a"));
    });

    [Fact]
    public void A_password_that_was_revoked_by_hand_does_not_return_meanwhile() => Play(static machines =>
    {
        Form(machines);
        string stolen = Secret(machines, "password");
        machines.Type(1, "cli -e acl setuser default resetpass >emergency");
        VirtualTool command = LeavingTests.AtTerminal(machines, 1, "yes", Listing);
        var sent = new StringBuilder();
        command.AlterSent = bytes =>
        {
            sent.Append(Encoding.Latin1.GetString(bytes));
            return bytes;
        };
        AssertExit(0, command);
        Assert.Contains("SETUSER", $"{sent}");
        Assert.DoesNotContain($"#{UserPasswords.HashOf(stolen)}", $"{sent}");
        using Connection client = LogIn(2, 6379, "default", Secret(machines, "password"));
        Assert.Equal("1", client.Call("GET", "a").Text);
    });

    [Fact, Trait("stage", "soak")]
    public void A_paused_node_fails_the_command_until_its_service_has_restarted() => Play(static machines =>
    {
        Form(machines);
        string command = Thefts.AcceptingCommand(machines.Type(1, Listing, exitCode: 1));
        machines.Type(2, "cli -e -p 6380 client pause 3600000 all");
        Assert.Contains("may still give access", machines.Type(1, command, exitCode: 1));
        machines.Type(2, "service restart --yes");
        machines.Type(1, command);
        Assert.Equal("2", machines.Type(1, "cli incr a"));
    });

    private static void Form(SimulatedMachines machines, string init = "create")
    {
        machines.Type(1, init);
        machines.Join(2);
        machines.Join(3);
        machines.Type(1, "status --wait");
        machines.Type(1, "cli -e set a 1");
    }
}
