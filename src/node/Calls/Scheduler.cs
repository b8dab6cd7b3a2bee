using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Calls;

/// <summary>Something that the <see cref="Scheduler"/> continues. It may be continued early, and checks for itself what is due.</summary>
public abstract class ScheduledTask
{
    internal bool IsQueued { get; set; }

    /// <summary>When its timer ends, and a number that orders equal times; 0 if it has no timer.</summary>
    internal (MonotonicMs At, long Number) Timer { get; set; }

    /// <summary>Its index in the <see cref="TimerHeap"/>, while it has a timer.</summary>
    internal int TimerIndex { get; set; }

    internal abstract void Continue();
}

/// <summary>
/// What has to be done next, and when. All of it runs at the end of a batch, so that no handler or callback runs inside a command, a
/// script or another one.
/// </summary>
internal sealed class Scheduler(NodeState node, ServingModule serving)
{
    public static readonly MonotonicMs Never = new(long.MaxValue);
    private const int MaxRetryMs = 50;

    private readonly Queue<ScheduledTask> _ready = new();
    private readonly List<ScheduledTask> _next = [];
    private readonly HashSet<ScheduledTask> _retrying = [];
    private readonly TimerHeap _timers = new();
    private long _lastNumber;

    public MonotonicMs NextWake => _ready.Count + _next.Count > 0 ? node.Now.Monotonic : _timers.First?.Timer.At ?? Never;

    /// <summary>After a long script, the data may have yet to follow a new role or new slots.</summary>
    public bool MayRun => !serving.LongScripts.HasEffects && !serving.Atomic.IsAbandoned;

    /// <summary>Grows when a new attempt has a better chance: slots or connections have changed.</summary>
    public long RetryEpoch { get; private set; }

    /// <summary>The pause before another attempt, which grows with the time that has been spent.</summary>
    public MonotonicMs NextAttempt(MonotonicMs since) => node.Now.Monotonic + Math.Clamp((node.Now.Monotonic - since) / 2, 1, MaxRetryMs);

    public void Soon(ScheduledTask task)
    {
        if (task.IsQueued) return;
        task.IsQueued = true;
        _ready.Enqueue(task);
    }

    public void Soon(Action action) => Soon(new Callback(action));

    public void InNextIteration(ScheduledTask task) => _next.Add(task);

    /// <summary>Sets the one timer of a task. For a retry, it ends early when <see cref="RetryEpoch"/> grows.</summary>
    public void At(ScheduledTask task, MonotonicMs time, bool isRetry)
    {
        Cancel(task);
        if (time == Never) return;
        task.Timer = (time, ++_lastNumber);
        _timers.Add(task);
        if (isRetry) _retrying.Add(task);
    }

    public void Cancel(ScheduledTask task)
    {
        if (task.Timer.Number == 0) return;
        _timers.Remove(task);
        if (_retrying.Count > 0) _retrying.Remove(task);
        task.Timer = default;
    }

    public void RetryNow()
    {
        RetryEpoch++;
        if (_retrying.Count == 0) return;
        // In the order in which they began to wait.
        List<ScheduledTask> waiting = [.. _retrying];
        waiting.Sort(static (a, b) => a.Timer.Number.CompareTo(b.Timer.Number));
        foreach (ScheduledTask task in waiting) Soon(task);
    }

    /// <summary>Continues what is due; false if nothing was. What that causes waits for the next call.</summary>
    public bool Run()
    {
        while (_timers.First is { } first && first.Timer.At <= node.Now.Monotonic)
        {
            Cancel(first);
            Soon(first);
        }

        if (_ready.Count == 0) return false;
        for (int left = _ready.Count; left > 0 && MayRun && _ready.TryDequeue(out ScheduledTask? task); left--)
        {
            task.IsQueued = false;
            task.Continue();
        }

        return true;
    }

    /// <summary>In the middle of a script that has run for too long, forwarded sessions get BUSY, and a few topics are served.</summary>
    public void RunWhileBusy()
    {
        foreach (ScheduledTask task in _ready.ToArray())
            if (task is ForwardedSession or IncomingRpc { PassesScripts: true }) task.Continue();
    }

    public void EndIteration()
    {
        for (int i = 0; i < _next.Count; i++) Soon(_next[i]);
        _next.Clear();
    }

    private sealed class Callback(Action action) : ScheduledTask
    {
        internal override void Continue() => action();
    }
}
