// The progress of consumer groups.
//
// A stream counts the entries that were ever added, and a group those that it has read. The difference is the lag, unless entries after the
// group's position were deleted individually: then the lag is unknown. If the count of the group is unknown, it can be computed at both
// ends of the stream:
//
//   added 10, length 7           [ 4 5 6 7 8 9 10 ]
//   before the first: 3 ─────────┘ │           └─ last id: 10
//   the first: 4 ──────────────────┘
using System;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>Computes lags and read counters.</summary>
internal static class StreamCounters
{
    /// <summary>The number of entries that a group has yet to read. Returns false if it is unknown.</summary>
    public static bool TryLag(in StreamFacts facts, StreamGroup group, out long lag)
    {
        lag = 0;
        if (facts.EntriesAdded == 0 || facts.Length == 0) return true;

        // Entries that were trimmed before the group read them do not wait for it.
        lag = facts.Length;
        if (group.LastId < facts.FirstId && facts.MaxDeletedId < facts.FirstId) return true;
        long read = group.EntriesRead;
        if (read == StreamGroup.UnknownEntriesRead || HasDeletedAfter(facts, group.LastId)) read = EntriesUpTo(facts, group.LastId);
        lag = facts.EntriesAdded - read;
        return read != StreamGroup.UnknownEntriesRead;
    }

    /// <summary>The number of entries that a group has read when it moves on to the entry with this ID.</summary>
    public static long AfterReading(in StreamFacts facts, StreamGroup group, StreamId id)
    {
        // One more is right only if no entry is missing between the position of the group and this one.
        long entriesRead = group.EntriesRead;
        if (entriesRead != StreamGroup.UnknownEntriesRead && group.LastId >= facts.FirstId && !HasDeletedAfter(facts, group.LastId))
            return entriesRead < facts.EntriesAdded ? entriesRead + 1 : facts.EntriesAdded;
        return facts.EntriesAdded != 0 ? EntriesUpTo(facts, id) : entriesRead;
    }

    /// <summary>
    /// Limits the number of read entries to that of added ones, since a lag is never negative. As the latest Redis; up to 8.0, it stores
    /// any value of ENTRIESREAD.
    /// </summary>
    public static long Capped(long entriesRead, long entriesAdded) => Math.Min(entriesRead, entriesAdded);

    /// <summary>
    /// The number of entries that were ever added up to this ID, inclusive, or <see cref="StreamGroup.UnknownEntriesRead"/>.
    /// </summary>
    public static long EntriesUpTo(in StreamFacts facts, StreamId id)
    {
        if (facts.EntriesAdded == 0) return 0;
        if (facts.Length == 0 && id <= facts.LastId) return facts.EntriesAdded;
        if (!id.IsZero && id < facts.MaxDeletedId) return StreamGroup.UnknownEntriesRead;
        if (id == facts.LastId) return facts.EntriesAdded;
        if (id > facts.LastId) return StreamGroup.UnknownEntriesRead;
        if (facts.MaxDeletedId.IsZero || facts.MaxDeletedId < facts.FirstId)
        {
            if (id < facts.FirstId) return facts.EntriesAdded - facts.Length;
            if (id == facts.FirstId) return facts.EntriesAdded - facts.Length + 1;
        }

        return StreamGroup.UnknownEntriesRead;
    }

    /// <summary>Whether an entry with this ID or a later one was deleted from a stream that still has entries.</summary>
    private static bool HasDeletedAfter(in StreamFacts facts, StreamId id) =>
        facts.Length != 0 && !facts.MaxDeletedId.IsZero && id <= facts.MaxDeletedId;
}
