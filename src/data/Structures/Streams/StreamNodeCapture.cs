using System.Collections.Generic;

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
/// consumers are not guarded. During that time, this takes a few bytes for each pending entry of one group, which count as held memory.
/// </summary>
internal sealed unsafe class StreamNodeCapture : NodeCapture
{
    private readonly nint _root;
    private readonly StreamId _lastPack;
    private readonly TakenNodes _packs = new();
    private readonly Dictionary<uint, TakenNodes> _pending = [];
    private readonly ElementBuffer _scratch = new();
    private readonly ProducerCapture _producers;
    private StreamHead? _head;
    private StreamId _from;
    private bool _packsAreCaptured;
    private int _group = -1;
    private PendingOwners? _ids;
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
            else if (_group < 0) ReplyFacts(into);
            else if (_group == _head!.Groups.Count) _isOver = !_head.IsExtended || CopyProducer(_head, into);
            else ReplyGroup(_head.Groups[_group], into);
        }

        return _isOver || (_head is { IsExtended: false } && _group == _head.Groups.Count);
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
            _ids = new PendingOwners(group, _head!.IsExtended);
            _from = StreamId.Zero;
            return;
        }

        _scratch.Clear();
        if (!_ids.IsCopying && NextPending(group.Name, group.Number))
        {
            _ids.Gather(_scratch.Bytes);
            into.AddRaw(_scratch.Bytes);
            return;
        }

        if (!_ids.CopyNext(into)) return;
        _heldBytes -= group.Bytes;
        _ids = null;
        _group++;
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
}
