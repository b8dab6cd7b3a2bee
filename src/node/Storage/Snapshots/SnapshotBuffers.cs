using System;
using System.Collections.Generic;

namespace Hexad.Storage;

/// <summary>
/// The arrays in which a snapshot's bytes go to its targets. They are used again: a new one for each page would live until the disk has it,
/// and the collections of that garbage would stop the node for milliseconds.
/// <para>Targets pass bytes on in order, so the number of bytes that wait at the slowest one shows which arrays are free.</para>
/// </summary>
internal sealed class SnapshotBuffers
{
    // Pages differ a little in their encoded size. Longer arrays are those of large values, and are not worth their memory.
    private const int SpareBytes = 2048, MaxArrayBytes = 256 * 1024;

    // Enough for what may wait at a target.
    private const long MaxKeptBytes = 12L << 20;

    private readonly Queue<(byte[] Array, long End)> _lent = [];
    private long _lentBytes;

    /// <summary>The size of the arrays that are kept, free or not.</summary>
    public long KeptBytes { get; private set; }

    /// <summary>Copies bytes into a free array, or into a new one if they do not fit or would waste half of it. For any thread.</summary>
    public static ArraySegment<byte> Copy(ReadOnlySpan<byte> bytes, byte[] free)
    {
        bool fits = bytes.Length <= free.Length && free.Length <= (2L * bytes.Length) + SpareBytes;
        byte[] array = fits ? free : GC.AllocateUninitializedArray<byte>(bytes.Length + Math.Min(SpareBytes, bytes.Length / 8));
        bytes.CopyTo(array);
        return new ArraySegment<byte>(array, 0, bytes.Length);
    }

    /// <summary>The targets have taken these bytes.</summary>
    public void Lend(ArraySegment<byte> bytes)
    {
        _lentBytes += bytes.Count;
        if (bytes.Array is not { Length: <= MaxArrayBytes } array || KeptBytes + array.Length > MaxKeptBytes) return;
        KeptBytes += array.Length;
        _lent.Enqueue((array, _lentBytes));
    }

    /// <summary>An array that no target reads any more; an empty one if there is none.</summary>
    public byte[] TakeFree(long waitingBytes)
    {
        if (!_lent.TryPeek(out (byte[] Array, long End) oldest) || oldest.End > _lentBytes - waitingBytes) return [];
        KeptBytes -= oldest.Array.Length;
        return _lent.Dequeue().Array;
    }
}
