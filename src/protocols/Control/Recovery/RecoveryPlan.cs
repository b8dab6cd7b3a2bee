using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Control;

/// <summary>
/// The decision of <c>recover</c>: what has happened to a cluster, and the commands that take the best way out. It depends on nothing but
/// the replies of the nodes. The caller sends the orders and asks again, until there are none; so an interruption leaves no state behind.
/// </summary>
public sealed class RecoveryPlan
{
    public const int LeastReplyMs = 10_000;

    private RecoveryPlan(IReadOnlyList<Incident> incidents) => Incidents = incidents;

    /// <summary>What has happened, the worst first.</summary>
    public IReadOnlyList<Incident> Incidents { get; }

    /// <summary>What explains the names in the incidents.</summary>
    public IReadOnlyList<string> Notes { get; private init; } = [];

    /// <summary>The commands to send now.</summary>
    public IReadOnlyList<Order> Orders => [.. Incidents.SelectMany(static incident => incident.Orders)];

    /// <summary>The nodes of which the operator has to confirm that they do not run, before the orders are sent.</summary>
    public IReadOnlyList<string> MustBeStopped =>
        [.. Incidents.Where(static incident => incident.Orders.Count > 0).SelectMany(static incident => incident.MustBeStopped).Distinct()];

    /// <summary>The addresses of the nodes that have yet to learn that the slots of an absent one have a new owner.</summary>
    public IReadOnlyList<string> WithStaleRoutes { get; private init; } = [];

    private Dictionary<string, string> Names { get; init; } = [];

    /// <summary>The addresses of the nodes whose cluster_state is fail.</summary>
    public IReadOnlyList<string> Down { get; private init; } = [];

    /// <summary>Whether an incident has to wait, as for an election.</summary>
    public bool IsUnsettled => Incidents.Any(static incident => incident.Refusal is not null);

    /// <summary>Whether a primary may have yet to notice that it has lost its voters.</summary>
    public bool MayStop { get; private init; }

    private int RefusalCount => Incidents.Count(static incident => incident is { Refusal: not null, Kind: not IncidentKind.LostShard });

    /// <summary>A step for each order.</summary>
    public Step[] Steps(int timeoutMs) => [.. Orders.Select(order => new Step("send", $"{order}", order with
    {
        Announcement = $">>> {order}",
        // A node takes the slots of another only when it suspects that one itself, which can take the node timeout.
        IsTransient = static error => ForeignText.ErrorOf(error) == KnownError.SlotBusy,
        Advice = "",
        TimeoutMs = timeoutMs,
        ReplyTimeoutMs = Math.Max(LeastReplyMs, timeoutMs),
    }) { Facts = [("node", order.Address), ("command", string.Join(' ', order.Arguments))] })];

    /// <summary>The first order of this plan that has been sent before; null if all are new.</summary>
    public Order? Repeated(IReadOnlyList<Order> sent) => Orders.FirstOrDefault(order => sent.Any(other => $"{other}" == $"{order}"));

    /// <summary>Whether the orders that were sent, last those of <paramref name="taken"/>, are complete.</summary>
    public bool ShowsEffectOf(RecoveryPlan taken, IReadOnlyList<Order> sent) =>
        Repeated(sent) is null && !sent.Any(order => order.Kind == OrderKind.Remove && Names.ContainsKey(order.Arguments[0]))
        && (taken.RefusalCount > 0 ? RefusalCount <= taken.RefusalCount
            : !IsUnsettled && (Down.Count + WithStaleRoutes.Count == 0 || Incidents.Any(static incident => incident.IsFault)));

    /// <summary>
    /// Whether this plan has orders, and the operator's confirmation of another plan holds for them. They must be the same, except that an
    /// empty node may have joined by itself. Another step that is missing may have become impossible, such as copying keys.
    /// </summary>
    public bool IsCoveredBy(RecoveryPlan confirmed)
    {
        bool adds = Orders.Any(static order => order.Kind == OrderKind.Add);
        IEnumerable<Order> expected = confirmed.Orders.Where(order => adds || order.Kind != OrderKind.Add);
        return Orders.Count > 0 && MustBeStopped.SequenceEqual(confirmed.MustBeStopped)
            && string.Join('\n', Orders) == string.Join('\n', expected);
    }

