using System;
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
/// </summary>
public sealed class ReplicationHistory
{
    /// <summary>Creates a new history at offset 0.</summary>
    public ReplicationHistory(SeededRandom random) => Id = new ReplicationId(random.Id());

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
    public bool Contains(ReplicationId id, ReplicationOffset next) =>
        id == Id || (!Id2.IsNone && id == Id2 && next <= SecondOffset);

    private void Remember()
    {
        Id2 = Id;
        SecondOffset = Offset + 1;
    }

    private void Forget()
    {
        Marker = default;
        Id2 = default;
        SecondOffset = new ReplicationOffset(-1);
    }
}
