// Collects members with scores for a reply or a new sorted set: ZUNION, ZINTER, ZDIFF, ZRANGESTORE, ZSCAN and the geo searches use it.
// It uses managed memory, since native memory must not change while a command reads several values.
//
//   bytes    chunk ── chunk ── chunk        the members one after the other; they never move
//   items    (chunk, offset, length, score, hash, next)
//   buckets  hash → first item; only in a list that is searched for members
using System;
using System.Collections.Generic;
using System.Numerics;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>Members with scores, in insertion order until they are sorted.</summary>
internal sealed class ScoredList
{
    private const int ChunkBytes = 64 * 1024;
    private const int KeptItems = 4096;

    private readonly KeyHasher _hasher;
    private readonly List<byte[]> _chunks = [];
    private readonly RowOrder _order = new();
    private Item[] _items = new Item[16], _sorted = [];
    private int[] _buckets = [];
    private int _bucketCount;
    private int _chunkUsed;

    /// <summary>An empty list. The hash function has a random key, so that clients cannot choose members that collide.</summary>
    public ScoredList(SeededRandom random) => _hasher = new KeyHasher(random);

    private struct Item
    {
        public double Score;
        public int Chunk;
        public int Offset;
        public int Length;
        public uint Hash;
        public int Next;
        public bool Gone;
    }

    /// <summary>The number of members.</summary>
    public int Count { get; private set; }

    /// <summary>The length of the longest member.</summary>
    public int MaxMemberBytes { get; private set; }

    /// <summary>The bytes of the member at an index.</summary>
    public ReadOnlySpan<byte> MemberAt(int index)
    {
        ref Item item = ref _items[index];
        return new(_chunks[item.Chunk], item.Offset, item.Length);
    }

    /// <summary>The score of the member at an index.</summary>
    public ref double ScoreAt(int index) => ref _items[index].Score;

    /// <summary>Removes all members.</summary>
    public void Clear()
    {
        if (Math.Max(_items.Length, _sorted.Length) > KeptItems) (_items, _sorted) = (new Item[16], []);
        if (_buckets.Length > KeptItems) _buckets = [];
        _bucketCount = 0;
        if (_chunks.Count > 1 || (_chunks.Count == 1 && _chunks[0].Length > ChunkBytes)) _chunks.Clear();
        _chunkUsed = 0;
        Count = MaxMemberBytes = 0;
    }

    /// <summary>Adds a member that the list does not have yet.</summary>
    public void Add(ReadOnlySpan<byte> member, double score)
    {
        if (Count == _items.Length) Array.Resize(ref _items, Count * 2);
        ShortBytes.Copy(member, Room(member.Length).AsSpan(_chunkUsed));
        _items[Count++] = new Item { Score = score, Chunk = _chunks.Count - 1, Offset = _chunkUsed, Length = member.Length };
        _chunkUsed += member.Length;
        MaxMemberBytes = Math.Max(MaxMemberBytes, member.Length);
    }

    /// <summary>Makes room in an empty list for <see cref="FindOrAdd"/> of at least this many members.</summary>
    public void Expect(long count) => Rehash((int)BitOperations.RoundUpToPowerOf2((uint)Math.Clamp(2 * count, 16, 1 << 24)));

    /// <summary>
    /// Finds a member, or adds it with <paramref name="score"/>. Returns its index. Must not be mixed with <see cref="Add"/>.
    /// </summary>
    public int FindOrAdd(ReadOnlySpan<byte> member, double score, out bool added)
    {
        uint hash = (uint)_hasher.Hash(member);
        int found = Find(member, hash);
        added = found < 0;
        if (!added) return found;
        if (Count >= _bucketCount) Rehash(Math.Max(64, _bucketCount * 2));
        Add(member, score);
        Link(Count - 1, hash);
        return Count - 1;
    }

    /// <summary>
    /// Removes a member that <see cref="FindOrAdd"/> added. After the removals, the list must be sorted before any other use.
    /// </summary>
    public bool Remove(ReadOnlySpan<byte> member)
    {
        int found = Find(member, (uint)_hasher.Hash(member));
        if (found < 0 || _items[found].Gone) return false;
        _items[found].Gone = true;
        return true;
    }

    /// <summary>Removes the member at an index. After the removals, the list must be sorted before any other use.</summary>
    public void RemoveAt(int index) => _items[index].Gone = true;

