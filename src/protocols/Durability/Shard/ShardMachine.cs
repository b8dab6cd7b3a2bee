using System;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>
/// One node's part in all durable shards: a witness of any number, and a member of at most one. Deterministic and pure: messages, finished
/// writes and time come in, calls of <see cref="ShardPorts"/> go out. This folder decides when things happen; whether they may happen is
/// decided in Rules. Commands only leave requests, which the next step carries out, so that no role changes within a transaction.
/// </summary>
public sealed class ShardMachine : IShardDecisions
{
    private const string NoPrimary = "This node is not the primary of a durable shard";

    private readonly ShardPorts _ports;
    private readonly IShardHost _host;
    private readonly IShardRouting _routing;
    private readonly SeededRandom _random;
    private readonly RecordFile _file;
    private readonly LocalNode _local;
    private readonly Witness _witness;
    private readonly OperatorRequests _requests;
    private readonly ShardCounts _counts = new();
    private Membership? _member;
    private MonotonicMs _tickAt;
    private bool _isStepping;

    private ShardMachine(ShardPorts ports, SeededRandom random, RecordFile file)
    {
        (_ports, _host, _routing, _random, _file) = (ports, ports.Host, ports.Routing, random, file);
        _local = new LocalNode(_host, _routing, ports.Data, new StorageHealth(file, _host, ports.Data));
        _witness = new Witness(file, _local, _host, _routing);
        _requests = new OperatorRequests(_local, _host);
    }

    public ShardId Shard => _member?.State.Shard ?? default;

    public ShardRecord? Leading => _member?.Serving?.Tenure.Decided;

    /// <summary>The record of <see cref="Status"/>, which costs more.</summary>
    public ShardRecord? Record => _member?.Record;

    public bool IsCurrent => _member?.Serving?.IsCurrent == true;

    public string WhyNotServing => _member?.Campaign?.WhyStopped() is var (reason, _)
        ? $"The durable shard has stopped. {reason}" : "The durable shard is electing a primary";

    public bool HasStopped => _member is { IsFollowing: false, Campaign: { } campaign } && campaign.WhyStopped() is not null;

    public bool IsServedWithoutThisNode => _member is { IsFollowing: true } && !IsInSync(_file.Node);

    public bool HasOpenMoves => _member?.Serving?.Moves.HasOpen == true;

    /// <summary>Whether the node is no member, or one of the decided set.</summary>
    public bool IsReady => _member is null or { IsInSync: true } or { Leadership.IsFirst: true };

    /// <summary>When <see cref="Tick"/> is to be called.</summary>
    public MonotonicMs NextTick => _member?.IsDue == true && !_host.IsInScript ? default : _tickAt;

    /// <summary>After <see cref="SetStopping"/>: whether waiting longer would not bring a successor.</summary>
    public bool MayStop => _member is not { } member || (!member.IsHandingOver && member.Serving?.Successors.MayAppear != true);

    /// <summary>After <see cref="GiveWay"/>: whether a replica has been asked to take over, and the term ends with the script.</summary>
    public bool HasGivenWay => _member?.Leadership?.GivenUp is not null;

    public ShardStatus Status
    {
        get
        {
            int witnessOf = _file.Shards.Count(state =>
                state.Shard != Shard && _witness.IsAlive(state) && state.Record!.Voters.Contains(_file.Node));
            return _member is null ? new ShardStatus(MemberState.Off, witnessOf, null)
                : ShardStatus.Of(_member, witnessOf, _ports, _counts, _local.Health);
        }
    }

    /// <summary>More lines of INFO durability.</summary>
    public IEnumerable<(string Name, string Value)> RecoveryFields => RecoveryFacts.Of(_file, _witness, _member, _ports);

