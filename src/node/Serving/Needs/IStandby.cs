using System.Collections.Generic;
using Hexad.Wire.Bus;

namespace Hexad.Serving;

/// <summary>The role of a shard in a standby, or in a source that hands its role over. Its records are data beside the keys.</summary>
public interface IStandby
{
    /// <summary>Whether definitions of search may come from other shards, although writes are refused.</summary>
    bool TakesDefinitions { get; }

    /// <summary>Whether the writes come from a tool that follows a single server.</summary>
    bool IsImporting { get; }

    /// <summary>Why no slot can leave in this role, or null.</summary>
    string? WhyNoMove { get; }

    /// <summary>The records for a snapshot that begins now.</summary>
    List<byte[]> EncodeRecords();

    /// <summary>Replaces the records by those of a snapshot. False, and nothing changes, if one is malformed.</summary>
    bool TryLoad(IReadOnlyList<byte[]> records);

    /// <summary>The node gives up its data. FLUSHALL does not.</summary>
    void Clear(bool isPropagated = false);

    /// <summary>Why slots cannot move now, or null. Nothing is stored for them as long as the caller asks again every 100 ms.</summary>
    string? WhyStays(SlotSet slots);

    /// <summary>What the target of slots has to know; null unless this is a standby.</summary>
    string? Give(SlotSet slots);
}
