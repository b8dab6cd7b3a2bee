using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>
/// Copies a stream for a snapshot while commands change it. Entries and leaves of pending entries are returned in the order of their IDs:
/// nodes that were copied before a change, and between them those that are still in the tree with an old mark.
///
/// <code>
/// packs ─▶ facts ─▶ group ─▶ its pending leaves ─▶ its consumers, each with its ids ─▶ next group … ─▶ producers
///                    └ from a copy of the head, made at its first change or after the last pack
/// </code>
///
/// The IDs that are pending for each consumer are collected from the leaves of the group as they are returned, since the trees of the
/// consumers are not guarded. During that time, this takes 16 bytes for each pending entry of one group, which count as held memory.
/// </summary>
internal sealed unsafe class StreamNodeCapture : NodeCapture
{
    private readonly nint _root;
    private readonly StreamId _lastPack;
    private readonly TakenNodes _packs = new();
    private readonly Dictionary<uint, TakenNodes> _pending = [];
    private readonly Queue<byte[]> _ready = new();
    private readonly ElementBuffer _scratch = new();
    private readonly ProducerCapture _producers;
    private StreamHead? _head;
    private StreamId _from;
    private bool _packsAreCaptured;
    private int _group = -1;
    private ConsumerIds? _ids;
    private long _heldBytes;
    private bool _hasLimits;
    private bool _isOver;

    public StreamNodeCapture(nint root)
    {
        _root = root;
        _producers = new ProducerCapture(root);
        IdPosition last = IdTrees.Last(Stream->Packs);
        if (last.Found) _lastPack = last.Id;
        else _packsAreCaptured = true;
    }

    public override long HeldBytes => _heldBytes + (_ids?.Bytes ?? 0) + _producers.HeldBytes;

    private StreamRoot* Stream => StreamRoot.Of(_root);

    private byte Mark => Stream->Header.Mark;

    public override bool Copy(ElementBuffer into, int targetBytes)
    {
        for (int start = into.Length; into.Length - start < targetBytes && !_isOver;)
        {
            if (!_packsAreCaptured) ReplyPack(into);
            else if (_ready.TryDequeue(out byte[]? piece)) Tell(piece, into);
            else if (_group < 0) ReplyFacts(into);
            else if (_group == _head!.Groups.Count) _isOver = !_head.IsExtended || CopyProducer(_head, into);
            else ReplyGroup(_head.Groups[_group], into);
        }

        return _isOver || (_ready.Count == 0 && _head is { IsExtended: false } && _group == _head.Groups.Count);
    }

    public override void Dispose()
    {
        _scratch.Dispose();
        _producers.Dispose();
    }

    public override void Take(nint node)
    {
        _scratch.Clear();
        switch (((IdNode*)node)->Kind)
        {
            case StreamNodeKind.Pack:
                StreamCapture.CopyNode(Stream, node, _scratch);
                _packs.Add(_scratch, StreamPack.IdOf(node));
                _heldBytes += _scratch.Length;
                break;
            case StreamNodeKind.Pending:
                StreamCapture.CopyNode(Stream, node, _scratch);
                if (!_pending.TryGetValue(IdNode.Of(node)->Tag, out TakenNodes? taken))
                    _pending.Add(IdNode.Of(node)->Tag, taken = new TakenNodes());
                taken.Add(_scratch, *IdNode.KeyAt(node, 0));
                _heldBytes += _scratch.Length;
                break;
            case StreamNodeKind.Producer:
                _producers.Take(node);
                break;
            default:
                TakeHead();
                return;
        }

        SetMark(node, Mark);
    }

    private void TakeHead()
    {
        _head = new StreamHead(Stream);
        _heldBytes += _head.Bytes;
        SetMark(StreamRoot.HeadOf(_root), Mark);
    }

    private bool CopyProducer(StreamHead head, ElementBuffer into)
    {
        if (!_hasLimits) into.AddRaw(head.Limits);
        _hasLimits = true;
        if (!_producers.CopyNext(into)) return false;
        into.AddRaw(head.Totals);
        return true;
    }

    private void ReplyPack(ElementBuffer into)
    {
        // New entries have greater IDs than all that existed at the start: the search ends there.
        IdPosition position = _from > _lastPack ? default : IdTrees.AtOrAfter(Stream->Packs, _from);
        while (position.Found && position.Id <= _lastPack && StreamPack.MarkOf(*(nint*)position.Value) == Mark) position = position.Next;
        bool isLive = position.Found && position.Id <= _lastPack;
        if (_packs.TryTake(isLive ? position.Id : StreamId.Max, into, out int bytes))
        {
            _heldBytes -= bytes;
            return;
        }

        if (!isLive)
        {
            (_packsAreCaptured, _from) = (true, StreamId.Zero);
            return;
        }

        nint pack = *(nint*)position.Value;
        SetMark(pack, Mark);
        StreamCapture.CopyNode(Stream, pack, into);
        if (!position.Id.TryNext(out _from)) _packsAreCaptured = true;
    }

    private void ReplyFacts(ElementBuffer into)
    {
        if (_head is null) TakeHead();
        into.AddRaw(_head!.Facts);
        _heldBytes -= _head.Facts.Length;
        _group = 0;
    }