    /// <summary>
    /// Starts with the text of the file, or null if there is none, before the node loads its data. Returns null if the file is damaged, or
    /// is missing although nodes.conf says that it is needed: a voter that has forgotten a promise could let two primaries decide.
    /// </summary>
    public static ShardMachine? Start(ShardPorts ports, SeededRandom random, string? text)
    {
        RecordFile? file = text is not null ? RecordFile.Parse(text)
            : ports.Routing.HoldsRecords ? null : new RecordFile(ports.Routing.Myself);
        if (file is null) return null;
        if (file.Node != ports.Routing.Myself)
        {
            // A node that has just got a new id knows no other. For all others, this is not the file that nodes.conf needs.
            if (ports.Routing.HoldsRecords && ports.Routing.Peers().Count > 1) return null;
            file.Reset(ports.Routing.Myself);
        }

        var machine = new ShardMachine(ports, random, file);
        foreach (ShardState state in file.Shards) state.SilentAt = ports.Host.Now + ports.Host.Waits.PrimarySilenceMs;
        if (file.Find(file.Membership) is not { } own) return machine;
        if (own is { Last: null, Record: { Mode: ShardMode.Offered } offer } && offer.Primary == file.Node && offer.Term.Number == 1)
            file.Finish(own, offer);
        if (own.Last is null) machine.Admit(own).Restart();
        else file.Membership = default;
        return machine;
    }

    public void Tick() => Step();

    public bool IsInSync(NodeId node) => _member?.Record.LifeOf(node).IsNone == false;

    public void PeersChanged() => _tickAt = _file.Shards.Count > 0 ? default : _tickAt;

    public void PeerIsBusy(NodeId peer)
    {
        _witness.PeerIsBusy(peer);
        _member?.Leadership?.Beats.Find(peer)?.BusyAt = _host.Now;
    }

    public void WasBusy(long durationMs)
    {
        _witness.WasBusy(durationMs);
        _member?.Leadership?.WasBusy(durationMs);
    }

    public void Receive(NodeId sender, ReadOnlySpan<byte> message)
    {
        if (!ShardMessage.TryParse(message, out ShardMessage? parsed)) return;
        FollowId();
        Handle(sender, parsed);
        Step();
    }

    /// <summary>The text of the last <see cref="IShardHost.Save"/> is on disk.</summary>
    public void Saved()
    {
        // An offer has claimed nothing, and its generations may be those of another shard.
        foreach (ShardRecord last in _file.EndWrite())
            if (last.Mode == ShardMode.Off) _routing.Ended(last.Slots);
        UpdateHolding();
        if (!_host.IsInScript) EnterOrLeave();
        _witness.Saved();
        Step();
    }

    /// <summary>CLUSTER DURABILITY ON. Returns an error, or later calls <paramref name="done"/> with null or an error.</summary>
    public string? SwitchOn(Action<string?> done)
    {
        FollowId();
        if (_member?.Role.Leads() == false || _routing.Find(_file.Node) is not { Primary.IsNone: true })
            return "Durability is switched at the primary of a shard";
        if (_member is { State.Last: not null } or { Leadership.Tenure.Proposed.Mode: ShardMode.Off }
            || (_member is null && !_file.Membership.IsNone))
            return "Durability is being switched. Try again in a moment";
        if (_member is null && Found() is { } error) return error;
        _requests.SwitchOn(done);
        _tickAt = default;
        return null;
    }

    /// <summary>CLUSTER DURABILITY OFF. Returns an error, or later calls <paramref name="done"/> with null or an error.</summary>
    public string? SwitchOff(Action<string?> done)
    {
        FollowId();
        if (_member?.Role.Leads() == false || _routing.Find(_file.Node) is not { Primary.IsNone: true })
            return "Durability is switched at the primary of a shard";
        if (HasOpenMoves) return "Slots of this shard are moving. Try again when that has ended";
        if (_member?.Leadership is { IsFirst: true, HasBegun: false } offer) offer.IsWithdrawn = true;
        _requests.SwitchOff(done);
        _tickAt = default;
        return null;
    }

    /// <summary>The node is to shut down, or not after all: it is not eligible, and a primary hands over.</summary>
    public void SetStopping(bool isStopping)
    {
        (_local.IsStopping, _tickAt) = (isStopping, default);
        if (_member is { IsFollowing: true, State: var state }) _witness.Answer(state, state.Leader, MessageKind.Stored);
    }

    /// <summary>
    /// The script that is running keeps this node from serving. Until it ends, the node is not eligible, and as a primary it leaves the
    /// shard to an in-sync replica as soon as one can be elected. Neither its role nor its data changes before the script has ended.
    /// </summary>
    public void GiveWay(string why)
    {
        if (_member is not null && _host.IsInScript && _local.WhyStuck is null) (_local.WhyStuck, _tickAt) = (why, default);
    }

