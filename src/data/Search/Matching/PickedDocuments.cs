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
        Span<int> few = CollectionsMarshal.AsSpan(_few);
        if (!_isSorted) Sort(few);
        _isSorted = true;
        int at = few.BinarySearch(document);
        return few[(at < 0 ? ~at : at)..];
    }

    // In the native program, the library's sort makes an indirect call for each comparison. Most queries pick ten documents.
    private static void Sort(Span<int> documents)
    {
        const int MaxInserted = 32;
        if (documents.Length > MaxInserted) documents.Sort();
        for (int next = 1; next < documents.Length; next++)
        {
            for (int at = next; at > 0 && documents[at] < documents[at - 1]; at--)
                (documents[at], documents[at - 1]) = (documents[at - 1], documents[at]);
        }
    }
}
