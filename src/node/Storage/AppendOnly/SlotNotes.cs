// The log of a cluster node says which slots have come and gone:
//
//     SELECT 32768, RESTORE …                       keys arrive in a hidden database
//     CLUSTER SYNCSLOTS TAKEN owner epoch slots     they are the node's own from here on
//     CLUSTER SYNCSLOTS DROPPED slots               their keys are gone; TRIMSLOTS RANGES count first last … says the same
//     CLUSTER SYNCSLOTS FLUSHED database|ALL slots  only in what a restore to a time replays: their shard has had FLUSHDB or FLUSHALL
//
// A single server and a single shard have no table for each slot, so they look at every key: of the hidden databases for TAKEN, and of
// the others for DROPPED.
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Wire.Bus;
using Hexad.Wire.Resp;

namespace Hexad.Storage;

/// <summary>Applies what a cluster node has logged about its slots to databases without slots.</summary>
internal static class SlotNotes
{
    /// <summary>Applies a command while such databases load a log. False otherwise, and for any other command.</summary>
    /// <remarks>The slots are those by <paramref name="groups"/>, which the log names.</remarks>
    public static bool TryApply(Databases databases, IStoredIndexes indexes, KeyGroups groups, in Arguments call)
    {
        if (databases.Settings.ClusterMode || databases.All.Length == databases.VisibleCount) return false;
        if (!Ascii.EqualsIgnoreCase(call[0], "CLUSTER"u8) && !Ascii.EqualsIgnoreCase(call[0], "TRIMSLOTS"u8)) return false;
        string[] words = new string[call.Count];
        for (int i = 0; i < words.Length; i++) words[i] = Encoding.Latin1.GetString(call[i]).ToUpperInvariant();
        return words switch
        {
            ["CLUSTER", "SYNCSLOTS", "TAKEN", _, _, string slots] => TryTake(databases, groups, SlotSet.Parse(slots, ',')),
            ["CLUSTER", "SYNCSLOTS", "DROPPED", string slots] => TryDrop(databases, groups, SlotSet.Parse(slots, ',')),
            ["CLUSTER", "SYNCSLOTS", "FLUSHED", string database, string slots] =>
                TryFlush(databases, indexes, groups, database, SlotSet.Parse(slots, ',')),
            ["TRIMSLOTS", "RANGES", _, .. string[] ends] =>
                TryDrop(databases, groups,
                    SlotSet.Parse(string.Join(',', ends.Chunk(2).Select(static range => string.Join('-', range))), ',')),
            // The others change no keys.
            ["CLUSTER", "SYNCSLOTS", ..] => true,
            _ => false,
        };
    }

    private static bool TryTake(Databases databases, KeyGroups groups, SlotSet? slots)
    {
        if (slots is null) return false;
        for (int i = 0; i < databases.VisibleCount; i++)
            Remove(databases.Incoming(i), groups, slots, databases[i].With(ExpiredKeys.Ignore));
        return true;
    }

    private static bool TryDrop(Databases databases, KeyGroups groups, SlotSet? slots)
    {
        if (slots is null) return false;
        foreach (Database database in databases.Visible) Remove(database, groups, slots, target: null);
        return true;
    }

    // A flush of database 0 drops the definitions of search, which count as slot 0.
    private static bool TryFlush(Databases databases, IStoredIndexes indexes, KeyGroups groups, string which, SlotSet? slots)
    {
        if (slots is null) return false;
        if (which is "ALL" or "0" && slots.Has(0)) indexes.Clear();
        if (which == "ALL") return TryDrop(databases, groups, slots);
        if (!uint.TryParse(which, out uint index) || index >= databases.VisibleCount) return false;
        Remove(databases[(int)index], groups, slots, target: null);
        return true;
    }

    // Moves the keys of the slots to the target, or deletes them without one.
    private static void Remove(Database database, KeyGroups groups, SlotSet slots, Database? target)
    {
        var keys = new KeyBuffer();
        ulong cursor = 0;
        do
        {
            keys.Clear();
            cursor = database.Scan(cursor, keys);
            for (int i = 0; i < keys.Count; i++)
            {
                if (!slots.Has(groups.SlotOf(keys[i]).Value)) continue;
                EntryRef entry = database.PeekRaw(keys[i]);
                if (!entry.Found) continue;
                if (target is null) database.Delete(entry);
                else database.Move(entry, target, keys[i]);
            }
        }
        while (cursor != 0);
    }
}
