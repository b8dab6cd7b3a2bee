// A cuckoo filter: tables of buckets, each with a few fingerprints of one byte (0 is a free place). An item can be in two buckets of a
// table: that of its hash, and that of its hash xor a multiple of its fingerprint. So a fingerprint can move to its other bucket without
// its item. When that makes no room, a table is added, larger by the expansion. After many deletions, fingerprints move to older tables.
//
// Which place an item gets follows RedisBloom in every step, so that a replica of either kind has the same bytes:
//
//   file    tables, buckets of the first, items, deletions, bucket size, moves, expansion, then for each table: buckets, table
//   header  items u64, buckets u64, deletions u64, tables u64, bucket size u16, moves u16, expansion u16    (CF.SCANDUMP)
using System;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>The head of a cuckoo filter.</summary>
/// <param name="Count">The number of items.</param>
/// <param name="BucketCount">The number of buckets in the first table, a power of two.</param>
/// <param name="Deletions">The number of deletions since the filter was compacted.</param>
/// <param name="BucketSize">The places in a bucket.</param>
/// <param name="MaxMoves">The most fingerprints that are moved for one item.</param>
/// <param name="Expansion">The size of a table in multiples of the one before; 0 if none is added.</param>
public record struct CuckooHead(long Count, long BucketCount, long Deletions, long BucketSize, long MaxMoves, long Expansion)
{
    public const int MaxBucketSize = byte.MaxValue, MostMoves = ushort.MaxValue, MaxExpansion = 1 << 15, MaxTables = ushort.MaxValue;

    /// <summary>The head of an empty filter.</summary>
    public static CuckooHead For(long capacity, long bucketSize, long maxMoves, long expansion) => new(
        0, (long)BitOperations.RoundUpToPowerOf2((ulong)(capacity / bucketSize)), 0, bucketSize, maxMoves,
        (long)BitOperations.RoundUpToPowerOf2((ulong)expansion));

    /// <summary>The size of a table; 0 if it is beyond the limit.</summary>
    public readonly long BytesOf(int table)
    {
        long bytes = BucketCount * BucketSize;
        for (int i = 0; i < table && Expansion != 1 && bytes is > 0 and <= SketchTables.MaxBytes; i++) bytes *= Expansion;
        return bytes <= SketchTables.MaxBytes ? bytes : 0;
    }

    /// <summary>The size of a filter with this many tables; 0 if the head is invalid, or the filter beyond the limit.</summary>
    public readonly long BytesOfAll(long tableCount)
    {
        bool isValid = BucketCount is > 0 and <= SketchTables.MaxBytes && BitOperations.IsPow2(BucketCount)
            && BucketSize is > 0 and <= MaxBucketSize && MaxMoves is > 0 and <= MostMoves && Expansion is >= 0 and <= MaxExpansion
            && (Expansion == 0 || BitOperations.IsPow2(Expansion)) && tableCount is > 0 and <= MaxTables;
        if (!isValid) return 0;
        long all = 0;
        for (int table = 0; table < tableCount; table++)
        {
            if (BytesOf(table) == 0) return 0;
            all += BytesOf(table);
        }

        return all <= SketchTables.MaxBytes ? all : 0;
    }
}

/// <summary>The cuckoo filters of a node.</summary>
public sealed class CuckooFilters(CollectionMemory memory) : ChunkedFilters(memory)
{
    private const byte Free = 0;
    private const ulong Spread = 0x5BD1E995;
    private const double DeletionsPerItem = 0.1;

    public static CuckooHead HeadOf(nint root) => Head<CuckooHead>(root);

    /// <summary>The number of places that have the fingerprint of an item. A bucket that is both of the item's counts twice.</summary>
    public static long Count(nint root, ReadOnlySpan<byte> item)
    {
        (ulong hash, byte print) = HashOf(item);
        long count = 0;
        for (int table = 0; table < TableCountOf(root); table++)
            count += Bucket(root, table, hash).Count(print) + Bucket(root, table, Other(hash, print)).Count(print);
        return count;
    }

    /// <summary>Whether the filter seems to have an item.</summary>
    public static bool Contains(nint root, ReadOnlySpan<byte> item)
    {
        (ulong hash, byte print) = HashOf(item);
        for (int table = 0; table < TableCountOf(root); table++)
        {
            if (Find(root, table, hash, print, wanted: print) >= 0) return true;
        }

        return false;
    }

