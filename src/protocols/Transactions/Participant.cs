// What a primary does with the requests of transactions.
//
//   Lock ─▶ Waiting ─▶ Locked ─┬─ Confirm, Release, the end of its lease or of the term ─▶ gone
//                              ├─ Prepare ────▶ Prepared ─ Commit, Abort, "no" to its inquiry ─▶ gone
//                              │                  └─ Abort or "no" in a pause ─▶ Aborted ─ the pause ends ─▶ gone
//                              └─ Coordinate ─▶ Preparing: see Coordinator
//
// Prepare and Coordinate take the locks themselves if no Lock has come before. No part waits for a lock that is stuck: meanwhile it would
// keep its other keys from other transactions, here and on other shards. A lock is stuck before its lease ends, so the parts of a node
// that hangs do not get it one after the other.
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.TransactionRules;

/// <summary>The side of a shard in all transactions.</summary>
public sealed class Participant(OpenParts parts, IShardData data, IShardLinks links)
{
    private const int InquireEveryMs = 200;

    private static readonly Response LockLost = Response.Later("a lock has ended before the other shards had answered");
    private static readonly Response Conflict = new(Verdict.Busy, [], "other transactions keep a key or its hash slot locked");

    private readonly Coordinator _coordinator = new(parts, data, links);
    private readonly List<FormerCoordinator> _formerTerms = [];

    public NodeAdvice Advice { get; init; } = NodeAdvice.ByHand;

    internal static Response NotServed { get; } = Response.Later("a hash slot is being moved, or has no primary that serves");

    internal static Response Paused { get; } = Response.Later("writes are paused");

    public void Receive(Request request)
    {
        OpenPart? part = parts.Find(request.Id);
        if (request.Verb == Verb.Release)
        {
            Withdraw(request.Id);
            links.Respond(request, Response.Yes, onceReplicated: false);
        }
        else if (request.Verb == Verb.Report) Report(request, part);
        else if (!Serves(request.Id.Slot)) Refuse(request, NotServed);
        else if (request.Verb == Verb.Inquire) _coordinator.Inquired(request, part);
        else if (request.Verb is Verb.Commit or Verb.Abort) CommitOrAbort(request, part);
        else if (!request.IsLocked || (part is null && !parts.Obeys(TransactionRule.ConfirmLocks))) Lock(request, part);
        else if (part is { Stage: Stage.Locked } && part.Part!.Locks.IsSameAs(request.Part.Locks)) Proceed(part, request);
        else Refuse(request, LockLost);
    }

    /// <summary>The table has granted the claim of a part that has waited.</summary>
    public void Granted(OpenPart part)
    {
        Invariant.That(part.Stage == Stage.Waiting);
        Proceed(part, part.Request!);
    }

    /// <summary>A request of this node has its response, or will never have one.</summary>
    public void Responded(Request request, Response response)
    {
        if (parts.Find(request.Id with { Slot = request.FromSlot }) is not { } part) return;
        if (request.Verb != Verb.Inquire) _coordinator.Responded(part, request, response);
        else if (part.Stage == Stage.Prepared) Inquired(part, response);
    }

    /// <summary>Follows <see cref="IShardLinks.AwaitReplication"/>. It can fail within a term, when the log cannot be written.</summary>
    public void Replicated(PartId id, bool hasPassed)
    {
        if (parts.Find(id) is { Stage: Stage.Decided } part) _coordinator.Replicated(part, hasPassed);
    }

    /// <summary>Ends a lock that is only in memory, or the wait for one.</summary>
    public void Withdraw(PartId id)
    {
        if (parts.Find(id) is { Stage: Stage.Waiting or Stage.Locked } part) TimeOut(part);
    }

    /// <summary>Acts on the parts that have waited too long.</summary>
    public void Tick()
    {
        MonotonicMs now = data.Now.Monotonic;
        OpenPart[] due =
            [.. parts.All.Where(part => part.Due <= now || (part.Stage == Stage.Waiting && parts.IsBehindStuckLock(part.Claim!, now)))];
        foreach (OpenPart part in due) TimeOut(part);
    }

    /// <summary>What is only in memory ends with the term. Its requests have not run, and their senders may try again.</summary>
    public void EndTerm(FormerCoordinator former)
    {
        foreach (OpenPart part in parts.All)
        {
            if (part.Request is not { } request) continue;
            if (part.Stage == Stage.Decided) former.Adopt(part);
            else Refuse(request, NotServed);
        }

        _formerTerms.Add(former);
        _formerTerms.RemoveAll(static term => term.IsIdle);
        parts.Reset([.. parts.Records]);
    }

