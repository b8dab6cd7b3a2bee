using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Core;
using Hexad.Options;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// One node's part in the cluster: gossip, failure detection, elections, slots, nodes.conf. Deterministic and pure: what
/// comes in is a time stamp and a thing that happened, what goes out are calls of <see cref="IClusterEffects"/>.
///
/// A step: take the time and the replication status, do what the input asks, then, once, what it left to do: elect,
/// work out the cluster's health, tell replication where to go, save nodes.conf. Whatever must not be known before
/// nodes.conf is on disk waits in the outbox.
/// </summary>
public sealed class ClusterMachine
{
    private const int StatusIntervalMs = 100;
    private const int LeastTickMs = 20;
    private const int MostTickMs = 100;

    private readonly ClusterState _state;
    private readonly SlotClaims _claims;
    private readonly FailureDetector _failures;
    private readonly Inbox _inbox;
    private readonly Handshake _handshake;
    private readonly Election _election;
    private readonly Ballot _ballot;
    private readonly Lease _lease;
    private readonly ClusterHealth _health;
    private readonly ReplicaMigration _migration;
    private readonly HandOver _handOver;
    private readonly Operator _operator;
    private readonly long[] _received = new long[PacketTypes.Count];
    private byte[] _expanded = [];
    private bool _started;
    private HexadFlags _sentFlags;
    private MonotonicMs _nextStatusAt;

    /// <summary>Makes a machine that has not started: call <see cref="Start"/> first.</summary>
    /// <param name="options">The node's configuration. When it has changed, <see cref="OptionsChanged"/> is to be called.</param>
    /// <param name="dice">Where its random numbers come from.</param>
    /// <param name="effects">What carries out its effects.</param>
    /// <param name="neighbours">The rest of the node.</param>
    public ClusterMachine(NodeOptions options, SeededRandom dice, IClusterEffects effects, IClusterNeighbours neighbours)
    {
        _state = new ClusterState(options, dice, effects, neighbours);
        _claims = new SlotClaims(_state);
        _state.Role = new DurableRole(_state, _claims);
        _failures = new FailureDetector(_state);
        var gossip = new GossipReader(_state, _failures, _claims);
        _handshake = new Handshake(_state, _failures, gossip);
        _ballot = new Ballot(_state);
        _election = new Election(_state, _claims, _ballot);
        _inbox = new Inbox(_state, _claims, _failures, gossip, _handshake, _election, _ballot);
        _lease = new Lease(_state);
        _health = new ClusterHealth(_state, _lease);
        _migration = new ReplicaMigration(_state, _claims);
        _handOver = new HandOver(_state);
        _state.Transfer = new SlotTransfer(_state, _ballot, _lease);
        _state.VoterChange = new VoterChange(_state, _ballot, _lease);
        _operator = new Operator(_state, _claims, _election, _handshake, _lease);
    }

    public ClusterNode Myself => _state.Myself;
    public NodeTable Nodes => _state.Nodes;

    /// <summary>What the nodes of a single shard have in common; null in an ordinary cluster.</summary>
    public ShardLayout? Layout => _state.SingleShard.Layout;

    /// <summary>Whether this node runs as one of a single shard, which has become a sharded cluster.</summary>
    public bool HasMissedConversion => _state.SingleShard.IsLeftBehind;
    public GroupMembership KeyGroups => _state.KeyGroups;
    public SlotMap Slots => _state.Slots;
    public Takeover? LastTakeover => _state.LastTakeover;
    public ulong CurrentEpoch => _state.CurrentEpoch;
    public ulong LastVoteEpoch => _state.LastVoteEpoch;

    /// <summary>Whether this node announces <see cref="HexadFlags.KeepsFacts"/>.</summary>
    public bool KeepsFacts { get => _state.KeepsFacts; set => _state.KeepsFacts = value; }

    /// <summary>Whether nodes.conf says that this node has shared settings. So it notices the loss of their file.</summary>
    public bool SharesSettings => _state.SharesSettings;

