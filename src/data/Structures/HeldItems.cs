using System;
using System.Collections.Generic;

namespace Hexad.Structures;

/// <summary>Items that were copied for a snapshot ahead of time. They wait in parts of about 64 KB, however many they are.</summary>
public sealed class HeldItems : IDisposable
{
    private const int PartBytes = 64 * 1024;

    private readonly Queue<byte[]> _full = new();
    private readonly ElementBuffer _last = new();
    private long _fullBytes;

    public long Bytes => _fullBytes + _last.Length;

    /// <summary>The buffer for the next item: a part that is being filled, unless that has become large; otherwise it waits here.</summary>
    public ElementBuffer Next(ElementBuffer? part = null)
    {
        if (part is { Length: < 2 * PartBytes }) return part;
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
