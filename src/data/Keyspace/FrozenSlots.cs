using System;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Keyspace;

/// <summary>Slots that must stay as they were at some time: no key is evicted there, and none is removed that has expired since.</summary>
public interface IFrozenSlots
{
    /// <summary>The earliest time of any slot; null if none is frozen.</summary>
    UnixMs? Earliest { get; }

    /// <summary>The time of a slot; null if it is not frozen.</summary>
    UnixMs? Since(int slot);
}

/// <summary>Expiration in frozen slots.</summary>
public static class FrozenSlots
{
    /// <summary>Whether a key, or one of its fields, may exist at the first time and have expired at the second.</summary>
    public static bool MayExpireWithin(Database database, ReadOnlySpan<byte> key, UnixMs from, UnixMs to)
    {
        EntryRef entry = database.PeekRaw(key);
        if (!entry.Found) return false;
        if (entry.TryGetExpiry(out UnixMs expiry) && expiry < to) return expiry >= from;
        return entry.Type == ObjectType.Hash && database.Set.Parts.Fields?.Of(key) is > 0 and long firstMs && firstMs < to.Value;
    }

    /// <summary>Whether a key that has expired has to stay. It is hidden meanwhile.</summary>
    internal static bool Keeps(this IFrozenSlots? frozen, EntryRef entry) => frozen?.Since(entry.Slot)?.Value <= entry.Entry.ExpiryMs;
}
