using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>
/// A member that knows no working primary, until it hears one or claims the record.
///
///   inquiring ── a majority is willing, and no sibling is further ──▶ candidate ── a majority has promised ──▶ claim
///       ▲                                                                │
///       └───────────── a later term, or no majority in time ─────────────┘
///
/// If a commit omits one member, only a member with a second can win. Health and priority choose among those.
/// </summary>
internal sealed class Campaign(ShardState state, LocalNode local, IShardHost host, IShardRouting routing, IMemberData data)
{
    private const int MostCountedFailures = 4;

    private readonly Dictionary<NodeId, (ShardMessage Report, MonotonicMs At)> _reports = [];
    private readonly MonotonicMs _began = host.Now;
    private MonotonicMs _inquiringSince = host.Now;
    private MonotonicMs? _possibleSince;
    private MonotonicMs _askAt;
    private MonotonicMs _broadcastAt = host.Now + host.Waits.BroadcastInquiryMs;
    private MonotonicMs _stoodAt;
    private MonotonicMs _giveUpAt;
    private Stamp _asked;
    private Term _latest;
    private ShardRecord? _newest;
    private int _failures;

    /// <summary>Until when the primary is known to hand over, or an operator's order holds.</summary>
    public MonotonicMs ForcedUntil { get; set; }

    /// <summary>Until when this node leaves the election to others.</summary>
    public MonotonicMs HoldsBackUntil { get; set; }

    /// <summary>A primary that has handed over because it cannot go on.</summary>
    public NodeId Unfit { get; set; }

    /// <summary>The latest term that this node has heard of.</summary>
    public Term Latest => _latest > Record.Term ? _latest : Record.Term;

    public Election? Election { get; private set; }

    public bool IsForced => host.Now < ForcedUntil;

    public bool IsUrgent => Election is not null || host.Now - _began < host.Waits.UrgentSuccessionMs;

    /// <summary>The newest record that this node has seen. Its own promise may keep it from storing that one.</summary>
    public ShardRecord Record => _newest is { } newest && newest.Stamp > state.Record!.Stamp ? newest : state.Record!;

    /// <summary>Whether this member needs no second, or a report shows one.</summary>
    public bool HasSecond => SupportOf(local.Myself) != Support.None;

    private Member Me => new(local.Myself, data.Life);

    private DataReport OwnData => new(Me, data.Position, data.HasCutEnd);

    // A member that is asked to take over yields only if it cannot store.
    private Fitness OwnFitness => local.Health.CannotStore ? Fitness.CannotStore
        : local.Health.State == StorageState.Ok || IsForced ? Fitness.Healthy : Fitness.Recovering;

    // Its term would serve nothing, and its claim would drop the members that can help when they return. A claim that keeps the set
    // is of use: the term passes on the writes that the others lack, and then hands over.
    private bool IsUseless => local.Health.IsBlocked && !IsForced && ClaimDropsOthers && AnotherMayHaveData;

    private bool ClaimDropsOthers => Record.Mode >= ShardMode.On && !Record.OmitsOne;

    private bool AnotherMayHaveData => Record.InSync.Any(member => member.Node != local.Myself && MayHaveData(member));

    // No election can be won without the record of that takeover, and a candidate would keep the others from saying so.
    private bool LacksTakeover => Latest.TakeoverTime > Record.Term.TakeoverTime;

    private MessageTraits Traits => IsForced ? MessageTraits.Forced : 0;

    /// <summary>
    /// This node has handed over to another. Its inquiry would tell all members that the term has ended, and one of them could overtake
    /// the successor, so that gets a head start.
    /// </summary>
    public void HoldBack(bool isUnfit)
    {
        HoldsBackUntil = host.Now + host.Waits.HoldBackMs(isUnfit);
        (_askAt, _asked) = (host.Now + host.Waits.HeadStartMs(isUnfit), Record.Stamp);
    }

    public void Answered(NodeId sender, ShardMessage answer)
    {
        if (answer.Term > _latest) _latest = answer.Term;
        if (answer.Record is { } record && record.Stamp > Record.Stamp) _newest = record;
        if (answer.Kind == MessageKind.Report) _reports[sender] = (answer, host.Now);
        else if (answer.Stamp == (answer.Record?.Stamp ?? default))
            Election?.Answered(sender, new Register(answer.Term, answer.Record), answer.DataOf(sender));
    }

