// One attempt of a transaction, on the client's node. That node stores nothing and decides nothing, so it may die at any point.
//
//   Lock ─▶ Read … ─▶ Finish ─┬─ a part writes ─▶ Coordinate, to one of the shards that write
//                             └─ none does ─────▶ Confirm, to each shard
//
// A first attempt asks all shards at once, and none waits. One that may wait asks them one by one, in the order of its parts. All nodes
// order shards alike, so transactions do not wait for each other in a cycle.
using System;
using Hexad.Core;

namespace Hexad.TransactionRules;

/// <summary>The client's node, as an attempt needs it.</summary>
public interface IClientNode
{
    /// <summary>Delivers a request at most once. <see cref="Attempt.Responded"/> follows later, also if it was lost.</summary>
    void Send(Request request);

    /// <summary>All parts are locked, and their reads have these results. Read or Finish is next.</summary>
    void HasRead(byte[][] results);

    /// <summary>The attempt is over. Unless the verdict is Yes or Unknown, nothing has been written.</summary>
    void Ended(Response outcome);
}

/// <summary>Every step takes parts with the same locks, in the same order.</summary>
/// <param name="node">Sends the requests.</param>
/// <param name="id">An id that has not been used.</param>
/// <param name="waitMs">How long it may wait for the locks of its first shard; 0 if it waits nowhere.</param>
public sealed class Attempt(IClientNode node, TransactionId id, int waitMs)
{
    private IClientNode _node = node;
    private Part[] _parts = [];

    // The number of parts whose locks it has asked for, and the latest time at which one has got them.
    private int _lockCount;
    private UnixMs _time;

    /// <summary>How long the next steps may take once it holds locks.</summary>
    public int StepTimeoutMs { get; set; }

    /// <summary>The verb of the requests that are under way, or were last; null before the first and after the end.</summary>
    internal Verb? Step { get; private set; }

    /// <summary>Whether it has sent Confirm, so that its last reads may have run.</summary>
    public bool HasConfirmed { get; private set; }

    /// <summary>Whether it may have locks or places in queues that only this node can give up.</summary>
    public bool HasClaims => _lockCount > 0 && Step != Verb.Confirm;

    internal byte[]?[] Results { get; private set; } = [];

    private bool MayWait => waitMs > 0;

    /// <summary>Whether parts that depend on no read can begin with <see cref="Finish"/>: the coordinator then takes the locks.</summary>
    public bool MaySkipLock(Part[] parts) => parts.Length == 1 || (!MayWait && Array.TrueForAll(parts, static part => part.Writes));

    /// <summary>With <see cref="Request.SkipsBusyLocks"/>, the later steps take parts with the locks that were granted.</summary>
    public void Lock(Part[] parts, bool skipsBusyLocks = false)
    {
        Invariant.That(Step is null && !(skipsBusyLocks && MayWait));
        Begin(Verb.Lock, parts);
        do LockNext(skipsBusyLocks);
        while (!MayWait && _lockCount < parts.Length);
    }

    public void Read(Part[] parts) => SendToAll(Verb.Read, parts);

    /// <summary>The coordinator is the shard of the preferred part if that writes, and otherwise of the first part that does.</summary>
    public void Finish(Part[] parts, int preferred)
    {
        Part? coordinator = parts.Length == 1 || parts[preferred].Writes ? parts[preferred] : Array.Find(parts, static part => part.Writes);
        if (coordinator is null)
        {
            HasConfirmed = true;
            SendToAll(Verb.Confirm, parts);
            return;
        }

        Invariant.That(Step is null ? MaySkipLock(parts) : HasAllLocks(parts));
        Begin(Verb.Coordinate, parts);
        _node.Send(new Request(Verb.Coordinate, new PartId(id, coordinator.Slot), parts)
        {
            IsLocked = _lockCount > 0,
            WaitMs = waitMs,
            StepTimeoutMs = StepTimeoutMs,
            Time = _time,
        });
    }

    /// <summary>Releases its locks. A transaction that its coordinator has got may still run.</summary>
    public void Cancel()
    {
        ReleaseLocks();
        (Step, Results) = (null, []);
    }

    /// <summary>Releases its locks, and fails. If a coordinator has the transaction, only that one can report the outcome.</summary>
    public void GiveUp(Response failure)
    {
        Invariant.That(HasClaims);
        ReleaseLocks();
        if (Step == Verb.Coordinate) return;
        Cancel();
        _node.Ended(failure.BeforeDecision());
    }

    public void Responded(Request request, Response response)
    {
        // A release can overtake its lock.
        if (Step is null && request.Verb == Verb.Lock && response.Verdict == Verdict.Yes)
            _node.Send(new Request(Verb.Release, request.Id, []));
        if (request.Verb != Step) return;
        if (response.Verdict != Verdict.Yes || response.Results.Length != request.Parts.Length)
        {
            bool mayHaveWritten = Step == Verb.Coordinate && request.Part.Writes && response.Verdict is Verdict.Unknown or Verdict.Yes;
            Cancel();
            _node.Ended(mayHaveWritten ? response with { Verdict = Verdict.Unknown } : response.BeforeDecision());
            return;
        }

        if (Step == Verb.Coordinate) Results = response.Results;
        else Results[Request.IndexOf(_parts, request.Id.Slot)] = response.Results[0];
        if (Step == Verb.Lock && response.LockTime > _time) _time = response.LockTime;
        if (Step == Verb.Lock && _lockCount < _parts.Length) LockNext();
        if (Array.IndexOf(Results, null) >= 0) return;
        if (Step is Verb.Lock or Verb.Read)
        {
            _node.HasRead(Results!);
            return;
        }

        (Step, _lockCount) = (null, 0);
        _node.Ended(new Response(Verdict.Yes, Results!));
    }

    /// <summary>For the exploration of all states.</summary>
    internal Attempt Copy(IClientNode other)
    {
        var copy = (Attempt)MemberwiseClone();
        (copy._node, copy.Results) = (other, [.. Results]);
        return copy;
    }

    private bool HasAllLocks(Part[] parts) => Step is Verb.Lock or Verb.Read && _lockCount == parts.Length;

    private void Begin(Verb step, Part[] parts) => (Step, _parts, Results) = (step, parts, new byte[parts.Length][]);

    private void ReleaseLocks()
    {
        for (int i = 0; i < _lockCount; i++) _node.Send(new Request(Verb.Release, new PartId(id, _parts[i].Slot), []));
        _lockCount = 0;
    }

    private void LockNext(bool skipsBusyLocks = false)
    {
        Part part = _parts[_lockCount++];
        _node.Send(new Request(Verb.Lock, new PartId(id, part.Slot), [part])
        {
            SkipsBusyLocks = skipsBusyLocks,
            WaitMs = _lockCount == 1 ? waitMs : Math.Min(waitMs, StepTimeoutMs),
            StepTimeoutMs = StepTimeoutMs,
        });
    }

    private void SendToAll(Verb verb, Part[] parts)
    {
        Invariant.That(HasAllLocks(parts));
        Begin(verb, parts);
        foreach (Part part in parts)
        {
            var partId = new PartId(id, part.Slot);
            _node.Send(new Request(verb, partId, [part]) { IsLocked = true, StepTimeoutMs = StepTimeoutMs, Time = _time });
        }
    }
}
