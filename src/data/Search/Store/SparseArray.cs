using System;
using System.Numerics;
using System.Runtime.CompilerServices;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Search;

/// <summary>
/// An item, or none, for each number, in native memory. A removed item frees its memory at once, wherever it is, so documents and terms
/// keep their numbers while the memory follows those that exist.
///
/// <code>
/// page of 64 numbers   [a bit for each number that has an item][address] ─▶ these items, without gaps
/// </code>
///
/// Costs: two bits for each number below <see cref="End"/>. Adding and removing move the items of one page.
/// Contract: every access is checked, and a reference or a span is valid until an item is added or removed.
/// </summary>
internal sealed unsafe class SparseArray<T>(IndexMemory memory) where T : unmanaged
{
    private const int ItemsPerGrowth = 4;

    private readonly NativeArray<Page> _pages = new(memory);
    private long _removalCount;

    private struct Page
    {
        public ulong Mask;
        public T* Items;

        public readonly int Count => BitOperations.PopCount(Mask);

        public readonly bool Has(int number) => (Mask >> number & 1) != 0;

        public readonly int RankOf(int number) => BitOperations.PopCount(Mask & ((1UL << number) - 1));
    }

    public int Count { get; private set; }

    /// <summary>All numbers with items are less than this.</summary>
    public int End { get; private set; }

    /// <summary>An item that exists.</summary>
    public ref T this[int number]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get
        {
            Page page = _pages.Get(number >> 6);
            Invariant.That(page.Has(number));
            return ref page.Items[page.RankOf(number)];
        }
    }

    public bool Has(int number) => _pages.Get(number >> 6).Has(number);

    /// <summary>The item, or zero if there is none.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public T Get(int number)
    {
        Page page = _pages.Get(number >> 6);
        return page.Has(number) ? page.Items[page.RankOf(number)] : default;
    }

    /// <summary>The bits of those among the 64 numbers of a page that have items.</summary>
    public ulong MaskOf(int page) => _pages.Get(page).Mask;

    /// <summary>An item for each bit of <see cref="MaskOf"/>.</summary>
    public ReadOnlySpan<T> ItemsOf(int page) => new(_pages.Get(page).Items, _pages.Get(page).Count);

    /// <summary>The item, which is added as zero if there is none.</summary>
    public ref T Reach(int number)
    {
        ref Page page = ref _pages.Reach(number >> 6);
        int rank = page.RankOf(number);
        if (page.Has(number)) return ref page.Items[rank];
        int count = page.Count;
        Resize(ref page, count, count + 1);
        new Span<T>(page.Items + rank, count - rank).CopyTo(new Span<T>(page.Items + rank + 1, count - rank));
        page.Items[rank] = default;
        page.Mask |= 1UL << number;
        (Count, End) = (Count + 1, Math.Max(End, number + 1));
        return ref page.Items[rank];
    }

    /// <summary>Removes an item, if there is one.</summary>
    public void Remove(int number)
    {
        if (!Has(number)) return;
        ref Page page = ref _pages[number >> 6];
        int rank = page.RankOf(number), left = page.Count - 1;
        new Span<T>(page.Items + rank + 1, left - rank).CopyTo(new Span<T>(page.Items + rank, left - rank));
        Resize(ref page, left + 1, left);
        page.Mask &= ~(1UL << number);
        (Count, _removalCount) = (Count - 1, _removalCount + 1);
        // The removals pay for making the pages again, so one item with a high number can come and go cheaply.
        if (Count > 0 || _removalCount < _pages.Length) return;
        _pages.Free();
        (End, _removalCount) = (0, 0);
    }

    /// <summary>Returns whether all is free. <paramref name="release"/> frees what an item owns.</summary>
    public bool FreeSlice(ref SliceBudget budget, Action<T>? release = null)
    {
        while (End > 0)
        {
            Page page = _pages.Pop();
            for (int i = 0; release is not null && i < page.Count; i++) release(page.Items[i]);
            Resize(ref page, page.Count, 0);
            (Count, End) = (Count - page.Count, _pages.Length * 64);
            if (!budget.Spend(release is null ? 1 : 1 + page.Count / 8)) break;
        }

        return End == 0;
    }

    private static long BytesFor(int count) => (long)((count + ItemsPerGrowth - 1) & -ItemsPerGrowth) * sizeof(T);

    private void Resize(ref Page page, int oldCount, int count) =>
        page.Items = (T*)memory.Reallocate((nint)page.Items, BytesFor(oldCount), BytesFor(count));
}
