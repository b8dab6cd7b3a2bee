// The output of one link, as the commit point sees it. Positions in the output count bytes as OutputQueue.Written does.
//
//   sent │ released │ clear │ hold 1 │ hold 2 │ open
//                           ▲ ClearTo         ▲ SealedTo
using System;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Serving;

/// <summary>
/// The output after <paramref name="From"/> waits until the append-only file is safe up to <paramref name="Position"/>, and the replication
/// stream is committed up to <paramref name="Offset"/>.
/// </summary>
internal readonly record struct Hold(long From, long Position, long Offset);

/// <summary>What the output of a link waits for. Only <see cref="CommitPoint"/> and <see cref="ReplyGate"/> use it.</summary>
internal struct LinkCommit
{
    /// <summary>Whether the link is in the list of those with output that is not sealed.</summary>
    public bool IsOpen;

    /// <summary>Whether the link is in the list of those with output to release.</summary>
    public bool IsClear;

    /// <summary>Whether the link is in the list of those with holds.</summary>
    public bool IsListed;

    /// <summary>When output was last released, in monotonic microseconds.</summary>
    public long ReleasedAtUs;

    /// <summary>Whether its output may have messages among the replies.</summary>
    public bool HasPushes;

    /// <summary>Whether it carries the stream to a member of this node's durable shard.</summary>
    public bool IsOfMember;

    /// <summary>The end of the output whose dependencies are known.</summary>
    public long SealedTo;

    /// <summary>Whether the open output acknowledges a write.</summary>
    public bool HasWrites;

    /// <summary>The end of the sealed output that does so.</summary>
    public long WritesTo;

    /// <summary>The end of the sealed output with the reply to a call that has used data. Messages are no such replies.</summary>
    public long ResultsTo;

    private Queue<Hold>? _holds;

    /// <summary>Whether some of the output waits.</summary>
    public readonly bool IsHeld => _holds is { Count: > 0 };

    /// <summary>The end of the output that waits for nothing.</summary>
    public readonly long ClearTo => IsHeld ? Math.Min(_holds!.Peek().From, SealedTo) : SealedTo;

    /// <summary>The hold that ends next.</summary>
    public readonly Hold First => _holds!.Peek();

    /// <summary>The highest position in the file that a hold waits for.</summary>
    public long LastPosition { readonly get; private set; }

    /// <summary>The highest offset that a hold waits for.</summary>
    public long LastOffset { readonly get; private set; }

    /// <summary>Whether the open output depends on the term of a durable shard.</summary>
    public bool HasNeeds { readonly get; set; }

    /// <summary>The offset of the last write that the open output may show.</summary>
    public long NeededOffset { readonly get; private set; }

    /// <summary>Where the stream ended after its last read: a confirmation of later bytes proves that the data was current.</summary>
    public long ReadAt { readonly get; private set; }

    /// <summary>Whether the open output has the reply to a call that has used data.</summary>
    public readonly bool HasResults => HasNeeds && ReadAt != ReplyGate.Nothing;

    /// <summary>Adds to what the open output depends on.</summary>
    public void Need(long offset, long readAt)
    {
        NeededOffset = HasNeeds ? Math.Max(NeededOffset, offset) : offset;
        // A write that follows a read is appended after that read, so the later call decides.
        if (!HasNeeds || readAt != ReplyGate.Nothing) ReadAt = readAt;
        HasNeeds = true;
    }

    /// <summary>Holds output. It keeps its order, so a hold that waits for no more than the earlier ones adds nothing.</summary>
    public void Add(Hold hold)
    {
        Invariant.That(hold.From < SealedTo);
        if (IsHeld && hold.Position <= LastPosition && hold.Offset <= LastOffset) return;
        LastPosition = IsHeld ? Math.Max(LastPosition, hold.Position) : hold.Position;
        LastOffset = IsHeld ? Math.Max(LastOffset, hold.Offset) : hold.Offset;
        (_holds ??= new()).Enqueue(hold);
    }

    /// <summary>Ends the holds up to a position in the file and an offset. Returns whether there were any.</summary>
    public readonly bool EndHolds(long safe, long committed)
    {
        if (_holds is null) return false;
        int before = _holds.Count;
        while (_holds.Count > 0 && First.Position <= safe && First.Offset <= committed) _holds.Dequeue();
        return _holds.Count < before;
    }
}