    /// <summary>The step of a candidate: asks for the promises that are missing. False if it cannot win, and is to give up.</summary>
    public bool AskForPromises()
    {
        Election election = Election!;
        if (host.Now - _stoodAt >= host.Waits.ThirdPromiseMs && !IsOvertaken(election)) election.AcceptDoubt();
        if (IsHopeless(election))
        {
            _failures = Math.Min(_failures + 1, MostCountedFailures);
            return false;
        }

        if (state.Voter.MayAnnounce(election.Term))
            Ask(new ShardMessage(MessageKind.Candidacy, state.Shard) { Term = election.Term, Traits = Traits });
        return true;
    }

    /// <summary>The step of an inquiring member: asks whether the voters would promise. True if it is to stand now.</summary>
    public bool Inquire()
    {
        Invariant.That(Election is null);
        SendInquiry();
        if (!IsEligible() || !HasSecond || !Record.HasMajority(voter => Recent(voter)?.Has(MessageTraits.Willing) == true))
        {
            _possibleSince = null;
            return false;
        }

        _possibleSince ??= host.Now;
        long waitedMs = host.Now - _possibleSince.Value;
        // While the shard is starting, members outside the set may have more data, and are known only by their reports.
        if (Record.Mode == ShardMode.Starting && waitedMs < Waits.SiblingsMs) return false;
        IEnumerable<Member> siblings = Record.Mode != ShardMode.Starting ? Record.InSync
            : _reports.Keys.Where(node => Recent(node) is not null).Select(node => new Member(node, LifeOf(node)));
        return !siblings.Any(sibling => sibling.Node != local.Myself && DefersTo(sibling, waitedMs));
    }

    /// <summary>The node has stopped confirming.</summary>
    public void StartElection()
    {
        Invariant.That(Election is null && data.IsLoaded);
        Election = new Election(state.Voter.NextTerm(local.Myself, Latest), OwnData);
        if (SupportOf(local.Myself) == Support.Doubtful) Election.AcceptDoubt();
        Invariant.That(state.Voter.Memory.Promised == Election.Term);
        _stoodAt = host.Now;
        (state.Leader, _askAt, _giveUpAt) = (local.Myself, default, host.Now + host.Waits.CandidacyMs(_failures));
        host.Notice($"Standing for term {Election.Term.Number} of the durable shard, at offset {data.Position.Offset}.");
    }

    public void GiveUp()
    {
        (Election, _possibleSince, _inquiringSince) = (null, null, host.Now);
        _reports.Clear();
    }

    /// <summary>Whether a member has answered in this election, with the life that the record names, and would not delay writes.</summary>
    public bool IsPresent(Member member) =>
        _reports.TryGetValue(member.Node, out (ShardMessage Report, MonotonicMs At) known) && known.Report.Life == member.Life
        && !known.Report.Has(MessageTraits.Stopping | MessageTraits.Unfit) && member.Node != Unfit
        && (!known.Report.Has(MessageTraits.CannotStore) || local.Health.CannotStore);

    /// <summary>The healthy member that priority prefers to this one, unless this one was asked to stand; else none.</summary>
    public NodeId PassedOver() => ForcedUntil > _stoodAt ? default : Record.InSync
        .Where(member => IsPresent(member) && _reports[member.Node].Report.Has(MessageTraits.Eligible)
            && routing.Find(member.Node)?.Priority < routing.Find(local.Myself)?.Priority)
        .OrderBy(member => routing.Find(member.Node)?.Priority).FirstOrDefault().Node;

    private string Remedy => $"{host.Advice.Recover} shows the ways out, such as a TAKEOVER, and what each one loses";

