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
    public void Two_threads_that_are_behind_with_long_replies_in_turn_do_not_keep_input_out()
    {
        OutputPace[] paces = [_pace, new()];
        long[] carriedOut = [0, 0];
        int lastInput = 0, waits = 0;
        for (int order = 1; order <= 100; order++)
        {
            bool takesInput = paces[0].Awaited <= carriedOut[0] && paces[1].Awaited <= carriedOut[1];
            if (takesInput) lastInput = order;
            else waits++;
            Assert.InRange(order - lastInput, 0, paces.Length);
            foreach (OutputPace pace in paces)
            {
                pace.CountLent(OutputPace.AheadBytes, order);
                pace.CountQueued(long.MaxValue, order);
                pace.EndIteration(takesInput);
            }

            carriedOut[order % 2] = order;
        }

        Assert.NotEqual(0, waits);
    }
}
