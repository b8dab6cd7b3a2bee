using System;
using System.Diagnostics;

namespace Hexad.Host.Process;

/// <summary>The monotonic clock in nanoseconds, which is how nodes count. That of Windows counts in larger units.</summary>
public sealed class HostClock(TimeProvider source) : TimeProvider
{
    /// <summary>Ticks per second.</summary>
    public const long Frequency = 1_000_000_000;

    /// <summary>The clock of the system.</summary>
    public static TimeProvider Monotonic { get; } = Stopwatch.Frequency == Frequency ? System : new HostClock(System);

    /// <inheritdoc/>
    public override long TimestampFrequency => Frequency;

    /// <inheritdoc/>
    public override long GetTimestamp() => (long)((Int128)source.GetTimestamp() * Frequency / source.TimestampFrequency);
}
