using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Serving;

/// <summary>Open transactions across shards. Their records, intents and decisions, are data beside the keys.</summary>
public interface IOpenTransactions
{
    /// <summary>What it takes to read the intents and decisions of this node.</summary>
    FeatureSet Needs { get; }

    /// <summary>The records for a snapshot that begins now.</summary>
    List<byte[]> EncodeRecords();

    /// <summary>Replaces the records by those of a snapshot. False, and nothing changes, if one is malformed.</summary>
    bool TryLoad(IReadOnlyList<byte[]> records);

    /// <summary>The node gives up its data. FLUSHALL does not.</summary>
    void Clear(bool isPropagated = false);

    /// <summary>
    /// Lets the open transactions end before a pause or a shutdown, which would keep their keys locked. Returns whether the caller may go
    /// on: they have ended, or it has waited for a second. No new ones begin as long as it asks again every 100 ms.
    /// </summary>
    bool TryDrain(MonotonicMs since);

    /// <summary>Whether a backup is beginning the snapshots of all shards, each slot in exactly one of them.</summary>
    bool IsHeldForBackup { get; }

    /// <summary>Keeps new locks from slots, as long as the caller repeats this every 100 ms.</summary>
    void HoldBack(SlotSet slots);

    /// <summary>Why slots cannot move now, or null. They get no new locks as long as the caller asks again every 100 ms.</summary>
    string? WhyStays(SlotSet slots);

    /// <summary>The same for one slot.</summary>
    string? WhyStays(int slot)
    {
        var slots = new SlotSet();
        slots.Add(slot);
        return WhyStays(slots);
    }
}