    /// <summary>Why no election can succeed now, and the nodes that could change that; null if one can.</summary>
    public (string Reason, NodeId[] WaitsFor)? WhyStopped()
    {
        Member[] possible = [.. Record.InSync.Where(MayHaveData)];
        if (possible.Length == 0 && Record.Mode >= ShardMode.On)
            return ("Every in-sync member has restarted without data that it had confirmed, or has left the shard. " + Remedy, []);
        if (possible is [var last] && Record.OmitsOne)
        {
            return ($"Every in-sync member but {local.Name(last.Node)} has lost its data or has left the shard. A majority commits, so " +
                $"that one may lack the last acknowledged writes. {Remedy}", Recent(last.Node) is null ? [last.Node] : []);
        }

        if (LacksTakeover && host.Now - _began >= host.Waits.TakeoverRecordMs)
        {
            return ($"This shard has had a takeover, but no node that answers has its record. Start the absent ones. {Remedy}",
                [.. Record.Nodes.Where(node => Recent(node) is null)]);
        }

        if (Election is not null || host.Now - _inquiringSince < host.Waits.StopVerdictMs) return null;
        // A node that would not promise hears a primary or a candidate: only this node is cut off.
        if (_reports.Keys.Any(node => Recent(node)?.Has(MessageTraits.Willing) == false)) return null;
        NodeId[] absent = [.. possible.Where(member => Recent(member.Node) is null).Select(static member => member.Node)];
        if (absent.Length == possible.Length && Record.Mode >= ShardMode.On)
            return ($"Only {local.Names(absent)} may have all acknowledged writes. {Remedy}", absent);
        if (Record.OmitsOne && possible.Length - absent.Length == 1)
        {
            return ("A majority commits, so the only in-sync member that answers may lack the last acknowledged writes: waiting for " +
                $"{local.Names(absent)}. {Remedy}", absent);
        }

        if (IsUseless && !possible.Any(member => Recent(member.Node)?.IsAble == true))
            return ($"No in-sync member that answers can store. On this one, {local.Health.Error}", absent);
        if (absent.Contains(Record.Primary) && LacksData())
            return ($"This member has not copied the data of {local.Name(Record.Primary)}. {Remedy}", absent);
        if (Record.HasMajority(voter => Recent(voter) is not null))
        {
            NodeId[] present = [.. possible.Select(static member => member.Node).Except(absent)];
            // A member that is loading may yet be a second.
            if (!present.Any(node => LifeOf(node).IsNone)) present = [.. present.Where(node => SupportOf(node) != Support.None)];
            if (Record.Mode < ShardMode.On || IsForced || present.Length == 0 || !present.All(IsBarred)) return null;
            return ($"Of the members that answer, only {local.Names(present)} may have all acknowledged writes, and replica-priority 0 " +
                $"or cluster-replica-no-failover forbids an election. CLUSTER FAILOVER FORCE there loses nothing. {Remedy}", absent);
        }

        NodeId[] silent = [.. Record.Voters.Where(voter => Recent(voter) is null)];
        return ($"Too few voters answer: waiting for {local.Names(silent)}. {Remedy}", silent);
    }

    // Only its options keep it from being eligible.
    private bool IsBarred(NodeId node) => node != Record.Primary && Recent(node) is { Life.IsNone: false } report
        && !report.Has(MessageTraits.Eligible | MessageTraits.LastResort | MessageTraits.Stopping | MessageTraits.Unfit);

    // A member that is loading does not know its life yet.
    private bool MayHaveData(Member member) =>
        Recent(member.Node) is not { } report || (report.Has(MessageTraits.Member) && (report.Life.IsNone || report.Life == member.Life));

    private bool IsHopeless(Election election) =>
        _latest > election.Term || state.Voter.Memory.Promised != election.Term || host.Now >= _giveUpAt || local.IsStopping
        || (election.HasMajority && !election.IsNamed) || (host.Now - _stoodAt >= Waits.SiblingsMs && IsOvertaken(election));

    // A member has received more since its report, so that it is the one to stand.
    private bool IsOvertaken(Election election) => Record.OmitsOne
        && election.Reports.Any(report => Record.IsInSync(report.Member) && report.Position > data.Position)
        && OwnData.SupportIn(Record, election.Reports.Concat(UnansweredIn(election))) < election.Needs;

    // The reports of the members whose promises are still to come.
    private IEnumerable<DataReport> UnansweredIn(Election election) => _reports.Where(known => !election.Promises.Contains(known.Key))
        .Select(static known => known.Value.Report.DataOf(known.Key)).OfType<DataReport>();

    private DataReport? DataOf(NodeId node) => node == local.Myself && data.IsLoaded ? OwnData : Recent(node)?.DataOf(node);

    private Support SupportOf(NodeId node) => !Record.OmitsOne ? Support.Sound
        : DataOf(node)?.SupportIn(Record, Record.InSync.Select(member => DataOf(member.Node)).OfType<DataReport>()) ?? Support.None;

    private bool IsEligible() =>
        data.IsLoaded && !local.IsStopping && host.Now >= HoldsBackUntil && Election.IsEligible(Record, Me) && !IsUseless && !LacksTakeover
        && (IsForced || Record.Primary == local.Myself || (host.MayFailOver && !LacksData()));

