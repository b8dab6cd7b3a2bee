// A cluster that stays one shard, and looks like a standalone server with replicas to its clients.
//
//   client port     no routing: the primary serves every key, and a node that may not be the primary refuses writes with READONLY
//   sentinel-port   names the primary (Sentinel/)
//   primary-port    leads to the primary (Relay/)
//
// The cluster elects as always. The keyspace has no slots, and a primary that serves has no condition set, so a call costs what it costs
// on a standalone node.
using System;
using System.Linq;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.SingleShard;

/// <summary>The node's part in a single shard; there is one with <c>cluster-single-shard yes</c> only.</summary>
public sealed class SingleShardModule : IModule, IRelayEnd
{
    internal const string NotPrimary = "Only the primary of the shard accepts this command";

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly ClusterModule _cluster;
    private readonly RequestedFailover _failover;
    private readonly FormerPrimary _former;
    private string _token = "";
    private bool _isLogRewritten;

    public SingleShardModule(NodeState node, ServingModule serving, ClusterModule cluster)
    {
        (_node, _serving, _cluster) = (node, serving, cluster);
        var view = new ShardView(node, cluster);
        _failover = new RequestedFailover(node, cluster, view);
        _former = new FormerPrimary(node, serving, cluster);
        PrimaryPort = new PrimaryPort(node, serving, cluster, this);
        Redelivery = new Redelivery(node, serving);
        serving.Atomic.Ended += AfterScript;
    }

    /// <summary>Schedules a rewrite of the append-only file, if there is one. False while another rewrite runs.</summary>
    public required Func<bool> TryRewriteLog { get; init; }

    /// <summary>Keeps the calls that the shard has observed.</summary>
    public required IObservationStore Store { get; init; }

    /// <summary>Carries out SENTINEL FAILOVER.</summary>
    internal RequestedFailover Failover => _failover;

    /// <summary>Leads clients to the primary.</summary>
    internal PrimaryPort PrimaryPort { get; }

    /// <summary>The clients that this node relays.</summary>
    public IRelay Relay => PrimaryPort;

    /// <summary>Puts back the jobs that workers may have missed.</summary>
    public Redelivery Redelivery { get; }

    /// <summary>Whether this node is the primary and takes writes.</summary>
    public bool IsServing { get; private set; }

    /// <inheritdoc/>
    public MonotonicMs NextWake => new(Math.Min(PrimaryPort.NextWake.Value, Math.Min(_failover.NextWake.Value, _former.NextWake.Value)));

    /// <inheritdoc/>
    public void Start()
    {
        _token = PrimaryPort.NewToken(_node);
        _node.Set(NodeConditions.NotPrimary, true);
    }

    /// <inheritdoc/>
    public void Tick()
    {
        PrimaryPort.Tick();
        if (_cluster.IsServingPrimary) Redelivery.Tick();
    }

    /// <summary>A client or a relay has connected to <c>primary-port</c>.</summary>
    public void Connected(Link link) => PrimaryPort.Accept(link);

    /// <summary>Closes the connections of these clients, if they are relayed or wait for a primary.</summary>
    public void EndRelays(Predicate<Link> isConcerned) => PrimaryPort.Disconnect(isConcerned);

    /// <summary>Calls follow: the lease may have ended, or another node may have taken over.</summary>
    public void BeforeCalls()
    {
        if (IsServing && !_cluster.IsServingPrimary) LookAtRole();
    }

    /// <summary>All inputs of an iteration have been taken: follows what the cluster has decided in it.</summary>
    public void EndBatch()
    {
        if (!_cluster.IsStarted) return;
        if (_cluster.Machine.HasMissedConversion) Stop();
        LookAtRole();
        _former.Look(IsServing);
        Redelivery.PutBackDue();
        CleanLog();
        _failover.Look();
        Announce();
        PrimaryPort.Look();
    }

    /// <summary>The error for a command that a single shard lacks, or hides from clients; null for others.</summary>
    public string? RefusalOf(CommandRow row, Session session)
    {
        bool isAboutSlots = row.Has(Traits.NeedsSlots | Traits.EmptiesSlots);
        if (row.Group != Group.Cluster && !isAboutSlots) return null;
        bool isHidden = (row.Flags & (Flags.Admin | Flags.NoAuth)) == 0 && (session.Flags & SessionFlags.SeesCluster) == 0;
        if (isHidden) return System.Text.Encoding.ASCII.GetString(ErrorReplies.ClusterDisabled);
        return isAboutSlots ? "ERR This cluster is a single shard (cluster-single-shard): its keys are not divided into hash slots" : null;
    }

