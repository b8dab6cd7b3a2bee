using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.ChangeRules;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.ChangeLog;

/// <summary>The sorted changes from a position into a large stamp. They are missing while the scan runs.</summary>
internal sealed class SortedStamp(FetchRequest request)
{
    public FetchRequest Request { get; set; } = request;

    public long Bytes { get; set; } = request.Page.MaxBytes;

    public (IReadOnlyList<PlacedChange<StoredChange>> Changes, ChangeStore Store, MonotonicMs Until)? Result { get; set; }
}

/// <summary>
/// Keeps large stamps in memory while readers page through them. A file has the changes of a stamp in another order than their positions,
/// so each page would scan them all.
/// </summary>
internal sealed class SortedStamps(NodeState node)
{
    /// <summary>The memory for a change beyond its own bytes: its place in a list that doubles, and its key for sorting.</summary>
    public const int BytesPerChange = 80;

    private const long MinBytes = 64 << 20, MaxBytes = 1 << 30;
    private const int KeptMs = 60_000, MaxCount = 64;

    private readonly List<SortedStamp> _all = [];
    private long? _machineBytes;

    /// <summary>What the next stamp may take. Half of the room is left for other readers.</summary>
    public long RoomBytes => _all.Count == MaxCount ? 0 : Math.Max(0, LimitBytes - _all.Sum(static sorted => sorted.Bytes)) / 2;

    private long LimitBytes
    {
        get
        {
            _machineBytes ??= node.Host.Facts().UsableBytes;
            long ofKeys = node.Options.MaxMemoryBytes > 0 ? (long)(node.Options.MaxMemoryBytes / 8) : MaxBytes;
            return Math.Clamp(Math.Min(_machineBytes.Value / 16, ofKeys), MinBytes, MaxBytes);
        }
    }

    public SortedStamp Reserve(FetchRequest request)
    {
        _all.Add(new SortedStamp(request));
        return _all[^1];
    }

    public void Complete(SortedStamp sorted, PageScan scan)
    {
        if (!scan.IsComplete)
        {
            _all.Remove(sorted);
            scan.Store.Release();
            return;
        }

        sorted.Request = sorted.Request with { Page = sorted.Request.Page with { End = scan.Page.End } };
        sorted.Result = (scan.Page.Changes, scan.Store, node.Now.Monotonic + KeptMs);
        sorted.Bytes = scan.Store.Bytes + (long)scan.Page.Changes.Count * BytesPerChange;
    }

    /// <summary>Returns the page for a request if it is in memory, and frees a stamp whose end the reader has reached.</summary>
    public (ChangePage<StoredChange> Page, ChangeStore Store)? Take(FetchRequest request)
    {
        if (_all.Count == 0) return null;
        PageRequest wanted = request.Page;
        bool Fits(SortedStamp it) => it.Result is not null && (it.Request.Era, it.Request.Form) == (request.Era, request.Form)
            && it.Request.Page.After <= wanted.After && it.Request.Page.Firsts.IsSameAs(wanted.Firsts);
        Free(it => Fits(it) && it.Request.Page.End == wanted.After);
        if (_all.Find(it => Fits(it) && wanted.After < it.Request.Page.End) is not { Result: var (changes, store, _) } sorted) return null;
        int first = 0;
        for (int high = changes.Count; first < high;)
        {
            int middle = (first + high) / 2;
            if (changes[middle].Position <= wanted.After) first = middle + 1;
            else high = middle;
        }

        // The end of the page comes down when it has got more than it may keep.
        var page = new ChangePage<StoredChange>(wanted, isSingleShard: false);
        page.EndAt(sorted.Request.Page.End);
        for (int i = first; i < changes.Count && changes[i].Position <= page.End; i++) page.Add(changes[i]);
        return (page, store);
    }

    /// <summary>Frees what readers have abandoned, and everything once the log is off.</summary>
    public void Upkeep(bool isOn)
    {
        if (isOn) Free(sorted => sorted.Result?.Until <= node.Now.Monotonic);
        else _all.Clear();
    }

    private void Free(Predicate<SortedStamp> isUnused)
    {
        foreach (SortedStamp sorted in _all.FindAll(isUnused)) sorted.Result?.Store.Release();
        _all.RemoveAll(isUnused);
    }
}
