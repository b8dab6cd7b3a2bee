using System.Collections.Immutable;
using System.Linq;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>
/// A term at its primary. It is never stored: a primary that restarts or gives up needs a new term.
///
///   first record proposed ─▶ decided ─▶ the granted lease has run out, or is waived ─▶ marker ─▶ (change proposed ─▶ decided)*
///
/// A later term may claim the decided record or the proposed one. So every life in either set has all that is committed, or every
/// life but one if that record omits one.
/// </summary>
internal sealed class Tenure
{
    private readonly Rule _without;

    /// <summary>Proposes the first record of a term: a claim, the first record of a shard, or a takeover.</summary>
    public Tenure(ShardRecord first, Rule without = Rule.None)
    {
        Invariant.That(first.IsWellFormed());
        (Proposed, _without) = (first, without);
        Commit = new CommitRule(first.Term, without);
        SecondsLeaseEnd = first.OmitsOne && (without & Rule.SecondsLease) == 0 ? null : default(MonotonicMs);
    }

    public Term Term => Proposed.Term;

    /// <summary>The term of the record that this one has claimed; none for a first record or a takeover.</summary>
    public Term Claimed { get; init; }

    /// <summary>Whether the primary of that term has waived its lease.</summary>
    public bool HasWaiver { get; private set; }

    /// <summary>The newest record of this term.</summary>
    public ShardRecord Proposed { get; private set; }

    /// <summary>The newest record of this term that is known to be decided.</summary>
    public ShardRecord? Decided { get; private set; }

    /// <summary>The nodes that have stored <see cref="Proposed"/>, while it is not decided.</summary>
    public ImmutableArray<NodeId> StoredBy { get; private set; } = [];

    public CommitRule Commit { get; private set; }

    /// <summary>The lives that this term has barred from the set.</summary>
    public ImmutableArray<Release> Releases { get; private set; } = [];

    /// <summary>When the lease that the candidate's second has granted is surely over; null until <see cref="TimeClaim"/>.</summary>
    public MonotonicMs? SecondsLeaseEnd { get; private set; }

    /// <summary>How often a change has had to wait for members to catch up.</summary>
    public long Postponements { get; private set; }

    /// <summary>Whether this term will spare no member any more. A candidate alone stops it, so a promise need not.</summary>
    public bool IsUnfenced { get; private set; }

    public bool IsSettled => ReferenceEquals(Decided, Proposed);

    public bool CanChange => (IsSettled || (_without & Rule.ClaimFirst) != 0) && Proposed.Mode != ShardMode.Off;

    /// <summary>A node has the record with this stamp on its disk.</summary>
    public void Stored(NodeId node, Stamp stamp)
    {
        if (IsSettled || stamp != Proposed.Stamp || StoredBy.Contains(node)) return;
        StoredBy = StoredBy.Add(node);
        if (!Proposed.HasMajority(StoredBy.Contains)) return;
        (Decided, StoredBy) = (Proposed, []);
        Commit.WaitFor(Decided, Proposed);
    }

    /// <summary>Takes a time that was read after the claim, and so after the last confirmation of the second.</summary>
    public void TimeClaim(MonotonicMs now) => SecondsLeaseEnd ??= now + ReadLease.GrantedMs;

    /// <summary>Lets members confirm although they have promised a later term, if neither set omits one.</summary>
    public bool TryLiftFence() => IsUnfenced |= Decided is { OmitsOne: false } && !Proposed.OmitsOne;

    /// <summary>Whether the primary may append its marker: no earlier primary still answers reads.</summary>
    public bool MayBegin(MonotonicMs now, MonotonicMs grantedUntil) => Decided is not null && !Commit.HasBegun
        && (HasWaiver || (now >= SecondsLeaseEnd && (now >= grantedUntil || (_without & Rule.Lease) != 0)));

    /// <summary>Gives up the lease for good. Returns what a successor may learn; null if an earlier term may still have a lease.</summary>
    public LeaseWaiver? WaiveLease()
    {
        if (!Commit.HasBegun && (_without & Rule.WaiverAfterBegin) == 0) return null;
        if ((_without & Rule.WaiverIsFinal) == 0) Commit.GiveUpLease();
        return new LeaseWaiver(Term);
    }

    /// <summary>No term between the claimed one and this one can begin, since the election would have found its record.</summary>
    public void Accept(LeaseWaiver waiver) =>
        HasWaiver |= !Claimed.IsNone && (waiver.Term == Claimed || (_without & Rule.WaiverOfClaimedTerm) != 0);

    /// <summary>Whether a replica may continue its stream, or else get a snapshot. Either is a step forward for it.</summary>
    public bool Admits(Member replica, Position position, bool canContinue) =>
        Commit.HasBegun
        && (position.Term <= Term || (_without & Rule.NeverBack) != 0)
        && (canContinue || !Names(replica) || (_without & Rule.RemovalFirst) != 0);

    /// <summary>Whether the decided or the proposed set has this life.</summary>
    public bool Names(Member member) => Proposed.IsInSync(member) || Decided?.IsInSync(member) == true;

