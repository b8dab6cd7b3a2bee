using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>Pauses the manager of a cluster while <c>recover</c> changes it, and then updates its goal.</summary>
internal sealed class RecoveryPause(Credentials credentials, ClusterLog log)
{
    private const int PauseMs = 3_600_000;

    // The cluster before the first change, and the end of the pause that this run has asked for.
    private ObservedCluster? _before;
    private long? _untilUnixMs;
    private bool _isPaused;

    /// <summary>It fails while the shard of slot 0 has stopped. No manager can act then, and the caller tries again later.</summary>
    public void Begin(IReadOnlyList<ObservedNode> nodes)
    {
        _before ??= new ObservedCluster(nodes);
        if (_isPaused || OwnerIn(nodes) is not { } owner) return;
        _isPaused = new GoalStore(owner, credentials, log.Commands) { PatienceMs = 0 }
            .Amend((goal, unixMs) => goal with { ToolPauseUntilUnixMs = _untilUnixMs ??= unixMs + PauseMs }) is null;
        if (!_isPaused) return;
        log.Step(">>> The manager is paused until this command has succeeded, or for an hour. To end that sooner: "
            + log.Commands.Tool($"manage {owner} resume"));
    }

    public void End(IReadOnlyList<ObservedNode> nodes)
    {
        if (_before is not { } before || OwnerIn(nodes) is not { } owner) return;
        NodeView[] known = [.. nodes.SelectMany(static node => node.Views)];
        NodeView[] removed = [.. before.Missing.Where(old => known.All(view => view.Id != old.Id))];
        int formerShards = ShardsOf(before) > nodes.Count(static node => node.Serves) ? ShardsOf(before) : 0;
        bool isAmended = new ManagedCluster(owner, credentials, log).Amend(goal => goal.WithoutToolPause(_untilUnixMs ?? 0)
            .Without([.. goal.Addresses.Where(address => IsAt(removed, address) && !IsAt(known, address))]) with
        {
            FormerShards = Math.Max(goal.FormerShards, formerShards),
        });
        if (isAmended && _isPaused) log.Step(">>> The pause of the manager has ended.");
    }

    private static int ShardsOf(ObservedCluster cluster) =>
        cluster.Nodes.Max(static node => node.Views.Count(static view => view.Slots.Count > 0));

    private static bool IsAt(NodeView[] views, string address) => views.Any(view => view.IsAt(address));

    /// <summary>The primary of slot 0, if it serves and the cluster is managed.</summary>
    private static Endpoint? OwnerIn(IEnumerable<ObservedNode> nodes) => nodes
        .Where(static node => node is { Durability.State: "primary" } && node.Self.Slots.Has(0) && ManagerStatus.In(node.Info) is not null)
        .Select(static node => new Endpoint(node.Host, node.Port)).FirstOrDefault();
}
