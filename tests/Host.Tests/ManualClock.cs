using System;
using System.Threading;

namespace Hexad.Host.Tests;

/// <summary>A clock for the loop that only a test moves, so that no timeout depends on the speed of the machine.</summary>
internal sealed class ManualClock : TimeProvider
{
    private long _nanoseconds = 1_000_000_000;

    public override long TimestampFrequency => 1_000_000_000;

    public override long GetTimestamp() => Interlocked.Read(ref _nanoseconds);

    internal void Advance(int milliseconds) => Interlocked.Add(ref _nanoseconds, milliseconds * 1_000_000L);
}