    /// <summary>The file belongs into another folder now.</summary>
    public void SaveAgain()
    {
        _file.Touch();
        _tickAt = default;
    }

    public string? Failover(FailoverKind kind)
    {
        if (_member is not { } member) return "This node is no member of a durable shard";
        // A move that has only begun may be waiting for the floor itself.
        if (kind == FailoverKind.Takeover && IsCurrent && Leading is { IsBelowFloor: true, Moves.IsEmpty: true })
        {
            member.Serving!.Floor.Waive();
            _tickAt = default;
            return null;
        }

        if (member.Serving is not null && (kind != FailoverKind.Takeover || (IsCurrent && !HasOpenMoves)))
            return "You should send CLUSTER FAILOVER to a replica";
        if (_ports.Data.State == DataState.Damaged) return "The data files of this node are damaged";
        if (!_ports.Data.IsLoaded) return "This node is loading its data";
        _tickAt = default;
        if (kind == FailoverKind.Takeover)
        {
            member.TakeOver();
            return null;
        }

        if (!Election.IsEligible(member.Record, new Member(_file.Node, _ports.Data.Life)))
            return "This node is not in sync, and may lack acknowledged writes. CLUSTER FAILOVER TAKEOVER accepts their loss";
        if (_local.Health.CannotStore && member.IsFollowing) return $"This node cannot store: {_local.Health.Error}";
        if (kind == FailoverKind.Planned && !member.IsFollowing) return "Master is down or failed, please use CLUSTER FAILOVER FORCE";
        if (HasStopped && !member.Campaign!.HasSecond)
            return "No other in-sync member shows that this node has all acknowledged writes. CLUSTER FAILOVER TAKEOVER accepts their loss";
        // A primary that works commits on without a candidate that it can omit, which then finds no second. So it is asked first.
        bool asksPrimary = kind == FailoverKind.Planned || member is { IsFollowing: true, Record.OmitsOne: true };
        if (asksPrimary) _local.Send(member.State.Leader, new ShardMessage(MessageKind.StepAside, Shard));
        if (kind == FailoverKind.Force && !member.Role.Leads())
            member.Force(member.Record.Term).HoldsBackUntil = asksPrimary ? _host.Now + _host.Waits.StepAsideMs : default;
        return null;
    }

    public string? TryLeave()
    {
        if (_member is { } member)
        {
            ShardRecord record = member.Leadership?.Tenure.Proposed ?? member.Record;
            bool mayBeNeeded = member.Role.Leads() || (!member.IsFollowing && !record.LifeOf(_file.Node).IsNone
                && (!_ports.Data.IsLoaded || record.LifeOf(_file.Node) == _ports.Data.Life));
            if (mayBeNeeded && (!_routing.WithoutOutdated(record.Slots).IsEmpty || !record.Moves.IsEmpty || HasOpenMoves))
                return "This node may have the only copy of a durable shard. Move its slots away, or let another member become the primary";
            if (member.Serving is { } serving && serving.Tenure.TrySwitchOff()) serving.Beats.Step(isServing: true);
            NodeId primary = member.IsFollowing ? member.State.Leader : default;
            Leave(member, last: null);
            if (!primary.IsNone) _witness.Answer(member.State, primary, MessageKind.Stored);
        }
        else if (!_file.Membership.IsNone)
        {
            _file.Membership = default;
        }

        _tickAt = default;
        return null;
    }

    /// <summary>Whether <c>durability_record</c> of INFO still has this value, and no change is open.</summary>
    public bool HasRecord(string name) =>
        _member is null ? name == "none" : name == RecoveryFacts.NameOf(_member.Record) && _member.Leadership?.Tenure.IsSettled != false;

    /// <summary>Makes a replica a spare. Returns an error, or later calls <paramref name="done"/> with null or an error.</summary>
    public string? Release(NodeId replica, int copies, Action<string?> done)
    {
        if (_member?.Serving is not { } serving) return NoPrimary;
        if (serving.WhyNotReleased(replica, copies) is { } refusal) return refusal;
        _requests.Release(serving, replica, copies, done);
        _tickAt = default;
        return null;
    }

