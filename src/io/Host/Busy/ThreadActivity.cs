using System;
using System.Threading;

using Hexad.Core;
using Hexad.Host.Native;

namespace Hexad.Host.Busy;

/// <summary>
/// Lets another thread find out whether the one that has created this object works. A thread that hangs in a system call or at a lock uses
/// no CPU time. The portable host knows only the CPU time of the whole process, and whether the thread waits within .NET.
/// </summary>
internal sealed class ThreadActivity
{
    // A thread on a crowded machine gets little. An idle process uses a little too.
    private const int MinThreadPercent = 1, MinProcessPercent = 5;

    private readonly Thread _thread = Thread.CurrentThread;
    private readonly int? _cpuClock = Platform.IsNative ? LinuxProcess.ThreadCpuClock() : null;
    private long _cpuNs;

    /// <summary>Whether it has worked since the last call, which was about this long ago.</summary>
    internal bool HasWorked(int intervalMs)
    {
        long beforeNs = _cpuNs;
        _cpuNs = Platform.IsNative && _cpuClock is { } clock
            ? LinuxProcess.ThreadCpuNs(clock)
            : (long)Environment.CpuUsage.TotalTime.TotalNanoseconds;
        long percent = 100 * (_cpuNs - beforeNs) / (intervalMs * 1_000_000L);
        if (_cpuClock is not null) return percent >= MinThreadPercent;
        return percent >= MinProcessPercent && (_thread.ThreadState & ThreadState.WaitSleepJoin) == 0;
    }
}
