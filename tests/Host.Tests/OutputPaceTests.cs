using Hexad.Host.Threads;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>For which orders of an I/O thread the node waits before it takes more input.</summary>
public sealed class OutputPaceTests
{
    private readonly OutputPace _pace = new();

    [Fact]
    public void The_node_waits_for_output_only_when_as_much_has_been_lent_behind_it_as_it_may_be_ahead()
    {
        for (int order = 1; order <= 7; order++) _pace.CountLent(OutputPace.AheadBytes / 4, order);
        _pace.CountQueued(OutputPace.AheadBytes, lastLoan: 7);
        _pace.EndIteration(hasTakenInput: true);
        Assert.Equal(0, _pace.Awaited);
        _pace.CountLent(OutputPace.AheadBytes / 4, 8);
        _pace.EndIteration(hasTakenInput: true);
        Assert.Equal(4, _pace.Awaited);
    }

    [Fact]
    public void A_long_reply_that_is_lent_on_does_not_keep_input_out_for_longer()
    {
        for (int order = 1; order <= 100; order++)
        {
            _pace.CountLent(OutputPace.AheadBytes, order);
            _pace.CountQueued(long.MaxValue, order);
            _pace.EndIteration(hasTakenInput: order == 1);
        }

        Assert.Equal(1, _pace.Awaited);
        _pace.EndIteration(hasTakenInput: true);
        Assert.Equal(100, _pace.Awaited);
    }
}
