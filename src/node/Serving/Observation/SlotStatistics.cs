// What each slot cost since it came here, or since CONFIG RESETSTAT: for CLUSTER SLOT-STATS.
//
// Counted when cluster-slot-stats-enabled is on. A call counts for the slot of its keys, once: EXEC with all its calls, a script with those
// that it makes, a call that waited when it is served. If its keys are in several slots, it counts for none. Bytes in are those of the
// request. Bytes out are those of the reply, of what the call adds to the stream of each replica, and of the messages of a shard channel.
using System;
using Hexad.Core;

namespace Hexad.Serving;

/// <summary>The values of CLUSTER SLOT-STATS for a slot.</summary>
public enum SlotMetric : byte
{
    KeyCount,
    MemoryBytes,
    CpuMicroseconds,
    BytesIn,
    BytesOut,
}

/// <summary>Counters of every slot.</summary>
public sealed class SlotStatistics
{
    private struct Counters
    {
        public long Nanoseconds;
        public long BytesIn;
        public long BytesOut;
    }

    private const int None = -1;
    private const int Several = -2;

    // 400 kB, for those who want to know.
    private Counters[]? _bySlot;

    /// <summary>The slot that the running call counts for; negative if its keys so far are in none, or in several.</summary>
    public int Running { get; set; } = None;

    /// <summary>The running call, a script, uses a key of this slot.</summary>
    public void Use(int slot) => Running = Running == None || Running == slot ? slot : Several;

    /// <summary>Counts a call, or part of it; <paramref name="slot"/> is negative when it counts for none.</summary>
    public void Add(int slot, long nanoseconds, long bytesIn, long bytesOut)
    {
        if (slot < 0) return;
        ref Counters counters = ref (_bySlot ??= new Counters[SlotIndex.Count])[slot];
        counters.Nanoseconds += nanoseconds;
        counters.BytesIn += bytesIn;
        counters.BytesOut += Math.Max(0, bytesOut);
    }

    /// <summary>A counter of a slot; the keyspace has those of keys and memory.</summary>
    public long Of(SlotMetric metric, int slot) => _bySlot is null ? 0 : metric switch
    {
        SlotMetric.CpuMicroseconds => _bySlot[slot].Nanoseconds / 1000,
        SlotMetric.BytesIn => _bySlot[slot].BytesIn,
        SlotMetric.BytesOut => _bySlot[slot].BytesOut,
        _ => 0,
    };

    /// <summary>Resets a slot that has moved to another shard.</summary>
    public void Reset(int slot)
    {
        if (_bySlot is not null) _bySlot[slot] = default;
    }

    /// <summary>Resets all slots.</summary>
    public void Reset() => _bySlot = null;
}
