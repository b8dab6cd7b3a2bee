namespace Hexad.Structures;

/// <summary>How the components of a vector are stored, with the numbers that RDB files use.</summary>
public enum Quantization : byte
{
    /// <summary>32-bit floats.</summary>
    None = 0,

    /// <summary>One signed byte each, from -127 to 127, in proportion to the largest component.</summary>
    Int8 = 1,

    /// <summary>One bit each: whether the component is positive.</summary>
    Binary = 2,
}

/// <summary>What the first element fixes for a whole vector set.</summary>
/// <param name="Dimensions">The number of components that are stored.</param>
/// <param name="Quantization">How they are stored.</param>
/// <param name="Links">The M of HNSW: the number of links of an element on an upper layer. The base layer has twice as many.</param>
/// <param name="InputDimensions">The number of components before the projection; 0 without one.</param>
public readonly record struct VectorShape(int Dimensions, Quantization Quantization, int Links, int InputDimensions)
{
    public const int MaxDimensions = 65536;
    public const int MinLinks = 4;
    public const int DefaultLinks = 16;
    public const int MaxLinks = 4096;

    /// <summary>The largest projection matrix: 64 MB.</summary>
    public const int MaxProjectionCells = 1 << 24;

    /// <summary>The size of a vector in files and replies.</summary>
    public int VectorBytes => Quantization switch
    {
        Quantization.None => Dimensions * sizeof(float),
        Quantization.Int8 => Dimensions,
        _ => (Dimensions + 63) / 64 * sizeof(ulong),
    };

    /// <summary>The size of a vector in memory, where zeros fill it up to whole registers of 16 bytes.</summary>
    public int PaddedBytes => (VectorBytes + 15) & ~15;

    /// <summary>The number of weights in the projection matrix.</summary>
    public long ProjectionCells => (long)InputDimensions * Dimensions;

    /// <summary>The number of links from which an element is full on a layer.</summary>
    public int LinksOn(int layer) => layer == 0 ? 2 * Links : Links;
}