    /// <summary>Whether the cluster works in this node's eyes.</summary>
    public bool IsHealthy => _state.Healthy;

    /// <summary>
    /// When this node stops serving unless it is answered before: <see cref="LeaseEnded"/> is to be called then, before any input
    /// of a client is executed.
    /// </summary>
    public MonotonicMs LeaseEnd => _state.Healthy ? _lease.End : Lease.Never;

    /// <summary>Which version nodes.conf has; it is on disk once <see cref="ConfigSaved"/> was called with it.</summary>
    public long ConfigVersion => _state.Outbox.Version;

    /// <summary>The newest version of nodes.conf with a change that must survive a crash.</summary>
    public long SyncVersion => _state.Outbox.SyncVersion;

    /// <summary>This primary has just started, and a replica may have more than it: nobody may copy its data yet.</summary>
    public bool IsComingBack => _state.Comeback.IsOpen;

    /// <summary>Why this primary, which has just started, waits for an operator; null if it does not.</summary>
    public string? WhyHeldBack => _state.Comeback.WhyHeldBack;

    /// <summary>Whether this node knows no other, and the members of a single shard have looked for one of theirs at its address.</summary>
    public bool IsTakenForMember => _state.Rejoin.IsTakenForMember;

    /// <summary>Whether this node has been taken out of its single shard, and is alone since.</summary>
    public bool HasLeftShard => _state.Rejoin.HasLeft;

    /// <summary>This primary has not served since it started: its data stays as it was loaded, to be compared with others.</summary>
    public bool HasYetToServe => Myself.ServesSlots && !_state.HasBeenCurrent;

    /// <summary>How many primaries have slots.</summary>
    public int Size => _state.Size;

    /// <summary>Who votes, as far as this node knows.</summary>
    public VoterList Voters => _state.Voters.List;

    /// <summary>Whether slots are being given away, and it is not decided yet who owns them.</summary>
    public bool IsGivingSlots => _state.Transfer.IsGiving;

    /// <summary>Whether this node asks for slots, or has got them and must not serve them before that is on disk.</summary>
    public bool IsClaimingSlots => _state.Transfer.IsClaiming;

    /// <summary>Whether one of this node's replicas is no Hexad node, as far as known.</summary>
    public bool HasForeignReplicas => Myself.ReplicaList.Exists(static replica => replica.Badge is null);

    /// <summary>Whether any node has been <see cref="ClusterNode.IsOlderHexad"/> since the start.</summary>
    public bool HasHeardOlderHexad => _state.HasHeardOlderHexad;

    /// <summary>Whether this node has started, and does not know yet whether slots that it had taken before are still its own.</summary>
    public bool DoubtsSlots => _state.Transfer.IsInDoubt;

    /// <summary>Whether it is being decided who owns some slots of this node, or some that it asks for: one decision at a time.</summary>
    public bool IsDecidingSlots => _state.Transfer.IsRunning || _state.Transfer.IsInDoubt;

    /// <summary>Whether a crash could make this node forget that a slot is being moved key by key.</summary>
    public bool HasUnsavedMoves => _state.Outbox.SavedVersion < _state.MovesVersion;

    /// <summary>Whether this node still has the keys of a slot that it has lost, and will drop them.</summary>
    public bool WillDropSlot(int slot) => _claims.WillDrop(slot);

    /// <summary>
    /// The loaded files have keys of a slot that another node owns. True if a move explains them: they go when the owner has been heard,
    /// unless the slot turns out to be this node's.
    /// </summary>
    public bool TakeLeftovers(int slot) => _state.Transfer.Doubts(slot) || _claims.DropLeftovers(slot);

    /// <summary>Why slots cannot pass between this node and another in one step; null if they can.</summary>
    public string? WhyNoAtomicMigration(ClusterNode source, ClusterNode target, SlotSet slots) =>
        _state.Transfer.WhyNot(source, target, slots);

    /// <summary>Whether a node is a member of a durable shard, as far as known.</summary>
    public bool IsDurable(ClusterNode node) => _state.DurableSlots.IsDurable(node);

