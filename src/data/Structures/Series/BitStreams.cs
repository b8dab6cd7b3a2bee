// Fields of 0 to 64 bits, lowest bit first, in little-endian words.
using System;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Hexad.Structures;

/// <summary>Writes fields into a buffer that has room for them and one more word.</summary>
internal ref struct BitWriter(Span<byte> into)
{
    private readonly Span<byte> _into = into;
    private ulong _word;

    /// <summary>The number of bits so far.</summary>
    public int Position { get; private set; }

    /// <summary>Adds a value that has no bits above <paramref name="width"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Write(ulong value, int width)
    {
        int used = Position & 63;
        _word |= value << used;
        if (used + width >= 64)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(_into[(Position >> 6 << 3)..], _word);
            _word = value >> 1 >> (63 - used);
        }

        Position += width;
    }

    /// <summary>Writes the last word. Returns the number of bytes that have fields.</summary>
    public readonly int Finish()
    {
        BinaryPrimitives.WriteUInt64LittleEndian(_into[(Position >> 6 << 3)..], _word);
        return (Position + 7) >> 3;
    }
}

/// <summary>Reads fields. Beyond the end of the bytes, all bits are 0.</summary>
internal ref struct BitReader(ReadOnlySpan<byte> bytes)
{
    /// <summary>The number of bits of <see cref="Peek"/> that are valid.</summary>
    public const int PeekBits = 57;

    private readonly ReadOnlySpan<byte> _bytes = bytes;

    /// <summary>The number of bits that have been read.</summary>
    public int Position { get; set; }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly ulong Peek()
    {
        int at = Position >> 3;
        ulong word = at <= _bytes.Length - 8 ? BinaryPrimitives.ReadUInt64LittleEndian(_bytes.Slice(at, 8)) : LastWord(_bytes, at);
        return word >> (Position & 7);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ulong Read(int width) => width <= PeekBits ? ReadShort(width) : ReadShort(32) | ReadShort(width - 32) << 32;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ulong ReadShort(int width)
    {
        ulong value = Peek() & ((1UL << width) - 1);
        Position += width;
        return value;
    }

    private static ulong LastWord(ReadOnlySpan<byte> bytes, int at)
    {
        ulong word = 0;
        for (int i = bytes.Length - 1; i >= at; i--) word = word << 8 | bytes[i];
        return word;
    }
}
