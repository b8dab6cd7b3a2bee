using System;
using System.Numerics;

namespace Hexad.Structures;

/// <summary>
/// The matrix that reduces the dimensions of a vector (REDUCE): one row of weights for each component of the result.
///
/// As Redis: a new matrix is the upper left corner of a Walsh-Hadamard matrix, and a row is summed from left to right. So a VADD that
/// either server propagates has the same result in the other.
/// </summary>
public static class VectorProjection
{
    /// <summary>Writes the weights of a new matrix with rows of <paramref name="width"/> weights.</summary>
    public static void Fill(Span<float> matrix, int width)
    {
        float weight = (float)(1 / Math.Sqrt(width));
        for (int row = 0; row < matrix.Length / width; row++)
        {
            Span<float> weights = matrix.Slice(row * width, width);
            for (int column = 0; column < weights.Length; column++)
                weights[column] = (1 - 2 * (BitOperations.PopCount((uint)(row & column)) & 1)) * weight;
        }
    }

    /// <summary>Multiplies the matrix with <paramref name="input"/>.</summary>
    public static void Apply(ReadOnlySpan<float> matrix, ReadOnlySpan<float> input, Span<float> output)
    {
        // Each addition waits for the one before it, so four rows are summed at a time. The last row stands in for missing ones.
        int width = input.Length, last = output.Length - 1;
        for (int a = 0; a <= last; a += 4)
        {
            int b = Math.Min(a + 1, last), c = Math.Min(a + 2, last), d = Math.Min(a + 3, last);
            ReadOnlySpan<float> rowA = matrix.Slice(a * width, width), rowB = matrix.Slice(b * width, width);
            ReadOnlySpan<float> rowC = matrix.Slice(c * width, width), rowD = matrix.Slice(d * width, width);
            float sumA = 0, sumB = 0, sumC = 0, sumD = 0;
            for (int i = 0; i < input.Length; i++)
            {
                sumA += rowA[i] * input[i];
                sumB += rowB[i] * input[i];
                sumC += rowC[i] * input[i];
                sumD += rowD[i] * input[i];
            }

            (output[a], output[b], output[c], output[d]) = (sumA, sumB, sumC, sumD);
        }
    }
}
