using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Wire.Bus;

namespace Hexad.Control;

/// <summary>Why a node that others know has not been observed.</summary>
public enum Absence
{
    NoReply,

    /// <summary>It responds, but refuses the observer's commands, or the first node counts it as failed.</summary>
    LeftOut,

    /// <summary>It replies BUSY.</summary>
    LongScript,

    /// <summary>It refuses the observer's password, or asks for one.</summary>
    LoginRefused,
}

/// <summary>
/// One observation of a cluster: the nodes that respond, and what they report about the others. Findings and plans are functions of it.
/// </summary>
public sealed class ObservedCluster
{
    private readonly Dictionary<string, ObservedNode> _byId;
    private readonly ILookup<string, NodeView> _absent;

    /// <summary>The first node is the one that the operator has named.</summary>
    public ObservedCluster(IEnumerable<ObservedNode> nodes)
    {
        Nodes = [.. nodes.DistinctBy(static node => node.Id)];
        _byId = Nodes.ToDictionary(static node => node.Id);
        _absent = Nodes.SelectMany(static node => node.Views).Where(view => !Responds(view.Id)).ToLookup(static view => view.Id);
    }

    /// <summary>Why nodes are absent, by address; <see cref="Absence.NoReply"/> for all others.</summary>
    public IReadOnlyDictionary<string, Absence> Absences { get; init; } = new Dictionary<string, Absence>();

    /// <summary>The addresses of the absent nodes that run a long script.</summary>
    public IEnumerable<string> Busy => Absences.Where(static each => each.Value == Absence.LongScript).Select(static each => each.Key);

    /// <summary>Whether a node does not respond because of a slow command: another one gets its signs of life.</summary>
    public bool IsReportedBusy(string id) => !Responds(id) && Nodes.Any(node => node.Info.List("cluster_busy_nodes").Contains(id));

    /// <summary>The names of nodes in an earlier observation, by id. A node keeps its name when the others drop its address.</summary>
    public IReadOnlyDictionary<string, string> EarlierNames { get; init; } = new Dictionary<string, string>();

    public IReadOnlyList<ObservedNode> Nodes { get; }

    public bool IsSingleShard => Nodes.Any(static node => node.IsSingleShard);

    /// <summary>Those whose INFO is known.</summary>
    public IEnumerable<ObservedNode> Reported => Nodes.Where(static node => node.HasReported);

    /// <summary>The ids of the nodes that somebody knows, and that do not respond.</summary>
    public IEnumerable<string> Absent => _absent.Select(static views => views.Key);

    /// <summary>Those of them that the first node knows, as it sees them.</summary>
    public IReadOnlyList<NodeView> Missing => field ??= [.. Nodes.Take(1).SelectMany(static n => n.Views).Where(v => !Responds(v.Id))];

    /// <summary>The replicas that respond, by the id of their primary.</summary>
    public ILookup<string?, ObservedNode> Replicas =>
        field ??= Nodes.Where(static node => node.Self.IsSlave).ToLookup(static node => node.Self.MasterId);

    /// <summary>The nodes that vote instead of the primaries; or none. Only Hexad nodes have that list.</summary>
    public string[] Voters => Nodes.Select(static node => node.Voters).FirstOrDefault(static voters => voters.Length > 0, []);

    /// <summary>The number of slots whose primaries respond.</summary>
    public int CoveredSlots => Nodes.Where(static node => node.Serves).Sum(static node => node.Self.Slots.Count);

    /// <summary>The slots that a primary imports or migrates. Replicas have this from their primary, and may be late.</summary>
    public int[] OpenSlots => [.. Nodes.Where(static node => !node.Self.IsSlave)
        .SelectMany(static node => node.Self.Migrating.Concat(node.Self.Importing)).Select(static open => open.Slot).Distinct().Order()];

    /// <summary>The step or reason of the cluster's manager; null if it has none.</summary>
    public ManagerStatus? Manager => Nodes.OrderByDescending(static node => node.Self.Slots.Has(0))
        .Where(static node => node.HasReported).Select(static node => ManagerStatus.In(node.Info)).FirstOrDefault();

