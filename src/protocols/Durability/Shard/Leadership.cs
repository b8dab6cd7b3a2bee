using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>Why a term ends, and who is to follow.</summary>
/// <param name="Why">For the log.</param>
/// <param name="Successor">The member that is asked to start an election, which may be this node; none to leave it to an election.</param>
/// <param name="IsUnfit">Whether this node cannot confirm writes.</param>
internal sealed record Resignation(string Why, NodeId Successor = default, bool IsUnfit = false);

/// <summary>A primary's term from its first proposal on: when it begins, which changes it proposes, and when it ends.</summary>
internal sealed class Leadership : ITermCommit
{
    private readonly Voter _own;
    private readonly LocalNode _local;
    private readonly IShardHost _host;
    private readonly IShardRouting _routing;
    private readonly IMemberData _data;
    private readonly VoterPolicy _voters;
    private readonly MonotonicMs _proposedAt;
    private MonotonicMs _settledAt;
    private MonotonicMs? _outbidAt;
    private (Resignation Then, MonotonicMs Deadline)? _handOver;
    private (long Count, MonotonicMs At) _postponed;
    private Resignation? _preparing;
    private Lag _ownLag;
    private Lag _commitLag;
    private bool _hasAwaitedSecond;

    // Where the stream ended when the log failed or ran short of space; null while that works.
    private ReplicationOffset? _failedAt;

    public Leadership(Tenure tenure, Voter own, LocalNode local, IShardHost host, IShardRouting routing, IMemberData data)
    {
        Invariant.That(tenure.Term.Node == local.Myself);
        (Tenure, _own, _local, _host, _routing, _data) = (tenure, own, local, host, routing, data);
        Beats = new Heartbeats(tenure, own, local, host, routing);
        InSync = new InSyncPolicy(tenure, Beats, local, host, routing, data);
        Successors = new Successors(tenure, Beats, InSync, local, host, routing);
        _voters = new VoterPolicy(tenure, Beats, local, host, routing);
        Quorum = new QuorumPolicy(tenure, Beats, local, host, routing);
        Floor = new FloorPolicy(tenure, Beats, local, host, routing);
        Moves = new MoveRule(tenure);
        Exchange = new MoveExchange(tenure, Moves, local, host);
        _proposedAt = _settledAt = host.Now;
    }

    public Tenure Tenure { get; }

    public Heartbeats Beats { get; }

    public InSyncPolicy InSync { get; }

    public Successors Successors { get; }

    public QuorumPolicy Quorum { get; }

    public FloorPolicy Floor { get; }

    public MoveRule Moves { get; }

    public MoveExchange Exchange { get; }

    /// <summary>Whether this is the first term of the shard. Until it begins, the node serves as a primary without a record.</summary>
    public bool IsFirst => Predecessor.IsNone;

    /// <summary>The primary of the record that this term has claimed.</summary>
    public NodeId Predecessor { get; init; }

    /// <summary>The member that its priority would have made the primary, had it not lacked writes; else none.</summary>
    public NodeId PassedOver { get; set; }

    /// <summary>Whether the predecessor has handed over because it could not go on.</summary>
    public bool FollowsUnfit { get; set; }

    /// <summary>Whether the life that the record names has ended.</summary>
    public bool HasLostData { get; set; }

    /// <summary>Whether a first term will never begin.</summary>
    public bool IsWithdrawn { get; set; }

    /// <summary>The hand-over that has begun in the middle of a script. The term ends with the script.</summary>
    public Resignation? GivenUp { get; private set; }

    public bool HasBegun => Tenure.Commit.HasBegun;

    public bool IsHandingOver => _handOver is not null;

    public bool IsUrgent => !HasBegun || IsHandingOver || InSync.IsUrgent || Moves.HasOpen || Tenure.Commit.Planned is not null
        || _preparing is not null;

    /// <summary>Whether a majority of the voters has recently confirmed this term.</summary>
    public bool IsCurrent => Beats.IsConfirmed(Tenure.Decided ?? Tenure.Proposed);

    public long CommitLagMs => _commitLag.PendingMs(_host.Now);

    public ReplicationOffset StreamEnd => _data.Position.Offset;

    // Switching on must not refuse writes for the moment in which the replicas enter the set.
    public int InSyncReplicas =>
        IsFirst && Tenure.Proposed.Mode < ShardMode.On ? int.MaxValue : HasBegun ? Tenure.Decided!.InSync.Length - 1 : 0;

