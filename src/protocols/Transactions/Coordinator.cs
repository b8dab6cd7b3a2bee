// The primary that decides a transaction. Its own part is locked and checked when it begins.
//
//   Preparing ─ Prepare to the others ─┬─ all say yes ─▶ runs its part and stores the decision, in one step ─▶ Decided
//                                      └─ anything else, an inquiry, the end of the term ─▶ gone: no decision means abort
//   Decided ─ the decision is replicated ─▶ Commit to the others ─ all say yes ─▶ deletes the decision, and responds
//
// The transaction has committed when its decision is replicated. Preparing is only in memory, so no successor can decide: it finds a
// decision, and goes on sending Commit, or none, and answers inquiries with "no". A part that only reads gets Confirm instead of Prepare.
// If no other part writes, there is no decision to store.
using System;
using System.Linq;
using Hexad.Core;

namespace Hexad.TransactionRules;

internal sealed class Coordinator(OpenParts parts, IShardData data, IShardLinks links)
{
    private const int CommitAgainMs = 20;

    /// <summary>Sends Commit to the participants that have not committed yet.</summary>
    public static void SendCommits(OpenPart part, Action<Request> send)
    {
        Invariant.That(part is { Stage: Stage.Decided, CommitsUnderWay: 0 });
        part.CommitsUnderWay = part.AwaitedSlots.Count;
        (UnixMs time, long stamp) = (part.Record!.Time, part.Record.Stamp);
        foreach (int slot in part.AwaitedSlots)
            send(new Request(Verb.Commit, part.Id with { Slot = slot }, []) { FromSlot = part.Id.Slot, Time = time, Stamp = stamp });
    }

    /// <summary>Takes the response of a participant, if that is "yes".</summary>
    public static void TakeYes(OpenPart part, Request request, Response response)
    {
        if (response.Verdict != Verdict.Yes) return;
        part.AwaitedSlots.Remove(request.Id.Slot);
        if (response.LockTime > part.LatestLockTime) part.LatestLockTime = response.LockTime;
        if (response.Results is [var result] && part.Request is { } whole) part.Results[whole.IndexOf(request.Id.Slot)] = result;
    }

    /// <summary>The response for the client's node after the decision.</summary>
    public static Response OutcomeOf(OpenPart part) => Array.IndexOf(part.Results, null) >= 0
        ? new Response(Verdict.Unknown, CommittedResults(part), "the replies of a shard were lost, or it has too few replicas")
        : AreTooLong(part.Results) ? Response.Unknown($"its replies have more than {Response.MaxResultBytes >> 20} MB")
        : new Response(Verdict.Yes, part.Results!);

    /// <summary>
    /// The result of each part, or an empty one if that has not come. There are none before the first participant has committed, since
    /// the coordinator's own part may not be replicated.
    /// </summary>
    public static byte[][] CommittedResults(OpenPart? part) =>
        part is { Record: Decision decision } && part.AwaitedSlots.Count < decision.Others.Length && !AreTooLong(part.Results)
            ? Array.ConvertAll(part.Results, static result => result ?? [])
            : [];

    public void Begin(OpenPart part, Request request)
    {
        part.MoveTo(Stage.Preparing);
        (part.Request, part.Due, part.Results) = (request, OpenPart.Never, new byte[request.Parts.Length][]);
        part.LatestLockTime = part.Claim!.Time;
        foreach (Part other in request.Parts)
        {
            if (other.Slot == part.Id.Slot) continue;
            part.AwaitedSlots.Add(other.Slot);
            links.Send(new Request(other.Writes ? Verb.Prepare : Verb.Confirm, part.Id with { Slot = other.Slot }, [other])
            {
                FromSlot = part.Id.Slot,
                IsLocked = request.IsLocked || !other.Writes,
                StepTimeoutMs = request.StepTimeoutMs,
                Time = request.Time,
            });
        }

        if (part.AwaitedSlots.Count == 0) Decide(part);
    }

