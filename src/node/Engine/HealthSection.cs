using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Serving;

namespace Hexad.Engine;

/// <summary>INFO health: what a member of a cluster concludes about itself. It visits all slots, so no group of sections has it.</summary>
internal static class HealthSection
{
    public static void Write(InfoText text, Node node)
    {
        if (node.Cluster is not { IsStarted: true } cluster) return;
        text.Section("Health");
        text.Line("health_stray_slots", StrayKeys.SlotsOf(node.State, cluster).Describe(','));
        text.Line("health_write_error", cluster.Machine.Myself.ServesSlots ? WriteError(node.Serving, cluster) ?? "" : "");
        text.Line("health_other_connections", node.Serving.Sessions.OtherLinks);
    }

    // It asks what a call has to pass, in the same order. That a standby refuses writes is no error.
    private static string? WriteError(ServingModule serving, ClusterModule cluster)
    {
        if (cluster.Router.RefusalOfOwnWrites() is { } unrouted) return unrouted;
        string? refusal = serving.Refusals.OfCall(Flags.Write | Flags.DenyOom, serving.Eviction.HasFailed, out RefusalCause cause);
        return cause == RefusalCause.Standby ? null : refusal;
    }
}
