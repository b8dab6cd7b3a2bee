using System.Collections.Generic;
using System.Linq;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Control;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;

namespace Hexad.Web;

/// <summary>
/// Whether this machine has its copies of the data, so that a platform may stop the next one. An empty replacement is a spare beside a
/// shard that lacks a copy, and fails until it has that copy. Once a machine has passed, only its own copies count: the fault of one
/// machine must not take the others out of a load balancer.
/// </summary>
internal sealed class CopyProbe(NodeState node, ClusterModule cluster, Readiness readiness)
{
    private bool _hasPassed;

    private ClusterNode Myself => cluster.Machine.Myself;

    private IEnumerable<ClusterNode> Neighbors => !node.Options.ClientPortsManaged ? [Myself]
        : cluster.Machine.Nodes.All.Where(other => other.IsMyself || (other.Address == Myself.Address && !other.InHandshake));

    // The record still names this member, and nothing speaks against its next primary.
    private bool AwaitsElection =>
        _hasPassed && cluster.Shards is { HasStopped: false, IsServedWithoutThisNode: false } shard && shard.IsInSync(Myself.Id);

    /// <summary>Null if the machine has its copies. The node must have loaded its data.</summary>
    public string? WhyLacking()
    {
        string? reason = LackOfOwnCopy() ?? (_hasPassed ? null : LackInCluster());
        _hasPassed |= reason is null;
        return reason;
    }

    private string? LackOfOwnCopy()
    {
        if (cluster.Machine.Slots.Assigned == 0) return "not in a cluster";
        if (node.Options.PrimaryPortClosed) return "closed";
        bool isEntering = cluster.Routing.FollowsDurableShard && !node.IsDurableMember;
        return isEntering || (readiness.LacksData && !AwaitsElection) ? "synchronizing" : null;
    }

    private string? LackInCluster()
    {
        ClusterNode[] own = [.. Neighbors];
        if (own.Any(static neighbor => !neighbor.IsMyself && !(neighbor.IsInService && neighbor.IsInTouch))) return "synchronizing";
        if (cluster.Shards?.Record is { } record && LacksVotes(record)) return "waiting for its vote";
        bool hasSpare = own.Any(static neighbor => neighbor is { IsPrimary: true, ServesSlots: false });
        return hasSpare && cluster.Machine.Nodes.All.Any(primary => primary.ServesSlots && LacksCopy(primary)
            && !own.Any(neighbor => neighbor.Root == primary)) ? "a shard lacks a copy" : null;
    }

    // A cluster that grows from one machine gets its third copy before its third voter. Smaller shards promise nothing about a stop.
    private static bool LacksVotes(ShardRecord record) => record.InSync.Length >= ClusterGoal.FewestMachines
        && !new Survival(record.InSync.Length, record.Quorum == CommitQuorum.Majority) { Voters = record.Voters.Length }.OutlastsAnyMember;

    private bool LacksCopy(ClusterNode primary)
    {
        ClusterNode[] members = [.. cluster.Machine.Nodes.All.Where(member => member.Root == primary)];
        return members.Count(static member => member.IsInTouch && (member.IsMyself || member.IsInService))
            < (node.WantedCopies() ?? members.Length);
    }
}
