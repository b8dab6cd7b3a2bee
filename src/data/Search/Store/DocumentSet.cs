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

    /// <summary>Writes as many of the members from a number on as fit, and returns their count.</summary>
    internal int CopyTo(Span<int> into, int from)
    {
        int count = 0;
        for (int first = from >> 6; first < _words.Length; first += 64)
        {
            for (ulong occupied = BitWords.Occupied(_words.AsSpan(first)); occupied != 0; occupied &= occupied - 1)
            {
                int word = first + BitOperations.TrailingZeroCount(occupied);
                for (ulong bits = word == from >> 6 ? _words[word] >> from << from : _words[word]; bits != 0; bits &= bits - 1)
                {
                    if (count == into.Length) return count;
                    into[count++] = word * 64 + BitOperations.TrailingZeroCount(bits);
                }
            }
        }

        return count;
    }

    /// <summary>Sets some words that are still empty, and within the size that the set was made with.</summary>
    internal void SetWords(int index, ReadOnlySpan<ulong> words)
    {
        words.CopyTo(_words.AsSpan(index));
        int count = 0;
        foreach (ulong word in words) count += BitOperations.PopCount(word);
        Count += count;
    }

    /// <summary>Removes all members, and makes room for the numbers before an end.</summary>
    internal void Reset(int newEnd)
    {
        int wordCount = (int)((newEnd + 63L) >> 6);
        if (wordCount > _words.Length || wordCount < _words.Length / 2) _words = new ulong[wordCount];
        else Array.Clear(_words);
        Count = 0;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void AddWord(int index, ulong bits)
    {
        if (index >= _words.Length) Array.Resize(ref _words, Math.Max(index + 1, 2 * _words.Length));
        Count += BitOperations.PopCount(bits & ~_words[index]);
        _words[index] |= bits;
    }
}
