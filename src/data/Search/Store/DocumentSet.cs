using System;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace Hexad.Search;

/// <summary>A set of document numbers, as a bitmap, for the length of a query or of a snapshot.</summary>
public sealed class DocumentSet(int end = 0)
{
    private ulong[] _words = new ulong[(end + 63L) >> 6];

    public int Count { get; private set; }

    public ReadOnlySpan<ulong> Words => _words;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Has(int document) => (uint)(document >> 6) < (uint)_words.Length && (_words[document >> 6] >> document & 1) != 0;

    public void Add(int document) => AddWord(document >> 6, 1UL << document);

    /// <summary>The first member that is not less than a number; -1 if there is none.</summary>
    public int Next(int from)
    {
        for (int word = from >> 6; word < _words.Length; from = ++word << 6)
        {
            ulong bits = _words[word] >> from;
            if (bits != 0) return from + BitOperations.TrailingZeroCount(bits);
        }

        return -1;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void AddWord(int index, ulong bits)
    {
        if (index >= _words.Length) Array.Resize(ref _words, Math.Max(index + 1, 2 * _words.Length));
        Count += BitOperations.PopCount(bits & ~_words[index]);
        _words[index] |= bits;
    }
}
