using System.Collections.Generic;
using System.Runtime.InteropServices;

namespace Hexad.Structures;

/// <summary>
/// The slots of the ids that a file gives the elements of a vector set. Servers count ids up, so most are close together, and take four
/// bytes each in pages. Ids that would waste too many pages go to hash tables, which are many so that none takes long to grow.
/// </summary>
internal sealed class VectorIds(KeyHasher hasher)
{
    private const int PageBits = 10, PageIds = 1 << PageBits, TableBits = 8;

    // Links name ids all over the range long before it is full, so the first pages are granted: 32 MB of them.
    private const int GrantedPages = 8 * 1024, IdsPerFurtherPage = PageIds / 2;

    private readonly IdComparer _comparer = new(hasher);
    private Dictionary<ulong, int[]>? _pages;
    private Dictionary<ulong, int>?[]? _tables;
    private long _count;

    /// <summary>The slot of an id. It is 0 for a new one, and the caller sets it before the next call.</summary>
    public ref int SlotOf(ulong id)
    {
        _pages ??= new(_comparer);
        if (!_pages.TryGetValue(id >> PageBits, out int[]? page))
        {
            // Once an id is in a table, its page must not appear.
            if (_tables is not null || _pages.Count >= GrantedPages + _count / IdsPerFurtherPage) return ref SlotInTable(id);
            _pages.Add(id >> PageBits, page = new int[PageIds]);
        }

        ref int slot = ref page[id % PageIds];
        if (slot == 0) _count++;
        return ref slot;
    }

    private ref int SlotInTable(ulong id)
    {
        _tables ??= new Dictionary<ulong, int>?[1 << TableBits];
        Dictionary<ulong, int> table = _tables[(uint)_comparer.GetHashCode(id) >> (32 - TableBits)] ??= new(_comparer);
        return ref CollectionsMarshal.GetValueRefOrAddDefault(table, id, out _);
    }

    // The ids come from outside, so their hash must not be predictable.
    private sealed class IdComparer(KeyHasher hasher) : IEqualityComparer<ulong>
    {
        private readonly ulong _factor = hasher.Hash("vector ids"u8) | 1;

        public bool Equals(ulong x, ulong y) => x == y;

        public int GetHashCode(ulong obj) => (int)(obj * _factor >> 32);
    }
}
