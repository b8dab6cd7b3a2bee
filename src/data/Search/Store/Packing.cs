using System;
using System.Buffers.Binary;
using Hexad.Core;

namespace Hexad.Search;

/// <summary>Writes what nodes send to each other and what snapshots carry.</summary>
internal sealed class Packer
{
    private readonly System.Buffers.ArrayBufferWriter<byte> _bytes = new();

    public int Length => _bytes.WrittenCount;

    public void Number(long value) => _bytes.Advance(Varint.Write(_bytes.GetSpan(Varint.MaxBytes), (ulong)value));

    public void Real(double value) => Number(BinaryPrimitives.ReverseEndianness(BitConverter.DoubleToInt64Bits(value)));

    public void Bytes(ReadOnlySpan<byte> value)
    {
        Number(value.Length);
        value.CopyTo(_bytes.GetSpan(value.Length));
        _bytes.Advance(value.Length);
    }

    public void OptionalBytes(byte[]? value)
    {
        Number(value is null ? 0 : 1);
        if (value is not null) Bytes(value);
    }

    public void Text(string value) => Bytes(LosslessUtf8.GetBytes(value));

    /// <summary>Returns what has been written, and starts anew.</summary>
    public byte[] Take()
    {
        byte[] bytes = _bytes.WrittenSpan.ToArray();
        _bytes.ResetWrittenCount();
        return bytes;
    }
}

/// <summary>Reads what a <see cref="Packer"/> wrote. After bad input all values are zero, and <see cref="IsWhole"/> is false.</summary>
internal ref struct Unpacker(ReadOnlySpan<byte> bytes, int at = 0)
{
    private readonly ReadOnlySpan<byte> _bytes = bytes;
    private int _at = at;

    /// <summary>Where another reader can go on.</summary>
    public readonly int At => _at;

    public readonly bool HasMore => _at < _bytes.Length;

    /// <summary>Whether exactly all bytes have been read.</summary>
    public readonly bool IsWhole => _at == _bytes.Length;

    public long Number() => (long)Varint.Read(_bytes, ref _at);

    public int UpTo(int max)
    {
        long value = Number();
        if (value >= 0 && value <= max) return (int)value;
        _at = _bytes.Length + 1;
        return 0;
    }

    /// <summary>A number of items that follow, each of at least one byte.</summary>
    public int Items()
    {
        int count = UpTo(int.MaxValue);
        if (count <= _bytes.Length - _at) return count;
        _at = _bytes.Length + 1;
        return 0;
    }

    public double Real() => BitConverter.Int64BitsToDouble(BinaryPrimitives.ReverseEndianness(Number()));

    public ReadOnlySpan<byte> Bytes()
    {
        int length = Items();
        _at += length;
        return length == 0 ? default : _bytes.Slice(_at - length, length);
    }

    public byte[]? OptionalBytes() => Number() == 0 ? null : Bytes().ToArray();

    public string Text() => LosslessUtf8.GetString(Bytes());
}
