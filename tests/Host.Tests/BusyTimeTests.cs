using Xunit;

namespace Hexad.Host.Tests;

/// <summary>The time from which <c>main_thread_busy_percent</c> is computed.</summary>
public sealed class BusyTimeTests
{
    public static TheoryData<string> Grounds => ScriptedNode.Grounds;

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_step_counts_with_its_whole_duration_although_it_gets_no_CPU(string ground)
    {
        var clock = new ManualClock();
        using ScriptedNode node = new ScriptedNode(ground, clock, maxClients: 0).Start();
        node.InOneWake(() => clock.Advance(70));
        Processes.Patience.Until(() => node.Ask(() => node.Host.BusyTicks(cpuTicks: 0)) == 70_000_000, "the step has been counted");
    }
}
