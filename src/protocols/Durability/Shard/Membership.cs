using System;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>
/// This node as a member of one shard. Messages leave facts here, and at most start an inquiry. What the node replicates or serves changes
/// only in <see cref="Step"/>. The transitions of its <see cref="ShardRole"/> are at the end of this file.
/// </summary>
internal sealed class Membership(ShardState state, Witness witness, LocalNode local, ShardPorts ports, ShardCounts counts) : IStreamRules
{
    private readonly IShardHost _host = ports.Host;
    private readonly IShardRouting _routing = ports.Routing;
    private readonly IMemberData _data = ports.Data;
    private ShardMessage? _heartbeat;
    private Term _followed;
    private Term _forcedAgainst;
    private Term _unfenced;
    private MessageTraits _lastBeat;
    private ShardRecord? _routed;
    private HandedOver? _handedOver;
    private bool _isPaused;
    private bool _takesOver;
    private MonotonicMs _lostAt = ports.Host.Now;
    private string? _stopReason;
    private (MessageTraits Traits, Term Promised) _reported;
    private Release? _release;
    private LeaseWaiver? _waiver;

    public ShardState State => state;

    public ShardRole Role { get; private set; } = ShardRole.Waiting;

    /// <summary>Null unless the node is claiming or serving.</summary>
    public Leadership? Leadership { get; private set; }

    /// <summary>Null unless the node is inquiring or a candidate.</summary>
    public Campaign? Campaign { get; private set; }

    /// <summary>The leadership, once its marker is in the stream.</summary>
    public Leadership? Serving => Role == ShardRole.Serving ? Leadership : null;

    /// <summary>The newest record that this node knows.</summary>
    public ShardRecord Record => Leadership?.Tenure.Decided ?? Campaign?.Record ?? state.Record!;

    /// <summary>Whether the node replicates a primary that it hears.</summary>
    public bool IsFollowing => !_followed.IsNone && state.Leader == _followed.Node && !witness.IsLeaderLost(state);

    public bool IsInSync =>
        Serving is not null || (IsFollowing && (_lastBeat & MessageTraits.InSync) != 0 && _data.IsLoaded && Record.IsInSync(Me));

    /// <summary>Whether the set names this replica, which has yet to confirm what was committed when it entered.</summary>
    public bool IsCatchingUp => IsFollowing && (_lastBeat & MessageTraits.CatchingUp) != 0;

    /// <summary>Whether this replica is to drop its data. One that has lost its primary keeps it, as a last resort.</summary>
    public bool IsReleased => _release is { } release && IsFollowing && _data.IsLoaded && release.Frees(Me, _data.Position);

    /// <summary>Whether a hand-over has begun, and no successor has been heard yet.</summary>
    public bool IsHandingOver => Leadership?.IsHandingOver == true || _handedOver is not null;

    /// <summary>Whether <see cref="Step"/> has something to do at once.</summary>
    public bool IsDue { get; set; }

    public int InSyncReplicas => Leadership?.InSyncReplicas ?? 0;

    public bool MayConfirm => state.Voter.MayConfirm(_data.Position.Term, isUnfenced: _data.Position.Term == _unfenced);

    private Member Me => new(local.Myself, _data.Life);

    // The founder of a shard serves on as a primary without a record until its first term begins.
    private bool IsOffering => Role == ShardRole.Claiming && Leadership!.IsFirst;

    public bool Admit(Member replica, Position position, bool canContinue)
    {
        if (Serving is not { HasLostData: false } serving) return false;
        if (serving.Tenure.Admits(replica, position, canContinue))
        {
            if (!canContinue) serving.Tenure.Commit.Forget(replica.Node);
            return true;
        }

        if (position.Term <= serving.Tenure.Term) serving.InSync.NeedsSnapshot(replica);
        IsDue = true;
        return false;
    }

    public void Confirmed(Member replica, Position position)
    {
        if (Serving is not { HasLostData: false } serving || position.Offset > serving.StreamEnd) return;
        IsDue |= serving.IsHandingOver
            || (position.Term == serving.Tenure.Term && serving.Tenure.Commit.OffsetOf(replica) == CommitRule.None);
        serving.Tenure.Commit.Confirmed(replica, position);
    }

    public void LifeEnded()
    {
        IsDue = true;
        Leadership?.HasLostData = true;
        if (Role.SeeksPrimary()) InquireAnew();
    }