    // A commit needs both sets, so the stricter one counts.
    int ITermCommit.InSyncReplicas => Tenure.Decided is not { OmitsOne: true } ? InSyncReplicas
        : Math.Clamp(Tenure.Proposed.InSync.Length - (Tenure.Proposed.OmitsOne ? 2 : 1), InSyncReplicas - 1, InSyncReplicas);

    public bool NeedsOwnSync => !Tenure.Commit.OmitsPrimary;

    public ReplicationOffset Committed => Tenure.Commit.Committed;

    ReplicationOffset ITermCommit.Committed => Floor.State == FloorState.Waiting ? Tenure.Commit.Acknowledgeable : Committed;

    FloorState ITermCommit.Floor => Floor.State;

    public ReplicationOffset? CommitLimit => !HasLogFailed || (!NeedsOwnSync && CommitLagMs < _host.Waits.FailedLogMs) ? null
        : Tenure.Commit.Own > Committed ? Tenure.Commit.Own : Committed;

    /// <summary>The voters and replicas that have yet to store the first record.</summary>
    public IEnumerable<NodeId> Unprepared =>
        Tenure.Proposed.Voters.Where(voter => Beats.Find(voter)?.Answer?.Stamp != Tenure.Proposed.Stamp).Union(Beats.Replicas
            .Select(static replica => replica.Id).Where(replica => Beats.Find(replica)?.Answer?.Has(MessageTraits.Member) != true));

    /// <summary>The living replicas that are not in the decided set.</summary>
    public IEnumerable<NodeId> Lagging => Beats.Replicas
        .Where(replica => replica.IsReachable && !replica.IsGone && Tenure.Decided?.LifeOf(replica.Id).IsNone != false)
        .Select(static replica => replica.Id);

    /// <summary>The living members that have reported that they cannot store. Such a node's gossip may be outdated.</summary>
    public IEnumerable<NodeId> SickReplicas => _routing.Peers()
        .Where(peer => peer.Id != _local.Myself && !peer.IsGone && Beats.Find(peer.Id)?.Answer?.Has(MessageTraits.CannotStore) == true)
        .Select(static peer => peer.Id);

    // This node confirms nothing more. Unlike a log that stalls, one that has failed does not hold the stream back from the replicas.
    private bool HasLogFailed => !_data.CanConfirm && _data.Log.Done == _data.Log.Asked;

    // A change is proposed, or is due and could not be decided.
    private bool AwaitsVoters => !Tenure.IsSettled || (Tenure.Commit.Planned is not null && !Beats.HearsMajority);

    // So many members have promised a later term that this one commits nothing more.
    private bool IsFenced => !Tenure.IsUnfenced
        && Tenure.Proposed.InSync.Count(member => Beats.Find(member.Node)?.Answer?.Term > Tenure.Term) > (NeedsOwnSync ? 0 : 1);

    public void Refresh()
    {
        if (HasLostData) return;
        bool mayConfirm = _own.MayConfirm(Tenure.Term, Tenure.IsUnfenced);
        Tenure.Commit.Observe(StreamEnd, mayConfirm ? _data.Confirmable : Tenure.Commit.Own, _host.Now);
    }

    public bool HasLease(MonotonicMs now)
    {
        if (HasLostData || !Tenure.Commit.HasLease(now)) return false;
        if (!Tenure.Commit.HasLease(now + (ReadLease.HeldMs / 2)) && Committed == StreamEnd) RoundTrip();
        return true;
    }

    public ReplicationOffset RoundTrip()
    {
        // The term is about to end, and nothing more is appended.
        if (HasLostData) return StreamEnd + 1;
        Refresh();
        _data.Probe();
        return StreamEnd;
    }

    /// <summary>The time of a step is read before its input, so only a later step knows a time after the promises.</summary>
    public void TimeClaim()
    {
        if (_host.Now > _proposedAt) Tenure.TimeClaim(_host.Now);
    }

    /// <summary>Whether the marker may be appended now.</summary>
    public bool MayBegin() => !HasLostData && (IsFirst
        ? !HasBegun && Tenure.IsSettled && !IsWithdrawn && !Unprepared.Any() && IsOfferValid()
        : Tenure.Proposed.Mode != ShardMode.Offered && Tenure.MayBegin(_host.Now, _data.GrantedUntil));