    /// <summary>For <see cref="ShardRouting"/>.</summary>
    internal ClusterState State => _state;

    /// <summary>The rules that a simulation may replace by broken ones.</summary>
    internal SafetyRules Rules { set => _state.Rules = value; }

    /// <summary>Figures for the simulator and for tests.</summary>
    public ClusterCounters Counters => new(
        _election.Started, _ballot.Given, _claims.EpochCollisions, _claims.StalePackets,
        _failures.FastSuspicions, _failures.SlowSuspicions, _failures.BufferLimitExceeded, _state.Transfer.Taken);

    /// <summary>Begins with what nodes.conf says; without any, this is a new node. After a fault, the machine cannot be used.</summary>
    public ConfigFault Start(StepTime time, string? config, out string badLine)
    {
        Invariant.That(!_started);
        _started = true;
        _state.Begin(time);
        badLine = "";
        if (string.IsNullOrEmpty(config))
        {
            _state.Myself = new ClusterNode(new NodeId(_state.SeededRandom.Id()), NodeFlags.Myself | NodeFlags.Primary,
                _state.Now) { ShardId = _state.SeededRandom.Id() };
            _state.Nodes.Add(_state.Myself);
            _state.Notice($"No cluster configuration found, I'm {_state.Myself.Id}");
            _state.Save(sync: true);
        }
        else
        {
            ConfigFault fault = ConfigFile.Load(config, _state, out badLine);
            if (fault != ConfigFault.None) return fault;
            foreach (ClusterNode node in _state.Nodes.Each)
                if (node.IsSuspected) _state.Gossip.Note(node);
            if (Myself.Address.Length > 0) _failures.FormerEndpoint = (Myself.Address, Myself.BusPort);
            _state.Notice($"Node configuration loaded, I'm {_state.Myself.Id}");
        }

        _state.Slots.Myself = _state.Myself;
        _state.Slots.Reroute();
        if (_state.Options.ClusterAnnounceIp is { Length: > 0 } announced) _state.Myself.Address = announced;
        else _handshake.CheckOwnAddress();
        FollowOptions();
        _state.HealthDue = true;
        _state.Comeback.Begin();
        End();
        return ConfigFault.None;
    }

    /// <summary>When <see cref="Tick"/> is wanted next: at most a hundred milliseconds after the last one, at least twenty.</summary>
    public MonotonicMs NextTick { get; private set; }

    /// <summary>Time passes. Call it at <see cref="NextTick"/>, or before.</summary>
    public void Tick(StepTime time)
    {
        _state.Begin(time);
        if (_lease.IsRunningOut) _state.Pace.Hurry();
        _failures.Tick();
        ScheduleTick();
        _state.ManualFailover.Tick();
        _state.Transfer.Tick();
        _state.VoterChange.Tick();
        _claims.Tick();
        if (_state.Myself.IsReplica)
        {
            _election.Step();
            _migration.Tick();
        }

        if (!_state.Healthy) _state.HealthDue = true;
        End();
        ReportPeers();
    }

    /// <summary>The time of <see cref="LeaseEnd"/> has come.</summary>
    public void LeaseEnded(StepTime time)
    {
        _state.Begin(time);
        _state.HealthDue = true;
        End();
    }

    /// <summary>Options have changed: this node's own entry follows them.</summary>
    public void OptionsChanged(StepTime time)
    {
        _state.Begin(time);
        FollowOptions();
        End();
    }

    /// <summary>A link that the machine asked for stands.</summary>
    public void LinkUp(StepTime time, long link)
    {
        if (_state.Links.Find(link) is not { Up: false } found) return;
        _state.Begin(time);
        _failures.LinkUp(found);
        End();
        ReportPeers();
    }

    /// <summary>A link that the machine asked for did not come about.</summary>
    public void LinkRefused(StepTime time, long link, LinkRefusal refusal)
    {
        if (_state.Links.Find(link) is not { } found) return;
        _state.Begin(time);
        _failures.LinkLost(found, refusal);
        End();
        ReportPeers();
    }

