using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Searching;

/// <summary>
/// Finds the indexes of a key with one look-up for each length that prefixes have, however many indexes there are. It goes by checksums,
/// so it may name an index too many, or one twice.
/// </summary>
internal sealed class IndexesByPrefix
{
    private const ulong Seed = ulong.MaxValue;

    private readonly Dictionary<ulong, List<LiveIndex>> _byChecksum = [];
    private readonly SortedList<int, int> _countByLength = [];
    private readonly List<LiveIndex> _found = [];

    public void Add(LiveIndex live)
    {
        foreach ((ulong checksum, int length) in PrefixesOf(live))
        {
            _byChecksum.TryAdd(checksum, []);
            _byChecksum[checksum].Add(live);
            _countByLength[length] = _countByLength.GetValueOrDefault(length) + 1;
        }
    }

    public void Remove(LiveIndex live)
    {
        foreach ((ulong checksum, int length) in PrefixesOf(live))
        {
            _byChecksum[checksum].Remove(live);
            if (_byChecksum[checksum].Count == 0) _byChecksum.Remove(checksum);
            if (--_countByLength[length] == 0) _countByLength.Remove(length);
        }
    }

    /// <summary>Valid until the next call.</summary>
    public List<LiveIndex> Of(ReadOnlySpan<byte> key)
    {
        _found.Clear();
        ulong checksum = Seed;
        for (int i = 0, done = 0; i < _countByLength.Count && _countByLength.GetKeyAtIndex(i) is var length && length <= key.Length; i++)
        {
            (checksum, done) = (Crc64.Continue(checksum, key[done..length]), length);
            if (_byChecksum.TryGetValue(checksum, out List<LiveIndex>? indexes)) _found.AddRange(indexes);
        }

        return _found;
    }

    private static IEnumerable<(ulong Checksum, int Length)> PrefixesOf(LiveIndex live) =>
        live.Index.Definition.Prefixes.DefaultIfEmpty("").Select(LosslessUtf8.GetBytes)
            .Select(static prefix => (Crc64.Continue(Seed, prefix), prefix.Length)).Distinct();
}
