// A t-digest: one table of centroids, which grows up to 6 × compression + 10. Observations are appended as centroids of weight 1, and
// all are compressed when the table is full.
//
//   file    compression, min, max, capacity, centroids, 0, compressions, weight, 0, the means, the weights          as RedisBloom
//
// RedisBloom also compresses a digest whenever it is read or saved. Here a read compresses a copy, and a file has all centroids, sorted.
// So a digest depends on its writes alone, and is the same on a replica and after a restart.
using System;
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
        BeforeChange(TDigestCapture.AllCentroids);
        ChangeHead<TDigestHead>(root) = head;
        if (TableCountOf(root) == 0) AddTable(root, FirstRoom * Unsafe.SizeOf<Centroid>());
        else ResizeTable(root, FirstRoom * Unsafe.SizeOf<Centroid>());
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

    /// <summary>While a digest is loaded: sets the weight of a centroid that was appended without one, and moves it to a place.</summary>
    public static void Weigh(nint root, int appended, int place, long weight)
    {
        CentroidsOf(root)[place] = CentroidsOf(root)[appended] with { Weight = weight };
        Head<TDigestHead>(root).Weight += weight;
    }

    /// <summary>While a digest is loaded: drops the centroids from a place on.</summary>
    public static void Truncate(nint root, int count) => Head<TDigestHead>(root).Count = count;

    /// <summary>A small digest is saved in one piece, because it is sorted for that. A large one has its own capture.</summary>
    public override long PieceCountOf(nint root) => 1;

    /// <inheritdoc/>
    public override NodeCapture BeginCapture(nint root) => new TDigestCapture(root);

    /// <inheritdoc/>
    protected override void SaveHead(nint root, ModuleWriter to)
    {
        using var capture = new TDigestCapture(root);
        capture.Copy(to, int.MaxValue);
    }

    internal static Span<Centroid> CentroidsOf(nint root) => MemoryMarshal.Cast<byte, Centroid>(Raw(root, 0))[..HeadOf(root).Count];

    private void Compress(nint root)
    {
        BeforeChange(TDigestCapture.AllCentroids);
        ref TDigestHead head = ref ChangeHead<TDigestHead>(root);
        head.Count = Centroids.Compress(CentroidsOf(root), head.Weight, head.Compression);
        (head.NewCount, head.NewWeight) = (0, 0);
        head.Compressions++;
    }
}
