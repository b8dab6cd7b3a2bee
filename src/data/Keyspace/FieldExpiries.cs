using System;
using Hexad.Memory;
using Hexad.Structures;

namespace Hexad.Keyspace;

/// <summary>
/// The hashes of a database of which fields expire, each with the time of its first one: which hash to look into is
/// found here, which field in the hash itself.
///
/// <code>
/// key ─▶ record (an entry without a value that "expires" with the first field) ─▶ ExpiryIndex
/// </code>
///
/// Kept exactly: a record changes with each change of its hash, and goes with its key. Only of slots that were dropped
/// whole records stay, until the keys are freed, or until they are due and found to name no hash.
/// </summary>
internal sealed class FieldExpiries
{
    private readonly BucketTables<Entry> _tables;
    private readonly SlabAllocator _memory;
    private readonly NativeTable _table;
    private readonly ExpiryIndex _index;
    private long _position;

    public FieldExpiries(BucketTables<Entry> tables, SlabAllocator memory)
    {
        _tables = tables;
        _memory = memory;
        _table = tables.CreateArray(1, jitter: false);
        _index = new ExpiryIndex(memory);
    }

    /// <summary>How many hashes there are.</summary>
    public long Count => _index.Count;

    /// <summary>Sets when the first field of a hash expires; 0: none does, or the key has been deleted.</summary>
    public void Set(ReadOnlySpan<byte> key, long expiryMs)
    {
        ulong hash = _tables.HashOf(key);
        nint address = _tables.Find(_table, hash, key);
        if (address == 0)
        {
            if (expiryMs != 0) Add(key, hash, expiryMs);
            return;
        }

        var record = new Entry(NativeTable.BlockAt(address));
        if (record.ExpiryMs == expiryMs) return;
        _index.Remove(record);
        if (expiryMs == 0)
        {
            _tables.Remove(_table, hash, address);
            record.Free(_memory);
            return;
        }

        record.ExpiryMs = expiryMs;
        _index.Add(record);
    }

    /// <summary>When the first field of this hash expires; 0 if nothing is known of it.</summary>
    public long Of(ReadOnlySpan<byte> key)
    {
        nint address = _tables.Find(_table, _tables.HashOf(key), key);
        return address == 0 ? 0 : new Entry(NativeTable.BlockAt(address)).ExpiryMs;
    }

    /// <summary>
    /// The record of a hash whose first field expires at or before <paramref name="nowMs"/>: see <see cref="ExpiryIndex"/>.
    /// </summary>
    public Entry FirstDue(long nowMs, ref SliceBudget budget) => _index.FirstDue(nowMs, ref budget);

    /// <summary>The same without the records that have to stay.</summary>
    public Entry FirstDue(long nowMs, Predicate<Entry> stays, ref SliceBudget budget) => _index.FirstDue(nowMs, stays, ref budget);

    /// <summary>Gives everything back in slices; true when it is done. Nothing else may be called any more.</summary>
    public bool FreeSlice(ref SliceBudget budget)
    {
        _index.Clear();
        var freer = new Freer(_memory);
        if (!_tables.FreeSlice(_table, ref _position, ref budget, ref freer)) return false;
        _tables.FreeArray(_table, 1);
        return true;
    }

    public void Validate()
    {
        _tables.Validate(_table);
        _index.Validate();
    }

    private void Add(ReadOnlySpan<byte> key, ulong hash, long expiryMs)
    {
        Entry record = Entry.Create(_memory, key, expiry: true, outside: false, inlineLength: 0);
        record.ExpiryMs = expiryMs;
        _tables.Insert(_table, hash, record.Block);
        _index.Add(record);
    }

    private readonly struct Freer(SlabAllocator memory) : IBlockVisitor
    {
        public void Visit(nint address) => new Entry(NativeTable.BlockAt(address)).Free(memory);
    }
}
