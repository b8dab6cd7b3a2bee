using System;
using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>Waiting for what nodes do by themselves.</summary>
public static class Polling
{
    /// <summary>Looks again and again; false after the timeout.</summary>
    public static bool Until(Func<bool> isDone, int timeoutMs, int pauseMs = 50)
    {
        long start = Ambient.Timestamp;
        while (!isDone())
        {
            if (Ambient.Elapsed(start).TotalMilliseconds > timeoutMs) return false;
            Ambient.Sleep(pauseMs);
        }

        return true;
    }
}
