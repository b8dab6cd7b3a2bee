// Decides when background work runs on the node's thread, and for how long (docs/design/host.md).
//
//   this iteration has         a step takes
//   input                      the time that its queue is owed; there is none while that is less than 75 µs
//   no input                   an eighth of the time since the last input, from 15 µs to 1 ms; or what is owed, if that is more
//
// So a lone client's reply leaves before the next step, which runs while that reply is on its way. And since a queue is owed a share of
// the CPU time that the foreground has taken, its work goes on at the same pace whether iterations are short or long.
using System;
using Hexad.Core;
using Hexad.Serving.Seam;
using Hexad.Structures;

namespace Hexad.Serving;

/// <summary>The scheduler of all background work of a node. Without jobs it never wakes, and reads no clock.</summary>
public sealed class BackgroundScheduler : IModule, ITickSource
{
    /// <summary>The step while a client may be waiting.</summary>
    public const int ShortStepUs = 15;

    /// <summary>The step of an idle node.</summary>
    public const int LongStepUs = 1000;

    // A step in an iteration with input delays its replies, so a small debt waits for an iteration without input.
    private const int MinStepWithInputUs = 75;

    private const int MaxStepUs = 100_000;
    private const int QuietTimePerStep = 8;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly JobQueue[] _queues;
    private bool _hasJobs;
    private bool _hasInput;
    private long _inputAtUs;
    private long _backgroundNs;

    internal BackgroundScheduler(NodeState node, ServingModule serving)
    {
        (_node, _serving) = (node, serving);
        _queues =
        [
            Expiration = new JobQueue(node, this, sharePercent: 25),
            Freeing = new JobQueue(node, this, sharePercent: 40),
            Rehashing = new JobQueue(node, this, sharePercent: 10),
            Defragmentation = new JobQueue(node, this, sharePercent: 1),
            Snapshots = new JobQueue(node, this, sharePercent: 33),
            SlotMoves = new JobQueue(node, this, sharePercent: 33),
            Search = new JobQueue(node, this, sharePercent: 50),
        ];
    }

    /// <summary>Saves, rewrites of the append-only file and full copies for replicas.</summary>
    public JobQueue Snapshots { get; }

    /// <summary>Slots that leave this node or arrive at it, and what a standby applies.</summary>
    public JobQueue SlotMoves { get; }

    /// <summary>Builds and backlogs of indexes, and long queries.</summary>
    public JobQueue Search { get; }

    /// <summary>The duration of the running step. A job that passes its results on may have more of them under way in a long one.</summary>
    public long StepUs { get; private set; }

    /// <inheritdoc/>
    public MonotonicMs NextWake
    {
        get
        {
            var next = new MonotonicMs(long.MaxValue);
            if (!_hasJobs) return next;
            foreach (JobQueue queue in _queues)
                if (queue.NextWake < next) next = queue.NextWake;
            return next;
        }
    }

    internal JobQueue Expiration { get; }

    internal JobQueue Freeing { get; }

    internal JobQueue Rehashing { get; }

    internal JobQueue Defragmentation { get; }

    /// <summary>The CPU time of the node's thread outside of steps. Waiting for a CPU does not count, so it makes no step longer.</summary>
    internal long ForegroundNs => _node.Host.CpuTicks() - _backgroundNs;

    /// <inheritdoc/>
    public void Start()
    {
    }

    /// <summary>Bytes have arrived: somebody waits for the end of this iteration, and may send more soon.</summary>
    public void NoteInput() => (_hasInput, _inputAtUs) = (true, _node.Now.MonotonicUs);

    /// <summary>The iteration ends.</summary>
    public void EndBatch() => _hasInput = false;

    /// <summary>Runs a step of each queue whose turn it is.</summary>
    public void Tick()
    {
        if (!_hasJobs) return;
        int readyCount = 0;
        foreach (JobQueue queue in _queues)
        {
            queue.Poll();
            if (queue.IsReady) readyCount++;
        }

        int arenaCount = _node.Databases.ArenaCount;
        if (readyCount > 0) RunSteps(readyCount);
        if (_node.Databases.ArenaCount > arenaCount) PrepareGrowth();
        _hasJobs = Array.Exists(_queues, static queue => queue.Count > 0);
    }

    /// <summary>The budget of a step of this duration.</summary>
    public SliceBudget NewBudget(long durationUs) => new(_node.Host.StepUnits(), this, durationUs);

    /// <inheritdoc/>
    public long TicksUs() => _node.Host.Ticks() / 1000;

    internal void JobAdded() => _hasJobs = true;

    private void RunSteps(int readyCount)
    {
        long quietUs = _node.Now.MonotonicUs - _inputAtUs;
        long freeUs = _hasInput ? 0 : Math.Max(ShortStepUs, Math.Min(LongStepUs, quietUs / QuietTimePerStep) / readyCount);
        long cpuNs = _node.Host.CpuTicks(), foregroundNs = cpuNs - _backgroundNs;
        foreach (JobQueue queue in _queues)
        {
            if (!queue.IsReady) continue;
            StepUs = Math.Max(freeUs, queue.Settle(foregroundNs, MaxStepUs * 1000L) / 1000);
            if (_hasInput && StepUs < MinStepWithInputUs) continue;
            SliceBudget budget = NewBudget(StepUs);
            queue.Step(ref budget);
            // The next step may begin a walk: keys that have expired must be in the stream by then.
            _serving.Dispatcher.PropagatePending();
            long tookNs = _node.Host.CpuTicks() - cpuNs;
            cpuNs += tookNs;
            _backgroundNs += tookNs;
            queue.Charge(tookNs);
            Count(queue, tookNs);
        }
    }

    // A job that has filled an arena goes on to fill the next. Clearing a huge page would be its longest step, so a worker does that.
    private void PrepareGrowth()
    {
        if (_node.Databases.PrepareGrowth() is { } prefault) _node.Host.Compute(Worker.Memory, prefault, static _ => { });
    }

    private void Count(JobQueue queue, long tookNs)
    {
        Statistics statistics = _node.Statistics;
        statistics.BackgroundSteps++;
        statistics.BackgroundNs += tookNs;
        statistics.MaxBackgroundStepNs = Math.Max(statistics.MaxBackgroundStepNs, tookNs);
        if (queue == Snapshots) statistics.SnapshotNs += tookNs;
        else if (queue != SlotMoves && queue != Search) statistics.CronUs += tookNs / 1000;
    }
}
