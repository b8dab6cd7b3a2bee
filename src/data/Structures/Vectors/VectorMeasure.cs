namespace Hexad.Structures;

/// <summary>
/// How a graph compares two vectors. All but the first are for the codes of a search index (<see cref="EncodedVector.Quantize"/>).
/// </summary>
public enum VectorMeasure : byte
{
    /// <summary>One minus the cosine, as in the vector sets of Redis.</summary>
    Cosine,

    /// <summary>The square of the Euclidean distance.</summary>
    Euclidean,

    /// <summary>
    /// The same after each vector has been divided by the square of its length. That brings the long vectors together, which are those
    /// that a search by <see cref="Product"/> finds.
    /// </summary>
    Inverted,

    /// <summary>The negated dot product. It is only for queries: links need a distance that is not negative.</summary>
    Product,
}
