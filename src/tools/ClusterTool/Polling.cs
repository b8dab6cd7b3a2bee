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

    /// <summary>Waits for a position, unless it stands still for the timeout. It reports each timeout in which it has moved.</summary>
    public static void WhileAdvancing(Func<long?> position, long wanted, int timeoutMs, int pauseMs, Action<long> report)
    {
        long? reached = position(), before = reached;
        while (!Until(() => (reached = position()) >= wanted, timeoutMs, pauseMs) && reached > before)
        {
            before = reached;
            report(reached.Value);
        }
    }
}
