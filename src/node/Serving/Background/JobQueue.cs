using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Serving;

/// <summary>How a step of a job has ended.</summary>
public enum JobState
{
    /// <summary>It leaves its queue. Its owner adds it again when there is more to do.</summary>
    Done,

    /// <summary>It can go on at once.</summary>
    HasMore,

    /// <summary>It can do nothing now, and is asked again in a few milliseconds.</summary>
    Waits,
}

/// <summary>Does one step of a job, which ends soon after its budget is spent.</summary>
public delegate JobState SlicedJob(ref SliceBudget budget);

/// <summary>The jobs of one kind of background work. They take turns, and have one share of the time however many they are.</summary>
public sealed class JobQueue
{
    private const int PollMs = 5, UrgentPercent = 67;

    // Longer than the period of those who call Hurry, which is a second at most.
    private const int UrgentMs = 1500;

    private readonly NodeState _node;
    private readonly BackgroundScheduler _scheduler;
    private readonly Queue<SlicedJob> _ready = [];
    private readonly Queue<SlicedJob> _waiting = [];
    private MonotonicMs _pollAt;
    private MonotonicMs _urgentUntil;

    // The foreground time up to which this queue has been given its share, and what it has not used of that.
    private long _settledNs;
    private long _owedNs;

    internal JobQueue(NodeState node, BackgroundScheduler scheduler, int sharePercent) =>
        (_node, _scheduler, SharePercent) = (node, scheduler, sharePercent);

    /// <summary>The number of jobs, ready or waiting.</summary>
    public int Count => _ready.Count + _waiting.Count;

    /// <summary>The part of the node's time that it gets when clients want all of it.</summary>
    internal int SharePercent { get; set; }

    internal bool IsReady => _ready.Count > 0;

    internal MonotonicMs NextWake => IsReady ? _node.Now.Monotonic : _waiting.Count > 0 ? _pollAt : new(long.MaxValue);

    /// <summary>Adds a new job.</summary>
    public void Add(SlicedJob job) => Enqueue(job, JobState.HasMore);

    /// <summary>Adds a job unless it is in the queue.</summary>
    public void Wake(SlicedJob job)
    {
        if (!_ready.Contains(job) && !_waiting.Contains(job)) Add(job);
    }

    /// <summary>For a job that a client waits for: runs a long step now, and all steps if the caller cannot wait.</summary>
    public void Run(SlicedJob job, bool mayWait = true)
    {
        JobState state;
        do
        {
            SliceBudget budget = _scheduler.NewBudget(BackgroundScheduler.LongStepUs);
            state = job(ref budget);
        }
        while (!mayWait && state == JobState.HasMore);

        Invariant.That(mayWait || state == JobState.Done);
        Enqueue(job, state);
    }

    /// <summary>Raises its share for a moment: something grows until its work is done, and has a limit.</summary>
    public void Hurry() => _urgentUntil = _node.Now.Monotonic + UrgentMs;

    /// <summary>Makes the waiting jobs ready if it is time to ask them again.</summary>
    internal void Poll()
    {
        if (_waiting.Count == 0 || _node.Now.Monotonic < _pollAt) return;
        while (_waiting.TryDequeue(out SlicedJob? job)) Add(job);
    }

    /// <summary>Adds its share of the foreground time since the last call. Returns the time that it is owed, in ns.</summary>
    internal long Settle(long foregroundNs, long maxNs)
    {
        int percent = Math.Min(99, _node.Now.Monotonic < _urgentUntil ? Math.Max(UrgentPercent, SharePercent) : SharePercent);
        _owedNs = Math.Clamp(_owedNs + ((foregroundNs - _settledNs) * percent / (100 - percent)), 0, maxNs);
        _settledNs = foregroundNs;
        return _owedNs;
    }

    /// <summary>A step has taken this long. What exceeds the time that was owed is a gift.</summary>
    internal void Charge(long tookNs) => _owedNs = IsReady ? Math.Max(0, _owedNs - tookNs) : 0;

    /// <summary>Gives each ready job one turn, as far as the budget goes.</summary>
    internal void Step(ref SliceBudget budget)
    {
        for (int left = _ready.Count; left > 0 && !budget.IsSpent; left--)
        {
            // It stays in the queue while it runs, so that it cannot be added twice.
            SlicedJob job = _ready.Peek();
            Enqueue(job, job(ref budget));
            _ready.Dequeue();
        }
    }

    private void Enqueue(SlicedJob job, JobState state)
    {
        if (state == JobState.Done) return;
        if (state == JobState.HasMore && !IsReady) _settledNs = _scheduler.ForegroundNs;
        if (state == JobState.Waits && _waiting.Count == 0) _pollAt = _node.Now.Monotonic + PollMs;
        (state == JobState.Waits ? _waiting : _ready).Enqueue(job);
        _scheduler.JobAdded();
    }
}