    private void ReplyGroup(StreamHead.Group group, ElementBuffer into)
    {
        if (_ids is null)
        {
            into.AddRaw(group.Told);
            _ids = new ConsumerIds();
            _from = StreamId.Zero;
            return;
        }

        _scratch.Clear();
        if (NextPending(group.Name, group.Number))
        {
            _ids.Gather(_scratch.Bytes);
            into.AddRaw(_scratch.Bytes);
            return;
        }

        // The rest of this group is complete now.
        _heldBytes += _ids.Put(group, _ready) - group.Bytes;
        if (_head!.IsExtended)
        {
            ExtensionCapture.CopyReleased(_ids.Released, _scratch);
            _ready.Enqueue(_scratch.Bytes.ToArray());
            _heldBytes += _scratch.Length;
        }

        _ids = null;
        _group++;
    }

    private void Tell(byte[] piece, ElementBuffer into)
    {
        _heldBytes -= piece.Length;
        into.AddRaw(piece);
    }

    /// <summary>Copies the next leaf of the group. Returns false if there is none.</summary>
    private bool NextPending(byte[] name, uint number)
    {
        nint leaf = 0;
        // The group may have been removed, and its name may be that of a new one.
        if (StreamGroups.Find(_root, name) is { Found: true } group && group.Block->Named.Number == number)
        {
            IdPosition position = IdTrees.AtOrAfter(group.Block->Pending, _from);
            leaf = position.Leaf;
            while (leaf != 0 && IdNode.Of(leaf)->Mark == Mark) leaf = IdNode.Of(leaf)->Next;
        }

        if (_pending.TryGetValue(number, out TakenNodes? taken)
            && taken.TryTake(leaf == 0 ? StreamId.Max : *IdNode.KeyAt(leaf, 0), _scratch, out int bytes))
        {
            _heldBytes -= bytes;
            return true;
        }

        if (leaf == 0) return false;
        SetMark(leaf, Mark);
        StreamCapture.CopyNode(Stream, leaf, _scratch);
        _from = *IdNode.KeyAt(leaf, IdNode.Of(leaf)->Count - 1);
        return true;
    }

    /// <summary>Nodes that were copied before a change, in the order of their first IDs.</summary>
    private sealed class TakenNodes
    {
        private readonly PriorityQueue<byte[], StreamId> _nodes = new();

        public void Add(ElementBuffer items, StreamId first) => _nodes.Enqueue(items.Bytes.ToArray(), first);

        /// <summary>Moves the first one to a buffer if its first ID is not greater than this one.</summary>
        public bool TryTake(StreamId upTo, ElementBuffer into, out int bytes)
        {
            bytes = 0;
            if (!_nodes.TryPeek(out byte[]? items, out StreamId first) || first > upTo) return false;
            _nodes.Dequeue();
            into.AddRaw(items);
            bytes = items.Length;
            return true;
        }
    }

    /// <summary>The IDs that are pending for each consumer of one group, as pieces of a snapshot.</summary>
    private sealed class ConsumerIds
    {
        private const int IdsInPiece = 256;

        private readonly Dictionary<long, (List<byte[]> Full, ElementBuffer Last, int LastCount)> _of = [];

        public long Bytes { get; private set; }

        /// <summary>The IDs that are pending for no consumer.</summary>
        public List<(long Order, StreamId Id)> Released { get; } = [];

        /// <summary>Collects the IDs of a leaf.</summary>
        public void Gather(System.ReadOnlySpan<byte> leaf)
        {
            var reader = new ElementReader(leaf);
            reader.Byte();
            reader.Int64();
            for (long left = reader.Int64(); left > 0; left--)
            {
                long ms = reader.Int64(), seq = reader.Int64();
                long order = reader.Int64();
                reader.Int64();
                long consumer = reader.Int64();
                if (consumer == 0) Released.Add((order, new StreamId((ulong)ms, (ulong)seq)));
                else Add(consumer, ms, seq);
            }
        }

        /// <summary>Adds the consumers of a group and their IDs to a queue of pieces. Returns the size of the pieces.</summary>
        public long Put(StreamHead.Group group, Queue<byte[]> ready)
        {
            long bytes = 0;
            Put(group.ConsumerCount);
            foreach ((uint number, byte[] piece, long pending) in group.Consumers)
            {
                Put(piece);
                if (!_of.TryGetValue(number, out (List<byte[]> Full, ElementBuffer Last, int LastCount) ids))
                {
                    Invariant.That(pending == 0);
                    continue;
                }

                Invariant.That(pending == ids.Full.Count * (long)IdsInPiece + ids.LastCount);
                foreach (byte[] full in ids.Full) Put(full);
                if (ids.LastCount > 0) Put(Piece(ids.Last, ids.LastCount));
            }

            return bytes;

            void Put(byte[] piece)
            {
                ready.Enqueue(piece);
                bytes += piece.Length;
            }
        }

        private void Add(long consumer, long ms, long seq)
        {
            if (!_of.TryGetValue(consumer, out (List<byte[]> Full, ElementBuffer Last, int LastCount) ids))
                ids = ([], new ElementBuffer(), 0);
            ids.Last.Add(ms);
            ids.Last.Add(seq);
            Bytes += StreamId.Bytes;
            if (++ids.LastCount == IdsInPiece)
            {
                ids.Full.Add(Piece(ids.Last, IdsInPiece));
                ids.Last.Clear();
                ids.LastCount = 0;
            }

            _of[consumer] = ids;
        }

        private static byte[] Piece(ElementBuffer ids, int count)
        {
            var piece = new ElementBuffer();
            piece.Add((byte)StreamPiece.Ids);
            piece.Add((long)count);
            piece.AddRaw(ids.Bytes);
            return piece.Bytes.ToArray();
        }
    }
}
