using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Life;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

[Trait("length", "long")]
public sealed class SimulatedServiceTests
{
    [Fact, Trait("stage", "soak")]
    public void A_slow_machine_is_not_taken_for_a_dead_one_in_a_rotation() => Play(static machines =>
    {
        machines.Form();
        machines[2].Disk.Ailments[$"{Root}/secrets/"] = Ailment.Stalled;
        VirtualTool rotation = machines.Begin(1, "rotate secrets");
        Ambient.Sleep(65_000);
        machines.Type(3, "status");
        machines[2].Disk.Ailments.Clear();
        AssertExit(0, rotation);
    });

    [Fact, Trait("stage", "soak")]
    public void A_rotation_goes_on_when_a_machine_has_restarted_within_its_request() => Play(static machines =>
    {
        machines.Form();
        machines[2].Disk.Ailments[$"{Root}/secrets/"] = Ailment.Stalled;
        VirtualTool rotation = machines.Begin(1, "rotate secrets");
        Ambient.Sleep(1000);
        machines.Reboot(2);
        machines[2].Disk.Ailments.Clear();
        machines.Type(2, "service start");
        Assert.DoesNotContain("has not confirmed", AssertExit(0, rotation));
    });

    [Fact]
    public void Idle_connections_do_not_keep_other_machines_from_the_service() => Play(static machines =>
    {
        machines.Type(1, "create --sharded --replicas 1");
        var options = new ConnectOptions { Tls = new ClientTls(new() { VerifiesServer = false }, null) };
        for (int count = 0; count < 2 * RequestListener.MaxConnections; count++) Connection.Open(new Endpoint("10.1.0.1", 16379), options);
        Assert.Contains("has joined", machines.Join(2));
    });

    [Theory]
    [InlineData(3, Traits = ["stage", "soak"])]
    [InlineData(4, Traits = ["stage", "soak"])]
    public void A_set_up_that_keeps_failing_is_a_finding_until_its_cause_is_gone(int last) => Play(machines =>
    {
        machines.Type(1, "create --sharded --replicas 1");
        for (int number = 2; number < last; number++) machines.Join(number);
        VirtualTool join = machines.Begin(last, $"join {machines.Type(1, "token")}");
        Ambient.Host!.Wait(() => machines[last].Disk.Find($"{Root}/machine.conf") is not null, -1);
        List<RejectRule> firewall = machines.World.World.Network.Rejects;
        firewall.AddRange(Enumerable.Range(1, last).Select(number => new RejectRule(machines[number], machines[last], 16380)));
        Assert.True(join.WaitForExit(400_000), join.Output);
        Ambient.Sleep(30_000);
        for (int look = 0; look < 5; look++, Ambient.Sleep(3000))
        {
            Assert.Contains(PrintedFinding.AllIn(machines.Type(1, "status --json", exitCode: 1)),
                found => found.Code is FindingCode.SetupFailing or FindingCode.ManagerFails && found.Problem.Contains($"10.1.0.{last}"));
        }

        firewall.Clear();
        machines.Type(last, "status --wait");
    });

    [Fact, Trait("stage", "soak")]
    public void A_machine_that_cannot_join_can_be_taken_out() => Play(static machines =>
    {
        machines.Form();
        VirtualTool join = machines.Begin(4, $"join {machines.Type(1, "token")}");
        Disk disk = machines[4].Disk;
        Ambient.Host!.Wait(() => disk.Find($"{Root}/machine.conf") is not null, -1);
        disk.Place($"{Root}/common.conf", [.. disk.Peek($"{Root}/common.conf")!, .. "cluster-databases 2\n"u8]);
        AssertExit(1, join);
        machines.Type(1, "drain 10.1.0.4 --lost");
        Ambient.Sleep(10_000);
        machines.Type(1, "status");
    });

