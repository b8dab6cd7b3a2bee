using System;
using System.Linq;
using Hexad.Options;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Xunit;

namespace Hexad.Simulation.Tests;

/// <summary>Nine nodes with TLS on three machines, which have so little processor time that all handshakes together take seconds.</summary>
public sealed class SlowMachineTests : IDisposable
{
    private const long Second = 1_000_000;
    private const int Slowness = 100;

    // Two bus links for each pair of nodes, and one link for each replica.
    private const int LinkCount = (9 * 8) + 6;

    private readonly VirtualCluster _cluster = new(1, new ClusterPlan
    {
        ReplicasEach = 2,
        NodeTimeoutMs = 5000,
        DurableTimeoutMs = 2000,
        Log = AppendFsync.Always,
        UsesTls = true,
        BusSecret = "old",
    });

    private World World => _cluster.World;

    [Fact]
    public void They_form_a_cluster()
    {
        Throttle();
        Create();
        Assert.InRange(World.HandshakeCount, LinkCount, 2 * LinkCount);
    }

    [Fact]
    public void They_return_from_a_restart_of_all()
    {
        Create();
        Throttle();
        long before = World.HandshakeCount;
        foreach (NodeSeat seat in _cluster.Seats) seat.Process!.Kill();
        _cluster.StartMissing();
        AwaitService();
        Assert.InRange(World.HandshakeCount - before, LinkCount, 2 * LinkCount);
    }

    [Fact]
    public void They_change_their_secret_without_a_handshake()
    {
        Create();
        Throttle();
        long before = World.HandshakeCount;
        SetSecrets("old", accepted: "new");
        SetSecrets("new", accepted: "old");
        World.RunFor(Second);
        foreach (NodeSeat seat in _cluster.Seats)
            Assert.DoesNotContain("cluster_links_with_other_secret", Ask(seat, "INFO", "cluster"), StringComparison.Ordinal);
        SetSecrets("new", accepted: "");
        World.RunFor(2 * Second);
        Assert.Equal(before, World.HandshakeCount);
        Assert.True(Serves());
    }

    [Fact]
    public void They_recover_when_all_links_end_with_their_secret()
    {
        Create();
        Throttle();
        SetSecrets("new", accepted: "");
        Assert.False(Serves());
        AwaitService();
    }

    public void Dispose()
    {
        _cluster.End();
        Assert.Empty(_cluster.Verdict.Violations);
    }

    private void Create()
    {
        Assert.True(_cluster.Create(), string.Join("\n", _cluster.Verdict.Violations));
        AwaitService();
    }

    private void Throttle()
    {
        foreach (Machine machine in _cluster.Machines) machine.Slowness = Slowness;
    }

    private void AwaitService() => Assert.True(
        World.Timeline.Play(() => World.Timeline.Until(Serves, 60 * Second, VirtualCluster.LookEveryUs)),
        $"After {World.HandshakeCount} handshakes: {_cluster.WhyNot()}");

    private bool Serves() => _cluster.IsConverged() && _cluster.IsServed() && _cluster.AllInSync()
        && _cluster.Seats.SelectMany(static seat => seat.View!.Nodes.All).All(static node => node.IsMyself || node.Link is { Up: true });

    private void SetSecrets(string secret, string accepted)
    {
        foreach (NodeSeat seat in _cluster.Seats)
            Assert.Equal("OK", Ask(seat, "CONFIG", "SET", "cluster-bus-secret", secret, "cluster-bus-accepted-secret", accepted));
    }

    private string Ask(NodeSeat seat, params string[] command) => _cluster.Operator.Ask(seat.Address, command)?.Text
        ?? throw new InvalidOperationException($"{seat} does not answer.");
}
