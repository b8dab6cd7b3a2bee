using System;
using System.Collections.Generic;
using Hexad.Serving;

namespace Hexad.CrossShard;

/// <summary>
/// The transactions of several clients as an ordinary one. If that fails before its decision, nothing has run, and each begins by itself.
/// The counts of INFO are those of the clients' transactions.
/// </summary>
internal sealed class CombinedTransaction(NodeState node, CrossShardModule module, List<Member> members)
{
    private ref TransactionCounts Counts => ref node.Statistics.Transactions;

    /// <summary>It has the deadline of its first member. <paramref name="ended"/> runs before any member has its outcome.</summary>
    public void Begin(Retries retries, Action<Outcome> ended)
    {
        Submission first = members[0].Submission;
        Submission all = members.Count == 1
            ? first
            : new Submission(Member.CallerOf(members), Member.PlanOf(members), retries, Distribute, FirstVeto, first.Deadline);
        module.Begin(all with { Done = ended + all.Done }, []);
    }

    private string? FirstVeto()
    {
        foreach (Member member in members)
            if (member.Submission.Veto?.Invoke() is { } error) return error;
        return null;
    }

    private void Distribute(Outcome outcome)
    {
        if (outcome.Kind == OutcomeKind.Done) Reply(outcome);
        else if (outcome.Kind == OutcomeKind.Unknown) EndUnknown(outcome);
        else Separate(outcome);
    }

    private void Reply(Outcome outcome)
    {
        if (members[0].Kind.Writes) Counts.Committed += members.Count - 1;
        else Counts.Reads += members.Count - 1;
        Counts.Combined += members.Count;
        int at = 0;
        foreach ((Submission member, _, _, _) in members)
            member.Done(outcome with { Reply = member.Plan.ReplyOf(outcome.Reply[at..(at += member.Plan.Calls.Count)]) });
    }

    private void EndUnknown(Outcome outcome)
    {
        Counts.Unknown += members.Count - 1;
        foreach (Member member in members) member.Submission.Done(outcome);
    }

    private void Separate(Outcome outcome)
    {
        Counts.Refused--;
        Counts.Retries++;
        foreach ((Submission member, _, _, _) in members)
        {
            if (outcome.Kind == OutcomeKind.TimedOut && member.Deadline is { } deadline && node.Now.Monotonic >= deadline)
            {
                Counts.Refused++;
                member.Done(outcome);
            }
            else
            {
                module.Begin(member, []);
            }
        }
    }
}
