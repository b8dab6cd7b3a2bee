using System;
using System.Buffers.Binary;
using System.Numerics;

namespace Hexad.Serving;

/// <summary>The keys of one call as a set of fixed size. When it is full, every key counts as a member.</summary>
public sealed class KeyHashes
{
    private const int Capacity = 2048;

    private readonly uint[] _hashes = new uint[Capacity];

    public int Count { get; private set; }

    public bool IsFull => Count == Capacity;

    internal ReadOnlySpan<uint> All => _hashes.AsSpan(0, Count);

    public static uint Of(ReadOnlySpan<byte> key)
    {
        uint hash = uint.MaxValue;
        for (; key.Length >= sizeof(ulong); key = key[sizeof(ulong)..])
            hash = BitOperations.Crc32C(hash, BinaryPrimitives.ReadUInt64LittleEndian(key));
        foreach (byte each in key) hash = BitOperations.Crc32C(hash, each);
        return hash;
    }

    public void Clear() => Count = 0;

    /// <summary>Returns whether the key is new.</summary>
    public bool Add(ReadOnlySpan<byte> key)
    {
        uint hash = Of(key);
        if (IsFull || All.Contains(hash)) return false;
        _hashes[Count++] = hash;
        return true;
    }
}
