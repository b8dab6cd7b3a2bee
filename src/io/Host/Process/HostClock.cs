using System;
using System.Diagnostics;
using Hexad.Host.Native;

namespace Hexad.Host.Process;

/// <summary>The monotonic clock in nanoseconds, which is how nodes count. That of Windows counts in larger units.</summary>
public sealed class HostClock(TimeProvider source) : TimeProvider
{
    /// <summary>Ticks per second.</summary>
    public const long Frequency = 1_000_000_000;

    /// <summary>
    /// The clock of the system. It counts the time of a suspend, as that of .NET does only on Windows: a primary that wakes up must find
    /// that its lease has ended.
    /// </summary>
    public static TimeProvider Monotonic { get; } = PosixCalls.IsAvailable && PosixCalls.ContinuousNs() >= 0 ? new Continuous()
        : Stopwatch.Frequency == Frequency ? System : new HostClock(System);

    /// <inheritdoc/>
    public override long TimestampFrequency => Frequency;

    /// <inheritdoc/>
    public override long GetTimestamp() => (long)((Int128)source.GetTimestamp() * Frequency / source.TimestampFrequency);

    private sealed class Continuous : TimeProvider
    {
        public override long TimestampFrequency => Frequency;

        public override long GetTimestamp() => PosixCalls.ContinuousNs();
    }
}
