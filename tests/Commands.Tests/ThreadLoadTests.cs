using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>The figure from which the metrics, the dashboard and doctor learn that the thread of a node is saturated.</summary>
public sealed class ThreadLoadTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(40)]
    [InlineData(95)]
    public void Info_has_the_share_of_time_that_the_thread_works(int percent)
    {
        var node = new TestNode();
        for (int step = 0; step < 30; step++)
        {
            node.Host.Spend(percent * 1_000_000L);
            node.Pass(100);
        }

        Assert.Contains($"\r\nmain_thread_cpu_percent:{percent}\r\nmain_thread_busy_percent:{percent}\r\n",
            node.Connect().Run("INFO stats"));
    }
}
