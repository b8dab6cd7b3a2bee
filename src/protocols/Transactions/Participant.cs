// What a primary does with the requests of transactions.
//
//   Lock ─▶ Waiting ─▶ Locked ─┬─ Confirm, Release, its deadline, the end of the term ─▶ gone
//                              ├─ Prepare ─▶ Intended ─ Run, Abort, "no" to its inquiry ─▶ gone
//                              └─ Commit ──▶ Noted: see Home
//
// Prepare and Commit take the locks themselves if no Lock has come before.
using System.Linq;
using Hexad.Core;

namespace Hexad.TransactionRules;

/// <summary>The side of a shard in all transactions.</summary>
public sealed class Participant(OpenParts parts, IShardData data, IShardLinks links)
{
    private const int InquireEveryMs = 200;

    private static readonly Reply LockLost = Reply.Later("a lock has ended before the other shards had answered");

    private readonly Home _home = new(parts, data, links);

    internal static Reply NotServed { get; } = Reply.Later("a hash slot is being moved, or has no primary that serves");

    internal static Reply Paused { get; } = Reply.Later("writes are paused");

    public void Receive(Request request)
    {
        OpenPart? part = parts.Find(request.Id);
        if (request.Verb == Verb.Release)
        {
            Withdraw(request.Id);
            links.Answer(request, Reply.Yes, afterCommit: false);
        }
        else if (!Serves(request.Id.Slot)) Refuse(request, NotServed);
        else if (request.Verb == Verb.Inquire) _home.Inquired(request, part);
        else if (request.Verb is Verb.Run or Verb.Abort) Told(request, part);
        else if (!request.IsLocked || (part is null && !parts.Obeys(TransactionRule.ConfirmLocks))) Lock(request, part);
        else if (part is { Stage: Stage.Locked } && part.Part!.HasSlotsOf(request.Part)) Proceed(part, request);
        else Refuse(request, LockLost);
    }

    /// <summary>The table has granted the claim of a part that has waited.</summary>
    public void Granted(OpenPart part) => Proceed(part, part.Request!);

    /// <summary>A request of this node has its reply, or will never have one.</summary>
    public void Answered(Request request, Reply reply)
    {
        if (parts.Find(request.Id with { Slot = request.FromSlot }) is not { } part) return;
        if (request.Verb != Verb.Inquire) _home.Answered(part, request, reply);
        else if (reply.Verdict == Verdict.No && data.CanWrite) Drop(part);
        // A home that has decided goes on telling, and wants the result.
        else part.Due = data.Now.Monotonic + InquireEveryMs;
    }

    /// <summary>Follows <see cref="IShardLinks.AwaitCommit"/>. It can fail within a term, when the log cannot be written.</summary>
    public void Committed(PartId id, bool hasPassed)
    {
        if (parts.Find(id) is { Stage: Stage.Decided } part) _home.Committed(part, hasPassed);
    }

    /// <summary>Ends a lock that is only in memory, or the wait for one.</summary>
    public void Withdraw(PartId id)
    {
        if (parts.Find(id) is { Stage: Stage.Waiting or Stage.Locked } part) Overdue(part);
    }

    /// <summary>Acts on the parts that have waited too long.</summary>
    public void Tick()
    {
        OpenPart[] due = [.. parts.All.Where(part => part.Due <= data.Now.Monotonic)];
        foreach (OpenPart part in due) Overdue(part);
        // A node that has left a lock unused may hang. Each of its waiting parts would keep the slots for as long.
        long[] silent = [.. due.Where(static part => part.Stage == Stage.Locked).Select(static part => part.Id.Transaction.Run).Distinct()];
        due = [.. parts.All.Where(part => part.Stage == Stage.Waiting && silent.Contains(part.Id.Transaction.Run))];
        foreach (OpenPart part in due) Overdue(part);
    }

    /// <summary>Notes and locks end with the term. Their requests have not run, and their senders may try again.</summary>
    public void EndTerm(FormerHome former)
    {
        foreach (OpenPart part in parts.All)
        {
            if (part.Request is not { } request) continue;
            if (part.Stage == Stage.Decided) former.Adopt(part);
            else Refuse(request, NotServed);
        }

        parts.Reset([.. parts.Records]);
    }

    /// <summary>Runs an intent and deletes it, in one step. Returns its result.</summary>
    public byte[] Run(OpenPart part)
    {
        var intent = (Intent)part.Record!;
        byte[] result = data.Run(intent.Part, intent.Time, new RecordChange(part.Id, null));
        parts.Remove(part);
        return result;
    }

    /// <summary>Deletes an intent or a decision.</summary>
    public void Drop(OpenPart part)
    {
        if (part.Request is { } request) Refuse(request, Reply.Unknown("the transaction has been ended before all shards had run it"));
        parts.Remove(part);
        data.Store(new RecordChange(part.Id, null));
    }

