using System;
using System.Numerics;
using Hexad.Structures;

namespace Hexad.Search;

/// <summary>
/// Gives dense numbers to strings of bytes. The table grows by linear hashing, one bucket for each new name, so that no write pays for a
/// whole rehash. A name leaves in two steps: after <see cref="Unlink"/> it is not found, and after <see cref="Release"/> its number is
/// free.
/// </summary>
internal sealed class NumberedNames(IndexMemory memory, KeyHasher hasher)
{
    public const int None = -1;

    private readonly ByteColumn _names = new(memory);
    private readonly NativeArray<int> _free = new(memory);

    // Buckets and links hold a number plus one.
    private readonly NativeArray<int> _buckets = new(memory);
    private readonly NativeArray<(uint Hash, int Next)> _links = new(memory);

    public int Count { get; private set; }

    /// <summary>All numbers are less than this.</summary>
    public int End => _links.Length;

    public ReadOnlySpan<byte> this[int number] => _names[number];

    public bool Has(int number) => _names.Has(number);

    public int Find(ReadOnlySpan<byte> name)
    {
        if (Count == 0) return None;
        uint hash = (uint)hasher.Hash(name);
        int number = BucketOf(hash) - 1;
        while (number != None && (_links[number].Hash != hash || !_names[number].SequenceEqual(name))) number = _links[number].Next - 1;
        return number;
    }

    public int Add(ReadOnlySpan<byte> name) => Link(_free.Length > 0 ? _free.Pop() : End, name);

    /// <summary>Adds a name under a number from <see cref="End"/> on.</summary>
    public void AddAt(int number, ReadOnlySpan<byte> name)
    {
        for (int skipped = End; skipped < number; skipped++) _free.Add(skipped);
        Link(number, name);
    }

    public void Unlink(int number)
    {
        ref int link = ref BucketOf(_links[number].Hash);
        while (link != number + 1) link = ref _links[link - 1].Next;
        link = _links[number].Next;
        Count--;
    }

    public void Release(int number)
    {
        _names.Clear(number);
        _free.Add(number);
    }

    public bool FreeSlice(ref SliceBudget budget)
    {
        Count = 0;
        _free.Free();
        _buckets.Free();
        _links.Free();
        return _names.FreeSlice(ref budget);
    }

    private int Link(int number, ReadOnlySpan<byte> name)
    {
        if (++Count > _buckets.Length) AddBucket();
        _names.Set(number, name);
        _links.Reach(number).Hash = (uint)hasher.Hash(name);
        Push(number);
        return number;
    }

    private void AddBucket()
    {
        int added = _buckets.Length;
        _buckets.Add(0);
        if (added == 0) return;
        ref int split = ref _buckets[added - (1 << BitOperations.Log2((uint)added))];
        int next = split;
        for (split = 0; next != 0;)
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
