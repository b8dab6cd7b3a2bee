using System;
using System.Threading;

namespace Hexad.Chaos.Replies;

/// <summary>
/// Knows when the run itself disturbs the servers. Only a connection that was open at such a time may break or get a transient error.
/// </summary>
internal sealed class FaultClock
{
    // Odd during a fault.
    private int _phase;

    /// <summary>Returns a function that says whether there has been a fault at any time since this call.</summary>
    public Func<bool> Watch()
    {
        int first = Volatile.Read(ref _phase);
        return () => first % 2 == 1 || Volatile.Read(ref _phase) != first;
    }

    /// <param name="fault">Returns when the servers have recovered.</param>
    public void During(Action fault)
    {
        Interlocked.Increment(ref _phase);
        fault();
        Interlocked.Increment(ref _phase);
    }
}
