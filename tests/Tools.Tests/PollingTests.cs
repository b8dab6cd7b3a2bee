using System.Collections.Generic;
using Hexad.ClusterTool;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>A restore waits in this way for a backup that lags.</summary>
public sealed class PollingTests
{
    [Theory]
    [InlineData(new long[] { 1, 2, 3, 9, 10 }, new long[] { 2, 3 })]
    [InlineData(new long[] { 1, 2, 2, 10 }, new long[] { 2 })]
    public void A_wait_outlasts_its_timeout_only_while_the_position_moves(long[] positions, long[] reported)
    {
        var left = new Queue<long>(positions);
        List<long> reports = [];
        Polling.WhileAdvancing(() => left.Dequeue(), wanted: 9, timeoutMs: -1, pauseMs: 0, reports.Add);
        Assert.Equal(reported, reports);
        Assert.Single(left);
    }
}
