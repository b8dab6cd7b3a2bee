using System;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Hexad.Core;

/// <summary>
/// Compares and copies bytes without a call if there are up to 32, as most keys and elements have: with one load from their start and one
/// from their end, which may overlap. Nothing outside the spans is read or written.
/// </summary>
public static class ShortBytes
{
    /// <summary>Whether both have the same bytes.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool Equal(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        int length = left.Length;
        if (length != right.Length) return false;
        ref byte a = ref MemoryMarshal.GetReference(left), b = ref MemoryMarshal.GetReference(right);
        if ((uint)(length - 8) <= 8)
            return ((At<ulong>(ref a, 0) ^ At<ulong>(ref b, 0)) | (At<ulong>(ref a, length - 8) ^ At<ulong>(ref b, length - 8))) == 0;
        if ((uint)(length - 4) <= 4)
            return ((At<uint>(ref a, 0) ^ At<uint>(ref b, 0)) | (At<uint>(ref a, length - 4) ^ At<uint>(ref b, length - 4))) == 0;
        return left.SequenceEqual(right);
    }

    /// <summary>Copies bytes to the start of a span that does not overlap them.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Copy(ReadOnlySpan<byte> from, Span<byte> to)
    {
        int length = from.Length;
        ref byte source = ref MemoryMarshal.GetReference(from), target = ref MemoryMarshal.GetReference(to[..length]);
        if ((uint)(length - 8) <= 8) CopyEnds<ulong>(ref source, ref target, length - 8);
        else if ((uint)(length - 16) <= 16) CopyEnds<Vector128<byte>>(ref source, ref target, length - 16);
        else if ((uint)(length - 4) <= 4) CopyEnds<uint>(ref source, ref target, length - 4);
        else from.CopyTo(to);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static T At<T>(ref byte bytes, int offset) where T : struct => Unsafe.ReadUnaligned<T>(ref Unsafe.Add(ref bytes, offset));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void CopyEnds<T>(ref byte source, ref byte target, int lastAt) where T : struct
    {
        Unsafe.WriteUnaligned(ref target, At<T>(ref source, 0));
        Unsafe.WriteUnaligned(ref Unsafe.Add(ref target, lastAt), At<T>(ref source, lastAt));
    }
}
