using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Life;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

[Trait("length", "long")]
public sealed class NodeSupervisionTests
{
    [Fact]
    public void A_node_that_fails_is_started_again_while_the_others_run() => Play(static machines =>
    {
        var scene = new TroubleScene(machines);
        Process[] before = scene.NodesOn(2);
        before[0].Kill();
        Ambient.Sleep(1000);
        scene.AssertWhole();
        Assert.Equal(before[1..], scene.NodesOn(2)[1..]);
        Assert.Equal(Severity.Note, Assert.Single(scene.Findings(FindingCode.NodeFailing)).Severity);
    });

    [Fact]
    public void A_node_that_cannot_start_is_a_finding_with_its_error_until_the_cause_is_gone() => Play(static machines =>
    {
        var scene = new TroubleScene(machines);
        machines.Type(2, "service stop");
        var squatter = new VirtualTool(machines.World, _ =>
        {
            using IListener port = Ambient.Listen(new Endpoint("10.1.0.2", 16380));
            Ambient.Sleep(-1);
            return 0;
        });
        squatter.Machine = machines[2];
        Assert.Contains("16380", machines.Type(2, "service start", exitCode: 1));
        Ambient.Sleep(8000);
        Assert.True(scene.ServiceOn(2).HasReportedReady);
        Assert.Matches("has failed 5 times.*16380", Assert.Single(scene.Findings(FindingCode.NodeFailing)).Problem);
        scene.Keys.RequireAll(KnownKeys.PortOf(machines[2]));

        squatter.Kill();
        scene.AssertWhole();
    });

    [Fact, Trait("stage", "soak")]
    public void The_commands_work_without_a_node_that_was_shut_down_and_it_returns_with_the_new_secrets() => Play(static machines =>
    {
        var scene = new TroubleScene(machines);
        scene.Keys.Call(KnownKeys.NodeOf(machines[1], 0), "SHUTDOWN");
        Ambient.Sleep(8000);
        foreach (string command in (string[])["rotate secrets", "token", "cli DBSIZE", "cli --cluster info", "backup /backup"])
            machines.Type(1, command);

        scene.Follow(Assert.Single(scene.Findings(FindingCode.NodeShutDown, 2)).Commands.Single(), 2);
        scene.AssertWhole();
    });

    [Fact]
    public void The_service_ends_when_all_its_nodes_have_been_shut_down() => Play(static machines =>
    {
        machines.Type(1, "create --sharded --replicas 1");
        VirtualTool service = machines.World.ToolsOn(machines[1]).Single(static tool => tool.Arguments[1] == "run");
        for (int index = 0; index < 3; index++) new KnownKeys(machines[1]).Call(KnownKeys.NodeOf(machines[1], index), "SHUTDOWN");
        AssertExit(0, service);
    });

    [Fact]
    public void A_node_that_restarts_just_before_its_machine_becomes_a_member_opens_the_port_for_clients() => Play(static machines =>
    {
        var scene = new TroubleScene(machines);
        machines[2].Disk.Place($"{Root}/joining", []);
        scene.NodesOn(2)[0].Kill();
        Ambient.Sleep(2000);
        string IsClosed() => scene.Keys.Call(KnownKeys.NodeOf(machines[2], 0), "CONFIG", "GET", "primary-port-closed").Elements[1].Text;
        Assert.Equal("yes", IsClosed());
        machines[2].Disk.Delete($"{Root}/joining");
        Ambient.Sleep(5000);
        Assert.Equal("no", IsClosed());
    });
}
