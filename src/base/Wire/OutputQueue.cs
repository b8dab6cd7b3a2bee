using System;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Hexad.Core;

namespace Hexad.Wire;

/// <summary>
/// The output buffer of a connection: the node writes at the tail, the host sends from the head.
///
/// <code>
///   head ─▶ [sent|....data....] ─▶ [....data....] ─▶ [..data..|free] ◀─ tail
/// </code>
///
/// Segments are native memory from the pool of the node, so the host can pass their addresses to the kernel. Invariants: an empty queue has
/// no segment, and every segment but the tail is full up to its own <c>Used</c>. Costs: a write is a bounds check and a copy; nothing is
/// copied when the queue grows.
///
/// If the queue may not grow any more (<see cref="SegmentPool.MayGrow"/>), it is cut: further data overwrites the last segment, so that
/// commands need not handle this. After that, nothing may be sent, and the connection must be closed.
///
/// The host may lend data at the head to another thread, which reads those bytes and nothing else of the queue. They stay in the queue, and
/// whatever happens to it, they are not changed and their segment is not reused until the loan has ended.
/// </summary>
/// <param name="pool">The pool of its segments.</param>
/// <param name="isHeld">Whether data may be sent only after <see cref="Release(long)"/>.</param>
public sealed class OutputQueue(SegmentPool pool, bool isHeld = false)
{
    private readonly SegmentPool _pool = pool;
    private Segment? _head;
    private Segment? _tail;
    private bool _isClosed;
    private bool _hasLentLittle;
    private int _clearedLoans;
    private long _releasedTo = isHeld ? 0 : long.MaxValue;

    /// <summary>The number of bytes to send.</summary>
    public long Length { get; private set; }

    /// <summary>The memory of all segments, in bytes.</summary>
    public long Capacity { get; private set; }

    /// <summary>The number of bytes that have been sent so far.</summary>
    public long Sent { get; private set; }

    /// <summary>The number of bytes that have been written so far.</summary>
    public long Written => Sent + Length;

    /// <summary>Whether data is missing, because the queue was not allowed to grow. The connection must be closed at once.</summary>
    public bool IsCut { get; private set; }

    /// <summary>Whether <see cref="Close"/> was called. The queue is then cut, too.</summary>
    public bool IsClosed => _isClosed;

    /// <summary>The number of calls of <see cref="Consume"/>.</summary>
    public long SendCount { get; private set; }

    /// <summary>Whether there is nothing to send.</summary>
    public bool IsEmpty => Length == 0;

    /// <summary>The number of bytes that may be sent now.</summary>
    public long Sendable => Math.Min(Length, Math.Max(0, _releasedTo - Sent));

    /// <summary>The number of bytes at the head that are lent.</summary>
    public int LentBytes { get; private set; }

    /// <summary>The number of loans that have not ended.</summary>
    public int LoanCount { get; private set; }

    /// <summary>Allows to send the data up to a position, which is counted as <see cref="Written"/> is.</summary>
    public void Release(long position) => _releasedTo = Math.Max(_releasedTo, Math.Min(position, Written));

    /// <summary>
    /// Returns a buffer for at least <paramref name="size"/> bytes at the tail. Call <see cref="Advance"/> after writing to it.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Span<byte> Reserve(int size)
    {
        Segment? tail = _tail;
        if (tail is null || tail.Length - tail.Used < size) tail = Grow(size);
        return tail.From(tail.Used);
    }

    /// <summary>Adds the first <paramref name="size"/> bytes of the buffer from <see cref="Reserve"/> to the queue.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Advance(int size)
    {
        _tail!.Used += size;
        Length += size;
    }

