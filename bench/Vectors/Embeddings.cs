using System;
using System.Linq;
using System.Numerics;
using System.Runtime.InteropServices;

namespace Hexad.Bench.Vectors;

/// <summary>
/// Synthetic vectors of length 1 from a fixed seed. Like embeddings of texts, they have fewer degrees of freedom than dimensions: points
/// around 100 overlapping topics in 32 dimensions are mapped into the full space, and get some noise there.
/// </summary>
internal sealed class Embeddings
{
    private const int Topics = 100;
    private const int Freedom = 32;
    private const float Noise = 0.5f;

    private readonly Random _random = new(1);
    private readonly float[][] _topics;
    private readonly float[][] _mapping;

    public Embeddings(int dimensions)
    {
        _topics = [.. Enumerable.Range(0, Topics).Select(_ => Normals(Freedom))];
        _mapping = [.. Enumerable.Range(0, dimensions).Select(_ => Normals(Freedom))];
    }

    public float[][] Take(int count) => [.. Enumerable.Range(0, count).Select(_ => Next())];

    /// <summary>The indexes of the vectors that are nearest to a query, before any quantization.</summary>
    public static int[] Nearest(float[][] vectors, float[] query, int count) =>
        [.. Enumerable.Range(0, vectors.Length).OrderByDescending(i => Dot(vectors[i], query)).Take(count)];

    public static byte[] BlobOf(float[] vector) => MemoryMarshal.AsBytes(vector.AsSpan()).ToArray();

    private float[] Next()
    {
        float[] point = [.. _topics[_random.Next(Topics)].Select(center => center + Normal())];
        float[] vector = Array.ConvertAll(_mapping, row => Dot(row, point) + Noise * Normal());
        float norm = MathF.Sqrt(Dot(vector, vector));
        return Array.ConvertAll(vector, component => component / norm);
    }

    private float[] Normals(int count) => [.. Enumerable.Range(0, count).Select(_ => Normal())];

    private float Normal() => MathF.Sqrt(-2 * MathF.Log(1 - _random.NextSingle())) * MathF.Cos(MathF.Tau * _random.NextSingle());

    private static float Dot(float[] a, float[] b)
    {
        Vector<float> sums = default;
        int i = 0;
        for (; i + Vector<float>.Count <= a.Length; i += Vector<float>.Count) sums += new Vector<float>(a, i) * new Vector<float>(b, i);
        float sum = Vector.Sum(sums);
        for (; i < a.Length; i++) sum += a[i] * b[i];
        return sum;
    }
}
