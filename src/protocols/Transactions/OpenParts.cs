using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.TransactionRules;

/// <summary>How far a part has come. The last two stages are data, and the others end with the term.</summary>
public enum Stage { Waiting, Locked, Noted, Intended, Decided }

/// <summary>A part of an open transaction on this node.</summary>
public sealed class OpenPart
{
    internal static readonly MonotonicMs Never = new(long.MaxValue);

    internal OpenPart(PartId id) => Id = id;

    public PartId Id { get; }

    public Stage Stage { get; internal set; }

    /// <summary>Its intent or decision.</summary>
    public TransactionRecord? Record { get; internal set; }

    /// <summary>At the home: the slots of the parts that have yet to say "yes", or after the decision "done".</summary>
    public IReadOnlyList<int> Awaited => Open;

    /// <summary>Null after the decision.</summary>
    public Part? Part { get; internal set; }

    internal Claim? Claim { get; set; }

    /// <summary>The request that has yet to get its reply.</summary>
    internal Request? Request { get; set; }

    /// <summary>When it has waited too long.</summary>
    internal MonotonicMs Due { get; set; }

    internal List<int> Open { get; private init; } = [];

    /// <summary>The number of its own requests that have had no reply.</summary>
    internal int Unanswered { get; set; }

    internal byte[]?[] Results { get; set; } = [];

    /// <summary>Says why a slot that this part has locked cannot be used.</summary>
    public string DescribeLock() => $"the transaction {Id.Transaction} keeps a hash slot locked" + (Record is Intent intent
        ? $", and waits for the decision of the shard with slot {intent.HomeSlot}. See hexad cli --cluster check"
        : "");

    internal OpenPart CopyWithoutClaim() => new(Id)
    {
        Stage = Stage,
        Record = Record,
        Part = Part,
        Request = Request,
        Due = Due,
        Open = [.. Open],
        Unanswered = Unanswered,
        Results = [.. Results],
    };
}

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

    /// <summary>The length of the commands in all intents.</summary>
    public long IntentBytes { get; private set; }

    /// <summary>Applies a change from the stream or a file.</summary>
    public void Apply(RecordChange change)
    {
        if (Find(change.Id) is { } old) Remove(old);
        if (change.Record is null) return;
        OpenPart part = Add(change.Id);
        Keep(part, change.Record);
        if (change.Record is Intent intent) Locks.Take(part.Claim = Claim.OfPart(part, intent.Part), intent.Time);
    }

    /// <summary>The data has been replaced, or the term has ended: only these records remain, and all of them are due.</summary>
    public void Reset(TransactionRecord[] records)
    {
        foreach (OpenPart part in _parts.Values.ToArray()) Remove(part);
        foreach (TransactionRecord record in records) Apply(new RecordChange(record.Id, record));
    }

    /// <summary>A part that keeps one of these slots from moving, or null.</summary>
    public OpenPart? Naming(System.Predicate<int> isMeant) => !Obeys(TransactionRule.HoldMoves) ? null
        : _parts.Values.FirstOrDefault(part => part.Stage != Stage.Waiting && (part.Part?.HasAny(isMeant) ?? isMeant(part.Id.Slot)));

    internal bool Obeys(TransactionRule rule) => (Disabled & rule) == 0;

    internal OpenPart? Find(PartId id) => _parts.GetValueOrDefault(id);

    internal OpenPart Add(PartId id)
    {
        var part = new OpenPart(id);
        _parts.Add(id, part);
        return part;
    }

    internal void Keep(OpenPart part, TransactionRecord record)
    {
        (part.Record, part.Part, part.Stage) = (record, (record as Intent)?.Part, record is Intent ? Stage.Intended : Stage.Decided);
        IntentBytes += part.Part?.Work.Length ?? 0;
        if (record is Decision decision) part.Open.AddRange(decision.Others);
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
        if (_parts.Remove(part.Id) && part.Record is Intent intent) IntentBytes -= intent.Part.Work.Length;
    }

    /// <summary>For the exploration of all states.</summary>
    internal OpenParts Copy()
    {
        var all = new OpenParts { Disabled = Disabled, IntentBytes = IntentBytes };
        foreach (OpenPart part in _parts.Values.OrderBy(static part => part.Claim?.Order))
        {
            OpenPart copy = all._parts[part.Id] = part.CopyWithoutClaim();
            if (part.Claim is not { } claim) continue;
            copy.Claim = Claim.OfPart(copy, part.Part!);
            if (claim.IsGranted) all.Locks.Take(copy.Claim, claim.Time);
            else all.Locks.Enqueue(copy.Claim);
        }

        return all;
    }
}
