using System;
using System.Buffers.Binary;
using System.Numerics;

namespace Hexad.Core;

/// <summary>SHA-1 (FIPS 180-4), for the digests of scripts and datasets. Not for secrets.</summary>
public static class Sha1
{
    /// <summary>The length of a digest, in bytes.</summary>
    public const int Length = 20;

    /// <summary>Writes the digest of <paramref name="data"/> to the first 20 bytes of <paramref name="digest"/>.</summary>
    public static void Of(ReadOnlySpan<byte> data, Span<byte> digest)
    {
        Span<uint> state = [0x67452301, 0xEFCDAB89, 0x98BADCFE, 0x10325476, 0xC3D2E1F0];
        BlockDigest.Write(data, state, Block, digest);
    }

    private static void Block(Span<uint> state, ReadOnlySpan<byte> block)
    {
        Span<uint> w = stackalloc uint[80];
        for (int i = 0; i < 16; i++) w[i] = BinaryPrimitives.ReadUInt32BigEndian(block[(i * 4)..]);
        for (int i = 16; i < 80; i++) w[i] = BitOperations.RotateLeft(w[i - 3] ^ w[i - 8] ^ w[i - 14] ^ w[i - 16], 1);
        (uint a, uint b, uint c, uint d, uint e) = (state[0], state[1], state[2], state[3], state[4]);
        foreach (uint word in w[..20]) (a, b, c, d, e) = (Next(a, d ^ (b & (c ^ d)), e + word + 0x5A827999), a, Turned(b), c, d);
        foreach (uint word in w[20..40]) (a, b, c, d, e) = (Next(a, b ^ c ^ d, e + word + 0x6ED9EBA1), a, Turned(b), c, d);
        foreach (uint word in w[40..60]) (a, b, c, d, e) = (Next(a, (b & c) | (d & (b | c)), e + word + 0x8F1BBCDC), a, Turned(b), c, d);
        foreach (uint word in w[60..]) (a, b, c, d, e) = (Next(a, b ^ c ^ d, e + word + 0xCA62C1D6), a, Turned(b), c, d);
        state[0] += a;
        state[1] += b;
        state[2] += c;
        state[3] += d;
        state[4] += e;
    }

    private static uint Next(uint a, uint mixed, uint rest) => rest + mixed + BitOperations.RotateLeft(a, 5);

    private static uint Turned(uint b) => BitOperations.RotateLeft(b, 30);
}