    public void AddSlots(SlotRanges slots, Action<string?> done)
    {
        if (_member?.Serving is not { } serving) done(NoPrimary);
        else if (serving.Moves.Open.Any(move => move.Slots.Overlaps(slots))) done("One of these slots is moving");
        else _requests.AddSlots(slots, done);
        _tickAt = default;
    }

    public Move? BeginGiving(SlotRanges slots, ShardId target) =>
        _member?.Serving is { } serving ? serving.Moves.BeginGiving(slots, target, serving.StreamEnd) : null;

    public bool TryGiveUp(Move move) => _member?.Serving?.Moves.TryGiveUp(move) == true;

    public bool BeginReceiving(Move move)
    {
        _tickAt = default;
        return _member?.Serving is { Floor.State: not FloorState.Refusing } serving
            && serving.Moves.BeginReceiving(move, serving.StreamEnd);
    }

    public bool IsOpen(int slot) => HasOpenMoves && _member!.Serving!.Moves.Open.Any(move => move.Slots.Has(slot));

    private void Handle(NodeId sender, ShardMessage message)
    {
        ShardState? state = _file.Find(message.Shard);
        if (state?.Last is { } withdrawn && Outlives(message.Record, withdrawn)) _file.Reopen(state);
        if (state?.Last is { } last)
        {
            if (state.IsLastSaved && AnswerAfterEnd(message, last) is { } answer) _local.Send(sender, answer);
            return;
        }

        switch (message.Kind)
        {
            case MessageKind.Heartbeat when message.Term.Node == sender:
                ConsiderJoining(sender, message);
                _witness.Heartbeat(sender, message);
                break;
            case MessageKind.Inquiry:
                _witness.Inquiry(sender, message);
                break;
            case MessageKind.Candidacy:
                _witness.Candidacy(sender, message);
                break;
            case MessageKind.Report when message.Record is { } newer:
                state?.Voter.Store(newer);
                break;
            case MessageKind.Finished when state is not null && message.Record is { Mode: ShardMode.Off or ShardMode.Offered } end
                && !Outlives(state.Record, end):
                _file.Finish(state, end);
                break;
        }

        if (message.Shard == Shard) _member!.Receive(sender, message);
    }

    // A shard is switched off only without open moves: it has settled what it was given, and gives nothing more.
    private static ShardMessage? AnswerAfterEnd(ShardMessage message, ShardRecord last) => (message.Kind, message.Move, last.Mode) switch
    {
        (MessageKind.Heartbeat or MessageKind.Inquiry or MessageKind.Candidacy, _, _) =>
            new(MessageKind.Finished, last.Shard) { Record = last },
        (MessageKind.Gave, { } move, ShardMode.Off) => new(MessageKind.Settled, move.Source) { Move = move },
        (MessageKind.Receiving, { } move, ShardMode.Off) => new(MessageKind.Never, move.Target) { Move = move },
        _ => null,
    };

    // An operator may have started the shard from an offer that its founder has withdrawn.
    private static bool Outlives(ShardRecord? record, ShardRecord last) => last.Mode == ShardMode.Offered && record?.Term.TakeoverTime > 0;

    // A node becomes a member by replicating the primary, and joins when that is on disk.
    private void ConsiderJoining(NodeId sender, ShardMessage beat)
    {
        if (!_file.Membership.IsNone || _member is not null || _routing.Find(_file.Node)?.Primary != sender) return;
        ShardState? state = beat.Record is null ? _file.Find(beat.Shard) : _file.FindOrAdd(beat.Shard);
        if (beat.Record is not null) state!.Voter.Store(beat.Record);
        if (state?.Record is { Mode: not ShardMode.Off } record && record.Term == beat.Term) _file.Membership = beat.Shard;
    }

