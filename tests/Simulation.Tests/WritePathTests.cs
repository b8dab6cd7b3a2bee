using Hexad.Simulator.Scale;
using Xunit;

namespace Hexad.Simulation.Tests;

public sealed class WritePathTests
{
    [Theory]
    [InlineData(3, false, "1 + 1, 1 + 2, 3 + 5, 3 + 5, 13 + 22, 13 + 20")]
    [InlineData(1, false, "1 + 1, 1 + 2, 1 + 1, 1 + 1, 1 + 1, 4 + 4")]
    [InlineData(1, true, "1 + 1, 1 + 2, 1 + 1, 1 + 1, 1 + 1, 1 + 1")]
    public void A_write_waits_for_these_syncs_and_round_trips(int shards, bool isSingleShard, string expected)
    {
        using var path = new WritePath(shards, isSingleShard);
        Assert.Equal(expected, string.Join(", ", path.CountSteps()));
    }

    [Fact]
    public void Transactions_across_shards_on_the_same_keys_share_their_syncs()
    {
        using var path = new WritePath(shards: 3);
        Assert.InRange(path.MeasureHotKeys().Syncs, 0.1, 0.5);
    }
}
