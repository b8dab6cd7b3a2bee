using System;
using System.Collections.Immutable;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>
/// A candidate's term, until it claims the record. Each promise carries the voter's record. Once a majority of the voters of the newest of
/// them has promised, no earlier term can decide a record that the candidate has not seen.
///
/// The candidate must confirm nothing from before it stands until it gives up: that is what stops the old primary, which waits for it.
/// If a commit omits one member, that takes a second, whose promise also shows that the candidate has all writes.
/// </summary>
internal sealed class Election(Term term, DataReport own, Rule without = Rule.None)
{
    public Term Term => term;

    public ImmutableArray<NodeId> Promises { get; private set; } = [];

    /// <summary>What members have said about their data after they had promised.</summary>
    public ImmutableArray<DataReport> Reports { get; private set; } = [];

    public Support Needs { get; private set; } = Support.Sound;

    public ShardRecord? Newest { get; private set; }

    public bool HasMajority => Newest is not null && Newest.HasMajority(Promises.Contains);

    /// <summary>Whether the newest record names the candidate's life.</summary>
    public bool IsNamed => Newest is not null && (IsEligible(Newest, own.Member) || (without & Rule.InSync) != 0
        || ((without & Rule.Life) != 0 && !Newest.LifeOf(term.Node).IsNone));

    /// <summary>Whether the candidate may claim the record.</summary>
    public bool IsWon => HasMajority && IsNamed && !MissesTakeover && own.SupportIn(Newest!, Reports, without) >= Needs;

    // The term has the time of a takeover from a promise. The earlier voters know nothing of what has been decided since.
    private bool MissesTakeover => Newest!.Term.TakeoverTime < term.TakeoverTime && (without & Rule.SameTakeover) == 0;

    /// <summary>Whether a member has every write that a record promises to keep, or can show that with a second.</summary>
    public static bool IsEligible(ShardRecord record, Member member) => record.IsInSync(member) || record.Mode < ShardMode.On;

    /// <summary>The candidate waits no longer for a member that may have what a torn end has lost.</summary>
    public void AcceptDoubt() => Needs = Support.Doubtful;

    public void Answered(NodeId voter, Register answer, DataReport? data = null)
    {
        if (answer.Promised != term) return;
        if (data is { } report) Reports = Reports.RemoveAll(known => known.Member.Node == voter).Add(report);
        if (Promises.Contains(voter)) return;
        Promises = Promises.Add(voter);
        if (answer.Stamp > (Newest?.Stamp ?? default)) Newest = answer.Record;
    }

    /// <summary>Proposes the newest record in this term, with those of the other members that the candidate wants to wait for.</summary>
    public Tenure Claim(Func<Member, bool> keeps)
    {
        Invariant.That(IsWon);
        ShardRecord newest = Newest!;
        // In a smaller set, a second that lacks writes could be elected alone.
        bool keepsAll = newest.OmitsOne && (without & Rule.WholeClaim) == 0;
        ImmutableArray<Member> others = newest.InSync.RemoveAll(member => member.Node == term.Node || !(keepsAll || keeps(member)));
        return new Tenure(newest with { Stamp = new Stamp(term, 1), InSync = others.Add(own.Member) }, without) { Claimed = newest.Term };
    }

    public Election Copy() => (Election)MemberwiseClone();
}
