using System.Collections.Generic;
using Hexad.Structures;

namespace Hexad.Search;

/// <summary>
/// The changes of large documents, which are made in slices and in their order. Queries wait until none is left, so they never see half a
/// document. A change is a sequence of steps, each of which gives its units of work.
/// </summary>
internal sealed class Backlog
{
    /// <summary>From this size on, a change takes too long for one step.</summary>
    public const int LargeBytes = 256 * 1024;

    /// <summary>The values, terms or postings of one step.</summary>
    public const int StepItems = 16;

    // Beyond this, writers are faster than the slices. Each then finishes twice its own work, so that memory is bounded and queries end.
    private const long MaxBytesSinceEmpty = 2L * SearchLimits.DocumentBytes;

    private readonly Queue<(int Document, long Bytes, IEnumerator<int> Steps)> _changes = [];
    private readonly Dictionary<int, int> _countsByDocument = [];
    private long _bytesSinceEmpty;

    public bool IsEmpty => _changes.Count == 0;

    public IEnumerable<int> Documents => _countsByDocument.Keys;

    public bool Has(int document) => !IsEmpty && _countsByDocument.ContainsKey(document);

    public void Add(int document, long bytes, IEnumerable<int> steps)
    {
        const int BytesPerChange = 1024;
        _changes.Enqueue((document, bytes += BytesPerChange, steps.GetEnumerator()));
        _countsByDocument[document] = _countsByDocument.GetValueOrDefault(document) + 1;
        if ((_bytesSinceEmpty += bytes) <= MaxBytesSinceEmpty) return;
        SliceBudget budget = SliceBudget.Unlimited;
        for (long owed = 2 * bytes; owed > 0 && !IsEmpty; AdvanceFirst(ref budget)) owed -= _changes.Peek().Bytes;
    }

    /// <summary>Returns whether nothing is left.</summary>
    public bool Advance(ref SliceBudget budget)
    {
        while (!IsEmpty)
        {
            if (!AdvanceFirst(ref budget)) return false;
        }

        return true;
    }

    public void Clear()
    {
        _changes.Clear();
        _countsByDocument.Clear();
    }

    private bool AdvanceFirst(ref SliceBudget budget)
    {
        (int document, _, IEnumerator<int> steps) = _changes.Peek();
        while (steps.MoveNext())
        {
            if (!budget.Spend(steps.Current)) return false;
        }

        _changes.Dequeue();
        if (--_countsByDocument[document] == 0) _countsByDocument.Remove(document);
        if (IsEmpty) _bytesSinceEmpty = 0;
        return true;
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
