using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace Hexad.Structures;

/// <summary>
/// The inner loops of distances. All forms of a loop return the same bits, so nodes on different processors agree: integers are exact, and
/// floats are summed in 32 fixed lanes without fused multiplication.
///
/// The 256-bit forms run where the compiler may use AVX2: under the just-in-time compiler on a processor that has it, and in a program
/// compiled ahead of time for a baseline with AVX. For x86-64-v2, NativeAOT makes <c>Avx2.IsSupported</c> a constant false.
///
/// Contract: both vectors have <c>bytes</c> readable bytes, a multiple of 16. No signed byte is -128.
/// </summary>
internal static unsafe class VectorKernels
{
    private const int BlockBytes = 32 * sizeof(float);

    /// <summary>The dot product of signed bytes.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int DotInt8(byte* a, byte* b, int bytes) =>
        Avx2.IsSupported ? DotInt8Avx2(a, b, bytes) : Ssse3.IsSupported ? DotInt8Ssse3(a, b, bytes) : DotInt8Portable(a, b, bytes);

    /// <summary>The dot product of floats.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static float DotFloat(byte* a, byte* b, int bytes) => Avx2.IsSupported ? DotFloat256(a, b, bytes) : DotFloat128(a, b, bytes);

    /// <summary>The number of bits that differ.</summary>
    public static int DifferentBits(byte* a, byte* b, int bytes)
    {
        int count = 0;
        for (nint at = 0; at < bytes; at += 16)
        {
            count += BitOperations.PopCount(*(ulong*)(a + at) ^ *(ulong*)(b + at))
                + BitOperations.PopCount(*(ulong*)(a + at + 8) ^ *(ulong*)(b + at + 8));
        }

        return count;
    }

    internal static int DotInt8Avx2(byte* a, byte* b, int bytes)
    {
        Vector256<int> sum = default;
        byte* end = a + bytes;
        for (; a + 128 <= end; a += 128, b += 128)
            sum += WideProducts(a, b) + WideProducts(a + 32, b + 32) + (WideProducts(a + 64, b + 64) + WideProducts(a + 96, b + 96));
        for (; a + 32 <= end; a += 32, b += 32) sum += WideProducts(a, b);
        Vector128<int> half = sum.GetLower() + sum.GetUpper();
        return Vector128.Sum(a < end ? half + Int8Products(a, b) : half);
    }

    internal static int DotInt8Ssse3(byte* a, byte* b, int bytes)
    {
        Vector128<int> sum = default;
        byte* end = a + bytes;
        for (; a + 64 <= end; a += 64, b += 64)
            sum += Int8Products(a, b) + Int8Products(a + 16, b + 16) + (Int8Products(a + 32, b + 32) + Int8Products(a + 48, b + 48));
        for (; a < end; a += 16, b += 16) sum += Int8Products(a, b);
        return Vector128.Sum(sum);
    }

    internal static int DotInt8Portable(byte* a, byte* b, int bytes)
    {
        Vector128<int> sum = default;
        for (nint at = 0; at < bytes; at += 16)
        {
            Vector128<sbyte> x = Vector128.Load((sbyte*)(a + at)), y = Vector128.Load((sbyte*)(b + at));
            Vector128<short> pairs = Vector128.WidenLower(x) * Vector128.WidenLower(y) + Vector128.WidenUpper(x) * Vector128.WidenUpper(y);
            sum += Vector128.WidenLower(pairs) + Vector128.WidenUpper(pairs);
        }

        return Vector128.Sum(sum);
    }

    internal static float DotFloat256(byte* a, byte* b, int bytes)
    {
        Vector256<float> s0 = default, s1 = default, s2 = default, s3 = default;
        byte* end = a + bytes;
        for (; a + BlockBytes <= end; a += BlockBytes, b += BlockBytes)
        {
            s0 += Vector256.Load((float*)a) * Vector256.Load((float*)b);
            s1 += Vector256.Load((float*)(a + 32)) * Vector256.Load((float*)(b + 32));
            s2 += Vector256.Load((float*)(a + 64)) * Vector256.Load((float*)(b + 64));
            s3 += Vector256.Load((float*)(a + 96)) * Vector256.Load((float*)(b + 96));
        }

        Vector256<float> sum = s0 + s1 + (s2 + s3);
        return FinishFloats(sum.GetLower() + sum.GetUpper(), a, b, end);
    }

    internal static float DotFloat128(byte* a, byte* b, int bytes)
    {
        Vector128<float> s0 = default, s1 = default, s2 = default, s3 = default, s4 = default, s5 = default, s6 = default, s7 = default;
        byte* end = a + bytes;
        for (; a + BlockBytes <= end; a += BlockBytes, b += BlockBytes)
        {
            s0 += FloatProducts(a, b);
            s1 += FloatProducts(a + 16, b + 16);
            s2 += FloatProducts(a + 32, b + 32);
            s3 += FloatProducts(a + 48, b + 48);
            s4 += FloatProducts(a + 64, b + 64);
            s5 += FloatProducts(a + 80, b + 80);
            s6 += FloatProducts(a + 96, b + 96);
            s7 += FloatProducts(a + 112, b + 112);
        }

        return FinishFloats(s0 + s2 + (s4 + s6) + (s1 + s3 + (s5 + s7)), a, b, end);
    }

    // The instruction multiplies unsigned with signed bytes, so the sign of one factor moves to the other. Two products fit 16 bits.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector128<int> Int8Products(byte* a, byte* b)
    {
        Vector128<sbyte> x = Vector128.Load((sbyte*)a), y = Vector128.Load((sbyte*)b);
        return Sse2.MultiplyAddAdjacent(Ssse3.MultiplyAddAdjacent(Ssse3.Abs(x), Ssse3.Sign(y, x)), Vector128<short>.One);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<int> WideProducts(byte* a, byte* b)
    {
        Vector256<sbyte> x = Vector256.Load((sbyte*)a), y = Vector256.Load((sbyte*)b);
        return Avx2.MultiplyAddAdjacent(Avx2.MultiplyAddAdjacent(Avx2.Abs(x), Avx2.Sign(y, x)), Vector256<short>.One);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector128<float> FloatProducts(byte* a, byte* b) => Vector128.Load((float*)a) * Vector128.Load((float*)b);

    // Vector128.Sum leaves the order of its additions to the platform.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static float FinishFloats(Vector128<float> sum, byte* a, byte* b, byte* end)
    {
        for (; a < end; a += 16, b += 16) sum += FloatProducts(a, b);
        return sum[0] + sum[1] + (sum[2] + sum[3]);
    }
}
