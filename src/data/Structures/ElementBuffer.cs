using System;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>
/// The items of a collection as bytes, for snapshots and RDB files. The items of each type are:
///
/// <code>
/// set         member
/// hash        field, value, expiry i64                  in Unix milliseconds, 0 if the field does not expire
/// sorted set  member, score f64
/// list        kind u8 (1 plain, 2 packed), node's bytes
/// stream      see StreamTree
/// bytes       length u32, bytes                         all numbers with the little end first
/// </code>
/// </summary>
public sealed class ElementBuffer : IDisposable
{
    private readonly GrowableBuffer _bytes = new();

    /// <summary>The number of bytes.</summary>
    public int Length => _bytes.Length;

    /// <summary>The number of items counted by <see cref="EndItem"/>.</summary>
    public int Count { get; private set; }

    public ReadOnlySpan<byte> Bytes => _bytes.Written;

    /// <summary>Removes everything.</summary>
    public void Clear()
    {
        Count = 0;
        _bytes.Clear();
    }

    /// <summary>Removes everything and frees the memory.</summary>
    public void Dispose()
    {
        Count = 0;
        _bytes.Dispose();
    }

    /// <summary>Adds bytes preceded by their length.</summary>
    public void Add(ReadOnlySpan<byte> bytes)
    {
        Span<byte> to = _bytes.Reserve(4 + bytes.Length);
        BinaryPrimitives.WriteInt32LittleEndian(to, bytes.Length);
        ShortBytes.Copy(bytes, to[4..]);
        _bytes.Advance(4 + bytes.Length);
    }

    /// <summary>Adds bytes without their length: a block that is a whole value.</summary>
    public void AddRaw(ReadOnlySpan<byte> bytes) => _bytes.Append(bytes);

    public void Add(byte value) => _bytes.Append(value);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(long value)
    {
        BinaryPrimitives.WriteInt64LittleEndian(_bytes.Reserve(8), value);
        _bytes.Advance(8);
    }

    public void Add(double value) => Add(BitConverter.DoubleToInt64Bits(value));

    /// <summary>Counts an item.</summary>
    public void EndItem() => Count++;

    /// <summary>Overwrites bytes that were added before.</summary>
    public void Overwrite(int start, ReadOnlySpan<byte> bytes) => bytes.CopyTo(_bytes.Written[start..]);

    /// <summary>Removes everything after the first <paramref name="length"/> bytes.</summary>
    public void Truncate(int length) => _bytes.Truncate(length);
}

/// <summary>Reads the contents of an <see cref="ElementBuffer"/>.</summary>
public ref struct ElementReader(ReadOnlySpan<byte> bytes)
{
    private ReadOnlySpan<byte> _rest = bytes;

    public readonly bool IsAtEnd => _rest.IsEmpty;

    /// <summary>Reads bytes that were added with their length.</summary>
    public ReadOnlySpan<byte> Bytes()
    {
        int length = BinaryPrimitives.ReadInt32LittleEndian(_rest);
        ReadOnlySpan<byte> taken = _rest.Slice(4, length);
        _rest = _rest[(4 + length)..];
        return taken;
    }

    public byte Byte()
    {
        byte taken = _rest[0];
        _rest = _rest[1..];
        return taken;
    }

    public long Int64()
    {
        long taken = BinaryPrimitives.ReadInt64LittleEndian(_rest);
        _rest = _rest[8..];
        return taken;
    }

    public double Double() => BitConverter.Int64BitsToDouble(Int64());
}
