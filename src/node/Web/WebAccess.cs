// Who may see a page. A viewer logs in by HTTP Basic authentication, or is the default user if that has no password.
//
// A password is the only proof that a request comes from the viewer, and not from a web page that the viewer has opened. Without one, the
// request has to name the node by an address: a page whose author makes its name point to this machine cannot read the answer. A login as
// a user who accepts every password proves nothing, since that page can send it too.
using System;
using System.Net;
using System.Text;
using Hexad.Access;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Http;
using Hexad.Wire.Resp;

namespace Hexad.Web;

/// <summary>The user of a request, with the password that it has sent.</summary>
internal sealed record Viewer(User User, byte[] Password, bool IsLocal);

/// <summary>The checks of requests to <c>metrics-port</c>.</summary>
internal sealed class WebAccess(NodeState node, UserTable users, Permissions permissions)
{
    /// <summary>The commands that a viewer needs for the metrics and for the dashboard.</summary>
    public const string Metrics = "INFO", Dashboard = "CLUSTER REPORT";

    private const string Scheme = "Basic ";

    private bool ClientsNeedTls => node.Options is { Port: 0, TlsPort: > 0 } and ({ PrimaryPortPlain: 0 } or { PrimaryPortTlsOnly: true });

    /// <summary>Why the request is refused; null if its viewer may run the command.</summary>
    public WebResponse? Refusal(HttpRequest request, Link link, string command, out Viewer? viewer)
    {
        viewer = null;
        // Before the login, so that no browser asks for a password and sends it in plain text.
        if (node.Options.MetricsTlsOnly && !link.UsesTls) return Forbidden("Use https:// at this port: metrics-tls-only is set.");
        bool needsNoPassword = command == Metrics && !users.RequiresLogin && request["Authorization"].Length == 0;
        if (ClientsNeedTls && !link.UsesTls && !link.IsLocal && !needsNoPassword) return ToHttps(request);
        if (request.IsCrossOrigin) return Forbidden("Requests of other web sites are refused.");
        if (users.AreUnconfirmed) return new WebResponse("503 Service Unavailable", Refusals.IsUnconfirmed + "\n");
        string credentials = request["Authorization"];
        viewer = credentials.Length > 0 ? Authenticate(credentials, link)
            : users.RequiresLogin ? null : new Viewer(users.Default, [], link.IsLocal);
        if (viewer is null) return Unauthorized(command);
        // The metrics have no keys and values: any login will do for them.
        if (viewer.User.Rights.HasNoPassword && (command == Dashboard || credentials.Length == 0))
        {
            if (node.Options.ProtectedMode && !link.IsLocal && !users.RequiresLogin)
                return Forbidden("In protected mode, other machines need a password: set requirepass, or protected-mode no.");
            if (!IsAddress(request.Host)) return Forbidden("Without a password, use the IP address of the node instead of its name.");
        }

        return MayRun(viewer.User, command, link) ? null : Unauthorized(command);
    }

    /// <summary>
    /// Why a request for keys is refused. A page of another site can make the browser send one with the viewer's login, and measure how
    /// long a search takes. It cannot add a header without asking first, which is refused.
    /// </summary>
    public WebResponse? RefusalOfKeys(HttpRequest request) =>
        !node.Options.DashboardKeyBrowser ? Forbidden("The key browser is off. To switch it on: CONFIG SET dashboard-key-browser yes")
        : request["X-Requested-With"].Length == 0 ? Forbidden("A request for keys needs the header X-Requested-With.") : null;

    private static WebResponse Forbidden(string reason) => new("403 Forbidden", reason + "\n");

    // The header has the port under which the viewer reaches this node, which may be another than metrics-port.
    private static WebResponse ToHttps(HttpRequest request)
    {
        const string Reason = "Use https:// at this port, since the clients of this node must use TLS.";
        string url = $"https://{request["Host"]}{request.Path}{(request.Query.Length > 0 ? "?" : "")}{request.Query}";
        return request["Host"].Length == 0 || url.AsSpan().ContainsAnyExceptInRange('!', '~') ? Forbidden(Reason)
            : new WebResponse("307 Temporary Redirect", Reason + "\n", Headers: $"Location: {url}\r\n");
    }

    private Viewer? Authenticate(string credentials, Link link)
    {
        if (!credentials.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)) return null;
        byte[] decoded = new byte[credentials.Length];
        if (!Convert.TryFromBase64String(credentials[Scheme.Length..], decoded, out int length)) return null;
        ReadOnlySpan<byte> text = decoded.AsSpan(0, length);
        int colon = text.IndexOf((byte)':');
        if (colon < 0) return null;
        // As with AUTH: without a name, the password is that of the default user.
        ReadOnlySpan<byte> name = colon == 0 ? "default"u8 : text[..colon], password = text[(colon + 1)..];
        if (users.Authenticate(name, password) is { } user) return new Viewer(user, password.ToArray(), link.IsLocal);
        permissions.Log.Add(TextOf(link), Denial.Auth, CallOrigin.TopLevel, "HTTP"u8, name);
        return null;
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
}
