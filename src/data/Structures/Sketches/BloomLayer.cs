using System;

namespace Hexad.Structures;

/// <summary>The options of a Bloom filter, with the bits that files have.</summary>
[Flags]
public enum BloomOptions
{
    None = 0,

    /// <summary>Layers have the bits that they need. Without it, their number is a power of two, as in the oldest filters.</summary>
    ExactSize = 1,

    /// <summary>Hashes have 64 bits. Without it, 32.</summary>
    WideHash = 4,

    /// <summary>A full filter refuses items.</summary>
    NonScaling = 8,
}

/// <summary>One layer of a Bloom filter: an array of bits for a certain number of items.</summary>
/// <param name="Capacity">The number of items that it is made for.</param>
/// <param name="Count">The number of items that it has.</param>
/// <param name="ErrorRate">The share of false positives when it is full.</param>
/// <param name="BitsPerItem">What this rate takes.</param>
/// <param name="HashCount">The number of bits that an item sets.</param>
/// <param name="Power">If not 0, only the first 2^Power bits are used.</param>
public record struct BloomLayer(long Capacity, long Count, double ErrorRate, double BitsPerItem, int HashCount, byte Power)
{
    /// <summary>No rate that a double can hold takes more.</summary>
    private const int MaxHashCount = 1100;

    // The sizes of stored filters follow from these roundings of ln 2 and its square.
    private const double Ln2 = 0.693147180559945, Ln2Squared = 0.480453013918201;

    /// <summary>Computes an empty layer and the size of its table. Returns false if it would be beyond the limit.</summary>
    public static bool TryPlan(double capacity, double errorRate, BloomOptions options, out BloomLayer layer, out long bytes)
    {
        (layer, bytes) = (default, 0);
        double perItem = -Math.Log(errorRate) / Ln2Squared, needed = capacity * perItem;
        if (!(capacity >= 1 && needed > 0 && needed <= 8 * SketchTables.MaxBytes)) return false;
        layer = new BloomLayer((long)capacity, 0, errorRate, perItem, (int)Math.Ceiling(Ln2 * perItem), 0);
        long bits = Math.Max(1, (long)needed);
        if ((options & BloomOptions.ExactSize) == 0)
        {
            layer.Power = (byte)Math.Max(0, Math.ILogB(needed) + 1);
            bits = 1L << layer.Power;
            layer.Capacity += (long)((long)(bits - needed) / perItem);
        }

        bytes = (bits + 63) / 64 * 8;
        return bytes <= SketchTables.MaxBytes;
    }

    /// <summary>Whether a layer that was loaded makes sense for a table of this size.</summary>
    public readonly bool Fits(long bytes) =>
        bytes is > 0 and <= SketchTables.MaxBytes && ErrorRate is > 0 and < 1 && Capacity is >= 0 and < 1L << 50
        && Count is >= 0 and < 1L << 50 && HashCount is > 0 and <= MaxHashCount && HashCount == Math.Ceiling(Ln2 * BitsPerItem)
        && Power < 40 && 1L << Power <= 8 * bytes;
}
