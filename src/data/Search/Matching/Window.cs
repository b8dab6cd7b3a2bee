using System;
using System.Collections.Generic;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Hexad.Search;

/// <summary>A set of the documents of one <see cref="Window"/>, by their offsets in it.</summary>
[InlineArray(WordCount)]
internal struct WindowBits
{
    public const int WordCount = Window.MaxWidth / 64;

    private ulong _word;

    public readonly bool IsEmpty => !((ReadOnlySpan<ulong>)this).ContainsAnyExcept(0UL);

    /// <summary>Whether it has at least this many members. A full set tells that at once.</summary>
    public readonly bool HasAtLeast(int count)
    {
        for (int word = 0; word < WordCount && count > 0; word++) count -= BitOperations.PopCount(this[word]);
        return count <= 0;
    }

    public readonly int Count
    {
        get
        {
            int count = 0;
            foreach (ulong word in this) count += BitOperations.PopCount(word);
            return count;
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly bool Has(int offset) => (this[offset >> 6] >> offset & 1) != 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(int offset) => this[offset >> 6] |= 1UL << offset;

    public void Remove(int offset) => this[offset >> 6] &= ~(1UL << offset);

    /// <summary>The first member from an offset on, before a multiple of 64; <see cref="Window.MaxWidth"/> if there is none.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly int Next(int from, int end = Window.MaxWidth)
    {
        for (int word = from >> 6; word < end >> 6; from = ++word << 6)
        {
            ulong bits = this[word] >> from;
            if (bits != 0) return from + BitOperations.TrailingZeroCount(bits);
        }

        return Window.MaxWidth;
    }

    /// <summary>The last member up to an offset; -1 if there is none.</summary>
    public readonly int Previous(int upTo)
    {
        for (; upTo >= 0; upTo = (upTo & -64) - 1)
        {
            ulong bits = this[upTo >> 6] << ~upTo;
            if (bits != 0) return upTo - BitOperations.LeadingZeroCount(bits);
        }

        return -1;
    }

    public void UnionWith(in WindowBits other)
    {
        Span<Vector<ulong>> own = MemoryMarshal.Cast<ulong, Vector<ulong>>((Span<ulong>)this);
        ReadOnlySpan<Vector<ulong>> others = MemoryMarshal.Cast<ulong, Vector<ulong>>((ReadOnlySpan<ulong>)other);
        for (int i = 0; i < own.Length; i++) own[i] |= others[i];
    }

    public void IntersectWith(in WindowBits other)
    {
        Span<Vector<ulong>> own = MemoryMarshal.Cast<ulong, Vector<ulong>>((Span<ulong>)this);
        ReadOnlySpan<Vector<ulong>> others = MemoryMarshal.Cast<ulong, Vector<ulong>>((ReadOnlySpan<ulong>)other);
        for (int i = 0; i < own.Length; i++) own[i] &= others[i];
    }

    /// <summary>Becomes the part of a bitmap of all documents that a window covers.</summary>
    public void CopyFrom(ReadOnlySpan<ulong> all, Window window)
    {
        ReadOnlySpan<ulong> words = all[Math.Min(all.Length, window.Start >> 6)..Math.Min(all.Length, window.End >> 6)];
        words.CopyTo(this);
        ((Span<ulong>)this)[words.Length..].Clear();
    }
}

/// <summary>A posting that has matched, with the position of its term in its <see cref="TermMatcher"/>.</summary>
internal readonly record struct TermHit(int Offset, int Term, Posting Posting);

/// <summary>The run of document numbers that a query is working on, with the buffers for it. One query passes it on to the next.</summary>
internal sealed class Window
{
    public const int MaxWidth = 4096;

    private const int KeptItems = 64 * 1024;

    private readonly Stack<double[]> _spareScores = [];

    /// <summary>Both ends are multiples of 64.</summary>
    public int Start;
    public int End;
    public TermHit[] Hits = [];
    public int HitCount;

    /// <summary>The postings, values and positions that have been read in this window.</summary>
    public long Work;

    public List<int> Positions { get; } = [];

    public int[] Documents { get; } = new int[MaxWidth];

    public double[] Scores { get; } = new double[MaxWidth];

    /// <summary>For each offset, the positions at which a phrase may begin, as bits.</summary>
    public ulong[] PhraseStarts => field ??= new ulong[MaxWidth];

    /// <summary>For the documents among which a KNN looks.</summary>
    public DocumentSet Filter { get; } = new();

    public bool IsWorthKeeping =>
        Hits.Length <= KeptItems && Positions.Capacity <= KeptItems && Filter.Words.Length <= KeptItems && _spareScores.Count <= 4;

    public void MoveTo(int document, int width) => (Start, End, HitCount, Work) = (document & -64, (document & -64) + width, 0, 0);

    /// <summary>Room for the hits of one more term.</summary>
    public Span<TermHit> ReserveHits()
    {
        if (Hits.Length - HitCount < MaxWidth) Array.Resize(ref Hits, 2 * (HitCount + MaxWidth));
        return Hits.AsSpan(HitCount);
    }

    /// <summary>A zero for each offset. The caller sets them to zero again before it returns them.</summary>
    public double[] RentScores() => _spareScores.TryPop(out double[]? scores) ? scores : new double[MaxWidth];

    public void Return(double[] scores) => _spareScores.Push(scores);
}