    /// <summary>A link broke, or the other side closed it.</summary>
    public void LinkDown(StepTime time, long link)
    {
        if (_state.Links.Find(link) is not { } found) return;
        _state.Begin(time);
        _failures.LinkLost(found, null);
        End();
        ReportPeers();
    }

    /// <summary>Someone connected to the bus port; returns the number under which the link goes from now on.</summary>
    public long Accept(StepTime time, string peerAddress, string localAddress)
    {
        _state.Begin(time);
        return _state.Links.Accept(time, peerAddress, localAddress).Id;
    }

    /// <summary>The link with this number, while it exists: for its queue and for CLUSTER LINKS.</summary>
    public ClusterLink? FindLink(long link) => _state.Links.Find(link);

    /// <summary>A whole packet came on a link. False if the link cannot be followed any further and was closed.</summary>
    public bool Receive(StepTime time, long link, ReadOnlySpan<byte> bytes)
    {
        if (_state.Links.Find(link) is not { } found) return false;
        _state.Begin(time);
        PacketFault fault = BusPacket.TryRead(bytes, out BusPacket packet);
        bool hopeless = fault is PacketFault.BadSignature or PacketFault.BadLength;
        ClusterNode? recordSender = null;
        if (fault == PacketFault.None && !TryExpand(found, ref packet))
        {
            // A full packet was dropped. The next link begins with one.
            _failures.LinkLost(found, null);
            _state.Effects.Close(link);
        }
        else if (hopeless)
        {
            _state.LogFault($"Bad message length or signature received on the Cluster bus from {found.PeerAddress}");
            _failures.LinkLost(found, null);
            _state.Effects.Close(link);
        }
        else if (fault == PacketFault.None && !OutdatedPeers.Refuse(_state, _failures, found, packet))
        {
            _received[(int)packet.Type]++;
            if (packet.IsRecord) recordSender = _inbox.RecordSender(found, packet);
            else _inbox.Handle(found, packet);
        }

        End();
        ReportPeers();
        if (recordSender is not null) _state.Shards?.Receive(recordSender.Id, packet.RecordMessage);
        return !hopeless && _state.Links.Find(link) is not null;
    }

    /// <summary>Expands a short packet, and keeps the description of a full one. False if the basis is missing.</summary>
    private bool TryExpand(ClusterLink link, ref BusPacket packet)
    {
        if (packet.IsShort)
        {
            if (link.HeardDescription is not { } basis || !basis.TryExpand(packet, ref _expanded, out BusPacket full)) return false;
            packet = full;
        }
        else if (PacketTypes.IsGossip(packet.Type))
        {
            link.HeardDescription = SelfDescription.Of(packet);
            link.ReadsSignsOfLife = ((packet.Badge?.HexadFlags ?? 0) & HexadFlags.HasVersion08Features) != 0;
        }

        return true;
    }

    /// <summary>A sign of life came on a link: the node at its other end works on a slow command.</summary>
    public void PeerIsBusy(StepTime time, long link)
    {
        // Until it has been answered, a link that this node has opened may lead to any other.
        if (_state.Links.Find(link) is not ({ Node: { InHandshake: false } peer } and ({ Inbound: true } or { IsAnswered: true }))) return;
        _state.Begin(time);
        BusyNodes.PeerIsBusy(_state, peer);
        _state.Shards?.PeerIsBusy(peer.Id);
    }

    /// <summary>This node has worked on a slow command until now. To be called before any other input with the new time.</summary>
    public void WasBusy(StepTime time, long durationMs)
    {
        _state.Begin(time);
        BusyNodes.WasBusy(_state, durationMs);
        _state.Shards?.WasBusy(durationMs);
    }

    /// <summary>Counts a packet that the host has dropped on purpose.</summary>
    public void Dropped(PacketType type)
    {
        if ((int)type < PacketTypes.Count) _received[(int)type]++;
    }

    /// <summary>The config of this version is in place (and on disk, if that was asked for).</summary>
    public void ConfigSaved(StepTime time, long version)
    {
        _state.Begin(time);
        _state.Transfer.Saved(version);
        _state.VoterChange.Saved(version);
        _state.Outbox.Saved(version);
        _claims.LetGo();
        End();
    }

