using System;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Wire;

/// <summary>
/// The buffers in which a node gets its input. Each is leased for one delivery, and has one owner until it is returned. A long script runs
/// in the middle of the bytes that started it, so the deliveries that it lets in get other buffers.
/// <para>Buffers are never freed: a node has as many as its deepest nesting of deliveries has needed.</para>
/// </summary>
public sealed class BufferPool
{
    /// <summary>The most that one read of a socket returns.</summary>
    public const int ReadBytes = 256 * 1024;

    /// <summary>The length of a buffer: one read, and the beginning of a request before it.</summary>
    public const int BufferBytes = ReadBytes + (16 * 1024);

    /// <summary>What memory is overwritten with if <see cref="Poisons"/> is set.</summary>
    public const byte Poison = 0xDB;

    private readonly Stack<LeasedBuffer> _free = [];

    /// <summary>Whether returned buffers and segments are overwritten, so that a test notices a later use.</summary>
    public bool Poisons { get; set; }

    /// <summary>Returns a buffer with arbitrary content. Disposing of it ends the lease.</summary>
    public LeasedBuffer Lease()
    {
        LeasedBuffer buffer = _free.TryPop(out LeasedBuffer? free) ? free : new LeasedBuffer(this);
        Invariant.That(!buffer.IsLeased);
        buffer.IsLeased = true;
        return buffer;
    }

    internal void Return(LeasedBuffer buffer)
    {
        Invariant.That(buffer.IsLeased);
        if (Poisons) buffer.Bytes.AsSpan().Fill(Poison);
        buffer.IsLeased = false;
        _free.Push(buffer);
    }
}

/// <summary>A buffer of a <see cref="BufferPool"/>.</summary>
public sealed class LeasedBuffer : IDisposable
{
    private readonly byte[] _bytes = GC.AllocateUninitializedArray<byte>(BufferPool.BufferBytes, pinned: true);
    private readonly BufferPool _pool;

    internal LeasedBuffer(BufferPool pool) => _pool = pool;

    /// <summary>Its memory, which may be used only during a lease.</summary>
    public byte[] Bytes
    {
        get
        {
            Invariant.That(IsLeased);
            return _bytes;
        }
    }

    internal bool IsLeased { get; set; }

    /// <summary>Returns it to its pool.</summary>
    public void Dispose() => _pool.Return(this);
}
