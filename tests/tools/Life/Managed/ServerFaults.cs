using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Simulator.Virtual;

namespace Hexad.Life;

/// <summary>One occurrence of a fault in a managed life.</summary>
internal sealed class ServerStrike(ManagedLife life, Dice dice, Server server) : Strike(dice)
{
    public ManagedLife Life => life;

    public Server Server => server;

    public override Region Cluster => server.Region;

    /// <summary>Lets a fault last for a while.</summary>
    public void Hold(IDisposable fault) => Until(fault.Dispose);

    public override string ToString() => server.Address;
}

/// <summary>The faults of a managed life.</summary>
internal static class ServerFaults
{
    /// <summary>Those that can also strike while a cluster forms, or is restored.</summary>
    public static readonly Fault<ServerStrike>[] OfMachines =
    [
        new(PowerFailure, Impact.Failover, Harm.Crash),
        new(ServerCrash, Impact.Failover, Harm.Crash),
        new(Blackout, Impact.Outage, Harm.Crash),
        new(ServerHang, Impact.Failover, Harm.Absence),
        new(ServerIsolation, Impact.Failover, Harm.Absence),
        new(ClosedBusPort, Impact.Failover, Harm.Absence),
        new(ServerDiskFull, Impact.Failover, Harm.History),
        new(SlowServers),
        new(ManagerKill),
    ];

    public static readonly Fault[] All =
    [
        .. OfMachines,
        new Fault<ServerStrike>(LateAddress, Impact.Failover, Harm.Crash),
        new Fault<ServerStrike>(SlowDisk),
        new Fault<ServerStrike>(ManagerPause),
        new Fault<ServerStrike>(NodeFailures.FailingNode, Impact.Failover, Harm.Crash),
        new Fault<ServerStrike>(NodeFailures.NodeShutdown, Impact.Failover, Harm.Absence),
        new Fault<ServerStrike>(ServerClockSkew, Harm: Harm.Clock),
        new Fault<ServerStrike>(BadConnections),
        new Fault<ServerStrike>(AccessChanges.ClosedConnections, Impact.Failover, Harm.Absence),
        new Fault<ServerStrike>(ServerRewrite),
        new Fault<ServerStrike>(RegionsApart, Needs: Features.Standby),
        new Fault<ServerStrike>(BucketFailure, Needs: Features.Backup),
    ];

    private static readonly string[] BadRequests =
        ["", "*1\r\n", "*0\r\n", "%9223372036854775807\r\n", "GET / HTTP/1.1\r\n\r\n", "*2\r\n$4\r\nJOIN\r\n$-1\r\n", "*1\r\n*1\r\n:1\r\n"];

    private static void PowerFailure(ServerStrike at) => at.Hold(at.Server.CutPower());

    private static void ServerCrash(ServerStrike at) => at.Hold(at.Server.Kill());

    private static void Blackout(ServerStrike at) => at.Hold(Undo.All(at.Cluster.All.Select(static server => server.CutPower())));

    // The unit would give up on a service that fails again and again.
    private static void LateAddress(ServerStrike at)
    {
        IDisposable delay = at.Server.DelayAddress();
        VirtualTool? service = at.Server.Service;
        at.Until(() =>
        {
            bool hasFailed = service?.ExitCode == 1 && at.Server.Standing == Standing.Member && at.Life.Episode.Faults.Length == 1;
            delay.Dispose();
            ClusterLife.Require(!hasFailed, Rule.NoDeadEnd, $"the service of {at.Server} does not wait for its address");
        });
    }

    private static void ServerHang(ServerStrike at) => at.Hold(at.Server.Hang());

    private static void ServerIsolation(ServerStrike at) => IsolationChecks.IsolateAndCheck(at);

    private static void ServerDiskFull(ServerStrike at) => at.Hold(at.Server.FillDisk());

    private static void SlowServers(ServerStrike at) => at.Hold(Undo.All(at.Cluster.All.Select(static server => server.Throttle())));

    private static void SlowDisk(ServerStrike at) => at.Hold(at.Server.DelaySyncs(at.Dice.Between(20, 200)));

    private static void ClosedBusPort(ServerStrike at)
    {
        int port = at.Dice.Of(at.Server.Nodes).Port + MachineSettings.BusOffset;
        List<RejectRule> firewall = at.Life.Simulator.World.Network.Rejects;
        List<RejectRule> rules = [.. at.Cluster.All.Select(other => new RejectRule(other.Hardware, at.Server.Hardware, port))];
        firewall.AddRange(rules);
        at.Until(() => rules.ForEach(rule => firewall.Remove(rule)));
    }

    // The service starts the process again.
    private static void ManagerKill(ServerStrike at) => at.Server.Duties?.Abort();

    private static void ManagerPause(ServerStrike at)
    {
        VirtualTool? duties = at.Server.Duties;
        duties?.SetPaused(true);
        at.Until(() => duties?.SetPaused(false));
    }

    private static void ServerClockSkew(ServerStrike at)
    {
        long stepUs = at.Dice.Of(-1_000_000, 1_000_000);
        at.Server.Hardware.StepWallClock(stepUs);
        at.Until(() => at.Server.Hardware.StepWallClock(-stepUs));
    }

    private static void ServerRewrite(ServerStrike at)
    {
        foreach (Endpoint node in at.Server.Nodes) at.Life.Call(node, "BGREWRITEAOF");
    }

    // More connections than the service's port has places, which send nothing or nonsense.
    private static void BadConnections(ServerStrike at)
    {
        Endpoint port = at.Server.ServicePort;
        ClientTls? tls = at.Life.LoginFor(Role.Operator, port).Tls;
        var options = new ConnectOptions { ConnectTimeoutMs = 1000, ReplyTimeoutMs = 1000, Tls = tls };
        List<Connection> connections = [];
        try
        {
            while (connections.Count < 2 * RequestListener.MaxConnections)
            {
                connections.Add(Connection.Open(port, options));
                connections[^1].SendSome(Encoding.ASCII.GetBytes(at.Dice.Of(BadRequests)));
            }
        }
        catch (ConnectionException failure)
        {
            at.Life.Tell($"! {port} takes no more connections: {failure.Message}");
        }

        at.Hold(Undo.All(connections));
    }

    private static void RegionsApart(ServerStrike at) =>
        at.Hold(Undo.All(at.Life.Source.All.SelectMany(server => at.Life.Standby!.All.Select(server.CutOffFrom))));

    private static void BucketFailure(ServerStrike at) =>
        at.Hold(at.Life.Backups.Fail(at.Dice.Of(
            BucketFault.Unavailable, BucketFault.LosesResponses, BucketFault.BreaksDownloads, BucketFault.DeniesDeletions)));
}
