using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;
using Hexad.Core;
using Hexad.Memory;

namespace Hexad.Structures;

/// <summary>
/// One cache line of a table: up to seven blocks, and one byte of the hash of each, which are compared all at once.
///
/// <code>
/// byte   0 … 6        7          8 … 63
///        hash bytes   meta       seven places
/// meta:  bits 0-2 how many blocks, bit 7: the seventh place is not a block but the next bucket
/// </code>
///
/// Blocks have no gaps between them. A bucket that is followed by another is full (six blocks), and the last one of such a chain has at
/// least two. Contract: buckets are aligned to 64; the bucket of a position is its address without the low six bits.
/// </summary>
[StructLayout(LayoutKind.Sequential, Size = Bytes)]
internal unsafe struct Bucket
{
    public const int Bytes = 64;
    public const int Places = 7;

    private const int ChainedCount = Places - 1;
    private const byte ChainedBit = 0x80;

    private ulong _tags;
    private fixed long _places[Places];

    /// <summary>The number of blocks in this bucket, not counting the buckets that follow it.</summary>
    public readonly int Count => (int)(_tags >> 56) & 7;

    public readonly bool IsChained => (long)_tags < 0;

    private byte Meta
    {
        readonly get => (byte)(_tags >> 56);
        set => _tags = _tags & 0x00FF_FFFF_FFFF_FFFF | (ulong)value << 56;
    }

    /// <summary>The byte of a hash that is stored: the highest one, since the low bits select the bucket.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static byte TagOf(ulong hash) => (byte)(hash >> 56);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static nint* AddressAt(Bucket* bucket, int index) => (nint*)bucket + 1 + index;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Bucket* NextOf(Bucket* bucket) => *(Bucket**)AddressAt(bucket, Places - 1);

    /// <summary>One bit for each position whose hash byte is this.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static uint Matches(Bucket* bucket, byte tag)
    {
        ulong tags = bucket->_tags;
        uint equal = Vector128.Equals(Vector128.CreateScalarUnsafe(tags).AsByte(), Vector128.Create(tag)).ExtractMostSignificantBits();
        return equal & ((1u << ((int)(tags >> 56) & 7)) - 1);
    }

    public static byte TagAt(Bucket* bucket, int index) => ((byte*)bucket)[index];

    /// <summary>The position with this index in a chain; null if the chain is shorter.</summary>
    public static nint* PlaceInChain(Bucket* bucket, int index)
    {
        for (; index >= bucket->Count; index -= ChainedCount, bucket = NextOf(bucket))
            if (!bucket->IsChained) return null;
        return AddressAt(bucket, index);
    }

    /// <summary>Adds a block to a bucket or to the end of its chain. Returns its position.</summary>
    public static nint* Add(Bucket* bucket, byte tag, nint block, SlabAllocator memory)
    {
        while (bucket->IsChained) bucket = NextOf(bucket);
        int count = bucket->Count;
        if (count == Places)
        {
            var next = (Bucket*)memory.AllocateLines(Bytes);
            next->Put(0, TagAt(bucket, Places - 1), *AddressAt(bucket, Places - 1));
            next->Meta = 1;
            *AddressAt(bucket, Places - 1) = (nint)next;
            bucket->Meta = ChainedBit | ChainedCount;
            bucket = next;
            count = 1;
        }

        bucket->Put(count, tag, block);
        bucket->Meta = (byte)(count + 1);
        return AddressAt(bucket, count);
    }

    /// <summary>
    /// Removes the block at <paramref name="place"/> from the chain that begins with <paramref name="head"/>. The last block fills the gap.
    /// </summary>
    public static void Remove(Bucket* head, nint place, SlabAllocator memory)
    {
        Bucket* before = null;
        Bucket* last = head;
        while (last->IsChained)
        {
            before = last;
            last = NextOf(last);
        }

        var holed = (Bucket*)(place & ~(nint)(Bytes - 1));
        int hole = (int)((nint*)place - (nint*)holed) - 1;
        int count = last->Count - 1;
        holed->Put(hole, TagAt(last, count), *AddressAt(last, count));
        last->Meta = (byte)count;
        if (before == null || count > 1) return;
        before->Put(Places - 1, TagAt(last, 0), *AddressAt(last, 0));
        before->Meta = Places;
        memory.FreeLines((nint)last, Bytes);
    }

    /// <summary>
    /// Prefetches the first 64 bytes of the blocks with this hash byte, which are mostly in two cache lines; if there are none, the next
    /// bucket of the chain.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void PrefetchBlocks(Bucket* bucket, byte tag)
    {
        uint match = Matches(bucket, tag);
        if (match == 0 && bucket->IsChained) Prefetch((nint)NextOf(bucket));
        for (; match != 0; match &= match - 1)
        {
            nint block = *AddressAt(bucket, BitOperations.TrailingZeroCount(match));
            Prefetch(block);
            Prefetch(block + Bytes - sizeof(long));
        }
    }

    /// <summary>Prefetches all blocks.</summary>
    public static void PrefetchBlocks(Bucket* bucket)
    {
        for (int i = bucket->Count - 1; i >= 0; i--) Prefetch(*AddressAt(bucket, i));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Prefetch(nint address)
    {
        if (Sse.IsSupported) Sse.Prefetch0((void*)address);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Put(int index, byte tag, nint block)
    {
        int shift = index * 8;
        _tags = _tags & ~(0xFFUL << shift) | (ulong)tag << shift;
        _places[index] = block;
    }

    /// <summary>Validates a chain. Returns its number of blocks.</summary>
    public static int Validate(Bucket* bucket)
    {
        int total = 0;
        while (bucket->IsChained)
        {
            Invariant.That(bucket->Count == ChainedCount);
            total += ChainedCount;
            bucket = NextOf(bucket);
            Invariant.That(((nint)bucket & (Bytes - 1)) == 0);
            Invariant.That(bucket->Count >= (bucket->IsChained ? ChainedCount : 2));
        }

        return total + bucket->Count;
    }
}
