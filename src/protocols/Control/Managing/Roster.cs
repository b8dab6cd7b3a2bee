// Which machine has each address of the goal, and which machines have been removed. It is an entry of the shared document beside the
// goal. Each line is one of:
//
//   machine ID STATE ADDRESS NOTICE-KEY NODE-ID ...
//   name ID HOST-NAME                 only for a machine of "hexad run"
//   former NODE-ID
//
//   Presumed ─ its service reports ─▶ Registered ─ it has left the goal, or a new machine has its address ─▶ Removed
using System;
using System.Collections.Generic;
using System.Linq;
using System.Net;
using Hexad.Core;

namespace Hexad.Control;

public enum RosterState
{
    /// <summary>It is in the goal, and has not reported an id. Release 0.6.0 has stored none.</summary>
    Presumed,
    Registered,
    Removed,
}

/// <summary>A machine in the <see cref="Roster"/>.</summary>
/// <param name="Id">It stays the same from the machine's set-up until its removal.</param>
/// <param name="State">How the cluster knows it.</param>
/// <param name="Address">Its name in the goal.</param>
/// <param name="NoticeKey">Signs the notice of its removal.</param>
/// <param name="NodeIds">The nodes that it has reported last.</param>
public sealed record KnownMachine(string Id, RosterState State, string Address, string NoticeKey, IReadOnlyList<string> NodeIds)
{
    /// <summary>The host name of its container, which leads to it wherever it runs; empty if it has none.</summary>
    public string Name { get; init; } = "";
}

/// <summary>The machines of a cluster by their ids. The removed ones are in the order of their removal.</summary>
public sealed record Roster(IReadOnlyList<KnownMachine> Machines)
{
    public const string Entry = ClusterGoal.Prefix + "machines";
    public const int MaxRemoved = 32;

    private const int MaxFormerNodes = 96;

    public IEnumerable<KnownMachine> Members => Machines.Where(static machine => machine.State != RosterState.Removed);

    public IEnumerable<KnownMachine> Removed => Machines.Where(static machine => machine.State == RosterState.Removed);

    // Nodes that a machine has reported, and then no longer.
    private List<string> FormerNodeIds { get; init; } = [];

    // Those of later releases.
    private List<string> UnknownLines { get; init; } = [];

    /// <summary>Null is an empty roster.</summary>
    public static Roster Parse(string? text)
    {
        List<KnownMachine> machines = [];
        List<string> former = [], unknown = [];
        Dictionary<string, string> names = [];
        foreach (string line in (text ?? "").Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            if (line.Split(' ') is ["machine", var id, var code, var address, var key, .. var nodeIds]
                && Codes.Parse<RosterState>(code) is { } state && IPAddress.TryParse(address, out _))
                machines.Add(new KnownMachine(id, state, address, key, nodeIds));
            else if (line.Split(' ') is ["name", var owner, var name]) names[owner] = name;
            else if (line.Split(' ') is ["former", var nodeId]) former.Add(nodeId);
            else unknown.Add(line);
        }

        return new Roster([.. machines.DistinctBy(static it => it.Id).Select(it => it with { Name = names.GetValueOrDefault(it.Id, "") })])
        {
            FormerNodeIds = former,
            UnknownLines = unknown,
        };
    }

    public string Encode() => string.Join('\n', Machines.Select(LineOf)
        .Concat(Machines.Where(static machine => machine.Name.Length > 0).Select(static machine => $"name {machine.Id} {machine.Name}"))
        .Concat(FormerNodeIds.Select(static id => $"former {id}")).Concat(UnknownLines));

    public KnownMachine? Find(string id) => Machines.FirstOrDefault(machine => machine.Id == id);

    public KnownMachine? FindMember(string id) => Members.FirstOrDefault(machine => machine.Id == id);

    public KnownMachine? MemberAt(string address) => Members.FirstOrDefault(machine => machine.Address == address);

    /// <summary>The name by which clients should find the member at an address: that of its container, or else the address.</summary>
    public string HostAt(string address) => MemberAt(address) is { Name: [_, ..] name } ? name : address;

