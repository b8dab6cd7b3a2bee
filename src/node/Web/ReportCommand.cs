using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Migration;
using Hexad.Serving;

namespace Hexad.Web;

/// <summary>CLUSTER REPORT, with which the dashboard of one node asks the others.</summary>
public static class ReportCommand
{
    [Command("CLUSTER|REPORT", arity: 2, Flags.Admin | Flags.Loading | Flags.Stale, Group.Cluster, since: "8.4.0",
        Tips = "nondeterministic_output",
        Summary = "Returns what the dashboard shows about this node, in JSON.", Complexity = "O(1)")]
    public static void Report(
        ref CommandContext call, Session session, NodeState node, ServingModule serving, ClusterModule? cluster,
        SlotMigrations? slotMigrations, WebModule web) =>
        call.Reply.Bulk(NodeReport.Of(node, serving, cluster, slotMigrations, web));
}
