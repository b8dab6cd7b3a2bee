using System;
using Hexad.Core;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>
/// A copy of a call that is executed later, because its arguments are in an input buffer that will be overwritten. A long one is kept out
/// of sight of the garbage collector; its owner disposes it when it does not run, or leaves that to the finalizer.
/// </summary>
public sealed class SavedCall : IDisposable
{
    /// <summary>From this length on, a copy needs <see cref="Dispose"/>.</summary>
    public const int LongBytes = 64 * 1024;

    // The size of this object and of the headers of its two arrays.
    private const int ObjectBytes = 88;
    private readonly byte[] _bytes = [];
    private readonly NativeBlock? _block;
    private readonly ArgumentRange[] _ranges;

    /// <summary>Copies a call whose request had <paramref name="size"/> bytes.</summary>
    public SavedCall(in Arguments call, int size)
    {
        int length = 0;
        for (int i = 0; i < call.Count; i++) length += call[i].Length;
        if (length >= LongBytes) _block = new NativeBlock(length);
        else _bytes = new byte[length];
        Span<byte> copy = Bytes;
        _ranges = new ArgumentRange[call.Count];
        int at = 0;
        for (int i = 0; i < call.Count; i++)
        {
            _ranges[i] = new ArgumentRange(at, call[i].Length);
            call[i].CopyTo(copy[at..]);
            at += call[i].Length;
        }

        Size = size;
    }

    /// <summary>The arguments.</summary>
    public Arguments Words => new(Bytes, _ranges);

    /// <summary>The length of the request in bytes.</summary>
    public int Size { get; }

    /// <summary>The memory usage of the copy.</summary>
    public long MemoryBytes => Bytes.Length + _ranges.Length * 8L + ObjectBytes;

    private Span<byte> Bytes => _block is null ? _bytes : _block.From(0);

    /// <inheritdoc/>
    public void Dispose() => _block?.Dispose();
}
