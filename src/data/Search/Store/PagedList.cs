using System;
using System.Collections.Generic;

namespace Hexad.Search;

/// <summary>A list whose additions copy one page at most, however many items it has. Only the first page begins small.</summary>
internal sealed class PagedList<T> where T : unmanaged
{
    // The garbage collector moves no array of this size.
    private const int PageBits = 14, PageItems = 1 << PageBits;

    private readonly List<T[]> _laterPages = [];
    private T[] _first = [];

    public int Count { get; private set; }

    public ref T this[int index] =>
        ref index < PageItems ? ref _first[index] : ref _laterPages[(index >> PageBits) - 1][index & (PageItems - 1)];

    public void Add(in T item)
    {
        if (Count < PageItems && Count == _first.Length) Array.Resize(ref _first, Math.Max(4, 2 * Count));
        else if (Count % PageItems == 0 && Count > 0) _laterPages.Add(new T[PageItems]);
        this[Count++] = item;
    }

    /// <summary>Keeps the first page for the next use.</summary>
    public void Clear()
    {
        Count = 0;
        _laterPages.Clear();
    }
}
