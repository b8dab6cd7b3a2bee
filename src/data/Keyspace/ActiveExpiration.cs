using System;
using Hexad.Structures;

namespace Hexad.Keyspace;

/// <summary>
/// Removes expired keys and fields in slices. The keys and the fields of each database take turns, so that a backlog of one holds up no
/// other.
/// </summary>
internal sealed class ActiveExpiration(Databases all, Predicate<Entry> stays)
{
    private readonly FieldRemoval _fields = new(all, stays);

    // Twice the index of a database for its keys, and one more for its fields.
    private int _nextTurn;

    /// <summary>See <see cref="Databases.ActiveExpireSlice"/>.</summary>
    public int Slice(ref SliceBudget budget)
    {
        int removed = 0, turnCount = 2 * all.VisibleCount;
        for (int i = 0; i < turnCount && !budget.IsSpent; i++)
        {
            int turn = _nextTurn % turnCount;
            _nextTurn = turn + 1;
            removed += turn % 2 == 0 ? RemoveKeys(all[turn / 2], ref budget) : _fields.Slice(all[turn / 2], ref budget);
        }

        return removed;
    }

    private int RemoveKeys(Database database, ref SliceBudget budget)
    {
        int removed = 0;
        database.Set.IndexTaken(ref budget);
        while (!budget.IsSpent)
        {
            Entry due = database.Set.Expiries.FirstDue(all.Now.Value - 1, stays, ref budget);
            if (due.Block == 0) break;
            budget.Spend();
            EntryRef found = database.HandleOf(due);
            if (found.Found) database.RemoveExpired(found);
            else database.Set.Expiries.Remove(due);
            removed += found.Found ? 1 : 0;
        }

        return removed;
    }
}
