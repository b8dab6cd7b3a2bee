using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Serving;

/// <summary>
/// Finds the keys that about ten transactions a second use, by a sample and the counters of Misra and Gries. A lock across durable
/// shards lasts several milliseconds, so such a key is locked for about a quarter of the time if the clients use three nodes.
/// </summary>
public sealed class FrequentKeys
{
    public const int SampleOneIn = 8;

    private const int WindowMs = 10_000, FrequentCount = 12, MaxCounters = 1024, MaxKeysOfCall = 64;

    private readonly Dictionary<uint, int> _countByHash = [];

    // A fixed stride would always miss some calls of a client that repeats a sequence.
    private readonly SeededRandom _random = new(1);
    private MonotonicMs _windowBeganAt;

    /// <summary>Whether the next transaction is to be counted.</summary>
    public bool DrawSample() => _random.Below(SampleOneIn) == 0;

    /// <summary>Counts a transaction of the sample. Returns whether one of its keys is frequent.</summary>
    public bool Count(IReadOnlyList<byte[]> keys, MonotonicMs now) =>
        Count(keys.Select(static key => KeyHashes.Of(key)).Distinct().Take(MaxKeysOfCall).ToArray(), now);

    /// <summary>The same for the distinct hashes of its keys.</summary>
    public bool Count(ReadOnlySpan<uint> hashes, MonotonicMs now)
    {
        if (now - _windowBeganAt >= WindowMs)
        {
            _countByHash.Clear();
            _windowBeganAt = now;
        }

        bool hasFrequent = false;
        foreach (uint hash in hashes[..Math.Min(hashes.Length, MaxKeysOfCall)])
        {
            if (_countByHash.TryGetValue(hash, out int count) || _countByHash.Count < MaxCounters) _countByHash[hash] = count + 1;
            else DecrementAll();
            hasFrequent |= count + 1 >= FrequentCount;
        }

        return hasFrequent;
    }

    private void DecrementAll()
    {
        foreach ((uint hash, int count) in _countByHash)
        {
            if (count == 1) _countByHash.Remove(hash);
            else _countByHash[hash] = count - 1;
        }
    }
}
