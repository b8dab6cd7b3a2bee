using System;
using System.Collections.Generic;
using Hexad.ChangeLog;
using Hexad.ChangeRules;
using Hexad.Durability;
using Hexad.Storage;
using Hexad.Structures;

namespace Hexad.Standby;

/// <summary>Applies the pieces of a copy. A slot counts only with its last piece, so a successor copies the others again.</summary>
internal sealed class FirstCopy(StorageModule storage, ShardStore store, SourceWrites writes)
{
    // So the clock is read after each few commands, which can have thousands of members.
    private const int BytesPerParse = 4 << 10, UnitsPerParse = 64;

    private readonly Queue<CopyPiece> _pieces = new();
    private ReadOnlyMemory<byte>? _rest;
    private SourceStream? _stream;

    /// <summary>What this node has copied since it started.</summary>
    public (long Slots, long Bytes) Copied { get; private set; }

    public bool HasPieces => _pieces.Count > 0;

    public static int CountOf(SlotRanges slots)
    {
        int count = 0;
        foreach (SlotRange range in slots.Ranges) count += range.Last - range.First + 1;
        return count;
    }

    public void Add(IEnumerable<CopyPiece> pieces)
    {
        foreach (CopyPiece piece in pieces) _pieces.Enqueue(piece);
    }

    /// <summary>Forgets the pieces, and a value of which only some parts have come.</summary>
    public void Abandon()
    {
        _pieces.Clear();
        (_rest, _stream) = (null, null);
        DropUnfinishedValues();
    }

    /// <summary>Applies a few commands, within a unit of the stream. Returns an error, or null.</summary>
    public string? Continue(StandbyShard rules, ref SliceBudget budget)
    {
        CopyPiece piece = _pieces.Peek();
        if (piece.Slots.IsEmpty || !piece.Slots.Without(store.Owned.Without(store.State.Stored.Slots)).IsEmpty)
            return "The slots of this shard have changed during their copy";

        // A single shard cannot empty some slots, and would delete the earlier pieces.
        if (writes.WhyNoSlots is { } reason && CountOf(piece.Slots) < CountOf(store.Owned)) return reason;
        if (_rest is null && piece.IsFirst)
        {
            DropUnfinishedValues();
            writes.Empty(piece.Slots);
        }

        _stream ??= new SourceStream(writes);
        ReadOnlyMemory<byte> rest = _rest ?? piece.Commands;
        for (; !rest.IsEmpty && !budget.IsSpent; budget.Spend(UnitsPerParse))
        {
            int length = Math.Min(rest.Length, BytesPerParse);
            if (_stream.Run(rest.Span[..length], piece.Slots.Ranges[0].First) is { } error) return error;
            rest = rest[length..];
        }

        _rest = rest;
        if (!rest.IsEmpty) return null;
        if (_stream.IsCut) return "The copy of the source is malformed";
        _pieces.Dequeue();
        (_rest, Copied) = (null, (Copied.Slots + (piece.IsLast ? CountOf(piece.Slots) : 0), Copied.Bytes + piece.Commands.Length));
        if (piece.IsLast) rules.Copied(piece.Slots, new ChangeStamp(piece.Stamp));
        return null;
    }

    private void DropUnfinishedValues()
    {
        if (store.Rules is not null) storage.ArrivingValues.DropIn(slot => !store.State.Stored.Has(slot));
    }
}