    /// <summary>Runs an operator's command as a step of its own.</summary>
    public TResult Operate<TResult>(StepTime time, Func<Operator, TResult> command)
    {
        _state.Begin(time);
        TResult result = command(_operator);
        End();
        return result;
    }

    /// <summary>Sets <see cref="SharesSettings"/>.</summary>
    public void NoteSharedSettings(StepTime time, bool areShared)
    {
        if (areShared == SharesSettings) return;
        _state.Begin(time);
        _state.SharesSettings = areShared;
        _state.Save(sync: true);
        End();
    }

    /// <summary>Sends a published message to the other nodes, or to those of this shard.</summary>
    public void Publish(StepTime time, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message, bool sharded)
    {
        _state.Begin(time);
        _state.Packets.SendPublish(channel, message, sharded);
        End();
    }

    /// <summary>Sends a shard message to one Hexad node, behind all that have been published.</summary>
    public void PublishTo(StepTime time, ClusterNode node, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message)
    {
        _state.Begin(time);
        _state.Outbox.Send(node.Link, PacketType.PublishShard, PacketWriter.LightPublish(PacketType.PublishShard, channel, message));
        End();
    }

    /// <summary>The node was told to stop: hand over first, if there is something and someone.</summary>
    public HandOverState BeginHandOver(StepTime time)
    {
        _state.Begin(time);
        HandOverState result = _handOver.Begin();
        End();
        return result;
    }

    /// <summary>How the hand-over stands.</summary>
    public HandOverState HandOverState => _handOver.Look();

    /// <summary>The node shall not stop after all.</summary>
    public void AbortHandOver(StepTime time)
    {
        _state.Begin(time);
        _handOver.Abort();
        End();
    }

    /// <summary>The text of CLUSTER NODES.</summary>
    public string DescribeNodes(ClientView client) => NodeText.ForClient(_state, client);

    /// <summary>One line of CLUSTER NODES, for CLUSTER REPLICAS.</summary>
    public string DescribeNode(ClusterNode node, ClientView client) => NodeText.One(_state, node, client);

    /// <summary>The text of nodes.conf as it would be written now.</summary>
    public string DescribeConfig() => ConfigFile.Write(_state);

    /// <summary>The text of CLUSTER INFO.</summary>
    public string DescribeHealth() =>
        InfoText.Write(_state, _health.IsClusterOk, _state.Outbox.Sent, _received, _failures.BufferLimitExceeded);

    /// <summary>Checks what must always hold, everywhere: for tests and for the simulator.</summary>
    public void Validate()
    {
        _state.Slots.Validate();
        foreach (ClusterNode node in _state.Nodes.Each)
        {
            Invariant.That(node.Slots.Count == SlotSet.CountOf(node.Slots.Bits));
            Invariant.That(!(node.IsPrimary && node.IsReplica));
            Invariant.That(node.Primary is null || node.Primary.ReplicaList.Contains(node));
            Invariant.That(node.Link is null || _state.Links.Find(node.Link.Id) == node.Link);
            Invariant.That(node.InboundLink is null || _state.Links.Find(node.InboundLink.Id) == node.InboundLink);
            Invariant.That(node.ConfigEpoch <= _state.CurrentEpoch || !node.IsMyself);
        }

        Invariant.That(_state.Nodes.Find(_state.Myself.Id) == _state.Myself);
        Invariant.That(_state.LastVoteEpoch <= _state.CurrentEpoch);
    }

    /// <summary>Logs that this node has become the primary of its durable shard.</summary>
    public void Report(Takeover takeover) => _state.Report(takeover);