    /// <summary>A member starts, before its files are loaded.</summary>
    public void Restart()
    {
        Join();
        Detach();
    }

    /// <summary>A replica has stored the record of its primary.</summary>
    public void Enter(Term term)
    {
        Join();
        BecomeFollower(term);
    }

    /// <summary>A primary offers the first record, with the life that begins when it joins.</summary>
    public void Found(ShardRecord first)
    {
        Join();
        BecomeClaimant(new Tenure(first with { InSync = [Me] }), replaced: null);
    }

    public void Receive(NodeId sender, ShardMessage message)
    {
        if (message.Has(MessageTraits.Stopping)) local.SeenStoppingAt[sender] = _host.Now;
        switch (message.Kind)
        {
            case MessageKind.Heartbeat when sender != local.Myself && message.Has(MessageTraits.Serving)
                && message.Term >= state.Record!.Term && message.Term >= (_heartbeat?.Term ?? _followed):
                _heartbeat = message;
                if (message.IsUnfenced) _unfenced = message.Term;
                _data.NoteCommitted(new Position(message.Term, message.CommittedWrite));
                if (message.Has(MessageTraits.AsksForTest) && local.Health.State == StorageState.Ok) local.Health.Test();
                break;
            case MessageKind.Stored:
                Leadership?.Beats.Answered(sender, message);
                if (Serving?.Tenure.DecidedReleaseOf(new Member(sender, message.Life)) is { } release)
                    local.Send(sender, new(MessageKind.Released, state.Shard) { Stamp = release.Stamp, ReleasedLife = message.Life });
                break;
            case MessageKind.Released when message.Stamp.Term.Node == sender:
                _release = new Release(new Member(local.Myself, message.ReleasedLife), message.Stamp);
                break;
            case MessageKind.Report or MessageKind.Promise:
                Campaign?.Answered(sender, message);
                break;
            case MessageKind.Inquiry when message.Has(MessageTraits.Member) && sender != local.Myself:
                Serving?.Beats.Send(sender);
                break;
            case MessageKind.StepAside when Serving is { } serving && !serving.Tenure.Proposed.LifeOf(sender).IsNone:
                serving.HandOver(new Resignation($"{local.Name(sender)} has asked for a failover", sender));
                break;
            case MessageKind.HandOver when !Role.Leads() && message.Term >= state.Record!.Term:
                Force(message.Term).Unfit = message.Has(MessageTraits.Unfit) ? sender : default;
                if (message.Has(MessageTraits.WaivesLease) && message.Term.Node == sender) _waiver = new LeaseWaiver(message.Term);
                break;
            case >= MessageKind.Receiving when message.Move is { } move:
                Serving?.Exchange.Receive(sender, message.Kind, move);
                break;
        }
    }

    /// <summary>Lets this node start an election although the primary of a term may be alive.</summary>
    public Campaign Force(Term against)
    {
        Campaign campaign = Campaign ?? BeginInquiry();
        (campaign.ForcedUntil, campaign.HoldsBackUntil, _forcedAgainst) = (_host.Now + _host.Waits.ForcedMs, default, against);
        return campaign;
    }

    public void TakeOver() => _takesOver = IsDue = true;

    public void Step()
    {
        (IsDue, local.WhyStuck) = (false, null);
        local.Health.Update(Serving is { HasLostData: false });
        if (Leadership?.GivenUp is { } givenUp) Resign(givenUp);
        if (_takesOver) BeginTakeover();
        if (Role.Leads()) Lead(Leadership!);
        if (!Role.Leads() && state.Last is null) Seek();
        RepeatHandOver();
        CheckRole();
        witness.HasTerm = Role.HasTerm();
        ReportChange();
        ports.Gate.FollowFloor();
        if (_isPaused != IsHandingOver) ports.Gate.Pause(_isPaused = IsHandingOver);
    }

    /// <summary>A script runs: the primary must not look dead. The step is due at its end, before the next script.</summary>
    public void StepInScript()
    {
        IsDue = true;
        if (Leadership is not { } leadership) return;
        if (local.WhyStuck is { } why && leadership.TryGiveUp(why))
        {
            _host.Warn($"Leaving the durable shard to {local.Name(leadership.GivenUp!.Successor)}: {why}.");
            AwaitSuccessor(leadership.GivenUp, leadership.Tenure.Term);
            witness.HasTerm = false;
        }

        if (leadership.GivenUp is not null) RepeatHandOver();
        leadership.Beats.Step(leadership.HasBegun);
        leadership.InSync.PrimaryWasBusy();
    }

