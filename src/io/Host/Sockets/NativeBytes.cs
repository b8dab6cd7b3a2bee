using System;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Hexad.Host.Sockets;

/// <summary>Bytes in native memory. Unsafe contract: their owner keeps them for as long as this is used.</summary>
internal readonly unsafe record struct NativeBytes(nint Address, int Length)
{
    internal ReadOnlySpan<byte> Span => new((void*)Address, Length);

    /// <summary>The address of bytes that are in native memory.</summary>
    internal static nint AddressOf(ReadOnlySpan<byte> bytes) => (nint)Unsafe.AsPointer(ref MemoryMarshal.GetReference(bytes));
}
