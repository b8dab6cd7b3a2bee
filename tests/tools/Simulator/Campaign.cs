using System;
using System.Diagnostics;
using System.Linq;
using System.Threading;

namespace Hexad.Simulator;

/// <summary>How much a campaign plays: up to a number of consecutive seeds, of which none begins after some minutes.</summary>
public sealed record Budget(ulong FirstSeed, int Seeds, int Minutes, int Jobs);

/// <summary>Many schedules or lives, one after the other on each of some threads. Those that fail are shrunk.</summary>
/// <typeparam name="TResult">How one of them has ended.</typeparam>
public abstract class Campaign<TResult>(Budget budget)
{
    private readonly Lock _lock = new();
    private readonly Stopwatch _watch = Stopwatch.StartNew();
    private readonly TimeSpan _cpuBefore = Environment.CpuUsage.TotalTime;
    private int _begun;

    /// <summary>How many seeds have been played.</summary>
    protected int Done { get; private set; }

    protected TimeSpan Elapsed => _watch.Elapsed;

    protected TimeSpan Cpu => Environment.CpuUsage.TotalTime - _cpuBefore;

    /// <summary>The time that counts against the budget.</summary>
    protected virtual TimeSpan Spent => Cpu;

    protected bool IsOutOfTime => Spent.TotalMinutes >= budget.Minutes;

    /// <summary>Whether it has found what it looks for, and begins no more seeds.</summary>
    protected abstract bool HasFound { get; }

    /// <summary>Plays them; 0 when all is as it should be.</summary>
    public int Play()
    {
        if (budget.Jobs > 1) WorkOnThreads();
        else Work();
        return Conclude() ? 0 : 1;
    }

    protected abstract TResult PlaySeed(ulong seed);

    /// <summary>Returns the smallest run that it finds with the same violation, or the result itself.</summary>
    protected abstract TResult Shrink(TResult result);

    /// <summary>Adds a result to the totals, and prints it. Only one thread at a time calls it.</summary>
    protected abstract void Report(TResult result, TResult shrunk);

    /// <summary>Prints the totals, and returns whether the campaign has passed.</summary>
    protected abstract bool Conclude();

    private void WorkOnThreads()
    {
        Thread[] threads = [.. Enumerable.Range(0, budget.Jobs).Select(job => new Thread(() =>
        {
            Affinity.Pin(job, budget.Jobs);
            Work();
        }))];
        foreach (Thread thread in threads) thread.Start();
        foreach (Thread thread in threads) thread.Join();
    }

    private void Work()
    {
        while (TakeSeed() is { } seed)
        {
            TResult result = PlaySeed(seed), shrunk = Shrink(result);
            lock (_lock)
            {
                Done++;
                Report(result, shrunk);
            }
        }
    }

    private ulong? TakeSeed()
    {
        lock (_lock) return HasFound || IsOutOfTime || _begun == budget.Seeds ? null : budget.FirstSeed + (ulong)_begun++;
    }
}
