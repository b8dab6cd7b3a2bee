using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>Compares the nodes that a cluster is to have, which an operator has listed, with the members that it has.</summary>
public sealed class MemberSurvey
{
    /// <summary>From this number of asynchronous shards on, the primaries vote. Below it, a list of nodes does.</summary>
    private const int FewestPrimaries = 3;

    /// <summary>The requirement that a node is no single shard, or has had CLUSTER SINGLE-SHARD CONVERT.</summary>
    private const string Converted = "cluster-single-shard=converted";

    private readonly IReadOnlyList<string> _addresses;

    /// <summary>Takes the listed addresses, and the nodes that respond there or at those of <see cref="Unlisted"/>.</summary>
    public MemberSurvey(IReadOnlyList<string> addresses, IReadOnlyList<ObservedNode> nodes)
    {
        (_addresses, Listed) = (addresses, [.. nodes.Where(node => addresses.Contains(node.Address))]);
        // A node that was removed while it was down still knows the cluster, but the cluster does not know it.
        Reference = Listed.Where(static node => !node.IsAlone || node.Self.Slots.Count > 0)
            .OrderByDescending(node => Listed.Count(other => Knows(node, other) && Knows(other, node)))
            .ThenByDescending(Coverage).FirstOrDefault();
        if (Reference is null) return;
        Members.AddRange(Listed.Where(node => node == Reference || (Knows(Reference, node) && !node.IsAlone)));
        foreach (NodeView view in BestViews(Members, view => addresses.Any(view.IsAt)))
        {
            if (Listed.Exists(node => node.Id == view.Id)) continue;
            if (view.Has("noaddr")) Replaced.Add(view);
            else if (addresses.FirstOrDefault(view.IsAt) is not { } address) Unlisted.Add(view);
            else if (Listed.Exists(node => node.Address == address)) Replaced.Add(view);
        }

        foreach (NodeView view in Unlisted)
        {
            if (nodes.FirstOrDefault(node => node.Id == view.Id) is not { } leaver) SilentLeaver ??= view;
            else if (leaver.IsAlone) Replaced.Add(view);
            else Members.Add(leaver);
        }
    }

    /// <summary>The number of listed nodes.</summary>
    public int Size => _addresses.Count;

    /// <summary>The number of those that are known not to run.</summary>
    public int StoppedCount { get; init; }

    /// <summary>Why a listed node has not been observed; null if all have.</summary>
    public string? Silence { get; init; }

    public ObservedCluster Cluster => field ??= new ObservedCluster(Members);

    /// <summary>The listed nodes that respond.</summary>
    public List<ObservedNode> Listed { get; }

    /// <summary>Which node has left a question without an answer so far; null if none has.</summary>
    public string? MissingAnswer => Listed.Union(Members).FirstOrDefault(static node => node.MissingAnswer is not null) is { } silent
        ? $"{silent.Address} has not answered: {silent.MissingAnswer}" : null;

    /// <summary>A member of the cluster; null if there is no cluster.</summary>
    public ObservedNode? Reference { get; }

    /// <summary>The members that respond.</summary>
    public List<ObservedNode> Members { get; } = [];

    /// <summary>Members that are not listed.</summary>
    public List<NodeView> Unlisted { get; } = [];

    /// <summary>The first of them that does not respond; null if all do.</summary>
    public NodeView? SilentLeaver { get; }

    /// <summary>Members that exist only in the lists of the others: the node at their address has lost its files, or was reset.</summary>
    public List<NodeView> Replaced { get; } = [];

    /// <summary>The listed nodes that are no members.</summary>
    public IEnumerable<ObservedNode> Outsiders => Listed.Except(Members);

    /// <summary>Whether no cluster has been created of these nodes, or only in part.</summary>
    public bool IsUnformed => Listed.TrueForAll(static node => !node.Self.IsSlave)
        && (Listed.TrueForAll(static node => Coverage(node) < Layout.SlotCount) || IsFirstMeetingOpen());

    public bool HasDurableShard => Members.Exists(static member => member.Serves && member.IsMember);

    /// <summary>Whether the members of its single shard may restart as a sharded cluster, and not all of them have.</summary>
    public static bool IsConverting(ObservedNode node) => node.Info["cluster_converting"] == "1";

    public static bool Knows(ObservedNode node, ObservedNode other) => node.Id != other.Id && node.ViewOf(other.Id) is not null;

    /// <summary>
    /// Of each node, the view that tells most about its place. A member that has only heard of a node from others does not know its name,
    /// and so never finds a successor there. One that has found another node at its address forgets the address.
    /// </summary>
    internal static IEnumerable<NodeView> BestViews(IEnumerable<ObservedNode> members, Func<NodeView, bool> isListed) =>
        members.SelectMany(static node => node.Views).OrderBy(view => (!isListed(view), view.Hostname.Length == 0, view.Has("noaddr")))
            .DistinctBy(static view => view.Id);

    /// <summary>In what the members do not agree yet about each other's roles and slots; null if they do.</summary>
    public string? Disagreement()
    {
        string slots = Layout.Signature(Members.Select(static node => node.Self));
        foreach (ObservedNode node in Members)
        {
            ObservedNode? other = Members.Find(other => other.Id != node.Id && (node.ViewOf(other.Id) is not { Connected: true } view
                || view.MasterId != other.Self.MasterId || view.IsGone || view.Has("fail?")));
            if (other is not null) return $"{node.Address} has yet to hear from {other.Address}";
            if (Layout.Signature(node.Views) != slots) return $"{node.Address} disagrees about the owners of slots";
        }

        return Members.Sum(static node => node.Self.Slots.Count) == Layout.SlotCount ? null : "not all slots have a primary";
    }