    [Fact, Trait("stage", "soak")]
    public void A_standby_whose_set_up_has_failed_shows_no_error_while_it_copies() => Play(static machines =>
    {
        machines.Form();
        machines.Type(4, $"create --standby-of {machines.Type(1, "token")}");
        Network network = machines.World.World.Network;
        network.Rejects.AddRange(Enumerable.Range(1, 3).Select(number => new RejectRule(machines[number + 3], machines[1], 6379)));
        foreach (int number in (int[])[5, 6]) machines.Begin(number, $"join {machines.Type(4, "token")}");
        Ambient.Sleep(40_000);
        Assert.Contains("setup-failing", machines.Type(4, "status --json", exitCode: 1));

        foreach (RejectRule rule in network.Rejects) network.Path(rule.To, rule.From).LatencyUs = 200_000;
        network.Rejects.Clear();
        List<string> shown = [];
        for (VirtualTool status; (status = machines.Begin(4, "status")).WaitForExit(-1) && status.ExitCode != 0; Ambient.Sleep(200))
            shown.Add(status.Output);
        Assert.True(shown.Exists(static text => text.Contains("copies the data")), string.Concat(shown.CountBy(static text => text)));
    });

    [Fact, Trait("stage", "soak")]
    public void A_lost_machine_that_retires_before_its_nodes_have_started_ends_without_an_error() => Play(static machines =>
    {
        machines.Form();
        Ambient.Sleep(2000);
        machines.Reboot(3);
        machines.Join(4);
        Ambient.Sleep(10_000);
        machines.Type(1, "drain 10.1.0.3 --lost");
        VirtualTool service = machines.Begin(3, "service run");
        Ambient.Host!.Wait(() => service.Nodes.Count > 0, -1);
        service.Nodes.ForEach(static node => node.Pause());
        Assert.True(Ambient.Host.Wait(() => machines[3].Disk.Find($"{Root}/machine.conf") is null, 60_000));
        service.Nodes.ForEach(static node => node.Resume());
        AssertExit(0, service);
    });

    [Fact, Trait("stage", "soak")]
    public void A_cancel_that_the_end_of_its_drain_overtakes_brings_no_machine_back() => Play(static machines =>
    {
        machines.Form();
        machines.Join(4);
        machines.Type(1, "status --wait");
        VirtualTool drain = machines.Begin(1, "drain 10.1.0.4");
        Ambient.Sleep(1500);
        VirtualTool cancel = machines.Begin(2, "drain 10.1.0.4 --cancel");
        cancel.BeforeSend = (_, request) =>
        {
            if (request.AsSpan().IndexOf("AMEND"u8) >= 0) drain.WaitForExit(-1);
        };
        Assert.Contains("is not being drained", AssertExit(1, cancel));
        Assert.Equal(0, drain.ExitCode);
        machines.Type(1, "status --wait 60");
    });

    [Fact]
    public void Init_can_be_repeated_after_a_power_failure_at_any_sync_and_outlasts_one_after_its_end()
    {
        bool hasEnded = false;
        for (int syncCount = 0; !hasEnded; syncCount++)
        {
            // The first syncs are those of directories, whose names a disk can lose in several ways.
            for (int variant = 0; variant < (syncCount < 10 ? 4 : 1); variant++)
                Play(machines => hasEnded = InitWithPowerFailure(machines, syncCount), seed: (ulong)((4 * syncCount) + variant));
        }
    }

    private static bool InitWithPowerFailure(SimulatedMachines machines, int syncCount)
    {
        const string Init = "create --sharded --replicas 1 --nodes 1 --no-spares";
        machines[1].Disk.Reorders = true;
        VirtualTool init = machines.Begin(1, Init);
        init.BeforeSync = _ =>
        {
            if (syncCount-- == 0) machines.Reboot(1);
        };
        init.WaitForExit(-1);
        if (init.ExitCode == 0) machines.Reboot(1);
        machines.Type(1, init.ExitCode == 0 ? "service start" : Init);
        return init.ExitCode == 0;
    }
}
