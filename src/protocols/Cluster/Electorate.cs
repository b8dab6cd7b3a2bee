using System;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Cluster;

/// <summary>
/// Which nodes vote, and what a majority of them is, as far as this node knows. Every decision of the cluster uses it: that a node has
/// failed, which replica replaces it, who owns slots, and how long a primary may serve.
/// </summary>
internal sealed class Electorate(ClusterState state)
{
    private bool _isVoter;

    /// <summary>The list of voters that this node uses.</summary>
    public VoterList List { get; private set; } = VoterList.Unwritten;

    /// <summary>When this node became a voter, or began to use this list. Until then, its predecessors may have extended leases.</summary>
    public MonotonicMs Since { get; private set; }

    /// <summary>A step begins: an election, or new slots, may have made this node a voter.</summary>
    public void Begin()
    {
        bool isVoter = Has(state.Myself);
        if (isVoter && !_isVoter) Since = state.Now;
        _isVoter = isVoter;
    }

    /// <summary>Uses another list from now on.</summary>
    public void Follow(VoterList list)
    {
        (List, Since) = (list, state.Now);
        state.HealthDue = true;
    }

    /// <summary>Whether a node votes.</summary>
    public bool Has(ClusterNode node) => IsIn(List.Members, node) || (List.Former is { } former && IsIn(former, node));

    /// <summary>
    /// Whether this node and another ping each other often, on their own clock: one of them votes, and the other one does too, or serves
    /// slots as long as voters answer it (<see cref="Lease"/>).
    /// </summary>
    public bool PingsOften(ClusterNode node)
    {
        ClusterNode me = state.Myself;
        return Has(node) ? Has(me) || me.ServesSlots : Has(me) && node.ServesSlots;
    }

    /// <summary>
    /// Whether an election may have taken a voter's vote away, so that it counts in no majority (<see cref="Succession"/>). Elections do
    /// not change a list of voters.
    /// </summary>
    public bool IsInDoubt(ClusterNode voter) =>
        List.FollowsSlots && (Succession.MayBeReplaced(state, voter) || (voter.IsMyself && state.Role.IsInDoubt));

    /// <summary>Begins to count voters.</summary>
    public Tally Count() => new(this, List);

    /// <summary>Counts the nodes that have voted.</summary>
    public Tally Count(HashSet<NodeId> votes) => Count(votes, List);

    /// <summary>The same by another list.</summary>
    public Tally Count(HashSet<NodeId> votes, VoterList list)
    {
        var tally = new Tally(this, list);
        foreach (ClusterNode node in state.Nodes.Each)
            if (votes.Contains(node.Id)) tally.Add(node);
        return tally;
    }

    /// <summary>Whether this node alone is a majority.</summary>
    public bool IsAlone
    {
        get
        {
            Tally tally = Count();
            tally.Add(state.Myself);
            return tally.IsMajority;
        }
    }

    private static bool IsIn(NodeId[] members, ClusterNode node) =>
        members.Length == 0 ? node.ServesSlots : Array.IndexOf(members, node.Id) >= 0;

    private int MajorityOf(NodeId[] members) => (members.Length == 0 ? state.Size : members.Length) / 2 + 1;

    /// <summary>Voters that agree on something. Each must be added once.</summary>
    public struct Tally(Electorate electorate, VoterList list)
    {
        private int _members, _former;

        /// <summary>How many voters were added.</summary>
        public int Voters { get; private set; }

        /// <summary>How many members are a majority.</summary>
        public readonly int Needed => electorate.MajorityOf(list.Members);

        /// <summary>Whether they are a majority.</summary>
        public readonly bool IsMajority => _members >= Needed
            && (list.Former is not { } former || _former >= electorate.MajorityOf(former));

        /// <summary>Adds a node, which counts if it votes.</summary>
        public void Add(ClusterNode node)
        {
            bool isMember = IsIn(list.Members, node), wasMember = list.Former is { } former && IsIn(former, node);
            _members += isMember ? 1 : 0;
            _former += wasMember ? 1 : 0;
            Voters += isMember || wasMember ? 1 : 0;
        }
    }
}
