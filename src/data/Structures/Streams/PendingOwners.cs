using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>
/// Collects whose the pending entries of a group are while they are saved, and then returns what follows them in a file: each consumer with
/// its IDs, and in an extended stream the released IDs in the order of their release. These are sorted in runs, which are then merged.
/// </summary>
internal sealed class PendingOwners(StreamHead.Group group, bool isExtended)
{
    private const int IdsInPiece = 256, RunLength = 16 * 1024;

    private readonly Dictionary<long, PackedIds> _ofConsumer = [];
    private readonly List<long> _unsortedOrders = [];
    private readonly List<StreamId> _unsortedIds = [];
    private readonly PriorityQueue<Run, (long Order, int Number)> _runs = new();
    private PackedIds? _current;
    private long _releasedCount;
    private int _consumer = -1;

    /// <summary>About the memory that the IDs take.</summary>
    public long Bytes { get; private set; }

    /// <summary>Whether all leaves have been collected, and <see cref="CopyNext"/> has begun.</summary>
    public bool IsCopying => _consumer >= 0;

    /// <summary>Collects the IDs of a leaf.</summary>
    public void Gather(ReadOnlySpan<byte> leaf)
    {
        var reader = new ElementReader(leaf);
        reader.Byte();
        reader.Int64();
        for (long left = reader.Int64(); left > 0; left--)
        {
            var id = new StreamId((ulong)reader.Int64(), (ulong)reader.Int64());
            long order = reader.Int64();
            reader.Int64();
            long consumer = reader.Int64();
            if (consumer == 0) AddReleased(order, id);
            else Add(_ofConsumer.GetValueOrDefault(consumer) ?? (_ofConsumer[consumer] = new PackedIds()), id);
        }
    }

    /// <summary>Adds the next piece. Returns true if there are no more.</summary>
    public bool CopyNext(ElementBuffer into)
    {
        if (_consumer < 0) CopyCount(into);
        else if (_current is { Count: > 0 }) CopyIds(_current, into);
        else if (_consumer < group.Consumers.Count) CopyConsumer(into);
        else if (isExtended && _consumer == group.Consumers.Count) CopyReleasedCount(into);
        else CopyReleased(into);
        return _current is not { Count: > 0 } && _consumer == group.Consumers.Count + (isExtended ? 1 : 0) && _releasedCount == 0;
    }

    private void Add(PackedIds ids, StreamId id)
    {
        Bytes -= ids.Bytes;
        ids.Add(id);
        Bytes += ids.Bytes;
    }

    private void AddReleased(long order, StreamId id)
    {
        _releasedCount++;
        _unsortedOrders.Add(order);
        _unsortedIds.Add(id);
        if (_unsortedIds.Count == RunLength) EndRun();
    }

    private void EndRun()
    {
        if (_unsortedIds.Count == 0) return;
        Span<long> orders = CollectionsMarshal.AsSpan(_unsortedOrders);
        orders.Sort(CollectionsMarshal.AsSpan(_unsortedIds));
        var run = new Run(_runs.Count, new PackedIds(), new PackedIds());
        for (int i = 0; i < orders.Length; i++)
        {
            Add(run.Ids, _unsortedIds[i]);
            if (i > 0) Add(run.Orders, new StreamId(0, (ulong)orders[i]));
        }

        _runs.Enqueue(run, (orders[0], run.Number));
        _unsortedOrders.Clear();
        _unsortedIds.Clear();
    }

    private void CopyCount(ElementBuffer into)
    {
        into.AddRaw(group.ConsumerCount);
        _consumer = 0;
    }

    private void CopyConsumer(ElementBuffer into)
    {
        (uint number, byte[] piece, long pending) = group.Consumers[_consumer++];
        into.AddRaw(piece);
        _ofConsumer.Remove(number, out _current);
        Invariant.That(pending == (_current?.Count ?? 0));
    }

    private static void CopyIds(PackedIds ids, ElementBuffer into)
    {
        for (long left = BeginIds(ids.Count, into); left > 0; left--) StreamCapture.Add(into, ids.Take());
    }

    private void CopyReleasedCount(ElementBuffer into)
    {
        EndRun();
        into.Add((byte)StreamPiece.ReleasedCount);
        into.Add(_releasedCount);
        _consumer++;
    }

    private void CopyReleased(ElementBuffer into)
    {
        for (long left = BeginIds(_releasedCount, into); left > 0; left--, _releasedCount--)
        {
            Run run = _runs.Dequeue();
            StreamCapture.Add(into, run.Ids.Take());
            if (run.Ids.Count > 0) _runs.Enqueue(run, ((long)run.Orders.Take().Seq, run.Number));
        }
    }

    private static long BeginIds(long left, ElementBuffer into)
    {
        long count = Math.Min(left, IdsInPiece);
        into.Add((byte)StreamPiece.Ids);
        into.Add(count);
        return count;
    }

    /// <summary>Released IDs in order, and the order of each but the first, which is in the queue.</summary>
    private sealed record Run(int Number, PackedIds Ids, PackedIds Orders);
}
