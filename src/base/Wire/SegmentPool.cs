using System;
using Hexad.Core;

namespace Hexad.Wire;

/// <summary>
/// The segments for all output queues of a node. The first segment of a queue is small, and each further one is as large as all before it,
/// up to 1 MB, so that short replies need little memory and long ones few segments. When hundreds of queues begin at once, as when a write
/// wakes many clients, the rest of them begin with a tiny one: a new page for each would cost more than sending its reply. So does a
/// queue that has last lent a short reply: hundreds of those are on their way at once, and a page for each would miss the TLB.
///
/// Free segments are kept for other queues. <see cref="Trim"/> returns those that were not needed since its last call to the system, up to
/// a limit, because unmapping a gigabyte at once would take 100 ms.
/// </summary>
public sealed class SegmentPool : IDisposable
{
    internal const int TinySize = 512;
    internal const int SmallSize = 16 * 1024;
    internal const int MaxSize = 1024 * 1024;
    private const int Tiny = 0, Small = 1;
    private const int CrowdBytes = 256 * SmallSize;
    private const int AlwaysKeptBytes = 256 * 1024;

    // 512 bytes, 16 KB, 32 KB, 64 KB … 1 MB.
    private readonly FreeSegments[] _free = new FreeSegments[8];

    /// <summary>
    /// Decides whether a queue may have another segment after its first one; if not, the queue is cut. Null: every queue may grow.
    /// </summary>
    public Func<OutputQueue, bool>? MayGrow { get; set; }

    /// <summary>The buffers for the input of the same node.</summary>
    public BufferPool Buffers { get; } = new();

    /// <summary>The memory of all queues.</summary>
    public long RentedBytes { get; private set; }

    /// <summary>The part of it that cleared queues had lent: it returns as soon as its thread has let go of it.</summary>
    public long AbandonedBytes { get; internal set; }

    /// <summary>The memory of free segments.</summary>
    public long KeptBytes { get; private set; }

    /// <summary>
    /// Returns free segments that were not needed since the last call to the system, up to about <paramref name="maxBytes"/>.
    /// </summary>
    public void Trim(long maxBytes)
    {
        for (int i = _free.Length - 1; i >= 0; i--)
        {
            maxBytes -= Free(i, _free[i].Unneeded - AlwaysKeptBytes / SizeOf(i), maxBytes);
            _free[i].Unneeded = _free[i].Count;
        }
    }

    /// <summary>Returns free segments to the system, up to about <paramref name="maxBytes"/>, even if they will be needed again.</summary>
    public void Free(long maxBytes)
    {
        for (int i = _free.Length - 1; i >= 0; i--) maxBytes -= Free(i, _free[i].Count, maxBytes);
    }

    /// <summary>Returns all free segments to the system.</summary>
    public void Dispose()
    {
        for (int i = 0; i < _free.Length; i++)
            while (_free[i].Take() is { } segment) segment.Dispose();
        KeptBytes = 0;
    }

    /// <summary>
    /// Returns a segment for at least <paramref name="size"/> bytes, for a queue that has <paramref name="has"/> bytes already.
    /// </summary>
    internal Segment Rent(int size, long has, bool expectsLittle = false)
    {
        long wanted = Math.Clamp(has, size, Math.Max(size, MaxSize));
        int index = has == 0 && (expectsLittle || (_free[Small].Count == 0 && RentedBytes >= CrowdBytes)) ? Tiny : Small;
        while (index < _free.Length && SizeOf(index) < wanted) index++;
        if (index == _free.Length)
        {
            RentedBytes += size;
            return new Segment(size);
        }

        int length = SizeOf(index);
        RentedBytes += length;
        if (_free[index].Take() is not { } kept) return new Segment(length);
        KeptBytes -= length;
        return kept;
    }

    internal void Return(Segment segment)
    {
        RentedBytes -= segment.Length;
        if (Buffers.Poisons) segment.Slice(0, segment.Used).Fill(BufferPool.Poison);
        segment.Start = segment.Used = 0;
        for (int i = 0; i < _free.Length; i++)
        {
            if (SizeOf(i) != segment.Length) continue;
            KeptBytes += segment.Length;
            _free[i].Keep(segment);
            return;
        }

        segment.Dispose();
    }

    private long Free(int index, long count, long maxBytes)
    {
        long freed = 0;
        for (; count > 0 && freed < maxBytes; count--, freed += SizeOf(index)) _free[index].Take()!.Dispose();
        KeptBytes -= freed;
        return freed;
    }

    private static int SizeOf(int index) => index == Tiny ? TinySize : SmallSize << (index - Small);

    // A linked list of free segments of one size, because every reply takes and returns one.
    private struct FreeSegments
    {
        private Segment? _first;

        internal int Count { get; private set; }

        /// <summary>The minimum number of free segments since the last trim.</summary>
        internal int Unneeded { get; set; }

        internal Segment? Take()
        {
            if (_first is not { } taken) return null;
            _first = taken.Next;
            taken.Next = null;
            if (--Count < Unneeded) Unneeded = Count;
            return taken;
        }

        internal void Keep(Segment segment)
        {
            segment.Next = _first;
            _first = segment;
            Count++;
        }
    }
}
