// A t-digest: one table of centroids, which grows up to 6 × compression + 10. Observations are appended as centroids of weight 1, and
// all are compressed when the table is full.
//
//   file    compression, min, max, capacity, centroids, 0, compressions, weight, 0, the means, the weights          as RedisBloom
//
// RedisBloom also compresses a digest whenever it is read or saved. Here a read compresses a copy, and a file has all centroids, sorted.
// So a digest depends on its writes alone, and is the same on a replica and after a restart.
using System;
using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Hexad.Structures;

/// <summary>The head of a t-digest.</summary>
/// <param name="Compression">The higher, the more centroids are kept.</param>
public record struct TDigestHead(double Compression)
{
    public const int MaxCompression = 1_000_000;

    /// <summary>The most observations: files have weights as doubles.</summary>
    public const long MaxWeight = 1L << 53;

    public double Min { get; set; } = double.MaxValue;

    public double Max { get; set; } = double.MinValue;

    /// <summary>The number of observations.</summary>
    public long Weight { get; set; }

    /// <summary>The part of <see cref="Weight"/> that was added since the last compression, or since the digest was loaded.</summary>
    public long NewWeight { get; set; }

    /// <summary>How often the table was compressed.</summary>
    public long Compressions { get; set; }

    /// <summary>The number of centroids.</summary>
    public int Count { get; set; }

    /// <summary>The part of <see cref="Count"/> that has the <see cref="NewWeight"/>.</summary>
    public int NewCount { get; set; }

    /// <summary>The most centroids.</summary>
    public readonly int Capacity => 6 * (int)Compression + 10;
}

/// <summary>The t-digests of a node.</summary>
public sealed class TDigests(CollectionMemory memory) : SketchTables(memory)
{
    private const int FirstRoom = 8;

    public static TDigestHead HeadOf(nint root) => Head<TDigestHead>(root);

    /// <summary>A copy that answers questions.</summary>
    public static Distribution Read(nint root) => new(CentroidsOf(root), HeadOf(root));

    /// <summary>Sets the head of a value that is being built, or empties a digest.</summary>
    public void Start(nint root, TDigestHead head)
    {
        ChangeHead<TDigestHead>(root) = head;
        if (TableCountOf(root) == 0) AddTable(root, FirstRoom * Unsafe.SizeOf<Centroid>());
    }

    /// <summary>Adds observations. Returns false if the digest cannot count that many.</summary>
    public bool TryAdd(nint root, Centroid centroid)
    {
        ref TDigestHead head = ref ChangeHead<TDigestHead>(root);
        if (centroid.Weight > TDigestHead.MaxWeight - head.Weight) return false;
        if (head.Count >= head.Capacity - 1) Compress(root);
        if (head.Count == head.Capacity) return false;
        Append(root, centroid);
        head.NewCount++;
        head.NewWeight += centroid.Weight;
        if (centroid.Mean < head.Min) head.Min = centroid.Mean;
        if (centroid.Mean > head.Max) head.Max = centroid.Mean;
        return true;
    }

    /// <summary>Adds the observations of a digest. Returns false if the digest cannot count that many.</summary>
    public bool TryMerge(nint root, nint source)
    {
        if (HeadOf(root).NewCount > 0) Compress(root);
        using Distribution added = Read(source);
        foreach (Centroid centroid in added.All)
        {
            if (!TryAdd(root, centroid)) return false;
        }

        return true;
    }

    /// <summary>Appends a centroid for which the capacity has room.</summary>
    public void Append(nint root, Centroid centroid)
    {
        ref TDigestHead head = ref ChangeHead<TDigestHead>(root);
        int size = Unsafe.SizeOf<Centroid>();
        if (head.Count * size == TableOf(root, 0).Length) ResizeTable(root, Math.Min(2 * head.Count, head.Capacity) * size);
        head.Count++;
        head.Weight += centroid.Weight;
        CentroidsOf(root)[^1] = centroid;
    }

    /// <summary>A digest is saved in one piece, because it is sorted for that.</summary>
    public override long PieceCountOf(nint root) => 1;

    /// <inheritdoc/>
    protected override void SaveHead(nint root, ModuleWriter to)
    {
        TDigestHead head = HeadOf(root);
        to.Double(head.Compression);
        to.Double(head.Min);
        to.Double(head.Max);
        to.Unsigned((ulong)head.Capacity);
        to.Unsigned((ulong)head.Count);
        to.Unsigned(0);
        to.Unsigned((ulong)head.Compressions);
        to.Double(head.Weight);
        to.Double(0);
        Centroid[] rented = ArrayPool<Centroid>.Shared.Rent(head.Count);
        Span<Centroid> sorted = rented.AsSpan(0, head.Count);
        CentroidsOf(root).CopyTo(sorted);
        Centroids.Sort(sorted);
        foreach (Centroid centroid in sorted) to.Double(centroid.Mean);
        foreach (Centroid centroid in sorted) to.Double(centroid.Weight);
        ArrayPool<Centroid>.Shared.Return(rented);
    }

    private static Span<Centroid> CentroidsOf(nint root) => MemoryMarshal.Cast<byte, Centroid>(Raw(root, 0))[..HeadOf(root).Count];

    private void Compress(nint root)
    {
        ref TDigestHead head = ref ChangeHead<TDigestHead>(root);
        head.Count = Centroids.Compress(CentroidsOf(root), head.Weight, head.Compression);
        (head.NewCount, head.NewWeight) = (0, 0);
        head.Compressions++;
    }
}