    /// <summary>Sets the head of a value that is being built.</summary>
    public static void Start(nint root, CuckooHead head) => Head<CuckooHead>(root) = head;

    /// <summary>Appends an empty table of the size that is due. Returns it.</summary>
    public Span<byte> Expand(nint root)
    {
        CuckooHead head = HeadOf(root);
        Span<byte> table = AddTable(root, head.BytesOf(TableCountOf(root)));
        Facts<Shape>(root, TableCountOf(root) - 1) = new Shape((ulong)(table.Length / head.BucketSize) - 1, (int)head.BucketSize);
        return table;
    }

    /// <summary>Adds an item, also if the filter has it already. It does not grow beyond <paramref name="maxBytes"/>.</summary>
    public FilterInsertion Add(nint root, ReadOnlySpan<byte> item, long maxBytes = MaxBytes)
    {
        (ulong hash, byte print) = HashOf(item);
        bool isPlaced = false;
        for (int table = TableCountOf(root) - 1; table >= 0 && !isPlaced; table--) isPlaced = TryPlace(root, table, hash, print);
        if (!isPlaced && !TryDisplace(root, hash, print))
        {
            CuckooHead head = HeadOf(root);
            if (head.Expansion == 0) return FilterInsertion.Full;
            long bytes = head.BytesOf(TableCountOf(root));
            if (bytes == 0 || bytes > maxBytes - BytesOf(root) || TableCountOf(root) == CuckooHead.MaxTables)
                return FilterInsertion.TooLarge;
            Expand(root);
            TryPlace(root, TableCountOf(root) - 1, hash, print);
        }

        ChangeHead<CuckooHead>(root).Count++;
        return FilterInsertion.Added;
    }

    /// <summary>Removes one occurrence of an item. Returns whether there seemed to be one.</summary>
    public bool Remove(nint root, ReadOnlySpan<byte> item)
    {
        (ulong hash, byte print) = HashOf(item);
        for (int table = TableCountOf(root) - 1; table >= 0; table--)
        {
            int at = Find(root, table, hash, print, wanted: print);
            if (at < 0) continue;
            Change(root, table, at, 1)[0] = Free;
            ref CuckooHead head = ref ChangeHead<CuckooHead>(root);
            head.Count--;
            head.Deletions++;
            if (TableCountOf(root) > 1 && head.Deletions > (ulong)head.Count * DeletionsPerItem) Compact(root, allTables: false);
            return true;
        }

        return false;
    }

    /// <summary>Moves fingerprints to older tables, and frees the last tables if that empties them.</summary>
    /// <param name="root">The filter.</param>
    /// <param name="allTables">Whether to go on after a table that could not be emptied.</param>
    public void Compact(nint root, bool allTables)
    {
        for (int table = TableCountOf(root) - 1; table > 0; table--)
        {
            bool isEmpty = Drain(root, table);
            if (isEmpty && table == TableCountOf(root) - 1) RemoveTable(root);
            if (!isEmpty && !allTables) break;
        }

        ChangeHead<CuckooHead>(root).Deletions = 0;
    }

    /// <inheritdoc/>
    public override byte[] HeaderOf(nint root)
    {
        CuckooHead head = HeadOf(root);
        byte[] header = new byte[Unsafe.SizeOf<ChunkHead>()];
        MemoryMarshal.Write(header, new ChunkHead(
            head.Count, head.BucketCount, head.Deletions, TableCountOf(root), (ushort)head.BucketSize, (ushort)head.MaxMoves,
            (ushort)head.Expansion));
        return header;
    }

    /// <inheritdoc/>
    public override long BytesFor(ReadOnlySpan<byte> header) =>
        header.Length == Unsafe.SizeOf<ChunkHead>() && MemoryMarshal.TryRead(header, out ChunkHead read)
            ? read.Head.BytesOfAll(read.TableCount)
            : 0;

    /// <inheritdoc/>
    public override nint Create(ReadOnlySpan<byte> header)
    {
        ChunkHead read = MemoryMarshal.Read<ChunkHead>(header);
        return Create(read.Head, (int)read.TableCount);
    }

    /// <summary>Creates a filter with empty tables, of a size that <see cref="CuckooHead.BytesOfAll"/> has accepted.</summary>
    public nint Create(CuckooHead head, int tableCount)
    {
        nint root = NewRoot();
        Start(root, head);
        for (int i = 0; i < tableCount; i++) Expand(root);
        return root;
    }

