using System;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Hexad.Search;

/// <summary>Reads bitmaps in which most words may be empty.</summary>
internal static class BitWords
{
    /// <summary>A bit for each of the first 64 words that is not 0. Going by these saves a mispredicted branch at each gap.</summary>
    public static ulong Occupied(ReadOnlySpan<ulong> words)
    {
        words = words[..Math.Min(words.Length, 64)];
        ulong occupied = 0;
        int at = 0;
        foreach (Vector256<ulong> four in MemoryMarshal.Cast<ulong, Vector256<ulong>>(words))
        {
            occupied |= (Vector256.Equals(four, Vector256<ulong>.Zero).ExtractMostSignificantBits() ^ 0b1111UL) << at;
            at += Vector256<ulong>.Count;
        }

        for (; at < words.Length; at++) occupied |= (words[at] == 0 ? 0 : 1UL) << at;
        return occupied;
    }
}
