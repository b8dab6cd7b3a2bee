// What monitoring tools find at metrics-port:
//
//   /health/live     200 as long as the node works, also while it loads its data or runs a long script or command
//   /health/ready    200 while it serves clients and has the data of its shard, else 503 with the reason
//   /health/member   the same, and in cluster mode only while it is in a cluster that has slots
//   /health/synced   200 while its machine has the copies that it should have, so that the next one may stop
//   /health/machine  200 while its machine can serve clients at primary-port; with ?writable, only if its region takes writes
//   /metrics         its counters, for Prometheus
//   /                the dashboard of the cluster, which reads /status.json once a second, asks single nodes (NodeQuestions),
//                    and queries indexes (IndexQueries)
//
// The probes need no login and reveal nothing else. The rest is for users who may run INFO, and for the dashboard CLUSTER REPORT
// (WebAccess).
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Access;
using Hexad.Clustering;
using Hexad.Migration;
using Hexad.Replicating;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Http;

namespace Hexad.Web;

/// <summary>The pages at <c>metrics-port</c>.</summary>
public sealed class WebPages(
    NodeState node, ServingModule serving, UserTable users, Permissions permissions, ReplicationModule replication, ClusterModule? cluster,
    SlotMigrations? slotMigrations, WebModule web)
{
    // Names of keys and texts of commands are written by strangers. Even if one of them became a part of the page, it could load nothing.
    private const string Policy = "Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; " +
        "img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'\r\nReferrer-Policy: no-referrer\r\n";

    private readonly WebAccess _access = new(node, users, permissions);
    private readonly NodeQuestions _questions = new(node, cluster, web);
    private readonly CopyProbe? _copies = cluster is null ? null : new(node, cluster, web.Readiness);

    private static WebResponse Live => new("200 OK", "live\n");

    private bool IsPrimary => cluster?.IsServingPrimary ?? !replication.IsReplica;

    private bool IsMember => cluster is null or { IsStarted: true, Machine.Slots.Assigned: > 0 };

    /// <summary>Responds to a request: now, or when another node has answered.</summary>
    public void Get(HttpRequest request, Link link, Action<WebResponse> respond)
    {
        if (Unsupported(request) is { } unsupported) respond(unsupported);
        else if (request.Path is not ("/history.json" or "/keys.json" or "/value.json" or "/query.json" or "/explain.json"))
            respond(Page(request, link));
        else if (_access.Refusal(request, link, WebAccess.Dashboard, out Viewer? viewer) is { } refusal) respond(refusal);
        else if (request.Path == "/history.json") _questions.History(request, respond);
        else if (_access.RefusalOfKeys(request) is { } closed) respond(closed);
        else if (request.Path is "/query.json" or "/explain.json") web.Queries.Ask(request, viewer!, link, web, respond);
        else _questions.Keys(request, viewer!, request.Path == "/keys.json" ? KeyQuestion.Keys : KeyQuestion.Value, respond);
    }

    /// <summary>The probes that the node passes now, and that a slow command does not change. A busy node is not ready.</summary>
    public Dictionary<string, string> ProbesWhileBusy()
    {
        Dictionary<string, string> passed = [];
        if (node.Options.MetricsPort == 0) return passed;
        Add("/health/live", Live);
        Add("/health/primary", Primary());
        Add("/health/synced", Synced());
        Add("/health/machine", Machine(""));
        Add("/health/machine?writable", Machine("writable"));
        return passed;

        void Add(string target, WebResponse response)
        {
            if (response.Status == Live.Status) passed[target] = response.Body;
        }
    }

    private static WebResponse? Unsupported(HttpRequest request)
    {
        const string Methods = "Only GET and HEAD are supported.\n";
        if (request.Method is "POST" or "PUT" or "PATCH" or "DELETE" or "CONNECT" or "OPTIONS" or "TRACE")
            return new WebResponse("405 Method Not Allowed", Methods, Headers: "Allow: GET, HEAD\r\n");
        if (request.Method is not ("GET" or "HEAD")) return new WebResponse("501 Not Implemented", Methods);
        return request.HasContent ? new WebResponse("400 Bad Request", "A request must have no content.\n") : null;
    }

    private WebResponse Page(HttpRequest request, Link link) => request.Path switch
    {
        "/health/live" => Live,
        "/health/ready" => WhyNotReady() is { } reason
            ? new WebResponse("503 Service Unavailable", reason + "\n")
            : new WebResponse("200 OK", "ready\n"),
        "/health/member" => (WhyNotReady() ?? (IsMember ? null : "not in a cluster")) is { } lack
            ? new WebResponse("503 Service Unavailable", lack + "\n")
            : new WebResponse("200 OK", "member\n"),
        "/health/synced" => Synced(),
        "/health/primary" => Primary(),
        "/health/machine" => Machine(request.Query),
        "/metrics" => _access.Refusal(request, link, WebAccess.Metrics, out _)
            ?? new WebResponse("200 OK", web.Metrics(), "text/plain; version=0.0.4; charset=utf-8"),
        "/status.json" => _access.Refusal(request, link, WebAccess.Dashboard, out Viewer? viewer) ?? Status(viewer!),
        _ when AssetOf(request.Path) is { } name => _access.Refusal(request, link, WebAccess.Dashboard, out _) ?? Asset(name),
        _ => new WebResponse("404 Not Found",
            "There are /, /metrics, /health/live, /health/ready, /health/member, /health/synced, /health/machine and /health/primary.\n"),
    };

    private WebResponse Primary() =>
        (WhyNotReady() ?? (!IsPrimary ? "not the primary" : node.ClusterRefusesWrites ? "standby" : null)) is { } why
            ? new WebResponse("503 Service Unavailable", why + "\n")
            : new WebResponse("200 OK", "primary\n");

    private WebResponse Synced()
    {
        string? reason = node.Options.MachineStopping ? "stopping"
            : _copies is null || node.Phase != NodePhase.Ready || users.AreUnconfirmed ? WhyNotReady() : _copies.WhyLacking();
        return reason is null ? new WebResponse("200 OK", "synced\n") : new WebResponse("503 Service Unavailable", reason + "\n");
    }

    private WebResponse Machine(string query)
    {
        // A misspelled parameter must not let a load balancer send writes to a standby.
        if (query is not ("" or "writable")) return new WebResponse("400 Bad Request", "The only parameter is ?writable.\n");
        MachineProbe? probe = cluster is null ? null : new MachineProbe(node, users, cluster);
        string? reason = probe is null ? WhyNotReady() : probe.WhyUnfit();
        if (query == "writable") reason ??= probe is not null ? probe.WhyNoWrites() : IsPrimary ? null : "not the primary";
        return reason is null ? new WebResponse("200 OK", "serving\n") : new WebResponse("503 Service Unavailable", reason + "\n");
    }

    private WebResponse Status(Viewer viewer)
    {
        web.Peers.Watch();
        string text = StatusPage.Text(node, serving, replication, cluster, slotMigrations, web, viewer);
        return new WebResponse("200 OK", text, "application/json");
    }

    private static string? AssetOf(string path) =>
        path == "/" ? "dashboard.html" : typeof(WebPages).Assembly.GetManifestResourceNames().FirstOrDefault(name => path == "/" + name);

    private static WebResponse Asset(string name)
    {
        string type = name[name.LastIndexOf('.')..] switch
        {
            ".html" => "text/html",
            ".css" => "text/css",
            ".js" => "text/javascript",
            ".svg" => "image/svg+xml",
            _ => throw new InvalidOperationException($"{name} has no media type"),
        };
        using Stream stream = typeof(WebPages).Assembly.GetManifestResourceStream(name)!;
        using var text = new StreamReader(stream);
        string options = string.Concat(
            from row in Commands.DataTypes.All where row.Preview is not null select $"<option>{row.Preview!.Title}</option>");
        string content = text.ReadToEnd().Replace("<!-- types -->", options, StringComparison.Ordinal);
        return new WebResponse("200 OK", content, type + "; charset=utf-8", Policy);
    }

    private string? WhyNotReady() => node.Phase switch
    {
        NodePhase.Starting => "starting",
        NodePhase.Stopping => "stopping",
        _ when web.Readiness.LacksData || users.AreUnconfirmed => "synchronizing",
        _ when serving.LongScripts.IsServing => "busy",
        _ => null,
    };
}
