// The payload of DUMP and RESTORE: one value as RDB has it, the RDB version and a checksum.
//
//   payload = type value  version u16  crc64 u64        little end first; the checksum covers all before it
using System;
using System.Buffers.Binary;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Persistence.Rdb;

/// <summary>What a payload came to.</summary>
public enum PayloadFault
{
    /// <summary>It is good.</summary>
    None,

    /// <summary>Its version is not supported, or its checksum is wrong.</summary>
    BadVersionOrChecksum,

    /// <summary>Its value is invalid, or has a type that is not supported.</summary>
    BadFormat,
}

/// <summary>Writes payloads: whole, or in pieces if the caller takes <see cref="Written"/> and calls <see cref="Forget"/>.</summary>
public sealed class DumpPayload : IDisposable
{
    private readonly RdbBuffer _buffer = new();
    private readonly RdbCodecs _codecs = new();
    private ObjectType _type;
    private ObjectEncoding _encoding;
    private RdbForm _written;
    private ulong _crc;

    /// <summary>Whether long strings are compressed, as in files.</summary>
    public bool Compresses
    {
        get => _buffer.Compresses;
        set => _buffer.Compresses = value;
    }

    /// <summary>The form of what is written, at least: a value that has none in it is written in the lowest that has one.</summary>
    public RdbForm Form { get; set; } = RdbForm.Lowest;

    /// <summary>A buffer in which the caller can put the parts together.</summary>
    public ElementBuffer Items { get; } = new();

    /// <summary>The bytes of the payload since it began, or since <see cref="Forget"/>.</summary>
    public ReadOnlySpan<byte> Written => _buffer.Written;

    /// <summary>The size of <see cref="Written"/>, and of a string without a rehearsal that waits for its last piece.</summary>
    public long HeldBytes => _buffer.HeldBytes;

    /// <summary>The version in the footer of the payload that has begun.</summary>
    public int Version => _written.Version;

    /// <summary>Drops <see cref="Written"/>. The checksum still covers it.</summary>
    public void Forget()
    {
        _crc = Crc64.Continue(_crc, _buffer.Written);
        _buffer.Clear();
    }

    /// <summary>Adds the next record of a snapshot. The first part of a value begins its payload, and the last one ends it.</summary>
    public void Add(SnapshotRecord record)
    {
        if (record.IsFirst) Begin(record.Type, record.Encoding, record.ItemCount, record.Value);
        _codecs[record.Type].Write(_buffer, _written, record);
        if (record.IsLast) End();
    }

    /// <summary>Measures a part before its payload begins (see <see cref="SnapshotWalk.Rehearses"/>).</summary>
    public void Rehearse(ObjectType type, ReadOnlySpan<byte> part) => _codecs[type].Rehearse(_buffer, part);

    /// <summary>Adds a piece of a value that is a string.</summary>
    public void TextPiece(ReadOnlySpan<byte> piece, bool isLast) => _buffer.Pieces.Write(piece, isLast);

    /// <summary>Begins the payload of a value whose parts follow by <see cref="Part"/>; the first is needed here already.</summary>
    public void Begin(ObjectType type, ObjectEncoding encoding, long items, ReadOnlySpan<byte> firstPart)
    {
        _buffer.Clear();
        (_type, _encoding, _crc) = (type, encoding, 0);
        bool expires = encoding == ObjectEncoding.HashTableWithExpiry
            || (encoding == ObjectEncoding.ListpackWithExpiry && ExpiringPack.FirstExpiryOf(firstPart) != 0);
        _written = (expires ? Form.WithExpiringFields : Form).With(DataTypes.Of(type));
        if (encoding == ObjectEncoding.ExtendedStream) _written = _written.WithExtendedStreams;
        RdbCodec codec = _codecs[type];
        _buffer.Byte(codec.CodeOf(encoding, _written));
        codec.BeginWrite(_buffer, _written, encoding, items, firstPart);
        codec.WriteKey(_buffer, []);
    }

    /// <summary>Adds a part of the value (see <see cref="Keyspace.SnapshotRecord.Value"/>).</summary>
    public void Part(ReadOnlySpan<byte> part) => _codecs[_type].Write(_buffer, _written, _encoding, part);

    /// <summary>Ends the payload; it is valid until the next begins.</summary>
    public ReadOnlySpan<byte> End()
    {
        _codecs[_type].EndWrite(_buffer);
        _buffer.Int16((ushort)_written.Version);
        _buffer.Int64(Crc64.Continue(_crc, _buffer.Written));
        return _buffer.Written;
    }

    /// <summary>Writes the checksum of a payload's other bytes into its last eight.</summary>
    public static void Seal(Span<byte> payload) => BinaryPrimitives.WriteUInt64LittleEndian(payload[^8..], Crc64.Of(payload[..^8]));

    /// <summary>Gives up a payload that has begun, and gives its memory back. The next payload can follow.</summary>
    public void Dispose() => _buffer.Dispose();
}

/// <summary>What payloads are decoded with, one after the other.</summary>
public sealed class PayloadBuffers : IDisposable
{
    /// <summary>What has been decoded.</summary>
    public RdbBatch Batch { get; init; } = new();

    internal GrowableBuffer Scratch { get; } = new();

    internal GrowableBuffer OtherScratch { get; } = new();

    /// <summary>The reader of the last payload, if that was short and valid: no value is open in it.</summary>
    internal RdbValueReader? SpareReader { get; set; }