    /// <summary>Adds a machine, or replaces the one with its id.</summary>
    public Roster With(KnownMachine machine) => this with
    {
        Machines = Find(machine.Id) is null ? [.. Machines, machine] : [.. Machines.Select(old => old.Id == machine.Id ? machine : old)],
    };

    /// <summary>Takes what a machine reports of itself. It replaces another member at its address.</summary>
    public Roster Register(KnownMachine machine)
    {
        Invariant.That(machine.State == RosterState.Registered);
        IEnumerable<string> former = FormerNodeIds.Concat(Find(machine.Id)?.NodeIds ?? []).Except(machine.NodeIds);
        Roster next = this with { FormerNodeIds = [.. former.TakeLast(MaxFormerNodes)] };
        foreach (KnownMachine other in Members.Where(member => member.Id != machine.Id))
        {
            // An operator can carry the directory of a node to another machine.
            if (other.Address != machine.Address) next = next.With(other with { NodeIds = [.. other.NodeIds.Except(machine.NodeIds)] });
            else if (other.State == RosterState.Presumed) next = next.Without(other);
            else next = next.Remove(other);
        }

        return next.With(machine);
    }

    /// <summary>Notes the removal of a member. Beyond <see cref="MaxRemoved"/>, the earliest one is forgotten.</summary>
    public Roster Remove(KnownMachine member)
    {
        Invariant.That(member.State != RosterState.Removed);
        Roster next = Without(member).With(member with { State = RosterState.Removed, NodeIds = [] });
        return next with
        {
            Machines = [.. next.Members, .. next.Removed.TakeLast(MaxRemoved)],
            FormerNodeIds = [.. FormerNodeIds.Union(member.NodeIds).TakeLast(MaxFormerNodes)],
        };
    }

    /// <summary>
    /// Whether another side knows of each join and each removal that this one knows of. If not, it is behind, or both have gone on
    /// separately. It then has no say about the machines of this side.
    /// </summary>
    public bool IsContinuedBy(IReadOnlyCollection<string> memberIds, IReadOnlyCollection<string> removedIds) =>
        !Removed.Any(machine => memberIds.Contains(machine.Id))
        && Members.All(machine => machine.State == RosterState.Presumed || memberIds.Concat(removedIds).Contains(machine.Id));

    /// <summary>
    /// Null unless a node is seen at another address than its machine has in the goal. The manager must not act then: it would take the
    /// nodes whose address that was for gone.
    /// </summary>
    public Wait? OpenMove(ClusterGoal goal, MemberSurvey observation)
    {
        IEnumerable<(string, string)> responding =
            observation.Listed.Union(observation.Members).Select(static node => (node.Id, node.Address));
        IEnumerable<(string, string)> replaced =
            observation.Replaced.Where(static view => !view.Has("noaddr")).Select(static view => (view.Id, view.Address));
        foreach ((string id, string address) in responding.Concat(replaced))
        {
            if (Members.FirstOrDefault(machine => machine.NodeIds.Contains(id)) is { } owner
                && goal.Find(owner.Address) is { } listed && !listed.Addresses.Contains(address)
                && !address.StartsWith($"{owner.Address}:", StringComparison.Ordinal))
                return new Wait(WaitReason.Disagreement, $"machine {owner.Address} is changing its address: it has a node at {address}");
        }

        return null;
    }

    /// <summary>Whether a machine has ever reported this node. None has if an operator has added it by hand.</summary>
    public bool Knows(string nodeId) => FormerNodeIds.Contains(nodeId) || Members.Any(machine => machine.NodeIds.Contains(nodeId));

    /// <summary>Whether each registered machine has reported all its nodes, and none has this one any more.</summary>
    public bool Disowns(string nodeId, ClusterGoal goal) => Knows(nodeId) && Members.All(machine => machine.State == RosterState.Presumed
        || (!machine.NodeIds.Contains(nodeId) && machine.NodeIds.Count >= goal.Find(machine.Address)?.Addresses.Count));

    private static string LineOf(KnownMachine machine) => string.Join(' ',
        (string[])["machine", machine.Id, Codes.Of(machine.State), machine.Address, machine.NoticeKey, .. machine.NodeIds]);

    private Roster Without(KnownMachine machine) => this with { Machines = [.. Machines.Where(other => other.Id != machine.Id)] };
}
