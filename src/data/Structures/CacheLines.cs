using System;
using System.Runtime.Intrinsics.X86;

namespace Hexad.Structures;

/// <summary>Hints to the processor's cache.</summary>
public static class CacheLines
{
    private const int LineBytes = 64, MaxBytes = 4096;

    /// <summary>Asks for the first lines of some bytes together, so that they arrive sooner than one after the other.</summary>
    public static unsafe void Prefetch(ReadOnlySpan<byte> bytes)
    {
        if (!Sse.IsSupported) return;
        fixed (byte* start = bytes)
        {
            for (byte* at = start, end = start + Math.Min(bytes.Length, MaxBytes); at < end; at += LineBytes) Sse.Prefetch1(at);
        }
    }
}
