// Periodic work: hz times a second, more often with many active clients (dynamic-hz).
//
//   clients     closes idle clients and those over their output limit, and frees unused buffers
//   sampling    operations and bytes a second, peak memory
//
// What can take long is started here, and runs as a job of the BackgroundScheduler:
//
//   expiration  removes expired keys
//   rehashing   unless activerehashing is off
//   freeing     memory of unlinked and flushed keys, and eviction that a command has left unfinished
//   defragmentation   with activedefrag, while enough memory is wasted, for a share of the CPU time; near maxmemory always
using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Serving.Seam;
using Hexad.Structures;

namespace Hexad.Serving;

/// <summary>The periodic work of a node.</summary>
public sealed class Cron(NodeState node, ServingModule serving) : IModule
{
    private const int SampleEveryMs = 100;
    private const int AgeEveryMs = 5000;
    private const int ClientsPerHz = 200;
    private const int MaxHz = 500;

    // When memory is wasted near maxmemory: less than this is not worth the work, and between these shares of the data, the work grows.
    private const long MinWastedBytes = 16L << 20;
    private const int ShortLowerPercent = 3, ShortUpperPercent = 10;
    private MonotonicMs _next;
    private MonotonicMs _nextSample;
    private MonotonicMs _nextAging;
    private SlicedJob? _expire, _forgetProducers, _rehash, _free, _defragment;
    private bool _expiryLeft;
    private long? _behindWithBytes;
    private int _defragPercent;
    private long _defraggedAtUs;
    private long _defragCreditUs;
    private MonotonicMs? _defragSince;

    /// <summary>Whether expired keys are removed in the background (DEBUG SET-ACTIVE-EXPIRE).</summary>
    public bool Expires { get; set; } = true;

    /// <summary>Whether periodic work is paused (DEBUG PAUSE-CRON).</summary>
    public bool IsPaused { get; set; }

    public MonotonicMs NextWake => LacksMemory && Background.Freeing.Count == 0 ? node.Now.Monotonic : _next;

    private BackgroundScheduler Background => serving.Background;

    private bool LacksMemory => serving.Eviction.IsPending || serving.ClientMemory.KeepsTooMuch;

    /// <summary>Whether so little memory is wasted that activedefrag leaves it (<c>active-defrag-ignore-bytes</c>).</summary>
    public bool IgnoresWaste => WastedBytes < node.Options.DefragIgnoreBytes;

    private long WastedBytes => node.Databases.ReservedBytes - node.Databases.UsedBytes;

    /// <summary>Current share of the CPU time for defragmentation, in percent.</summary>
    public int DefragPercent => _defragPercent;

    /// <summary>Current frequency of periodic work, per second.</summary>
    public int Hz { get; private set; } = 10;

    /// <summary>Lines of INFO stats.</summary>
    public void AddInfo(InfoText text)
    {
        text.Line("total_active_defrag_time", node.Statistics.DefragMs + DefragMs);
        text.Line("current_active_defrag_time", DefragMs);
    }

    public void Start() => _next = node.Now.Monotonic;

    private long TicksUs() => Background.TicksUs();

    public void Tick()
    {
        if (IsPaused) return;
        long startUs = TicksUs();
        Work();
        node.Statistics.CronUs += TicksUs() - startUs;
    }

    private void Work()
    {
        bool isDue = node.Now.Monotonic >= _next;
        if (isDue || LacksMemory) Background.Freeing.Wake(_free ??= Free);
        if (!isDue) return;
        int configuredHz = Hz = Math.Clamp(node.Options.Hz, 1, MaxHz);
        if (node.Options.DynamicHz)
            while (serving.Sessions.Sweep.LastPass.Active / Hz > ClientsPerHz && Hz < MaxHz) Hz = Math.Min(Hz * 2, MaxHz);
        _next = node.Now.Monotonic + Math.Max(1, 1000 / Hz);
        if (Expires) serving.ReplicaExpiry.Slice();
        if (node.Databases.HasExtendedStreams) Background.Expiration.Wake(_forgetProducers ??= ForgetProducers);
        JudgeExpiration();
        Background.Expiration.SharePercent = 25 + 2 * (node.Options.ActiveExpireEffort - 1);
        Background.Expiration.Wake(_expire ??= Expire);
        Background.Rehashing.Wake(_rehash ??= Rehash);
        AgeUnusedMemory();
        JudgeFragmentation();
        serving.Sessions.Sweep.Slice(parts: Hz / configuredHz);
        serving.Observer.HotKeys.StopDue();
        serving.ClientMemory.Trim();
        serving.Transactions.FreeEnded();
        if (node.Now.Monotonic >= _nextSample) Sample();
    }

    // Keys are left although the period that ends here has had its share. If memory grows meanwhile, they may come faster than they go.
    private void JudgeExpiration()
    {
        long? bytes = _expiryLeft ? node.Databases.UsedBytes : null;
        if (_expiryLeft) node.Statistics.ExpireTimeCapReached++;
        if (bytes > _behindWithBytes) Background.Expiration.Hurry();
        _behindWithBytes = bytes;
    }

