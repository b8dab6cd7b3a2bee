using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;

namespace Hexad.Processes;

/// <summary>A durable cluster of processes, with a load balancer before its <c>primary-port</c>.</summary>
public sealed class Region : IDisposable
{
    private const int ToolLimitMs = 120_000;
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-region-").FullName;
    private readonly List<ServerProcess> _nodes = [];
    private readonly List<int> _primaryPorts = [];
    private readonly string _program;
    private readonly string[] _options;

    /// <summary>Starts the nodes, and makes a cluster of them.</summary>
    public Region(string program, int shards, int replicas, params string[] options)
    {
        (_program, _options) = (program, options);
        Balancer = new LoadBalancer(_primaryPorts);
        try
        {
            for (int i = 0; i < shards * (replicas + 1); i++) Add();
            Start();
            Succeed(["create", .. _nodes.Select(static node => node.Address), "--cluster-replicas", $"{replicas}", "--cluster-durable"]);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>The nodes, in the order in which they were added.</summary>
    public IReadOnlyList<ServerProcess> Nodes => _nodes;

    /// <summary>Those that are primaries now.</summary>
    public ServerProcess[] Primaries => [.. _nodes.Where(static node => node.Field("role", "INFO", "replication") == "master")];

    /// <summary>The ordinary address of a node that runs.</summary>
    public string Address => _nodes.First(static node => node.Runs).Address;

    /// <summary>The <c>primary-port</c> of each node.</summary>
    public IReadOnlyList<int> PrimaryPorts => _primaryPorts;

    /// <summary>The way from other regions to this one.</summary>
    public LoadBalancer Balancer { get; }

    /// <summary>Adds a node that does not run yet.</summary>
    public ServerProcess Add()
    {
        int port = FreePorts.Take(2);
        _primaryPorts.Add(port + 1);
        _nodes.Add(ServerProcess.At([_program, "server"], Path.Combine(_folder, $"{port}"), "127.0.0.1", port,
        [
            "--save", "", "--cluster-enabled", "yes", "--appendonly", "yes", "--appendfsync", "always", "--primary-port", $"{port + 1}",
            .. _options,
        ]));
        return _nodes[^1];
    }

    /// <summary>Starts all nodes that do not run, and waits until they answer.</summary>
    public void Start()
    {
        List<ServerProcess> down = _nodes.FindAll(static node => !node.Runs);
        foreach (ServerProcess node in down) node.Start();
        foreach (ServerProcess node in down) node.AwaitAnswer();
    }

    /// <summary>Kills all nodes at once.</summary>
    public void Kill()
    {
        List<ServerProcess> running = _nodes.FindAll(static node => node.Runs);
        foreach (ServerProcess node in running) node.BeginKill();
        foreach (ServerProcess node in running) node.AwaitEnd();
    }

    /// <summary>Waits until <c>check</c> finds nothing.</summary>
    public void AwaitHealth() =>
        Patience.Until(() => Tool("check", Address).Code == 0, "the cluster is healthy", explanation: () => $"{Tool("check", Address)}");

    /// <summary>Runs the cluster tool, which asks no question.</summary>
    public Outcome Tool(params string[] arguments) => Shell.Run("/usr/bin/env",
        [$"XDG_STATE_HOME={_folder}", _program, "cli", "--cluster", .. arguments, "--cluster-yes"], limitMs: ToolLimitMs);

    /// <summary>The same for a run that must succeed; returns its output.</summary>
    public string Succeed(params string[] arguments) => Tool(arguments) is var outcome && outcome.Code == 0 ? outcome.Output
        : throw new InvalidOperationException($"{string.Join(' ', arguments)}: {outcome}");

    public void Dispose()
    {
        Balancer.Dispose();
        Kill();
        foreach (ServerProcess node in _nodes) node.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
