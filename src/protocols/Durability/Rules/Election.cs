using System;
using System.Collections.Immutable;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>
/// A candidate's term, until it claims the record. Each promise carries the voter's record. Once a majority of the voters of the newest of
/// them has promised, no earlier term can decide a record that the candidate has not seen.
///
/// The candidate must confirm nothing from before it stands until it gives up: that is what stops the old primary, which waits for it.
/// </summary>
internal sealed class Election(Term term, Life life, Rule without = Rule.None)
{
    public Term Term => term;

    public ImmutableArray<NodeId> Promises { get; private set; } = [];

    public ShardRecord? Newest { get; private set; }

    public bool HasMajority => Newest is not null && Newest.HasMajority(Promises.Contains);

    /// <summary>Whether the candidate may claim the record.</summary>
    public bool IsWon => HasMajority && (IsEligible(Newest!, new Member(term.Node, life)) || (without & Rule.InSync) != 0
        || ((without & Rule.Life) != 0 && !Newest!.LifeOf(term.Node).IsNone));

    /// <summary>Whether a member has every write that a record promises to keep.</summary>
    public static bool IsEligible(ShardRecord record, Member member) => record.IsInSync(member) || record.Mode < ShardMode.On;

    public void Answered(NodeId voter, Register answer)
    {
        if (answer.Promised != term || Promises.Contains(voter)) return;
        Promises = Promises.Add(voter);
        if (answer.Stamp > (Newest?.Stamp ?? default)) Newest = answer.Record;
    }

    /// <summary>Proposes the newest record in this term, with those of the other members that the candidate wants to wait for.</summary>
    public Tenure Claim(Func<Member, bool> keeps)
    {
        Invariant.That(IsWon);
        ShardRecord newest = Newest!;
        ImmutableArray<Member> others = newest.InSync.RemoveAll(member => member.Node == term.Node || !keeps(member));
        return new Tenure(newest with { Stamp = new Stamp(term, 1), InSync = others.Add(new Member(term.Node, life)) }, without);
    }

    public Election Copy() => (Election)MemberwiseClone();
}
