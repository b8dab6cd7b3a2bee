using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Persistence.Rdb;

/// <summary>
/// Keys decoded from a file, one record after the other in one buffer, on their way from the worker that decodes to
/// the node that stores them.
///
/// <code>
/// record:  total u32 | database u32 | type u8 | facts u8 | frequency u8 | encoding u8 | key length u32
///          | expiry i64 | idle i64 | items i64 | key | value
/// </code>
///
/// A value of many elements, or a long string, comes in several records, one right after the other, in this batch or the next ones.
/// </summary>
public sealed class RdbBatch : IDisposable
{
    internal const int HeaderBytes = 40;
    internal const byte HasExpiry = 1, HasIdle = 2, HasFrequency = 4, Continues = 8, HasMore = 16, IsCompressed = 32;
    private const int FactsAt = 9;

    private readonly ElementBuffer _bytes = new();
    private int _begun;
    private byte _facts;

    /// <summary>Number of records.</summary>
    public int Count { get; private set; }

    /// <summary>The size of the records.</summary>
    public int Length => _bytes.Length;

    /// <summary>The sources of libraries of functions that were found.</summary>
    public List<byte[]> Libraries { get; } = [];

    /// <summary>The definitions and parts of indexes that were found.</summary>
    public List<SearchRecord> SearchRecords { get; } = [];

    /// <summary>The names, as a message shows them, of the first few keys of the file whose collection has no elements.</summary>
    public List<string> EmptyNames { get; } = [];

    /// <summary>Forgets all records.</summary>
    public void Clear()
    {
        Libraries.Clear();
        SearchRecords.Clear();
        EmptyNames.Clear();
        Count = 0;
        _bytes.Clear();
    }

    /// <summary>Forgets all records and gives the memory back.</summary>
    public void Dispose()
    {
        Clear();
        _bytes.Dispose();
    }

    /// <summary>Goes over the records.</summary>
    public Enumerator GetEnumerator() => new(_bytes.Bytes);

    /// <summary>Begins a record. Its value is added to the returned buffer, up to <see cref="Finish"/> or <see cref="Abandon"/>.</summary>
    internal ElementBuffer Begin(
        int database, ObjectType type, ObjectEncoding encoding, in RdbKeyFacts facts, ReadOnlySpan<byte> key, long items = 1,
        bool isFirst = true)
    {
        _begun = _bytes.Length;
        _facts = (byte)((facts.ExpiryMs is null ? 0 : HasExpiry) | (facts.IdleSeconds is null ? 0 : HasIdle)
            | (facts.Frequency is null ? 0 : HasFrequency) | (isFirst ? 0 : Continues));
        Span<byte> header = stackalloc byte[HeaderBytes];
        BinaryPrimitives.WriteInt32LittleEndian(header[4..], database);
        header[8] = (byte)type;
        header[10] = facts.Frequency ?? 0;
        header[11] = (byte)encoding;
        BinaryPrimitives.WriteInt32LittleEndian(header[12..], key.Length);
        BinaryPrimitives.WriteInt64LittleEndian(header[16..], facts.ExpiryMs ?? 0);
        BinaryPrimitives.WriteInt64LittleEndian(header[24..], facts.IdleSeconds ?? 0);
        BinaryPrimitives.WriteInt64LittleEndian(header[32..], items);
        _bytes.AddRaw(header);
        _bytes.AddRaw(key);
        return _bytes;
    }

    /// <summary>
    /// Adds a string; with <paramref name="expandedBytes"/>, <paramref name="text"/> is compressed (<see cref="RdbCursor.Value"/>).
    /// </summary>
    internal void AddString(int database, in RdbKeyFacts facts, ReadOnlySpan<byte> key, ReadOnlySpan<byte> text, int expandedBytes)
    {
        Begin(database, ObjectType.String, ObjectEncoding.Raw, facts, key, expandedBytes > 0 ? expandedBytes : 1).AddRaw(text);
        if (expandedBytes > 0) _facts |= IsCompressed;
        Finish();
    }

    internal void Finish(bool hasMore = false)
    {
        if (hasMore) _facts |= HasMore;
        Span<byte> total = stackalloc byte[4];
        BinaryPrimitives.WriteInt32LittleEndian(total, _bytes.Length - _begun);
        _bytes.Overwrite(_begun, total);
        _bytes.Overwrite(_begun + FactsAt, [_facts]);
        Count++;
    }