    /// <summary>Appends the marker of the term.</summary>
    public void Begin()
    {
        Invariant.That(!HasBegun && !HasLostData);
        Invariant.That(Tenure.Decided is not null);
        Invariant.That(Tenure.Proposed.IsInSync(new Member(_local.Myself, _data.Life)));
        // The rules assume that the lease of the second is measured from a time after the claim.
        Invariant.That(!Tenure.Proposed.OmitsOne || Tenure.HasWaiver || Tenure.SecondsLeaseEnd > _proposedAt + ReadLease.GrantedMs);
        Tenure.Commit.Begin(_data.BeginTerm(Tenure.Term));
    }

    /// <summary>The record with which this term ends the shard; null if it does not, or not yet.</summary>
    public ShardRecord? LastRecord()
    {
        if (HasBegun) return Tenure.Decided is { Mode: ShardMode.Off } off ? off : null;
        if (!IsFirst) return Tenure.Decided is { Mode: ShardMode.Offered } claimed ? claimed : null;
        // Nobody else can go on from an offer, so its founder needs no majority to withdraw it.
        IsWithdrawn |= _host.Now - _proposedAt > _host.Waits.OfferMs || Beats.LatestPromise > Tenure.Term
            || HasLostData || !IsOfferValid();
        return IsWithdrawn ? Tenure.Proposed : null;
    }

    /// <summary>The term ends when all is committed. The caller pauses the clients.</summary>
    public void HandOver(Resignation then)
    {
        if (IsHandingOver) return;
        bool isPlanned = !then.IsUnfit && !then.Successor.IsNone && then.Successor != _local.Myself;
        _preparing = isPlanned && !_host.TryPrepareHandOver() ? then : null;
        if (_preparing is not null) return;
        bool mayCommitAll = !then.IsUnfit || !NeedsOwnSync;
        long patienceMs = mayCommitAll ? _host.Waits.HandOverMs : _local.Health.IsBlocked ? 0 : _host.Waits.UnfitHandOverMs;
        _handOver = (then, _host.Now + patienceMs);
    }

    /// <summary>Hands over to <see cref="PassedOver"/>, once, if that catches up soon.</summary>
    public void HandOverIfPreferred()
    {
        if (PassedOver.IsNone || _host.Now - _proposedAt > _host.Waits.PreferenceMs || !Tenure.IsSettled
            || !Tenure.Commit.CoversMarker || Beats.CatchingUp.Any() || !Successors.CanBeElected(withMyVote: true)
            || Successors.Eligible != PassedOver) return;
        HandOver(new Resignation($"replica-priority prefers {_local.Name(PassedOver)}, which has caught up", PassedOver));
        PassedOver = default;
    }

    /// <summary>Hands over if this node cannot store, and an in-sync replica has just shown that it can.</summary>
    public void HandOverIfSick()
    {
        StorageHealth health = _local.Health;
        _failedAt = _data.Log.Error.Length > 0 ? _failedAt ?? StreamEnd : null;
        if (!health.CannotStore || !Successors.CanBeElected(withMyVote: health.IsTested)) return;
        NodeId successor = Successors.Tested;
        // The write that has not fitted here may fit nowhere. A successor could then commit nothing, and would serve no read at all.
        if (successor.IsNone || OffsetOf(successor) < _failedAt) return;
        HandOver(new Resignation(health.Error, successor, IsUnfit: true));
    }

    /// <summary>In the middle of a script: falls silent if a replica can take over. Returns whether that has happened now.</summary>
    public bool TryGiveUp(string why)
    {
        if (GivenUp is not null || !Successors.CanBeElected(withMyVote: true)) return false;
        if (Successors.Best is not { IsNone: false } successor) return false;
        (GivenUp, Beats.HasEnded) = (new Resignation(why, successor, IsUnfit: true), true);
        return true;
    }

    /// <summary>This node has read no answer for a time, so little of that counts against its replicas and voters.</summary>
    public void WasBusy(long durationMs)
    {
        InSync.PrimaryWasBusy();
        _settledAt += Math.Clamp(durationMs - _host.Waits.BusyChargeMs, 0, _host.Now - _settledAt);
    }

