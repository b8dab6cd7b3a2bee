using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>The cluster as the rules of a durable shard use it. Each call that changes something is a step of the machine.</summary>
public sealed class ShardRouting(ClusterMachine machine, Func<StepTime> clock) : IShardRouting
{
    private readonly ClusterState _state = machine.State;

    /// <summary>This primary has a decided record, with which its keys have to agree before it serves the next command.</summary>
    public event Action<ShardRecord>? RecordDecided;

    /// <summary>This node does not lead its shard any more.</summary>
    public event Action? LeadEnded;

    /// <summary>The rules of the shard. Without them, this node does not announce that it knows records.</summary>
    public IShardDecisions? Shards
    {
        get => _state.Shards;
        set => _state.Shards = value;
    }

    /// <summary>Why the rest of the node cannot become durable now; null if it can.</summary>
    public Func<string?>? Obstacle { get; set; }

    public MemberRole Role => _state.Role.Kind;

    /// <inheritdoc/>
    public NodeId Myself => _state.Myself.Id;

    /// <inheritdoc/>
    public bool HoldsRecords
    {
        get => _state.Records.HoldsRecords;
        set => Step(() => _state.Records.SetHoldsRecords(value));
    }

    /// <summary>Whether this node replicates a primary that only a member of its durable shard can replace.</summary>
    public bool FollowsDurableShard => _state.Myself.Primary is { } primary && _state.Refusals.WhyNoElection(primary) is not null;

    /// <summary>Why CLUSTER BUMPEPOCH is refused, or null.</summary>
    public string? WhyNoEpoch => _state.Refusals.WhyNoEpoch;

    /// <summary>Whether a node is a member of a durable shard, or has slots of one, as far as gossip knows.</summary>
    public bool IsDurable(ClusterNode node) => _state.DurableSlots.IsDurable(node);

    /// <inheritdoc/>
    public Peer? Find(NodeId node) => _state.Nodes.Find(node) is { InHandshake: false } found ? PeerOf(found) : null;

    /// <inheritdoc/>
    public IReadOnlyList<Peer> Peers()
    {
        var peers = new List<Peer>();
        foreach (ClusterNode node in _state.Nodes.Each)
            if (!node.InHandshake) peers.Add(PeerOf(node));
        return peers;
    }

    /// <inheritdoc/>
    public void Send(NodeId node, ReadOnlySpan<byte> message)
    {
        if (_state.Nodes.Find(node) is { IsMyself: false } found) _state.Records.Send(found, message);
    }

    /// <inheritdoc/>
    public void Introduce(NodeId node, IEnumerable<NodeId> others)
    {
        List<ClusterNode> news = _state.Introductions.NewsFor(node, others);
        if (news.Count > 0) Step(() => _state.Introductions.Send(node, news));
    }

    /// <inheritdoc/>
    public SlotRanges OwnSlots() => _state.DurableSlots.WithNextGeneration(_state.Myself.Slots, takesOver: false);

    /// <inheritdoc/>
    public SlotRanges WithoutOutdated(SlotRanges slots) => _state.DurableSlots.WithoutOutdated(slots);

    /// <inheritdoc/>
    public string? WhyNotDurable() => machine.Operate(clock(), static op => op.WhyNotDurable()) ?? Obstacle?.Invoke();

    /// <inheritdoc/>
    public bool IsClaimKnown() => machine.Operate(clock(), _ => _state.Role.IsClaimKnown());

    /// <inheritdoc/>
    public bool HasFitData() => machine.Operate(clock(), _ => Election.HasFitData(_state));

    /// <inheritdoc/>
    public void Ended(SlotRanges slots) => Step(() => _state.DurableSlots.End(slots));

    /// <inheritdoc/>
    public void Wait(ShardId shard) => StepDown(_state.Role.Wait);

    /// <inheritdoc/>
    public void Follow(ShardId shard, NodeId primary) => StepDown(() => _state.Role.Follow(primary));

    /// <inheritdoc/>
    public void Lead(ShardRecord record)
    {
        Step(() => _state.Role.Lead(record));
        RecordDecided?.Invoke(record);
    }

    /// <inheritdoc/>
    public void Leave() => StepDown(_state.Role.Leave);

    /// <summary>Stops serving slots that are about to move, or serves those again that have not moved.</summary>
    public void SetGiving(SlotSet slots, bool isGiving) => Step(() => _state.Role.SetGiving(slots, isGiving));

    /// <summary>CLUSTER ADDSLOTS on a member. <paramref name="done"/> gets null when the record has the slots, or an error.</summary>
    public void AddSlots(SlotSet slots, bool takesOver, Action<string?> done)
    {
        if (Role != MemberRole.Leading) done("Slots are added to a durable shard at its primary, while that serves");
        else if (_state.Refusals.WhyNotAdded(slots, takesOver) is { } refusal) done(refusal);
        else
        {
            if (takesOver) Step(() => _state.VoterChange.Lost.GiveUpOwners(slots));
            Shards!.AddSlots(_state.DurableSlots.WithNextGeneration(slots, takesOver), done);
        }
    }

    /// <summary>This member has accepted CLUSTER FAILOVER TAKEOVER.</summary>
    public void GiveUpSilentMembers() => Step(() => _state.VoterChange.Lost.GiveUpShard(_state.Myself));

    private Peer PeerOf(ClusterNode node) => new(
        node.Id, $"{node.Address}:{(node.Port != 0 ? node.Port : node.TlsPort)}", node.Machine, node.Primary?.Id ?? default,
        KnowsRecords: node.IsMyself || node.KnowsRecords,
        IsReachable: node.IsMyself || node is { Link.Up: true, IsSuspected: false, IsFailed: false },
        IsGone: node is { Refuses: true, InboundLink: null } && _state.Options.ClusterFastSuspicion)
    {
        Zone = node.Zone,
        LacksFloor = node is { KnowsRecords: true, HasVersion09Features: false },
        IsOfThisShard = node.ShardId == _state.Myself.ShardId,
        Priority = node.Services?.Priority is > 0 and int priority ? priority : null,
    };

    private void StepDown(Action change)
    {
        bool wasLeading = Role == MemberRole.Leading;
        Step(change);
        if (wasLeading) LeadEnded?.Invoke();
    }

    private void Step(Action change) => machine.Operate(clock(), _ =>
    {
        change();
        return true;
    });
}