    /// <inheritdoc/>
    protected override void SaveHead(nint root, ModuleWriter to)
    {
        CuckooHead head = HeadOf(root);
        to.Note(HeaderOf(root));
        ReadOnlySpan<long> numbers =
            [TableCountOf(root), head.BucketCount, head.Count, head.Deletions, head.BucketSize, head.MaxMoves, head.Expansion];
        foreach (long number in numbers) to.Unsigned((ulong)number);
    }

    /// <inheritdoc/>
    protected override void SavePiece(nint root, int table, int offset, int length, ModuleWriter to)
    {
        if (offset == 0) to.Unsigned(Facts<Shape>(root, table).Mask + 1);
        base.SavePiece(root, table, offset, length, to);
    }

    private static (ulong Hash, byte Print) HashOf(ReadOnlySpan<byte> item)
    {
        ulong hash = Murmur.Hash64(item, 0);
        return (hash, (byte)(hash % byte.MaxValue + 1));
    }

    private static ulong Other(ulong hash, byte print) => hash ^ print * Spread;

    private static ReadOnlySpan<byte> Bucket(nint root, int table, ulong hash)
    {
        Shape shape = Facts<Shape>(root, table);
        return TableOf(root, table).Slice(shape.OffsetOf(hash), shape.BucketSize);
    }

    // The offset of the first place with the wanted byte in the two buckets of a fingerprint, or -1.
    private static int Find(nint root, int table, ulong hash, byte print, byte wanted)
    {
        int place = Bucket(root, table, hash).IndexOf(wanted);
        if (place < 0) place = Bucket(root, table, hash = Other(hash, print)).IndexOf(wanted);
        return place < 0 ? -1 : Facts<Shape>(root, table).OffsetOf(hash) + place;
    }

    private bool TryPlace(nint root, int table, ulong hash, byte print)
    {
        int at = Find(root, table, hash, print, wanted: Free);
        if (at >= 0) Change(root, table, at, 1)[0] = print;
        return at >= 0;
    }

    // In the last table, each fingerprint takes the place of another, until one finds a free place. If none does, all go back.
    private bool TryDisplace(nint root, ulong hash, byte print)
    {
        int table = TableCountOf(root) - 1, moves = (int)HeadOf(root).MaxMoves;
        Shape shape = Facts<Shape>(root, table);
        for (int move = 0; move < moves; move++)
        {
            print = Exchange(root, table, shape.OffsetOf(hash) + move % shape.BucketSize, print);
            hash = Other(hash, print);
            int place = Bucket(root, table, hash).IndexOf(Free);
            if (place < 0) continue;
            Exchange(root, table, shape.OffsetOf(hash) + place, print);
            return true;
        }

        for (int move = moves - 1; move >= 0; move--)
        {
            hash = Other(hash, print);
            print = Exchange(root, table, shape.OffsetOf(hash) + move % shape.BucketSize, print);
        }

        return false;
    }

    private byte Exchange(nint root, int table, int at, byte print)
    {
        ref byte place = ref Change(root, table, at, 1)[0];
        (print, place) = (place, print);
        return print;
    }

    // Older tables are no larger, so the number of a bucket has all bits of the hash that they need.
    private bool Drain(nint root, int table)
    {
        ReadOnlySpan<byte> prints = TableOf(root, table);
        int bucketSize = Facts<Shape>(root, table).BucketSize;
        bool isEmpty = true;
        for (int at = 0; prints[at..].IndexOfAnyExcept(Free) is >= 0 and var skipped; at++)
        {
            at += skipped;
            int older = 0;
            while (older < table && !TryPlace(root, older, (ulong)(at / bucketSize), prints[at])) older++;
            if (older < table) Exchange(root, table, at, Free);
            else isEmpty = false;
        }

        return isEmpty;
    }

    private readonly record struct Shape(ulong Mask, int BucketSize)
    {
        public int OffsetOf(ulong hash) => (int)(hash & Mask) * BucketSize;
    }

    [StructLayout(LayoutKind.Sequential, Pack = 1)]
    private readonly record struct ChunkHead(
        long Count, long BucketCount, long Deletions, long TableCount, ushort BucketSize, ushort MaxMoves, ushort Expansion)
    {
        public CuckooHead Head => new(Count, BucketCount, Deletions, BucketSize, MaxMoves, Expansion);
    }
}
