using System;
using System.Numerics;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// The addresses or ranks that a call has drawn, so that it draws none twice: a hash table with linear probing, at most half full. A call
/// uses and clears only as much of the buffer as it needs, and a large buffer is not kept.
/// </summary>
internal readonly ref struct ChosenNumbers
{
    /// <summary>The size of the buffer that a node keeps.</summary>
    public const int KeptPlaces = 4096;

    private const ulong Spread = 0x9E3779B97F4A7C15;

    // A number plus 1, or 0 for a free place.
    private readonly Span<long> _places;

    /// <summary>An empty table for up to <paramref name="most"/> numbers. It is valid until the next one is made.</summary>
    public ChosenNumbers(CommandServices services, long most)
    {
        int places = checked((int)BitOperations.RoundUpToPowerOf2((ulong)(2 * most + 2)));
        _places = places <= KeptPlaces ? services.Chosen.AsSpan(0, places) : new long[places];
        _places.Clear();
        CollectionMemory memory = services.Databases.Collections.Memory;
        memory.Steps += places;
    }

    /// <summary>Adds a number that is not negative. Returns false if the table has it already.</summary>
    public bool Add(long number)
    {
        int mask = _places.Length - 1;
        for (int at = (int)((ulong)number * Spread >> BitOperations.LeadingZeroCount((ulong)mask)); ; at = (at + 1) & mask)
        {
            if (_places[at] == number + 1) return false;
            if (_places[at] != 0) continue;
            _places[at] = number + 1;
            return true;
        }
    }
}
