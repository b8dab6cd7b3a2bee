using System.Linq;
using System.Text.Json;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Control;
using Hexad.Core;
using Hexad.Migration;
using Hexad.Options;
using Hexad.Replicating;
using Hexad.Serving;

namespace Hexad.Web;

/// <summary>
/// /status.json, which the dashboard reads once a second: the cluster as this node sees it, with its findings and each report.
/// </summary>
internal static class StatusPage
{
    /// <summary>The text of the page.</summary>
    public static string Text(
        NodeState node, ServingModule serving, ReplicationModule replication, ClusterModule? cluster, SlotMigrations? slotMigrations,
        WebModule web, Viewer viewer) => NodeReport.Write(json =>
    {
        string? login = viewer.Password.Length > 0 ? viewer.User.Name : null;
        string own = NodeReport.Of(node, serving, cluster, slotMigrations, web);
        json.WriteNumber("at", node.Now.Wall.Value);
        json.WriteBoolean("hasKeyBrowser", node.Options.DashboardKeyBrowser);
        json.WriteStartArray("nodes");
        if (cluster is not { IsStarted: true }) Write(json, node, serving, replication, RedactedReport.For(viewer.User, own));
        else foreach (ClusterNode member in cluster.Machine.Nodes.All) Write(json, node, serving, cluster, web, member, own, viewer);
        json.WriteEndArray();
        if (cluster is not null) json.WriteBoolean("isHealthy", cluster.Machine.IsHealthy);
        var observation = new OwnObservation(node, serving, cluster, web, web.Peers);
        Write(json, observation, node.Options.Advice == NodeAdvice.OnMachine ? CommandText.Verbs : CommandText.Plain with
        {
            Tls = observation.UsesTls ? TlsOptions(node.Options) : "",
            User = login == "default" ? null : login,
            HasPassword = login is not null,
        });
    });

    // They work in the directory of this node.
    private static string TlsOptions(NodeOptions options)
    {
        static string Named(string name, string? path) => string.IsNullOrEmpty(path) ? "" : $" --{name} {CommandText.Plain.Word(path)}";
        (string? certificate, string? key) = options.TlsClientCertFile is [_, ..] ? (options.TlsClientCertFile, options.TlsClientKeyFile)
            : (options.TlsCertFile, options.TlsKeyFile);
        return " --tls" + Named("cacert", options.TlsCaCertFile) + Named("cacertdir", options.TlsCaCertDirectory)
            + (options.TlsAuthClients == TlsClientAuth.Yes ? Named("cert", certificate) + Named("key", key) : "");
    }

    private static void Write(Utf8JsonWriter json, OwnObservation observation, CommandText commands)
    {
        json.WriteString("doctor", commands.Tool($"doctor {observation.Observed.Any}"));
        json.WriteStartObject("standbyCauses");
        foreach (string cause in observation.Observed.Nodes.Select(static node => node.Info["standby_cause"]).OfType<string>().Distinct())
            json.WriteString(cause, StandbyText.Why(cause));
        json.WriteEndObject();
        json.WriteStartArray("findings");
        foreach (Finding found in observation.Findings(commands))
        {
            json.WriteStartObject();
            foreach ((string name, string value) in found.Labels) json.WriteString(name, value);
            json.WriteString("problem", found.Problem);
            json.WriteString("reason", found.Reason);
            // Text and commands alternate.
            json.WriteStartArray("remedy");
            foreach (string part in found.Remedy.Parts) json.WriteStringValue(part);
            json.WriteEndArray();
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    // A server that is not in a cluster.
    private static void Write(Utf8JsonWriter json, NodeState node, ServingModule serving, ReplicationModule replication, string report)
    {
        json.WriteStartObject();
        json.WriteString("address", $"port {(node.Options.Port != 0 ? node.Options.Port : node.Options.TlsPort)}");
        json.WriteString("role", replication.IsReplica ? "replica" : "primary");
        json.WriteBoolean("isMyself", true);
        if (serving.LongScripts.IsServing) json.WriteBoolean("isBusy", true);
        json.WritePropertyName("report");
        json.WriteRawValue(report, skipInputValidation: true);
        json.WriteEndObject();
    }

    private static void Write(
        Utf8JsonWriter json, NodeState node, ServingModule serving, ClusterModule cluster, WebModule web, ClusterNode member,
        string ownReport, Viewer viewer)
    {
        json.WriteStartObject();
        json.WriteString("id", member.Id.ToString());
        json.WriteString("address", $"{member.Address}:{member.ClusterPort(node.Options.TlsCluster)}");
        json.WriteString("name", member.HumanName.Length > 0 ? member.HumanName : member.Hostname);
        json.WriteString("machine", member.Machine);
        if (member.Zone.Length > 0) json.WriteString("zone", member.Zone);
        json.WriteString("role", member.IsPrimary ? "primary" : "replica");
        if (member.Primary is { } primary) json.WriteString("primary", primary.Id.ToString());
        json.WriteString("slots", member.Slots.Describe(' '));
        json.WriteString("health", member.IsFailed ? "failed" : member.IsSuspected ? "suspected" : member.InHandshake ? "joining" : "ok");
        json.WriteBoolean("isMyself", member.IsMyself);
        if (cluster.Routing.IsDurable(member)) json.WriteBoolean("isDurable", true);
        IPeerReport? peer = web.Peers.Of(member);
        if (member.IsMyself ? serving.LongScripts.IsServing : peer is { Fault.IsBusy: true }) json.WriteBoolean("isBusy", true);
        if (peer is not null)
        {
            json.WriteString("fault", peer.Fault.Text);
            json.WriteString("faultCode", peer.Fault.Code);
        }

        if (peer?.Json is not null) json.WriteNumber("ageMs", node.Now.Monotonic - peer.ReceivedAt);
        if ((member.IsMyself ? ownReport : peer?.Json) is { } report)
        {
            json.WritePropertyName("report");
            json.WriteRawValue(RedactedReport.For(viewer.User, report), skipInputValidation: true);
        }

        json.WriteEndObject();
    }
}