    /// <summary>Runs an intent at the time of its transaction and deletes it, in one step. Returns its result.</summary>
    public byte[] Commit(OpenPart part, UnixMs time = default, long stamp = 0)
    {
        Invariant.That(part.Stage == Stage.Prepared);
        part.Claim!.Time = part.TimeFor(time, data.Now.Wall);
        byte[] result = data.Run(part.Part!, part.Claim.Time, new RecordChange(part.Id, null) { Stamps = (part.Record!.Stamp, stamp) });
        parts.Remove(part);
        return result;
    }

    /// <summary>Deletes an intent or a decision.</summary>
    public void Drop(OpenPart part)
    {
        Invariant.That(part.Stage is Stage.Prepared or Stage.Decided or Stage.Aborted);
        if (part.Request is { } request) Refuse(request, Response.Unknown("the transaction has been ended before all shards had run it"));
        parts.Remove(part);
        data.Store(new RecordChange(part.Id, null));
    }

    internal void TimeOut(OpenPart part)
    {
        Invariant.That(part.Stage != Stage.Preparing);
        part.Due = OpenPart.Never;
        if (part.Stage == Stage.Decided) _coordinator.BeginRound(part);
        else if (part.Stage == Stage.Aborted) Abort(part);
        else if (part.Record is not Intent intent) End(part, part.Stage == Stage.Waiting ? WhyWaits(part) : LockLost);
        else if (!parts.Obeys(TransactionRule.AskCoordinator) && data.CanWrite) Drop(part);
        else links.Send(new Request(Verb.Inquire, part.Id with { Slot = intent.CoordinatorSlot }, []) { FromSlot = part.Id.Slot });
    }

    private bool Serves(int slot) => data.Serves(slot) || !parts.Obeys(TransactionRule.OwnSlots);

    // What has committed stays so, whoever reports it.
    private void Report(Request request, OpenPart? part)
    {
        foreach (FormerCoordinator term in _formerTerms) part = term.Find(request.Id) ?? part;
        links.Respond(request, new Response(Verdict.Yes, Coordinator.CommittedResults(part)), onceReplicated: false);
    }

    // A coordinator that has decided sends Commit, and wants the result.
    private void Inquired(OpenPart part, Response response)
    {
        if (response.Verdict == Verdict.No) Abort(part);
        else part.Due = data.Now.Monotonic + InquireEveryMs;
    }

    // A successor that inherits the intent locks its keys again, asks the coordinator, and gets the same "no".
    private void Abort(OpenPart part)
    {
        if (data.CanWrite)
        {
            Drop(part);
            return;
        }

        part.MoveTo(Stage.Aborted);
        parts.Unlock(part);
        part.Due = data.Now.Monotonic + InquireEveryMs;
    }

    private void Lock(Request request, OpenPart? known)
    {
        if (known is not null)
        {
            Refuse(request, Response.Later("the id of the transaction is in use"));
            return;
        }

        if (request.SkipsBusyLocks && request.Part is var wanted)
            request = request with { Parts = [wanted with { Locks = parts.Locks.FreeOf(wanted.Locks, request.Id.Transaction) }] };
        OpenPart part = parts.Add(request.Id, Stage.Waiting);
        (part.Request, part.Part, part.Due) = (request, request.Part, data.Now.Monotonic + request.WaitMs);
        Claim claim = parts.NewClaim(part);
        if (request.Predecessor is { } predecessor)
        {
            if (TryTakeOver(predecessor, claim)) Proceed(part, request);
            else End(part, Conflict);
        }
        else if (parts.Locks.IsFree(claim))
        {
            parts.Locks.Take(claim, data.Now.Wall);
            Proceed(part, request);
        }
        else if (!request.MayWait) End(part, Conflict);
        else if (parts.IsBehindStuckLock(claim, data.Now.Monotonic)) End(part, WhyWaits(part));
        else parts.Locks.Enqueue(claim);
    }

    // The predecessor ends in any case. Its successor relies on what it has read, so locks that are merely free again are not enough.
    private bool TryTakeOver(PartId predecessor, Claim claim)
    {
        if (parts.Find(predecessor) is not { Stage: Stage.Locked } former) return false;
        bool canReplace = parts.Locks.CanReplace(former.Claim!, claim);
        if (canReplace) parts.Locks.Take(claim, data.Now.Wall);
        End(former, LockLost);
        return canReplace;
    }

