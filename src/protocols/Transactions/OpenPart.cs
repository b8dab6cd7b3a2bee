using System;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.TransactionRules;

/// <summary>How far a part has come. The last three stages are data, and the others end with the term.</summary>
public enum Stage
{
    /// <summary>It waits for its locks.</summary>
    Waiting,

    /// <summary>It has its locks, in memory only.</summary>
    Locked,

    /// <summary>It is the coordinator's, and the others have been asked to prepare.</summary>
    Preparing,

    /// <summary>It is stored as an intent, and waits for the decision.</summary>
    Prepared,

    /// <summary>It is the coordinator's, and has run. The decision is stored until the others have committed.</summary>
    Decided,

    /// <summary>Its transaction has been aborted during a pause. It has no locks, and its intent is deleted after the pause.</summary>
    Aborted,
}

/// <summary>A part of an open transaction on this node.</summary>
public sealed class OpenPart
{
    internal static readonly MonotonicMs Never = new(long.MaxValue);

    /// <summary>A part adopts no time that is further ahead: the clock of one node must not end the keys of all others early.</summary>
    public const int MaxClockSkewMs = 500;

    internal OpenPart(PartId id, Stage stage) => (Id, Stage) = (id, stage);

    public PartId Id { get; }

    public Stage Stage { get; private set; }

    public bool HasLocks => Claim is { IsGranted: true };

    /// <summary>Its intent or decision.</summary>
    public TransactionRecord? Record { get; internal set; }

    /// <summary>At the coordinator: the slots of the parts that have yet to prepare, or after the decision to commit.</summary>
    public IReadOnlyList<int> Awaited => AwaitedSlots;

    /// <summary>Null after the decision.</summary>
    public Part? Part { get; internal set; }

    /// <summary>From then on, its locks have lasted longer than a step can. One that was loaded is stuck at once.</summary>
    public MonotonicMs StuckAt { get; internal set; }

    internal Claim? Claim { get; set; }

    /// <summary>The request that has yet to get its response.</summary>
    internal Request? Request { get; set; }

    /// <summary>When it has waited too long.</summary>
    internal MonotonicMs Due { get; set; }

    internal List<int> AwaitedSlots { get => field ??= []; private init; }

    /// <summary>At the coordinator: the number of its requests to commit that have had no response.</summary>
    internal int CommitsUnderWay { get; set; }

    /// <summary>At the coordinator: the result of each part, as far as it has come.</summary>
    internal byte[]?[] Results { get; set; } = [];

    /// <summary>At the coordinator: the time of the latest lock that it knows of.</summary>
    internal UnixMs LatestLockTime { get; set; }

    /// <summary>Says why what this part has locked cannot be used.</summary>
    public string DescribeLock(NodeAdvice advice) =>
        $"the transaction {Id.Transaction} keeps a hash slot locked" + (Record is Intent intent
            ? $", and waits for the decision of the shard with slot {intent.CoordinatorSlot}. See {advice.ShowTransactions}"
            : "");

    internal void MoveTo(Stage next)
    {
        Invariant.That((Stage, next) is (Stage.Waiting or Stage.Locked, Stage.Locked)
            or (Stage.Locked, Stage.Preparing or Stage.Prepared) or (Stage.Preparing, Stage.Decided)
            or (Stage.Prepared or Stage.Aborted, Stage.Aborted));
        Stage = next;
    }

    /// <summary>The time at which it runs if its transaction has this one.</summary>
    internal UnixMs TimeFor(UnixMs ofTransaction, UnixMs now) =>
        Part is { IsPipelined: false } && ofTransaction.Value <= now.Value + MaxClockSkewMs
            ? new UnixMs(Math.Max(ofTransaction.Value, Claim!.Time.Value))
            : Claim!.Time;

    internal OpenPart CopyWithoutClaim() => new(Id, Stage)
    {
        Record = Record,
        Part = Part,
        StuckAt = StuckAt,
        Request = Request,
        Due = Due,
        AwaitedSlots = [.. AwaitedSlots],
        CommitsUnderWay = CommitsUnderWay,
        Results = [.. Results],
        LatestLockTime = LatestLockTime,
    };
}
