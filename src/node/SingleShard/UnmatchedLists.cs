using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.SingleShard;

/// <summary>
/// The lists that workers ask for, and that no pattern of <c>redelivery-lists</c> names. A list has workers if a client waits for it, or
/// if it was asked for repeatedly, or once and has more elements: one that carries a single reply is no queue.
/// </summary>
internal sealed class UnmatchedLists(NodeState node, ServingModule serving)
{
    private const int MaxCount = JobLists.MaxUnmatched, MaxKeyBytes = 200, RepeatedCount = 3, LifetimeMs = 600_000, SweepEveryMs = 1000;

    private readonly Dictionary<byte[], Use> _uses = new(new KeyComparer());
    private MonotonicMs _sweepAt;

    /// <summary>In the order of their names.</summary>
    public IEnumerable<byte[]> WithWorkers => _uses.Where(each => HasWorkers(each.Key, each.Value)).Select(static each => each.Key)
        .OrderBy(static key => KeyGroup.Escape(key), StringComparer.Ordinal);

    public void Asked(int database, ReadOnlySpan<byte> key)
    {
        Dictionary<byte[], Use>.AlternateLookup<ReadOnlySpan<byte>> uses = _uses.GetAlternateLookup<ReadOnlySpan<byte>>();
        if (uses.TryGetValue(key, out Use use) || (key.Length <= MaxKeyBytes && HasRoom()))
            uses[key] = new Use(database, Math.Min(use.Count + 1, RepeatedCount), node.Now.Monotonic);
    }

    private bool HasWorkers(byte[] key, Use use) => serving.KeyWaits.HasWaiters(use.Database, key)
        || (node.Now.Monotonic - use.LastAt < LifetimeMs
            && (use.Count == RepeatedCount || node.Databases[use.Database].PeekRaw(key).Found));

    private bool HasRoom()
    {
        if (_uses.Count < MaxCount || node.Now.Monotonic < _sweepAt) return _uses.Count < MaxCount;
        _sweepAt = node.Now.Monotonic + SweepEveryMs;
        foreach ((byte[] key, Use use) in _uses)
            if (!HasWorkers(key, use)) _uses.Remove(key);
        return _uses.Count < MaxCount;
    }

    private readonly record struct Use(int Database, int Count, MonotonicMs LastAt);

    // The hash needs no secret, since there are few entries.
    private sealed class KeyComparer : IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
    {
        public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

        public bool Equals(ReadOnlySpan<byte> alternate, byte[] other) => alternate.SequenceEqual(other);

        public int GetHashCode(byte[] obj) => (int)Murmur.Hash64(obj, 0);

        public int GetHashCode(ReadOnlySpan<byte> alternate) => (int)Murmur.Hash64(alternate, 0);

        public byte[] Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();
    }
}
