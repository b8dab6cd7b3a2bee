using System.Collections.Generic;
using Hexad.Structures;

namespace Hexad.Search;

/// <summary>
/// The work that writes have left to the slices of an index.
///
/// <code>
/// a write   ─▶ pending: the number of the document, and a ticket ─▶ its key is read ─┐
/// a removal ─────────────────────────────────────────────────────────────────────────┴─▶ a change, in steps
/// </code>
///
/// A pending document holds no copy, and further writes to it add nothing, so the backlog stays small however fast the writers are. A query
/// waits for the tickets that precede it, and before each step until no change is left, so it never sees half a document. It matches a
/// document that has become pending since by its indexed version. Work is estimated in bytes of text that take as long to index. Each step
/// of a change gives its units of a <see cref="SliceBudget"/>.
/// </summary>
internal sealed class Backlog(IndexMemory memory)
{
    /// <summary>The work that one command may do at once, for all its documents in all indexes: about 10 ms.</summary>
    public const int LargeBytes = 64 * 1024;

    /// <summary>The work of one unit.</summary>
    public const int BytesPerUnit = 8;

    /// <summary>The values, terms or postings of one step.</summary>
    public const int StepItems = 16;

    private readonly Queue<(int Document, bool IsRemoval, IEnumerator<int> Steps)> _changes = [];
    private readonly Dictionary<int, int> _countsByDocument = [];
    private readonly SparseArray<(long Ticket, long Bytes)> _pending = new(memory);
    private readonly OrderedPairs _byTicket = new(memory);

    public bool IsEmpty => !HasChanges && _pending.Count == 0;

    public bool HasChanges => _changes.Count > 0;

    public int RemovalCount { get; private set; }

    public long LastTicket { get; private set; }

    public long PendingBytes { get; private set; }

    /// <summary>The pending documents of which no version is indexed. Queries that do not wait for them leave them out.</summary>
    public SparseArray<bool> Unindexed { get; } = new(memory);

    public IEnumerable<int> Changing => _countsByDocument.Keys;

    public bool IsChanging(int document) => HasChanges && _countsByDocument.ContainsKey(document);

    public bool IsPending(int document) => _pending.Has(document);

    /// <summary>The document with the first ticket, unless that is later than the given one; or -1.</summary>
    public int FirstPending(long lastTicket) => _byTicket.From(default, (ulong)lastTicket) is [var first, ..] ? first.Number : -1;

    /// <summary>A document that is pending already keeps its ticket.</summary>
    public void Postpone(int document, long bytes, bool isNew)
    {
        if (isNew) Unindexed.Reach(document) = true;
        if (IsPending(document)) return;
        _pending.Reach(document) = (++LastTicket, bytes);
        _byTicket.Add(new((ulong)LastTicket, document));
        PendingBytes += bytes;
    }

    public void EndPending(int document)
    {
        if (!IsPending(document)) return;
        _byTicket.Remove(new((ulong)_pending[document].Ticket, document));
        PendingBytes -= _pending[document].Bytes;
        _pending.Remove(document);
        Unindexed.Remove(document);
    }

    public void AddChange(int document, bool isRemoval, IEnumerable<int> steps)
    {
        _changes.Enqueue((document, isRemoval, steps.GetEnumerator()));
        _countsByDocument[document] = _countsByDocument.GetValueOrDefault(document) + 1;
        if (isRemoval) RemovalCount++;
    }

    /// <summary>Returns whether no change is left.</summary>
    public bool Advance(ref SliceBudget budget)
    {
        while (HasChanges)
        {
            (int document, bool isRemoval, IEnumerator<int> steps) = _changes.Peek();
            while (steps.MoveNext())
            {
                if (!budget.Spend(steps.Current)) return false;
            }

            _changes.Dequeue();
            if (isRemoval) RemovalCount--;
            if (--_countsByDocument[document] == 0) _countsByDocument.Remove(document);
        }

        return true;
    }

    public bool FreeSlice(ref SliceBudget budget)
    {
        _changes.Clear();
        _countsByDocument.Clear();
        (RemovalCount, PendingBytes) = (0, 0);
        return _pending.FreeSlice(ref budget) && _byTicket.FreeSlice(ref budget) && Unindexed.FreeSlice(ref budget);
    }
}

/// <summary>The index of a field in which one document can have very many values.</summary>
internal interface IManyValues
{
    /// <summary>What the removal of a document's values costs, in bytes of text that take as long to index.</summary>
    long RemovalBytes(int document);

    /// <summary>Copies checked values at once, and returns the steps for a <see cref="Backlog"/> that replace the old ones.</summary>
    IEnumerable<int> Replace(int document, FieldValues values);
}

/// <summary>The indexing that may still be done at once, for one command or one key of a scan. The rest is left to backlogs.</summary>
public struct Allowance
{
    private const int ScannedKeyBytes = 512;

    private long _spentBytes;

    /// <summary>For one key of a scan, which has no other way to keep its steps short.</summary>
    public static Allowance OfScannedKey => new() { _spentBytes = Backlog.LargeBytes - ScannedKeyBytes };

    /// <summary>Whether it has not sufficed for a document since this was cleared.</summary>
    public bool HasPostponed { get; set; }

    internal bool TrySpend(long bytes)
    {
        if (_spentBytes + bytes > Backlog.LargeBytes) return false;
        _spentBytes += bytes;
        return true;
    }
}