    internal void Overdue(OpenPart part)
    {
        part.Due = OpenPart.Never;
        if (part.Stage == Stage.Decided) _home.Resume(part);
        else if (part.Record is not Intent intent) End(part, part.Stage == Stage.Waiting ? Reply.Later(WhyBusy(part.Part!)) : LockLost);
        else if (!parts.Obeys(TransactionRule.AskHome) && data.CanWrite) Drop(part);
        else links.Send(new Request(Verb.Inquire, part.Id with { Slot = intent.HomeSlot }, []) { FromSlot = part.Id.Slot });
    }

    private bool Serves(int slot) => data.Serves(slot) || !parts.Obeys(TransactionRule.OwnSlots);

    private void Lock(Request request, OpenPart? known)
    {
        if (known is not null)
        {
            Refuse(request, Reply.Later("the id of the transaction is in use"));
            return;
        }

        OpenPart part = parts.Add(request.Id);
        (part.Request, part.Part, part.Due) = (request, request.Part, data.Now.Monotonic + request.WaitMs);
        Claim claim = part.Claim = Claim.OfPart(part, part.Part);
        if (parts.Locks.IsFree(claim))
        {
            parts.Locks.Take(claim, data.Now.Wall);
            Proceed(part, request);
        }
        else if (request.WaitMs > 0) parts.Locks.Enqueue(claim);
        else End(part, new Reply(Verdict.Busy, [], "other transactions keep a hash slot locked"));
    }

    // The part has its locks.
    private void Proceed(OpenPart part, Request request)
    {
        (Part work, UnixMs time, bool isNew) = (request.Part, part.Claim!.Time, part.Stage == Stage.Waiting);
        bool stores = request.Verb == Verb.Prepare || request.Parts.Count(static other => other.Writes) > 1;
        part.Request = request;
        Reply? refusal = work.HasAny(slot => !Serves(slot) || (isNew && data.IsLeaving(slot))) ? NotServed
            : (work.Writes || stores) && !data.CanWrite ? Paused
            : request.Verb == Verb.Prepare && !parts.Obeys(TransactionRule.CheckFirst) ? null
            : data.Check(ref work, time, stores);
        if (refusal is not null)
        {
            End(part, refusal);
            return;
        }

        (part.Stage, part.Part, part.Request) = (Stage.Locked, work, null);
        part.Due = data.Now.Monotonic + 2L * request.PatienceMs;
        if (request.Verb == Verb.Commit) _home.Begin(part, request);
        else if (request.Verb == Verb.Prepare)
        {
            parts.Keep(part, new Intent(part.Id, time, request.FromSlot, work));
            part.Due = data.Now.Monotonic + request.PatienceMs;
            data.Store(new RecordChange(part.Id, part.Record));
            Vouch(request, Reply.Yes);
        }
        else Read(part, request, time);
    }

    // What a look has seen counts only when its lock is confirmed, so it need not wait.
    private void Read(OpenPart part, Request request, UnixMs time)
    {
        var reply = new Reply(Verdict.Yes, [data.Run(part.Part!, time, null)]);
        if (request.Verb == Verb.Confirm)
        {
            parts.Remove(part);
            Vouch(request, reply);
        }
        else links.Answer(request, reply, afterCommit: false);
    }

    private void Told(Request request, OpenPart? part)
    {
        if (part is not { Record: Intent { Part: var work } intent })
        {
            Withdraw(request.Id);
            Vouch(request, Reply.Yes);
        }
        else if (!data.CanWrite) Refuse(request, Paused);
        else if (request.Verb == Verb.Abort
            || (!parts.Obeys(TransactionRule.CheckFirst) && data.Check(ref work, intent.Time, storesRecord: true) is not null))
        {
            Drop(part);
            Vouch(request, Reply.Yes);
        }
        else Vouch(request, new Reply(Verdict.Yes, [Run(part)]));
    }

    private void End(OpenPart part, Reply refusal)
    {
        parts.Remove(part);
        if (part.Request is { } request) Refuse(request, refusal);
    }

    private string WhyBusy(Part part) =>
        part.Exclusive.Concat(part.Shared).Select(slot => parts.Locks.LockAgainst(slot, writes: true)).OfType<Claim>()
            .MinBy(static claim => claim.Time)?.Owner is OpenPart holder
            ? holder.DescribeLock()
            : "earlier calls wait for a hash slot";

    private void Vouch(Request request, Reply reply) => links.Answer(request, reply, parts.Obeys(TransactionRule.CommitFirst));

    // That a watched key has changed is a read.
    private void Refuse(Request request, Reply refusal) => links.Answer(request, refusal, refusal.Verdict == Verdict.Changed);
}
