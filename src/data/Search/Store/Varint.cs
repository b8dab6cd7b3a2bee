using System;
using System.Runtime.CompilerServices;

namespace Hexad.Search;

/// <summary>Unsigned numbers in groups of seven bits, the lowest first. The top bit of a byte says that another follows.</summary>
internal static class Varint
{
    public const int MaxBytes = 10;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int Write(Span<byte> to, ulong value)
    {
        int at = 0;
        for (; value >= 0x80; value >>= 7) to[at++] = (byte)(value | 0x80);
        to[at] = (byte)value;
        return at + 1;
    }

    /// <summary>Reads a number. At the end of the bytes it stops, and leaves <paramref name="at"/> beyond their length.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ulong Read(ReadOnlySpan<byte> bytes, scoped ref int at)
    {
        ulong value = 0;
        for (int shift = 0; ; shift += 7)
        {
            int index = at++;
            if ((uint)index >= (uint)bytes.Length) return value;
            value |= (ulong)(bytes[index] & 0x7F) << shift;
            if (bytes[index] < 0x80) return value;
        }
    }
}
