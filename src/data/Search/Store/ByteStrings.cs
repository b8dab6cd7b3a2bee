using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;

namespace Hexad.Search;

/// <summary>Compares arrays of bytes by their contents, and finds them by spans.</summary>
public sealed class ByteStrings : IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>, IComparer<byte[]>
{
    public static ByteStrings Comparer { get; } = new();

    public int Compare(byte[]? x, byte[]? y) => x.AsSpan().SequenceCompareTo(y);

    public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

    public bool Equals(ReadOnlySpan<byte> alternate, byte[] other) => alternate.SequenceEqual(other);

    public int GetHashCode(byte[] obj) => GetHashCode(obj.AsSpan());

    // The hash of strings has a secret seed, and takes whole characters.
    public int GetHashCode(ReadOnlySpan<byte> alternate) =>
        string.GetHashCode(MemoryMarshal.Cast<byte, char>(alternate)) + (alternate.Length % 2 == 0 ? 0 : alternate[^1] + 1);

    public byte[] Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();
}