    /// <summary>Ends the membership; <paramref name="last"/> is the decided end of the shard, if that is the reason.</summary>
    public void Leave(ShardRecord? last)
    {
        // A shard that ends with its offer has never held a reply back.
        if (Serving is { } serving && (last is not { Mode: ShardMode.Off } || last.Term <= serving.Tenure.Term)) ports.Gate.SwitchedOff();
        else if (Serving is not null) Resign(new Resignation("a later term has switched durability off"));
        bool servesOn = Role == ShardRole.Serving || IsOffering;
        if (last is { Mode: ShardMode.Off } && !servesOn && last.Primary != local.Myself && last.Term > _followed) Replicate(last.Term);
        bool isGoverned = !IsOffering;
        counts.Removals += Leadership?.InSync.Removals ?? 0;
        Become(ShardRole.Left);
        (witness.HasTerm, local.Joined) = (false, default);
        if (_isPaused) ports.Gate.Pause(false);
        _data.Leave();
        if (isGoverned) _routing.Leave();
    }

    private void Lead(Leadership leadership)
    {
        Tenure tenure = leadership.Tenure;
        leadership.TimeClaim();
        if (_waiver is { } waiver) tenure.Accept(waiver);
        if (state.Last is null && leadership.MayBegin()) BecomePrimary(leadership);
        if (Role == ShardRole.Serving)
        {
            Route(tenure.Decided!);
            leadership.LiftFenceIfOutbid();
            leadership.Beats.Step(isServing: true);
            if (leadership.IsOutbid()) leadership.HandOver(new Resignation("a voter has promised a later term", local.Myself));
            else if (local.IsStopping && leadership.Successors.Best is { IsNone: false } successor)
                leadership.HandOver(new Resignation("this node is shutting down", successor));
            if (local.Health.IsSuspect) local.Health.Test();
            leadership.HandOverIfSick();
            leadership.HandOverIfPreferred();
            leadership.Floor.Watch(ports.Gate);
            leadership.Govern();
        }

        Resignation? resignation = IsOffering ? null
            : state.Record!.Term > tenure.Term ? new Resignation("a later term has claimed the record")
            : leadership.WhyToEnd(ports.Gate.HasOpenReplies);
        if (resignation is not null) Resign(resignation);
        else leadership.Beats.Step(leadership.HasBegun);
    }

    private void Route(ShardRecord decided)
    {
        if (ReferenceEquals(_routed, decided)) return;
        _routed = decided;
        _routing.Lead(decided);
    }

    private void AwaitSuccessor(Resignation resignation, Term term) =>
        _handedOver = new HandedOver(resignation, term, _host.Now + _host.Waits.SuccessorMs, RepeatAt: _host.Now);

    private void RepeatHandOver()
    {
        if (_handedOver is not var (resignation, term, until, repeatAt) || _host.Now < repeatAt) return;
        _handedOver = _host.Now < until ? _handedOver with { RepeatAt = _host.Now + Waits.RepeatHandOverMs } : null;
        bool holdsBack = Leadership?.GivenUp is not null || _host.Now < Campaign?.HoldsBackUntil;
        if (resignation.Successor == local.Myself || !holdsBack) return;
        local.Send(resignation.Successor, new ShardMessage(MessageKind.HandOver, state.Shard)
        {
            Term = term,
            Traits = (resignation.IsUnfit ? MessageTraits.Unfit : 0) | (_waiver?.Term == term ? MessageTraits.WaivesLease : 0),
        });
    }

    // The primary may be looking for a successor, or waiting for this node, and its next heartbeat is far off.
    private void ReportChange()
    {
        (MessageTraits, Term) news = (local.Traits, state.Voter.Answer.Promised > _followed ? state.Voter.Answer.Promised : default);
        if (news == _reported || !IsFollowing) return;
        _reported = news;
        witness.Answer(state, state.Leader, MessageKind.Stored);
    }

