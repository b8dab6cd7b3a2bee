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
    [Fact]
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

    [Fact]
    public void A_rotation_notices_that_a_machine_has_restarted_within_its_request() => Play(static machines =>
    {
        machines.Form();
        machines[2].Disk.Ailments[$"{Root}/secrets/"] = Ailment.Stalled;
        VirtualTool rotation = machines.Begin(1, "rotate secrets");
        Ambient.Sleep(1000);
        machines.Reboot(2);
        machines[2].Disk.Ailments.Clear();
        machines.Type(2, "service start");
        Assert.Contains("runs, but has not finished the request", AssertExit(1, rotation));
        machines.Type(1, "rotate secrets");
    });

    [Fact]
    public void Idle_connections_do_not_keep_other_machines_from_the_service() => Play(static machines =>
    {
        machines.Type(1, "init");
        var options = new ConnectOptions { Tls = new ClientTls(new() { VerifiesServer = false }, null) };
        for (int count = 0; count < 2 * RequestListener.MaxConnections; count++) Connection.Open(new Endpoint("10.1.0.1", 16379), options);
        Assert.Contains("has joined", machines.Join(2));
    });

    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    public void A_set_up_that_keeps_failing_is_a_finding_until_its_cause_is_gone(int last) => Play(machines =>
    {
        machines.Type(1, "init");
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

    [Fact]
    public void Init_can_be_repeated_after_a_power_failure_at_any_sync_and_outlasts_one_after_its_end()
    {
        bool hasEnded = false;
        for (int syncCount = 0; !hasEnded; syncCount++)
        {
            for (int variant = 0; variant < 4; variant++)
                Play(machines => hasEnded = InitWithPowerFailure(machines, syncCount), seed: (ulong)((4 * syncCount) + variant));
        }
    }

    private static bool InitWithPowerFailure(SimulatedMachines machines, int syncCount)
    {
        machines[1].Disk.Reorders = true;
        VirtualTool init = machines.Begin(1, "init");
        init.BeforeSync = _ =>
        {
            if (syncCount-- == 0) machines.Reboot(1);
        };
        init.WaitForExit(-1);
        if (init.ExitCode == 0) machines.Reboot(1);
        machines.Type(1, init.ExitCode == 0 ? "service start" : "init");
        return init.ExitCode == 0;
    }
}
