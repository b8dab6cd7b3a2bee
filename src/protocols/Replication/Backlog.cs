// The end of the replication stream: for replicas that reconnect after a short time, and for the connected ones, which share it instead of
// having an output buffer each.
//
//   blocks   [#####] [#####] [#####] [##   ]
//             ▲       ▲         ▲       ▲
//             │       Start     │       End = Start + Length
//             a slow replica    another replica
//
// A reader is just an offset. Blocks before Start are kept while a connected replica still needs them. The output limit of replicas bounds
// their number, because it disconnects a replica that is too slow. The blocks are native memory, and are freed as soon as possible.
using System;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Replication;

/// <summary>The last part of the replication stream.</summary>
public sealed class Backlog : IDisposable
{
    private const int BlockBytes = 64 * 1024;

    // A fresh block costs 16 page faults, so those of one iteration are used again.
    private const int MaxSpares = 16;
    private readonly Stack<NativeBlock> _spares = [];
    private NativeBlock?[] _blocks = new NativeBlock?[16];
    private int _first;
    private int _count;
    private long _firstOffset;

    /// <summary>Creates an empty backlog.</summary>
    /// <param name="at">The current offset of the stream.</param>
    /// <param name="size">The initial value of <see cref="Size"/>.</param>
    public Backlog(ReplicationOffset at, long size)
    {
        Size = size;
        _firstOffset = at.Value;
        Start = End = KeptFrom = at;
    }

    /// <summary>The number of bytes to keep for replicas that reconnect (<c>repl-backlog-size</c>).</summary>
    public long Size { get; set; }

    /// <summary>The lowest offset at which a replica that reconnects can continue.</summary>
    public ReplicationOffset Start { get; private set; }

    /// <summary>The offset of the end of the stream.</summary>
    public ReplicationOffset End { get; private set; }

    /// <summary>The number of bytes that <see cref="Size"/> limits.</summary>
    public long Length => End - Start;

    /// <summary>
    /// The lowest offset that is kept on purpose: for replicas that reconnect, or for a slow one (<c>repl_backlog_first_byte_offset</c>).
    /// </summary>
    public ReplicationOffset KeptFrom { get; private set; }

    /// <summary>The allocated memory in bytes.</summary>
    public long Capacity => (long)_count * BlockBytes;

    /// <summary>The part of it that <see cref="Size"/> asks for.</summary>
    public long ReservedBytes => Math.Min(Length, Size);

    /// <summary>The rest: it is kept for slow replicas.</summary>
    public long ExcessBytes => Capacity - ReservedBytes;

    /// <summary>Adds bytes to the stream.</summary>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        long end = End.Value;
        while (bytes.Length > 0)
        {
            int used = (int)(end - _firstOffset - (long)(_count - 1) * BlockBytes);
            if (_count == 0 || used == BlockBytes)
            {
                Grow();
                used = 0;
            }

            int part = Math.Min(bytes.Length, BlockBytes - used);
            bytes[..part].CopyTo(Block(_count - 1).From(used));
            bytes = bytes[part..];
            end += part;
        }

        End = new ReplicationOffset(end);
    }

    /// <summary>Whether a replica that reconnects can continue at this offset.</summary>
    public bool Holds(ReplicationOffset from) => from >= Start && from <= End;

    /// <summary>Whether the stream from this offset on is still in memory, even if only for a slow replica.</summary>
    public bool Keeps(ReplicationOffset from) => from.Value >= _firstOffset && from <= End;

    /// <summary>
    /// The bytes from this offset to the end of its block; empty at the end of the stream. Only for readers that <see cref="Trim"/> takes
    /// into account.
    /// </summary>
    public ReadOnlySpan<byte> From(ReplicationOffset from)
    {
        Invariant.That(from.Value >= _firstOffset && from <= End);
        if (from == End) return default;
        long position = from.Value - _firstOffset;
        int block = (int)(position / BlockBytes);
        int start = (int)(position % BlockBytes);
        int end = (int)Math.Min(BlockBytes, End.Value - _firstOffset - (long)block * BlockBytes);
        return Block(block).Slice(start, end - start);
    }

    /// <summary>Whether the stream has these bytes at an offset that it <see cref="Keeps"/>.</summary>
    public bool Has(ReplicationOffset at, ReadOnlySpan<byte> bytes)
    {
        if (End - at < bytes.Length) return false;
        for (int length; !bytes.IsEmpty; at += length, bytes = bytes[length..])
        {
            ReadOnlySpan<byte> part = From(at);
            length = Math.Min(part.Length, bytes.Length);
            if (!part[..length].SequenceEqual(bytes[..length])) return false;
        }

        return true;
    }

    /// <summary>The first offset between two others at which the stream <see cref="Has"/> these bytes; null if there is none.</summary>
    public ReplicationOffset? Find(ReadOnlySpan<byte> bytes, ReplicationOffset first, ReplicationOffset last)
    {
        for (ReplicationOffset at = first; at <= last && at < End;)
        {
            ReadOnlySpan<byte> part = From(at);
            int before = part.IndexOf(bytes[0]);
            if (before == 0 && Has(at, bytes)) return at;
            at += before < 0 ? part.Length : Math.Max(1, before);
        }

        return null;
    }

    /// <summary>Limits the backlog to <see cref="Size"/>, and frees the blocks that no reader needs.</summary>
    /// <param name="slowestReader">The lowest offset that a reader needs; without readers, the end.</param>
    public void Trim(ReplicationOffset slowestReader)
    {
        if (Length > Size) Start = End + -Size;
        long needed = Math.Min(Start.Value, slowestReader.Value);
        KeptFrom = new ReplicationOffset(needed);
        while (_count > 1 && _firstOffset + BlockBytes <= needed)
        {
            NativeBlock freed = Block(0);
            _blocks[_first] = null;
            _first = (_first + 1) & (_blocks.Length - 1);
            _count--;
            _firstOffset += BlockBytes;
            if (_spares.Count < MaxSpares) _spares.Push(freed);
            else freed.Dispose();
        }
    }

    /// <summary>Frees the memory. There must be no readers left.</summary>
    public void Dispose()
    {
        for (int i = 0; i < _count; i++) Block(i).Dispose();
        while (_spares.TryPop(out NativeBlock? spare)) spare.Dispose();
        _count = 0;
    }

    private NativeBlock Block(int index) => _blocks[(_first + index) & (_blocks.Length - 1)]!;

    private void Grow()
    {
        if (_count == _blocks.Length)
        {
            var larger = new NativeBlock?[_blocks.Length * 2];
            for (int i = 0; i < _count; i++) larger[i] = Block(i);
            _blocks = larger;
            _first = 0;
        }

        _blocks[(_first + _count) & (_blocks.Length - 1)] = _spares.TryPop(out NativeBlock? spare) ? spare : new NativeBlock(BlockBytes);
        _count++;
    }
}
