// What monitoring tools find at metrics-port:
//
//   /health/live     200 as long as the node works, also while it loads its data or runs a long script
//   /health/ready    200 while it serves clients and has the data of its shard, else 503 with the reason
//   /health/member   the same, and in cluster mode only while it is in a cluster that has slots
//   /metrics         its counters, for Prometheus
//   /                the dashboard of the cluster, which reads /status.json once a second
//
// The probes need no login and reveal nothing else. The rest is for users who may run INFO, and for the dashboard CLUSTER REPORT, by
// HTTP Basic authentication. If the default user has no password, nobody has to log in, but then only clients on this machine are served in
// protected mode, and the request has to name the node by an address: a web page whose author makes its name point to this machine cannot
// read the answer.
using System;
using System.IO;
using System.Net;
using System.Text;
using Hexad.Access;
using Hexad.Clustering;
using Hexad.Migration;
using Hexad.Replicating;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Http;
using Hexad.Wire.Resp;

namespace Hexad.Web;

/// <summary>The pages at <c>metrics-port</c>.</summary>
public sealed class WebPages(
    NodeState node, ServingModule serving, UserTable users, Permissions permissions, ReplicationModule replication, ClusterModule? cluster,
    SlotMigrations? slotMigrations, WebModule web)
{
    private const string Scheme = "Basic ";
    private const string Metrics = "INFO", Dashboard = "CLUSTER REPORT";

    // Names of keys and texts of commands are written by strangers. Even if one of them became a part of the page, it could load nothing.
    private const string Policy = "Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; " +
        "img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'\r\nReferrer-Policy: no-referrer\r\n";

    private bool IsPrimary => cluster?.IsServingPrimary ?? !replication.IsReplica;

    private bool IsMember => cluster is null or { IsStarted: true, Machine.Slots.Assigned: > 0 };

    /// <summary>The response to a request.</summary>
    public WebResponse Get(HttpRequest request, Link link)
    {
        const string Methods = "Only GET and HEAD are supported.\n";
        if (request.Method is "POST" or "PUT" or "PATCH" or "DELETE" or "CONNECT" or "OPTIONS" or "TRACE")
            return new WebResponse("405 Method Not Allowed", Methods, Headers: "Allow: GET, HEAD\r\n");
        if (request.Method is not ("GET" or "HEAD")) return new WebResponse("501 Not Implemented", Methods);
        if (request.HasContent) return new WebResponse("400 Bad Request", "A request must have no content.\n");
        return request.Path switch
        {
            "/health/live" => new WebResponse("200 OK", "live\n"),
            "/health/ready" => WhyNotReady() is { } reason
                ? new WebResponse("503 Service Unavailable", reason + "\n")
                : new WebResponse("200 OK", "ready\n"),
            "/health/member" => (WhyNotReady() ?? (IsMember ? null : "not in a cluster")) is { } lack
                ? new WebResponse("503 Service Unavailable", lack + "\n")
                : new WebResponse("200 OK", "member\n"),
            "/health/primary" => (WhyNotReady() ?? (IsPrimary ? null : "not the primary")) is { } why
                ? new WebResponse("503 Service Unavailable", why + "\n")
                : new WebResponse("200 OK", "primary\n"),
            "/metrics" => Refusal(request, link, Metrics)
                ?? new WebResponse("200 OK", web.Metrics(), "text/plain; version=0.0.4; charset=utf-8"),
            "/" => Refusal(request, link, Dashboard) ?? Asset("dashboard.html", "text/html"),
            "/dashboard.css" => Refusal(request, link, Dashboard) ?? Asset("dashboard.css", "text/css"),
            "/dashboard.js" => Refusal(request, link, Dashboard) ?? Asset("dashboard.js", "text/javascript"),
            "/icon.svg" => Refusal(request, link, Dashboard) ?? Asset("icon.svg", "image/svg+xml"),
            "/status.json" => Refusal(request, link, Dashboard) ?? Status(),
            _ => new WebResponse("404 Not Found", "There are /, /metrics, /health/live, /health/ready, /health/member and /health/primary.\n"),
        };
    }

    private WebResponse Status()
    {
        web.Peers.Watch();
        return new WebResponse("200 OK", StatusPage.Text(node, serving, replication, cluster, slotMigrations, web), "application/json");
    }

    private static WebResponse Asset(string name, string type)
    {
        using Stream stream = typeof(WebPages).Assembly.GetManifestResourceStream(name)!;
        using var text = new StreamReader(stream);
        return new WebResponse("200 OK", text.ReadToEnd(), type + "; charset=utf-8", Policy);
    }

    private string? WhyNotReady() => node.Phase switch
    {
        NodePhase.Starting => "starting",
        NodePhase.Stopping => "stopping",
        _ when web.Readiness.LacksData => "synchronizing",
        _ when serving.LongScripts.IsServing => "busy",
        _ => null,
    };

    private WebResponse? Refusal(HttpRequest request, Link link, string command)
    {
        if (request.IsCrossOrigin) return Forbidden("Requests of other web sites are refused.");
        if (request["Authorization"] is { Length: > 0 } credentials)
            return Authenticate(credentials, link) is { } user && MayRun(user, command, link) ? null : Unauthorized(command);
        if (users.RequiresLogin) return Unauthorized(command);
        if (node.Options.ProtectedMode && !link.IsLocal)
            return Forbidden("In protected mode, other machines need a password: set requirepass, or protected-mode no.");
        if (!IsAddress(request.Host)) return Forbidden("Without a password, use the IP address of the node instead of its name.");
        return MayRun(users.Default, command, link) ? null : Unauthorized(command);
    }

    private User? Authenticate(string credentials, Link link)
    {
        if (!credentials.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)) return null;
        byte[] decoded = new byte[credentials.Length];
        if (!Convert.TryFromBase64String(credentials[Scheme.Length..], decoded, out int length)) return null;
        ReadOnlySpan<byte> text = decoded.AsSpan(0, length);
        int colon = text.IndexOf((byte)':');
        if (colon < 0) return null;
        // As with AUTH: without a name, the password is that of the default user.
        ReadOnlySpan<byte> name = colon == 0 ? "default"u8 : text[..colon];
        User? user = users.Authenticate(name, text[(colon + 1)..]);
        if (user is null) permissions.Log.Add(TextOf(link), Denial.Auth, CallOrigin.TopLevel, "HTTP"u8, name);
        return user;
    }

    private bool MayRun(User user, string command, Link link)
    {
        byte[] text = Encoding.ASCII.GetBytes(command);
        int space = command.IndexOf(' ', StringComparison.Ordinal);
        ReadOnlySpan<ArgumentRange> words = space < 0
            ? [new ArgumentRange(0, text.Length)]
            : [new ArgumentRange(0, space), new ArgumentRange(space + 1, text.Length - space - 1)];
        var call = new Arguments(text, words);
        Denial denial = permissions.Check(user, node.Commands.Find(call)!, call, 0, out _);
        if (denial == Denial.None) return true;
        permissions.Log.Add(TextOf(link), denial, CallOrigin.TopLevel, text, Encoding.Latin1.GetBytes(user.Name));
        return false;
    }

    private static string TextOf(Link link) => $"addr={link.Remote} laddr={link.Local}";

    // A browser always names a host. An IPv6 address may have a zone.
    private static bool IsAddress(string host) =>
        host is "" or "localhost" or "localhost." || IPAddress.TryParse(host.Contains(':') ? host.Split('%')[0] : host, out _);

    private static WebResponse Unauthorized(string command) => new("401 Unauthorized", $"Log in as a user who may run {command}.\n",
        Headers: "WWW-Authenticate: Basic realm=\"hexad\", charset=\"UTF-8\"\r\n");

    private static WebResponse Forbidden(string reason) => new("403 Forbidden", reason + "\n");
}
