using System.Linq;
using Hexad.Engine.Tests.OneServer;
using Xunit;

namespace Hexad.Engine.Tests.Changes;

/// <summary>The log where it meets other features.</summary>
public sealed class LogFaultTests
{
    [Fact]
    public void An_idle_shard_answers_wherever_its_last_mark_lies_in_its_file()
    {
        var scene = new LoggingCluster();
        string position = scene.Now();
        // The index notes a place for each 32 KB. Each round moves the last mark by less than its length.
        for (int round = 0; round < 30; round++)
        {
            scene.Ask(0, $"SET b {new string('v', 31_500 + 40 * round)}");
            scene.Net.Run(50);
            position = Assert.Single(scene.Read(position)).Id;
            scene.Ask(1, "SET c 1");
            position = Assert.Single(scene.Read(position)).Id;
        }
    }

    [Fact]
    public void A_count_that_is_stored_in_a_HyperLogLog_is_a_change()
    {
        var scene = new LoggingCluster();
        scene.Cluster.Talk("PFADD b x; PFCOUNT b; PFCOUNT b");
        Assert.Equal(["pfadd", "pfcount"], scene.Read().Select(static change => change.Call[0]));
    }

    [Theory]
    [InlineData(0, "load flush")]
    [InlineData(1, "flush load")]
    public void The_functions_in_the_stream_are_those_of_the_shard_that_has_slot_0(int node, string expected)
    {
        var scene = new LoggingCluster();
        scene.Cluster.Call(scene[node].Connect(), "FUNCTION", "LOAD", "#!lua name=a\nredis.register_function('f', function() end)");
        scene.Cluster.Move(0, scene[1]);
        Assert.Equal(expected, string.Join(' ', scene.Read().Select(static change => change.Call[1])));
    }
}
