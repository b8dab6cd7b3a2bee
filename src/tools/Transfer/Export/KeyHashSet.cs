using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.Security.Cryptography;
using Hexad.Backup;
using Hexad.Client;

namespace Hexad.Transfer;

/// <summary>
/// A set of keys that takes eight bytes for each. With a hundred million members, it mistakes one in 10^11 other keys for a member.
/// Each set has its own salt, so the next one makes other mistakes.
/// </summary>
internal sealed class KeyHashSet : IDisposable
{
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly long _salt = BitConverter.ToInt64(Ambient.RandomBytes(sizeof(long)));
    private readonly List<long> _hashes = [];
    private int _sortedCount;

    public void Add(SourceKey key) => _hashes.Add(HashOf(key));

    /// <summary>The first call after an addition sorts the set.</summary>
    public bool Has(SourceKey key)
    {
        if (_sortedCount < _hashes.Count) _hashes.Sort();
        _sortedCount = _hashes.Count;
        return _hashes.BinarySearch(HashOf(key)) >= 0;
    }

    public void Dispose() => _hash.Dispose();

    private long HashOf(SourceKey key)
    {
        Span<byte> bytes = stackalloc byte[SHA256.HashSizeInBytes];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, _salt ^ key.Database);
        _hash.AppendData(bytes[..sizeof(long)]);
        _hash.AppendData(key.Name);
        _hash.GetHashAndReset(bytes);
        return BinaryPrimitives.ReadInt64LittleEndian(bytes);
    }
}