    /// <summary>A replica need not have caught up if it can be the member that the new set omits.</summary>
    public bool TryAdd(Member replica)
    {
        if (!Proposed.LifeOf(replica.Node).IsNone || (Bars(replica) && (_without & Rule.Barred) == 0)) return false;
        ShardRecord larger = Proposed with { InSync = Proposed.InSync.Add(replica) };
        return (larger.OmitsOne ? Commit.OffsetOf(replica) != CommitRule.None : Commit.HasCaughtUp(replica)) && TryPropose(larger);
    }

    public bool TryRemove(params ImmutableArray<Member> replicas) =>
        !replicas.IsEmpty && replicas.All(replica => replica.Node != Term.Node && Proposed.IsInSync(replica))
        && TryPropose(Proposed with { InSync = Proposed.InSync.RemoveRange(replicas) });

    /// <summary>
    /// Proposes a record without a replica, and bars it, if at least <paramref name="copies"/> members stay. A release down to one copy
    /// also lowers the floor.
    /// </summary>
    public bool TryRelease(Member replica, int copies)
    {
        ImmutableArray<Member> staying = Proposed.InSync.RemoveAll(member => member.Node == replica.Node);
        if (replica.Node == Term.Node || Proposed.Mode != ShardMode.On || (staying.Length < copies && (_without & Rule.EnoughCopies) == 0)
            || !TryPropose(Proposed with { InSync = staying, HasFloor = Proposed.HasFloor && staying.Length >= ShardRecord.FloorCopies }))
            return false;
        Releases = Releases.Add(new Release(replica, Proposed.Stamp));
        return true;
    }

    public bool Bars(Member replica) => ReleaseOf(replica) is not null;

    /// <summary>The release that a replica may learn of; null if there is none.</summary>
    public Release? DecidedReleaseOf(Member replica) =>
        ReleaseOf(replica) is { } release && (release.Stamp <= Decided?.Stamp || (_without & Rule.DecidedRelease) != 0) ? release : null;

    /// <summary>Any two majorities of the old and the new voters must have a node in common.</summary>
    public bool TrySetVoters(ImmutableArray<NodeId> voters)
    {
        int changes = voters.Except(Proposed.Voters).Count() + Proposed.Voters.Except(voters).Count();
        return !voters.IsEmpty && (changes == 1 || (changes > 1 && (_without & Rule.OneVoter) != 0))
            && TryPropose(Proposed with { Voters = voters });
    }

    /// <summary>Every member has stored the offer, so that gossip cannot elect one of them any more.</summary>
    public bool TryStart() => Proposed.Mode == ShardMode.Offered && TryPropose(Proposed with { Mode = ShardMode.Starting });

    /// <summary>The promise begins with a set that has all the data of the primary.</summary>
    public bool TrySwitchOn() =>
        Proposed.Mode == ShardMode.Starting && Commit.CoversMarker && TryPropose(Proposed with { Mode = ShardMode.On });

    public bool TrySwitchOff() => Commit.HasBegun && Proposed.Moves.IsEmpty
        && TryPropose(Proposed with { Mode = ShardMode.Off, Quorum = CommitQuorum.All, HasFloor = false });

    public bool TrySetFloor(bool hasFloor) =>
        Proposed.Mode == ShardMode.On && Proposed.HasFloor != hasFloor && TryPropose(Proposed with { HasFloor = hasFloor });

    public bool TrySetQuorum(CommitQuorum quorum) =>
        Commit.HasBegun && Proposed.Mode == ShardMode.On && Proposed.Quorum != quorum && TryPropose(Proposed with { Quorum = quorum });

    public bool TrySetSlots(SlotRanges slots, ImmutableArray<Move> moves) =>
        Commit.HasBegun && TryPropose(Proposed with { Slots = slots, Moves = moves });

    public Tenure Copy()
    {
        var copy = (Tenure)MemberwiseClone();
        copy.Commit = Commit.Copy();
        return copy;
    }

    private Release? ReleaseOf(Member replica)
    {
        foreach (Release release in Releases)
            if (release.Member == replica) return release;
        return null;
    }

    // Where no member is omitted, each has all that is committed, and so has any part of the set.
    private bool KeepsCommits(ShardRecord changed) =>
        !(Proposed.OmitsOne || changed.OmitsOne) || Commit.IsCoveredBy(changed)
        || (changed.Quorum != Proposed.Quorum ? (_without & Rule.QuorumCommits) != 0
            : changed.InSync.SequenceEqual(Proposed.InSync) || (_without & Rule.SetCommits) != 0);

    private bool TryPropose(ShardRecord changed)
    {
        if (!CanChange || (IsUnfenced && changed.OmitsOne && (_without & Rule.UnfencedOmitsNone) == 0)) return false;
        if (!KeepsCommits(changed))
        {
            (Commit.Planned, Postponements) = (changed, Postponements + 1);
            return false;
        }

        (Proposed, StoredBy) = (changed with { Stamp = new Stamp(Term, Proposed.Stamp.Version + 1) }, []);
        Invariant.That(Proposed.IsWellFormed());
        if (Decided is not null) Commit.WaitFor(Decided, Proposed);
        return true;
    }
}
