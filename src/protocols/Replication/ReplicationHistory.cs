using System;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Replication;

/// <summary>
/// Identifies the data of this node: a replication id and an offset, and the id of the previous history, as in PSYNC2.
///
/// <code>
///   Id2 ───────────────┐ SecondOffset - 1
///                      └── Id ───────────── Offset
/// </code>
///
/// When a replica becomes a primary, it starts a new history, because its next writes are not part of the old one. It keeps the old id and
/// the offset of the change, so that the other replicas of the old primary can continue with it without a full resynchronization.
/// A durable shard keeps more of them, since each term has its own id, and a member can miss several terms in a row.
/// </summary>
public sealed class ReplicationHistory
{
    private const int MaxEarlierCount = 16;

    // The histories before Id2, each with its SecondOffset.
    private readonly List<(ReplicationId Id, ReplicationOffset End)> _earlier = [];

    /// <summary>Creates a new history at offset 0.</summary>
    public ReplicationHistory(SeededRandom random) => Id = new ReplicationId(random.Id());

    /// <summary>Creates a known history, without a previous one.</summary>
    public ReplicationHistory(ReplicationId id, ReplicationOffset offset) => (Id, Offset) = (id, offset);

    /// <summary>Whether histories before <see cref="Id2"/> are remembered.</summary>
    public bool KeepsEarlier { get; set; }

    /// <summary>The id of the history (<c>master_replid</c>).</summary>
    public ReplicationId Id { get; private set; }

    /// <summary>The id of the previous history, or none (<c>master_replid2</c>).</summary>
    public ReplicationId Id2 { get; private set; }

    /// <summary>The first offset that is not part of <see cref="Id2"/>, or -1 (<c>second_repl_offset</c>).</summary>
    public ReplicationOffset SecondOffset { get; private set; } = new(-1);

    /// <summary>The offset up to which the data includes the history (<c>master_repl_offset</c>).</summary>
    public ReplicationOffset Offset { get; private set; }

    /// <summary>The last marker of a durable shard's term in the history, or none.</summary>
    public TermMarker Marker { get; set; }

    /// <summary>Adds a number of bytes to the offset.</summary>
    public void Advance(long bytes)
    {
        Invariant.That(bytes >= 0);
        Offset += bytes;
    }

    /// <summary>Starts a new history without a previous one. The offset stays.</summary>
    public void Renew(SeededRandom random)
    {
        Id = new ReplicationId(random.Id());
        Forget();
    }

    /// <summary>The same, but the term of the data stays known, so that a recovery can compare members.</summary>
    public void RenewKeepingMarker(SeededRandom random)
    {
        TermMarker marker = Marker;
        Renew(random);
        Marker = marker;
    }

    /// <summary>Starts a new history that continues the current one: for a replica that becomes a primary.</summary>
    public void Branch(SeededRandom random)
    {
        Remember();
        Id = new ReplicationId(random.Id());
    }

    /// <summary>Takes over the history of a primary, after its whole data has been loaded.</summary>
    public void Adopt(ReplicationId id, ReplicationOffset offset)
    {
        Id = id;
        Offset = offset;
        Forget();
    }

    /// <summary>Learns the previous histories from another record of the same one.</summary>
    public void TakePast(ReplicationHistory same)
    {
        Invariant.That(same.Id == Id && same.Offset == Offset && Id2.IsNone);
        (Id2, SecondOffset) = (same.Id2, same.SecondOffset);
        _earlier.AddRange(same._earlier);
    }

    /// <summary>The primary continues the current history with a new id.</summary>
    public void ContinueAs(ReplicationId id)
    {
        if (id == Id) return;
        Remember();
        Id = id;
    }

    /// <summary>
    /// Whether the data of a replica is an earlier state of this history, so that it can continue: it belongs to history
    /// <paramref name="id"/>, and <paramref name="next"/> is the offset of its first missing byte.
    /// </summary>
    public bool Contains(ReplicationId id, ReplicationOffset next)
    {
        if (id == Id || (!Id2.IsNone && id == Id2 && next <= SecondOffset)) return true;
        foreach ((ReplicationId earlier, ReplicationOffset end) in _earlier)
            if (id == earlier && next <= end) return true;
        return false;
    }

    private void Remember()
    {
        if (KeepsEarlier && !Id2.IsNone) _earlier.Add((Id2, SecondOffset));
        if (_earlier.Count > MaxEarlierCount) _earlier.RemoveAt(0);
        Id2 = Id;
        SecondOffset = Offset + 1;
    }

    private void Forget()
    {
        Marker = default;
        Id2 = default;
        _earlier.Clear();
        SecondOffset = new ReplicationOffset(-1);
    }
}