    // A starting shard guarantees nothing yet, but switching on must cost no data that an asynchronous shard would keep.
    private bool LacksData() =>
        Record.Mode == ShardMode.Starting && Record.Primary != local.Myself && !Record.IsInSync(Me) && !routing.HasFitData();

    // The member with the healthiest disk is the first candidate, and then the one that priority prefers. Among equals it is the furthest,
    // so that the others can continue its stream. Every wait ends, since that member may be unable to win.
    private bool DefersTo(Member sibling, long waitedMs)
    {
        Support support = SupportOf(local.Myself);
        bool isInDoubt = Record.OmitsOne ? support == Support.Doubtful : data.HasCutEnd;
        if (isInDoubt && !IsForced && MayHaveWhatWasCut(sibling, waitedMs)) return true;
        if (Recent(sibling.Node) is not { } report)
        {
            bool isLost = (sibling.Node == Record.Primary && !IsForced) || routing.Find(sibling.Node) is not { IsGone: false };
            return !isLost && waitedMs < (local.Health.CannotStore ? host.Waits.SickCandidateMs : Waits.SiblingsMs);
        }

        // After a crash of all members, one that still loads may be the furthest. It would need a full copy from any other.
        if (data.IsAsLoaded && !IsForced && IsLoading(report)) return waitedMs < host.Waits.CutEndMs;
        if (report.Life != sibling.Life || !report.Has(MessageTraits.Eligible | MessageTraits.LastResort)) return false;
        if (SupportOf(sibling.Node) < support) return false;
        // While the shard is starting, only the furthest member is sure to have all data.
        if (FitnessOf(report) != OwnFitness && Record.Mode >= ShardMode.On)
            return FitnessOf(report) < OwnFitness && waitedMs < host.Waits.HealthierSiblingMs;
        if (IsForced || waitedMs >= host.Waits.PreferredSiblingMs) return false;
        int preference = routing.Find(sibling.Node)?.Priority - routing.Find(local.Myself)?.Priority ?? 0;
        if (preference != 0 && Record.Mode >= ShardMode.On) return preference < 0;
        if (report.Position != data.Position) return report.Position > data.Position;
        return Record.Primary != local.Myself && (sibling.Node == Record.Primary || sibling.Node.CompareTo(local.Myself) < 0);
    }

    // A torn end was never confirmed, but a disk that has lost the last synced sectors leaves the same bytes. So a sibling with more data
    // goes first, and one that is loading is awaited. An absent one gets only some time: the shard must survive its loss.
    private bool MayHaveWhatWasCut(Member sibling, long waitedMs)
    {
        if (!MayHaveData(sibling)) return false;
        ShardMessage? report = Recent(sibling.Node);
        if (report is not null && IsLoading(report)) return true;
        return waitedMs < host.Waits.CutEndMs && (report is null || report.Position > data.Position);
    }

    private static bool IsLoading(ShardMessage report) =>
        report.Life.IsNone && report.Has(MessageTraits.Member) && !report.Has(MessageTraits.CannotStore);

    private static Fitness FitnessOf(ShardMessage report) =>
        report.Has(MessageTraits.Eligible) ? Fitness.Healthy : report.IsAble ? Fitness.Recovering : Fitness.CannotStore;

    private void SendInquiry()
    {
        var inquiry = new ShardMessage(MessageKind.Inquiry, state.Shard) { Stamp = Record.Stamp, Traits = Traits };
        Ask(inquiry);
        // All voters that this node knows may have been replaced while it was away.
        if (host.Now < _broadcastAt) return;
        _broadcastAt = host.Now + host.Waits.BroadcastInquiryMs;
        local.Broadcast(inquiry);
    }

    private void Ask(ShardMessage request)
    {
        if (host.Now < _askAt && _asked == Record.Stamp) return;
        (_askAt, _asked) = (host.Now + (IsUrgent ? Waits.EagerRequestMs : Waits.PatientRequestMs), Record.Stamp);
        local.SendToShard(Record, request);
        if (!Record.Voters.Contains(local.Myself) && Record.LifeOf(local.Myself).IsNone) local.Send(local.Myself, request);
    }

    private Life LifeOf(NodeId node) => Recent(node)?.Life ?? default;

    private ShardMessage? Recent(NodeId node) =>
        _reports.TryGetValue(node, out (ShardMessage Report, MonotonicMs At) known) && host.Now - known.At <= Waits.ReportMs
            ? known.Report : null;

    private enum Fitness
    {
        Healthy,
        Recovering,
        CannotStore,
    }
}