    /// <summary>Decides.</summary>
    /// <param name="observed">Every node that responds.</param>
    /// <param name="commands">Writes the commands that the operator is to type; null for the plain form.</param>
    /// <param name="chosen">The address of the member that the operator wants to go on with; null for the best.</param>
    /// <param name="spare">The address of an empty node that is to replace an absent one; null if there is none.</param>
    /// <param name="busy">The addresses of the nodes that have replied BUSY.</param>
    /// <param name="earlier">The previous plan of the same run, whose names for the nodes stay; null if there is none.</param>
    public static RecoveryPlan Of(
        IReadOnlyList<ObservedNode> observed, CommandText? commands = null, string? chosen = null, string? spare = null,
        IEnumerable<string>? busy = null, RecoveryPlan? earlier = null)
    {
        commands ??= CommandText.Plain;
        // A new node that has met nobody is no part of the cluster.
        bool isFormed = observed.Any(static node => !node.IsAlone);
        var cluster = new ObservedCluster(observed.Where(node => !isFormed || !node.IsAlone))
        {
            Absences = (busy ?? []).ToDictionary(static address => address, static _ => Absence.LongScript),
            EarlierNames = earlier?.Names ?? [],
        };
        if (cluster.Nodes.Count == 0) return new RecoveryPlan([]);
        var slots = new SlotIncidents(cluster, commands);
        var nodes = new NodeIncidents(cluster, commands);
        DurableIncident[] shards = [.. cluster.Nodes.Where(static node => node.IsMember).GroupBy(static node => node.Durability!.Shard)
            .Select(shard => new DurableIncident(cluster, commands, [.. shard]))];
        List<Incident> found = [.. shards.Select(shard => shard.Find(chosen)).OfType<Incident>(), .. slots.Orphans(chosen)];
        bool AllServe() => found.TrueForAll(static incident => incident.Kind == IncidentKind.ReturnedShard);
        if (found.TrueForAll(static incident => incident.Kind is IncidentKind.ReturnedShard or IncidentKind.BelowFloor))
            found.AddRange(slots.OpenMoves());
        if (slots.LostShard(isLast: AllServe()) is { } lost) found.Add(lost);
        // Keys can be copied only into a cluster that serves.
        if (!AllServe())
            found = found.ConvertAll(static i => i.Kind == IncidentKind.ReturnedShard ? i with { Refusal = SlotIncidents.OthersFirst } : i);
        // A new member is the better way out for a shard below its floor, so it comes before the offer to go on with one copy.
        bool mayReplace = spare is not null && found.TrueForAll(static incident => incident.Kind == IncidentKind.BelowFloor);
        Incident? replacement = mayReplace ? nodes.Replacement(spare!) : null;
        if (replacement is not null) found.Clear();
        string[] named = [.. found.SelectMany(static other => other.MustBeStopped), .. cluster.Busy];
        found.AddRange(nodes.Scripts().Concat(nodes.Disks()).Concat(nodes.Replays(chosen)));
        if (replacement is not null) found.Add(replacement);
        else found.AddRange(nodes.Absences(named));
        found.AddRange(nodes.KeptFiles());
        found.AddRange(cluster.Nodes.Where(static node => !node.Self.IsSlave)
            .SelectMany(static node => node.OldRecords ?? [], (node, record) => record.IncidentOn(node, commands)));
        return new RecoveryPlan(found)
        {
            MayStop = shards.Any(static shard => shard.MayStop),
            Notes = [.. cluster.Nameless()],
            Down = [.. observed.Where(static node => node.IsDown).Select(static node => node.Address)],
            Names = cluster.AllNames(),
            WithStaleRoutes = [.. cluster.Nodes.Where(cluster.HasStaleRoutes).Select(static node => node.Address)],
        };
    }
}
