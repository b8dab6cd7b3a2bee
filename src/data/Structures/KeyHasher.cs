using System;
using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>
/// SipHash-1-3 (Aumasson and Bernstein, "SipHash: a fast short-input PRF", with one compression round and three finalization rounds) with a
/// random key of 128 bits. Clients that do not know the key cannot choose keys that collide, which would turn a hash table into a list. A
/// key of 16 bytes takes about 10 ns.
/// </summary>
public readonly struct KeyHasher
{
    private readonly ulong _k0;
    private readonly ulong _k1;

    /// <summary>A hasher with a random key.</summary>
    public KeyHasher(SeededRandom random) : this(random.Next(), random.Next())
    {
    }

    /// <summary>A hasher with this key.</summary>
    public KeyHasher(ulong k0, ulong k1) => (_k0, _k1) = (k0, k1);

    /// <summary>A hasher whose key follows from a text.</summary>
    public static KeyHasher OfSeed(string seed)
    {
        Span<byte> digest = stackalloc byte[SHA1.HashSizeInBytes];
        SHA1.HashData(System.Text.Encoding.UTF8.GetBytes(seed), digest);
        return new KeyHasher(BinaryPrimitives.ReadUInt64LittleEndian(digest), BinaryPrimitives.ReadUInt64LittleEndian(digest[8..]));
    }

    /// <summary>The hash of these bytes; all 64 bits are equally good.</summary>
    public ulong Hash(ReadOnlySpan<byte> bytes)
    {
        var state = new State(_k0, _k1);
        ulong last = (ulong)bytes.Length << 56;
        ref byte at = ref MemoryMarshal.GetReference(bytes);
        int whole = bytes.Length & ~7;
        for (int i = 0; i < whole; i += 8)
        {
            ulong argument = Unsafe.ReadUnaligned<ulong>(ref Unsafe.Add(ref at, i));
            if (!BitConverter.IsLittleEndian) argument = BinaryPrimitives.ReverseEndianness(argument);
            state.V3 ^= argument;
            state.Round();
            state.V0 ^= argument;
        }

        // The last eight bytes end with those that are left.
        if (whole == 0) last |= Tail(bytes);
        else last |= BinaryPrimitives.ReadUInt64LittleEndian(bytes[^8..]) >> 1 >> (63 - 8 * (bytes.Length & 7));
        state.V3 ^= last;
        state.Round();
        state.V0 ^= last;
        state.V2 ^= 0xFF;
        state.Round();
        state.Round();
        state.Round();
        return state.V0 ^ state.V1 ^ state.V2 ^ state.V3;
    }

    /// <summary>
    /// SipHash with any number of rounds in plain code. Tests compare it with the published vectors and with <see cref="Hash"/>.
    /// </summary>
    internal static ulong HashPlainly(ulong k0, ulong k1, ReadOnlySpan<byte> bytes, int compressionRounds, int finalRounds)
    {
        var state = new State(k0, k1);
        var padded = new byte[(bytes.Length / 8 + 1) * 8];
        bytes.CopyTo(padded);
        padded[^1] = (byte)bytes.Length;
        for (int i = 0; i < padded.Length; i += 8)
        {
            ulong argument = BinaryPrimitives.ReadUInt64LittleEndian(padded.AsSpan(i));
            state.V3 ^= argument;
            for (int round = 0; round < compressionRounds; round++) state.Round();
            state.V0 ^= argument;
        }

        state.V2 ^= 0xFF;
        for (int round = 0; round < finalRounds; round++) state.Round();
        return state.V0 ^ state.V1 ^ state.V2 ^ state.V3;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Tail(ReadOnlySpan<byte> bytes)
    {
        ulong argument = 0;
        for (int i = bytes.Length - 1; i >= 0; i--) argument = argument << 8 | bytes[i];
        return argument;
    }

    private struct State
    {
        public ulong V0, V1, V2, V3;

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public State(ulong k0, ulong k1)
        {
            V0 = k0 ^ 0x736F6D6570736575;
            V1 = k1 ^ 0x646F72616E646F6D;
            V2 = k0 ^ 0x6C7967656E657261;
            V3 = k1 ^ 0x7465646279746573;
        }

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public void Round()
        {
            V0 += V1;
            V2 += V3;
            V1 = BitOperations.RotateLeft(V1, 13) ^ V0;
            V3 = BitOperations.RotateLeft(V3, 16) ^ V2;
            V0 = BitOperations.RotateLeft(V0, 32);
            V2 += V1;
            V0 += V3;
            V1 = BitOperations.RotateLeft(V1, 17) ^ V2;
            V3 = BitOperations.RotateLeft(V3, 21) ^ V0;
            V2 = BitOperations.RotateLeft(V2, 32);
        }
    }
}
