using System;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.Life;
using Hexad.Machines;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary><c>hexad clients</c> and <c>hexad connect</c>.</summary>
[Trait("length", "long")]
public sealed class ClientPortTests
{
    private const int SentinelPort = 26_379, PlainPort = 6378;

    [Fact, Trait("stage", "soak")]
    public void Absent_and_later_machines_follow_and_no_file_of_a_node_has_the_options() => Play(static machines =>
    {
        machines.Form();
        Assert.Contains("clients --sentinel on --close-isolated on", machines.Type(1, "connect Celery", exitCode: 1));
        AssertOpen(SentinelPort, false, 1, 2, 3);
        machines.Type(3, "service stop");
        string printed = machines.Type(1, "clients --sentinel on --close-isolated on --plain on");
        Assert.Contains("unencrypted", printed);
        Assert.Contains("10.1.0.3 does not answer", printed);
        AssertOpen(SentinelPort, true, 1, 2);

        machines.Type(3, "service start");
        machines.Join(4);
        machines.Type(1, "status --wait 300");
        AssertOpen(SentinelPort, true, 3, 4);
        AssertOpen(PlainPort, true, 1, 2, 3, 4);
        Assert.Contains("10.1.0.4:26379", machines.Type(2, "connect celery"));
        Assert.Equal("OK", machines.Type(1, "cli -p 6380 config rewrite"));
        Assert.DoesNotMatch("sentinel|isolated|plain", machines.FileOn(1, "node-1/node.conf"));
        Assert.DoesNotMatch("sentinel|plain", machines.FileOn(1, "release.conf"));

        machines.Type(4, "clients --sentinel off --plain off");
        AssertOpen(SentinelPort, false, 1, 2, 3, 4);
        AssertOpen(PlainPort, false, 1, 2, 3, 4);
    });

    [Fact]
    public void Only_the_clients_of_a_closing_port_are_disconnected_and_it_stays_closed() => Play(static machines =>
    {
        FormSingleShard(machines, " --no-client-tls");
        Assert.DoesNotContain("ssl", machines.Type(1, "connect redis-py"));
        using var client = Connection.Open(new Endpoint("10.1.0.2", 6379), new ConnectOptions());
        client.Call("AUTH", machines.FileOn(1, "secrets/password")!.Trim());
        machines.Type(1, "clients --sentinel off --close-isolated off --plain on");
        machines.Type(1, "clients --sentinel on");
        Assert.Equal("PONG", client.Call("PING").Text);

        Assert.Contains("now names port 6378", machines.Type(1, "clients --plain off"));
        Assert.Throws<ConnectionException>(() => client.Call("PING"));
        Assert.Contains("ssl=True", machines.Type(1, "connect redis-py"));
        machines.Type(2, "service stop");
        machines.Type(2, "service start");
        machines.Join(4);
        AssertOpen(6379, false, 1, 2, 3);
    });

    [Fact]
    public void A_taken_port_is_refused_first_or_is_a_finding_of_a_machine_that_serves() => Play(static machines =>
    {
        RunOn(machines, 2, static () => Ambient.Listen(new Endpoint("10.1.0.2", SentinelPort)));
        FormSingleShard(machines, "");
        Ambient.Sleep(5000);
        Assert.Contains("clients --sentinel off", machines.Type(1, "status", exitCode: 1));
        Assert.Equal("OK", machines.Type(2, "cli set a 1"));
        machines.Type(1, "clients --sentinel off");
        machines.Type(1, "status --wait");
        Assert.Contains("port 26379 of 10.1.0.2", machines.Type(1, "clients --sentinel on --plain on", exitCode: 1));
        Assert.Matches(@"Without TLS +off\nSentinel +off", machines.Type(1, "clients"));
    });

