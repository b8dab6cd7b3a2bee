using System;
using System.Collections.Generic;
using Hexad.Access;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Migration;
using Hexad.Replicating;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Web;

/// <summary>The connections of monitoring tools to <c>metrics-port</c>.</summary>
public sealed class WebModule(
    NodeState node, ServingModule serving, UserTable users, Permissions permissions, ReplicationModule replication, ClusterModule? cluster,
    SlotMigrations? slotMigrations, Func<IInfoSections> info)
    : IModule
{
    private const int MaxConnections = 100;
    private const int MaxIdleMs = 90_000;

    // The one that was used longest ago is the first.
    private readonly List<WebConnection> _connections = [];

    /// <summary>The page for Prometheus.</summary>
    internal string Metrics() => new MetricsPage(node, serving, cluster, this).Text();

    /// <summary>The figures of this moment.</summary>
    public IInfoSections Info() => info();

    /// <inheritdoc/>
    public MonotonicMs NextWake
    {
        get
        {
            MonotonicMs idleUntil = _connections.Count == 0 ? new MonotonicMs(long.MaxValue) : _connections[0].UsedAt + MaxIdleMs;
            long asking = Math.Min(Peers.NextWake.Value, Math.Min(Calls.NextWake.Value, Queries.NextWake.Value));
            return new MonotonicMs(Math.Min(asking, Math.Min(idleUntil.Value, History.NextWake.Value)));
        }
    }

    /// <summary>What the other nodes report to the dashboard.</summary>
    public PeerReports Peers { get; } = new(node, serving, cluster);

    /// <summary>The figures of the last hour.</summary>
    internal NodeHistory History { get; } = new(node, serving, info);

    /// <summary>What all nodes should have in common.</summary>
    internal ConfigDigests Digests => new(node.Options, users);

    /// <summary>The keys of this node, for the key browser.</summary>
    internal KeyBrowser Keys { get; } = new(node, serving, users, permissions);

    /// <summary>The queries of viewers.</summary>
    internal IndexQueries Queries { get; } = new(node, serving);

    /// <summary>Asks the nodes that take calls; null outside cluster mode.</summary>
    public ReportCalls? Reports { get; set; }

    /// <summary>The questions of the page to nodes that take none.</summary>
    internal PeerCalls Calls { get; } = new(node, serving);

    /// <summary>Whether the node has the data of its shard.</summary>
    public Readiness Readiness { get; } = new(node, replication, cluster);

    /// <summary>The pages.</summary>
    public WebPages Pages => field ??= new(node, serving, users, permissions, replication, cluster, slotMigrations, this);

    /// <inheritdoc/>
    public void Start()
    {
    }

    /// <inheritdoc/>
    public void Tick()
    {
        Readiness.Tick();
        Peers.Tick(Reports);
        Calls.Tick();
        Queries.Tick();
        if (node.Phase == NodePhase.Ready || History.IsKept) History.Tick();
        while (_connections.Count > 0 && node.Now.Monotonic - _connections[0].UsedAt >= MaxIdleMs) _connections[0].Close(CloseMode.Now);
    }

    /// <summary>A client has connected. If there are too many, the one that was idle for longest makes room.</summary>
    public void Accept(Link link)
    {
        if (_connections.Count >= MaxConnections) _connections[0].Close(CloseMode.Now);
        var connection = new WebConnection(node, serving, this, link) { UsedAt = node.Now.Monotonic };
        link.Owner = connection;
        _connections.Add(connection);
    }

    /// <summary>A connection has sent a request.</summary>
    public void Used(WebConnection connection)
    {
        connection.UsedAt = node.Now.Monotonic;
        _connections.Remove(connection);
        _connections.Add(connection);
    }

    /// <summary>A connection is closed.</summary>
    public void Forget(WebConnection connection) => _connections.Remove(connection);
}
