// The binary form of messages and records: numbers of seven bits a byte, the lowest first, and bytes and lists after their count.
using System;
using System.Buffers;
using System.Collections.Generic;
using System.Text;
using Hexad.Core;

namespace Hexad.TransactionRules;

/// <summary>Writes fields.</summary>
public sealed class Packer(int capacity = 64)
{
    private const int LongBytes = 4096;

    private readonly ArrayBufferWriter<byte> _buffer = new(capacity);

    // Long arrays are copied only once, into the result. Each has its position in the buffer.
    private List<(int Position, ReadOnlyMemory<byte> Bytes)>? _long;
    private int _longBytes;

    public int Length => _buffer.WrittenCount + _longBytes;

    public Packer Number(long number)
    {
        Span<byte> room = _buffer.GetSpan(10);
        int length = 0;
        ulong rest = (ulong)number;
        for (; rest >= 0x80; rest >>= 7) room[length++] = (byte)(rest | 0x80);
        room[length++] = (byte)rest;
        _buffer.Advance(length);
        return this;
    }

    public Packer Flag(bool flag) => Number(flag ? 1 : 0);

    public Packer Bytes(ReadOnlySpan<byte> bytes)
    {
        Number(bytes.Length);
        _buffer.GetSpan(bytes.Length);
        _buffer.Write(bytes);
        return this;
    }

    /// <summary>The array must not change before <see cref="ToArray"/>.</summary>
    public Packer Bytes(byte[] bytes) => Bytes(bytes.AsMemory());

    public Packer Bytes(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length < LongBytes) return Bytes(bytes.Span);
        Number(bytes.Length);
        (_long ??= []).Add((_buffer.WrittenCount, bytes));
        _longBytes += bytes.Length;
        return this;
    }

    public Packer Text(string text) => Bytes(Encoding.Latin1.GetBytes(text));

    public Packer Slots(int[] slots)
    {
        Number(slots.Length);
        foreach (int slot in slots) Number(slot);
        return this;
    }

    public ReadOnlyMemory<byte> ToMemory() => _long is null ? _buffer.WrittenMemory : ToArray();

    public byte[] ToArray()
    {
        ReadOnlySpan<byte> buffered = _buffer.WrittenSpan;
        if (_long is null) return buffered.ToArray();
        byte[] all = new byte[Length];
        int from = 0, shift = 0;
        foreach ((int position, ReadOnlyMemory<byte> bytes) in _long)
        {
            buffered[from..position].CopyTo(all.AsSpan(from + shift));
            bytes.CopyTo(all.AsMemory(position + shift));
            (from, shift) = (position, shift + bytes.Length);
        }

        buffered[from..].CopyTo(all.AsSpan(from + shift));
        return all;
    }
}

/// <summary>Reads fields. After a fault, all of them are zero or empty.</summary>
public ref struct Unpacker(ReadOnlySpan<byte> bytes)
{
    private readonly ReadOnlySpan<byte> _bytes = bytes;
    private bool _hasFailed;

    public int Position { get; private set; }

    /// <summary>Whether all bytes have been read, without a fault.</summary>
    public readonly bool IsComplete => !_hasFailed && Position == _bytes.Length;

    public void Require(bool fact) => _hasFailed |= !fact;

    public long Number()
    {
        long number = 0;
        for (int shift = 0; shift < 64 && Position < _bytes.Length && !_hasFailed; shift += 7)
        {
            byte next = _bytes[Position++];
            number |= (long)(next & 0x7F) << shift;
            if (next < 0x80) return number;
        }

        _hasFailed = true;
        return 0;
    }

    public int Below(int bound)
    {
        long number = Number();
        Require(number >= 0 && number < bound);
        return _hasFailed ? 0 : (int)number;
    }

    public bool Flag() => Below(2) == 1;

    public int Slot() => Below(SlotIndex.Count);

    /// <summary>The count of a list whose items take at least a byte each.</summary>
    public int Count()
    {
        int count = Below(int.MaxValue);
        Require(count <= _bytes.Length - Position);
        return _hasFailed ? 0 : count;
    }

    public ReadOnlySpan<byte> Bytes()
    {
        int length = Count();
        Position += length;
        return _bytes.Slice(Position - length, length);
    }

    public string Text() => Encoding.Latin1.GetString(Bytes());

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
}
