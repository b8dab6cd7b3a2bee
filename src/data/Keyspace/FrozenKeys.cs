using System;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Keyspace;

/// <summary>Keys that must stay as they were at some time: none is evicted, and none is removed that has expired since.</summary>
public interface IFrozenKeys
{
    /// <summary>The time of a key; null if it is not frozen.</summary>
    UnixMs? Since(int slot, ReadOnlySpan<byte> key);
}

/// <summary>The expiration of frozen keys.</summary>
public static class FrozenKeys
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
    internal static bool Keeps(this IFrozenKeys? frozen, EntryRef entry) =>
        frozen?.Since(entry.Slot, entry.Key)?.Value <= entry.Entry.ExpiryMs;

    /// <summary>The time before which a key or its fields must have expired to be removed.</summary>
    internal static long RemovalMsOf(this Databases all, ReadOnlySpan<byte> key) =>
        Math.Min(all.Now.Value, all.Frozen?.Since(all.KeySlots.Of(key).Value, key)?.Value ?? long.MaxValue);

    /// <summary>Tells which of the entries that are due in an index of expiration have to stay.</summary>
    internal static Predicate<Entry> KeeperOf(Databases all) => due => due.ExpiryMs >= all.RemovalMsOf(due.Key);
}
