using System;
using System.Runtime.CompilerServices;

namespace Hexad.Core;

/// <summary>
/// Bytes that are written one after the other.
///
/// <code>
///   [....Written....|free]
/// </code>
///
/// A short buffer is an array. A long one is native memory (<see cref="NativeBlock"/>): it grows without being copied, and goes back to
/// the system with <see cref="Clear"/> or <see cref="Dispose"/> instead of waiting for the garbage collector. A span into the buffer is
/// valid until the next call that writes, and its reader keeps the buffer reachable.
/// </summary>
public sealed class GrowableBuffer : IDisposable
{
    private const int MinBytes = 256;
    private const int NativeFromBytes = 256 * 1024;
    private const int KeptBytes = 4 * 1024 * 1024;
    private byte[] _array = [];
    private NativeBlock? _block;
    private int _capacity;

    /// <summary>Number of bytes written.</summary>
    public int Length { get; private set; }

    /// <summary>The bytes written.</summary>
    public Span<byte> Written => From(0)[..Length];

    /// <summary>Room for at least <paramref name="size"/> more bytes; <see cref="Advance"/> makes them part of the buffer.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Span<byte> Reserve(int size)
    {
        if (_capacity - Length < size) Grow(size);
        return From(Length);
    }

    /// <summary>The first <paramref name="size"/> bytes of what <see cref="Reserve"/> returned are written.</summary>
    public void Advance(int size) => Length += size;

    /// <summary>Writes a copy of <paramref name="bytes"/>, which must not be in this buffer.</summary>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Reserve(bytes.Length));
        Length += bytes.Length;
    }

    /// <summary>Writes one byte.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Append(byte value)
    {
        Reserve(1)[0] = value;
        Length++;
    }

    /// <summary>Drops everything after the first <paramref name="length"/> bytes.</summary>
    public void Truncate(int length)
    {
        Invariant.That((uint)length <= (uint)Length);
        Length = length;
    }

    /// <summary>Drops everything, and gives the memory back if it is more than a buffer of an ordinary size has.</summary>
    public void Clear()
    {
        Length = 0;
        if (_capacity > KeptBytes) Dispose();
    }

    /// <summary>Drops everything and gives native memory back. The buffer can be used again.</summary>
    public void Dispose()
    {
        Length = 0;
        if (_block is null) return;
        _block.Dispose();
        _block = null;
        _capacity = _array.Length;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Span<byte> From(int start) => _block is null ? _array.AsSpan(start) : _block.From(start);

    private void Grow(int size)
    {
        long needed = (long)Length + size;
        if (needed > Array.MaxLength) throw new OutOfMemoryException();
        int capacity = (int)Math.Min(Array.MaxLength, Math.Max(Math.Max(needed, MinBytes), _capacity * 2L));
        if (_block is not null)
        {
            _block.Resize(capacity);
        }
        else if (capacity < NativeFromBytes)
        {
            Array.Resize(ref _array, capacity);
        }
        else
        {
            var block = new NativeBlock(capacity);
            _array.AsSpan(0, Length).CopyTo(block.From(0));
            _block = block;
        }

        _capacity = capacity;
    }
}
