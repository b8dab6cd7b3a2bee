// One attempt of a transaction, on the client's node. That node stores nothing and decides nothing, so it may die at any point.
//
//   Lock ─▶ Look … ─▶ Finish ─┬─ a part writes ─▶ Commit, to the home
//                             └─ none does ─────▶ Confirm, to each shard
//
// A first attempt asks all shards at once, and none waits. One that may wait asks them one by one, in the order of its parts. All nodes
// order shards alike, so transactions do not wait for each other in a cycle.
using System;
using System.Linq;
using Hexad.Core;

namespace Hexad.TransactionRules;

/// <summary>The client's node, as an attempt needs it.</summary>
public interface IOrigin
{
    /// <summary>Delivers a request at most once. <see cref="Attempt.Answered"/> follows later, also if it was lost.</summary>
    void Send(Request request);

    /// <summary>All parts are locked and have these results. <see cref="Attempt.Look"/> or <see cref="Attempt.Finish"/> is next.</summary>
    void Looked(byte[][] results);

    /// <summary>The attempt is over. Unless the verdict is Yes or Unknown, nothing has been written.</summary>
    void Ended(Reply outcome);
}

/// <summary>Every step takes parts with the same slots, in the same order.</summary>
/// <param name="origin">Sends the requests.</param>
/// <param name="id">An id that has not been used.</param>
/// <param name="waitMs">How long it may wait for the locks of its first shard; 0 if it waits nowhere.</param>
/// <param name="patienceMs">How long a step may take once it holds locks.</param>
public sealed class Attempt(IOrigin origin, TransactionId id, int waitMs, int patienceMs)
{
    private IOrigin _origin = origin;
    private Part[] _parts = [];

    // The number of parts whose locks it has asked for.
    private int _lockCount;

    internal Verb? Step { get; private set; }

    internal byte[]?[] Results { get; private set; } = [];

    /// <summary>Whether parts that depend on no look can begin with <see cref="Finish"/>: the home then takes the locks.</summary>
    public bool MaySkipLock(Part[] parts) => parts.Length == 1 || (waitMs == 0 && Array.TrueForAll(parts, static part => part.Writes));

    public void Lock(Part[] parts)
    {
        Begin(Verb.Lock, parts);
        do LockNext();
        while (waitMs == 0 && _lockCount < parts.Length);
    }

    public void Look(Part[] parts) => AskAll(Verb.Look, parts);

    public void Finish(Part[] parts)
    {
        Invariant.That(_lockCount == parts.Length || MaySkipLock(parts));
        Part? home = parts.Length == 1 ? parts[0] : parts.Where(static part => part.Writes).MinBy(static part => part.Slot);
        if (home is null)
        {
            AskAll(Verb.Confirm, parts);
            return;
        }

        Begin(Verb.Commit, parts);
        _origin.Send(new Request(Verb.Commit, new PartId(id, home.Slot), parts)
        {
            IsLocked = _lockCount > 0,
            WaitMs = waitMs,
            PatienceMs = patienceMs,
        });
    }

    /// <summary>Releases its locks. A transaction that its home has got may still run.</summary>
    public void Cancel()
    {
        for (int i = 0; i < _lockCount; i++) _origin.Send(new Request(Verb.Release, new PartId(id, _parts[i].Slot), []));
        (Step, _lockCount, Results) = (null, 0, []);
    }

    public void Answered(Request request, Reply reply)
    {
        // A release can overtake its lock.
        if (Step is null && request.Verb == Verb.Lock && reply.Verdict == Verdict.Yes)
            _origin.Send(new Request(Verb.Release, request.Id, []));
        if (request.Verb != Step) return;
        if (reply.Verdict != Verdict.Yes || reply.Results.Length != request.Parts.Length)
        {
            bool mayHaveWritten = Step == Verb.Commit && request.Part.Writes && reply.Verdict is Verdict.Unknown or Verdict.Yes;
            Cancel();
            _origin.Ended(mayHaveWritten ? Reply.Unknown(reply.Reason) : reply.BeforeDecision());
            return;
        }

        if (Step == Verb.Commit) Results = reply.Results;
        else Results[Array.FindIndex(_parts, part => part.Slot == request.Id.Slot)] = reply.Results[0];
        if (Step == Verb.Lock && _lockCount < _parts.Length) LockNext();
        if (Array.IndexOf(Results, null) >= 0) return;
        if (Step is Verb.Lock or Verb.Look)
        {
            _origin.Looked(Results!);
            return;
        }

        (Step, _lockCount) = (null, 0);
        _origin.Ended(new Reply(Verdict.Yes, Results!));
    }

    /// <summary>For the exploration of all states.</summary>
    internal Attempt Copy(IOrigin other)
    {
        var copy = (Attempt)MemberwiseClone();
        (copy._origin, copy.Results) = (other, [.. Results]);
        return copy;
    }

    private void Begin(Verb step, Part[] parts) => (Step, _parts, Results) = (step, parts, new byte[parts.Length][]);

    private void LockNext()
    {
        Part part = _parts[_lockCount++];
        _origin.Send(new Request(Verb.Lock, new PartId(id, part.Slot), [part])
        {
            WaitMs = _lockCount == 1 ? waitMs : Math.Min(waitMs, patienceMs),
            PatienceMs = patienceMs,
        });
    }

    private void AskAll(Verb verb, Part[] parts)
    {
        Begin(verb, parts);
        foreach (Part part in parts)
            _origin.Send(new Request(verb, new PartId(id, part.Slot), [part]) { IsLocked = true, PatienceMs = patienceMs });
    }
}
