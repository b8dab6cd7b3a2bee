// A single shard becomes a sharded cluster node by node. A node that has not restarted yet has no slots, so it can neither make nor take
// the calls of the sharded port. Until the last one has restarted, all nodes therefore go on relaying to the primary:
//
//   single shard ─ CONVERT ─▶ each node restarts as a sharded one, and still relays ─ all have ─▶ each node serves its own clients
using System;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.SingleShard;

/// <summary>The <c>primary-port</c> of a sharded node while other members are still those of a single shard.</summary>
public sealed class ConvertedMember : IModule, IRelayEnd
{
    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly ClusterModule _cluster;
    private readonly PrimaryPort _relay;
    private bool _wasServing;

    public ConvertedMember(NodeState node, ServingModule serving, ClusterModule cluster)
    {
        (_node, _serving, _cluster) = (node, serving, cluster);
        _relay = new PrimaryPort(node, serving, cluster, this);
    }

    /// <summary>The clients that this node relays.</summary>
    public IRelay Relay => _relay;

    /// <summary>Puts back the jobs of relayed clients, too.</summary>
    public Redelivery Redelivery => (Redelivery)_serving.Redelivery!;

    /// <summary>Whether this node serves new clients itself.</summary>
    public bool IsServing => !IsConverting || _cluster.IsServingPrimary;

    /// <inheritdoc/>
    public MonotonicMs NextWake => _relay.NextWake;

    private bool IsConverting => _cluster.IsStarted && _cluster.Machine.Layout is not null;

    /// <inheritdoc/>
    public void Start()
    {
    }

    /// <inheritdoc/>
    public void Tick() => _relay.Tick();

    /// <summary>A client or a relay has connected.</summary>
    public void Connected(Link link)
    {
        Announce();
        if (IsConverting) _relay.Accept(link);
        else _serving.Sessions.Accept(link);
    }

    /// <inheritdoc cref="SingleShardModule.EndRelays"/>
    public void EndRelays(Predicate<Link> isConcerned) => _relay.Disconnect(isConcerned);

    /// <summary>Follows what the cluster has decided in this iteration.</summary>
    public void EndBatch()
    {
        Announce();

        // The next primary may be one of those without slots.
        if (_wasServing && !IsServing)
        {
            foreach (Session session in _serving.Sessions.ToArray())
                if (session.Link?.Listener is { LeadsToPrimary: true }) _serving.Sessions.Dismiss(session);
        }

        _wasServing = IsServing;
        _relay.Look();
    }

    private void Announce()
    {
        if (!IsConverting) return;
        ShardServices? before = _cluster.Machine.Myself.Services;
        int sentinelPort = SentinelModule.AnnouncedPort(_node.Options);
        if (before?.SentinelPort != sentinelPort) Offer((before ?? NewServices()) with { SentinelPort = sentinelPort });
    }

    private void Offer(ShardServices services) => _cluster.Machine.Operate(_node.Now, op => op.Offer(services));

    private ShardServices NewServices() =>
        new(SentinelPort: 0, _node.Options.PrimaryPort, PrimaryPort.NewToken(_node), default) { Priority = _node.Options.ReplicaPriority };
}
