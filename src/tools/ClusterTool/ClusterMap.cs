using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>The nodes of a cluster that can be reached, starting with the one that was specified.</summary>
public sealed class ClusterMap : IDisposable
{
    private const int SlowLoadMs = 1000, MaxParallelDials = 128;

    private readonly List<ClusterNode> _nodes = [];
    private readonly Credentials _credentials;

    private ClusterMap(Credentials credentials) => _credentials = credentials;

    /// <summary>The nodes that can be reached.</summary>
    public IReadOnlyList<ClusterNode> Nodes => _nodes;

    /// <summary>The primaries among them.</summary>
    public IEnumerable<ClusterNode> Masters => _nodes.Where(n => !n.IsReplica && !n.IsSpareOfSingleShard);

    /// <summary>Whether slots await the restore of their lost keys.</summary>
    public bool HasClosedSlots => Nodes.Any(static node => node.HasClosedSlots);

    /// <summary>How the operator makes room for more keys.</summary>
    public string MemoryAdvice => _nodes[0].IsSingleShard ? "Raise maxmemory" : "Raise maxmemory or add shards";

    /// <summary>The number of primaries that cannot be reached.</summary>
    public int UnreachableMasters { get; private set; }

    /// <summary>The nodes that the first one knows, but that cannot be used.</summary>
    public IEnumerable<NodeView> Missing => _nodes[0].Others.Where(view => !view.InHandshake && Find(view.Id) is null);

    /// <summary>Why those of them that respond cannot be used, by address.</summary>
    public Dictionary<string, Absence> Absences { get; } = [];

    /// <summary>Whether this is a single node without slots, as before <c>create</c>.</summary>
    public bool IsUnformed => _nodes is [{ Others.Count: 0, Slots.Count: 0 }];

    /// <summary>A text that identifies the cluster as long as no node is added or removed: the smallest id.</summary>
    public string Identity => _nodes.SelectMany(static node => node.Others.Append(node.View))
        .Where(static view => !view.InHandshake).Min(static view => view.Id)!;

    /// <summary>Loads a cluster from one of its nodes, or from its <c>primary-port</c>; null after an error, which is printed.</summary>
    public static ClusterMap? Load(Endpoint endpoint, ClusterLog log, Credentials credentials) =>
        From(ClusterNode.LoadAny(endpoint, log, credentials), log, credentials);

    /// <summary>The same without waiting for the nodes that count as failed, so <see cref="Absences"/> lacks them.</summary>
    public static ClusterMap? LoadLiving(Endpoint endpoint, ClusterLog log, Credentials credentials) =>
        From(ClusterNode.LoadAny(endpoint, log, credentials), log, credentials, skips: static view => view.IsGone);

    /// <summary>The same for nodes without a log. The result is null exactly if there is an error.</summary>
    public static ClusterMap? Load(Endpoint endpoint, Credentials credentials, out ClusterError? error, Predicate<NodeView>? skips = null)
    {
        ClusterMap? map = From(NodeLoader.LoadAny(endpoint, credentials, out error), log: null, credentials, skips);
        if (map is null) error ??= new ClusterError("A node that has just been promoted does not answer.", FailureCode.ReplyLost);
        return map;
    }

    /// <summary>The same from a loaded node, which the map then owns; null without one.</summary>
    public static ClusterMap? From(ClusterNode? start, ClusterLog? log, Credentials credentials, Predicate<NodeView>? skips = null)
    {
        if (start is null) return null;
        var map = new ClusterMap(credentials);
        map._nodes.Add(start);
        long startMs = Ambient.NowMs;
        Queue<Task<ClusterNode?>> dials = [];
        foreach ((int index, NodeView view) in start.Others.Index())
        {
            // After a silent node, the rest are dialed in parallel, so that their timeouts do not add up.
            if (dials.Count == 0 && Ambient.NowMs - startMs > SlowLoadMs)
                dials = new(start.Others.Skip(index).Take(MaxParallelDials).Select(other => Ambient.Start(() => Dial(other))));
            ClusterNode? node = dials.Count > 0 ? Ambient.ResultOf(dials.Dequeue()) : Dial(view);
            if ((node is not null && map.TryAdd(view, node, log)) || view.IsSlave) continue;
            map.UnreachableMasters++;
        }

        if (!map.ReloadPromoted())
        {
            map.Dispose();
            return null;
        }

        if (start.HasClosedSlots || start.IsPausedForRestore) map._nodes.ForEach(static node => node.DeclareTool());
        map.CountReplicas(log);
        return map;

        ClusterNode? Dial(NodeView view) => view.Host.Length == 0 || view.Port == 0 || skips?.Invoke(view) == true
            ? null : ClusterNode.Dial(new Endpoint(view.Host, view.Port), log, credentials);
    }

