using System;
using System.Collections.Generic;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Hexad.Search;

/// <summary>
/// Documents that are collected in any order and then read by windows: a sorted list while they are few, otherwise a bitmap.
/// </summary>
internal sealed class PickedDocuments(int end)
{
    private readonly List<int> _few = [];
    private DocumentSet? _many;
    private bool _isSorted;

    public int Count => _many?.Count ?? _few.Count;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(int document)
    {
        if (_many is null) AddToFew(document);
        else _many.Add(document);
    }

    public int Next(int from)
    {
        if (_many is not null) return _many.Next(from) is >= 0 and int next ? next : PostingCursor.End;
        return FewFrom(from) is [int first, ..] ? first : PostingCursor.End;
    }

    public void Narrow(ref WindowBits candidates, Window window)
    {
        WindowBits own = default;
        if (_many is not null) own.CopyFrom(_many.Words, window);
        foreach (int document in FewFrom(window.Start))
        {
            if (document >= window.End) break;
            own.Add(document - window.Start);
        }

        candidates.IntersectWith(own);
    }

    private void AddToFew(int document)
    {
        _few.Add(document);
        if (_few.Count <= 16 + end / 1024) return;
        _many = new DocumentSet(end);
        _few.ForEach(_many.Add);
        _few.Clear();
    }

    private ReadOnlySpan<int> FewFrom(int document)
    {
        if (!_isSorted) _few.Sort();
        _isSorted = true;
        int at = _few.BinarySearch(document);
        return CollectionsMarshal.AsSpan(_few)[(at < 0 ? ~at : at)..];
    }
}
