// The resources that have claims. Most have one granted lock and nothing else, which fits into a cell of 16 bytes: a thin lock. It is
// inflated to a ResourceQueue when another claim comes. The cells use open addressing, so finding a resource takes one cache line.
using System.Numerics;
using System.Runtime.CompilerServices;

namespace Hexad.TransactionRules;

internal sealed class ResourceTable
{
    private const int InitialCells = 64, KeptCells = 64 * 1024, ModeBits = 3;

    // At most half of them are used.
    private Cell[] _cells = new Cell[InitialCells];

    public int Count { get; private set; }

    /// <summary>Reads the cells of a claim without a branch, so their cache misses overlap. The result keeps the reads alive.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public long Prefetch(Claim claim)
    {
        long bits = 0;
        foreach (Claim.Entry entry in claim.Entries) bits ^= _cells[HomeOf(entry.Resource.Id)].Bits;
        return bits;
    }

    public bool IsLocked(Resource resource) => _cells[IndexOf(resource)].Occupant is Claim or ResourceQueue { IsLocked: true };

    /// <summary>Whether a claim would be admitted at once.</summary>
    public bool IsFreeFor(Resource resource, LockMode mode)
    {
        Cell cell = _cells[IndexOf(resource)];
        return cell.Occupant is null || (cell.Occupant is ResourceQueue queue ? queue.IsFreeFor(mode) : !mode.ConflictsWith(cell.Mode));
    }

    /// <summary>The earliest of the locks that conflict with a mode, and of a lock that has been found before.</summary>
    public Claim? EarliestAgainst(Resource resource, LockMode mode, Claim? earliest)
    {
        Cell cell = _cells[IndexOf(resource)];
        return cell.Occupant is ResourceQueue queue ? queue.EarliestAgainst(mode, earliest)
            : cell.Occupant is Claim holder && mode.ConflictsWith(cell.Mode) ? Claim.Earlier(holder, earliest)
            : earliest;
    }

    /// <summary>Grants a thin lock; false if the resource has a claim.</summary>
    public bool TryTakeThin(Resource resource, Claim claim, LockMode mode)
    {
        int index = IndexOf(resource);
        if (_cells[index].Occupant is not null) return false;
        Add(index, new Cell(resource.Id << ModeBits | (long)mode, claim));
        return true;
    }

    /// <summary>Ends the lock of a claim on a resource, if that is thin.</summary>
    public bool TryReleaseThin(Resource resource, Claim claim)
    {
        int index = IndexOf(resource);
        if (_cells[index].Occupant != claim) return false;
        RemoveAt(index);
        return true;
    }

    public ResourceQueue Inflate(Resource resource)
    {
        int index = IndexOf(resource);
        Cell cell = _cells[index];
        if (cell.Occupant is ResourceQueue existing) return existing;
        var queue = new ResourceQueue();
        if (cell.Occupant is Claim holder)
        {
            queue.Admit(cell.Mode);
            queue.AddHolder(holder, cell.Mode);
            _cells[index] = cell with { Occupant = queue };
        }
        else
        {
            Add(index, new Cell(resource.Id << ModeBits, queue));
        }

        return queue;
    }

    public void Remove(Resource resource) => RemoveAt(IndexOf(resource));

    // Its cell, or the empty one where it belongs.
    private int IndexOf(Resource resource)
    {
        Cell[] cells = _cells;
        int index = HomeOf(resource.Id);
        while (cells[index].Occupant is not null && cells[index].Id != resource.Id) index = (index + 1) & (cells.Length - 1);
        return index;
    }

    // Fibonacci hashing.
    private int HomeOf(long id) => (int)(unchecked((ulong)id * 0x9E3779B97F4A7C15) >> (64 - BitOperations.Log2((uint)_cells.Length)));

    private void Add(int index, Cell cell)
    {
        _cells[index] = cell;
        if (++Count <= _cells.Length / 2) return;
        Cell[] old = _cells;
        _cells = new Cell[2 * old.Length];
        foreach (Cell each in old)
            if (each.Occupant is not null) _cells[IndexOf(new Resource(each.Id))] = each;
    }

    // A later cell moves into the gap if that is between its home and itself.
    private void RemoveAt(int gap)
    {
        (Cell[] cells, int mask) = (_cells, _cells.Length - 1);
        for (int index = (gap + 1) & mask; cells[index].Occupant is not null; index = (index + 1) & mask)
            if (((index - HomeOf(cells[index].Id)) & mask) >= ((index - gap) & mask)) (cells[gap], gap) = (cells[index], index);
        cells[gap] = default;
        if (--Count == 0 && cells.Length > KeptCells) _cells = new Cell[InitialCells];
    }

    /// <summary>The id of a resource followed by the mode of its thin lock, with the claim of that lock or with a queue.</summary>
    private readonly record struct Cell(long Bits, object? Occupant)
    {
        public long Id => Bits >> ModeBits;

        public LockMode Mode => (LockMode)(Bits & ((1 << ModeBits) - 1));
    }
}
