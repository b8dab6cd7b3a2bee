using System;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Transfer;

/// <summary>
/// Checks that the other side of an import or export has a certificate for its name, since anybody can get one for another name from a
/// public authority.
/// </summary>
public sealed class HostNameGuard : IHostNameCheck
{
    private readonly ClusterRequest _request;
    private readonly ClusterLog _log;
    private readonly string _typedHost;

    private HostNameGuard(ClusterRequest request, string typedHost, ClusterLog log) =>
        (_request, _typedHost, _log) = (request, typedHost, log);

    /// <summary>Whether it has kept a connection from being used.</summary>
    internal bool HasRefused { get; private set; }

    private string Option => _log.Commands.IsOnMachine && _log.Form != CommandLineForm.RedisCli ? "--server-name"
        : _log.Option(_request.Command == "export" ? "to-server-name" : "from-server-name");

    /// <summary>Adds the check to a request whose source has been resolved. The cluster's own TLS options stay as they are.</summary>
    public static ClusterRequest AddTo(ClusterRequest request, ClusterLog log)
    {
        if (request.FromCredentials is not { Tls: { } tls } login || tls == request.Credentials.Tls
            || !Endpoint.TryParse(request.From ?? "", out Endpoint typed)) return request;
        return request with { FromCredentials = login with { Tls = tls.With(new HostNameGuard(request, typed.Host, log)) } };
    }

    /// <summary>A member that another server has announced may have its own name, or the name of the whole service.</summary>
    public string? Refusal(string host, Func<string, bool> hasName)
    {
        string expected = _request.Import.ServerName ?? _typedHost;
        string[] names = host == _typedHost || host == expected ? [expected] : [host, expected];
        if (names.Any(hasName)) return null;
        string mismatch = $"certificate of {host} is not for {string.Join(" or ", names.Select(static name => $"'{name}'"))}";
        string remedy = _request.Import.ServerName is not null ? $"Check the address, and the name after {Option}"
            : $"If the server has another name, as behind a tunnel, give that with {Option} NAME";
        HasRefused = true;
        return $"the {mismatch}, so nothing was sent to it. {remedy}";
    }
}
