using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.TransactionRules;

/// <summary>
/// The open parts of a node, with their locks. An intent has its locks on a replica too, so that a new primary has them before it serves.
/// </summary>
public sealed class OpenParts
{
    private readonly Dictionary<PartId, OpenPart> _parts = [];

    public LockTable Locks { get; } = new();

    /// <summary>The rules that a test has switched off.</summary>
    public TransactionRule Disabled { get; set; }

    public Dictionary<PartId, OpenPart>.ValueCollection All => _parts.Values;

    public IEnumerable<TransactionRecord> Records => _parts.Values.Select(static part => part.Record).OfType<TransactionRecord>();

    /// <summary>The length of the calls in all intents.</summary>
    public long IntentBytes { get; private set; }

    /// <summary>Applies a change from the stream or a file.</summary>
    public void Apply(RecordChange change)
    {
        if (Find(change.Id) is { } old) Remove(old);
        if (change.Record is null) return;
        OpenPart part = Add(change.Id, change.Record is Intent ? Stage.Prepared : Stage.Decided);
        Keep(part, change.Record);
        if (change.Record is Intent intent) Locks.Take(NewClaim(part), intent.Time);
    }

    /// <summary>The data has been replaced, or the term has ended: only these records remain, and all of them are due.</summary>
    public void Reset(TransactionRecord[] records)
    {
        foreach (OpenPart part in _parts.Values.ToArray()) Remove(part);
        foreach (TransactionRecord record in records) Apply(new RecordChange(record.Id, record));
    }

    /// <summary>A part that keeps one of these slots from moving, or null.</summary>
    public OpenPart? Naming(Predicate<int> isMeant) => !Obeys(TransactionRule.HoldMoves) ? null : _parts.Values.FirstOrDefault(
        part => part.Stage != Stage.Waiting && (part.Part?.Locks.HasSlot(isMeant) ?? isMeant(part.Id.Slot)));

    /// <summary>Whether the oldest lock that a claim has to wait for is stuck.</summary>
    public bool IsBehindStuckLock(Claim claim, MonotonicMs now) => IsStuck(Locks.LockAgainst(claim), now);

    /// <summary>Whether the oldest lock on a resource, or within it, is stuck.</summary>
    public bool HasStuckLock(Resource resource, MonotonicMs now) => IsStuck(Locks.LockAgainst(resource, writes: true), now);

    internal bool Obeys(TransactionRule rule) => (Disabled & rule) == 0;

    internal OpenPart? Find(PartId id) => _parts.GetValueOrDefault(id);

    internal OpenPart Add(PartId id, Stage stage)
    {
        var part = new OpenPart(id, stage);
        _parts.Add(id, part);
        return part;
    }

    internal Claim NewClaim(OpenPart part) => part.Claim = Claim.OfPart(part, part.Part!.Locks, Obeys(TransactionRule.IntentionLocks));

    internal void Keep(OpenPart part, TransactionRecord record)
    {
        Invariant.That(part.Record is null && part.Stage == (record is Intent ? Stage.Prepared : Stage.Decided));
        (part.Record, part.Part) = (record, (record as Intent)?.Part);
        IntentBytes += part.Part?.Work.Bytes.Length ?? 0;
        if (record is Decision decision) part.AwaitedSlots.AddRange(decision.Others);
    }

    internal void Unlock(OpenPart part)
    {
        if (part.Claim is { } claim) Locks.Release(claim);
        part.Claim = null;
    }

    // A part can be gone when its commands return: a long script lets the node lose its data.
    internal void Remove(OpenPart part)
    {
        Unlock(part);
        if (_parts.Remove(part.Id) && part.Record is Intent intent) IntentBytes -= intent.Part.Work.Bytes.Length;
    }

    /// <summary>For the exploration of all states.</summary>
    internal OpenParts Copy()
    {
        var all = new OpenParts { Disabled = Disabled, IntentBytes = IntentBytes };
        // A lock that has been taken over is newer than claims that wait for it.
        foreach (OpenPart part in _parts.Values.OrderBy(static part => (!part.HasLocks, part.Claim?.Order)))
        {
            OpenPart copy = all._parts[part.Id] = part.CopyWithoutClaim();
            if (part.Claim is not { } claim) continue;
            if (claim.IsGranted) all.Locks.Take(all.NewClaim(copy), claim.Time);
            else all.Locks.Enqueue(all.NewClaim(copy));
        }

        return all;
    }

    private static bool IsStuck(Claim? held, MonotonicMs now) => held?.Owner is OpenPart holder && holder.StuckAt <= now;
}
