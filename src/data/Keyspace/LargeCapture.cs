using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Keyspace;

/// <summary>
/// The capture of a large value for a snapshot, part by part, while commands continue to change the value. Once it has begun, no other
/// record comes between its parts. A value whose key is deleted meanwhile is freed when its capture ends.
/// </summary>
internal abstract class LargeCapture(SnapshotFacts facts, byte[] key, nint address)
{
    private const int PartBytes = 64 * 1024;

    private bool _hasParts;

    public SnapshotFacts Facts { get; } = facts;
    public byte[] Key { get; } = key;

    /// <summary>Identifies the value: the root of a collection, the block of a string.</summary>
    public nint Address { get; protected set; } = address;

    /// <summary>Whether its first part, or its rehearsal, has been captured.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>Whether the next part belongs to a rehearsal.</summary>
    public bool IsRehearsing { get; set; }

    /// <summary>Whether all of it has been captured.</summary>
    public bool IsOver { get; set; }

    /// <summary>Whether its key has been deleted: the value is freed when the capture ends.</summary>
    public bool IsOrphan { get; set; }

    /// <summary>Bytes that the value takes.</summary>
    public abstract long ValueBytes { get; }

    /// <summary>Bytes that were copied because they were about to change, and have not been handed out yet.</summary>
    public abstract long HeldBytes { get; }

    /// <summary>Adds the next record to a page, by way of a buffer. Returns true if it was the last.</summary>
    public bool AddNext(SnapshotPage page, ElementBuffer items)
    {
        items.Clear();
        HasBegun = true;
        if (IsRehearsing)
        {
            IsRehearsing = !Rehearse(items, PartBytes);
            if (items.Length > 0) page.Add(Facts, Key, items.Bytes, SnapshotPage.Rehearsal | SnapshotPage.Continues | SnapshotPage.HasMore);
            return false;
        }

        bool isLast = Copy(items, PartBytes);
        page.Add(Facts, Key, items.Bytes, (byte)((_hasParts ? SnapshotPage.Continues : 0) | (isLast ? 0 : SnapshotPage.HasMore)));
        _hasParts = true;
        return isLast;
    }

    /// <summary>See <see cref="NodeCapture.Rehearse"/>.</summary>
    public abstract bool Rehearse(ElementBuffer into, int targetBytes);

    /// <summary>Adds the next part; true when there is no more.</summary>
    public abstract bool Copy(ElementBuffer into, int targetBytes);

    /// <summary>The capture ends: it is complete, or the snapshot was cancelled.</summary>
    public abstract void End(bool abandoned);

    /// <summary>Frees a value without a key.</summary>
    public abstract void Free(FreeQueue queue);
}

/// <summary>
/// A large collection: each node carries the mark of the snapshot that captured it last, and the guard copies the items of an older node
/// before it changes. Marks are one byte: after very many cancelled snapshots they might repeat, and the rest is then captured at once
/// when a command is about to change the collection.
/// </summary>
internal sealed class CollectionCapture : LargeCapture, INodeGuard
{
    private const int MaxAbandonedWalks = 250;

    private readonly ICollection _structure;
    private readonly Collections _collections;
    private readonly NodeCapture? _nodes;
    private UInt128 _cursor;

    public CollectionCapture(Collections collections, SnapshotFacts facts, byte[] key, nint root) : base(facts, key, root)
    {
        _collections = collections;
        _structure = collections.Of(facts.Type);
        ref CollectionHeader header = ref collections.HeaderOf(root);
        IsByNode = header.AbandonedWalks < MaxAbandonedWalks;
        if (IsByNode) header.Mark++;
        _nodes = IsByNode ? _structure.BeginCapture(root) : _structure.BeginReading(root);
    }

    /// <summary>Whether commands may change it during the capture.</summary>
    public bool IsByNode { get; }

    public override long ValueBytes => _collections.HeaderOf(Address).ChargeBytes;

    public override long HeldBytes => _nodes?.HeldBytes ?? 0;

    public override bool Rehearse(ElementBuffer into, int targetBytes) => _nodes?.Rehearse(into, targetBytes) ?? true;

    public override bool Copy(ElementBuffer into, int targetBytes)
    {
        if (_nodes is not null) return _nodes.Copy(into, targetBytes);
        do _cursor = _structure.CopyPage(Address, _cursor, into, targetBytes); while (_cursor != 0 && into.Length < targetBytes);
        return _cursor == 0;
    }

    public override void End(bool abandoned)
    {
        ref CollectionHeader header = ref _collections.HeaderOf(Address);
        if (IsByNode) header.AbandonedWalks = abandoned ? (byte)(header.AbandonedWalks + 1) : (byte)0;
        _nodes?.Dispose();
    }

    public override void Free(FreeQueue queue) => queue.FreeCollection(Facts.Type, Address);

    void INodeGuard.BeforeChange(nint node) => _nodes!.Take(node);
}

/// <summary>
/// A long string: pieces that are about to be overwritten are copied first. Bytes appended since the snapshot began are left out, and the
/// capture follows when the block moves.
/// </summary>
internal sealed unsafe class StringCapture : LargeCapture
{
    /// <summary>Strings longer than this are captured in pieces.</summary>
    public const int LongBytes = 1024 * 1024;

    private const int PieceBytes = 64 * 1024;

    private readonly Dictionary<int, byte[]> _taken = [];
    private readonly int _length;
    private uint _room;
    private int _next;
    private int _nextRehearsed;

    public StringCapture(SnapshotFacts facts, byte[] key, Blob block) : base(facts, key, block.Address)
    {
        _length = block.Length;
        _room = (uint)block.Room;
    }

    public override long ValueBytes => Memory.SlabAllocator.ChargeOf(_room);

    public override long HeldBytes => _taken.Count * (long)PieceBytes;

    public override bool Rehearse(ElementBuffer into, int targetBytes)
    {
        for (int start = into.Length; into.Length - start < targetBytes && _nextRehearsed < PieceCount; _nextRehearsed++)
            into.AddRaw(_taken.TryGetValue(_nextRehearsed, out byte[]? taken) ? taken : Piece(_nextRehearsed));
        return _nextRehearsed == PieceCount;
    }

    public override bool Copy(ElementBuffer into, int targetBytes)
    {
        for (int start = into.Length; into.Length - start < targetBytes && _next < PieceCount; _next++)
        {
            if (_taken.Remove(_next, out byte[]? taken)) into.AddRaw(taken);
            else into.AddRaw(Piece(_next));
        }

        return _next == PieceCount;
    }

    /// <summary>Bytes are about to be written.</summary>
    public void BeforeWriting(long from, long count)
    {
        long end = Math.Min(_length, from + count);
        for (int piece = Math.Max(_next, (int)(from / PieceBytes)); (long)piece * PieceBytes < end; piece++)
            if (!_taken.ContainsKey(piece)) _taken.Add(piece, Piece(piece).ToArray());
    }

    /// <summary>The string's block has another address or size.</summary>
    public void Moved(Blob block)
    {
        Invariant.That(block.Length >= _length);
        Address = block.Address;
        _room = (uint)block.Room;
    }

    public override void End(bool abandoned) => _taken.Clear();

    public override void Free(FreeQueue queue) => queue.Add((Address, _room));

    private int PieceCount => (int)(((long)_length + PieceBytes - 1) / PieceBytes);

    private ReadOnlySpan<byte> Piece(int index) =>
        new((byte*)Address + (long)index * PieceBytes, (int)Math.Min(PieceBytes, _length - (long)index * PieceBytes));
}