    /// <summary>This node's own entry follows the options.</summary>
    private void FollowOptions()
    {
        NodeOptions options = _state.Options;
        ClusterNode me = _state.Myself;
        (me.Port, me.TlsPort, me.BusPort) = (options.AnnouncedPort, options.AnnouncedTlsPort, options.AnnouncedBusPort);
        if (options.ClusterAnnounceIp is { Length: > 0 } announced) me.Address = announced;
        Announcement said = options.Announced;
        bool flagged = me.MayBeElected == options.MayFailOver();
        if (me.Announced == said && flagged) return;
        me.Announced = said;
        if (!options.MayFailOver()) me.Set(NodeFlags.NoFailover);
        else me.Clear(NodeFlags.NoFailover);
        _state.Save();
        _state.HealthDue = true;
    }

    /// <summary>The end of every step: what several parts may have asked for is done once.</summary>
    private void End()
    {
        if (_state.ElectionDue) _election.Step();
        _state.Role.Look();
        _state.Comeback.Look();
        _state.Rejoin.Look(_claims);
        _state.Transfer.Look();
        _state.VoterChange.Look();
        if (_health.IsDue) _health.Update();
        FollowPrimary();
        SendStatus();
        _state.Outbox.SaveIfDue();
        HurryTick();
    }

    /// <summary>After a step that the shard's rules have not caused, since they may call the machine.</summary>
    private void ReportPeers()
    {
        if (!_state.Records.HavePeersChanged) return;
        _state.Records.HavePeersChanged = false;
        _state.Shards?.PeersChanged();
    }

    /// <summary>An idle node wakes ten times a second, and for its pings and time-outs when they are due.</summary>
    private void ScheduleTick()
    {
        MonotonicMs least = _state.Now + LeastTickMs, most = _state.Now + MostTickMs, due = _failures.NextDue;
        NextTick = due < least ? least : due > most ? most : due;
    }

    /// <summary>While roles are changing, what a tick looks at must not wait.</summary>
    private void HurryTick()
    {
        if (!_election.IsRunning && !_state.ManualFailover.IsRunning && !_state.Transfer.IsRunning) return;
        MonotonicMs soon = _state.Now + LeastTickMs;
        if (soon < NextTick) NextTick = soon;
    }

    /// <summary>
    /// Whether a replica may stand, and how far it is when that changes, is worth a packet to everyone at once: fast
    /// suspicion and the choice of the right replica rest on it.
    /// </summary>
    private void SendStatus()
    {
        const HexadFlags worthSending = HexadFlags.IsEligible | HexadFlags.InSync | HexadFlags.PrimaryRefuses | HexadFlags.DiskFails
            | HexadFlags.KeepsFacts;
        HexadFlags standing = _state.Packets.MyStanding() & worthSending;
        if (standing == _sentFlags || _state.Now < _nextStatusAt) return;
        _sentFlags = standing;
        // A few changes may follow each other at once, as when a new replica synchronises.
        MonotonicMs earliest = _state.Now + (-2 * StatusIntervalMs);
        _nextStatusAt = (_nextStatusAt > earliest ? _nextStatusAt : earliest) + StatusIntervalMs;
        _state.Packets.BroadcastPong();
    }

    /// <summary>Tells replication when the primary, or where it lives, is another than before.</summary>
    private void FollowPrimary()
    {
        if (!_state.Role.AllowsReplication) return;
        ClusterNode? primary = _state.Myself.IsReplica ? _state.Myself.Primary : null;
        int port = primary?.ClusterPort(_state.Options.TlsReplication) ?? 0;
        if (_state.Myself.IsReplica && (primary is null || primary.Address.Length == 0 || port == 0)) return;
        var target = primary is null ? default : (primary.Id, primary.Address, port);
        if (target == _state.ReplicationTarget || (primary is null && _state.ReplicationTarget.Port == 0)) return;
        _state.ReplicationTarget = target;
        if (primary is null) _state.Effects.BecomePrimary();
        else _state.Effects.ReplicateFrom(primary.Id, primary.Address, port);
    }
}

/// <summary>Figures of one machine since its start.</summary>
public readonly record struct ClusterCounters(
    long Elections, long Votes, long EpochCollisions, long StalePackets, long FastSuspicions, long SlowSuspicions,
        long BufferLimitExceeded, long SlotTransfers);
