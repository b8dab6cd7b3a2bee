using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.ClusterTool;

/// <summary>
/// Creates a cluster: shows a plan and asks for confirmation, assigns slots and config epochs, sends CLUSTER MEET, waits until all nodes
/// know each other, and configures the replicas. After an interruption, it can be repeated with the same nodes, and continues.
/// </summary>
public sealed class CreateCommand(ClusterRequest request, ClusterLog log)
{
    private const int FewestMasters = 3;
    private const int VotersMs = 20_000;
    private const int ConnectReplicasMs = 30_000;
    private readonly List<ClusterNode> _nodes = [];
    private readonly List<ObservedNode> _observed = [];

    /// <summary>Creates the plan; null: <see cref="CreationPlan.Make"/>.</summary>
    public Func<IReadOnlyList<PlannedNode>, CreationPlan>? Planner { get; init; }

    private DurabilityCommand Durability => new(request, log) { PatienceMs = ConnectReplicasMs };

    private KeyGroups Groups => KeyGroups.Parse(request.KeyGroups);

    // Without a number, all nodes of a single shard but one are replicas.
    private int Replicas => request.Replicas == 0 && _nodes[0].IsSingleShard ? _nodes.Count - 1 : request.Replicas;

    /// <summary>Runs the command; returns the exit code.</summary>
    public int Run()
    {
        try
        {
            if (log.Form == CommandLineForm.RedisTrib) log.Step(">>> Creating cluster");
            if (!TryConnectAll() || !FitTogether()) return 1;
            if (IsCreated())
            {
                log.Good("[OK] These nodes already form this cluster.");
                if (!Groups.IsEmpty && new KeyGroupsCommand(request, log).Run(_nodes[0].Endpoint, ["add", $"{Groups}"]) != 0) return 1;
                return request.Durable ? Durability.Run(_nodes[0].Endpoint, "on") : 0;
            }

            if (!_nodes.All(IsFree) || Plan() is not { } plan) return 1;
            Show(plan);
            return new PlanRun(request, log) { Nodes = _nodes }.Run(new Plan([.. Steps(plan)])
            {
                Question = "Can I set the above configuration? (type 'yes' to accept): ",
                IsShown = true,
            });
        }
        finally
        {
            foreach (ClusterNode node in _nodes) node.Dispose();
        }
    }

    private bool TryConnectAll()
    {
        var addresses = new HashSet<string>();
        foreach (string text in request.Arguments)
        {
            if (!Endpoint.TryParse(text, out Endpoint endpoint))
            {
                log.Refuse($"Invalid address format: {text}");
                return false;
            }

            if (ClusterNode.Load(endpoint, log, request.Credentials) is not { } node) return false;
            _nodes.Add(node);
            _observed.Add(node.Observe(NodeFit.Options));
            if (addresses.Add(node.Id)) continue;
            log.Bad($"[ERR] Node {node.Address} is specified twice.");
            return false;
        }

        return true;
    }

    private bool FitTogether()
    {
        string? refusal = NodeFit.OfNewCluster(_observed);
        if (refusal is null && _nodes[0].IsSingleShard && CreationPlan.MasterCount(_nodes.Count, Replicas) != 1)
            refusal = $"{NodeFit.OneShard} Leave out {log.Option("replicas")}: all other nodes become its replicas.";
        if (refusal is null && _nodes[0].IsSingleShard && _nodes.Count < FewestMasters && !request.StartsAlone)
            refusal = $"A single shard needs {FewestMasters} nodes or more, so that a majority outlives each one.";
        if (refusal is not null) log.Bad($"[ERR] {refusal}");
        return refusal is null;
    }

    /// <summary>Whether an earlier run has done everything: the nodes know exactly each other, and have their planned roles.</summary>
    private bool IsCreated()
    {
        HashSet<string> ids = [.. _nodes.Select(static node => node.Id)];
        return _nodes.TrueForAll(node => node.Others.Count == ids.Count - 1 && node.Others.All(other => ids.Contains(other.Id)))
            && HavePlannedRoles();
    }