    /// <summary>Why a replica cannot be released now, or null. Only copies that answer and can store count.</summary>
    public string? WhyNotReleased(NodeId replica, int copies)
    {
        if (Beats.Recent(replica, _host.Waits.RecentAnswerMs) is not { Life.IsNone: false } || replica == _local.Myself)
            return $"{_local.Name(replica)} is no replica of this shard that answers and has loaded its data";
        int staying = Tenure.Proposed.InSync.Count(member => member.Node != replica && _routing.Find(member.Node) is { IsGone: false }
            && Beats.Recent(member.Node, _host.Waits.RecentAnswerMs) is { } own && own.Life == member.Life
            && !own.Has(MessageTraits.CannotStore | MessageTraits.Stopping));
        if (staying < copies) return $"Fewer than {copies} healthy copies would stay in sync";
        return IsHandingOver || !IsCurrent || !Tenure.CanChange || Tenure.Proposed.Mode != ShardMode.On
            ? "The shard is changing its primary or its record" : null;
    }

    /// <summary>Proposes to release a replica. That may have to wait until the members that stay have caught up.</summary>
    public bool TryRelease(NodeId replica, int copies)
    {
        if (WhyNotReleased(replica, copies) is not null
            || !Tenure.TryRelease(new Member(replica, Beats.Find(replica)!.Answer!.Life), copies)) return false;
        _host.Notice($"Releasing {_local.Name(replica)} from the shard.", EventKind.Change);
        return true;
    }

    /// <summary>A candidate may give up. Where all commit, the writes then go on, and the term is renewed with none in doubt.</summary>
    public void LiftFenceIfOutbid()
    {
        if (Beats.LatestPromise > Tenure.Term || _own.Memory.Promised > Tenure.Term) Tenure.TryLiftFence();
    }

    /// <summary>Whether a promise to a later term keeps a node from storing records, and no claim has followed it.</summary>
    public bool IsOutbid()
    {
        if (Beats.LatestPromise <= Tenure.Term) return false;
        _outbidAt ??= _host.Now;
        // A candidate gets time to claim, unless it has given up and has left the writes stalled.
        if (IsFenced && Beats.Find(Beats.LatestPromise.Node)?.Answer is { } answer && answer.Term == Beats.LatestPromise
            && answer.Has(MessageTraits.HasNoTerm)) return true;
        return _host.Now - _outbidAt.Value >= _host.Waits.OutbidMs;
    }

    /// <summary>Proposes the change that is due, if any.</summary>
    public void Govern()
    {
        if (_preparing is { } planned) HandOver(planned);
        // A change that has to wait is tried again in each step, for as long as it is wanted.
        if (_postponed.Count != Tenure.Postponements) _postponed = (Tenure.Postponements, _host.Now);
        else if (_host.Now - _postponed.At > Waits.PlanMs) Tenure.Commit.Planned = null;
        Refresh();
        Invariant.That(HasBegun && (HasLostData || Committed <= StreamEnd));
        if (!AwaitsVoters) _settledAt = _host.Now;
        _ownLag.Update(_data.Confirmable, StreamEnd, _host.Now);
        _commitLag.Update(Committed, StreamEnd, _host.Now);
        if (_ownLag.PendingMs(_host.Now) > _host.Waits.SuspectWriteMs && !HasLogFailed && NeedsOwnSync) InSync.ResetLags();
        if (Tenure.Decided!.Mode == ShardMode.Offered) return;
        if (Tenure.Decided.Mode == ShardMode.On && !HasLostData) _data.NoteCommitted(new Position(Tenure.Term, Committed));
        InSync.Watch();
        if (LeavesShardToReplicas()) return;
        InSync.Step();
        if (IsHandingOver) return;
        if (Tenure.Proposed.Mode == ShardMode.Starting && MaySwitchOn()) Tenure.TrySwitchOn();
        Floor.Step();
        Quorum.Step();
        Exchange.Step();
        _voters.Step();
    }

