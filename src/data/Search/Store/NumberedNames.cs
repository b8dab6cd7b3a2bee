using System;
using System.Numerics;
using Hexad.Structures;

namespace Hexad.Search;

/// <summary>
/// Gives each string of bytes the lowest free number. The table grows and shrinks by linear hashing, a bucket at a time, so that no write
/// pays for a whole rehash. A name leaves in two steps: after <see cref="Unlink"/> it is not found, and after <see cref="Release"/> its
/// number is free.
/// </summary>
internal sealed class NumberedNames(IndexMemory memory, KeyHasher hasher)
{
    public const int None = -1;

    private readonly ByteColumn _names = new(memory);

    // Buckets and links hold a number plus one.
    private readonly NativeArray<int> _buckets = new(memory);
    private readonly SparseArray<(uint Hash, int Next)> _links = new(memory);

    // A bit for each page of the links that has no free number. The words before the first open one have all bits.
    private readonly NativeArray<ulong> _fullPages = new(memory);
    private int _firstOpenWord;

    public int Count { get; private set; }

    /// <summary>All numbers are less than this.</summary>
    public int End { get; private set; }

    public ReadOnlySpan<byte> this[int number] => _names[number];

    /// <summary>Brings a few names into the cache.</summary>
    public void Fetch(ReadOnlySpan<int> numbers) => _ = _names.Fetch(numbers);

    public bool Has(int number) => _names.Has(number);

    public int Find(ReadOnlySpan<byte> name)
    {
        if (Count == 0) return None;
        uint hash = (uint)hasher.Hash(name);
        for (int number = BucketOf(hash) - 1; number != None;)
        {
            (uint own, int next) = _links[number];
            if (own == hash && _names[number].SequenceEqual(name)) return number;
            number = next - 1;
        }

        return None;
    }

    public int Add(ReadOnlySpan<byte> name)
    {
        while (_fullPages.Get(_firstOpenWord) == ulong.MaxValue) _firstOpenWord++;
        int page = _firstOpenWord * 64 + BitOperations.TrailingZeroCount(~_fullPages.Get(_firstOpenWord));
        return AddAt(page * 64 + BitOperations.TrailingZeroCount(~_links.MaskOf(page)), name);
    }

    /// <summary>Adds a name under a free number, and returns that.</summary>
    public int AddAt(int number, ReadOnlySpan<byte> name)
    {
        if (++Count > _buckets.Length) AddBucket();
        _names.Set(number, name);
        _links.Reach(number).Hash = (uint)hasher.Hash(name);
        if (_links.MaskOf(number >> 6) == ulong.MaxValue) _fullPages.Reach(number >> 12) |= 1UL << (number >> 6);
        End = Math.Max(End, number + 1);
        Push(number);
        return number;
    }

    public void Unlink(int number)
    {
        ref int link = ref BucketOf(_links[number].Hash);
        while (link != number + 1) link = ref _links[link - 1].Next;
        link = _links[number].Next;
        Count--;
        while (_buckets.Length > 2 * Count) RemoveBucket();
    }

    public void Release(int number)
    {
        _names.Clear(number);
        _links.Remove(number);
        if (number >> 12 < _fullPages.Length) _fullPages[number >> 12] &= ~(1UL << (number >> 6));
        _firstOpenWord = Math.Min(_firstOpenWord, number >> 12);
    }

    public bool FreeSlice(ref SliceBudget budget)
    {
        Count = End = _firstOpenWord = 0;
        _fullPages.Free();
        _buckets.Free();
        return _links.FreeSlice(ref budget) && _names.FreeSlice(ref budget);
    }

    private void AddBucket()
    {
        int added = _buckets.Length;
        _buckets.Add(0);
        if (added == 0) return;
        ref int split = ref _buckets[added - (1 << BitOperations.Log2((uint)added))];
        int first = split;
        split = 0;
        PushChain(first);
    }

    private void RemoveBucket() => PushChain(_buckets.Pop());

    private void PushChain(int next)
    {
        while (next != 0)
        {
            int number = next - 1;
            next = _links[number].Next;
            Push(number);
        }
    }

    private void Push(int number)
    {
        ref int bucket = ref BucketOf(_links[number].Hash);
        (_links[number].Next, bucket) = (bucket, number + 1);
    }

    private ref int BucketOf(uint hash)
    {
        uint mask = BitOperations.RoundUpToPowerOf2((uint)_buckets.Length) - 1;
        return ref _buckets[(int)(hash & ((hash & mask) < _buckets.Length ? mask : mask >> 1))];
    }
}
