using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>One look at the nodes that a cluster is to have, and at the members that it has. It changes nothing.</summary>
internal sealed class ScaleSurvey : IDisposable
{
    private readonly ClusterLog _quiet = ClusterLog.Quiet(), _log;
    private readonly Credentials _credentials;
    private readonly IReadOnlyList<Endpoint> _endpoints;
    private bool? _hasDurableShard;

    public ScaleSurvey(IReadOnlyList<Endpoint> endpoints, Credentials credentials, ClusterLog log)
    {
        (_endpoints, _credentials, _log) = (endpoints, credentials, log);
        foreach (Endpoint endpoint in endpoints)
        {
            if (Load(endpoint, out bool isAbsent) is { } node) Listed.Add(node);
            else Silence ??= _quiet.Report.Errors[^1];
            if (isAbsent) AbsentCount++;
        }

        // A node that was removed while it was down still knows the cluster, but the cluster does not know it.
        Reference = Listed.Where(static node => !IsAlone(node) || node.Slots.Count > 0)
            .OrderByDescending(node => Listed.Count(other => Knows(node, other) && Knows(other, node)))
            .ThenByDescending(Coverage).FirstOrDefault();
        if (Reference is null) return;
        Members.AddRange(Listed.Where(node => node == Reference || (Knows(Reference, node) && !IsAlone(node))));
        // A member that has only heard of a node from others does not know its name. One that has found another node at its address
        // forgets the address.
        foreach (NodeView view in Members.SelectMany(Known).OrderBy(view => !endpoints.Any(view.IsAt))
            .ThenBy(static view => view.Has("noaddr")).DistinctBy(static view => view.Id))
        {
            if (Listed.Exists(node => node.Id == view.Id)) continue;
            if (view.Has("noaddr")) Replaced.Add(view);
            else if (endpoints.FirstOrDefault(view.IsAt) is not { } endpoint) Unlisted.Add(view);
            else if (Listed.Exists(node => node.Endpoint == endpoint)) Replaced.Add(view);
        }
    }

    /// <summary>The listed nodes that respond.</summary>
    public List<ClusterNode> Listed { get; } = [];

    /// <summary>Why the first listed node that cannot be used cannot; null if all can.</summary>
    public string? Silence { get; }

    /// <summary>The number of listed nodes that are known not to run.</summary>
    public int AbsentCount { get; }

    /// <summary>Which node has left a question without an answer so far; null if none has.</summary>
    public string? MissingAnswer => Listed.Union(Members).FirstOrDefault(static node => node.MissingAnswer is not null) is { } silent
        ? $"{silent.Address} has not answered: {silent.MissingAnswer}" : null;

    /// <summary>A member of the cluster; null if there is no cluster.</summary>
    public ClusterNode? Reference { get; }

    /// <summary>The listed members, and after <see cref="ReachUnlisted"/> all.</summary>
    public List<ClusterNode> Members { get; } = [];

    /// <summary>Members that are not listed.</summary>
    public List<NodeView> Unlisted { get; } = [];

    /// <summary>Members that exist only in the lists of the others: the node at their address has lost its files, or was reset.</summary>
    public List<NodeView> Replaced { get; } = [];

    /// <summary>The listed nodes that are no members.</summary>
    public IEnumerable<ClusterNode> Outsiders => Listed.Except(Members);

    /// <summary>Whether no cluster has been created of these nodes, or only in part.</summary>
    public bool IsUnformed => Listed.TrueForAll(static node => !node.IsReplica && Coverage(node) < Layout.SlotCount);

    private bool HasDurableShard =>
        _hasDurableShard ??= Members.Exists(static member => member.Slots.Count > 0 && DurableShards.Has(member));

    public static bool IsAlone(ClusterNode node) => !Known(node).Any();

    public static bool Knows(ClusterNode node, ClusterNode other) => Known(node).Any(view => view.Id == other.Id);

    public ClusterNode Member(string id) => Members.First(node => node.Id == id);

    /// <summary>Connects to the members that are not listed; returns the first one that does not respond, or null.</summary>
    public NodeView? ReachUnlisted()
    {
        foreach (NodeView view in Unlisted)
        {
            ClusterNode? node = view.Port == 0 ? null : Load(new Endpoint(view.Host, view.Port), out _);
            if (node?.Id == view.Id && !IsAlone(node))
            {
                Members.Add(node);
                continue;
            }

            node?.Dispose();
            if (node?.Id != view.Id) return view;
            Replaced.Add(view);
        }

        return null;
    }

    /// <summary>In what the members do not agree yet about each other's roles and slots; null if they do.</summary>
    public string? Disagreement()
    {
        string slots = Layout.Signature(Members.Select(static node => node.View));
        foreach (ClusterNode node in Members)
        {
            ClusterNode? other = Members.Find(other => other != node && !Known(node).Any(view =>
                view.Id == other.Id && view.MasterId == other.View.MasterId && view.Connected && !view.IsGone && !view.Has("fail?")));
            if (other is not null) return $"{node.Address} has yet to hear from {other.Address}";
            if (Layout.Signature([node.View, .. node.Others]) != slots) return $"{node.Address} disagrees about the owners of slots";
        }

        return Members.Sum(static node => node.Slots.Count) == Layout.SlotCount ? null : "not all slots have a primary";
    }

