using System;
using System.IO;
using System.Net;
using System.Security.Cryptography;
using System.Threading;
using System.Threading.Tasks;

using Hexad.Cluster;
using Hexad.Core;
using Hexad.Engine;
using Hexad.Host.Sockets;
using Hexad.Options;

namespace Hexad.Embedded;

/// <summary>A node of an embedded cluster, or an embedded server. It can be killed, stopped, paused and started again.</summary>
public sealed class HexadNode
{
    private const string DurableTimeout = "cluster-durable-timeout";
    private readonly NodeGroup _group;
    private readonly string _folder;
    private readonly int _busPort;
    private readonly Lock _gate = new();
    private NodeSockets? _sockets;
    private NodeRun? _run;
    private TaskCompletionSource? _resumed;

    internal HexadNode(NodeGroup group, int number, IPAddress address, int shard)
    {
        (_group, Number, Address, Shard) = (group, number, address, shard);
        _folder = Directory.CreateDirectory(Path.Combine(group.Folder, $"node-{number}")).FullName;
        _sockets = NewSockets();
        Port = _sockets.Reserve(address);
        if (group.Options is HexadClusterOptions) _busPort = _sockets.Reserve(address);
        if (group.Options is HexadClusterOptions { SingleShard: true })
            (PrimaryPort, SentinelPort) = (_sockets.Reserve(address), _sockets.Reserve(address));
        else if (group.Options is HexadClusterOptions { OneServer: true }) PrimaryPort = _sockets.Reserve(address);
    }

    /// <summary>The IP address at which clients connect.</summary>
    public string Host => Address.ToString();

    /// <summary>The port at which clients connect.</summary>
    public int Port { get; }

    /// <summary>
    /// In a single shard, or with <see cref="HexadClusterOptions.OneServer"/>: the port at which this node serves all keys; else null.
    /// </summary>
    public int? PrimaryPort { get; }

    /// <summary>In a single shard, the port at which this node answers as a sentinel for <c>mymaster</c>; else null.</summary>
    public int? SentinelPort { get; }

    /// <summary>Address and port.</summary>
    public IPEndPoint EndPoint => new(Address, Port);

    /// <summary>The shard that the node belongs to, counted from 0.</summary>
    public int Shard { get; }

    /// <summary>Whether the node has been started and has not ended. A paused node is running, too.</summary>
    public bool IsRunning => _run is { Ended.IsCompleted: false };

    /// <summary>Whether <see cref="PauseAsync"/> has stopped the node.</summary>
    public bool IsPaused => _resumed is not null;

    /// <summary>Its index in its group.</summary>
    internal int Number { get; }

    internal IPAddress Address { get; }

    internal string ConfigFile => Path.Combine(_folder, "nodes.conf");

    /// <summary>The <c>nodes.conf</c> of the first start.</summary>
    internal string? NodeList { get; set; }

    /// <summary>Starts the node again after it has ended, with the files that it has written. Returns when it serves clients.</summary>
    public async Task StartAsync()
    {
        Task ready;
        lock (_gate)
        {
            // A group that ends after this check finds the run.
            _group.Check();
            if (IsRunning) throw new InvalidOperationException($"The node {this} is running already.");
            NodeOptions options = Configure();
            if (NodeList is not null)
                File.WriteAllText(ConfigFile, options.IsSharded ? NodeList : NewCluster.AsSingleShard(NodeList, options.Databases));
            NodeList = null;
            // A pause may have come too late for the last run.
            _resumed = null;
            NodeSockets sockets = _sockets ?? NewSockets();
            _sockets = null;
            sockets.Cut(_group.UnreachableFrom(this));
            _run = new NodeRun(ToString(), options, sockets, _group.Clock, _group.Logger, _group.Fail);
            ready = _run.Ready;
        }

        await ready.ConfigureAwait(false);
    }

    /// <summary>
    /// Kills the node, like <c>kill -9</c>: connections break, nothing is saved, and writes that no replica has yet are lost. Returns when
    /// it has ended, before other nodes notice it.
    /// </summary>
    public async Task KillAsync()
    {
        _group.Check();
        await EndAsync().ConfigureAwait(false);
        _group.Check();
    }

