using System;
using System.Diagnostics;
using System.Threading;

namespace Hexad.ClusterTool;

/// <summary>Waiting for what nodes do by themselves.</summary>
public static class Polling
{
    private const int LookEveryMs = 50;

    /// <summary>Looks again and again; false after the timeout.</summary>
    public static bool Until(Func<bool> isDone, int timeoutMs)
    {
        long start = Stopwatch.GetTimestamp();
        while (!isDone())
        {
            if (Stopwatch.GetElapsedTime(start).TotalMilliseconds > timeoutMs) return false;
            Thread.Sleep(LookEveryMs);
        }

        return true;
    }
}
