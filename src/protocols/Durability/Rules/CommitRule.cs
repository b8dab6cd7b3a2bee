using System;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>
/// The commit offset of a term: the greatest offset that the decided and the proposed set both commit. A set commits what all its lives
/// have confirmed in this term, or all but one if its record omits one. It never goes back. Confirmations allocate nothing.
///
/// The read lease follows from it. A mark says that the stream ended at some offset at some time. Every confirmation beyond that offset
/// was sent later, so once the commit offset is beyond it, every possible successor or its second has granted a lease that began
/// after that time.
/// </summary>
internal sealed class CommitRule(Term term, Rule without)
{
    /// <summary>
    /// How far the commit offset runs ahead of a member at most. It appends that much at once, which must not look like a stall.
    /// </summary>
    public const long MaxLeadBytes = 4 << 20;

    /// <summary>Before every offset: nothing has been confirmed.</summary>
    public static readonly ReplicationOffset None = new(-1);

    private Progress[] _replicas = [];
    private ShardRecord[] _required = [];
    private bool _isAlone = true;
    private ReplicationOffset _committedAtFloor = None;

    /// <summary>The offset after the term's marker.</summary>
    public ReplicationOffset Marker { get; private set; } = None;

    /// <summary>What the primary itself has confirmed.</summary>
    public ReplicationOffset Own { get; private set; } = None;

    /// <summary>The commit offset; <see cref="None"/> until it covers the marker.</summary>
    public ReplicationOffset Committed { get; private set; } = None;

    /// <summary>Whether the decided set is too small for its floor.</summary>
    public bool IsBelowFloor { get; private set; }

    /// <summary>
    /// How far writes may be acknowledged: the commit offset, or what that was when the set fell below its floor. A replica that enters
    /// has the commit offset, so the writes in between then have their second copy.
    /// </summary>
    public ReplicationOffset Acknowledgeable => IsBelowFloor ? _committedAtFloor : Committed;

    /// <summary>The mark that the commit offset has not passed yet; its offset is <see cref="None"/> if there is none.</summary>
    public (ReplicationOffset Offset, MonotonicMs Time) Mark { get; private set; } = (None, default);

    public MonotonicMs LeaseEnd { get; private set; } = new(long.MinValue);

    public bool HasGivenUpLease { get; private set; }

    /// <summary>A record that cannot be proposed yet. The commit offset waits for its set, so that this can catch up under load.</summary>
    public ShardRecord? Planned { get; set; }

    /// <summary>Whether the replicas can raise the commit offset without the primary.</summary>
    public bool OmitsPrimary { get => field && Planned is null or { OmitsOne: true }; private set; }

    public bool HasBegun => Marker != None;

    public bool CoversMarker => Committed != None;

    /// <summary>The last confirmation of each replica.</summary>
    public ReadOnlySpan<Progress> Replicas => _replicas;

    public void Begin(ReplicationOffset marker)
    {
        Invariant.That(!HasBegun && marker > None);
        Marker = marker;
    }

    /// <summary>The end of the primary's stream, what it confirms itself, and a time no later than the present.</summary>
    public void Observe(ReplicationOffset end, ReplicationOffset own, MonotonicMs now)
    {
        Invariant.That(HasBegun && own <= end);
        Own = own;
        Advance();
        if (Mark.Offset == None || Mark.Offset == end) Mark = (end, now);
    }

    public void Confirmed(Member replica, Position position)
    {
        if (position.Term != term && (without & Rule.ThisTerm) == 0) return;
        int index = IndexOf(replica.Node);
        if (index < 0) (index, _replicas) = (_replicas.Length, [.. _replicas, default]);
        ref Progress known = ref _replicas[index];
        if (known.Member != replica) known = new Progress(replica, position.Offset, IsAwaited: false);
        else if (position.Offset > known.Offset) known = known with { Offset = position.Offset };
        Advance();
    }

    public ReplicationOffset OffsetOf(Member replica) =>
        IndexOf(replica.Node) is >= 0 and var index && _replicas[index].Member == replica ? _replicas[index].Offset : None;

    /// <summary>Lets the commit offset wait for a replica outside the sets, so that it can catch up under load.</summary>
    public void Await(NodeId replica, bool isAwaited)
    {
        if (IndexOf(replica) is >= 0 and var index) _replicas[index] = _replicas[index] with { IsAwaited = isAwaited };
        Advance();
    }

