using System;
using Hexad.Core;
using Hexad.Serving.Seam;
using Hexad.Structures;

namespace Hexad.Serving;

/// <summary>
/// Keeps memory below <c>maxmemory</c>: frees what has been removed, and evicts keys if that is not enough, a slice at a time.
/// </summary>
public sealed class Eviction(NodeState node, ServingModule serving)
{
    private const int KeysPerReading = 16;
    private const int BlocksPerReading = 256;
    private const int MessageGraceMs = 100;

    // What clients took before an eviction that was reported to some of them, and until when they count with no more than that.
    private (long ClientBytes, MonotonicMs Until) _grace;
    private long _settledBytes;
    private MonotonicMs? _exceededSince;
    private long _peakBytes;
    private UnixMs _peakTime;

    /// <summary>Keyspace, clients, replication, append-only file, and the sources of scripts and functions.</summary>
    public long AllBytes
    {
        get
        {
            long bytes = node.Databases.UsedBytes + serving.ClientMemory.Bytes + serving.ClientMemory.Transit.Bytes;
            for (int i = 0; i < serving.MemoryUsers.Count; i++) bytes += serving.MemoryUsers[i].MemoryBytes;
            return bytes;
        }
    }

    /// <summary>
    /// What does not count against the limit: memory that waits for other nodes or the append-only file, and messages about evicted keys
    /// until they have had time to leave. Every evicted key adds to it. Nor does the output of closed clients that an I/O thread still has,
    /// or the input that has piled up in a pause.
    /// </summary>
    public long UncountedBytes
    {
        get
        {
            TransitMemory transit = serving.ClientMemory.Transit;
            long bytes = node.Segments.AbandonedBytes + transit.BytesWithOutput + serving.Sessions.ReadAhead.PausedBytes;
            if (IsInGrace) bytes = Math.Max(bytes, serving.ClientMemory.NormalBytes + transit.Bytes - _grace.ClientBytes);
            for (int i = 0; i < serving.MemoryUsers.Count; i++) bytes += serving.MemoryUsers[i].UncountedBytes;
            return bytes;
        }
    }

    /// <summary>Bytes that count against the limit, with the room that is reserved for clients.</summary>
    public long UsedBytes => Counted(AllBytes);

    /// <summary>Whether the last slice ended before enough was freed: the next one is background work.</summary>
    public bool IsPending { get; private set; }

    /// <summary>Whether the limit was exceeded at the last command, and nothing could be evicted.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>Whether it was exceeded, and the only keys to evict were in locked slots. A call that needs memory waits then.</summary>
    public bool WaitsForLocks { get; private set; }

    /// <summary>How long the limit has been exceeded without a break, in ms.</summary>
    public long ExceededForMs => _exceededSince is { } since ? node.Now.Monotonic - since : 0;

    /// <summary>Whether the limit is exceeded now.</summary>
    public bool IsOverLimit => WouldExceedLimit(0);

    /// <summary>Whether this many bytes more would exceed the limit.</summary>
    public bool WouldExceedLimit(long bytes)
    {
        ulong limit = node.Options.MaxMemoryBytes;
        if (limit == 0) return false;
        // Each call asks this. Far from the limit, neither what is uncounted nor what is reserved can change the answer.
        long all = AllBytes + bytes;
        return (ulong)(all + serving.ClientMemory.MaxReservedBytes) > limit && (ulong)Counted(all) > limit;
    }

    /// <summary>The highest memory usage since the start.</summary>
    public long PeakBytes => Math.Max(_peakBytes, AllBytes);

    /// <summary>When it was reached.</summary>
    public UnixMs PeakTime => AllBytes >= _peakBytes ? node.Now.Wall : _peakTime;

    /// <summary>Notes the peak, and whether the limit is exceeded. Called ten times a second.</summary>
    public void Measure()
    {
        (_peakBytes, _peakTime) = (PeakBytes, PeakTime);
        // Between two commands, what the last one added may be above it: that is evicted before the next one.
        bool exceeds = IsOverLimit && (IsPending || HasFailed);
        if (!exceeds) node.Statistics.EvictionExceededMs += ExceededForMs;
        _exceededSince = exceeds ? _exceededSince ?? node.Now.Monotonic : null;
    }

    /// <summary>Lines of INFO stats.</summary>
    public void AddInfo(InfoText text)
    {
        text.Line("total_eviction_exceeded_time", node.Statistics.EvictionExceededMs + ExceededForMs);
        text.Line("current_eviction_exceeded_time", ExceededForMs);
    }

    /// <summary>
    /// The limit has changed. If it is exceeded, eviction starts in the background instead of before the next command.
    /// </summary>
    public void LimitChanged()
    {
        node.Set(NodeConditions.MemoryLimited, node.Options.MaxMemoryBytes > 0);
        IsPending = IsOverLimit;
        _settledBytes = node.Databases.UsedBytes;
        if (!IsPending) return;
        node.Host.Log(LogLevel.Warning, $"maxmemory ({node.Options.MaxMemoryBytes} bytes) is less than the memory in use ({AllBytes} " +
            "bytes): keys are evicted or writes refused, as maxmemory-policy says");
    }

