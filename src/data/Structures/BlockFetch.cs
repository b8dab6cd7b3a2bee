using System;
using System.Numerics;
using System.Runtime.CompilerServices;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>
/// Brings the buckets and blocks of several look-ups into the cache, so that their misses overlap: first all buckets, then those that
/// are chained to them, then the blocks.
///
/// It reads them, in loops so short that the processor has all reads under way at once. Prefetch instructions are less than half as fast
/// where addresses are not in the TLB, as in a large table in a virtual machine, and .NET has none for arm64.
///
/// Contract: the tables do not change between <see cref="BucketTables{TKeys}.Include"/> and <see cref="Run"/>. A read may pass the end
/// of a block, but not that of its page.
/// </summary>
public unsafe struct BlockFetch
{
    /// <summary>The most look-ups of one fetch.</summary>
    public const int MaxCount = 16;

    private const int LeastPageBytes = 4096;
    private fixed ulong _buckets[MaxCount];
    private fixed byte _tags[MaxCount];
    private int _count;

    /// <summary>Reads the buckets, and the start of the first block in each whose byte of the hash matches.</summary>
    [SkipLocalsInit]
    public void Run()
    {
        ulong* lines = stackalloc ulong[2 * MaxCount];
        int lineCount = 0;
        fixed (ulong* buckets = _buckets)
        {
            for (int count = _count, chained; count > 0; count = chained)
            {
                _ = Read(buckets, count);
                chained = 0;
                for (int i = 0; i < count; i++)
                {
                    var bucket = (Bucket*)buckets[i];
                    if (Bucket.Matches(bucket, _tags[i]) is var match and not 0)
                    {
                        ulong block = lines[lineCount++] = (ulong)*Bucket.AddressAt(bucket, BitOperations.TrailingZeroCount(match));
                        lines[lineCount++] = SecondLineOf(block);
                    }
                    else if (bucket->IsChained)
                    {
                        buckets[chained] = (ulong)Bucket.NextOf(bucket);
                        _tags[chained++] = _tags[i];
                    }
                }
            }
        }

        _ = Read(lines, lineCount);
        _count = 0;
    }

    /// <summary>Reads the buckets, and the start of all their blocks.</summary>
    [SkipLocalsInit]
    internal void RunForAllBlocks()
    {
        ulong* lines = stackalloc ulong[2 * Bucket.Places * MaxCount];
        fixed (ulong* buckets = _buckets)
        {
            while (_count > 0)
            {
                _ = Read(buckets, _count);
                int chained = 0, lineCount = 0;
                for (int i = 0; i < _count; i++)
                {
                    var bucket = (Bucket*)buckets[i];
                    for (int place = bucket->Count - 1; place >= 0; place--)
                    {
                        ulong block = lines[lineCount++] = (ulong)*Bucket.AddressAt(bucket, place);
                        lines[lineCount++] = SecondLineOf(block);
                    }

                    if (bucket->IsChained) buckets[chained++] = (ulong)Bucket.NextOf(bucket);
                }

                _ = Read(lines, lineCount);
                _count = chained;
            }
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Add(Bucket* bucket, byte tag)
    {
        Invariant.That(_count < MaxCount);
        _buckets[_count] = (ulong)bucket;
        _tags[_count++] = tag;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong SecondLineOf(ulong block) => Math.Min(block + Bucket.Bytes - sizeof(long), block | (LeastPageBytes - 1));

    // The result keeps the compiler from dropping the reads.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static int Read(ulong* addresses, nint count)
    {
        int sum = 0;
        for (nint i = 0; i < count; i++) sum += *(byte*)addresses[i];
        return sum;
    }
}
