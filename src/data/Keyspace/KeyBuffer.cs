using System;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Keyspace;

/// <summary>
/// Copies of keys, so that the keyspace may change while they are used. Made once and
/// used again and again: it keeps its room. Many keys are in several blocks, since no array holds more than 2 GB.
/// </summary>
public sealed class KeyBuffer
{
    private const int BlockBytes = 16 << 20;

    private readonly List<byte[]> _fullBlocks = [];
    private byte[] _bytes = new byte[1024];
    private (int Block, int Start, int Length)[] _places = new (int, int, int)[64];
    private int _length;

    /// <summary>How many keys there are.</summary>
    public int Count { get; private set; }

    /// <summary>The key at <paramref name="index"/>; valid until the next <see cref="Add"/> or <see cref="Clear"/>.</summary>
    public ReadOnlySpan<byte> this[int index]
    {
        get
        {
            Invariant.That((uint)index < (uint)Count);
            (int block, int start, int length) = _places[index];
            return (block == _fullBlocks.Count ? _bytes : _fullBlocks[block]).AsSpan(start, length);
        }
    }

    /// <summary>Forgets all keys.</summary>
    public void Clear()
    {
        (Count, _length) = (0, 0);
        _fullBlocks.Clear();
    }

    /// <summary>Forgets all keys, and gives back the room that very many or very long ones have taken.</summary>
    public void Shrink()
    {
        const int KeptBytes = 64 * 1024, KeptKeys = 4096;
        Clear();
        if (_bytes.Length > KeptBytes) _bytes = new byte[KeptBytes];
        if (_places.Length > KeptKeys) _places = new (int, int, int)[KeptKeys];
    }

    /// <summary>Forgets the keys from <paramref name="count"/> on.</summary>
    public void Truncate(int count)
    {
        Invariant.That(count <= Count);
        Count = count;
    }

    /// <summary>Adds a copy of <paramref name="key"/>.</summary>
    public void Add(ReadOnlySpan<byte> key)
    {
        if (_bytes.Length - _length < key.Length) MakeRoom(key.Length);
        if (_places.Length == Count) Array.Resize(ref _places, Count * 2);
        ShortBytes.Copy(key, _bytes.AsSpan(_length));
        _places[Count++] = (_fullBlocks.Count, _length, key.Length);
        _length += key.Length;
    }

    private void MakeRoom(int bytes)
    {
        if (bytes <= BlockBytes - _length)
        {
            Array.Resize(ref _bytes, Math.Clamp(2 * _bytes.Length, _length + bytes, BlockBytes));
            return;
        }

        _fullBlocks.Add(_bytes);
        (_bytes, _length) = (new byte[Math.Max(bytes, BlockBytes)], 0);
    }
}

/// <summary>Called for each entry of a walk over keys. Must not change the keyspace.</summary>
public interface IEntryVisitor
{
    /// <summary>Sees one entry; false ends the walk.</summary>
    bool Visit(EntryRef entry);
}
