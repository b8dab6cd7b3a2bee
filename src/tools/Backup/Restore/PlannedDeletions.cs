using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.Linq;
using System.Security.Cryptography;

namespace Hexad.Backup;

/// <summary>The keys that a plan deletes, as hashes of 64 bits. A record may hold those, although users can read it.</summary>
public sealed class PlannedDeletions
{
    private const int HashDigits = 16;

    private readonly ulong[] _hashes;

    private PlannedDeletions(ulong[] hashes)
    {
        Array.Sort(hashes);
        _hashes = hashes;
    }

    public static PlannedDeletions None { get; } = new([]);

    public int Count => _hashes.Length;

    /// <summary>Damaged text stands for no key.</summary>
    public static PlannedDeletions Parse(string text) => text.All(char.IsAsciiHexDigit)
        ? new([.. text.Chunk(HashDigits).Select(static digits => Convert.ToUInt64(new string(digits), 16))])
        : None;

    public string Encode() => string.Concat(_hashes.Select(static hash => $"{hash:x16}"));

    internal static PlannedDeletions Of(IEnumerable<SourceKey> keys) => new([.. keys.Select(HashOf)]);

    internal bool Contains(SourceKey key) => Array.BinarySearch(_hashes, HashOf(key)) >= 0;

    private static ulong HashOf(SourceKey key) => BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(key.Name)) ^ (uint)key.Database;
}
