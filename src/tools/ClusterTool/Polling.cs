using System;
using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>Waiting for what nodes do by themselves.</summary>
public static class Polling
{
    private const int LookEveryMs = 50;

    /// <summary>Looks again and again; false after the timeout.</summary>
    public static bool Until(Func<bool> isDone, int timeoutMs)
    {
        long start = Ambient.Timestamp;
        while (!isDone())
        {
            if (Ambient.Elapsed(start).TotalMilliseconds > timeoutMs) return false;
            Ambient.Sleep(LookEveryMs);
        }

        return true;
    }
}