    // The part has its locks.
    private void Proceed(OpenPart part, Request request)
    {
        Part work = request.Part;
        part.Request = request;
        if ((AdoptTime(part, request.Time) ?? Check(part, request, ref work)) is { } refusal)
        {
            End(part, refusal);
            return;
        }

        long leaseMs = 2L * request.StepTimeoutMs;
        part.StuckAt = data.Now.Monotonic + leaseMs * 3 / 4;
        part.MoveTo(Stage.Locked);
        (part.Part, part.Request, part.Due) = (work, null, data.Now.Monotonic + leaseMs);
        if (request.Verb == Verb.Coordinate) _coordinator.Begin(part, request);
        else if (request.Verb == Verb.Prepare) Prepare(part, request);
        else Read(part, request);
    }

    // What the part has read at the time of its own lock must still be true at that of the transaction.
    private Response? AdoptTime(OpenPart part, UnixMs ofTransaction)
    {
        (UnixMs own, UnixMs time) = (part.Claim!.Time, part.TimeFor(ofTransaction, data.Now.Wall));
        if (time > own && data.ExpiresBetween(part.Part!, own, time))
            return Response.Expiring("a key has expired while locks were taken", own);
        part.Claim.Time = time;
        return null;
    }

    private Response? Check(OpenPart part, Request request, ref Part work)
    {
        bool isNew = part.Stage == Stage.Waiting;
        if (work.Locks.HasSlot(slot => !Serves(slot) || (isNew && data.IsLeaving(slot)))) return NotServed;
        bool storesRecord = request.Verb == Verb.Prepare || (request.Parts.Length > 1 && request.Parts.Count(static p => p.Writes) > 1);
        if ((work.Writes || storesRecord) && !data.CanWrite) return Paused;
        bool isChecked = request.Verb != Verb.Prepare || parts.Obeys(TransactionRule.CheckFirst);
        return isChecked ? data.Check(ref work, part.Claim!.Time, storesRecord) : null;
    }

    private void Prepare(OpenPart part, Request request)
    {
        part.MoveTo(Stage.Prepared);
        parts.Keep(part, new Intent(part.Id, part.Claim!.Time, request.FromSlot, part.Part!) { Stamp = data.Stamp });
        data.Store(new RecordChange(part.Id, part.Record));
        RespondOnceReplicated(request, Response.Yes with { LockTime = part.Claim.Time });
    }

    // What a read has seen counts only when its lock is confirmed, so it need not wait for the commit point.
    private void Read(OpenPart part, Request request)
    {
        UnixMs lockTime = part.Claim!.Time;
        byte[] result = request.SkipsBusyLocks ? part.Part!.Locks.Encode() : data.Run(part.Part!, part.Claim!.Time, null);
        var response = new Response(Verdict.Yes, [result]) { LockTime = lockTime };
        if (request.Verb == Verb.Confirm)
        {
            parts.Remove(part);
            RespondOnceReplicated(request, response);
        }
        else links.Respond(request, response, onceReplicated: request.AwaitsCommit);
    }

    // Without an intent, that has been done before, or Prepare has not come yet and must not succeed under an old lock.
    private void CommitOrAbort(Request request, OpenPart? part)
    {
        if (part is not { Record: Intent { Part: var work } intent })
        {
            Withdraw(request.Id);
            RespondOnceReplicated(request, Response.Yes);
        }
        else if (request.Verb == Verb.Commit && !data.CanWrite) Refuse(request, Paused);
        else if (request.Verb == Verb.Abort || part.Stage == Stage.Aborted
            || (!parts.Obeys(TransactionRule.CheckFirst) && data.Check(ref work, intent.Time, storesRecord: true) is not null))
        {
            Abort(part);
            RespondOnceReplicated(request, Response.Yes);
        }
        else RespondOnceReplicated(request, new Response(Verdict.Yes, [Commit(part, request.Time, request.Stamp)]));
    }

    private void End(OpenPart part, Response refusal)
    {
        parts.Remove(part);
        if (part.Request is { } request) Refuse(request, refusal);
    }

    private Response WhyWaits(OpenPart part) => Response.Later(parts.Locks.LockAgainst(part.Claim!)?.Owner is OpenPart holder
        ? holder.DescribeLock(Advice)
        : "earlier calls wait for a key or its hash slot");

    private void RespondOnceReplicated(Request request, Response response) =>
        links.Respond(request, response, parts.Obeys(TransactionRule.CommitFirst));

    // That a watched key has changed is a read.
    private void Refuse(Request request, Response refusal) => links.Respond(request, refusal, refusal.Verdict == Verdict.Changed);
}