    /// <summary>Why a listed node does not meet <c>option=value</c>, and whether it has replied; null if all meet it.</summary>
    public (string Text, bool IsCertain)? Lack(string? condition)
    {
        if (condition == Converted)
        {
            return Listed.Find(static node => node.IsSingleShard && !IsConverting(node)) is { } single
                ? ($"{single.Address} belongs to a single shard. Send CLUSTER SINGLE-SHARD CONVERT to its primary first", true) : null;
        }

        if (condition?.Split('=', 2) is not [var name, var value]) return null;
        foreach (ObservedNode node in Listed)
        {
            if (node.OptionRefusal is { } fault) return ($"{node.Address} does not return {name}: {fault}", false);
            if (!node.Options.TryGetValue(name, out string? has)) return ($"{node.Address} has no option {name}", true);
            if (has != value) return ($"{node.Address} does not have {condition}", true);
        }

        return null;
    }

    /// <summary>Why a member could not take its part in a failover now; null if all could.</summary>
    public string? Lag() => FirstOf(Lag) ?? FormerVoter();

    /// <summary>Which listed node has run for less than a number of seconds; null if none has.</summary>
    public string? Newcomer(int seconds) => Listed.Find(node => IsYounger(node, seconds)) is { } young
        ? $"{young.Address} has not run for {seconds} s yet" : null;

    /// <summary>
    /// Why a rolling update that begins at the last of the listed nodes could stop a shard; null if it could not. The last node may be in
    /// any state: the update replaces it first, and waits for it. That is how an update which has broken this node is corrected.
    /// </summary>
    public string? RestartRisk(int uptimeSeconds)
    {
        string last = _addresses[^1];
        if (Members.SelectMany(static node => node.Views)
            .FirstOrDefault(view => !view.IsAt(last) && !Members.Exists(member => member.Id == view.Id)) is { } absent)
        {
            return Replaced.Exists(view => view.Id == absent.Id)
                ? $"the member {absent.Name} has lost its files. It is replaced when all listed nodes run, so add no nodes in this update"
                : $"the member {absent.Name} does not respond, and an update could stop the rest of its shard";
        }

        return FirstOf(node => node.Address == last ? null
            : Lag(node) ?? (IsYounger(node, uptimeSeconds) ? $"has not run for {uptimeSeconds} s yet" : null));
    }

    /// <summary>Which member waits for the vote of a node that is not in the cluster; null if none does.</summary>
    public string? FormerVoter() => FirstOf(node => Voters(node).All(id => Members.Exists(member => member.ViewOf(id) is not null)) ? null
        : "still counts a removed node as a voter");

    // A primary that reaches the others, while they do not reach it, knows the owners of all slots already.
    private bool IsFirstMeetingOpen()
    {
        if (Unlisted.Count > 0 || Listed.Exists(static node => node.Keys > 0 || node.IsMember)) return false;
        List<ObservedNode> owners = Listed.FindAll(static node => node.Serves);
        return owners.Sum(static node => node.Self.Slots.Count) == Layout.SlotCount
            && owners.Exists(node => owners.Exists(other => other.Id != node.Id && !Knows(node, other)));
    }

    private static bool IsYounger(ObservedNode node, int seconds) => (node.Info.Number("uptime_in_seconds") ?? 0) < seconds;

    private string? FirstOf(Func<ObservedNode, string?> fault) =>
        Members.Select(node => fault(node) is { } text ? $"{node.Address} {text}" : null).OfType<string>().FirstOrDefault();

    private string? Lag(ObservedNode node)
    {
        DurabilityStatus? status = node.Durability;
        if (node.MissingAnswer is not null) return "does not respond";
        // Until its shard is durable, a new node needs most voters of the elections, which may have gone with a lost shard.
        bool awaitsDurability = HasDurableShard && PrimaryOf(node) is { Serves: false, IsMember: false };
        if (node.Info["cluster_state"] != "ok" && !awaitsDurability) return "serves no clients";
        if (PrimaryOf(node) is not { } primary) return null;
        if (primary != node && node.IsLinkUp == false) return "does not have all data of its primary";
        if (primary.IsMember)
        {
            if (status?.State != (primary == node ? "primary" : "in-sync")) return "is not in sync with its durable shard";
            return status.OpenMoves > 0 ? "has an open move of slots" : null;
        }

        bool needsList = Members.Count(static member => member.Self.Slots.Count > 0) < FewestPrimaries
            && !HasDurableShard && Members.TrueForAll(static member => member.Server == ServerKind.Hexad);
        return needsList && node.Voters.Length == 0 ? "has no list of voters yet" : null;
    }

    /// <summary>The list of voters that counts for a member.</summary>
    private IReadOnlyList<string> Voters(ObservedNode node) => PrimaryOf(node) is not { } primary ? []
        : primary.IsMember ? node.Durability?.Voters ?? [] : HasDurableShard ? [] : node.Voters;

    private ObservedNode? PrimaryOf(ObservedNode node) =>
        node.Self.IsSlave ? Members.Find(member => member.Id == node.Self.MasterId) : node;

    private static int Coverage(ObservedNode node) => node.Views.Sum(static view => view.Slots.Count);
}