    private string? Found()
    {
        if (!_ports.Data.IsLoaded) return "This node is loading its data";
        if (_routing.WhyNotDurable() is { } reason) return reason;
        NodeId myself = _file.Node;
        IReadOnlyList<Peer> peers = _routing.Peers();
        foreach (Peer replica in peers.Where(peer => peer.Primary == myself))
        {
            if (!replica.IsReachable || replica.IsGone) return $"The replica {_local.Name(replica.Id)} is not connected";
            if (!replica.KnowsRecords) return $"The replica {_local.Name(replica.Id)} is no Hexad node that knows durable shards";
        }

        var shard = new ShardId(_random.Id());
        ImmutableArray<NodeId> voters = VoterPolicy.Choose(shard, myself, peers, [],
            peer => peer.Id != myself && (!peer.IsReachable || peer.IsGone));
        if (voters.Length < 3 && !(_host.StartsAlone && peers.Count == 1))
            return $"A durable shard needs three connected Hexad nodes as voters, and this cluster has {voters.Length}";
        ShardState state = _file.FindOrAdd(shard);
        _file.Membership = shard;
        Admit(state).Found(new ShardRecord(shard, new Stamp(state.Voter.NextTerm(myself, default), 1), ShardMode.Offered, [], voters,
            _routing.OwnSlots(), []));
        return null;
    }

    // CLUSTER RESET HARD gives the node another id. One without records takes no steps, so its commands have to look, too.
    private void FollowId()
    {
        if (_file.Node != _routing.Myself) _file.Reset(_routing.Myself);
    }

    private Membership Admit(ShardState state) => _member = new Membership(state, _witness, _local, _ports, _counts);

    private void Leave(Membership member, ShardRecord? last)
    {
        (_member, _file.Membership) = (null, default);
        member.Leave(last);
        _host.Notice(last is null ? "This node has left its durable shard." : "Durability is switched off for this shard.",
            EventKind.Change);
    }

    private void Step()
    {
        if (_isStepping) return;
        _isStepping = true;
        FollowId();
        _witness.Tick();
        do
        {
            while (_local.ToMyself.TryDequeue(out ShardMessage? own)) Handle(_file.Node, own);
            if (_host.IsInScript) _member?.StepInScript();
            else StepMember();
        }
        while (_local.ToMyself.Count > 0);
        Invariant.That(_local.Joined == Shard);
        if (_file.BeginWrite() is { } text) _host.Save(text);
        if (_member is null && !_file.IsWriting) UpdateHolding();
        _tickAt = NextStep();
        _isStepping = false;
    }

    private void StepMember()
    {
        EnterOrLeave();
        _member?.Step();
        if (_member is { IsReleased: true } && TryLeave() is null) _host.BecomeSpare();
        if (_member is { State.Last: null } member && member.Leadership?.LastRecord() is { } last) _file.Finish(member.State, last);
        if (_requests.IsEmpty) return;
        _requests.Step(_member);
        _member?.Step();
    }

    private void EnterOrLeave()
    {
        if (_member is { State: { IsLastSaved: true, Last: { } last } } finished)
        {
            if (finished.Role.Leads()) _local.Broadcast(new ShardMessage(MessageKind.Finished, last.Shard) { Record = last });
            Leave(finished, last);
        }
        else if (_member is null && _file.Membership == _file.SavedMembership && _file.Find(_file.Membership) is { } state)
        {
            if (state.Last is null) Admit(state).Enter(state.Record!.Term);
            else _file.Membership = default;
        }
    }

    private void UpdateHolding()
    {
        bool holds = _witness.HoldsRecords;
        if (holds != _routing.HoldsRecords) _routing.HoldsRecords = holds;
    }

    private MonotonicMs NextStep()
    {
        if (_member is not { } member)
            return _routing.HoldsRecords || !_file.Membership.IsNone ? _host.Now + Waits.WitnessTickMs : new(long.MaxValue);
        if (member.Leadership is { IsHandingOver: true }) return _host.Now + Waits.PausedTickMs;
        bool isUrgent = member.IsHandingOver || !_requests.IsEmpty || member.Leadership?.IsUrgent == true
            || member.Campaign?.IsUrgent == true;
        MonotonicMs next = _host.Now + (isUrgent ? Waits.UrgentTickMs : Waits.MemberTickMs), leaseEnd = _ports.Data.GrantedUntil;
        if (member.Leadership?.Tenure.SecondsLeaseEnd is { } later && later > leaseEnd) leaseEnd = later;
        return member.Leadership is { HasBegun: false } && leaseEnd > _host.Now && leaseEnd < next ? leaseEnd : next;
    }
}
