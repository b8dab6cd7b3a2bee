using System.IO;
using Hexad.Simulator;
using Hexad.Simulator.RealHost;
using Xunit;

namespace Hexad.Simulation.Tests;

/// <summary>The real loop, links, TLS, I/O threads and busy watch, on simulated sockets and clocks.</summary>
public sealed class RealHostTests
{
    [Fact]
    public void Each_client_gets_its_own_replies() => Play("--schedules", $"{HostCampaign.SchedulesForCoverage}");

    [Fact]
    [Trait("length", "long"), Trait("stage", "soak")]
    public void Each_client_gets_its_own_replies_in_many_schedules() => Play("--seed", "1000", "--schedules", "500");

    [Fact]
    public void A_seed_repeats_its_schedule() => Play("--schedules", "10", "--twice");

    private static void Play(params string[] arguments)
    {
        var output = new StringWriter();
        Assert.True(new HostCampaign(new Choices(["host", .. arguments]), output).Play() == 0, output.ToString());
    }
}
