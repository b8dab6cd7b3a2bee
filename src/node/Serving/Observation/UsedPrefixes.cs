using System;
using System.Buffers;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Serving;

/// <summary>The parts of some prefixes that calls have used: <c>shop:hits</c> and <c>shop:order:</c> of <c>shop:</c>.</summary>
internal sealed class UsedPrefixes(IReadOnlyList<byte[]> wide)
{
    // More are probably ids.
    private const int MaxPerPrefix = 8;

    private static readonly SearchValues<byte> DigitsAndBrace = SearchValues.Create("0123456789}"u8);

    private readonly List<byte[]> _all = [];

    /// <summary>Each is one of the wide prefixes, or a segment longer.</summary>
    public IReadOnlyList<byte[]> All => _all;

    public bool HasAny(IEnumerable<byte[]> keys) => keys.Any(key => _all.Exists(prefix => Covers(prefix, key)));

    /// <summary>Whether a key of the wide prefixes would leave them as they are.</summary>
    public bool Has(ReadOnlySpan<byte> key)
    {
        if (key.Contains((byte)'{')) return AreWide();
        foreach (byte[] prefix in _all)
            if (Covers(prefix, key)) return true;
        return false;
    }

    /// <summary>Returns whether that has changed them.</summary>
    public bool Cover(IEnumerable<byte[]> keys)
    {
        bool hasChanged = false;
        foreach (byte[] key in keys)
        {
            // Whether a key with a hash tag is in a group depends on where the prefix ends.
            bool hasTag = key.Contains((byte)'{');
            foreach (byte[] parent in wide)
                if (hasTag || Covers(parent, key)) hasChanged |= Add(hasTag ? parent : Lengthened(parent, key), parent);
        }

        return hasChanged;
    }

    private static bool Covers(byte[] prefix, ReadOnlySpan<byte> key) => prefix.Length == 0 ? key.Length == 0 : key.StartsWith(prefix);

    private bool AreWide()
    {
        for (int i = 0; i < wide.Count; i++)
            if (!Has(wide[i])) return false;
        return true;
    }

    // A known library needs all its keys in the group, also those of calls that have not been seen.
    private static byte[] Lengthened(byte[] parent, byte[] key)
    {
        ReadOnlySpan<byte> segment = key.AsSpan(parent.Length);
        if (segment.IndexOfAny(":_-./"u8) is >= 0 and var separator) segment = segment[..(separator + 1)];
        int length = parent.Length + segment.Length;
        bool isUnfit = length > KeyGroups.MaxPrefixBytes || segment.ContainsAny(DigitsAndBrace);
        return isUnfit || KeyGroups.Known.GroupOf(key) is not null ? parent : key[..length];
    }

    private bool Add(byte[] prefix, byte[] parent)
    {
        if (_all.Exists(other => Covers(other, prefix))) return false;
        byte[] added = _all.Count(other => Covers(parent, other)) == MaxPerPrefix ? parent : prefix;
        _all.RemoveAll(longer => Covers(added, longer));
        _all.Add(added);
        return true;
    }
}
