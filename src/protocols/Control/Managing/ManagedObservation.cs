using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>Matches the nodes of an observation with the machines of the goal.</summary>
internal sealed class ManagedObservation
{
    private readonly MemberSurvey _membership;
    private readonly Roster _roster;

    public ManagedObservation(ClusterGoal goal, MemberSurvey membership, Roster roster)
    {
        (Goal, _membership, _roster) = (goal, membership, roster);
        HashSet<string> arriving = [.. Outsiders.Select(static node => node.Id)];
        Silent = [.. MemberSurvey.BestViews(Cluster.Nodes, view => goal.MachineOf(view) is not null)
            .Where(view => !Cluster.Responds(view.Id) && !arriving.Contains(view.Id))];
        IsAccountedFor = goal.Machines.Where(static machine => machine.State == MachineState.Active)
            .SelectMany(static machine => machine.Addresses).All(address => Responds(address) || Silent.Any(view => view.IsAt(address)));
    }

    public ClusterGoal Goal { get; }

    public ObservedCluster Cluster => _membership.Cluster;

    /// <summary>The members that do not respond.</summary>
    public NodeView[] Silent { get; }

    /// <summary>The nodes that are to become members.</summary>
    public IEnumerable<ObservedNode> Outsiders => _membership.Outsiders.Where(Stays);

    /// <summary>Members that an operator has added during a pause. A silent one of a machine is from its former address.</summary>
    public IEnumerable<NodeView> Unlisted =>
        IsAccountedFor ? _membership.Unlisted.Where(view => !_roster.Knows(view.Id) || Cluster.Responds(view.Id)) : [];

    // If not, a member without a listed address may be the node of a silent one.
    private bool IsAccountedFor { get; }

    public bool Stays(ObservedNode node) => Goal.MachineOf(node) is not { Stays: false };

    /// <summary>
    /// Whether a silent member will never return: an operator says so, another node has its address, or its machine has moved without it.
    /// </summary>
    public bool IsGone(NodeView view) => Goal.MachineOf(view) is { } machine
        ? machine.State == MachineState.Lost || machine.Addresses.Where(view.IsAt).Any(Responds)
        : IsAccountedFor && (view.Has("noaddr") || (view.Has("fail") && _roster.Disowns(view.Id, Goal)));

    public IEnumerable<ObservedNode> NodesOf(ManagedMachine machine) => Cluster.Nodes.Where(node => Goal.MachineOf(node) == machine);

    /// <summary>Whether a node is in a shard that serves, or has no data. All others are left to the elections and to recover.</summary>
    public bool IsPlaced(ObservedNode node) => !node.HasLostSlots
        && ((Cluster.Find(node.Self.MasterId) ?? node) is { Serves: true } primary
            ? !primary.IsMember || primary.Durability!.State == "primary"
            : node.ShardSlots.Count == 0 && node.ViewOf(node.Self.MasterId ?? "") is not { Slots.Count: > 0 }
                && node.Durability is not { FollowsDurable: true } && (!node.IsMember || HasPrimary(node) || AreSlotsAtRest));

    // If not, a shard without a primary may have got slots of which its other members do not know.
    private bool AreSlotsAtRest =>
        Cluster.CoveredSlots == Layout.SlotCount && Cluster.Nodes.All(static node => node.Durability is not { OpenMoves: > 0 });

    private bool HasPrimary(ObservedNode node) => Cluster.Find(node.Self.MasterId ?? node.Id) is { Durability.State: "primary" };

    private bool Responds(string address) => _membership.Listed.Exists(node => node.Address == address);
}
