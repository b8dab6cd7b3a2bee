using System;

using Hexad.Core;

namespace Hexad.Host.Loop;

/// <summary>The two clocks of a loop, and their last reading.</summary>
/// <param name="monotonic">Counts nanoseconds.</param>
/// <param name="wall">Follows the system, also backwards.</param>
internal sealed class LoopClock(TimeProvider monotonic, TimeProvider wall)
{
    internal StepTime Now { get; private set; }

    /// <summary>The monotonic part of <see cref="Now"/>.</summary>
    internal long NowMs => Now.Monotonic.Value;

    /// <summary>The same in nanoseconds.</summary>
    internal long NowNs { get; private set; }

    internal StepTime Read()
    {
        NowNs = monotonic.GetTimestamp();
        return Now = new StepTime((wall.GetUtcNow().UtcTicks - DateTime.UnixEpoch.Ticks) / TimeSpan.TicksPerMicrosecond, NowNs / 1000);
    }
}
