using System;
using System.Buffers.Binary;
using System.Linq;
using System.Security.Cryptography;
using Hexad.Client;

namespace Hexad.Reconciling;

/// <summary>The keys that a shown plan writes and deletes. No later attempt changes others.</summary>
public sealed record PlannedChanges(PlannedKeys Writes, PlannedKeys Deletions)
{
    public static PlannedChanges None { get; } = new(PlannedKeys.None, PlannedKeys.None);

    public int HashCount => Writes.HashCount + Deletions.HashCount;
}

/// <summary>Some keys, or all but some, as hashes of 64 bits. A record may hold those, although users can read it.</summary>
public sealed class PlannedKeys
{
    private const int HashDigits = 16;
    private const string ComplementMark = "all-but-";

    private readonly ulong[] _hashes;
    private readonly bool _isComplement;

    private PlannedKeys(ulong[] hashes, bool isComplement)
    {
        Array.Sort(hashes);
        (_hashes, _isComplement) = (hashes, isComplement);
    }

    public static PlannedKeys None { get; } = new([], isComplement: false);

    public int HashCount => _hashes.Length;

    /// <summary>Damaged text stands for no key.</summary>
    public static PlannedKeys Parse(string text)
    {
        bool isComplement = text.StartsWith(ComplementMark, StringComparison.Ordinal);
        string hashes = isComplement ? text[ComplementMark.Length..] : text;
        return hashes.All(char.IsAsciiHexDigit)
            ? new([.. hashes.Chunk(HashDigits).Select(static digits => Convert.ToUInt64(new string(digits), 16))], isComplement)
            : None;
    }

    public string Encode() => (_isComplement ? ComplementMark : "") + string.Concat(_hashes.Select(static hash => $"{hash:x16}"));

    internal static PlannedKeys Of(KeyList keys) => new(HashesOf(keys), isComplement: false);

    internal static PlannedKeys AllBut(KeyList keys) => new(HashesOf(keys), isComplement: true);

    internal bool Contains(SourceKey key) => Contains(key.Database, key.Name);

    internal bool Contains(int database, ReadOnlySpan<byte> name) =>
        (HashCount > 0 && Array.BinarySearch(_hashes, HashOf(database, name)) >= 0) != _isComplement;

    private static ulong[] HashesOf(KeyList keys) => [.. keys.Read().Select(static key => HashOf(key.Database, key.Name))];

    private static ulong HashOf(int database, ReadOnlySpan<byte> name) =>
        BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(name)) ^ (uint)database;
}