    public void Responded(OpenPart part, Request request, Response response)
    {
        if (part.Stage != (request.Verb == Verb.Commit ? Stage.Decided : Stage.Preparing)) return;
        TakeYes(part, request, response);
        if (request.Verb == Verb.Commit)
        {
            if (--part.CommitsUnderWay == 0) EndRound(part);
        }
        else if (response.Verdict == Verdict.Unknown && !parts.Obeys(TransactionRule.PrepareOnce)) links.Send(request);
        else if (response.Verdict != Verdict.Yes) Abort(part, response.BeforeDecision());
        else if (part.AwaitedSlots.Count == 0) Decide(part);
    }

    public void Inquired(Request request, OpenPart? part)
    {
        if (part is { Stage: Stage.Preparing } && parts.Obeys(TransactionRule.AbortOnInquiry))
            Abort(part, Response.Later("a shard has not answered in time"));
        Response response = part is { Stage: Stage.Decided } ? Response.Yes : new Response(Verdict.No, []);
        links.Respond(request, response, parts.Obeys(TransactionRule.CommitFirst));
    }

    /// <summary>Begins a round of Commit requests. A decision that this node has inherited may not be replicated either.</summary>
    public void BeginRound(OpenPart part)
    {
        if (part.AwaitedSlots.Count == 0) EndRound(part);
        else if (parts.Obeys(TransactionRule.CommitFirst)) links.AwaitReplication(part.Id);
        else Replicated(part, hasPassed: true);
    }

    public void Replicated(OpenPart part, bool hasPassed)
    {
        if (hasPassed) SendCommits(part, links.Send);
        else part.Due = data.Now.Monotonic + CommitAgainMs;
    }

    private static bool AreTooLong(byte[]?[] results) =>
        results.Length > 1 && results.Sum(static result => result?.LongLength ?? 0) > Response.MaxResultBytes;

    private void Decide(OpenPart part)
    {
        Invariant.That(part is { Stage: Stage.Preparing, AwaitedSlots.Count: 0 });
        (Request request, Part own) = (part.Request!, part.Part!);
        bool serves = data.Serves(own.Slot) || !parts.Obeys(TransactionRule.OwnSlots);
        if (!serves || (own.Writes && !data.CanWrite))
        {
            Abort(part, serves ? Participant.Paused : Participant.NotServed);
            return;
        }

        UnixMs time = part.Claim!.Time = request.IsLocked ? part.Claim.Time : part.TimeFor(part.LatestLockTime, data.Now.Wall);
        int[] others = [.. request.Parts.Where(other => other.Writes && other.Slot != own.Slot).Select(static other => other.Slot).Order()];
        if (others.Length > 0)
        {
            part.MoveTo(Stage.Decided);
            parts.Keep(part, new Decision(part.Id, time, others) { Stamp = data.Stamp });
        }

        RecordChange? change = part.Record is { } decision ? new RecordChange(part.Id, decision) { Stamps = (0, decision.Stamp) } : null;
        part.Results[request.IndexOf(own.Slot)] = data.Run(own, time, change);
        parts.Unlock(part);
        if (others.Length > 0)
        {
            BeginRound(part);
            return;
        }

        parts.Remove(part);
        links.Respond(request, OutcomeOf(part), parts.Obeys(TransactionRule.CommitFirst));
    }

    // Nobody else could have decided, so the refusal is true also if this node has been replaced.
    private void Abort(OpenPart part, Response refusal)
    {
        Invariant.That(part.Stage == Stage.Preparing);
        parts.Remove(part);
        foreach (Part other in part.Request!.Parts)
        {
            if (other.Slot != part.Id.Slot && other.Writes)
                links.Send(new Request(Verb.Abort, part.Id with { Slot = other.Slot }, []) { FromSlot = part.Id.Slot });
        }

        links.Respond(part.Request, refusal, onceReplicated: false);
    }

    private void EndRound(OpenPart part)
    {
        part.Due = data.Now.Monotonic + CommitAgainMs;
        if (part.AwaitedSlots.Count > 0 && parts.Obeys(TransactionRule.KeepDecision)) return;
        // The decision and the writes of every part are replicated.
        if (part.Request is { } request) links.Respond(request, OutcomeOf(part), onceReplicated: false);
        (part.Request, part.Results) = (null, []);
        if (!data.CanWrite) return;
        parts.Remove(part);
        data.Forget(part.Id);
    }
}
