using System;
using System.Buffers.Binary;

namespace Hexad.Core;

/// <summary>MurmurHash2 by Austin Appleby, in the public domain. Stored sketches and filters depend on its exact results.</summary>
public static class Murmur
{
    /// <summary>MurmurHash2.</summary>
    public static uint Hash32(ReadOnlySpan<byte> bytes, uint seed)
    {
        const uint M = 0x5BD1E995;
        uint hash = seed ^ (uint)bytes.Length;
        for (; bytes.Length >= 4; bytes = bytes[4..])
        {
            uint word = BinaryPrimitives.ReadUInt32LittleEndian(bytes) * M;
            hash = hash * M ^ (word ^ word >> 24) * M;
        }

        if (!bytes.IsEmpty) hash = (hash ^ (uint)Rest(bytes)) * M;
        hash = (hash ^ hash >> 13) * M;
        return hash ^ hash >> 15;
    }

    /// <summary>MurmurHash64A.</summary>
    public static ulong Hash64(ReadOnlySpan<byte> bytes, ulong seed)
    {
        const ulong M = 0xC6A4A7935BD1E995;
        const int R = 47;
        ulong hash = seed ^ (ulong)bytes.Length * M;
        for (; bytes.Length >= 8; bytes = bytes[8..])
        {
            ulong word = BinaryPrimitives.ReadUInt64LittleEndian(bytes) * M;
            hash = (hash ^ (word ^ word >> R) * M) * M;
        }

        if (!bytes.IsEmpty) hash = (hash ^ Rest(bytes)) * M;
        hash = (hash ^ hash >> R) * M;
        return hash ^ hash >> R;
    }

    private static ulong Rest(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length >= 4)
        {
            ulong last = BinaryPrimitives.ReadUInt32LittleEndian(bytes[^4..]);
            return BinaryPrimitives.ReadUInt32LittleEndian(bytes) | last << 8 * (bytes.Length - 4);
        }

        ulong rest = 0;
        for (int i = bytes.Length - 1; i >= 0; i--) rest = rest << 8 | bytes[i];
        return rest;
    }
}
