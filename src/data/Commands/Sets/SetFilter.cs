using System;
using System.Runtime.CompilerServices;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// Enumerates the members of the first set that are in all the other sets, or in none of them. The members of a hash table are looked up
/// in batches, so that the processor overlaps their hashing and their cache misses. No set may change during the enumeration.
/// </summary>
internal ref struct SetFilter
{
    private readonly Collections _collections;
    private readonly ReadOnlySpan<EntryRef> _others;
    private readonly bool _keepsFound;
    private readonly bool _isTable;
    private SetWalk _packed;
    private MemberWalk _table;
    private long _unread;
    private Batch _batch;
    private int _count;
    private int _at;

    private SetFilter(Collections collections, ReadOnlySpan<EntryRef> sets, bool keepsFound)
    {
        SetView first = SetView.Of(collections, sets[0]);
        _others = sets[1..];
        (_collections, _keepsFound, _isTable) = (collections, keepsFound, first.Encoding == ObjectEncoding.HashTable);
        if (!_isTable)
        {
            _packed = first.GetEnumerator();
            return;
        }

        _table = collections.Members.Walk(first.Root);
        _unread = first.Count;
    }

    public readonly ListpackElement Current => _isTable ? new ListpackElement(_batch[_at].Name) : _packed.Current;

    /// <summary>The intersection. All sets exist.</summary>
    public static SetFilter InAll(scoped in CommandContext call, ReadOnlySpan<EntryRef> sets) =>
        new(call.Services.Databases.Collections, sets, keepsFound: true);

    /// <summary>The difference. The first set exists.</summary>
    public static SetFilter InNone(scoped in CommandContext call, ReadOnlySpan<EntryRef> sets) =>
        new(call.Services.Databases.Collections, sets, keepsFound: false);

    public readonly SetFilter GetEnumerator() => this;

    public bool MoveNext()
    {
        if (_isTable) return ++_at < _count || NextBatch();
        while (_packed.MoveNext())
            if (Passes(_packed.Current)) return true;
        return false;
    }

    private readonly bool Passes(scoped ListpackElement member)
    {
        foreach (EntryRef set in _others)
            if (set.Found && SetView.Of(_collections, set).Contains(member) != _keepsFound) return false;
        return true;
    }

    private bool NextBatch()
    {
        Span<Member> batch = _batch;
        Span<ulong> hashes = stackalloc ulong[BlockFetch.MaxCount];
        for (_at = _count = 0; _count == 0 && _unread > 0;)
        {
            while (_count < batch.Length && _count < _unread && _table.MoveNext()) batch[_count++] = _table.Current;
            _unread -= _count;
            for (int i = 0; i < _count; i++) hashes[i] = _collections.Members.HashOf(batch[i].Name);
            for (int i = 0; i < _others.Length && _count > 0; i++)
                if (_others[i].Found) _count = Filter(SetView.Of(_collections, _others[i]), batch[.._count], hashes);
        }

        return _count > 0;
    }

    /// <summary>Moves the members that pass one set to the front, with their hashes; returns their number.</summary>
    private readonly int Filter(scoped SetView set, scoped Span<Member> batch, scoped Span<ulong> hashes)
    {
        MemberTables tables = _collections.Members;
        bool isTable = set.Encoding == ObjectEncoding.HashTable;
        if (isTable) tables.Fetch(set.Root, hashes[..batch.Length]);
        int kept = 0;
        for (int i = 0; i < batch.Length; i++)
        {
            bool isFound = isTable ? tables.Contains(set.Root, batch[i].Name, hashes[i]) : set.Contains(batch[i].Name);
            (batch[kept], hashes[kept]) = (batch[i], hashes[i]);
            kept += isFound == _keepsFound ? 1 : 0;
        }

        return kept;
    }

    [InlineArray(BlockFetch.MaxCount)]
    private struct Batch
    {
        private Member _first;
    }
}
