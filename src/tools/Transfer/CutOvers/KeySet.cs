using System;
using System.Collections.Generic;
using Hexad.Backup;
using Hexad.Client;
using Hexad.Wire;

namespace Hexad.Transfer;

/// <summary>Names of keys in bounded memory. Older ones go to a temporary file, and may then be in the set more than once.</summary>
internal sealed class KeySet : IDisposable
{
    private const int MaxBytes = 16 << 20, OverheadBytes = 64;

    private readonly HashSet<SourceKey> _recent = [];
    private readonly Queue<int> _blockLengths = new();
    private readonly Spool _blocks = new();
    private long _bytes;

    /// <summary>Whether <see cref="HasRecently"/> knows all keys.</summary>
    public bool IsInMemory => _blockLengths.Count == 0;

    public void Add(SourceKey key)
    {
        if (!_recent.Add(key)) return;
        _bytes += key.Name.Length + OverheadBytes;
        if (_bytes < MaxBytes) return;
        FieldWriter fields = new FieldWriter().Number(_recent.Count);
        foreach (SourceKey recent in _recent) fields.Number(recent.Database).Bytes(recent.Name);
        byte[] block = fields.ToArray();
        _blocks.Write(block);
        _blockLengths.Enqueue(block.Length);
        _recent.Clear();
        _bytes = 0;
    }

    /// <summary>False also for a key that is only in the file.</summary>
    public bool HasRecently(SourceKey key) => _recent.Contains(key);

    /// <summary>All keys. They can be read only once, and none may be added meanwhile.</summary>
    public IEnumerable<SourceKey> Read()
    {
        foreach (SourceKey key in _recent) yield return key;
        while (_blockLengths.TryDequeue(out int length))
            foreach (SourceKey key in ReadBlock(length)) yield return key;
    }

    public void Dispose() => _blocks.Dispose();

    private SourceKey[] ReadBlock(int length)
    {
        byte[] block = new byte[length];
        for (int at = 0; at < length;) at += _blocks.Read(block.AsSpan(at)).Length;
        var fields = new FieldReader(block);
        var keys = new SourceKey[fields.Count()];
        for (int i = 0; i < keys.Length; i++) keys[i] = new SourceKey(fields.UpTo(int.MaxValue), fields.Bytes().ToArray());
        return keys;
    }
}
