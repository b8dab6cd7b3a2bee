using System;
using System.Security.Cryptography;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// A digest of 20 bytes that values are added to (DEBUG DIGEST-VALUE). <see cref="Mix"/> replaces it by SHA1(digest xor SHA1(data)), so
/// that the order of the data matters; <see cref="Xor"/> is for data without an order.
/// </summary>
public readonly ref struct ValueDigest(Span<byte> digest)
{
    private readonly Span<byte> _digest = digest[..SHA1.HashSizeInBytes];

    /// <summary>Adds a part of a value.</summary>
    public static void Add(Span<byte> digest, ObjectType type, ObjectEncoding encoding, ReadOnlySpan<byte> part) =>
        DataType.Of(type).Digest(new ValueDigest(digest), encoding, part);

    /// <summary>Adds data whose order matters.</summary>
    public void Mix(ReadOnlySpan<byte> data)
    {
        Xor(data);
        Span<byte> mixed = stackalloc byte[SHA1.HashSizeInBytes];
        SHA1.HashData(_digest, mixed);
        mixed.CopyTo(_digest);
    }

    /// <summary>Adds data whose order does not matter.</summary>
    public void Xor(ReadOnlySpan<byte> data)
    {
        Span<byte> hash = stackalloc byte[SHA1.HashSizeInBytes];
        SHA1.HashData(data, hash);
        for (int i = 0; i < hash.Length; i++) _digest[i] ^= hash[i];
    }

    /// <summary>Adds a pair, such as a field and its value. The order of pairs does not matter.</summary>
    public void XorPair(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second, bool expires = false)
    {
        Span<byte> own = stackalloc byte[SHA1.HashSizeInBytes];
        own.Clear();
        var pair = new ValueDigest(own);
        pair.Mix(first);
        pair.Mix(second);
        if (expires) pair.Xor("!!hexpire!!"u8);
        Xor(own);
    }
}