    /// <summary>Appends a copy of <paramref name="bytes"/>.</summary>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length > 0)
        {
            Segment? tail = _tail;
            int room = tail is null ? 0 : tail.Length - tail.Used;
            if (room == 0) room = (tail = Grow(Math.Min(bytes.Length, SegmentPool.SmallSize))).Length;
            if (IsCut)
            {
                Length += bytes.Length;
                return;
            }

            int part = Math.Min(room, bytes.Length);
            bytes[..part].CopyTo(tail!.From(tail.Used));
            Advance(part);
            bytes = bytes[part..];
        }
    }

    /// <summary>Counts bytes that were sent while the queue was empty, without passing through it.</summary>
    public void CountSent(int size)
    {
        Invariant.That(IsEmpty);
        Sent += size;
        SendCount++;
    }

    /// <summary>Cuts the queue, because a reply would be too long. After that, the queue is not empty, so that it is noticed.</summary>
    public void Cut()
    {
        if (IsCut) return;
        IsCut = true;
        Length++;
    }

    /// <summary>
    /// Moves all data of <paramref name="other"/> to the end of this queue. It is copied only if there is room for it: a segment for each
    /// of many short messages would take far more memory than these.
    /// </summary>
    public void TakeAll(OutputQueue other)
    {
        Invariant.That(ReferenceEquals(other._pool, _pool) && !ReferenceEquals(other, this));
        if (_isClosed) other.Clear();
        if (other._head is null) return;
        if (_tail is { } last && last.Length - last.Used >= other.Length && !IsCut && !other.IsCut)
        {
            for (Segment? s = other._head; s is not null; s = s.Next) Write(s.Waiting);
            other.Consume(other.Length);
            return;
        }

        if (_tail is null) _head = other._head;
        else _tail.Next = other._head;
        _tail = other._tail;
        Length += other.Length;
        Capacity += other.Capacity;
        IsCut |= other.IsCut;
        other._head = other._tail = null;
        other.Sent += other.Length;
        other.Length = other.Capacity = 0;
        other.IsCut = false;
    }

    /// <summary>The first contiguous part of the data that may be sent; empty if there is none.</summary>
    public ReadOnlySpan<byte> FirstPart => _head is null ? default : _head.Slice(_head.Start, Within(Sendable, _head));

    /// <summary>Returns the first contiguous parts of the data that may be sent, and their number, for vectored writes.</summary>
    public int Parts(Span<OutputPart> parts)
    {
        int count = 0;
        long left = Sendable;
        for (Segment? s = _head; s is not null && left > 0 && count < parts.Length; s = s.Next)
        {
            int here = Within(left, s);
            if (here > 0) parts[count++] = new OutputPart(s, here);
            left -= here;
        }

        return count;
    }

    /// <summary>Removes <paramref name="size"/> bytes from the head, which have been sent.</summary>
    public void Consume(long size)
    {
        Invariant.That(size >= 0 && size <= Length && !IsCut);
        Length -= size;
        Sent += size;
        SendCount++;
        if (Length == 0 && _head is { } only && ReferenceEquals(only, _tail))
        {
            _head = _tail = null;
            Release(only);
            return;
        }

        while (_head is not null)
        {
            int here = (int)Math.Min(size, _head.Used - _head.Start);
            _head.Start += here;
            size -= here;
            if (_head.Start < _head.Used) break;
            Segment done = _head;
            if (done == _tail && Length > 0) break;
            _head = done.Next;
            if (_head is null) _tail = null;
            Release(done);
        }
    }

    /// <summary>Lends the next contiguous part of the data that may be sent; false if all of that is lent.</summary>
    public bool TryLend(int maxBytes, [NotNullWhen(true)] out Segment? segment, out ReadOnlySpan<byte> bytes)
    {
        long left = Math.Min(Sendable - LentBytes, maxBytes);
        segment = left > 0 ? _head : null;
        bytes = default;
        if (segment is null) return false;
        int skipped = LentBytes;
        for (; skipped >= segment.Used - segment.Start; segment = segment.Next!) skipped -= segment.Used - segment.Start;
        bytes = segment.Waiting[skipped..];
        if (bytes.Length > left) bytes = bytes[..(int)left];
        segment.Loans++;
        LoanCount++;
        LentBytes += bytes.Length;
        _hasLentLittle = Length <= SegmentPool.TinySize / 2;
        return true;
    }

    /// <summary>Ends the oldest loan, of which <paramref name="sent"/> bytes have been sent. After a short one, none sends more.</summary>
    public void EndLoan(Segment segment, int length, int sent)
    {
        LoanCount--;
        segment.Loans--;
        if (_clearedLoans > 0)
        {
            _clearedLoans--;
            if (segment.Loans > 0) return;
            _pool.AbandonedBytes -= segment.Length;
            _pool.Return(segment);
            return;
        }

        LentBytes -= length;
        if (sent > 0 && !IsCut) Consume(sent);
    }

    /// <summary>Removes the data from a position on, none of which has been released, and passes its parts to a reader.</summary>
    public void TakeBack(long position, Action<ReadOnlySpan<byte>> reader)
    {
        Invariant.That(!IsCut && position >= Sent && position <= Written && (position >= _releasedTo || _releasedTo == long.MaxValue));
        long kept = Length = position - Sent;
        Segment? next = _head;
        _tail = null;
        while (next is { } segment)
        {
            next = segment.Next;
            int here = Within(kept, segment);
            reader(segment.Waiting[here..]);
            segment.Used = segment.Start + here;
            if (kept > 0) _tail = segment;
            else Release(segment);
            kept -= here;
        }

        if (_tail is null) _head = null;
        else _tail.Next = null;
    }

    /// <summary>Removes all data. What is lent counts as sent.</summary>
    public void Clear()
    {
        while (_head is not null)
        {
            Segment done = _head;
            _head = done.Next;
            if (done.Loans == 0) Release(done);
            else Abandon(done);
        }

        _tail = null;
        Sent += LentBytes;
        (LentBytes, _clearedLoans) = (0, LoanCount);
        Length = 0;
        IsCut = false;
        if (_releasedTo != long.MaxValue) _releasedTo = Sent;
    }

    /// <summary>Removes all data, and discards everything that is written later, because the connection is closed.</summary>
    public void Close()
    {
        Clear();
        _isClosed = IsCut = true;
    }

    /// <summary>Lets <see cref="Written"/> of a closed queue continue at a position, as if it had kept its data.</summary>
    public void ContinueAt(long position)
    {
        if (_isClosed) Length = Math.Max(Length, position - Sent);
    }

    /// <summary>A copy of all data.</summary>
    public byte[] ToArray()
    {
        var all = new byte[Length];
        int at = 0;
        for (Segment? s = _head; s is not null; s = s.Next)
        {
            s.Waiting.CopyTo(all.AsSpan(at));
            at += s.Used - s.Start;
        }

        return all;
    }

    private static int Within(long most, Segment segment) => (int)Math.Min(most, segment.Used - segment.Start);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private Segment Grow(int size)
    {
        if (_tail is { } tail && (IsCut || _pool.MayGrow?.Invoke(this) == false))
        {
            IsCut = true;
            if (tail.Loans == 0) tail.Start = tail.Used = 0;
            if (tail.Loans == 0 && tail.Length >= size) return tail;
        }

        Segment fresh = _isClosed ? new Segment(Math.Max(size, SegmentPool.SmallSize)) : _pool.Rent(size, Capacity, _hasLentLittle);
        if (_tail is null) _head = fresh;
        else _tail.Next = fresh;
        _tail = fresh;
        Capacity += fresh.Length;
        return fresh;
    }

    private void Abandon(Segment lent)
    {
        Capacity -= lent.Length;
        _pool.AbandonedBytes += lent.Length;
    }

    private void Release(Segment segment)
    {
        Capacity -= segment.Length;
        if (_isClosed) segment.Dispose();
        else _pool.Return(segment);
    }
}

/// <summary>A contiguous part of an <see cref="OutputQueue"/>, which is valid until the queue changes.</summary>
public readonly struct OutputPart(Segment segment, int length)
{
    /// <summary>The bytes; their address does not change.</summary>
    public ReadOnlySpan<byte> Bytes => segment.Slice(segment.Start, length);
}

/// <summary>A block of memory of an output queue.</summary>
public sealed class Segment(int length) : NativeBlock(length, sharesPages: length <= SegmentPool.TinySize)
{
    internal Segment? Next;
    internal int Start;
    internal int Used;
    internal int Loans;

    internal ReadOnlySpan<byte> Waiting => Slice(Start, Used - Start);
}
