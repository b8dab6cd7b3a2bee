// The fields of messages between nodes, and of records that are stored.
//
//   Number                  seven bits a byte, the lowest first; the top bit says that another byte follows
//   Bytes, Text, Slots      their count as a Number, and then the items
//   Byte, UInt16 … Int64    fixed size, little-endian
//   Bytes32                 their count as an Int32, and then the bytes
//   Raw, RawText            no count: the message says where they end
using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.Text;
using Hexad.Core;

namespace Hexad.Wire;

/// <summary>Writes the fields that a <see cref="FieldReader"/> reads.</summary>
public sealed class FieldWriter(int capacity = FieldWriter.InitialBytes)
{
    private const int InitialBytes = 128, LongBytes = 4096, MaxNumberBytes = 10;

    private byte[] _buffer = GC.AllocateUninitializedArray<byte>(capacity);
    private int _used;

    // Long arrays are copied only once, into the result. Each has its position in the buffer.
    private List<(int Position, ReadOnlyMemory<byte> Bytes)>? _long;
    private int _longBytes;

    /// <summary>The number of bytes that have been written.</summary>
    public int Length => _used + _longBytes;

    /// <summary>What has been written, until the next change. Not after <see cref="Bytes(byte[])"/>.</summary>
    public ReadOnlySpan<byte> Written
    {
        get
        {
            Invariant.That(_long is null);
            return _buffer.AsSpan(0, _used);
        }
    }

    /// <summary>How much of the buffer an array of this length takes.</summary>
    public static int BufferedBytes(int length) => length < LongBytes ? length : 0;

    public FieldWriter Number(long number)
    {
        Span<byte> room = Append(MaxNumberBytes);
        int length = 0;
        ulong rest = (ulong)number;
        for (; rest >= 0x80; rest >>= 7) room[length++] = (byte)(rest | 0x80);
        room[length++] = (byte)rest;
        _used -= MaxNumberBytes - length;
        return this;
    }

    public FieldWriter Flag(bool flag) => Byte(flag ? (byte)1 : (byte)0);

    /// <summary>Its bytes are reversed, so that a round value is a short number.</summary>
    public FieldWriter Real(double value) => Number(BinaryPrimitives.ReverseEndianness(BitConverter.DoubleToInt64Bits(value)));

    public FieldWriter Bytes(ReadOnlySpan<byte> bytes) => Number(bytes.Length).Raw(bytes);

    /// <summary>The array must not change before <see cref="ToArray"/>.</summary>
    public FieldWriter Bytes(byte[] bytes) => Bytes(new ReadOnlyMemory<byte>(bytes));

    /// <inheritdoc cref="Bytes(byte[])"/>
    public FieldWriter Bytes(ReadOnlyMemory<byte> bytes) => Number(bytes.Length).RawPiece(bytes);

    /// <inheritdoc cref="Bytes(byte[])"/>
    public FieldWriter RawPiece(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length < LongBytes) return Raw(bytes.Span);
        (_long ??= []).Add((_used, bytes));
        _longBytes = checked(_longBytes + bytes.Length);
        return this;
    }

    public FieldWriter OptionalBytes(byte[]? bytes) => bytes is null ? Flag(false) : Flag(true).Bytes(bytes);

    /// <summary>A text with one byte for each character, as names of users and errors are kept.</summary>
    public FieldWriter Text(string text) => Number(text.Length).RawText(text);

    public FieldWriter Utf8Text(string text) => Bytes(LosslessUtf8.GetBytes(text));

    public FieldWriter Slots(ReadOnlySpan<int> slots)
    {
        Number(slots.Length);
        foreach (int slot in slots) Number(slot);
        return this;
    }

    public FieldWriter Byte(byte value)
    {
        Append(1)[0] = value;
        return this;
    }

    public FieldWriter UInt16(ushort value)
    {
        BinaryPrimitives.WriteUInt16LittleEndian(Append(sizeof(ushort)), value);
        return this;
    }

    public FieldWriter Int32(int value)
    {
        BinaryPrimitives.WriteInt32LittleEndian(Append(sizeof(int)), value);
        return this;
    }

    public FieldWriter Int64(long value)
    {
        BinaryPrimitives.WriteInt64LittleEndian(Append(sizeof(long)), value);
        return this;
    }

    public FieldWriter Bytes32(ReadOnlySpan<byte> bytes) => Int32(bytes.Length).Raw(bytes);

    public FieldWriter Raw(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Append(bytes.Length));
        return this;
    }

    /// <summary>One byte for each character.</summary>
    public FieldWriter RawText(ReadOnlySpan<char> text)
    {
        Encoding.Latin1.GetBytes(text, Append(text.Length));
        return this;
    }

    public byte[] ToArray()
    {
        if (_long is null) return _buffer.AsSpan(0, _used).ToArray();
        byte[] all = GC.AllocateUninitializedArray<byte>(Length);
        int at = 0;
        foreach (ReadOnlyMemory<byte> piece in ToPieces())
        {
            piece.CopyTo(all.AsMemory(at));
            at += piece.Length;
        }

        return all;
    }

    /// <summary>What has been written, without a copy if possible. Nothing may be written after that.</summary>
    public ReadOnlyMemory<byte> ToMemory() => _long is null ? _buffer.AsMemory(0, _used) : ToArray();

    /// <summary>What has been written, in pieces and without a copy. Nothing may be written after that.</summary>
    public ReadOnlyMemory<byte>[] ToPieces()
    {
        var pieces = new ReadOnlyMemory<byte>[1 + 2 * (_long?.Count ?? 0)];
        int from = 0;
        for (int i = 0; i < _long?.Count; from = _long[i++].Position)
            (pieces[2 * i], pieces[2 * i + 1]) = (_buffer.AsMemory(from.._long[i].Position), _long[i].Bytes);
        pieces[^1] = _buffer.AsMemory(from.._used);
        return pieces;
    }

    /// <summary>Starts anew, in the same buffer.</summary>
    public FieldWriter Clear()
    {
        (_used, _long, _longBytes) = (0, null, 0);
        return this;
    }

    /// <summary>Returns what has been written, and starts anew.</summary>
    public byte[] Take()
    {
        byte[] bytes = ToArray();
        Clear();
        return bytes;
    }

    private Span<byte> Append(int length)
    {
        if (length > _buffer.Length - _used) Grow((long)_used + length);
        _used += length;
        return _buffer.AsSpan(_used - length, length);
    }

    private void Grow(long needed)
    {
        if (needed > Array.MaxLength) throw new InsufficientMemoryException();
        Array.Resize(ref _buffer, (int)Math.Clamp(2L * _buffer.Length, needed, Array.MaxLength));
    }
}
