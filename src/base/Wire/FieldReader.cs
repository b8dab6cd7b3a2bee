using System;
using System.Buffers.Binary;
using System.Text;
using Hexad.Core;

namespace Hexad.Wire;

/// <summary>Reads the fields of a <see cref="FieldWriter"/>. After a fault all fields are zero or empty, so a caller asks once.</summary>
public ref struct FieldReader(ReadOnlySpan<byte> bytes, int position = 0)
{
    private readonly ReadOnlySpan<byte> _bytes = bytes;

    /// <summary>Where the next field begins.</summary>
    public int Position { get; private set; } = position;

    public bool HasFailed { get; private set; }

    /// <summary>Whether there is another field to read.</summary>
    public readonly bool HasMore => !HasFailed && Position < _bytes.Length;

    /// <summary>Whether all bytes have been read, without a fault.</summary>
    public readonly bool IsComplete => !HasFailed && Position == _bytes.Length;

    /// <summary>Fails the reader unless something is true of what has been read.</summary>
    public void Require(bool fact) => HasFailed |= !fact;

    public long Number()
    {
        long number = 0;
        for (int shift = 0; shift < 64 && HasMore; shift += 7)
        {
            byte next = _bytes[Position++];
            number |= (long)(next & 0x7F) << shift;
            if (next < 0x80) return number;
        }

        HasFailed = true;
        return 0;
    }

    /// <summary>A number from 0 to <paramref name="max"/>.</summary>
    public int UpTo(int max)
    {
        long number = Number();
        Require(number >= 0 && number <= max);
        return HasFailed ? 0 : (int)number;
    }

    /// <summary>A number that is not negative, and less than <paramref name="bound"/>.</summary>
    public int Below(int bound) => UpTo(bound - 1);

    public bool Flag() => UpTo(1) == 1;

    public int Slot() => Below(SlotIndex.Count);

    /// <summary>The count of a list whose items take at least a byte each.</summary>
    public int Count()
    {
        int count = UpTo(int.MaxValue);
        Require(count <= _bytes.Length - Position);
        return HasFailed ? 0 : count;
    }

    public double Real() => BitConverter.Int64BitsToDouble(BinaryPrimitives.ReverseEndianness(Number()));

    public ReadOnlySpan<byte> Bytes() => Raw(UpTo(int.MaxValue));

    public byte[]? OptionalBytes() => Flag() ? Bytes().ToArray() : null;

    public string Text() => Encoding.Latin1.GetString(Bytes());

    public string Utf8Text() => LosslessUtf8.GetString(Bytes());

    /// <summary>Slots in ascending order.</summary>
    public int[] Slots()
    {
        int[] slots = new int[Count()];
        for (int i = 0; i < slots.Length; i++)
        {
            slots[i] = Slot();
            Require(i == 0 || slots[i] > slots[i - 1]);
        }

        return slots;
    }

    public byte Byte() => Raw(1) is [var value] ? value : default;

    public ushort UInt16() => BinaryPrimitives.TryReadUInt16LittleEndian(Raw(sizeof(ushort)), out ushort value) ? value : default;

    public int Int32() => BinaryPrimitives.TryReadInt32LittleEndian(Raw(sizeof(int)), out int value) ? value : 0;

    public long Int64() => BinaryPrimitives.TryReadInt64LittleEndian(Raw(sizeof(long)), out long value) ? value : 0;

    public ReadOnlySpan<byte> Bytes32() => Raw(Int32());

    public ReadOnlySpan<byte> Raw(int length)
    {
        Require(length >= 0 && length <= _bytes.Length - Position);
        if (HasFailed) return default;
        Position += length;
        return _bytes.Slice(Position - length, length);
    }

    /// <summary>All bytes that are left.</summary>
    public ReadOnlySpan<byte> Rest() => Raw(_bytes.Length - Position);
}
