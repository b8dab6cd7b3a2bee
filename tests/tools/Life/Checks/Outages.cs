using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading;

namespace Hexad.Life;

/// <summary>What the clients of a correct cluster may notice of a fault or an operation.</summary>
internal enum Impact
{
    /// <summary>No error, and no wait over <see cref="Outages.QuietMs"/>.</summary>
    None,

    /// <summary>Errors and waits for the time of a failover, however long the cause lasts. Two at once count as an outage.</summary>
    Failover,

    /// <summary>No service while the cause lasts, and for the time of a failover after it.</summary>
    Outage,
}

/// <summary>The time from a writer's first attempt at some keys until its success, and the first error in it.</summary>
internal sealed record Wait(ICluster? Cluster, long FromMs, long UntilMs, string? Error);

/// <summary>Compares the waits of the writers with what the faults and operations of the same time explain.</summary>
internal sealed class Outages(Func<long> nowMs)
{
    public const int QuietMs = 3000;

    /// <summary>How long a node needs after a fault until it is in sync, and until all others know that.</summary>
    public const int RecoveryMs = 3000;

    private readonly Lock _lock = new();
    private readonly List<Allowance> _allowances = [];
    private readonly List<Wait> _waits = [];

    /// <summary>With the writers' clock, also for callers on a machine whose own clock began at its last boot.</summary>
    public static Outages On(TimeProvider clock) => new(() => (long)clock.GetElapsedTime(0).TotalMilliseconds);

    /// <summary>Allows an impact on one cluster or on all, until the result is disposed or the episode's mending is over.</summary>
    public IDisposable Allow(Impact impact, ICluster? cluster = null, long agoMs = 0)
    {
        var allowance = new Allowance(impact, cluster, nowMs() - agoMs, nowMs);
        lock (_lock) _allowances.Add(allowance);
        return allowance;
    }

    public void EndAllowances()
    {
        lock (_lock) _allowances.ForEach(static allowance => allowance.Dispose());
    }

    public void Add(Wait wait)
    {
        if (wait.Error is null && wait.UntilMs - wait.FromMs <= QuietMs) return;
        lock (_lock) _waits.Add(wait);
    }

    /// <summary>Describes the first wait since the last call that nothing explains, with its time after an origin; null if none.</summary>
    public string? Judge(int failoverMs, long originMs = 0)
    {
        lock (_lock)
        {
            Wait[] waits = [.. _waits];
            _waits.Clear();
            foreach (Wait wait in waits)
            {
                if (Objection(wait, failoverMs) is not { } objection) continue;
                return $"a writer waits for {wait.UntilMs - wait.FromMs} ms from {(wait.FromMs - originMs) / 1000.0:F3} on, "
                    + $"{objection}: {wait.Error ?? "no error"}";
            }

            return null;
        }
    }

    private string? Objection(Wait wait, int failoverMs)
    {
        Allowance[] causes = [.. _allowances.Where(allowance => allowance.Concerns(wait))];
        if (causes.Length == 0) return "without any fault";
        long longestMs = 0, fromMs = wait.FromMs;
        foreach ((long beginMs, long endMs) in TimesWithoutService(causes).Order())
        {
            longestMs = Math.Max(longestMs, beginMs - fromMs);
            fromMs = Math.Max(fromMs, endMs);
        }

        longestMs = Math.Max(longestMs, wait.UntilMs - fromMs);
        return longestMs > failoverMs ? $"of which {longestMs} ms are one failover" : null;
    }

    private static IEnumerable<(long BeginMs, long EndMs)> TimesWithoutService(Allowance[] causes)
    {
        foreach ((int index, Allowance cause) in causes.Index())
        {
            if (cause.Impact == Impact.Outage) yield return (cause.FromMs, cause.UntilMs);

            // The member that returns first may lack writes, so the shard can need the end of both.
            foreach (Allowance other in causes[..index].Where(other => other.Overlaps(cause.FromMs, cause.UntilMs)))
                yield return (Math.Max(cause.FromMs, other.FromMs), Math.Max(cause.UntilMs, other.UntilMs));
        }
    }

    private sealed class Allowance(Impact impact, ICluster? cluster, long fromMs, Func<long> nowMs) : IDisposable
    {
        public Impact Impact => impact;

        public long FromMs => fromMs;

        public long UntilMs { get; private set; } = long.MaxValue;

        public bool Overlaps(long beginMs, long endMs) => fromMs <= endMs && beginMs <= UntilMs;

        public bool Concerns(Wait wait) =>
            impact != Impact.None && (cluster is null || cluster == wait.Cluster) && Overlaps(wait.FromMs, wait.UntilMs);

        public void Dispose() => UntilMs = Math.Min(UntilMs, nowMs() + RecoveryMs);
    }
}
