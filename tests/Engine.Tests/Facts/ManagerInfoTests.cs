using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Standby;
using Xunit;

namespace Hexad.Engine.Tests.Facts;

public sealed class ManagerInfoTests
{
    [Fact]
    public void Info_and_metrics_show_the_reason_of_the_manager_its_pause_and_its_absence()
    {
        var region = new Region(new NodeNet(), 7001, shards: 1, change: Scenes.Configure);
        long nowMs = region[0].Node.State.Now.Wall.Value;
        Assert.DoesNotContain("facts_manager", region.Ask(region[0], "INFO facts"));
        Assert.Contains("phase:waiting\r\nfacts_manager_code:no-spare\r\nfacts_manager_text:a reason\r\n", Show(0, nowMs));
        Assert.Contains("hexad_facts_manager_phase{phase=\"waiting\"} 1\n", region[0].Node.Web.Metrics());
        Assert.Contains("hexad_facts_manager_code{code=\"no-spare\"} 1\n", region[0].Node.Web.Metrics());
        Assert.Contains("phase:absent", Show(0, nowMs - 600_000));
        Assert.Contains("phase:paused", Show(long.MaxValue, nowMs - 600_000));

        string Show(long pausedUntilMs, long writtenMs)
        {
            Assert.Equal(":1\r\n", region.Call(region[0].Connect(), "CLUSTER", "FACTS", "AMEND", "SET", "manager:goal",
                $"paused {pausedUntilMs}\nmachine a Active a:1", "SET", "manager:status", $"Waiting\nno-spare\n{writtenMs}\n\na reason"));
            return region.Ask(region[0], "INFO facts");
        }
    }
}
