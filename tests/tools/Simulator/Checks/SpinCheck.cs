using System.Collections.Generic;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Checks;

/// <summary>Finds a node that never sleeps, since a module keeps a deadline which has long passed. It samples the steps.</summary>
internal sealed class SpinCheck(Verdict verdict)
{
    private const int StepsPerSample = 101, MostOverdueSamples = 50, OverdueMs = 100;

    private readonly Dictionary<Process, int> _overdueSamples = [];
    private long _stepCount;

    public void Stepped(Process process)
    {
        if (++_stepCount % StepsPerSample != 0) return;
        if (process.Occupant.Node.NextWake.Value > process.Machine.Clock.Monotonic.Value - OverdueMs)
        {
            _overdueSamples.Remove(process);
            return;
        }

        int count = _overdueSamples[process] = _overdueSamples.GetValueOrDefault(process) + 1;
        if (count == MostOverdueSamples) verdict.Violated($"{process.Name} spins, since its next tick stays in the past");
    }
}
