// The primary that decides a transaction.
//
//   Noted ─ asks the others ─┬─ all say yes ─▶ runs its part and stores the decision, in one step ─▶ Decided
//                            └─ anything else, an inquiry, the end of the term ─▶ gone: no decision means no
//   Decided ─ committed ─▶ tells the others ─ all say done ─▶ deletes the decision, and replies
//
// If no other part writes, there is no decision to store: the others confirm their locks, and the home runs its part.
using System;
using System.Linq;

namespace Hexad.TransactionRules;

internal sealed class Home(OpenParts parts, IShardData data, IShardLinks links)
{
    private const int TellAgainMs = 20;

    public static Request News(OpenPart part, Verb verb, int slot) =>
        new(verb, part.Id with { Slot = slot }, []) { FromSlot = part.Id.Slot };

    /// <summary>Notes that a shard has said "yes" or "done", if it has.</summary>
    public static void Note(OpenPart part, Request request, Reply reply)
    {
        if (reply.Verdict != Verdict.Yes) return;
        part.Open.Remove(request.Id.Slot);
        if (reply.Results is [var result] && part.Request is { } whole) part.Results[whole.IndexOf(request.Id.Slot)] = result;
    }

    public static Reply OutcomeOf(OpenPart part) =>
        Array.IndexOf(part.Results, null) >= 0 ? Reply.Unknown("the replies of a shard were lost, or it has too few replicas")
        : part.Results.Length > 1 && part.Results.Sum(static result => (long)result!.Length) > Reply.MaxResultBytes
            ? Reply.Unknown($"its replies have more than {Reply.MaxResultBytes >> 20} MB")
            : new Reply(Verdict.Yes, part.Results!);

    /// <summary>Its own part is locked and checked.</summary>
    public void Begin(OpenPart part, Request request)
    {
        (part.Stage, part.Request, part.Due) = (Stage.Noted, request, OpenPart.Never);
        part.Results = new byte[request.Parts.Length][];
        foreach (Part other in request.Parts)
        {
            if (other.Slot == part.Id.Slot) continue;
            part.Open.Add(other.Slot);
            links.Send(new Request(other.Writes ? Verb.Prepare : Verb.Confirm, part.Id with { Slot = other.Slot }, [other])
            {
                FromSlot = part.Id.Slot,
                IsLocked = request.IsLocked || !other.Writes,
                PatienceMs = request.PatienceMs,
            });
        }

        if (part.Open.Count == 0) Decide(part);
    }

    public void Answered(OpenPart part, Request request, Reply reply)
    {
        if (part.Stage != (request.Verb == Verb.Run ? Stage.Decided : Stage.Noted)) return;
        Note(part, request, reply);
        if (request.Verb == Verb.Run)
        {
            if (--part.Unanswered == 0) EndRound(part);
        }
        else if (reply.Verdict == Verdict.Unknown && !parts.Obeys(TransactionRule.AskedOnce)) links.Send(request);
        else if (reply.Verdict != Verdict.Yes) Abort(part, reply.BeforeDecision());
        else if (part.Open.Count == 0) Decide(part);
    }

    public void Inquired(Request request, OpenPart? part)
    {
        if (part is { Stage: Stage.Noted } && parts.Obeys(TransactionRule.NoteDecides))
            Abort(part, Reply.Later("a shard has not answered in time"));
        Reply reply = part is { Stage: Stage.Decided } ? Reply.Yes : new Reply(Verdict.No, []);
        links.Answer(request, reply, parts.Obeys(TransactionRule.CommitFirst));
    }

    /// <summary>Begins a round of telling. A decision that this node has inherited may not be committed either.</summary>
    public void Resume(OpenPart part)
    {
        if (part.Open.Count == 0) EndRound(part);
        else if (parts.Obeys(TransactionRule.CommitFirst)) links.AwaitCommit(part.Id);
        else Committed(part, hasPassed: true);
    }

    public void Committed(OpenPart part, bool hasPassed)
    {
        if (!hasPassed)
        {
            part.Due = data.Now.Monotonic + TellAgainMs;
            return;
        }

        part.Unanswered = part.Open.Count;
        foreach (int slot in part.Open) links.Send(News(part, Verb.Run, slot));
    }

    private void Decide(OpenPart part)
    {
        (Request request, Part own) = (part.Request!, part.Part!);
        bool serves = data.Serves(own.Slot) || !parts.Obeys(TransactionRule.OwnSlots);
        if (!serves || (own.Writes && !data.CanWrite))
        {
            Abort(part, serves ? Participant.Paused : Participant.NotServed);
            return;
        }

        int[] others = [.. request.Parts.Where(other => other.Writes && other.Slot != own.Slot).Select(static other => other.Slot).Order()];
        if (others.Length > 0) parts.Keep(part, new Decision(part.Id, data.Now.Wall, others));
        RecordChange? change = part.Record is null ? null : new RecordChange(part.Id, part.Record);
        part.Results[request.IndexOf(own.Slot)] = data.Run(own, part.Claim!.Time, change);
        parts.Unlock(part);
        if (change is not null)
        {
            Resume(part);
            return;
        }

        parts.Remove(part);
        links.Answer(request, OutcomeOf(part), parts.Obeys(TransactionRule.CommitFirst));
    }

    // Only this note could have become a decision, so the "no" is true also if this node has been replaced.
    private void Abort(OpenPart part, Reply refusal)
    {
        parts.Remove(part);
        foreach (Part other in part.Request!.Parts)
            if (other.Slot != part.Id.Slot && other.Writes) links.Send(News(part, Verb.Abort, other.Slot));
        links.Answer(part.Request, refusal, afterCommit: false);
    }

    private void EndRound(OpenPart part)
    {
        part.Due = data.Now.Monotonic + TellAgainMs;
        if (part.Open.Count > 0 && parts.Obeys(TransactionRule.KeepDecision)) return;
        // The decision and every "done" have passed their commit points.
        if (part.Request is { } request) links.Answer(request, OutcomeOf(part), afterCommit: false);
        (part.Request, part.Results) = (null, []);
        if (!data.CanWrite) return;
        parts.Remove(part);
        data.Store(new RecordChange(part.Id, null));
    }
}
