using System.Collections.Generic;

namespace Hexad.CrossShard;

/// <summary>What transactions must have in common to be combined. The caller has no client.</summary>
internal readonly record struct MemberKind(Caller Caller, bool IsPipelined, bool Writes);

/// <summary>A transaction of a client that may run as one with others.</summary>
internal sealed record Member(Submission Submission, MemberKind Kind, int KeyCount, long Bytes)
{
    /// <summary>A slot of each of its shards, once it has been combined.</summary>
    public int[] Slots { get; set; } = [];

    /// <summary>The number of batches that have skipped it.</summary>
    public int Skips { get; set; }

    public static Caller CallerOf(List<Member> members) => !members[0].Kind.Writes ? members[0].Kind.Caller : members[0].Kind.Caller with
    {
        ClientId = members[0].Submission.Caller.ClientId,
        FurtherClientIds = [.. members[1..].ConvertAll(static member => member.Submission.Caller.ClientId)],
    };

    public static Plan PlanOf(List<Member> members)
    {
        int count = 0;
        foreach (Member member in members) count += member.Submission.Plan.Calls.Count;
        List<TransactionCall> calls = new(count);
        foreach (Member member in members) calls.AddRange(member.Submission.Plan.Calls);
        return members is [{ Kind.IsPipelined: true }, ..] ? Plan.OfPipeline(calls) : Plan.Of(calls);
    }
}
