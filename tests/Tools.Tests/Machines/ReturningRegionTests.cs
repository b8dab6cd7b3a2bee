using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Life;
using Hexad.Tls;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;
using static Hexad.Tools.Tests.SimulatedRegionTests;

namespace Hexad.Tools.Tests;

/// <summary>The machines 1 to 3 restart while an application tries to write there. The machines 4 to 6 are their standby.</summary>
[Trait("length", "long")]
public sealed class ReturningRegionTests
{
    private const string Asking = "is asking its standby";

    private static readonly int[] East = [1, 2, 3], West = [4, 5, 6];

    [Theory]
    [InlineData("--single-shard")]
    [InlineData("--nodes 2", Traits = ["stage", "soak"])]
    public void After_a_promotion_no_write_is_acknowledged(string shape) => Play(machines =>
    {
        FormPair(machines, shape);
        foreach (int number in East) machines.Reboot(number);
        machines.Type(4, "promote --yes");
        foreach (int number in East) machines.Begin(number, "service start");
        Assert.DoesNotContain("OK", Write(machines, 8000));
        Assert.Contains("sealed", machines.Type(2, "cli cluster standby status"));
    });

    [Theory, Trait("stage", "soak")]
    [InlineData("--single-shard", 1, 2)]
    [InlineData("--nodes 2", 3, 2)]
    public void A_machine_that_returns_alone_asks_when_it_has_a_quorum(string shape, int first, int second) => Play(machines =>
    {
        FormPair(machines, shape);
        foreach (int number in East) machines.Reboot(number);
        machines.Begin(first, "service start");
        Ambient.Sleep(15_000);
        machines.Type(4, "promote --yes");
        machines.Reboot(4);
        Ambient.Sleep(10_000);
        machines.Begin(second, "service start");
        Assert.DoesNotContain("OK", Write(machines, 15_000));
        Assert.Contains("sealed", machines.Type(second, "cli cluster standby status"));
    });

    [Theory, Trait("stage", "soak")]
    [InlineData("--single-shard")]
    [InlineData("--nodes 2")]
    public void A_rehearsal_leaves_it_open_and_a_rolling_restart_asks_nobody(string shape) => Play(machines =>
    {
        FormPair(machines, shape);
        machines.Type(4, "promote --no-fence --yes");
        RestartAll(machines);
        Assert.Equal("OK", Write(machines, 10_000)[^1]);

        foreach (int number in West) machines[number].PowerFailure();
        foreach (int number in East)
        {
            var restart = machines.Begin(number, "service restart");
            Assert.DoesNotContain(Write(machines, 6000), static reply => reply.Contains(Asking));
            AssertExit(0, restart);
        }

        Assert.False(HasWaitedInVain(machines));
    });

    [Theory]
    [InlineData("--single-shard")]
    [InlineData("--nodes 2", Traits = ["stage", "soak"])]
    public void A_silent_standby_keeps_it_closed_until_that_answers_or_the_operator_opens_it(string shape) => Play(machines =>
    {
        FormPair(machines, shape);
        RestartBesideSilentStandby(machines);
        foreach (int number in West) machines.Begin(number, "service start");
        Assert.Equal("OK", Write(machines, 15_000)[^1]);

        string error = RestartBesideSilentStandby(machines);
        machines.Type(2, error[(error.IndexOf("run: hexad ", StringComparison.Ordinal) + "run: hexad ".Length)..]);
        Assert.Equal("OK", Write(machines, 3000)[^1]);

        RestartBesideSilentStandby(machines);
        PrintedFinding closed = Assert.Single(PrintedFinding.AllIn(machines.Type(2, "status --json", exitCode: 1)),
            static found => found.Code == FindingCode.AwaitsStandby);
        machines.Type(2, string.Join(' ', closed.Commands.Single().Fill(static _ => null)!));
        Assert.Equal("OK", Write(machines, 3000)[^1]);

        RestartBesideSilentStandby(machines);
        machines.Reboot(3);
        Ambient.Sleep(20_000);
        Assert.Contains("FACTS OPEN", machines.Type(2, "status", exitCode: 1));
        machines.Type(2, "regions --forget west");
        Assert.Equal("OK", Write(machines, 3000)[^1]);
    });

    [Theory]
    [InlineData(1000, true)]
    [InlineData(70_000, false)]
    public void A_planned_stop_needs_no_answer_if_it_is_short(int pauseMs, bool opens) => Play(machines =>
    {
        FormPair(machines, "--single-shard");
        foreach (int number in West) machines.Reboot(number);
        foreach (int number in East) machines.Type(number, "service stop --yes");
        Ambient.Sleep(pauseMs);
        foreach (int number in East) machines.Begin(number, "service start");
        Assert.Equal(opens, Write(machines, 20_000)[^1] == "OK");
    });

    [Fact]
    public void A_promoted_region_does_not_wait_for_its_lost_source() => Play(static machines =>
    {
        FormPair(machines, "--single-shard");
        foreach (int number in East) machines.Reboot(number);
        machines.Type(4, "promote --yes");
        foreach (int number in West) machines.Reboot(number);
        foreach (int number in West) machines.Begin(number, "service start");
        Ambient.Sleep(20_000);
        Assert.Equal("OK", machines.Type(5, "cli set order 1"));
    });

    // Returns the error of a write.
    private static string RestartBesideSilentStandby(SimulatedMachines machines)
    {
        foreach (int number in West) machines.Reboot(number);
        RestartAll(machines);
        List<string> replies = Write(machines, 25_000);
        Assert.DoesNotContain("OK", replies);
        Assert.True(HasWaitedInVain(machines));
        return replies.FindLast(static reply => reply.Contains(Asking))!;
    }

    private static void RestartAll(SimulatedMachines machines)
    {
        foreach (int number in East) machines.Reboot(number);
        foreach (int number in East) machines.Begin(number, "service start");
    }

    private static bool HasWaitedInVain(SimulatedMachines machines) => East.SelectMany(number => machines[number].Processes)
        .SelectMany(static node => node.LastLog).Any(static line => line.Contains("has not said whether it was promoted"));

    // Returns the replies and errors of a client that goes on to the next machine when it loses its connection.
    private static List<string> Write(SimulatedMachines machines, int durationMs)
    {
        List<string> replies = [];
        string password = machines.FileOn(1, "secrets/password")!.TrimEnd();
        var options = new ConnectOptions { Tls = new ClientTls(new TlsContextOptions { VerifiesServer = false }, null) };
        int attempt = 0, writeCount = 0;
        for (long endMs = Ambient.NowMs + durationMs; Ambient.NowMs < endMs; Ambient.Sleep(50))
        {
            try
            {
                using var client = Connection.Open(new Endpoint(machines[East[attempt++ % East.Length]].Address, 6379), options);
                if (client.Call("AUTH", password).IsError) continue;
                for (; Ambient.NowMs < endMs; Ambient.Sleep(50)) replies.Add(client.Call("SET", $"order:{writeCount++}", "1").Text);
            }
            catch (ConnectionException e)
            {
                replies.Add(e.Message);
            }
        }

        Assert.NotEqual(0, writeCount);
        return replies;
    }
}
