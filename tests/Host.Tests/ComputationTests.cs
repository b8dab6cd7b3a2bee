using System;
using System.Threading.Tasks;

using Hexad.Serving.Seam;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>How the results of computations share the event loop with the clients.</summary>
public sealed class ComputationTests
{
    private const int ChainLength = 20;

    public static TheoryData<string> Grounds => ScriptedNode.Grounds;

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_computation_that_ends_while_the_one_before_is_delivered_waits_for_the_next_iteration(string ground)
    {
        int delivered = 0, inIteration = 0, mostInIteration = 0;
        using ScriptedNode node = new(ground) { OnEndBatch = _ => inIteration = 0 };
        node.Start();
        node.Do(_ => SubmitNext());
        for (int i = 0; i < 2 * ChainLength; i++) Assert.Equal("done", node.Next());
        Assert.Equal(1, mostInIteration);

        void SubmitNext()
        {
            node.Host.Submit(new Signal { Worker = Worker.Compute, WhenDone = Delivered });
            // The worker runs this one after it has handed back the one before.
            var after = new Signal { Worker = Worker.Compute };
            node.Host.Submit(after);
            Assert.True(after.Ran.Task.Wait(TimeSpan.FromSeconds(20)));
        }

        void Delivered(Work work)
        {
            mostInIteration = Math.Max(mostInIteration, ++inIteration);
            if (++delivered < ChainLength) SubmitNext();
        }
    }

    private sealed class Signal : Computation
    {
        public TaskCompletionSource Ran { get; } = new();

        public override void Run() => Ran.SetResult();
    }
}
