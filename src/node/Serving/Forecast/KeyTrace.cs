using System;
using System.Linq;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>The keys of the running call, in buffers that the next call uses again. Of many similar keys it keeps the first.</summary>
public sealed class KeyTrace(KeySlots slots)
{
    private const int FewKeys = 16, MaxKeys = 64, MaxKeyBytes = 256, SiblingCount = 10;

    private readonly KeyBuffer _kept = new(), _largest = new();
    private long _largestBytes;
    private SlotIndex _firstSlot;

    public int Count => _kept.Count;

    public bool SpansSlots { get; private set; }

    /// <summary>Whether it had no room for a key that is unlike the others.</summary>
    public bool IsIncomplete { get; private set; }

    /// <summary>The memory of the keys that were added with their database.</summary>
    public long ValueBytes { get; private set; }

    /// <summary>The key with most of that memory; empty without any.</summary>
    public ReadOnlySpan<byte> LargestKey => _largestBytes > 0 ? _largest[0] : [];

    public KeyHashes Hashes { get; } = new();

    public ReadOnlySpan<byte> this[int index] => _kept[index];

    public void Clear()
    {
        _kept.Clear();
        Hashes.Clear();
        (SpansSlots, IsIncomplete, ValueBytes, _largestBytes) = (false, false, 0, 0);
    }

    /// <summary>With a database, the values that the call reads are measured.</summary>
    public void Add(CommandRow row, in Arguments call, Database? measured)
    {
        for (var keys = new CallKeys(row, call); keys.MoveNext();)
            if ((keys.Flags & KeyFlags.NotKey) == 0) Add(call[keys.Position], (keys.Flags & KeyFlags.Overwrite) == 0 ? measured : null);
    }

    public void Add(ReadOnlySpan<byte> key, Database? measured)
    {
        bool isNew = Hashes.Add(key);
        if (!isNew && !Hashes.IsFull) return;
        if (isNew && measured is { } database && database.PeekRaw(key) is { Found: true } entry) AddValue(key, database.MemoryUsage(entry));
        if (Count == 0) _firstSlot = slots.Of(key);
        bool isFirstElsewhere = Count > 0 && !SpansSlots && slots.Of(key) != _firstSlot;
        SpansSlots |= isFirstElsewhere;
        key = key[..Math.Min(key.Length, MaxKeyBytes)];
        if (!isFirstElsewhere && Count >= FewKeys && HasSimilar(key)) return;
        if (isFirstElsewhere || Count < MaxKeys) _kept.Add(key);
        else IsIncomplete = true;
    }

    public byte[][] ToArrays() => [.. Enumerable.Range(0, Count).Select(index => _kept[index].ToArray())];

    private void AddValue(ReadOnlySpan<byte> key, long bytes)
    {
        ValueBytes += bytes;
        if (bytes <= _largestBytes) return;
        _largestBytes = bytes;
        _largest.Clear();
        _largest.Add(key[..Math.Min(key.Length, MaxKeyBytes)]);
    }

    // A prefix ends before a number, and before a segment in which many keys differ.
    private bool HasSimilar(ReadOnlySpan<byte> key)
    {
        int digit = key.IndexOfAnyInRange((byte)'0', (byte)'9'), shared = int.MaxValue;
        for (int i = Count - 1; i >= 0 && digit > 0; i--)
            if (_kept[i].StartsWith(key[..digit])) return true;
        ReadOnlySpan<byte> last = _kept[Count - 1];
        for (int i = Count - SiblingCount; i < Count - 1; i++) shared = Math.Min(shared, last.CommonPrefixLength(_kept[i]));
        int separator = last[..shared].LastIndexOfAny(":_-./"u8);
        return separator > 0 && key.StartsWith(last[..(separator + 1)]);
    }
}