    [Fact]
    public void The_password_is_shown_only_on_request_and_bad_input_is_refused() => Play(static machines =>
    {
        FormSingleShard(machines, "");
        string password = machines.FileOn(1, "secrets/password")!.Trim();
        string[] clients = machines.Type(1, "connect").Split("for:\n")[^1].Split(',', StringSplitOptions.TrimEntries);
        Assert.Equal(16, clients.Length);
        foreach (string command in clients.Select(static client => $"connect {client}").Append("connect"))
        {
            Assert.DoesNotContain(password, machines.Type(1, command));
            if (command != "connect haproxy") Assert.Contains(password, machines.Type(1, $"{command} --show-password"));
        }

        Assert.Contains("Unknown client", machines.Type(1, "connect other", exitCode: 1));
        Assert.Contains("--balancer needs", machines.Type(1, "connect haproxy --balancer a#b", exitCode: 1));
        Assert.Contains("without a port", machines.Type(1, "connect haproxy --balancer a:1", exitCode: 1));
        Assert.Contains("Only the password", machines.Type(1, "connect rq --user shop --show-password", exitCode: 1));
        Assert.Contains("on or off", machines.Type(1, "clients --plain maybe", exitCode: 1));
    });

    [Fact]
    public void A_cache_warns_job_queues() => Play(static machines =>
    {
        FormSingleShard(machines, " --cache");
        Assert.Contains("evict jobs", machines.Type(1, "connect rq"));
        Assert.DoesNotContain("Warning", machines.Type(1, "connect redis-py"));
        Assert.Contains("only once it is resharded", machines.Type(1, "key-groups"));
    });

    [Fact]
    public void Each_region_warns_that_the_settings_lack_the_other_unless_the_balancer_gets_all() => Play(static machines =>
    {
        FormSingleShard(machines, "");
        Assert.Contains("no other region", machines.Type(1, "connect haproxy --all-regions", exitCode: 1));
        Assert.Contains("for the load balancer", machines.Type(1, "connect redis-cli --all-regions", exitCode: 1));
        machines.Type(4, $"create --port 7379 --standby-of {machines.Type(1, "token")}");
        foreach (int number in (int[])[5, 6]) machines.Type(number, $"join {machines.Type(4, "token")}");
        machines.Type(4, "status --wait");
        Assert.Contains("add 10.1.0.4, 10.1.0.5, 10.1.0.6", machines.Type(1, "connect haproxy"));
        Assert.Matches("(?s)takes no writes.*add 10.1.0.1", machines.Type(4, "connect ioredis"));
        Assert.Matches(@"(?sm)machine\?writable.*10.1.0.3:6379\n.*10.1.0.6:7379 port 10121$",
            machines.Type(1, "connect haproxy --all-regions"));
        Assert.Matches("10.1.0.3:26379.*10.1.0.6:27379", machines.Type(1, "connect go-redis --all-regions"));

        for (int number = 1; number <= 3; number++) machines.Reboot(number);
        Ambient.Sleep(30_000);
        Match advised = Assert.Single(
            Regex.Matches(machines.Type(4, "status", exitCode: 1), "'hexad promote'. Then: hexad (regions .*)"));
        Assert.Contains("To take writes: hexad promote", machines.Type(4, $"{advised.Groups[1].Value} --yes"));
        machines.Type(4, "promote --yes");
    });

    private static void FormSingleShard(SimulatedMachines machines, string flags)
    {
        Assert.Contains("hexad connect", machines.Type(1, $"create{flags}"));
        machines.Join(2);
        machines.Join(3);
    }

    private static void AssertOpen(int port, bool isOpen, params int[] numbers) =>
        Assert.All(numbers, number => Assert.Equal(isOpen, MachinePorts.IsOpen(new Endpoint($"10.1.0.{number}", port))));

    private static void RunOn(SimulatedMachines machines, int number, Func<IDisposable> listen)
    {
        var program = new VirtualTool(machines.World, _ =>
        {
            using IDisposable listener = listen();
            Ambient.Sleep(-1);
            return 0;
        });
        program.Machine = machines[number];
    }
}
