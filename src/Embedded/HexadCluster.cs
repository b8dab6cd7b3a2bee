using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Net;
using System.Text;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Cluster;
using Hexad.Core;

namespace Hexad.Embedded;

/// <summary>
/// A Redis Cluster inside this process, for tests. Its nodes are real: they talk to each other over TCP, replicate, and fail over. Each
/// uses a free port on a loopback address. Several clusters can run side by side.
/// <code>
/// await using var cluster = await HexadCluster.StartAsync(shards: 3, replicasPerShard: 1);
/// var redis = await ConnectionMultiplexer.ConnectAsync(cluster.Configuration);
/// await cluster.KillPrimaryAsync(shard: 0);
/// </code>
/// If a node fails because of a bug, the process goes on: the cluster stops, and the next call and <see cref="DisposeAsync"/> throw a
/// <see cref="HexadException"/> with the report.
/// </summary>
public sealed class HexadCluster : IAsyncDisposable
{
    private const int MaxNodes = 200;
    private const int MinDurableNodes = 3;
    private readonly KeyGroups _keyGroups;
    private const int LookEveryMs = 5;

    private readonly int _shards;
    private readonly int _replicasPerShard;
    private readonly HexadClusterOptions _options = new();
    private readonly NodeGroup _group;

    /// <summary>Prepares a cluster, which <see cref="StartAsync(CancellationToken)"/> starts.</summary>
    /// <param name="shards">The number of primaries, which share the slots.</param>
    /// <param name="replicasPerShard">The number of replicas of each primary.</param>
    /// <param name="configure">Changes the options.</param>
    public HexadCluster(int shards = 3, int replicasPerShard = 1, Action<HexadClusterOptions>? configure = null)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(shards);
        ArgumentOutOfRangeException.ThrowIfNegative(replicasPerShard);
        ArgumentOutOfRangeException.ThrowIfGreaterThan((long)shards * (replicasPerShard + 1L), MaxNodes, nameof(shards));
        (_shards, _replicasPerShard) = (shards, replicasPerShard);
        configure?.Invoke(_options);
        if (_options.NodeTimeout.TotalMilliseconds is < 1 or > int.MaxValue)
            throw new ArgumentException("The option NodeTimeout must be between a millisecond and 24 days.");
        if (_options.Durable && shards * (replicasPerShard + 1) < MinDurableNodes)
            throw new ArgumentException($"A durable cluster needs {MinDurableNodes} nodes or more, so that a majority outlives each one.");
        if (_options is { LogsChanges: true, Durable: false }) throw new ArgumentException("The option LogsChanges needs Durable.");
        if (_options.SingleShard && shards != 1) throw new ArgumentException("The option SingleShard needs shards: 1.", nameof(shards));
        if (!KeyGroups.TryParse(string.Join(';', _options.KeyGroups), out KeyGroups? groups, out string? error))
            throw new ArgumentException($"{error}.");
        (_group, _keyGroups) = (new NodeGroup(_options), groups);
    }

    /// <summary>
    /// The addresses of the nodes, for clients such as StackExchange.Redis: <c>127.0.0.2:41001,127.0.0.3:41003</c>. Nodes that have ended
    /// or are paused are left out, because a client may wait for them. If the nodes have primary ports, it names these.
    /// </summary>
    public string Configuration => ConnectionText.Of(Group.Nodes, _options.Password);

    /// <summary>All nodes: the first primaries in the order of their shards, then their replicas.</summary>
    public IReadOnlyList<HexadNode> Nodes => Group.Nodes;

    private NodeGroup Group => _group.Nodes.Count > 0 ? _group : throw new InvalidOperationException("The cluster has not been started.");

    /// <summary>Starts a cluster. Returns when all slots are served, and all replicas have the data of their primary.</summary>
    /// <param name="shards">The number of primaries, which share the slots.</param>
    /// <param name="replicasPerShard">The number of replicas of each primary.</param>
    /// <param name="configure">Changes the options.</param>
    public static async Task<HexadCluster> StartAsync(int shards = 3, int replicasPerShard = 1,
        Action<HexadClusterOptions>? configure = null)
    {
        var cluster = new HexadCluster(shards, replicasPerShard, configure);
        await cluster.StartAsync(CancellationToken.None).ConfigureAwait(false);
        return cluster;
    }

    /// <summary>Starts the cluster. Returns when all slots are served, and all replicas have the data of their primary.</summary>
    /// <param name="cancellationToken">Gives up, and stops what has been started.</param>
    public async Task StartAsync(CancellationToken cancellationToken = default)
    {
        if (_group.Nodes.Count > 0) throw new InvalidOperationException("The cluster has been started already.");
        try
        {
            _group.Create(_shards * (_replicasPerShard + 1), _shards, firstAddress: 2);
            string[] files = NewCluster.Files([.. _group.Nodes.Select(static node => node.Describe())], _shards);
            for (int i = 0; i < files.Length; i++) _group.Nodes[i].NodeList = NewCluster.WithKeyGroups(files[i], _keyGroups);
            await Task.WhenAll(_group.Nodes.Select(static node => node.StartAsync())).ConfigureAwait(false);
            await WaitAsync(cancellationToken).ConfigureAwait(false);
            if (!_options.Durable) return;
            await Task.WhenAll(_group.Nodes.GroupBy(static node => node.Shard)
                .Select(members => DurableStart.SwitchOnAsync(members, _options.Patience, cancellationToken))).ConfigureAwait(false);
            await WaitAsync(cancellationToken).ConfigureAwait(false);
            if (!_options.LogsChanges) return;
            await ChangesStart.SwitchOnAsync(_group.Nodes, _options.Patience, cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            await _group.CleanUpAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>The same as <see cref="Configuration"/>.</summary>
    public string GetConnectionString() => Configuration;

    /// <summary>Returns the node that is the primary of a shard at the moment.</summary>
    public async Task<HexadNode> GetPrimaryAsync(int shard)
    {
        Group.Check();
        ArgumentOutOfRangeException.ThrowIfNegative(shard);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(shard, _shards);
        NodeView[] views = await LookAsync().ConfigureAwait(false);
        // After a failover, the old primary may not have heard of it yet.
        return views.Where(view => view.Node.Shard == shard && view.ServesSlots).MaxBy(static view => view.Epoch)?.Node
            ?? throw new InvalidOperationException($"Shard {shard} has no primary at the moment.");
    }

    /// <summary>
    /// Kills the primary of a shard, like <c>kill -9</c>, and waits until a replica has taken over and all slots are served again. Returns
    /// the killed node, which can be started again. To see how your code behaves in between, use <see cref="HexadNode.KillAsync"/>.
    /// </summary>
    /// <exception cref="InvalidOperationException">No replica could take over. Nothing has been killed.</exception>
    public async Task<HexadNode> KillPrimaryAsync(int shard)
    {
        if (_replicasPerShard == 0) throw new InvalidOperationException("The cluster has no replicas that could take over.");
        if (_shards == 1 && _replicasPerShard == 1)
        {
            throw new InvalidOperationException("A cluster of two nodes cannot fail over: neither can know whether the other one is dead "
                + "or unreachable. Use two replicas, or more shards.");
        }

        ArgumentOutOfRangeException.ThrowIfNegative(shard);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(shard, _shards);
        Group.Check();
        if (WhyNoFailover(await LookAsync().ConfigureAwait(false), shard) is { } reason) throw new InvalidOperationException(reason);
        // A replica that has just started cannot be elected before it has synchronized.
        await WaitUntilHealthyAsync().ConfigureAwait(false);
        HexadNode primary = await GetPrimaryAsync(shard).ConfigureAwait(false);
        await primary.KillAsync().ConfigureAwait(false);
        await WaitUntilHealthyAsync().ConfigureAwait(false);
        return primary;
    }

    /// <summary>
    /// Cuts the network between these nodes and all others; packets are lost without an error. Clients still reach every node. Replaces an
    /// earlier partition.
    /// </summary>
    public async Task IsolateAsync(params HexadNode[] nodes)
    {
        Group.Check();
        await Group.IsolateAsync(nodes).ConfigureAwait(false);
    }

    /// <summary>Ends the partition of the network.</summary>
    public Task ReconnectAsync() => IsolateAsync();

    /// <summary>
    /// Waits until all slots are served, and every replica has the data of its primary. Nodes that have been killed, paused or isolated do
    /// not count.
    /// </summary>
    /// <exception cref="TimeoutException">That took longer than <see cref="HexadClusterOptions.Patience"/>.</exception>
    public Task WaitUntilHealthyAsync() => WaitAsync(CancellationToken.None);

    /// <summary>Stops all nodes at once and deletes their files.</summary>
    /// <exception cref="HexadException">A node had failed.</exception>
    public ValueTask DisposeAsync() => _group.DisposeAsync();

    // The views are those of the nodes that run, and are neither paused nor isolated.
    private string? WhyNoFailover(NodeView[] views, int shard)
    {
        // A replica may have migrated to another shard.
        int ShardOf(NodeView view) => (Array.Find(views, other => other.Id == view.Primary) ?? view).Node.Shard;
        ILookup<int, NodeView> members = views.ToLookup(ShardOf);
        for (int other = 0; other < _shards; other++)
            if (!members.Contains(other)) return $"Shard {other} has no primary: its nodes have ended, or are paused or isolated.";
        if (members[shard].Count() < 2)
            return $"Shard {shard} has no replica that could take over: its other nodes have ended, or are paused or isolated.";
        NodeView? primary = members[shard].Where(static view => view.ServesSlots).MaxBy(static view => view.Epoch);
        if (!members[shard].Any(view => view.MayBeElected && !ReferenceEquals(view, primary)))
            return $"Shard {shard} has no replica that could take over: cluster-replica-no-failover is set, or replica-priority is 0.";
        return views.Length > 2 ? null : "Only one node would be left, which is no majority that could elect it.";
    }

    private async Task WaitAsync(CancellationToken cancellationToken)
    {
        long start = Stopwatch.GetTimestamp();
        while (true)
        {
            Group.Check();
            NodeView[] views = await LookAsync().ConfigureAwait(false);
            if (NodeView.IsHealthy(views)) return;
            if (Stopwatch.GetElapsedTime(start) > _options.Patience)
            {
                var text = new StringBuilder($"The cluster is not healthy after {_options.Patience.TotalSeconds:0.#} s:");
                foreach (NodeView view in views) text.Append('\n').Append(view);
                throw new TimeoutException(text.ToString());
            }

            await Task.Delay(LookEveryMs, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<NodeView[]> LookAsync()
    {
        IEnumerable<HexadNode> counted = Group.Nodes.Where(node => !Group.Isolated.Contains(node.Number));
        NodeView?[] views = await Task.WhenAll(counted.Select(static node => node.AskAsync(asked => NodeView.Of(node, asked))))
            .WaitAsync(_options.Patience).ConfigureAwait(false);
        return [.. views.OfType<NodeView>()];
    }
}