    private JobState Expire(ref SliceBudget budget)
    {
        _expiryLeft = false;
        const NodeConditions Keeping =
            NodeConditions.Replica | NodeConditions.Loading | NodeConditions.Importing | NodeConditions.KeepsKeys;
        bool isPrimary = (node.Conditions & (uint)Keeping) == 0;
        if (IsPaused || !Expires || !isPrimary || serving.Pause.Scope != PauseScope.None) return JobState.Done;
        if (serving.Router is { HasYetToServe: true } || (node.Conditions & (uint)NodeConditions.NotPrimary) != 0) return JobState.Done;
        long startUs = TicksUs();
        node.Databases.ActiveExpireSlice(ref budget);
        _expiryLeft = budget.IsSpent;
        long tookUs = TicksUs() - startUs;
        node.Statistics.ExpireCycleUs += tookUs;
        serving.Latency.Add("expire-cycle", tookUs * 1000);
        return _expiryLeft ? JobState.HasMore : JobState.Done;
    }

    private JobState ForgetProducers(ref SliceBudget budget)
    {
        if (IsPaused || !Expires || node.IsLoading || node.Options.ImportMode) return JobState.Done;
        ProducerExpiry.Slice(node.Databases, ref budget);
        return budget.IsSpent ? JobState.HasMore : JobState.Done;
    }

    private JobState Rehash(ref SliceBudget budget) =>
        IsPaused || !node.Options.ActiveRehashing || node.Databases.RehashSlice(ref budget) ? JobState.Done : JobState.HasMore;

    private JobState Free(ref SliceBudget budget)
    {
        if (IsPaused) return JobState.Done;
        bool isDone = serving.Eviction.FreeRemoved(ref budget);
        if (serving.Eviction.IsPending) serving.Eviction.EnsureCapacity();
        serving.ClientMemory.GiveBack();
        if (LacksMemory) Background.Freeing.Hurry();
        return isDone && !LacksMemory ? JobState.Done : JobState.HasMore;
    }

    // The memory of deleted values is kept for new ones, unless that would exceed maxmemory.
    private void AgeUnusedMemory()
    {
        if (node.Now.Monotonic < _nextAging && !serving.Eviction.WouldExceedLimit(WastedBytes)) return;
        _nextAging = node.Now.Monotonic + AgeEveryMs;
        node.Databases.AgeUnusedMemory();
        serving.Services.ShrinkBuffers();
    }

    // As Redis: the more memory is wasted between the two thresholds, the greater the share of the CPU. It is given in slices.
    private void JudgeFragmentation()
    {
        long wasted = WastedBytes;
        double percent = wasted * 100.0 / Math.Max(1, node.Databases.UsedBytes);
        NodeOptions options = node.Options;
        bool isShort = wasted >= MinWastedBytes && serving.Eviction.WouldExceedLimit(wasted);
        (int lower, int upper) = isShort
            ? (ShortLowerPercent, ShortUpperPercent)
            : (options.DefragThresholdLowerPercent, options.DefragThresholdUpperPercent);
        upper = Math.Max(lower + 1, upper);
        bool runs = !node.IsLoading && percent >= lower
            && (isShort || (options.ActiveDefrag && !IgnoresWaste));
        int least = options.DefragCycleMinPercent, most = Math.Max(least, options.DefragCycleMaxPercent);
        if (!runs) EndDefrag();
        else _defragSince ??= node.Now.Monotonic;
        _defragPercent = runs ? (int)Math.Clamp(least + (percent - lower) * (most - least) / (upper - lower), least, most) : 0;
        Background.Defragmentation.SharePercent = _defragPercent;
        if (runs) Background.Defragmentation.Wake(_defragment ??= Defragment);
    }

    private long DefragMs => _defragSince is { } since ? node.Now.Monotonic - since : 0;

    private void EndDefrag()
    {
        node.Statistics.DefragMs += DefragMs;
        _defragSince = null;
    }

    // It has no end of its own, so its share is also its limit, even on an idle node.
    private JobState Defragment(ref SliceBudget budget)
    {
        if (IsPaused || _defragPercent == 0 || node.IsLoading) return JobState.Done;
        const long MaxGapUs = 100_000;
        long startUs = TicksUs();
        _defragCreditUs = Math.Min(_defragCreditUs + (startUs - _defraggedAtUs) * _defragPercent / 100, MaxGapUs * _defragPercent / 100);
        _defraggedAtUs = startUs;
        if (_defragCreditUs <= 0) return JobState.Waits;
        DefragCounts before = node.Databases.Defragmented;
        node.Databases.DefragSlice(ref budget);
        long tookUs = TicksUs() - startUs;
        _defragCreditUs -= tookUs;
        node.Statistics.CountDefrag(before, node.Databases.Defragmented);
        serving.Latency.Add("active-defrag-cycle", tookUs * 1000);
        // A pass that is complete is not repeated at once.
        return budget.IsSpent && _defragCreditUs > 0 ? JobState.HasMore : JobState.Waits;
    }

    private void Sample()
    {
        _nextSample = node.Now.Monotonic + SampleEveryMs;
        serving.Eviction.Measure();
        long cpuNs = node.Host.CpuTicks();
        node.Statistics.Sample(node.Now.Monotonic, cpuNs, node.Host.BusyTicks(cpuNs));
        serving.ClientMemory.Enforce();
    }
}
