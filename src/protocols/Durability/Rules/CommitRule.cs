using System;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>
/// The commit offset of a term: the least offset that the primary and all lives of the decided and the proposed set have confirmed in this
/// term. It never goes back. Confirmations allocate nothing.
///
/// The read lease follows from it. A mark says that the stream ended at some offset at some time. Every confirmation beyond that offset
/// was sent later, so once the commit offset is beyond it, every possible successor has granted a lease that began after that time.
/// </summary>
internal sealed class CommitRule(Term term, Rule without)
{
    /// <summary>Before every offset: nothing has been confirmed.</summary>
    public static readonly ReplicationOffset None = new(-1);

    private Progress[] _replicas = [];
    private Member[] _required = [];

    /// <summary>The offset after the term's marker.</summary>
    public ReplicationOffset Marker { get; private set; } = None;

    /// <summary>What the primary itself has confirmed.</summary>
    public ReplicationOffset Own { get; private set; } = None;

    /// <summary>The commit offset; <see cref="None"/> until it covers the marker.</summary>
    public ReplicationOffset Committed { get; private set; } = None;

    /// <summary>The mark that the commit offset has not passed yet; its offset is <see cref="None"/> if there is none.</summary>
    public (ReplicationOffset Offset, MonotonicMs Time) Mark { get; private set; } = (None, default);

    public MonotonicMs LeaseEnd { get; private set; } = new(long.MinValue);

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

    /// <summary>Drops what a replica has confirmed. That can only delay the commit offset.</summary>
    public void Forget(NodeId replica)
    {
        _replicas = Array.FindAll(_replicas, known => known.Member.Node != replica);
        Advance();
    }

    public bool HasCaughtUp(Member replica) =>
        OffsetOf(replica) != None && ((CoversMarker && OffsetOf(replica) >= Committed) || (without & Rule.CaughtUp) != 0);

    /// <summary>Whether no later term can have begun. A primary that is alone in both sets has no successor.</summary>
    public bool HasLease(MonotonicMs now) => CoversMarker && (_required.Length == 0 || now < LeaseEnd);

    public void WaitFor(ShardRecord decided, ShardRecord proposed)
    {
        Member[] all = [.. (without & Rule.WaitOld) == 0 ? decided.InSync : [], .. (without & Rule.WaitNew) == 0 ? proposed.InSync : []];
        _required = Array.FindAll(all, member => member.Node != term.Node);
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
        ReplicationOffset least = Own;
        foreach (Member member in _required)
            if (OffsetOf(member) is var offset && offset < least) least = offset;
        foreach (Progress replica in Replicas)
            if (replica.IsAwaited && replica.Offset < least) least = replica.Offset;
        if (least < Marker || least <= Committed) return;
        Committed = least;
        if (Mark.Offset == None || least <= Mark.Offset) return;
        (LeaseEnd, Mark) = (Mark.Time + ReadLease.HeldMs, (None, default));
    }

    private int IndexOf(NodeId node)
    {
        for (int i = 0; i < _replicas.Length; i++)
            if (_replicas[i].Member.Node == node) return i;
        return -1;
    }

    /// <summary>The greatest offset that a replica has confirmed in its last known life.</summary>
    public readonly record struct Progress(Member Member, ReplicationOffset Offset, bool IsAwaited);
}
