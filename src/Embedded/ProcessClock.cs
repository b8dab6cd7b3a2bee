using System;
using System.Threading;

using Hexad.Host.Process;

namespace Hexad.Embedded;

/// <summary>
/// The monotonic clock of all nodes of a cluster. It stands still while the whole process does: at a breakpoint, during a garbage
/// collection, or after SIGSTOP. The nodes cannot tell this from a short step, so none of them takes the others for dead.
/// <para>Each running node reads the clock ten times a second at least. So if nobody has read it for longer, nobody was running. If only
/// one node is paused, the others keep the clock going.</para>
/// </summary>
internal sealed class ProcessClock : TimeProvider
{
    private const long LongestStepMs = 200;
    private const long LongestStep = LongestStepMs * HostClock.Frequency / 1000;

    private readonly Lock _gate = new();
    private long _lastReading = HostClock.Monotonic.GetTimestamp();
    private long _now = HostClock.Monotonic.GetTimestamp();

    public override long TimestampFrequency => HostClock.Frequency;

    public override long GetTimestamp()
    {
        lock (_gate)
        {
            long reading = HostClock.Monotonic.GetTimestamp();
            _now += Math.Min(reading - _lastReading, LongestStep);
            _lastReading = reading;
            return _now;
        }
    }
}
