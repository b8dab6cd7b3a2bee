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
        int word = from >> 6;
        if (word >= _words.Length) return -1;
        if (_words[word] >> from is not 0 and var bits) return from + BitOperations.TrailingZeroCount(bits);
        int skipped = _words.AsSpan(++word).IndexOfAnyExcept(0UL);
        return skipped < 0 ? -1 : (word + skipped) * 64 + BitOperations.TrailingZeroCount(_words[word + skipped]);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void AddWord(int index, ulong bits)
    {
        if (index >= _words.Length) Array.Resize(ref _words, Math.Max(index + 1, 2 * _words.Length));
        Count += BitOperations.PopCount(bits & ~_words[index]);
        _words[index] |= bits;
    }
}
