// The part in memory of the stream that a replica has received and not applied yet:
//
//   link ─▶ Append ─▶ [#### #### ##  ] ─▶ Next, Consume ─▶ applied
//
// It costs as much memory as it has bytes.
using System;
using Hexad.Core;

namespace Hexad.Replication;

/// <summary>A queue of bytes of the replication stream.</summary>
/// <param name="maxBytes">The length at which it is full.</param>
public sealed class StreamSpool(long maxBytes) : IDisposable
{
    private readonly Backlog _blocks = new(default, size: 0);
    private ReplicationOffset _next;

    /// <summary>The number of bytes in it.</summary>
    public long Length => _blocks.End - _next;

    /// <summary>Whether nothing should be added before half of it has been consumed.</summary>
    public bool IsFull { get; private set; }

    /// <summary>The next bytes to apply, or a part of them; empty if there are none.</summary>
    public ReadOnlySpan<byte> Next => _blocks.From(_next);

    /// <summary>Adds bytes at the end.</summary>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        _blocks.Append(bytes);
        IsFull |= Length >= maxBytes;
    }

    /// <summary>Removes bytes at the start.</summary>
    public void Consume(int count)
    {
        _next += count;
        _blocks.Trim(_next);
        IsFull &= Length > maxBytes / 2;
    }

    /// <summary>Frees the memory.</summary>
    public void Dispose() => _blocks.Dispose();
}