    /// <summary>
    /// Stops the node in order, like SIGTERM: a primary first hands its slots over to a replica. Returns when it has ended.
    /// </summary>
    public async Task StopAsync()
    {
        _group.Check();
        await ResumeAsync().ConfigureAwait(false);
        if (_run is { } run) await run.Stop().ConfigureAwait(false);
        _group.Check();
    }

    /// <summary>
    /// Stops the node from doing anything, like SIGSTOP: its connections stay open, and nobody gets a reply. After
    /// <see cref="HexadClusterOptions.NodeTimeout"/>, the other nodes take it for dead.
    /// </summary>
    public async Task PauseAsync()
    {
        _group.Check();
        Task resumed;
        lock (_gate)
        {
            if (!IsRunning || IsPaused) throw new InvalidOperationException($"The node {this} is not running, or paused already.");
            _resumed = new TaskCompletionSource();
            resumed = _resumed.Task;
        }

        await _run!.Pause(resumed).ConfigureAwait(false);
    }

    /// <summary>Lets a paused node continue. It then finds the requests that clients have sent meanwhile.</summary>
    public Task ResumeAsync()
    {
        lock (_gate)
        {
            _resumed?.SetResult();
            _resumed = null;
        }

        return Task.CompletedTask;
    }

    internal NewNode Describe() => new(RandomNumberGenerator.GetHexString(HexId.TextLength, lowercase: true), Host, Port, _busPort);

    /// <summary>Address and port.</summary>
    public override string ToString() => $"{Host}:{Port}";

    /// <summary>Runs something on the thread of the node, between two steps. Null if the node does not serve, or is paused.</summary>
    internal async Task<T?> AskAsync<T>(Func<Node, T> question)
        where T : class =>
        _run is { Ended.IsCompleted: false, Ready.IsCompletedSuccessfully: true } run && !IsPaused
            ? await run.Ask(question).ConfigureAwait(false)
            : null;

    /// <summary>Applies the partition of the group. A paused node does so before anything else when it continues.</summary>
    internal Task FollowPartitionAsync() => IsRunning ? _run!.Cut(_group.UnreachableFrom(this), wait: !IsPaused) : Task.CompletedTask;

    /// <summary>Kills the node, if it runs, and frees everything that it has.</summary>
    internal Task EndAsync() => Abandon()?.Ended ?? Task.CompletedTask;

    /// <summary>Kills the node without waiting for its end. Returns its last run; null if it was never started.</summary>
    internal NodeRun? Abandon()
    {
        lock (_gate)
        {
            _sockets?.Dispose();
            _sockets = null;
            _ = _run?.Kill();
            _ = ResumeAsync();
            return _run;
        }
    }

    private NodeSockets NewSockets() => new(SocketLayer.Create(), _group.Switchboard, Number);

    private NodeOptions Configure()
    {
        string own = $"bind {Host}\nport {Port}\n";
        if (_group.Options is HexadClusterOptions cluster)
            own += $"cluster-enabled yes\ncluster-port {_busPort}\ncluster-node-timeout {(int)cluster.NodeTimeout.TotalMilliseconds}\n";
        if (_group.Options is HexadClusterOptions { Durable: true } durable && !durable.Settings.ContainsKey(DurableTimeout))
            own += $"{DurableTimeout} {(int)durable.NodeTimeout.TotalMilliseconds}\n";
        if (_group.Options is HexadClusterOptions { LogsChanges: true } logging && !logging.Settings.ContainsKey("appendonly"))
            own += "appendonly yes\n";
        if (PrimaryPort is not null) own += $"primary-port {PrimaryPort}\n";
        if (SentinelPort is not null) own += $"cluster-single-shard yes\nsentinel-port {SentinelPort}\n";
        NodeOptions options = _group.Options.Build(own);
        if (!Platform.IsNative && _group.Options is HexadClusterOptions && string.IsNullOrEmpty(options.ClusterMachine))
            options.ClusterMachine = $"machine-{Number}";
        options.Directory = _folder;
        return options;
    }
}
