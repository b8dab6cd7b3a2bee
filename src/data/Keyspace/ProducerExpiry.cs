using Hexad.Structures;

namespace Hexad.Keyspace;

/// <summary>
/// Makes streams forget the idempotent IDs whose time is over. This is not propagated: a replica does it by its own clock, and is given
/// the outcome of each call that depends on them.
/// </summary>
public static class ProducerExpiry
{
    /// <summary>Forgets IDs until none is due or the budget is spent. One unit is an ID.</summary>
    public static void Slice(Databases all, ref SliceBudget budget)
    {
        for (int i = 0; i < all.VisibleCount; i++)
        {
            Database database = all[i];
            while (!budget.IsSpent && database.Set.Parts.Producers is { Count: > 0 } streams)
            {
                Entry due = streams.FirstDue(all.Now.Value, ref budget);
                if (due.Block == 0) break;
                byte[] key = due.Key.ToArray();
                EntryRef entry = database.PeekRaw(key);
                if (entry.Found && entry.Type == ObjectType.Stream)
                {
                    CollectionEdit edit = database.Edit(ref entry);
                    all.Collections.Streams.Producers.Expire(edit.Root, all.Now.Value, ref budget);
                    edit.Commit(ref entry);
                }
                else streams.Set(key, 0);
            }
        }
    }
}
