using System;
using System.Buffers;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Reconciling;

/// <summary>Names of keys. A long list is in a temporary file.</summary>
public sealed class KeyList(Budget budget)
{
    private const int BufferBytes = 16 << 10;

    private readonly ArrayBufferWriter<byte> _buffer = new();
    private string? _file;

    public long Count { get; private set; }

    public IEnumerable<SourceKey> Read()
    {
        if (_file is not null) Flush();
        using var reader = new BinaryReader(_file is null ? new MemoryStream(_buffer.WrittenSpan.ToArray())
            : Files.Open(_file, FileMode.Open, FileAccess.Read, FileShare.Read, BufferBytes));
        for (long i = 0; i < Count; i++) yield return new SourceKey(reader.ReadInt32(), reader.ReadBytes(reader.ReadInt32()));
    }

    internal void Add(SourceKey key)
    {
        _buffer.Write(BitConverter.GetBytes(key.Database));
        _buffer.Write(BitConverter.GetBytes(key.Name.Length));
        _buffer.Write(key.Name);
        Count++;
        if (_buffer.WrittenCount >= BufferBytes) Flush();
    }

    private void Flush()
    {
        if (_buffer.WrittenCount == 0) return;
        using (Stream file = Files.Open(_file ??= budget.NewFile(), FileMode.Append, FileAccess.Write)) file.Write(_buffer.WrittenSpan);
        _buffer.ResetWrittenCount();
    }
}

/// <summary>The keys that are included and not excluded. They are sorted into buckets by hash, of which one is in memory.</summary>
internal sealed class KeyDifference(long mostIncluded, Budget budget)
{
    private readonly (KeyList Included, KeyList Excluded)[] _buckets =
        [.. Enumerable.Range(0, 2 + (int)(mostIncluded / budget.NameCount)).Select(_ => (new KeyList(budget), new KeyList(budget)))];

    public void Include(SourceKey key) => _buckets[BucketOf(key)].Included.Add(key);

    public void Exclude(SourceKey key) => _buckets[BucketOf(key)].Excluded.Add(key);

    public IEnumerable<SourceKey> Read()
    {
        HashSet<SourceKey> keys = [];
        foreach ((KeyList included, KeyList excluded) in _buckets)
        {
            keys.Clear();
            keys.UnionWith(included.Read());
            keys.ExceptWith(excluded.Read());
            foreach (SourceKey key in keys) yield return key;
        }
    }

    private int BucketOf(SourceKey key) => (int)(Crc64.Of(key.Name) % (ulong)_buckets.Length);
}
