using System;
using System.Linq;
using System.Runtime.Intrinsics.X86;
using Hexad.Core;
using Xunit;

namespace Hexad.Structures.Tests;

public sealed unsafe class VectorKernelTests
{
    [Theory]
    [InlineData(16, false)]
    [InlineData(48, false)]
    [InlineData(272, false)]
    [InlineData(VectorShape.MaxDimensions, true)]
    public void Every_form_of_the_integer_product_is_exact(int length, bool isExtreme)
    {
        var random = new SeededRandom(1);
        sbyte[] Draw() => [.. Enumerable.Range(0, length).Select(_ => (sbyte)(isExtreme ? -127 : random.Below(255) - 127))];
        sbyte[] first = Draw(), second = Draw();
        long expected = first.Zip(second, (x, y) => (long)x * y).Sum();
        fixed (sbyte* a = first, b = second)
        {
            Assert.Equal(expected, VectorKernels.DotInt8Portable((byte*)a, (byte*)b, length));
            if (Ssse3.IsSupported) Assert.Equal(expected, VectorKernels.DotInt8Ssse3((byte*)a, (byte*)b, length));
            if (Avx2.IsSupported) Assert.Equal(expected, VectorKernels.DotInt8Avx2((byte*)a, (byte*)b, length));
        }
    }

    [Fact]
    public void Both_forms_of_the_float_product_have_the_bits_of_one_order_of_summation()
    {
        var random = new SeededRandom(2);
        for (int length = 4; length <= 400; length += 4)
        {
            float[] first = VectorBench.RandomVector(random, length), second = VectorBench.RandomVector(random, length);
            float[] lanes = new float[32], sums = new float[4];
            int blocks = length / 32 * 32;
            for (int i = 0; i < blocks; i++) lanes[i % 32] += first[i] * second[i];
            float Folded(int i) => lanes[i] + lanes[i + 8] + (lanes[i + 16] + lanes[i + 24]);
            for (int i = 0; i < 4; i++) sums[i] = Folded(i) + Folded(i + 4);
            for (int i = blocks; i < length; i++) sums[i % 4] += first[i] * second[i];
            float expected = sums[0] + sums[1] + (sums[2] + sums[3]);
            fixed (float* a = first, b = second)
            {
                Assert.Equal(expected, VectorKernels.DotFloat128((byte*)a, (byte*)b, length * sizeof(float)));
                Assert.Equal(expected, VectorKernels.DotFloat256((byte*)a, (byte*)b, length * sizeof(float)));
            }
        }
    }

    [Theory]
    [InlineData(Quantization.None, 1e-6)]
    [InlineData(Quantization.Int8, 0.01)]
    public void A_distance_is_one_minus_the_cosine(Quantization quantization, double tolerance)
    {
        var random = new SeededRandom(3);
        foreach (int dimensions in (int[])[1, 3, 17, 100, 301])
        {
            float[] a = VectorBench.RandomVector(random, dimensions), b = VectorBench.RandomVector(random, dimensions);
            using var bench = new VectorBench(new VectorShape(dimensions, quantization, 16, 0));
            bench.Add("a", a);
            double cosine = Dot(a, b) / Math.Sqrt(Dot(a, a) * Dot(b, b));
            Assert.Equal(1 - cosine, bench.Nearest(b, 1, 1)[0].Distance, tolerance);
        }

        static double Dot(float[] a, float[] b) => a.Zip(b, (x, y) => (double)x * y).Sum();
    }

    [Fact]
    public void A_binary_distance_is_twice_the_share_of_different_signs()
    {
        using var bench = new VectorBench(new VectorShape(200, Quantization.Binary, 16, 0));
        bench.Add("a", [.. Enumerable.Repeat(1f, 200)]);
        Assert.Equal(0.5f, bench.Nearest([.. Enumerable.Range(0, 200).Select(i => i % 4 == 3 ? -1f : 9f)], 1, 1)[0].Distance);
    }
}