    /// <summary>Sorts the members by score and bytes, and drops the removed ones.</summary>
    public void Sort()
    {
        int kept = 0;
        MaxMemberBytes = 0;
        _order.Reset(Count);
        for (int i = 0; i < Count; i++)
        {
            if (_items[i].Gone) continue;
            _order.Add(RowOrder.KeyOf(_items[i].Score), i);
            MaxMemberBytes = Math.Max(MaxMemberBytes, _items[i].Length);
            kept++;
        }

        _order.Sort(new ByMember(this));
        if (_sorted.Length < _items.Length) _sorted = new Item[_items.Length];
        for (int i = 0; i < kept; i++) _sorted[i] = _items[_order[i]];
        (_items, _sorted, Count) = (_sorted, _items, kept);
        _order.Reset(0);
    }

    /// <summary>
    /// Turns the score -0 into 0 for the members that Redis would have stored in a listpack first, from the first or the last member on,
    /// until it would exceed a limit. A listpack stores -0 as the integer 0, which clients can see.
    /// </summary>
    public void NormalizeZeros(long maxMembers, long maxBytes, bool fromLast)
    {
        for (int i = 0; i < Math.Min(Count, maxMembers); i++)
        {
            int index = fromLast ? Count - 1 - i : i;
            if (MemberAt(index).Length > maxBytes) return;
            ScoreAt(index) += 0.0;
        }
    }

    /// <summary>Propagates the members as the new value of a key, instead of a call that not every replica supports.</summary>
    public void PropagateAs(in CommandContext call, ReadOnlySpan<byte> key)
    {
        const int BytesPerMember = 64;
        long bytes = 2L * key.Length;
        for (int i = 0; i < Count; i++) bytes += MemberAt(i).Length + BytesPerMember;

        // Then the call itself is propagated, which replicas with Hexad can repeat.
        if (!call.Services.IsPropagating || !call.Services.MayPropagate(bytes, ownCopies: 2)) return;
        Propagation instead = call.Propagation;
        instead.InsteadRemoval(call.Db.Index, key);
        if (Count == 0) return;
        instead.Instead(call.Db.Index, 2 + 2 * Count);
        instead.Add("ZADD"u8);
        instead.Add(key);
        Span<byte> score = stackalloc byte[32];
        for (int i = 0; i < Count; i++)
        {
            instead.Add(score[..NumberText.Double(ScoreAt(i), score)]);
            instead.Add(MemberAt(i));
        }
    }

    /// <summary>
    /// Stores the sorted list as the value of a key, replacing what it holds. An empty list only deletes the key. Returns the number of
    /// members.
    /// </summary>
    public long StoreAs(ref CommandContext call, scoped ReadOnlySpan<byte> key, string eventName)
    {
        SortedSetEdit set = SortedSetEdit.Begin(call, default, Count, MaxMemberBytes);
        for (int i = 0; i < Count; i++) set.Append(MemberAt(i), ScoreAt(i));
        set.Replace(call, key, eventName);
        return Count;
    }

    private byte[] Room(int bytes)
    {
        if (_chunks.Count > 0 && _chunks[^1].Length - _chunkUsed >= bytes) return _chunks[^1];
        _chunks.Add(new byte[Math.Max(bytes, ChunkBytes)]);
        _chunkUsed = 0;
        return _chunks[^1];
    }

    private int Find(ReadOnlySpan<byte> member, uint hash)
    {
        if (_bucketCount == 0) return -1;
        for (int i = _buckets[hash & (_bucketCount - 1)] - 1; i >= 0; i = _items[i].Next - 1)
            if (_items[i].Hash == hash && ShortBytes.Equal(MemberAt(i), member)) return i;
        return -1;
    }

    private void Link(int index, uint hash)
    {
        ref int bucket = ref _buckets[hash & (_bucketCount - 1)];
        _items[index].Hash = hash;
        _items[index].Next = bucket;
        bucket = index + 1;
    }

    private void Rehash(int bucketCount)
    {
        _bucketCount = bucketCount;
        if (_buckets.Length < bucketCount) _buckets = new int[bucketCount];
        else Array.Clear(_buckets, 0, bucketCount);
        for (int i = 0; i < Count; i++) Link(i, _items[i].Hash);
    }

    private readonly struct ByMember(ScoredList list) : IRowTies
    {
        public bool IsBefore(int row, int other) => list.MemberAt(row).SequenceCompareTo(list.MemberAt(other)) < 0;
    }
}
