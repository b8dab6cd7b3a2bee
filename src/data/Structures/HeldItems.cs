using System;
using System.Collections.Generic;

namespace Hexad.Structures;

/// <summary>Items that were copied for a snapshot before a change. They wait in parts of about 64 KB, however many they are.</summary>
internal sealed class HeldItems : IDisposable
{
    private const int PartBytes = 64 * 1024;

    private readonly Queue<byte[]> _full = new();
    private readonly ElementBuffer _last = new();
    private long _fullBytes;

    public long Bytes => _fullBytes + _last.Length;

    /// <summary>The buffer to which the next items are added.</summary>
    public ElementBuffer Next()
    {
        if (_last.Length < PartBytes) return _last;
        _full.Enqueue(_last.Bytes.ToArray());
        _fullBytes += _last.Length;
        _last.Clear();
        return _last;
    }

    /// <summary>Moves the oldest part to a buffer. Returns true if none is left.</summary>
    public bool MovePart(ElementBuffer into)
    {
        if (_full.TryDequeue(out byte[]? part))
        {
            into.AddRaw(part);
            _fullBytes -= part.Length;
        }
        else
        {
            into.AddRaw(_last.Bytes);
            _last.Clear();
        }

        return Bytes == 0;
    }

    public void Dispose() => _last.Dispose();
}