    private bool HavePlannedRoles() => CreationPlan.MasterCount(_nodes.Count, Replicas) >= 1
        && _nodes.Zip(MakePlan().Nodes).All(static pair => HasRole(pair.First, pair.Second));

    private static bool HasRole(ClusterNode node, PlannedNode planned) => planned.Master is not null
        ? node.IsReplica
        : Layout.Ranges(node.Slots) is [var only] && only == (planned.FirstSlot, planned.LastSlot);

    /// <summary>
    /// Whether a node can be part of the new cluster: it is empty, and knows no other nodes, except those of an interrupted creation of the
    /// same cluster.
    /// </summary>
    private bool IsFree(ClusterNode node)
    {
        long keys = node.CountKeys();
        if (keys < 0) return false;
        bool knowsStrangers = node.Others.Any(o => !_nodes.Exists(n => n.Id == o.Id || (n.Endpoint.Port == o.Port && o.InHandshake)));
        bool exists = node.Others.Count > 0 && node.Others.Append(node.View).Sum(v => v.Slots.Count) == Layout.SlotCount
            && _nodes.TrueForAll(n => n.IsReplica || n.Slots.Count > 0) && !HavePlannedRoles();
        if (keys == 0 && !knowsStrangers && !exists) return true;
        log.Bad($"[ERR] Node {node.Address} is not empty. Either the node already knows other nodes (check with CLUSTER NODES) "
            + "or contains some key in database 0.");
        return false;
    }

    private CreationPlan? Plan()
    {
        if (request.StartsAlone && _nodes.Count == 1) return MakePlan();
        int masters = CreationPlan.MasterCount(_nodes.Count, Replicas);
        bool isSmall = masters < FewestMasters;
        if (isSmall && (masters < 1 || _nodes.Count < FewestMasters || !_nodes.TrueForAll(static node => node.IsHexad())))
        {
            log.Bad("*** ERROR: Invalid configuration for cluster creation.\n*** Redis Cluster requires at least 3 master nodes.\n"
                + $"*** This is not possible with {_nodes.Count} nodes and {Replicas} replicas per node.\n"
                + $"*** At least {FewestMasters * (Replicas + 1)} nodes are required.");
            return null;
        }

        if (request.Durable && DurabilityCommand.Obstacle(_observed) is { } obstacle)
        {
            log.Bad($"[ERR] {obstacle}");
            return null;
        }

        CreationPlan plan = MakePlan();
        foreach (string risk in Risks(plan)) log.Warn($"[WARNING] {risk}");

        log.Step($">>> Performing hash slots allocation on {_nodes.Count} nodes...");
        return plan;
    }

    /// <summary>The same nodes always result in the same primaries, so that an interrupted run can be continued.</summary>
    private CreationPlan MakePlan()
    {
        List<PlannedNode> planned = [.. _nodes.Select(static node => new PlannedNode(node.Id, node.Endpoint.Host, node.Endpoint.Port)
        {
            Machine = node.Location.Machine,
            Zone = node.Location.Zone,
            AssignedSlot = Layout.Ranges(node.Slots) is [var (first, _)] ? first : null,
        })];
        return Planner is not null ? Planner(planned) : CreationPlan.Make(planned, Replicas);
    }

    /// <summary>What the loss of one zone, machine or node would do that people do not expect.</summary>
    private IEnumerable<string> Risks(CreationPlan plan)
    {
        if (_nodes.Select(static node => node.Location.Machine).Distinct().Count() == 2)
        {
            yield return "All nodes are on two machines. If the one with half of the masters or more is lost, no replica can take over. "
                + "Use a third machine.";
        }

        if (_nodes.Select(static node => node.Location.Zone).Distinct().Count() == 2)
            yield return "All nodes are in two zones. If the one with half of the voters or more is lost, shards stop. Use a third zone.";
        if (plan.Assignments.Count > 0) yield break;
        yield return "Without replicas, the data of a lost master is lost, and nobody takes its place."
            + (Planner is null ? $" With {log.Option("replicas")} 1, half of the nodes become replicas." : "");
    }

