using System.Linq;
using Hexad.Access;
using Hexad.Clustering;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Web;

/// <summary>
/// Whether the machine of a cluster node can serve clients at <c>primary-port</c>. It needs no data of its own for that, but a shard that
/// serves. While this node starts or stops, the others on a shared port take its clients.
/// </summary>
internal sealed class MachineProbe(NodeState node, UserTable users, ClusterModule cluster)
{
    private bool HasFitNeighbour => node.Options.PrimaryPortShared && cluster.Machine.Nodes.All.Any(other =>
        other is { IsMyself: false, IsInService: true } && other.Address == cluster.Machine.Myself.Address);

    /// <summary>Null if it can serve.</summary>
    public string? WhyUnfit()
    {
        if (!cluster.IsStarted) return "starting";
        if (node.Options.MachineStopping) return "stopping";
        if (cluster.Machine.Slots.Assigned == 0) return "not in a cluster";
        if (node.Options is { PrimaryPortShared: true, PrimaryPortClosed: true }) return "closed";
        if (node.Phase != NodePhase.Ready && !HasFitNeighbour) return node.IsStopping ? "stopping" : "starting";
        if (cluster.Reach.State == ReachState.Starting) return "starting";
        if (cluster.Reach.State == ReachState.Isolated) return "isolated";
        return node.Phase == NodePhase.Ready && users.AreUnconfirmed ? "synchronizing" : null;
    }

    /// <summary>Null if its region takes writes. A node learns that from its data, so not before it has loaded them.</summary>
    public string? WhyNoWrites() => node.ClusterRefusesWrites ? "standby"
        : node.Phase == NodePhase.Starting || (node.Conditions & (uint)NodeConditions.Returning) != 0 ? "starting" : null;
}
