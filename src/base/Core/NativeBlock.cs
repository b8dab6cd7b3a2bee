using System;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Hexad.Core;

/// <summary>
/// Memory for bytes that come and go, taken from the system and given back to it, out of sight of the garbage collector: a gigabyte of
/// replies that nobody read would otherwise stay with the process until the next full collection.
/// <para>Unsafe contract: a span into the block must not outlive <see cref="Dispose"/> or <see cref="Resize"/>, and its reader keeps the
/// block reachable. Every span is checked against the block's length, which is 0 after <see cref="Dispose"/>. The finalizer only serves
/// owners that were dropped whole, as the nodes of a simulation are.</para>
/// </summary>
public unsafe class NativeBlock : IDisposable
{
    [ThreadStatic]
    private static (long Taken, long Returned) _bytesOfThread;

    private readonly bool _sharesPages;
    private byte* _start;

    /// <summary>A block of <paramref name="length"/> zeros; pages that are never written to take no memory.</summary>
    public NativeBlock(int length) : this(length, sharesPages: false)
    {
    }

    /// <summary>A block of zeros. One that shares its pages with others costs no system call, and cannot be resized.</summary>
    protected NativeBlock(int length, bool sharesPages)
    {
        Invariant.That(length > 0);
        _start = sharesPages ? (byte*)NativeMemory.AllocZeroed((nuint)length) : AddressSpace.Map((nuint)length);
        (Length, _sharesPages) = (length, sharesPages);
        _bytesOfThread.Taken += length;
    }

    ~NativeBlock() => Free();

    /// <summary>
    /// The bytes that this thread has taken and returned so far. For measurements, beside
    /// <see cref="GC.GetAllocatedBytesForCurrentThread"/>: nothing that a node does may depend on it.
    /// </summary>
    public static (long Taken, long Returned) BytesOfThread => _bytesOfThread;

    /// <summary>Number of bytes; 0 after <see cref="Dispose"/>.</summary>
    public int Length { get; private set; }

    /// <summary>The bytes from <paramref name="start"/> on.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Span<byte> From(int start)
    {
        Invariant.That((uint)start <= (uint)Length);
        return new Span<byte>(_start + start, Length - start);
    }

    /// <summary>The <paramref name="length"/> bytes from <paramref name="start"/> on.</summary>
    public Span<byte> Slice(int start, int length) => From(start)[..length];

    /// <summary>Makes the block longer or shorter. What it has is kept, and what is new holds anything.</summary>
    public void Resize(int length)
    {
        Invariant.That(length > 0 && Length > 0 && !_sharesPages);
        _start = AddressSpace.Resize(_start, (nuint)Length, (nuint)length);
        if (length > Length) _bytesOfThread.Taken += length - Length;
        else _bytesOfThread.Returned += Length - length;
        Length = length;
    }

    /// <summary>Gives the memory back to the system.</summary>
    public void Dispose()
    {
        Free();
        GC.SuppressFinalize(this);
    }

    private void Free()
    {
        if (Length == 0) return;
        if (_sharesPages) NativeMemory.Free(_start);
        else AddressSpace.Unmap(_start, (nuint)Length);
        _bytesOfThread.Returned += Length;
        _start = null;
        Length = 0;
    }
}