    /// <summary>What would fail if the shard were converted now.</summary>
    internal string[] Warnings() => [.. ConversionCheck.Warnings(_node, _serving, _cluster)];

    internal string? WhyNoConversion(bool isForced) => !IsServing ? NotPrimary
        : !isForced && Warnings() is [_, ..] warnings ? $"{string.Join(". ", warnings)}. To convert all the same, add FORCE" : null;

    internal string? WhyNoCancel() => !IsServing ? NotPrimary
        : _cluster.Machine.Layout!.HasEnded ? "END cannot be called off: restart the nodes as a sharded cluster"
        : null;

    /// <summary>Why the shard cannot become an ordinary cluster now, or null.</summary>
    internal string? WhyNoEnd()
    {
        if (!IsServing) return NotPrimary;
        if (_node.Options.PrimaryPortShared) return "A single shard with primary-port-shared, as of hexad create, needs CONVERT";
        return OtherDatabaseWithKeys() is { } index ? $"Database {index} has keys. END keeps only database 0, and CONVERT all" : null;
    }

    // It knows no slots. As a primary, it would take writes for the keys of every shard.
    private void Stop()
    {
        _node.Host.Log(LogLevel.Warning, "The single shard of this node has become a sharded cluster. Start the node without "
            + $"cluster-single-shard and sentinel-port, and with cluster-databases {_node.Options.Databases}.");
        _node.Host.Exit(1);
    }

    private int? OtherDatabaseWithKeys()
    {
        for (int i = 1; i < _node.Databases.VisibleCount; i++)
            if (_node.Databases[i].KeyCount > 0) return i;
        return null;
    }

    // An ordinary cluster cannot load a log that selects another database, even one that is empty by now.
    private void CleanLog()
    {
        if (!_cluster.Machine.Layout!.HasEnded) return;
        _isLogRewritten = OtherDatabaseWithKeys() is null && (_isLogRewritten || TryRewriteLog());
    }

    // The calls that have waited behind it run before the end of the batch, which disconnects their clients.
    private void AfterScript()
    {
        if (IsServing && !_cluster.IsServingPrimary) _node.Set(NodeConditions.NotPrimary, true);
    }

    private void LookAtRole()
    {
        bool wasServing = IsServing;
        IsServing = _cluster.IsServingPrimary;
        _node.Set(NodeConditions.NotPrimary, !IsServing);
        if (wasServing != IsServing) Redelivery.RoleChanged(IsServing);
        _node.HasLostTerm = _cluster is { Routing.Role: MemberRole.Waiting, Machine.Myself.IsPrimary: true };
        // A new node is a primary until it joins, as a standalone server is.
        _node.DisownsPrimaryRole = !IsServing && (_cluster.Machine.Nodes.Count > 1 || _cluster.Machine.IsTakenForMember);
        if (wasServing && !IsServing) _former.Stopped();
        // A replica takes whatever its primary writes.
        if (!IsServing) _node.Databases.SelectableCount = _node.Databases.VisibleCount;
        if (!_cluster.Machine.Layout!.HasEnded || _node.Databases.SelectableCount == 1 || WhyNoEnd() is not null) return;
        _former.Disconnect(static session => session.Db.Index != 0);
        _node.Databases.SelectableCount = 1;
    }

    private void Announce()
    {
        int sentinelPort = SentinelModule.AnnouncedPort(_node.Options);
        if (_cluster.Machine.Myself.Services is { } before && before.Uses == ConversionCheck.UsesOf(_node)
            && (before.Successor, before.IsForced) == (_failover.Successor, _failover.IsForced)
            && (before.Priority, before.IsAnnounced) == (_node.Options.ReplicaPriority, _node.Options.ReplicaAnnounced)
            && (before.SentinelPort, before.PrimaryPort) == (sentinelPort, _node.Options.PrimaryPort))
            return;
        Announce(new ShardServices(sentinelPort, _node.Options.PrimaryPort, _token, _failover.Successor)
        {
            Priority = _node.Options.ReplicaPriority,
            IsAnnounced = _node.Options.ReplicaAnnounced,
            IsForced = _failover.IsForced,
            Uses = ConversionCheck.UsesOf(_node),
        });
    }

    private void Announce(ShardServices services) => _cluster.Machine.Operate(_node.Now, op => op.Offer(services));
}