    /// <summary>The copies of each shard in the manager's goal; null if no node reports that.</summary>
    public long? WantedCopies => Nodes.Max(static node => node.Info.Number(ClusterGoal.CopiesField));

    /// <summary>The nodes without data, if a manager keeps them for repairs.</summary>
    public IReadOnlyList<ObservedNode> Spares =>
        field ??= Manager is null ? [] : [.. Nodes.Where(static node => node.ShardSlots.Count == 0 && !node.HasLostSlots)];

    /// <summary>The address that commands for the whole cluster name.</summary>
    public string Any => Nodes[0].Address;

    /// <summary>Whether a node still sends clients to an absent one, for slots that a node which responds has taken.</summary>
    public bool HasStaleRoutes(ObservedNode node) => node.Views.Any(view => !Responds(view.Id) && view.Slots.Count > 0
        && Nodes.Any(owner => owner.Self.Slots.Overlaps(view.Slots.Bits)));

    public ObservedNode? Find(string? id) => _byId.GetValueOrDefault(id ?? "");

    public Absence WhyAbsent(NodeView view) => Absences.GetValueOrDefault(view.Address);

    public bool Responds(string id) => _byId.ContainsKey(id);

    public string Name(string id) => _byId.GetValueOrDefault(id)?.Address
        ?? _absent[id].Where(static view => view.Port > 0).Select(static view => $"{view.Host}:{view.Port}").FirstOrDefault()
        ?? EarlierNames.GetValueOrDefault(id, id);

    /// <summary>The names of all nodes, by id.</summary>
    public Dictionary<string, string> AllNames() => _byId.Keys.Concat(Absent).ToDictionary(static id => id, Name);

    /// <summary>Whether another node has been found at the address of an absent one.</summary>
    public bool HasLostAddress(string id) => _absent[id].Any(static view => view.Has("noaddr"));

    /// <summary>Says for each absent node that has no name but its id how an operator finds it.</summary>
    public IEnumerable<string> Nameless() => Absent.Where(id => Name(id) == id && HasLostAddress(id)).Select(id =>
        $"Node {id} has lost its address: a node with another id has answered there, as one does that has lost its files. It can be "
        + "started only from its old directory, whose cluster-config-file has this id in the line with \"myself\".");

    /// <summary>The primary that an absent node had, if that responds.</summary>
    public ObservedNode? PrimaryOf(string id) => _absent[id].Select(view => _byId.GetValueOrDefault(view.MasterId ?? ""))
        .FirstOrDefault(static node => node is { Self.IsSlave: false });

    public string Names(IEnumerable<string> ids) => string.Join(", ", ids.Select(Name));

    /// <summary>The absent nodes among these, those that anybody takes for an owner of these slots, and the replicas of all.</summary>
    public string[] AbsentOfShard(IEnumerable<string> members, SlotSet slots)
    {
        HashSet<string> ids = [.. members, .. Absent.Where(id => _absent[id].Any(view => view.Slots.Overlaps(slots.Bits)))];
        return [.. ids.Union(Absent.Where(id => _absent[id].Any(view => view.MasterId is { } primary && ids.Contains(primary))))
            .Where(id => !Responds(id)).OrderBy(Name, StringComparer.Ordinal)];
    }

    /// <summary>The refusal if a node hears one of these absent nodes; null if none does.</summary>
    public string? WhoHears(IEnumerable<string> absent)
    {
        foreach (string id in absent)
        {
            if (Busy.Contains(Name(id))) return $"{Name(id)} runs a long script, and may serve these slots afterwards.";
            if (Nodes.FirstOrDefault(node => node.Hears(id)) is not { } listener) continue;
            return $"{listener.Address} still hears {Name(id)}, which may serve these slots or have more data. Make it reachable for "
                + "this command, or stop it. A node that has just ended counts as heard for some seconds.";
        }

        return null;
    }
}