    /// <summary>Why a listed node does not meet <c>option=value</c>, and whether it has replied; null if all meet it.</summary>
    public (string Text, bool IsCertain)? Lack(string? condition)
    {
        if (condition == SingleShard.Converted)
        {
            return Listed.Find(static node => node.IsSingleShard && !SingleShard.IsConverting(node)) is { } single
                ? ($"{single.Address} belongs to a single shard. Send CLUSTER SINGLE-SHARD CONVERT to its primary first", true) : null;
        }

        if (condition?.Split('=', 2) is not [var name, var value]) return null;
        foreach (ClusterNode node in Listed)
        {
            if (!node.TryRequest(out Reply reply, out string fault, "CONFIG", "GET", name))
                return ($"{node.Address} does not return {name}: {fault}", false);
            if (reply.Elements is not [_, var has]) return ($"{node.Address} has no option {name}", true);
            if (has.Text != value) return ($"{node.Address} does not have {condition}", true);
        }

        return null;
    }

    /// <summary>Why a member could not take its part in a failover now; null if all could.</summary>
    public string? Lag() => FirstOf(Lag) ?? FormerVoter();

    /// <summary>Which listed node has run for less than a number of seconds; null if none has.</summary>
    public string? Newcomer(int seconds) => seconds > 0 && Listed.Find(node => IsYounger(node, seconds)) is { } young
        ? $"{young.Address} has not run for {seconds} s yet" : null;

    /// <summary>
    /// Why a rolling update that begins at the last of the listed nodes could stop a shard; null if it could not. The last node may be in
    /// any state: the update replaces it first, and waits for it. That is how an update which has broken this node is corrected.
    /// </summary>
    public string? RestartRisk(int uptimeSeconds)
    {
        Endpoint last = _endpoints[^1];
        if (Members.SelectMany(Known).FirstOrDefault(view => !view.IsAt(last) && !Members.Exists(member => member.Id == view.Id))
            is { } absent)
        {
            return Replaced.Exists(view => view.Id == absent.Id)
                ? $"the member {absent.Name} has lost its files. It is replaced when all listed nodes run, so add no nodes in this update"
                : $"the member {absent.Name} does not respond, and an update could stop the rest of its shard";
        }

        return FirstOf(node => node.Endpoint == last ? null
            : Lag(node) ?? (IsYounger(node, uptimeSeconds) ? $"has not run for {uptimeSeconds} s yet" : null));
    }

    /// <summary>Which member waits for the vote of a node that is not in the cluster; null if none does.</summary>
    public string? FormerVoter() => FirstOf(node => Voters(node) is not { } voters ? "does not respond"
        : voters.All(id => Members.Exists(member => member.Id == id || Known(member).Any(view => view.Id == id))) ? null
        : "still counts a removed node as a voter");

    /// <summary>The slots that a primary imports or migrates. Replicas have this from their primary, and may be late.</summary>
    public int[] OpenSlots() => [.. Members.Where(static node => !node.IsReplica)
        .SelectMany(static node => node.View.Migrating.Concat(node.View.Importing)).Select(static open => open.Slot).Distinct().Order()];

    public void Dispose()
    {
        foreach (ClusterNode node in Listed.Union(Members)) node.Dispose();
    }

    // A node that cannot be loaded is a reason to wait, and no error yet.
    private ClusterNode? Load(Endpoint endpoint, out bool isAbsent)
    {
        ClusterNode? node = ClusterNode.Load(endpoint, _quiet, _credentials, out isAbsent);
        node?.ReportTo(_log);
        return node;
    }

    private static bool IsYounger(ClusterNode node, int seconds) => seconds > 0
        && (!node.TryRequest(out Reply info, out _, "INFO", "server") || InfoText.Number(info.Text, "uptime_in_seconds") < seconds);

    private string? FirstOf(Func<ClusterNode, string?> fault) =>
        Members.Select(node => fault(node) is { } text ? $"{node.Address} {text}" : null).OfType<string>().FirstOrDefault();

    private string? Lag(ClusterNode node)
    {
        if (!node.Ask(out Reply info, "CLUSTER", "INFO") || !DurabilityStatus.TryAsk(node, out DurabilityStatus? status))
            return "does not respond";
        if (InfoText.Field(info.Text, "cluster_state") != "ok") return "serves no clients";
        if (PrimaryOf(node) is not { } primary) return null;
        if (primary != node && node.IsInStep() != true) return "does not have all data of its primary";
        if (DurableShards.Has(primary))
        {
            if (status?.State != (primary == node ? "primary" : "in-sync")) return "is not in sync with its durable shard";
            return status.OpenMoves > 0 ? "has an open move of slots" : null;
        }

        bool needsList = Members.Count(static member => member.Slots.Count > 0) < SmallCluster.FewestPrimaries
            && !HasDurableShard && Members.TrueForAll(static member => member.IsHexad());
        return needsList && SmallCluster.Voters(info).Length == 0 ? "has no list of voters yet" : null;
    }

    /// <summary>The list of voters that counts for a member; null after an error.</summary>
    private IReadOnlyList<string>? Voters(ClusterNode node)
    {
        if (PrimaryOf(node) is not { } primary) return [];
        if (DurableShards.Has(primary)) return DurabilityStatus.TryAsk(node, out DurabilityStatus? status) ? status?.Voters ?? [] : null;
        if (HasDurableShard) return [];
        return node.Ask(out Reply info, "CLUSTER", "INFO") ? SmallCluster.Voters(info) : null;
    }

    private ClusterNode? PrimaryOf(ClusterNode node) => node.IsReplica ? Members.Find(member => member.Id == node.View.MasterId) : node;

    private static IEnumerable<NodeView> Known(ClusterNode node) => node.Others.Where(static view => !view.InHandshake);

    private static int Coverage(ClusterNode node) => node.Slots.Count + node.Others.Sum(static view => view.Slots.Count);
}
