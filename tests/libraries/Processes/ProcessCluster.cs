using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;

namespace Hexad.Processes;

/// <summary>Several servers in cluster mode, each a process, in one folder that goes with them.</summary>
public sealed class ProcessCluster : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-cluster-").FullName;
    private readonly List<ServerProcess> _nodes = [];

    /// <summary>The nodes, in the order in which they were added.</summary>
    public IReadOnlyList<ServerProcess> Nodes => _nodes;

    /// <summary>Six on 127.0.0.1, three primaries and their replicas, made this moment: their links may not stand yet.</summary>
    public static ProcessCluster OfSix(string[] program, string[] client, int firstPort, int nodeTimeoutMs) =>
        Of(program, client, firstPort, nodes: 6, replicas: 1, nodeTimeoutMs);

    /// <summary>A cluster on 127.0.0.1, made this moment: its links may not stand yet.</summary>
    /// <param name="program">The words that start a server.</param>
    /// <param name="client">The words that start the client that has the cluster tool.</param>
    /// <param name="replicas">How many each primary has.</param>
    public static ProcessCluster Of(
        string[] program, string[] client, int firstPort, int nodes, int replicas, int nodeTimeoutMs, int limitMs = Patience.UsualMs)
    {
        var cluster = new ProcessCluster();
        try
        {
            for (int i = 0; i < nodes; i++) cluster.Add(program, "127.0.0.1", firstPort + i, nodeTimeoutMs);
            cluster.Start();
            cluster.Create(client, nodes, replicas, limitMs);
            return cluster;
        }
        catch
        {
            cluster.Dispose();
            throw;
        }
    }

    /// <summary>Adds a node that does not run yet.</summary>
    public ServerProcess Add(string[] program, string host, int port, int nodeTimeoutMs)
    {
        ServerProcess node = ServerProcess.At(program, FolderOf(host, port), host, port, InCluster(nodeTimeoutMs));
        _nodes.Add(node);
        return node;
    }

    /// <summary>Adds a node that does not run yet and is asked over a unix socket, since its address is in another network.</summary>
    public ServerProcess AddBehindSocket(string[] program, string host, int port, int nodeTimeoutMs)
    {
        string folder = FolderOf(host, port), socket = Path.Combine(folder, "socket");
        var node = new ServerProcess(
            [.. program, .. ServerProcess.Options(folder, host, port), .. InCluster(nodeTimeoutMs), "--unixsocket", socket],
            folder, new Endpoint(host, port, socket));
        _nodes.Add(node);
        return node;
    }

    /// <summary>Starts all that do not run and waits until they answer.</summary>
    public void Start()
    {
        List<ServerProcess> down = _nodes.FindAll(static n => !n.Runs);
        foreach (ServerProcess node in down) node.Start();
        foreach (ServerProcess node in down) node.AwaitAnswer();
    }

    /// <summary>Makes a cluster of the first <paramref name="count"/> nodes with a cluster tool.</summary>
    /// <param name="client">The words that start the client that has the tool.</param>
    public void Create(string[] client, int count, int replicas, int limitMs = Patience.UsualMs)
    {
        string[] words =
        [
            .. client[1..], "--cluster", "create", .. _nodes.Take(count).Select(static n => n.Address),
            "--cluster-replicas", replicas.ToString(CultureInfo.InvariantCulture), "--cluster-yes",
        ];
        Outcome created = Shell.Run(client[0], words, limitMs: limitMs);
        if (created.Code != 0) throw new InvalidOperationException($"The cluster could not be made: {created}");
    }

    /// <summary>Waits until all say that all is well, all know each other's roles, and every replica is in step.</summary>
    public void AwaitHealth() => Patience.Until(() => _nodes.TrueForAll(IsWell) && _nodes.Select(RolesAt).Distinct().Count() == 1,
        "the cluster is healthy", explanation: Views);

    /// <summary>Whether each replica has its link, and all that its primary had written before this call.</summary>
    public bool HaveReplicasCaughtUp() => _nodes.TrueForAll(node => node.Field("role", "INFO", "replication") == "master"
        || (_nodes.Find(other => $"{other.Port}" == node.Field("master_port", "INFO", "replication")) is { } primary
            && long.TryParse(primary.Field("master_repl_offset", "INFO", "replication"), CultureInfo.InvariantCulture, out long written)
            && node.Field("master_link_status", "INFO", "replication") == "up"
            && long.TryParse(node.Field("slave_repl_offset", "INFO", "replication"), CultureInfo.InvariantCulture, out long applied)
            && applied >= written));

    /// <summary>What every node says about all.</summary>
    public string Views()
    {
        var text = new StringBuilder();
        foreach (ServerProcess node in _nodes)
            text.Append(CultureInfo.InvariantCulture, $"{node.Address}\n{node.Ask("CLUSTER", "NODES")}\n");
        return text.ToString();
    }

    public void Dispose()
    {
        // All at once: nodes that outlive others are busy with their failure.
        foreach (ServerProcess node in _nodes) node.BeginKill();
        foreach (ServerProcess node in _nodes) node.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static string[] InCluster(int nodeTimeoutMs) =>
        ["--save", "", "--cluster-enabled", "yes", "--cluster-node-timeout", nodeTimeoutMs.ToString(CultureInfo.InvariantCulture)];

    // Each id with that of its primary. A node in the handshake counts as known, but has a random id.
    private static string RolesAt(ServerProcess node) => string.Join('\n', node.Ask("CLUSTER", "NODES").Split('\n')
        .Select(static line => line.Split(' ') is [var id, _, _, var primary, ..] ? $"{id} {primary}" : line)
        .Order(StringComparer.Ordinal));

    private string FolderOf(string host, int port) => Path.Combine(_folder, $"{host}-{port}");

    private bool IsWell(ServerProcess node) =>
        node.Field("cluster_state", "CLUSTER", "INFO") == "ok"
        && node.Field("cluster_known_nodes", "CLUSTER", "INFO") == _nodes.Count.ToString(CultureInfo.InvariantCulture)
        && !node.Ask("CLUSTER", "NODES").Contains("fail", StringComparison.Ordinal)
        && (node.Field("role", "INFO", "replication") == "master" || node.Field("master_link_status", "INFO", "replication") == "up");
}