    // The step of a member that does not lead.
    private void Seek()
    {
        if (_heartbeat is { } beat && beat.Term >= state.Record!.Term && (Campaign?.IsForced != true || beat.Term > _forcedAgainst))
        {
            BecomeFollower(beat.Term);
            _lastBeat = beat.Traits;
        }

        _heartbeat = null;
        bool isLost = witness.IsLeaderLost(state);
        if (isLost && !Role.SeeksPrimary())
        {
            // A process that is gone has stopped just now, not at its last heartbeat.
            if (_host.Now < state.SilentAt) _lostAt = _host.Now;
            BeginInquiry();
        }
        else if (!isLost && Role == ShardRole.Inquiring && !Campaign!.IsForced && _handedOver is null)
        {
            EndInquiry();
        }

        if (Role.SeeksPrimary()) Succeed(Campaign!);
    }

    // The step of a member that is inquiring or a candidate.
    private void Succeed(Campaign campaign)
    {
        if (campaign.Election is { IsWon: true } election)
        {
            ClaimAfterElection(campaign, election);
            return;
        }

        if (Role == ShardRole.Candidate && !campaign.AskForPromises()) InquireAnew();
        if (Role == ShardRole.Inquiring && campaign.Inquire()) BecomeCandidate(campaign);
        if (campaign.WhyStopped() is not var (reason, _) || reason == _stopReason) return;
        _host.Warn($"The durable shard has stopped. {_stopReason = reason}.", EventKind.Trouble);
    }

    private void ClaimAfterElection(Campaign campaign, Election election)
    {
        Leadership leadership = BecomeClaimant(election.Claim(campaign.IsPresent), election.Newest);
        leadership.FollowsUnfit = !campaign.Unfit.IsNone;
        if (!election.Newest!.OmitsOne) return;
        leadership.PassedOver = campaign.PassedOver();
        foreach (Member member in election.Newest.InSync)
            if (!campaign.IsPresent(member)) leadership.InSync.WasAbsent(member);
    }

    // With this node as its only voter, the record is decided on its own disk. More voters follow one by one.
    private void BeginTakeover()
    {
        if (!_data.IsLoaded) return;
        _takesOver = false;
        ShardRecord old = Leadership?.Tenure.Proposed ?? Record;
        Term known = Campaign?.Latest ?? old.Term;
        bool dropsMoves = Serving?.IsCurrent == true;
        if (Role.Leads()) Resign(new Resignation("an operator has asked for a takeover"));
        Detach();
        // The time orders two takeovers that know nothing of each other.
        long after = Math.Max(known.TakeoverTime, state.Voter.Memory.Promised.TakeoverTime) + 1;
        Term term = state.Voter.NextTerm(local.Myself, known with { TakeoverTime = Math.Max(after, _host.WallTime.Value / 1000) });
        // A claim of an offered record ends the shard, and this node may have missed that it has started. A takeover must keep it.
        ShardMode mode = old.Mode == ShardMode.Offered ? ShardMode.Starting : old.Mode;
        var first = new ShardRecord(state.Shard, new Stamp(term, 1), mode, [Me], [local.Myself], _routing.WithoutOutdated(old.Slots),
            dropsMoves ? [] : old.Moves);
        _host.Warn($"Taking over the durable shard at offset {_data.Position.Offset}, as an operator has asked: later writes are lost.",
            EventKind.Change);
        BecomeClaimant(new Tenure(first), old);
    }

    private void Join()
    {
        local.Joined = state.Shard;
        _data.Join(state.Shard, local.Myself, this);
    }

    // From now on, the node takes no stream, and so confirms nothing.
    private void Detach()
    {
        (_followed, _lastBeat) = (default, default);
        _data.Detach();
        _routing.Wait(state.Shard);
    }

    private void Replicate(Term term)
    {
        if (_followed.Node != term.Node) _routing.Follow(state.Shard, term.Node);
        _followed = term;
    }

    // Waiting, Following, Inquiring, Candidate ─▶ Following
    private void BecomeFollower(Term term)
    {
        Become(ShardRole.Following);
        (_handedOver, _stopReason, _forcedAgainst, _lostAt) = (null, null, default, _host.Now);
        Replicate(term);
    }

    // Waiting, Following ─▶ Inquiring
    private Campaign BeginInquiry()
    {
        Invariant.That(Role is ShardRole.Waiting or ShardRole.Following);
        var campaign = new Campaign(state, local, _host, _routing, _data);
        Become(ShardRole.Inquiring, campaign);
        return campaign;
    }