    /// <summary>The record that has begun is none.</summary>
    internal void Abandon() => _bytes.Truncate(_begun);

    /// <summary>Walks over the records of a batch.</summary>
    public ref struct Enumerator
    {
        private ReadOnlySpan<byte> _rest;
        private ReadOnlySpan<byte> _record;

        internal Enumerator(ReadOnlySpan<byte> bytes) => _rest = bytes;

        /// <summary>The record at hand.</summary>
        public readonly RdbRecord Current => new(_record);

        /// <summary>Goes to the next record; false when there is none.</summary>
        public bool MoveNext()
        {
            if (_rest.IsEmpty) return false;
            int total = BinaryPrimitives.ReadInt32LittleEndian(_rest);
            _record = _rest[..total];
            _rest = _rest[total..];
            return true;
        }
    }
}

/// <summary>What precedes a key in the file.</summary>
internal struct RdbKeyFacts
{
    public long? ExpiryMs;
    public long? IdleSeconds;
    public byte? Frequency;

    /// <summary>Whether anything is known.</summary>
    public readonly bool IsAny => ExpiryMs is not null || IdleSeconds is not null || Frequency is not null;
}

/// <summary>One key of a batch.</summary>
public readonly ref struct RdbRecord
{
    private readonly ReadOnlySpan<byte> _bytes;

    internal RdbRecord(ReadOnlySpan<byte> bytes) => _bytes = bytes;

    /// <summary>The database it belongs to, as the file has it: there may be no such database.</summary>
    public int Database => BinaryPrimitives.ReadInt32LittleEndian(_bytes[4..]);

    /// <summary>What kind of value it is.</summary>
    public ObjectType Type => (ObjectType)_bytes[8];

    /// <summary>
    /// How <see cref="Value"/> is to be read: a string's bytes (whatever the encoding), a packed value's block, or items.
    /// </summary>
    public ObjectEncoding Encoding => (ObjectEncoding)_bytes[11];

    /// <summary>Whether the value begins here; else this is a further part of the record before.</summary>
    public bool IsFirst => (_bytes[9] & RdbBatch.Continues) == 0;

    /// <summary>Whether the value ends here; else the next record is a further part of it.</summary>
    public bool IsLast => (_bytes[9] & RdbBatch.HasMore) == 0;

    /// <summary>For a string that is compressed with LZF: how many bytes it expands to, as has been checked. Else 0.</summary>
    public int ExpandedBytes => (_bytes[9] & RdbBatch.IsCompressed) == 0 ? 0 : (int)BinaryPrimitives.ReadInt64LittleEndian(_bytes[32..]);

    /// <summary>Number of elements of all parts together according to the file, which is not checked.</summary>
    public long ItemCount => BinaryPrimitives.ReadInt64LittleEndian(_bytes[32..]);

    /// <summary>When it expires; false when never.</summary>
    public bool TryGetExpiry(out UnixMs expiry)
    {
        expiry = new UnixMs(BinaryPrimitives.ReadInt64LittleEndian(_bytes[16..]));
        return (_bytes[9] & RdbBatch.HasExpiry) != 0;
    }

    /// <summary>Seconds for which it was idle when it was saved; false when the file does not say.</summary>
    public bool TryGetIdle(out long seconds)
    {
        seconds = BinaryPrimitives.ReadInt64LittleEndian(_bytes[24..]);
        return (_bytes[9] & RdbBatch.HasIdle) != 0;
    }

    /// <summary>Its counter of use, 0 to 255; false when the file does not say.</summary>
    public bool TryGetFrequency(out int frequency)
    {
        frequency = _bytes[10];
        return (_bytes[9] & RdbBatch.HasFrequency) != 0;
    }

    /// <summary>The key.</summary>
    public ReadOnlySpan<byte> Key => _bytes.Slice(RdbBatch.HeaderBytes, KeyLength);

    /// <summary>
    /// The value or a part of it: a string's bytes, a packed value's block, or items (see <see cref="ElementBuffer"/>; a list may also have
    /// single elements: kind 0 and bytes).
    /// </summary>
    public ReadOnlySpan<byte> Value => _bytes[(RdbBatch.HeaderBytes + KeyLength)..];

    private int KeyLength => BinaryPrimitives.ReadInt32LittleEndian(_bytes[12..]);
}