    /// <summary>Forgets what has been decoded, and gives the memory of a large payload back. The next payload can follow.</summary>
    public void Dispose()
    {
        Batch.Dispose();
        Scratch.Dispose();
        OtherScratch.Dispose();
    }
}

/// <summary>
/// Reads a payload part by part, so that a value of many parts is never in memory beside its parts: as long as <see cref="TryRead"/> is
/// true, the batch has one more record, under an empty key. Then <see cref="Fault"/> says whether that was all of a value.
/// </summary>
public ref struct PayloadReader
{
    private const int FooterBytes = 10;
    private const int ShortBytes = 16 * 1024;
    private readonly PayloadBuffers _buffers;
    private readonly RdbFlavour _flavour;
    private RdbCursor _cursor;
    private RdbValueReader? _value;
    private byte _type;

    /// <summary>Begins; with <paramref name="checksChecksum"/> false the payload's checksum is not looked at.</summary>
    public PayloadReader(ReadOnlySpan<byte> payload, bool checksChecksum, PayloadBuffers buffers)
    {
        _buffers = buffers;
        Fault = PayloadFault.BadVersionOrChecksum;
        if (payload.Length < FooterBytes) return;
        ReadOnlySpan<byte> footer = payload[^FooterBytes..];
        int version = BinaryPrimitives.ReadUInt16LittleEndian(footer);
        if (!RdbVersion.IsReadable(version)) return;
        ulong stored = BinaryPrimitives.ReadUInt64LittleEndian(footer[2..]);
        if (checksChecksum && stored != Crc64.Of(payload[..^8])) return;
        Fault = PayloadFault.None;
        _flavour = version >= RdbVersion.OldestValkey ? RdbFlavour.Valkey : RdbFlavour.Redis;
        _cursor = new RdbCursor(payload[..^FooterBytes]) { HasAll = true };
    }

    /// <summary>What is wrong with the payload, as far as it has been read.</summary>
    public PayloadFault Fault { get; private set; }

    /// <summary>After <see cref="PayloadFault.BadFormat"/>: what is wrong with the value, as far as anybody could say.</summary>
    public string Why { get; private set; } = "";

    /// <summary>After <see cref="PayloadFault.BadFormat"/>: the name of the type, if another server has it and Hexad does not.</summary>
    public string? UnsupportedType { get; private set; }

    /// <summary>The value of a payload that is a short string, which may lie in <paramref name="scratch"/>; false for any other.</summary>
    public static bool TryReadString(ReadOnlySpan<byte> payload, GrowableBuffer scratch, out ReadOnlySpan<byte> text)
    {
        text = default;
        if (payload.Length <= FooterBytes || payload[0] != RdbType.String) return false;
        var cursor = new RdbCursor(payload[1..^FooterBytes]) { HasAll = true };
        text = cursor.Value(scratch, out int expandedBytes);
        return cursor.IsGood && cursor.IsAtEnd && expandedBytes == 0;
    }

    /// <summary>
    /// Adds the next part of the value to a batch; false when there is none: the value is whole, or <see cref="Fault"/> says why not.
    /// </summary>
    public bool TryRead()
    {
        if (Fault != PayloadFault.None || _value is { IsOpen: false } || (_value is null && _cursor.Place > 0)) return false;
        bool isFirst = _value is null;
        if (isFirst) _type = _cursor.Byte();
        bool isPart = isFirst && _type == RdbType.String ? TryString() : TryPart(isFirst);
        bool isOver = _value is not { IsOpen: true };
        if (isPart && _cursor.IsGood && (!isOver || _cursor.IsAtEnd)) return true;
        Fault = PayloadFault.BadFormat;
        Why = _cursor.Why ?? $"Invalid value of type {_type}: unexpected data at byte {_cursor.Place} of a payload.";
        return false;
    }

    private bool Unsupported()
    {
        UnsupportedType = RdbType.NameOfUnsupported(_type, _flavour, _cursor);
        if (UnsupportedType is not null) _cursor.Refuse($"It has a value of type {UnsupportedType}, which Hexad does not support.");
        return false;
    }

    private bool TryString()
    {
        ReadOnlySpan<byte> text = _cursor.Value(_buffers.Scratch, out int expandedBytes);
        if (_cursor.IsGood) _buffers.Batch.AddString(0, default, default, text, expandedBytes);
        return _cursor.IsGood;
    }

    private bool TryPart(bool isFirst)
    {
        if (isFirst)
        {
            if (!_cursor.IsGood) return false;
            _value = _buffers.SpareReader ?? new RdbValueReader(_buffers.Scratch, _buffers.OtherScratch);
            _buffers.SpareReader = null;
            if (!_value.TryBegin(_type, _flavour, ref _cursor)) return Unsupported();
            if (!_cursor.IsGood || _value.WasEmpty) return false;
        }

        RdbBatch batch = _buffers.Batch;
        _value!.Read(ref _cursor, batch.Begin(0, _value.Type, _value.Encoding, default, default, _value.ItemCount, isFirst));
        if (_cursor.IsGood && !_value.WasEmpty)
        {
            batch.Finish(hasMore: _value.IsOpen);
            if (!_value.IsOpen && _cursor.Place <= ShortBytes) _buffers.SpareReader = _value;
            return true;
        }

        batch.Abandon();
        return false;
    }
}
