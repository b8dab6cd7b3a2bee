using System;
using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Hexad.Core;

/// <summary>
/// A <see cref="NativeBlock"/> as <see cref="Memory{T}"/>, for a reader on another thread.
/// <para>Unsafe contract: the owner neither resizes nor disposes of the block while it is read.</para>
/// </summary>
public sealed unsafe class BlockMemory(NativeBlock block) : MemoryManager<byte>
{
    /// <summary>The block.</summary>
    public NativeBlock Block => block;

    /// <inheritdoc/>
    public override Span<byte> GetSpan() => block.From(0);

    /// <inheritdoc/>
    public override MemoryHandle Pin(int elementIndex = 0) =>
        new(Unsafe.AsPointer(ref MemoryMarshal.GetReference(block.From(elementIndex))));

    /// <inheritdoc/>
    public override void Unpin()
    {
        // Native memory does not move.
    }

    /// <inheritdoc/>
    protected override void Dispose(bool disposing) => block.Dispose();
}
