using System.IO;

using Hexad.Serving.Seam;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>Steps that let inputs in, as long scripts do.</summary>
public sealed class LongStepTests
{
    private const int StepCount = 20;

    public static TheoryData<string> Grounds => ScriptedNode.Grounds;

    [Theory]
    [MemberData(nameof(Grounds))]
    public void Timers_run_between_long_steps_that_each_append_to_a_file(string ground)
    {
        string path = Path.GetTempFileName();
        int steps = 0, ticksBetween = 0;
        bool isInStep = false;
        using (ScriptedNode node = new(ground) { OnEndBatch = Step, OnTick = _ => ticksBetween += isInStep || steps == StepCount ? 0 : 1 })
        {
            node.Start();
            for (int i = 0; i < StepCount; i++) Assert.Equal("done Append None", node.Next());
        }

        File.Delete(path);
        Assert.InRange(ticksBetween, (StepCount / 2) - 1, StepCount);

        void Step(ScriptedNode node)
        {
            if (steps == StepCount) return;
            steps++;
            isInStep = true;
            node.Host.Pump();
            isInStep = false;
            node.Host.Submit(new FileWork { Worker = Worker.State, Verb = FileVerb.Append, Path = path, Bytes = new byte[1] });
            node.Wake = default;
        }
    }
}
