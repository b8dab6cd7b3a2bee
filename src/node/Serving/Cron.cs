// Periodic work: hz times a second, more often with many active clients (dynamic-hz), and every millisecond while a slice of work is left.
//
//   expiration  expired keys are removed, for a quarter of the time while any are left
//   rehashing   less than half a millisecond at a time, unless activerehashing is off
//   freeing     memory of unlinked and flushed keys, for 40% of the time while any is left
//   clients     closes idle clients and those over their output limit, and frees unused buffers
//   defragmentation   with activedefrag, while enough memory is wasted, for a share of the CPU time; near maxmemory always
//   sampling    operations and bytes a second, peak memory
using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Serving.Seam;
using Hexad.Structures;

namespace Hexad.Serving;

/// <summary>The periodic work of a node.</summary>
public sealed class Cron(NodeState node, ServingModule serving) : IModule, ITickSource
{
    private const int SampleEveryMs = 100;
    private const int AgeEveryMs = 5000;
    private const int SliceUs = 400;
    private const int SliceEveryUs = 1000;
    private const int MaxGapUs = 250_000;
    private const int ClientsPerHz = 200;
    private const int MaxHz = 500;

    // When memory is wasted near maxmemory: less than this is not worth the work, and between these shares of the data, the work grows.
    private const long MinWastedBytes = 16L << 20;
    private const int ShortLowerPercent = 3, ShortUpperPercent = 10;
    private MonotonicMs _next;
    private MonotonicMs _nextSlice;
    private MonotonicMs _nextSample;
    private MonotonicMs _nextAging;
    private bool _sliceLeft;
    private bool _freeingLeft;
    private long _freedAtUs;
    private bool _expiryLeft;
    private long _expiredAtUs;
    private int _defragPercent;
    private long _defraggedAtUs;
    private MonotonicMs? _defragSince;

    /// <summary>Whether expired keys are removed in the background (DEBUG SET-ACTIVE-EXPIRE).</summary>
    public bool Expires { get; set; } = true;

    /// <summary>Whether periodic work is paused (DEBUG PAUSE-CRON).</summary>
    public bool IsPaused { get; set; }

    public MonotonicMs NextWake => HasSlice && _nextSlice < _next ? _nextSlice : _next;

    private bool HasSlice => _sliceLeft || _expiryLeft || serving.Eviction.IsPending || serving.ClientMemory.KeepsTooMuch;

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

    public long TicksUs() => node.Host.Ticks() / 1000;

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
        if (_expiryLeft && !isDue && node.Now.Monotonic >= _nextSlice) Expire();
        if (HasSlice) Slice();
        if (!isDue) return;
        int configuredHz = Hz = Math.Clamp(node.Options.Hz, 1, MaxHz);
        if (node.Options.DynamicHz)
            while (serving.Sessions.Sweep.LastPass.Active / Hz > ClientsPerHz && Hz < MaxHz) Hz = Math.Min(Hz * 2, MaxHz);
        _next = node.Now.Monotonic + Math.Max(1, 1000 / Hz);
        if (Expires) serving.ReplicaExpiry.Slice();
        if (Expires && node.Databases.HasExtendedStreams && !node.IsLoading) ForgetProducers();
        // Keys are left although the period that ends here has had its share.
        if (_expiryLeft) node.Statistics.ExpireTimeCapReached++;
        Expire();
        AgeUnusedMemory();
        JudgeFragmentation();
        Slice();
        serving.Sessions.Sweep.Slice(parts: Hz / configuredHz);
        serving.Observer.HotKeys.StopDue();
        serving.ClientMemory.Trim();
        serving.Transactions.FreeEnded();
        if (node.Now.Monotonic >= _nextSample) Sample();
    }

    // A slice that long commands have delayed is longer, up to the share of a period: otherwise keys could expire faster than they go.
    private void Expire()
    {
        bool continues = _expiryLeft;
        _expiryLeft = false;
        bool isPrimary = (node.Conditions & (uint)(NodeConditions.Replica | NodeConditions.Loading | NodeConditions.Importing)) == 0;
        if (!Expires || !isPrimary || serving.Pause.Scope != PauseScope.None) return;
        if (serving.Router is { HasYetToServe: true } || (node.Conditions & (uint)NodeConditions.NotPrimary) != 0) return;
        int percent = 25 + 2 * (node.Options.ActiveExpireEffort - 1);
        long startUs = TicksUs();
        long shareUs = Math.Max(SliceEveryUs * percent / 100, continues ? (startUs - _expiredAtUs) * percent / (100 - percent) : 0);
        var budget = new SliceBudget(int.MaxValue - 1, this, Math.Min(shareUs, 10_000L * percent / Hz));
        node.Databases.ActiveExpireSlice(ref budget);
        (_expiryLeft, _expiredAtUs) = (budget.IsSpent, TicksUs());
        long tookUs = _expiredAtUs - startUs;
        node.Statistics.ExpireCycleUs += tookUs;
        serving.Latency.Add("expire-cycle", tookUs * 1000);
    }

    private void ForgetProducers()
    {
        const int Percent = 10;
        var budget = new SliceBudget(int.MaxValue - 1, this, 10_000L * Percent / Hz);
        ProducerExpiry.Slice(node.Databases, ref budget);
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
    }

    private long DefragMs => _defragSince is { } since ? node.Now.Monotonic - since : 0;

    private void EndDefrag()
    {
        node.Statistics.DefragMs += DefragMs;
        _defragSince = null;
    }

    // A slice that long commands have delayed is longer.
    private void Defragment()
    {
        DefragCounts before = node.Databases.Defragmented;
        long startUs = TicksUs();
        long sinceUs = Math.Max(SliceEveryUs, startUs - _defraggedAtUs);
        _defraggedAtUs = startUs;
        var budget = new SliceBudget(int.MaxValue - 1, this, Math.Min(SliceUs, sinceUs * _defragPercent / 100));
        node.Databases.DefragSlice(ref budget);
        long tookUs = TicksUs() - startUs;
        node.Statistics.CountDefrag(before, node.Databases.Defragmented);
        serving.Latency.Add("active-defrag-cycle", tookUs * 1000);
    }

    private void Slice()
    {
        _nextSlice = node.Now.Monotonic + 1;
        bool done = true;
        if (node.Options.ActiveRehashing)
        {
            var budget = new SliceBudget(int.MaxValue - 1, this, SliceUs);
            done = node.Databases.RehashSlice(ref budget);
        }

        done &= Free();
        if (serving.Eviction.IsPending) serving.Eviction.EnsureCapacity();
        serving.ClientMemory.GiveBack();
        bool defragments = _defragPercent > 0 && !node.IsLoading;
        if (defragments) Defragment();
        _sliceLeft = !done || defragments;
    }

    // A slice that a long command has delayed is longer: otherwise commands could remove memory faster than it is freed.
    private bool Free()
    {
        long gapUs = _freeingLeft ? Math.Min(TicksUs() - _freedAtUs, MaxGapUs) : 0;
        var budget = new SliceBudget(int.MaxValue - 1, this, Math.Max(SliceUs, gapUs * SliceUs / SliceEveryUs));
        _freeingLeft = !serving.Eviction.FreeRemoved(ref budget);
        _freedAtUs = TicksUs();
        return !_freeingLeft;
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