    /// <summary>The node with this id, or with this address, which users have at hand more often; null if there is none.</summary>
    public ClusterNode? Find(string id) => _nodes.Find(n => n.Id.Equals(id, StringComparison.OrdinalIgnoreCase) || n.Address == id);

    /// <summary>
    /// The node that a user means by an id or an address; null if there is none. An address that the cluster does not use, such as a host
    /// name or a forwarded port, is asked for its id.
    /// </summary>
    public ClusterNode? Resolve(string name)
    {
        if (Find(name) is { } found) return found;
        if (_nodes.SelectMany(static node => node.Others).FirstOrDefault(view => view.Address == name) is { } known) return Find(known.Id);
        return ClusterNode.IdAt(name, _credentials, out _) is { } id ? Find(id) : null;
    }

    /// <summary>The first node whose id starts with this text; null if there is none.</summary>
    public ClusterNode? FindAbbreviated(string start) => _nodes.Find(n => n.Id.StartsWith(start, StringComparison.OrdinalIgnoreCase));

    /// <summary>Observes all nodes; null after an error, which is printed.</summary>
    public ObservedCluster? Observe(ClusterLog log, params string[] options)
    {
        var cluster = new ObservedCluster(_nodes.Select(node => node.Observe(options))) { Absences = Absences };
        if (cluster.Nodes.FirstOrDefault(static node => node.MissingAnswer is not null) is not { } silent) return cluster;
        log.Bad($"[ERR] Node {silent.Address} has not answered: {silent.MissingAnswer}");
        return null;
    }

    /// <summary>Why one of <see cref="Missing"/> cannot be used, as a sentence or more.</summary>
    public string WhyMissing(NodeView view, CommandText commands) => Absences.GetValueOrDefault(view.Address) == Absence.LoginRefused
        ? NodeFindings.Locked(view, _nodes[0].Address, commands).ToLine()
        : Absences.ContainsKey(view.Address) ? $"{view.Host}:{view.Port} refuses the commands of this tool, or counts as failed."
        : $"{view.Host}:{view.Port} does not respond.";

    /// <summary>The primary of each slot.</summary>
    public ClusterNode?[] Owners()
    {
        var owners = new ClusterNode?[Layout.SlotCount];
        foreach (ClusterNode master in Masters)
        {
            for (int slot = 0; slot < Layout.SlotCount; slot++)
            {
                if (master.Slots.Has(slot)) owners[slot] = master;
            }
        }

        return owners;
    }

    /// <summary>Returns those that pause applications. It asks all, since a node forgets the tool's pause when it restarts.</summary>
    public List<ClusterNode> FindPaused()
    {
        _nodes.ForEach(static node => node.ReadPause());
        if (_nodes.Exists(static node => node.IsPausedForRestore)) _nodes.ForEach(static node => node.DeclareTool());
        return _nodes.FindAll(static node => node.IsPaused);
    }

    public void Dispose()
    {
        foreach (ClusterNode node in _nodes) node.Dispose();
    }

    private bool TryAdd(NodeView view, ClusterNode node, ClusterLog? log)
    {
        bool isConnected = node.CheckDial(), isLoaded = isConnected && node.LoadView();
        if (node.RefusesLogin) Absences[view.Address] = Absence.LoginRefused;
        if (!isConnected) return false;
        // A node that has lost its files, or one of another cluster, may have the address of a lost one.
        if (isLoaded && node.Id != view.Id && !view.InHandshake)
        {
            log?.Warn($"[WARNING] Another node, {node.Id}, has the address {node.Address} of node {view.Id}.");
            node.Dispose();
            return false;
        }

        if (isLoaded && !view.IsGone)
        {
            _nodes.Add(node);
            return true;
        }

        if (!isLoaded) log?.Bad($"[ERR] Unable to load info for node {node.Address}");
        Absences.TryAdd(view.Address, NodeFindings.IsBusy(node.MissingAnswer) ? Absence.LongScript : Absence.LeftOut);
        node.Dispose();
        return false;
    }

    // A node that was read before its promotion, beside its former primary that was read afterwards, would leave their shard out of all
    // that a tool does with each primary.
    private bool ReloadPromoted()
    {
        HashSet<string?> followed = [.. _nodes.Where(static node => node.IsReplica).Select(static node => node.View.MasterId)];
        return _nodes.Where(node => node.IsReplica && followed.Contains(node.Id)).All(static node => node.LoadView());
    }

    private void CountReplicas(ClusterLog? log)
    {
        foreach (ClusterNode node in _nodes)
        {
            if (node.View.MasterId is not { } id || !node.IsReplica) continue;
            if (Find(id) is { } master) master.ReplicaCount++;
            else log?.Warn($"*** WARNING: {node.Address} claims to be slave of unknown node ID {id}.");
        }
    }
}
