using System;
using Hexad.Structures;

namespace Hexad.Keyspace;

/// <summary>
/// Removes fields of hashes that are past their expiry, hash by hash as <see cref="FieldExpiries"/> names them, and reports them.
/// </summary>
internal sealed class FieldRemoval(Databases all, Predicate<Entry> stays)
{
    private readonly KeyBuffer _removed = new();

    /// <summary>
    /// Removes fields of one database until none is due or the budget is spent; returns how many. One unit of budget is a field.
    /// </summary>
    public int Slice(Database database, ref SliceBudget budget)
    {
        int removed = 0;
        while (!budget.IsSpent && database.Set.Parts.Fields is { Count: > 0 } fields)
        {
            Entry due = fields.FirstDue(all.Now.Value - 1, stays, ref budget);
            if (due.Block == 0) break;
            removed += Remove(database, due.Key.ToArray(), fields, ref budget);
        }

        return removed;
    }

    private int Remove(Database database, byte[] key, FieldExpiries fields, ref SliceBudget budget)
    {
        EntryRef entry = database.PeekRaw(key);
        if (!entry.Found || entry.Type != ObjectType.Hash)
        {
            fields.Set(key, 0);
            return 0;
        }

        // The hash itself may wait among the expired keys, and must be reported as one.
        long beforeMs = all.RemovalMsOf(key);
        if (entry.HasExpiry && entry.Entry.ExpiryMs < beforeMs)
        {
            budget.Spend();
            database.RemoveExpired(entry);
            return 1;
        }

        _removed.Clear();
        CollectionEdit edit = database.Edit(ref entry);
        bool isEmpty = edit.Root == 0 ? Remove(ref edit.Packed, beforeMs, ref budget) : Remove(edit.Root, beforeMs, ref budget);
        edit.Commit(ref entry);
        if (isEmpty) database.Delete(entry);
        if (_removed.Count > 0) all.Events.FieldsExpired(database.Index, key, _removed, isEmpty);
        return _removed.Count;
    }

    private bool Remove(ref Blob packed, long beforeMs, ref SliceBudget budget)
    {
        Span<byte> scratch = stackalloc byte[DecimalText.MaxBytes];
        while (!budget.IsSpent && ExpiringPack.FirstExpiryOf(packed.Bytes) is > 0 and long firstMs && firstMs < beforeMs)
        {
            int at = Listpack.First(packed.Bytes);
            _removed.Add(Listpack.Read(packed.Bytes, at).WriteText(scratch));
            ExpiringPack.RemoveAt(all.Memory, ref packed, at);
            budget.Spend();
        }

        return Listpack.IsEmpty(packed.Bytes);
    }

    private bool Remove(nint root, long beforeMs, ref SliceBudget budget)
    {
        MemberTables members = all.Collections.Members;
        while (!budget.IsSpent && members.FirstToExpire(root) is { Found: true } first && first.ExpiryMs < beforeMs)
        {
            _removed.Add(first.Name);
            members.Remove(root, first.Name);
            budget.Spend();
        }

        return members.CountOf(root) == 0;
    }
}