    /// <summary>Lets the commit offset wait for a replica that would be more than this far behind it.</summary>
    public void Pace(NodeId replica, long leadBytes)
    {
        if (IndexOf(replica) is >= 0 and var index) _replicas[index] = _replicas[index] with { LeadBytes = leadBytes };
        Advance();
    }

    /// <summary>Whether the set of a record would commit all that is committed, in this term and in earlier ones.</summary>
    public bool IsCoveredBy(ShardRecord record) =>
        HasBegun && CommitOf(record) >= (CoversMarker || (without & Rule.MarkerCommits) != 0 ? Committed : Marker);

    /// <summary>Drops what a replica has confirmed. That can only delay the commit offset.</summary>
    public void Forget(NodeId replica)
    {
        _replicas = Array.FindAll(_replicas, known => known.Member.Node != replica);
        Advance();
    }

    public bool HasCaughtUp(Member replica) =>
        OffsetOf(replica) != None && ((CoversMarker && OffsetOf(replica) >= Committed) || (without & Rule.CaughtUp) != 0);

    /// <summary>Whether no later term can have begun. A primary that is alone in both sets has no successor.</summary>
    public bool HasLease(MonotonicMs now) => CoversMarker && !HasGivenUpLease && (_isAlone || now < LeaseEnd);

    public void GiveUpLease() => HasGivenUpLease = true;

    public void WaitFor(ShardRecord decided, ShardRecord proposed)
    {
        _required = ReferenceEquals(decided, proposed) || (without & Rule.WaitOld) != 0 ? [proposed]
            : (without & Rule.WaitNew) != 0 ? [decided] : [decided, proposed];
        _isAlone = Array.TrueForAll(_required, static record => record.InSync.Length == 1);
        (_committedAtFloor, IsBelowFloor) = (Acknowledgeable, decided.IsBelowFloor && (without & Rule.Floor) == 0);
        (OmitsPrimary, Planned) = (decided.OmitsOne && proposed.OmitsOne, null);
        Advance();
    }

    public CommitRule Copy()
    {
        var copy = (CommitRule)MemberwiseClone();
        copy._replicas = [.. _replicas];
        return copy;
    }

    private void Advance()
    {
        if (!HasBegun) return;
        ReplicationOffset least = _required.Length == 0 ? Own : new(long.MaxValue);
        foreach (ShardRecord record in _required) least = Min(least, CommitOf(record));
        if (Planned is not null) least = Min(least, CommitOf(Planned));
        foreach (Progress replica in Replicas)
            if (replica.IsAwaited || least.Value - replica.Offset.Value > replica.LeadBytes) least = Min(least, replica.Offset);
        if (least.Value - Math.Max(Own.Value, Marker.Value) > MaxLeadBytes) least = Own;
        if (least < Marker || least <= Committed) return;
        Committed = least;
        if (Mark.Offset == None || least <= Mark.Offset) return;
        (LeaseEnd, Mark) = (Mark.Time + ReadLease.HeldMs, (None, default));
    }

    private static ReplicationOffset Min(ReplicationOffset a, ReplicationOffset b) => a < b ? a : b;

    private ReplicationOffset CommitOf(ShardRecord record)
    {
        ReplicationOffset least = new(long.MaxValue), next = least, greatest = None;
        foreach (Member member in record.InSync)
        {
            ReplicationOffset offset = member.Node == term.Node ? Own : OffsetOf(member);
            (least, next) = offset < least ? (offset, least) : (least, Min(next, offset));
            if (offset > greatest) greatest = offset;
        }

        if (record.OmitsOne) return (without & Rule.AllButOne) == 0 ? next : greatest;
        return (without & Rule.ThreeOrMore) == 0 ? least : greatest;
    }

    private int IndexOf(NodeId node)
    {
        for (int i = 0; i < _replicas.Length; i++)
            if (_replicas[i].Member.Node == node) return i;
        return -1;
    }

    /// <summary>The greatest offset that a replica has confirmed in its last known life.</summary>
    public readonly record struct Progress(Member Member, ReplicationOffset Offset, bool IsAwaited)
    {
        public long LeadBytes { get; init; } = long.MaxValue;
    }
}
