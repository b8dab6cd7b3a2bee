using System;
using System.Threading;

namespace Hexad.Host.Threads;

/// <summary>
/// The memory into which an I/O thread receives, and in which the node parses the requests. A block is filled from its start, and is free
/// again when the node's thread has released the last notice about it. If none is free, input waits in the kernel.
/// <para>A long script runs in the middle of the bytes that started it, while later notices are released: its block is pinned.</para>
/// </summary>
internal sealed class InputBlocks
{
    internal const int BlockBytes = 256 * 1024;

    // Enough to decrypt into, see ThreadConnection.
    private const int LeastRoomBytes = 64 * 1024;
    private const int Count = 4;

    private readonly byte[]?[] _blocks = new byte[]?[Count];
    private readonly long[] _neededUntil = new long[Count];
    private byte[]? _pinned;
    private int _current;

    /// <summary>The block that is being filled.</summary>
    internal byte[] Block => _blocks[_current] ??= GC.AllocateUninitializedArray<byte>(BlockBytes, pinned: true);

    /// <summary>Where its room begins.</summary>
    internal int Used { get; private set; }

    /// <summary>For the node's thread, before it releases notices: the block that it still reads, or null.</summary>
    internal void Pin(byte[]? block)
    {
        if (_pinned != block) Volatile.Write(ref _pinned, block);
    }

    /// <summary>Finds room, given how many notices have been released. False if there is none.</summary>
    internal bool TryMakeRoom(long released)
    {
        if (IsFree(_current, released)) Used = 0;
        if (BlockBytes - Used >= LeastRoomBytes) return true;
        for (int i = 0; i < Count; i++)
        {
            if (!IsFree(i, released)) continue;
            (_current, Used) = (i, 0);
            return true;
        }

        return false;
    }

    /// <summary>Bytes have been put into the room. They are needed until this number of notices has been released.</summary>
    internal void Advance(int length, long notices)
    {
        Used += length;
        _neededUntil[_current] = notices;
    }

    private bool IsFree(int index, long released) =>
        _neededUntil[index] <= released && (_blocks[index] is not { } block || block != Volatile.Read(ref _pinned));
}
