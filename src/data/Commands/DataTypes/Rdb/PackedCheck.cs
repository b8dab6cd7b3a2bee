// Validates listpacks from files and payloads as sets, hashes or sorted sets: well-formed, in pairs if necessary, without duplicate
// members, and with scores in order.
using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Text;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class PackedCheck
{
    /// <summary>A set: no duplicate members.</summary>
    public static bool IsSet(ReadOnlySpan<byte> pack) => Listpack.Validate(pack) && AreUnique(pack, stride: 1);

    /// <summary>A hash: fields and values, no duplicate fields.</summary>
    public static bool IsHash(ReadOnlySpan<byte> pack) =>
        Listpack.Validate(pack, out int count) && count % 2 == 0 && AreUnique(pack, stride: 2);

    /// <summary>A hash with fields that expire: fields, values and expiration times in order, no duplicate fields.</summary>
    public static bool IsExpiringHash(ReadOnlySpan<byte> pack) => ExpiringPack.IsValid(pack) && AreUnique(pack, stride: 3);

    /// <summary>A sorted set: members and scores, no duplicate members, in order of score and member.</summary>
    public static bool IsSortedSet(ReadOnlySpan<byte> pack)
    {
        if (!Listpack.Validate(pack, out int count) || count % 2 != 0) return false;
        double last = double.NegativeInfinity;
        for (int at = Listpack.First(pack); at != Listpack.None; at = Listpack.Next(pack, at))
        {
            at = Listpack.Next(pack, at);
            if (!PackedScore.TryRead(pack, at, out double score) || score < last) return false;
            last = score;
        }

        return AreUnique(pack, stride: 2);
    }

    private static bool AreUnique(ReadOnlySpan<byte> pack, int stride) => HashesDiffer(pack, stride) || TextsDiffer(pack, stride);

    // False also if there are too many members to compare each with each.
    private static bool HashesDiffer(ReadOnlySpan<byte> pack, int stride)
    {
        const int MaxMembers = 512;
        int members = Listpack.Count(pack) / stride, count = 0;
        if (members > MaxMembers) return false;
        Span<uint> hashes = stackalloc uint[members];
        ulong seenBits = 0;
        for (int at = Listpack.First(pack); at != Listpack.None; at = After(pack, at, stride))
        {
            uint hash = HashOf(Listpack.Read(pack, at));
            ulong bit = 1UL << (int)(hash % 64);
            if ((seenBits & bit) != 0 && hashes[..count].Contains(hash)) return false;
            seenBits |= bit;
            hashes[count++] = hash;
        }

        return true;
    }

    // An integer and its digits are the same member. Most other members are covered by their first and last eight bytes.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint HashOf(ListpackElement member)
    {
        if (member is { IsInteger: false, Bytes: { Length: >= 8 and <= 16 } text } && text[0] > '9')
        {
            uint start = BitOperations.Crc32C((uint)text.Length, BinaryPrimitives.ReadUInt64LittleEndian(text));
            return BitOperations.Crc32C(start, BinaryPrimitives.ReadUInt64LittleEndian(text[^8..]));
        }

        return member.TryInteger(out long integer) ? (uint)integer : (uint)Murmur.Hash64(member.Bytes, 0);
    }

    private static bool TextsDiffer(ReadOnlySpan<byte> pack, int stride)
    {
        Span<byte> digits = stackalloc byte[24];
        var seen = new HashSet<string>(StringComparer.Ordinal);
        int index = 0;
        for (int at = Listpack.First(pack); at != Listpack.None; at = Listpack.Next(pack, at), index++)
        {
            if (index % stride == 0 && !seen.Add(Encoding.Latin1.GetString(Listpack.Read(pack, at).WriteText(digits)))) return false;
        }

        return true;
    }

    private static int After(ReadOnlySpan<byte> pack, int at, int stride)
    {
        for (int i = 0; i < stride && at != Listpack.None; i++) at = Listpack.Next(pack, at);
        return at;
    }
}