    /// <summary>Null while the term may go on.</summary>
    public Resignation? WhyToEnd(bool hasOpenReplies)
    {
        Waits waits = _host.Waits;
        if (!AwaitsVoters || Beats.AwaitsBusyVoters()) _settledAt = _host.Now;
        if (HasLostData) return new Resignation("this node has lost data", Successors.Best, IsUnfit: true);
        if (Beats.IsReplaced) return new Resignation("a later term has claimed the record");
        bool isUndecided = _host.Now - _settledAt > waits.UndecidedMs;
        if (!HasBegun)
        {
            if (Tenure.Decided is null && Beats.LatestPromise > Tenure.Term) return new Resignation("a voter has promised a later term");
            return isUndecided ? new Resignation("too few voters have stored its claim") : null;
        }

        if (isUndecided && CommitLagMs > waits.UndecidedMs) return new Resignation("neither its replicas nor enough voters answer");
        // Until the shard is on, a member outside the in-sync set may be elected, without this node noticing at its next commit.
        if (Tenure.Decided!.Mode < ShardMode.On && _host.Now - _proposedAt > waits.StartingMajorityMs
            && !Beats.HasMajority(Tenure.Decided, waits.StartingMajorityMs)) return new Resignation("too few voters answer");
        if (_handOver is not var (then, deadline)) return null;
        // Any member will do for a node that stops, and none has been told yet.
        if (_local.IsStopping && !then.IsUnfit && InSync.IsBehind(then.Successor) && Successors.Best is { IsNone: false } best)
            then = then with { Successor = best };
        return hasOpenReplies && _host.Now < deadline ? null : FinishHandOver(then, deadline);
    }

    // No replica confirms, although they vote and can store, so the fault is likely to be this node's. Removing them would stop the
    // writes at the floor. If this term is the result of such a hand-over and has fared no better, the fault is everywhere.
    private bool LeavesShardToReplicas()
    {
        Beats.AsksForTest = Tenure.Proposed.HasFloor && InSync.DoAllStall;
        if (!Beats.AsksForTest || !InSync.HasRunOutOfPatience || (FollowsUnfit && !Tenure.Commit.CoversMarker)) return false;
        if (!Successors.CanBeElected(withMyVote: true) || Successors.Furthest is not { IsNone: false } successor)
            return AwaitsSecondOfSuccessor();
        _handOver = (new Resignation("no replica gets its writes, although they answer on the bus", successor, IsUnfit: true), _host.Now);
        return true;
    }

    // A member that nobody reaches has been elected while the third restarts. Once it has removed both, neither can ever succeed it.
    private bool AwaitsSecondOfSuccessor()
    {
        bool mayHelp = Tenure.Proposed.OmitsOne && !Tenure.Commit.CoversMarker && !InSync.HasLostReplica;
        if (!mayHelp || _host.Now - _proposedAt >= _host.Waits.SecondOfSuccessorMs) return false;
        if (_hasAwaitedSecond || Successors.Tested is not { IsNone: false } cutOff) return _hasAwaitedSecond;
        _host.Warn($"{_local.Name(cutOff)} answers on the bus, but does not replicate this node: is this node's port blocked? " +
            "The shard serves nothing while it waits for a third member, with which that one could take over.", EventKind.Trouble);
        return _hasAwaitedSecond = true;
    }

    private ReplicationOffset OffsetOf(NodeId replica) => Tenure.Commit.OffsetOf(new Member(replica, Tenure.Proposed.LifeOf(replica)));

    // A predecessor that did not wait for this node serves until it misses its voters: see WhyToEnd.
    private bool MaySwitchOn() =>
        _routing.IsClaimKnown() && !Lagging.Any() && (IsFirst || _host.Now - _proposedAt > _host.Waits.PredecessorMs);

    private bool IsOfferValid() => _routing.Find(_local.Myself) is { Primary.IsNone: true } && _routing.WhyNotDurable() is null
        && _routing.OwnSlots().Ranges.SequenceEqual(Tenure.Proposed.Slots.Ranges);

    private Resignation? FinishHandOver(Resignation then, MonotonicMs deadline)
    {
        bool isPossible = then.Successor.IsNone || !Tenure.Proposed.LifeOf(then.Successor).IsNone;
        if (then.Successor == _local.Myself && IsFenced) return then;
        // A successor that the last commit has omitted would find no second.
        bool isLevel = then.Successor.IsNone || then.Successor == _local.Myself || OffsetOf(then.Successor) == StreamEnd;
        if (isPossible && ((Committed == StreamEnd && isLevel) || (then.IsUnfit && _host.Now >= deadline))) return then;
        if (isPossible && _host.Now < deadline) return null;
        if (then.Successor.IsNone || then.Successor == _local.Myself) return then;
        _host.Warn($"No hand-over to {_local.Name(then.Successor)}: it has not confirmed all writes in time.", EventKind.Change);
        _handOver = null;
        return null;
    }
}
