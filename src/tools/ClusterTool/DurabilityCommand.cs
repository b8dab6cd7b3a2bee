using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>
/// durability host:port on|off — switches every shard of a running cluster. After an interruption or an error it can be repeated, and
/// continues with the shards that are left.
/// </summary>
public sealed class DurabilityCommand(ClusterRequest request, ClusterLog log)
{
    private const int FewestNodes = 3;
    private const int ReplicasLeaveMs = 5_000;

    /// <summary>How long a primary is asked again while it refuses: the replicas of a new cluster have yet to connect.</summary>
    public int PatienceMs { get; init; }

    /// <summary>Why these nodes cannot have durable shards, or null.</summary>
    public static string? Obstacle(IReadOnlyList<ObservedNode> nodes)
    {
        string[] unable = [.. nodes.Where(static node => node is { Durability: null, MissingAnswer: null }).Select(static n => n.Address)];
        if (unable.Length > 0)
            return $"These nodes are other servers, or releases of Hexad without durable shards: {string.Join(", ", unable)}.";
        return nodes.Count >= FewestNodes ? null
            : $"Durable shards need {FewestNodes} nodes or more, best on three machines: of {nodes.Count}, no majority outlives a node.";
    }

    /// <summary>Runs the command; returns the exit code.</summary>
    public int Run(Endpoint endpoint, string mode)
    {
        if (mode.ToLowerInvariant() is not ("on" or "off"))
        {
            log.Refuse($"[ERR] Durability is switched on or off, not '{mode}'.");
            return 1;
        }

        using ClusterMap? map = ClusterMap.Load(endpoint, log, request.Credentials);
        bool isOn = mode.Equals("on", StringComparison.OrdinalIgnoreCase);
        // Only a durable cluster can change the record of its losses.
        if (!isOn && map is { HasClosedSlots: true })
            return log.Fail($"Slots are closed until their lost keys are restored. Deal with that first: {log.Commands.Doctor}");
        if (map is null || (!isOn && !StandbyGuard.IsWritable(map, log)) || Steps(map, isOn) is not { } steps) return 1;
        int exitCode = new PlanRun(request, log) { Nodes = map.Nodes }.Run(new Plan(steps));
        if (exitCode != 0 || request.DryRun) return exitCode;
        if (!isOn)
        {
            AwaitReplicas(map);
            log.Good("[OK] Durability is off: a failover can lose acknowledged writes.");
            return 0;
        }

        if (map.Observe(log) is not { } cluster) return 1;
        log.ShowShards(cluster);
        log.Good($"[OK] Durability is on: no acknowledged write is lost while {CommitFindings.SurvivorsOf(cluster)}.");
        return 0;
    }

    /// <summary>Replicas leave a durable shard a moment after their primary. Until then, the next command would still find it.</summary>
    private void AwaitReplicas(ClusterMap map)
    {
        ClusterNode[] members = [.. map.Nodes.Where(static node => node.IsReplica)];
        if (Polling.Until(() => (members = Array.FindAll(members, DurableShards.Has)).Length == 0, ReplicasLeaveMs)) return;
        log.Warn($"[WARNING] These replicas have not heard of it yet: {string.Join(", ", members.Select(static node => node.Address))}.");
    }

    private List<Step>? Steps(ClusterMap map, bool isOn)
    {
        if (map.Observe(log) is not { } cluster) return null;
        string[] silent = [.. map.Missing.Where(view => isOn || !view.IsSlave).Select(static view => $"{view.Host}:{view.Port}")];
        string? obstacle = silent.Length > 0 ? $"These nodes do not respond: {string.Join(", ", silent)}. Start them, or remove them."
            : isOn ? Obstacle(cluster.Nodes) : null;
        if (obstacle is not null)
        {
            log.Bad($"[ERR] {obstacle} Nothing was changed.");
            return null;
        }

        var steps = new List<Step>();
        foreach (ObservedNode primary in cluster.Nodes.Where(static node => !node.Self.IsSlave))
        {
            DurabilityStatus? status = primary.Durability;
            if (isOn ? status is { IsOn: true } : status is null or { IsMember: false }) continue;
            if (status is { IsMember: true, State: not "primary" })
            {
                log.Bad($"[ERR] The shard of {primary.Address} does not serve ({status.State}), so it cannot be switched. Nothing was "
                    + $"changed. To see what helps: {log.Commands.Tool($"check {primary.Address}")}");
                return null;
            }

            steps.Add(NodeSteps.Durability(primary, isOn ? "on" : "off", PatienceMs));
        }

        return steps;
    }
}
