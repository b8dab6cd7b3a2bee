using System.Collections.Generic;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Structures;

namespace Hexad.Searching;

/// <summary>How a slice of a job has ended.</summary>
internal enum JobState
{
    Done,
    HasMore,

    /// <summary>It can do nothing until something else has happened.</summary>
    Waits,
}

internal delegate JobState SlicedJob(ref SliceBudget budget);

/// <summary>
/// Work that takes more than one slice. The jobs take turns, and share one slice in each iteration however many they are.
/// </summary>
internal sealed class SlicedJobs(NodeState node, ServingModule serving)
{
    private const int SliceUs = 1000, PollMs = 5;

    // Where time is virtual, a slice ends by its units.
    private const int UnitsAtEachChance = 16;

    private readonly Queue<SlicedJob> _running = [];
    private readonly Queue<SlicedJob> _waiting = [];
    private MonotonicMs _nextPoll;

    public int Count => _running.Count + _waiting.Count;

    public MonotonicMs NextWake => _running.Count > 0 ? node.Now.Monotonic : _waiting.Count > 0 ? _nextPoll : new(long.MaxValue);

    /// <summary>Runs the first slice now; all slices if the caller cannot wait.</summary>
    public void Run(SlicedJob job, bool mayWait = true)
    {
        JobState state;
        do
        {
            SliceBudget budget = NewBudget();
            state = job(ref budget);
        }
        while (!mayWait && state == JobState.HasMore);

        Invariant.That(mayWait || state == JobState.Done);
        Add(job, state);
    }

    public void Add(SlicedJob job, JobState state = JobState.HasMore)
    {
        if (state != JobState.Done) (state == JobState.Waits ? _waiting : _running).Enqueue(job);
    }

    public void Tick()
    {
        if (Count == 0) return;
        if (node.Now.Monotonic >= _nextPoll)
        {
            _nextPoll = node.Now.Monotonic + PollMs;
            while (_waiting.TryDequeue(out SlicedJob? job)) _running.Enqueue(job);
        }

        SliceBudget budget = NewBudget();
        for (int left = _running.Count; left > 0 && !budget.IsSpent; left--)
        {
            SlicedJob job = _running.Dequeue();
            Add(job, job(ref budget));
        }
    }

    private SliceBudget NewBudget() => new(node.Host.InterruptsAtEachChance ? UnitsAtEachChance : int.MaxValue - 1, serving.Cron, SliceUs);
}
