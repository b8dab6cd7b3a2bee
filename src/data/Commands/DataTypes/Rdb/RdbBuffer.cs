using System;
using System.Buffers.Binary;
using System.Buffers.Text;
using Hexad.Core;

namespace Hexad.Commands;

/// <summary>
/// Writes the small parts that RDB is made of; <see cref="RdbCursor"/> describes their formats. A string is written as an
/// integer if it is the digits of one of at most 32 bits, compressed if that is wanted and gains four bytes.
/// </summary>
public sealed class RdbBuffer : IDisposable
{
    /// <summary>How much shorter a compressed string must be.</summary>
    internal const int MinGain = 4;

    private const int MaxDigits = 11;
    private const int MinCompressedLength = 21;
    private readonly GrowableBuffer _bytes = new();
    private RdbPieceWriter? _pieces;

    /// <summary>How many bytes have been written since the last <see cref="Clear"/>.</summary>
    public int Length => _bytes.Length;

    /// <summary>Whether long strings are compressed (option <c>rdbcompression</c>).</summary>
    public bool Compresses { get; set; } = true;

    /// <summary>What has been written.</summary>
    public ReadOnlySpan<byte> Written => _bytes.Written;

    /// <summary>The size of what has been written, and of a string that waits for its last piece.</summary>
    public long HeldBytes => (long)_bytes.Length + (_pieces?.GatheredBytes ?? 0);

    /// <summary>Writes strings that come in pieces.</summary>
    internal RdbPieceWriter Pieces => _pieces ??= new RdbPieceWriter(this);

    internal LzfCompressor Compressor => field ??= new LzfCompressor();

    /// <summary>Forgets what has been written.</summary>
    public void Clear() => _bytes.Clear();

    /// <summary>Forgets what has been written or begun, and gives the memory back.</summary>
    public void Dispose()
    {
        _bytes.Dispose();
        _pieces?.Dispose();
    }

    internal void Byte(byte value) => _bytes.Append(value);

    internal void Raw(ReadOnlySpan<byte> bytes) => _bytes.Append(bytes);

    internal void Int16(ushort value)
    {
        BinaryPrimitives.WriteUInt16LittleEndian(_bytes.Reserve(2), value);
        _bytes.Advance(2);
    }

    internal void Int32(uint value)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(_bytes.Reserve(4), value);
        _bytes.Advance(4);
    }

    internal void Int64(ulong value)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(_bytes.Reserve(8), value);
        _bytes.Advance(8);
    }

    internal void LengthOf(long length)
    {
        Span<byte> to = _bytes.Reserve(9);
        if (length < 1 << 6)
        {
            to[0] = (byte)length;
            _bytes.Advance(1);
        }
        else if (length < 1 << 14)
        {
            to[0] = (byte)(0x40 | (length >> 8));
            to[1] = (byte)length;
            _bytes.Advance(2);
        }
        else if (length <= uint.MaxValue)
        {
            to[0] = 0x80;
            BinaryPrimitives.WriteUInt32BigEndian(to[1..], (uint)length);
            _bytes.Advance(5);
        }
        else
        {
            to[0] = 0x81;
            BinaryPrimitives.WriteInt64BigEndian(to[1..], length);
            _bytes.Advance(9);
        }
    }

    /// <summary>A number in the form of a length, which may take up all of 64 bits.</summary>
    internal void Unsigned(ulong number)
    {
        if (number <= long.MaxValue)
        {
            LengthOf((long)number);
            return;
        }

        Span<byte> to = _bytes.Reserve(9);
        to[0] = 0x81;
        BinaryPrimitives.WriteUInt64BigEndian(to[1..], number);
        _bytes.Advance(9);
    }

    internal void String(ReadOnlySpan<byte> text)
    {
        if (text.Length <= MaxDigits && NumberText.TryInt64(text, out long number) && TryInteger(number)) return;
        if (Compresses && text.Length >= MinCompressedLength && TryCompressed(text)) return;
        if (text.Length >= 1 << 6)
        {
            LengthOf(text.Length);
            Raw(text);
            return;
        }

        Span<byte> to = _bytes.Reserve(1 + text.Length);
        to[0] = (byte)text.Length;
        ShortBytes.Copy(text, to[1..]);
        _bytes.Advance(1 + text.Length);
    }

    /// <summary>A string that is an integer's digits.</summary>
    internal void String(long number)
    {
        if (TryInteger(number)) return;
        Span<byte> digits = stackalloc byte[20];
        Utf8Formatter.TryFormat(number, digits, out int length);
        LengthOf(length);
        Raw(digits[..length]);
    }

    /// <summary>What precedes the bytes of a compressed string.</summary>
    internal void BeginCompressed(long compressedBytes, long expandedBytes)
    {
        _bytes.Append(0xC3);
        LengthOf(compressedBytes);
        LengthOf(expandedBytes);
    }

    private bool TryInteger(long number)
    {
        Span<byte> to = _bytes.Reserve(5);
        if (number is >= sbyte.MinValue and <= sbyte.MaxValue)
        {
            to[0] = 0xC0;
            to[1] = (byte)number;
            _bytes.Advance(2);
        }
        else if (number is >= short.MinValue and <= short.MaxValue)
        {
            to[0] = 0xC1;
            BinaryPrimitives.WriteInt16LittleEndian(to[1..], (short)number);
            _bytes.Advance(3);
        }
        else if (number is >= int.MinValue and <= int.MaxValue)
        {
            to[0] = 0xC2;
            BinaryPrimitives.WriteInt32LittleEndian(to[1..], (int)number);
            _bytes.Advance(5);
        }
        else
        {
            return false;
        }

        return true;
    }

    private bool TryCompressed(ReadOnlySpan<byte> text)
    {
        // The form and two lengths are before the compressed bytes, whose number is known only afterwards. For a short text, each takes
        // one byte, so that the bytes are written at their final position.
        const int MaxHead = 1 + 9 + 9, ShortHead = 3;
        int most = text.Length - MinGain, head = text.Length < 1 << 6 ? ShortHead : MaxHead;
        Span<byte> room = _bytes.Reserve(MaxHead + most);
        int length = Compressor.Compress(text, room.Slice(head, most));
        if (length == 0) return false;
        BeginCompressed(length, text.Length);
        if (head == MaxHead) room.Slice(head, length).CopyTo(_bytes.Reserve(length));
        _bytes.Advance(length);
        return true;
    }
}
