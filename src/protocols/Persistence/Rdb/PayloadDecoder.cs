using System;
using System.Buffers.Binary;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Structures;
using Hexad.Wire;

namespace Hexad.Persistence.Rdb;

/// <summary>Reads one DUMP payload that arrives in pieces of any size, and keeps only an element whose end has not come.</summary>
public sealed class PayloadDecoder : IDisposable
{
    private const int FooterBytes = 10;

    private readonly InputBuffer _kept = new();
    private readonly GrowableBuffer _scratch = new();
    private readonly GrowableBuffer _otherScratch = new();
    private readonly ElementBuffer _items = new();
    private readonly RdbValueReader _value;
    private readonly int _version;
    private long _wantedBytes;
    private ulong _crc;
    private bool _hasBegun;
    private bool _hasParts;

    /// <param name="version">The version in the footer, which decides how the value is read.</param>
    public PayloadDecoder(int version)
    {
        _value = new RdbValueReader(_scratch, _otherScratch);
        _version = version;
        if (!RdbVersion.IsReadable(version)) Fault = $"Can't handle RDB format version {version}";
    }

    /// <summary>What is wrong with the payload, as far as it has been read; null if nothing is.</summary>
    public string? Fault { get; private set; }

    /// <summary>Whether the footer has been read, and is right.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>
    /// Reads the next part, which is valid until the next call, and takes what it has used from the front of the piece. Returns false if
    /// the bytes so far have no more parts; it then needs the piece no longer.
    /// </summary>
    public bool TryRead(scoped ref ReadOnlySpan<byte> piece, out ValuePart part)
    {
        part = default;
        if (_kept.Length > 0) Keep(ref piece);
        while (Fault is null && !IsComplete && (long)_kept.Length + piece.Length >= _wantedBytes)
        {
            ReadOnlySpan<byte> unread = piece.IsEmpty ? _kept.Waiting : piece;
            var cursor = new RdbCursor(unread);
            bool isPart = Step(ref cursor);
            _wantedBytes = cursor.Wanted;
            if (cursor.State == CursorState.Bad) Fault = cursor.Why ?? "The payload has unexpected data.";
            if (!cursor.IsGood) break;
            _crc = Crc64.Continue(_crc, unread[..cursor.Place]);
            if (piece.IsEmpty) _kept.Consume(cursor.Place);
            else piece = piece[cursor.Place..];
            if (!isPart) continue;
            part = new ValuePart(_value.Type, _value.Encoding, _items.Bytes, !_hasParts, !_value.IsOpen, _value.ItemCount);
            return _hasParts = true;
        }

        if (IsComplete && _kept.Length + piece.Length > 0) (Fault, IsComplete) = ("The payload has data after its checksum.", false);
        if (Fault is null) Keep(ref piece);
        return false;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _kept.Release();
        _scratch.Dispose();
        _otherScratch.Dispose();
        _items.Dispose();
    }

    private void Keep(scoped ref ReadOnlySpan<byte> piece)
    {
        _kept.Append(piece, _wantedBytes);
        piece = default;
    }

    // Returns whether it has read a part.
    private bool Step(ref RdbCursor cursor)
    {
        bool isPart = false;
        _items.Clear();
        if (!_hasBegun) Begin(ref cursor);
        else if (_value.IsOpen) isPart = _value.Read(ref cursor, _items) || !_value.IsOpen;
        else ReadFooter(ref cursor);
        if (_value.WasEmpty) cursor.Refuse("The value in the payload has no elements.");
        return isPart;
    }

    private void Begin(ref RdbCursor cursor)
    {
        byte type = cursor.Byte();
        RdbFlavour flavour = _version >= RdbVersion.OldestValkey ? RdbFlavour.Valkey : RdbFlavour.Redis;
        if (cursor.IsGood && !_value.TryBegin(type, flavour, ref cursor))
        {
            string name = RdbType.NameOfUnsupported(type, flavour, cursor) ?? $"{type}";
            cursor.Refuse($"The payload has a value of type {name}, which Hexad does not support.");
        }

        _hasBegun = cursor.IsGood;
    }

    private void ReadFooter(ref RdbCursor cursor)
    {
        ReadOnlySpan<byte> footer = cursor.Take(FooterBytes);
        if (!cursor.IsGood) return;
        IsComplete = BinaryPrimitives.ReadUInt16LittleEndian(footer) == _version
            && BinaryPrimitives.ReadUInt64LittleEndian(footer[2..]) == Crc64.Continue(_crc, footer[..2]);
        if (!IsComplete) cursor.Refuse("The version or the checksum of the payload is wrong.");
    }
}
