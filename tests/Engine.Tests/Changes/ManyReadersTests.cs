using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.OneServer;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.Changes;

/// <summary>Readers share the memory that their node has for pages.</summary>
public sealed class ManyReadersTests
{
    private const string Read = $"XREAD STREAMS {LoggingCluster.Stream} 0";

    [Fact]
    public void Readers_wait_for_memory_and_get_that_of_those_that_leave()
    {
        LoggingCluster log = Scene();
        log[2].Hanging = FileVerb.Read;
        long before = log[2].Node.State.Statistics.CallsReceived;
        NetClient[] readers = [.. Enumerable.Range(0, 20).Select(_ => log.Cluster.Port().Post(Read))];
        log.Net.Run(20);
        // A survey for each reader, and a page for two.
        Assert.InRange(log[2].Node.State.Statistics.CallsReceived - before, 22, 25);
        foreach (int index in (int[])[3, 0]) readers[index].Leave();
        foreach (int index in (int[])[4, 1, 2]) Assert.Equal(":1\r\n", log.Ask(0, $"CLIENT UNBLOCK {readers[index].Session.Id}"));
        log[2].EndHanging();
        Assert.All(readers[5..], reader => Assert.Contains("$3 set", log.Cluster.Hear(reader), StringComparison.Ordinal));
    }

    [Fact]
    public void Readers_that_wait_for_changes_keep_no_memory_from_others()
    {
        LoggingCluster log = Scene();
        string blocking = $"XREAD BLOCK 0 STREAMS {LoggingCluster.Stream} {log.Now()}";
        NetClient[] readers = [.. Enumerable.Range(0, 5).Select(_ => log.Cluster.Blocked(blocking))];
        Assert.Contains("$3 set", log.Cluster.Talk(Read), StringComparison.Ordinal);
        log.Ask(2, "DEL a");
        Assert.All(readers, reader => Assert.Contains("$3 del", log.Cluster.Hear(reader), StringComparison.Ordinal));
    }

    private static LoggingCluster Scene()
    {
        var log = new LoggingCluster(change: static options => options.MaxMemoryBytes = 64 << 20);
        log.Net.Run(100);
        log.Ask(2, "SET a 1");
        log.Read(node: 0);
        return log;
    }
}
