using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>Measures for how long an offset has stayed unconfirmed, by following one offset at a time.</summary>
internal struct Lag
{
    private ReplicationOffset _target;
    private MonotonicMs _since;
    private bool _isBehind;

    /// <summary>How long it took to confirm the last offset that was followed.</summary>
    public long LastMs { get; private set; }

    public readonly long PendingMs(MonotonicMs now) => _isBehind ? now - _since : 0;

    public void Update(ReplicationOffset confirmed, ReplicationOffset end, MonotonicMs now)
    {
        if (_isBehind && confirmed < _target) return;
        LastMs = _isBehind ? now - _since : confirmed < end ? long.MaxValue : 0;
        (_target, _since, _isBehind) = (end, now, confirmed < end);
    }
}

/// <summary>When a primary proposes to remove a replica from the in-sync set, and to add one.</summary>
internal sealed class InSyncPolicy(
    Tenure tenure, Heartbeats beats, LocalNode local, IShardHost host, IShardRouting routing, IMemberData data)
{
    private readonly Dictionary<NodeId, Replica> _replicas = [];
    private readonly List<Removal> _due = [];

    // The clock of the lags. No confirmation is read during a script or a slow command, so the time of one counts for little.
    private MonotonicMs _lagNow;
    private MonotonicMs _steppedAt = host.Now;
    private bool _wasBusy;

    public long Removals { get; private set; }

    /// <summary>Whether a replica is about to enter or to leave the set.</summary>
    public bool IsUrgent { get; private set; }

    /// <summary>Whether the set has replicas, and none of them has confirmed a write for half the timeout.</summary>
    public bool DoAllStall => Replicas.Any() && Replicas.All(member => Of(member.Node).Lag.PendingMs(_lagNow) >= host.Waits.StandstillMs);

    /// <summary>Whether a replica is to be removed because writes have waited for it too long.</summary>
    public bool HasRunOutOfPatience => _due.Exists(static removal => removal.IsSlow);

    /// <summary>Whether a replica of the set needs a snapshot or has lost its data, so that only its removal leads on.</summary>
    public bool HasLostReplica => Replicas.Any(member => Of(member.Node).LifeToRemove == member.Life
        || (beats.Recent(member.Node, host.Waits.RecentAnswerMs) is { Life.IsNone: false } answer && answer.Life != member.Life));

    private IEnumerable<Member> Replicas => tenure.Proposed.InSync.Where(member => member.Node != local.Myself);

    /// <summary>Whether a replica has left a write unconfirmed for longer than paused clients should wait.</summary>
    public bool IsBehind(NodeId replica) => _replicas.GetValueOrDefault(replica)?.Lag.PendingMs(_lagNow) >= Waits.BehindMs;

    /// <summary>The claim has had to keep a member that was away or unfit.</summary>
    public void WasAbsent(Member member) => Of(member.Node).AbsentLife = member.Life;

    /// <summary>A replica wants to synchronize, and the set is in the way.</summary>
    public void NeedsSnapshot(Member replica) => Of(replica.Node).LifeToRemove = replica.Life;

    /// <summary>The primary itself was slow, so that the lags say nothing about the replicas.</summary>
    public void ResetLags()
    {
        foreach (Replica replica in _replicas.Values) replica.Lag = default;
    }

    public void PrimaryWasBusy() => _wasBusy = true;

    /// <summary>Measures the lags, and finds the replicas that are to leave.</summary>
    public void Watch()
    {
        _lagNow += Math.Min(host.Now - _steppedAt, _wasBusy ? host.Waits.BusyChargeMs : long.MaxValue);
        (_steppedAt, _wasBusy) = (host.Now, false);
        IsUrgent = false;
        _due.Clear();
        foreach (Member member in Replicas)
            if (Watch(member) is { } removal) _due.Add(removal);
    }

    /// <summary>After <see cref="Watch()"/>: proposes the change that is due, if any.</summary>
    public void Step()
    {
        if (_due.Count > 0) Remove(_due);
        foreach (CommitRule.Progress progress in tenure.Commit.Replicas.ToArray())
            if (tenure.Proposed.LifeOf(progress.Member.Node).IsNone) Consider(progress);
    }

    private Removal? Watch(Member member)
    {
        Replica replica = Of(member.Node);
        ReplicationOffset confirmed = tenure.Commit.OffsetOf(member);
        bool isGone = routing.Find(member.Node) is not { IsGone: false };
        // An idle shard must notice a lost replica before the next write does.
        bool isSilent = beats.Find(member.Node) is { } contact && host.Now - contact.HeardAt > host.Waits.RecentAnswerMs;
        if ((isGone || isSilent) && confirmed == data.Position.Offset && host.Now >= replica.ProbeAt)
        {
            replica.ProbeAt = host.Now + host.Waits.ProbeMs;
            data.Probe();
        }

        // Its removal would free no write, and would take effect just when it has caught up.
        if (beats.IsBusy(member.Node) && beats.AwaitsBusyVoters()) replica.Lag = default;
        Pace(member.Node, replica, confirmed, isGone);
        if (!isGone && IsSlowAndNeeded(member, replica)) replica.Lag = default;
        replica.Lag.Update(confirmed, data.Position.Offset, _lagNow);
        IsUrgent |= isGone;
        // One that cannot store stays while it keeps up from memory: it is still a copy.
        bool isSick = beats.Find(member.Node)?.Answer?.Has(MessageTraits.CannotStore) == true;
        long patienceMs = isSick ? host.Waits.SickReplicaMs : host.Waits.SlowReplicaMs;
        bool isSlow = replica.Lag.PendingMs(_lagNow) >= patienceMs;
        string? why = isGone && replica.Lag.PendingMs(_lagNow) >= Waits.GoneReplicaMs ? "its process is gone"
            : isSlow ? $"it {(isSick ? "cannot store, and " : "")}has not confirmed a write for {patienceMs} ms"
            : WhyItCannotConfirm(member, replica);
        return why is null ? null : new Removal(member, why, isSlow);
    }

    // Slow is not dead. While no other replica is further, this one is the second copy that writes will have soonest. Without a floor,
    // only a large write excuses it: a replica that is too slow for the load itself would set the pace for good.
    private bool IsSlowAndNeeded(Member member, Replica replica)
    {
        bool advances = tenure.Proposed.HasFloor && replica.Confirmed != CommitRule.None && replica.AdvancedAt == _lagNow;
        bool takesLargeWrite = beats.Recent(member.Node, host.Waits.RecentAnswerMs)?.Has(MessageTraits.TakesLargeWrite) == true;
        return (advances || takesLargeWrite) && !Replicas.Any(other => tenure.Commit.OffsetOf(other) > replica.Confirmed);
    }

    // A replica that falls out of the backlog needs a full copy after the next break. One that stands still is left to the timeout.
    private void Pace(NodeId node, Replica replica, ReplicationOffset confirmed, bool isGone)
    {
        if (confirmed != replica.Confirmed || confirmed == data.Position.Offset)
            (replica.Confirmed, replica.AdvancedAt) = (confirmed, _lagNow);
        bool advances = !isGone && _lagNow - replica.AdvancedAt < host.Waits.StandstillMs;
        tenure.Commit.Pace(node, advances ? Math.Min(host.BacklogBytes / 2, CommitRule.MaxLeadBytes) : long.MaxValue);
    }

    // A set that omits a member can only shrink to one that has all commits, so those that lack them may have to leave together.
    // A primary that hears too few voters must not propose that: they may still hear it, and would store a set without a successor.
    private void Remove(List<Removal> due)
    {
        if (!tenure.Proposed.OmitsOne) TryRemove(due[..1]);
        else if (!TryRemove([due.MinBy(removal => tenure.Commit.OffsetOf(removal.Member).Value)]) && beats.HearsMajority) TryRemove(due);
    }

    private bool TryRemove(List<Removal> due)
    {
        if (!tenure.TryRemove([.. due.Select(static removal => removal.Member)])) return false;
        foreach ((Member member, string why, bool isSlow) in due)
        {
            Removals++;
            Dismiss(member.Node, Of(member.Node), isSlow);
            host.Warn($"Removing {local.Name(member.Node)} from the in-sync set: {why}.", EventKind.Change);
        }

        return true;
    }

    private string? WhyItCannotConfirm(Member member, Replica replica)
    {
        // It may still confirm, but it cannot be elected, and the members would meet it again for as long as the record names it.
        if (routing.Find(member.Node) is null) return "this node has forgotten it, or has never met it";
        if (replica.LifeToRemove == member.Life) return "it needs a snapshot";
        if (replica.AbsentLife == member.Life && !HasConfirmed(member.Node)) return "it was away or unfit during the election";
        if (tenure.Commit.OffsetOf(member) == CommitRule.None && HasConfirmed(member.Node)) return "it has lost data";
        if (beats.Find(member.Node) is not { Answer: { } answer } contact || contact.HeardAt < replica.TrustedFrom) return null;
        if (answer.Has(MessageTraits.Stopping)) return local.IsStopping ? null : "it is shutting down";
        return answer.Life == member.Life ? null : "it has restarted or left the shard";
    }

    private void Consider(CommitRule.Progress progress)
    {
        NodeId node = progress.Member.Node;
        Replica replica = Of(node);
        replica.Lag.Update(progress.Offset, data.Position.Offset, _lagNow);
        long pendingMs = replica.Lag.PendingMs(_lagNow);
        bool isLeaving = routing.Find(node) is not { IsGone: false } || beats.Find(node)?.Answer?.Has(MessageTraits.Stopping) == true
            || tenure.Bars(progress.Member);
        if (isLeaving || (progress.IsAwaited && pendingMs >= host.Waits.EnteringReplicaMs))
        {
            Dismiss(node, replica, !isLeaving);
            return;
        }

        // Below the floor, an attempt that fails stalls no write.
        bool backsOff = host.Now < replica.BackAt && !tenure.Proposed.IsBelowFloor;
        if (backsOff || beats.Recent(node, host.Waits.KnownAnswerMs) is not { } answer) return;
        if (!progress.IsAwaited && (Math.Max(replica.Lag.LastMs, pendingMs) > host.Waits.EntryLagMs || !tenure.CanChange)) return;
        if (tenure.Proposed.Quorum == CommitQuorum.Majority && QuorumPolicy.WhyUnsuited(answer.Traits) is not null) return;
        IsUrgent = true;
        tenure.Commit.Await(node, !tenure.TryAdd(progress.Member) && !tenure.Proposed.OmitsOne);
        if (!tenure.Proposed.IsInSync(progress.Member)) return;
        beats.Entered(node);
        // An answer that is on its way may be from before the snapshot with which this life began.
        replica.TrustedFrom = host.Now + (answer.Life == progress.Member.Life ? 0 : host.Waits.FormerLifeMs);
        replica.LifeToRemove = default;
        host.Notice($"Adding {local.Name(node)} to the in-sync set.", EventKind.Change);
    }

    // A replica that is too slow again and again would stall the writes each time.
    private void Dismiss(NodeId node, Replica replica, bool isSlow)
    {
        tenure.Commit.Forget(node);
        replica.Lag = default;
        if (!isSlow) return;
        bool isRepeated = replica.BackOffMs > 0 && host.Now - replica.BackAt < Waits.MaxBackOffMs;
        replica.BackOffMs = isRepeated ? Math.Min(replica.BackOffMs * 2, Waits.MaxBackOffMs) : Waits.FirstBackOffMs;
        replica.BackAt = host.Now + replica.BackOffMs;
    }

    private bool HasConfirmed(NodeId node)
    {
        foreach (CommitRule.Progress progress in tenure.Commit.Replicas)
            if (progress.Member.Node == node) return true;
        return false;
    }

    private Replica Of(NodeId node)
    {
        if (!_replicas.TryGetValue(node, out Replica? replica)) _replicas.Add(node, replica = new Replica());
        return replica;
    }

    private readonly record struct Removal(Member Member, string Why, bool IsSlow);

    private sealed class Replica
    {
        public Lag Lag;
        public Life LifeToRemove;
        public Life AbsentLife;
        public ReplicationOffset Confirmed;
        public MonotonicMs AdvancedAt;
        public MonotonicMs ProbeAt;
        public MonotonicMs TrustedFrom;
        public MonotonicMs BackAt;
        public int BackOffMs;
    }
}
