using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Wire.Bus;

namespace Hexad.ClusterTool;

/// <summary>The replies of all nodes that respond, and what they say about those that do not.</summary>
internal sealed class Survey
{
    private readonly Dictionary<string, Respondent> _byId;
    private readonly ILookup<string, NodeView> _absent;

    public Survey(IEnumerable<NodeReplies> replies, CommandText commands)
    {
        Commands = commands;
        Respondent[] all = [.. replies.Select(Respondent.Of).OfType<Respondent>().DistinctBy(static node => node.Id)];
        // A new node that has met nobody is no part of the cluster.
        Nodes = Array.Exists(all, static node => node.Views.Count > 1) ? Array.FindAll(all, static node => node.Views.Count > 1) : all;
        _byId = Nodes.ToDictionary(static node => node.Id);
        _absent = Nodes.SelectMany(static node => node.Views).Where(view => !Responds(view.Id)).ToLookup(static view => view.Id);
    }

    public CommandText Commands { get; }

    /// <summary>The addresses of the absent nodes that run a long script.</summary>
    public IReadOnlyList<string> Busy { get; init; } = [];

    /// <summary>The names of nodes in an earlier survey, by id. A node keeps its name when the others drop its address.</summary>
    public IReadOnlyDictionary<string, string> EarlierNames { get; init; } = new Dictionary<string, string>();

    public IReadOnlyList<Respondent> Nodes { get; }

    /// <summary>The ids of the nodes that somebody knows, and that do not respond.</summary>
    public IEnumerable<string> Absent => _absent.Select(static views => views.Key);

    /// <summary>The address that commands for the whole cluster name.</summary>
    public string Any => Nodes[0].Address;

    /// <summary>Whether a node still sends clients to an absent one, for slots that a node which responds has taken.</summary>
    public bool HasStaleRoutes(Respondent node) => node.Views.Any(view => !Responds(view.Id) && view.Slots.Count > 0
        && Nodes.Any(owner => owner.Self.Slots.Overlaps(view.Slots.Bits)));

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
    public Respondent? PrimaryOf(string id) => _absent[id].Select(view => _byId.GetValueOrDefault(view.MasterId ?? ""))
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