    private void Show(CreationPlan plan)
    {
        if (log.Form == CommandLineForm.RedisTrib)
        {
            log.Line($"Using {plan.Masters.Count} masters:");
            foreach (PlannedNode master in plan.Masters) log.Line($"{master.Host}:{master.Port}");
        }
        else
        {
            for (int i = 0; i < plan.Masters.Count; i++)
                log.Line($"Master[{i}] -> Slots {plan.Masters[i].FirstSlot} - {plan.Masters[i].LastSlot}");
        }

        for (int i = 0; i < plan.Assignments.Count; i++)
        {
            if (i == plan.ExtraFrom) log.Line("Adding extra replicas...");
            (PlannedNode replica, PlannedNode master) = plan.Assignments[i];
            log.Line($"Adding replica {replica.Host}:{replica.Port} to {master.Host}:{master.Port}");
        }

        if (plan.WasOptimized)
        {
            log.Step(">>> Trying to optimize slaves allocation for anti-affinity");
            if (!plan.SharesMachine) log.Good("[OK] Perfect anti-affinity obtained!");
            else if (plan.Nodes.Any(static node => node.Machine == node.Master?.Machine))
                log.Warn("[WARNING] Some slaves are in the same host as their master");
            else log.Warn("[WARNING] Some slaves of the same master are in the same host");
        }

        foreach (PlannedNode node in plan.Nodes) log.Line(NodePrinter.Text(node, log.Form));
    }

    private IEnumerable<Step> Steps(CreationPlan plan)
    {
        Order[] grouping = [.. _nodes.Select(node => new Order(node.Address, ["CLUSTER", "KEY-GROUPS", "ADD", $"{Groups}"]))];
        if (!Groups.IsEmpty)
            yield return new("key-groups", $"Set the key groups '{Groups}'", grouping) { Facts = [("groups", $"{Groups}")] };
        var cluster = new ObservedCluster(_observed);
        PlannedNode[] primaries = [.. plan.Nodes.Where(static node => node.Master is null)];
        foreach (PlannedNode node in primaries) yield return NodeSteps.AssignSlots(cluster.Find(node.Id)!, node.FirstSlot, node.LastSlot);
        yield return Joining.OfNewCluster(_observed);
        foreach (PlannedNode node in plan.Nodes.Except(primaries))
            yield return NodeSteps.Replicate(cluster.Find(node.Id)!, cluster.Find(node.Master!.Id)!);
        foreach (PlannedNode node in request.Durable ? primaries : [])
            yield return NodeSteps.Durability(cluster.Find(node.Id)!, "on", ConnectReplicasMs);
        yield return new PlanStep("check", "Check the cluster", () => Check(plan));
    }

    private bool Check(CreationPlan plan)
    {
        bool needsVoters = !request.Durable && plan.Masters.Count < FewestMasters;
        if (needsVoters && plan.Nodes.Any(static node => node.Master is not null)) AwaitVoters();
        using ClusterMap? map = ClusterMap.Load(_nodes[0].Endpoint, log, request.Credentials);
        if (map is null || !new ClusterCheck(map, log, request).Run(quiet: false) || !GroupState.Show(map, log)) return false;
        // A machine reports its single copy itself, with other advice.
        if (request.StartsAlone) return true;
        if (request.Durable)
        {
            if (map.Observe(log) is not { } cluster) return false;
            log.ShowShards(cluster);
            log.ShowOutages(cluster);
        }
        else if (_nodes.TrueForAll(static node => node.IsHexad()))
        {
            log.Note("Durability is off: a failover or crash can lose acknowledged writes. To switch it on: "
                + log.Commands.Tool($"durability {_nodes[0].Address} on"));
        }

        return true;
    }

    /// <summary>Until the replicas of a small cluster vote, none of them can replace a master.</summary>
    private void AwaitVoters()
    {
        log.Step(">>> Waiting until the replicas vote, so that they can replace a master");
        if (Polling.Until(() => _nodes.TrueForAll(static node => node.ObserveAgain().Voters.Length > 0), VotersMs)) return;
        log.Warn("[WARNING] The replicas do not vote yet. Until CLUSTER INFO shows cluster_voters on all nodes, a lost master is not "
            + "replaced.");
    }
}
