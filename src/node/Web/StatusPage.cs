using System.Text.Json;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Migration;
using Hexad.Replicating;
using Hexad.Serving;

namespace Hexad.Web;

/// <summary>
/// /status.json, which the dashboard reads once a second: the cluster as this node sees it, with the report of each node.
/// </summary>
internal static class StatusPage
{
    /// <summary>The text of the page.</summary>
    public static string Text(
        NodeState node, ServingModule serving, ReplicationModule replication, ClusterModule? cluster, SlotMigrations? slotMigrations,
        WebModule web) => NodeReport.Write(json =>
    {
        json.WriteNumber("at", node.Now.Wall.Value);
        json.WriteBoolean("hasKeyBrowser", node.Options.DashboardKeyBrowser);
        json.WriteStartArray("nodes");
        if (cluster is not { IsStarted: true }) Write(json, node, serving, replication, cluster, slotMigrations, web);
        else foreach (ClusterNode member in cluster.Machine.Nodes.All) Write(json, node, serving, cluster, slotMigrations, web, member);
        json.WriteEndArray();
        if (cluster is not null) json.WriteBoolean("isHealthy", cluster.Machine.IsHealthy);
    });

    // A server that is not in a cluster.
    private static void Write(
        Utf8JsonWriter json, NodeState node, ServingModule serving, ReplicationModule replication, ClusterModule? cluster,
        SlotMigrations? slotMigrations, WebModule web)
    {
        json.WriteStartObject();
        json.WriteString("address", $"port {(node.Options.Port != 0 ? node.Options.Port : node.Options.TlsPort)}");
        json.WriteString("role", replication.IsReplica ? "replica" : "primary");
        json.WriteBoolean("isMyself", true);
        if (serving.LongScripts.IsServing) json.WriteBoolean("isBusy", true);
        json.WritePropertyName("report");
        json.WriteRawValue(NodeReport.Of(node, serving, cluster, slotMigrations, web), skipInputValidation: true);
        json.WriteEndObject();
    }

    private static void Write(
        Utf8JsonWriter json, NodeState node, ServingModule serving, ClusterModule? cluster, SlotMigrations? slotMigrations, WebModule web,
        ClusterNode member)
    {
        json.WriteStartObject();
        json.WriteString("id", member.Id.ToString());
        json.WriteString("address", $"{member.Address}:{member.ClusterPort(node.Options.TlsCluster)}");
        json.WriteString("name", member.HumanName.Length > 0 ? member.HumanName : member.Hostname);
        if (member.Zone.Length > 0) json.WriteString("zone", member.Zone);
        json.WriteString("role", member.IsPrimary ? "primary" : "replica");
        if (member.Primary is { } primary) json.WriteString("primary", primary.Id.ToString());
        json.WriteString("slots", member.Slots.Describe(' '));
        json.WriteString("health", member.IsFailed ? "failed" : member.IsSuspected ? "suspected" : member.InHandshake ? "joining" : "ok");
        json.WriteBoolean("isMyself", member.IsMyself);
        if (cluster!.Routing.IsDurable(member)) json.WriteBoolean("isDurable", true);
        IPeerReport? peer = web.Peers.Of(member);
        if (member.IsMyself ? serving.LongScripts.IsServing : peer is { Fault.IsBusy: true }) json.WriteBoolean("isBusy", true);
        if (peer is not null)
        {
            json.WriteString("fault", peer.Fault.Text);
            json.WriteString("faultCode", peer.Fault.Code);
        }

        if (peer?.Json is not null) json.WriteNumber("ageMs", node.Now.Monotonic - peer.ReceivedAt);
        if ((member.IsMyself ? NodeReport.Of(node, serving, cluster, slotMigrations, web) : peer?.Json) is { } report)
        {
            json.WritePropertyName("report");
            json.WriteRawValue(report, skipInputValidation: true);
        }

        json.WriteEndObject();
    }
}