    // Inquiring ─▶ Waiting, Following: a primary or another candidate has been heard.
    private void EndInquiry() => Become(_followed.IsNone ? ShardRole.Waiting : ShardRole.Following);

    // Inquiring ─▶ Candidate
    private void BecomeCandidate(Campaign campaign)
    {
        Detach();
        campaign.StartElection();
        Become(ShardRole.Candidate, campaign);
    }

    // Inquiring, Candidate ─▶ Inquiring: the answers so far no longer count.
    private void InquireAnew()
    {
        Campaign!.GiveUp();
        Become(ShardRole.Inquiring, Campaign);
    }

    // Candidate ─▶ Claiming; for a founder or a takeover, from any role that does not lead.
    // It proposes the first record of a term. All nodes of the record that it replaces, if there is one, hear of it.
    private Leadership BecomeClaimant(Tenure tenure, ShardRecord? replaced)
    {
        Invariant.That(_data.IsLoaded);
        var leadership = new Leadership(tenure, state.Voter, local, _host, _routing, _data) { Predecessor = replaced?.Primary ?? default };
        leadership.Beats.Guests = [.. replaced?.Nodes ?? []];
        Become(ShardRole.Claiming, leadership: leadership);
        (_heartbeat, IsDue, state.Leader) = (null, true, local.Myself);
        state.Voter.Store(tenure.Proposed);
        return leadership;
    }

    // Claiming ─▶ Serving
    private void BecomePrimary(Leadership leadership)
    {
        Tenure tenure = leadership.Tenure;
        leadership.Begin();
        Become(ShardRole.Serving, leadership: leadership);
        ports.Gate.TermBegan(leadership);
        (_handedOver, _stopReason) = (null, null);
        _host.Notice($"This node is the primary of the durable shard in term {tenure.Term.Number}, with {tenure.Proposed.InSync.Length} " +
            "in-sync copies.", EventKind.Change);
        if (leadership.IsFirst)
        {
            bool isProposed = tenure.TryStart();
            Invariant.That(isProposed);
            state.Voter.Store(tenure.Proposed);
            return;
        }

        counts.Elections++;
        if (leadership.Predecessor == local.Myself) return;
        _host.Replaced(leadership.Predecessor, _forcedAgainst.Node == leadership.Predecessor ? -1 : _host.Now - _lostAt);
    }

    // Claiming, Serving ─▶ Waiting ─▶ Inquiring
    private void Resign(Resignation resignation)
    {
        Leadership ended = Leadership!;
        _host.Warn($"Term {ended.Tenure.Term.Number} of the durable shard ends: {resignation.Why}.", EventKind.Change);
        counts.Removals += ended.InSync.Removals;
        Become(ShardRole.Waiting);
        (_routed, witness.HasTerm, _lostAt) = (null, false, _host.Now);
        // The gate keeps the clients of a term that ends in a pause.
        if (ended.IsHandingOver && !_isPaused) ports.Gate.Pause(_isPaused = true);
        if (ended.HasBegun) ports.Gate.TermEnded();
        _waiver = ended.Tenure.WaiveLease();
        Detach();
        Campaign campaign = BeginInquiry();
        if (resignation.Successor.IsNone) return;
        AwaitSuccessor(resignation, ended.Tenure.Term);
        if (resignation.Successor == local.Myself) Force(ended.Tenure.Term);
        else campaign.HoldBack(resignation.IsUnfit);
    }

    private void Become(ShardRole next, Campaign? campaign = null, Leadership? leadership = null)
    {
        Invariant.That(Role.MayBecome(next));
        (Role, Campaign, Leadership) = (next, campaign, leadership);
        CheckRole();
    }

    private void CheckRole()
    {
        Invariant.That(Role.SeeksPrimary() == (Campaign is not null));
        Invariant.That(Role.Leads() == (Leadership is not null));
        Invariant.That((Role == ShardRole.Candidate) == (Campaign?.Election is not null));
        Invariant.That((Role == ShardRole.Serving) == (Leadership?.HasBegun == true));
        // The rules assume that a member with a term of its own confirms nothing of another primary.
        Invariant.That(!Role.HasTerm() || _followed.IsNone);
    }

    /// <summary>A term that this node has left to a successor, which it asks again and again until it hears that one.</summary>
    private sealed record HandedOver(Resignation Resignation, Term Term, MonotonicMs Until, MonotonicMs RepeatAt);
}
