using System;
using System.Collections.Generic;
using System.IO;
using System.IO.Compression;
using System.Linq;
using System.Numerics;
using System.Runtime.InteropServices;

namespace Hexad.Bench.VectorSearch;

/// <summary>The images of Fashion-MNIST (Zalando Research) as vectors, and the true nearest ones of each query.</summary>
internal sealed class Images
{
    public const int Dimensions = 784, Wanted = 10;

    private readonly float[][] _distances;

    public Images(string directory, int size, int queryCount)
    {
        Vectors = Read(Path.Combine(directory, "train-images-idx3-ubyte.gz"), size);
        Queries = Read(Path.Combine(directory, "t10k-images-idx3-ubyte.gz"), queryCount);
        _distances = Array.ConvertAll(Queries, _ => new float[Vectors.Length]);
        foreach ((int image, float[] vector) in Vectors.Index())
        {
            for (int query = 0; query < Queries.Length; query++) _distances[query][image] = Distance(Queries[query], vector);
        }
    }

    /// <summary>The filters: each passes the images whose numbers are multiples of it.</summary>
    public static int[] Strides { get; } = [1, 2, 20, 1000];

    public float[][] Vectors { get; }

    public float[][] Queries { get; }

    public static byte[] BlobOf(float[] vector) => MemoryMarshal.AsBytes(vector.AsSpan()).ToArray();

    public int[][] Truth(int stride) => Array.ConvertAll(_distances, distances =>
        Enumerable.Sequence(0, distances.Length - 1, stride).OrderBy(image => distances[image]).Take(Wanted).ToArray());

    private static float[][] Read(string path, int count)
    {
        using var file = new GZipStream(File.OpenRead(path), CompressionMode.Decompress);
        file.ReadExactly(new byte[16]);
        var images = new List<float[]>();
        for (byte[] pixels = new byte[Dimensions]; images.Count < count; images.Add(Array.ConvertAll(pixels, static p => (float)p)))
            file.ReadExactly(pixels);
        return [.. images];
    }

    private static float Distance(float[] a, float[] b)
    {
        Vector<float> sum = default;
        for (int i = 0; i < Dimensions; i += Vector<float>.Count)
        {
            Vector<float> difference = new Vector<float>(a, i) - new Vector<float>(b, i);
            sum += difference * difference;
        }

        return Vector.Sum(sum);
    }
}