    /// <summary>Frees removed data in a slice; true when nothing is left.</summary>
    public bool FreeRemoved(ref SliceBudget budget)
    {
        long before = node.Databases.PendingFreeCount;
        bool done = node.Databases.FreeSlice(ref budget);
        node.Statistics.LazyFreedObjects += Math.Max(0, before - node.Databases.PendingFreeCount);
        return done;
    }

    /// <summary>
    /// Evicts keys until the limit is met or the time for it is over (<c>maxmemory-eviction-tenacity</c>). False if the limit is exceeded
    /// and the policy allows no eviction.
    /// </summary>
    public bool EnsureCapacity()
    {
        IsPending = WaitsForLocks = false;
        bool canReduce = MayEvict || serving.ClientMemory.MayExceedLimit;
        bool enough = !canReduce || !IsOverLimit || Reduce();
        _settledBytes = node.Databases.UsedBytes;
        HasFailed = !enough;
        return enough;
    }

    private long Counted(long allBytes) => allBytes - UncountedBytes + serving.ClientMemory.ReservedBytes;

    private bool Reduce()
    {
        // Clients over their own limit go before any key.
        serving.ClientMemory.Enforce();
        if (!IsOverLimit || !MayEvict) return true;
        long start = node.Host.Ticks();
        // Messages about evicted keys take memory as well. They must not cause further evictions, so the keyspace alone is measured.
        long target = node.Databases.UsedBytes - (UsedBytes - (long)node.Options.MaxMemoryBytes);
        long clientBytes = serving.ClientMemory.Bytes, evicted = node.Statistics.EvictedKeys;
        bool enough = Evict(target, start + SliceUs * 1000);
        if (node.Statistics.EvictedKeys > evicted && !IsInGrace) BeginGrace(serving.ClientMemory.Bytes - clientBytes);
        if (serving.Latency.IsOn) serving.Latency.Add("eviction-cycle", node.Host.Ticks() - start);
        // Not together with the command that waits for memory: it is no transaction.
        serving.Dispatcher.PropagatePending();
        return enough;
    }

    // Clients that track prefixes get their messages only when the batch ends. NormalBytes visits each replica, so it is read last.
    private void BeginGrace(long messageBytes)
    {
        long outputForNodes = serving.ClientMemory.Transit.BytesWithOutput - serving.ClientMemory.Transit.Bytes;
        if (messageBytes > 0 || serving.IsTracking)
            _grace = (serving.ClientMemory.NormalBytes - messageBytes - outputForNodes, node.Now.Monotonic + MessageGraceMs);
    }

    private bool Evict(long target, long until)
    {
        for (int removed = 1; FreeBefore(target, until) && node.Databases.UsedBytes > target; removed++)
        {
            if (!node.Databases.EvictOne()) return WaitsForLocks = node.Databases.HasSparedFrozen;
            if (removed % KeysPerReading != 0 || node.Host.Ticks() < until) continue;
            IsPending = node.Databases.UsedBytes > target;
            return true;
        }

        return true;
    }

    /// <summary>
    /// Frees removed data before another key is evicted; false if the time is over and more is left. As many bytes as the keyspace has
    /// grown by since the last call are freed regardless of the time: commands that replace large values would outrun slices of a fixed
    /// duration.
    /// </summary>
    private bool FreeBefore(long target, long until)
    {
        while (node.Databases.UsedBytes > target && node.Databases.PendingFreeCount > 0)
        {
            var budget = new SliceBudget(BlocksPerReading);
            FreeRemoved(ref budget);
            if (node.Databases.UsedBytes > _settledBytes || node.Host.Ticks() < until) continue;
            IsPending = node.Databases.UsedBytes > target;
            return !IsPending;
        }

        // What indexes free can take long, so growth is made up for by evicting instead.
        while (node.Databases.UsedBytes > target && !FreeDerived())
        {
            if (node.Host.Ticks() < until) continue;
            if (node.Databases.UsedBytes > _settledBytes) break;
            IsPending = node.Databases.UsedBytes > target;
            return !IsPending;
        }

        return true;
    }

    private bool FreeDerived()
    {
        var budget = new SliceBudget(BlocksPerReading);
        for (int i = 0; i < serving.MemoryUsers.Count; i++)
        {
            if (!serving.MemoryUsers[i].FreeRemoved(ref budget)) return false;
        }

        return true;
    }

    private bool IsInGrace => node.Now.Monotonic < _grace.Until;

    // A replica follows its primary and a standby its source, and during a pause nothing may change.
    private bool MayEvict =>
        serving.Pause.Scope == PauseScope.None && (node.Conditions & (uint)NodeConditions.KeepsKeys) == 0
            && ((node.Conditions & (uint)NodeConditions.Replica) == 0 || !(node.Options.ReplicaIgnoreMaxMemory || node.IsDurableMember));

    private long SliceUs
    {
        get
        {
            int tenacity = node.Options.EvictionTenacity;
            if (tenacity >= 100) return long.MaxValue / 4000;
            return tenacity <= 10 ? 50L * tenacity : (long)(500 * Math.Pow(1.15, tenacity - 10));
        }
    }
}
