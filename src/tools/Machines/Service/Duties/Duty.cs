using System;
using System.Threading;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>
/// Work that a machine's service repeats on a thread of its own, from its start, and so also before the cluster is formed. A run may
/// take any time. If it throws an exception, the <see cref="DutySupervisor"/> reports that, and runs it again.
/// </summary>
/// <param name="Name">Its name in the log.</param>
/// <param name="PauseMs">The time between the end of a run and the next.</param>
/// <param name="Run">One run.</param>
internal sealed record Duty(string Name, int PauseMs, Action<DutyContext> Run)
{
    public DutyKind Kind => new(Name);

    /// <summary>What it keeps between its runs, and its thread disposes of when the service ends.</summary>
    public IDisposable? Resources { get; init; }
}

/// <summary>What a duty works with.</summary>
/// <param name="Machine">The directory of the machine.</param>
/// <param name="Console">Writes to the service's log, with the time and the duty's name on each line.</param>
/// <param name="StopMachine">Stops the nodes and the service.</param>
/// <param name="Stopping">Canceled when the service ends, which waits a few seconds for its duties.</param>
internal sealed record DutyContext(MachineDirectory Machine, ToolConsole Console, Action StopMachine, CancellationToken Stopping)
{
    public void Log(string line)
    {
        Console.WriteLine(line);
        Console.Flush();
    }
}
