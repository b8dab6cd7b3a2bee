using System;
using System.Collections.Generic;

namespace Hexad.Structures;

/// <summary>
/// Copies what only extended streams have (<see cref="StreamTree.IsExtended"/>) as pieces of a snapshot:
///
/// <code>
/// after the consumers of each group
///    8 released    count i64, then pieces of ids, in the order of their release
/// after the last group
///   10 limits      seconds i64, ids i64, producers i64
///   11 producer    name, count i64                      for each producer, in no particular order, then:
///   12 produced    idempotent ID, entry id              for each of its IDs, the oldest first
///   13 totals      added i64, duplicates i64
/// </code>
/// </summary>
internal static unsafe class ExtensionCapture
{
    /// <summary>Copies the released entries of a group.</summary>
    public static void CopyReleased(StreamGroup group, ElementBuffer into)
    {
        List<(long Order, StreamId Id)> released = [];
        for (IdPosition at = IdTrees.First(group.Block->Pending); released.Count < group.ReleasedCount; at = at.Next)
            if (new StreamPending(at) is { IsReleased: true } pending) released.Add((pending.ReleaseOrder, pending.Id));
        CopyReleased(released, into);
    }

    /// <summary>Copies released entries that are in any order.</summary>
    public static void CopyReleased(List<(long Order, StreamId Id)> released, ElementBuffer into)
    {
        released.Sort(static (a, b) => a.Order.CompareTo(b.Order));
        into.Add((byte)StreamPiece.ReleasedCount);
        into.Add((long)released.Count);
        into.Add((byte)StreamPiece.Ids);
        into.Add((long)released.Count);
        foreach ((_, StreamId id) in released) StreamCapture.Add(into, id);
    }

    public static void CopyLimits(StreamRoot* stream, ElementBuffer into)
    {
        into.Add((byte)StreamPiece.Limits);
        into.Add((long)stream->Limits.Seconds);
        into.Add((long)stream->Limits.Ids);
        into.Add(StreamProducers.CountsOf((nint)stream).Producers);
    }

    public static void CopyProducer(nint node, ElementBuffer into)
    {
        var block = (ProducerBlock*)node;
        into.Add((byte)StreamPiece.Producer);
        into.Add(ProducerBlock.NameOf(block));
        into.Add(block->InOrder.Count);
        for (IdPosition place = IdTrees.First(block->InOrder); place.Found; place = place.Next)
        {
            ProducedBlock* produced = *(ProducedBlock**)place.Value;
            into.Add((byte)StreamPiece.Produced);
            into.Add(ProducedBlock.NameOf(produced));
            StreamCapture.Add(into, produced->Entry);
        }
    }

    public static void CopyTotals(StreamRoot* stream, ElementBuffer into)
    {
        ProducerCounts counts = StreamProducers.CountsOf((nint)stream);
        into.Add((byte)StreamPiece.Totals);
        into.Add(counts.Added);
        into.Add(counts.Duplicates);
    }

    /// <summary>Copies the producer at the end of a path, and what precedes the first and follows the last. True at the end.</summary>
    public static bool CopyNext(StreamRoot* stream, ref ulong path, ElementBuffer into)
    {
        if (path == 0) CopyLimits(stream, into);
        if (stream->Producers is null || !IdTrees.TryFollow(stream->Producers->ByName, ref path, out IdPosition position))
        {
            CopyTotals(stream, into);
            return true;
        }

        CopyProducer(*(nint*)position.Value, into);
        path++;
        return false;
    }
}

/// <summary>Copies the producers of a stream while commands change them: first those that were copied before a change.</summary>
internal sealed unsafe class ProducerCapture(nint root) : IDisposable
{
    private readonly HeldItems _taken = new();
    private StreamId _from;
    private bool _isScanned;

    public long HeldBytes => _taken.Bytes;

    /// <summary>Copies a producer that is about to change. The caller marks it.</summary>
    public void Take(nint node) => ExtensionCapture.CopyProducer(node, _taken.Next());

    /// <summary>Adds what has been taken, and the next producer unless it has been. Returns true when there are no more.</summary>
    public bool CopyNext(ElementBuffer into)
    {
        if (!_taken.MovePart(into)) return false;
        StreamRoot* stream = StreamRoot.Of(root);
        IdPosition position = _isScanned || stream->Producers is null ? default : IdTrees.AtOrAfter(stream->Producers->ByName, _from);
        if (!position.Found) return true;
        _isScanned = !position.Id.TryNext(out _from);
        ProducerBlock* block = *(ProducerBlock**)position.Value;
        if (block->Mark != stream->Header.Mark) ExtensionCapture.CopyProducer((nint)block, into);
        block->Mark = stream->Header.Mark;
        return false;
    }

    public void Dispose() => _taken.Dispose();
}
