using System;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Transfer;

/// <summary>
/// Checks that the other side of an import or export has a certificate for its name, since anybody can get one for another name from a
/// public authority. Releases up to 0.7.0 did not check, and tunnels rely on that. So a mismatch is refused only on a cluster of
/// <c>hexad create</c> or with an expected name. Otherwise the operator is asked at a terminal, or warned.
/// </summary>
public sealed class HostNameGuard : IHostNameCheck
{
    private const int TimeoutMs = 3000;

    private readonly ToolLock _deciding = new();
    private readonly ClusterRequest _request;
    private readonly Endpoint _cluster;
    private readonly ClusterLog _log;
    private readonly string _typedHost;
    private Policy _policy;

    private HostNameGuard(ClusterRequest request, string typedHost, Endpoint cluster, ClusterLog log)
    {
        (_request, _typedHost, _cluster, _log) = (request, typedHost, cluster, log);
        _policy = request.Import.ServerName is null ? Policy.Undecided : Policy.Refuse;
    }

    private enum Policy
    {
        Undecided,
        Refuse,
        Accept,
    }

    /// <summary>Whether it has kept a connection from being used.</summary>
    internal bool HasRefused { get; private set; }

    private string Option => _log.Commands.IsOnMachine && _log.Form != CommandLineForm.RedisCli ? "--server-name"
        : _log.Option(_request.Command == "export" ? "to-server-name" : "from-server-name");

    /// <summary>Adds the check to a request whose source has been resolved. The cluster's own TLS options stay as they are.</summary>
    public static ClusterRequest AddTo(ClusterRequest request, Endpoint cluster, ClusterLog log)
    {
        if (request.FromCredentials is not { Tls: { } tls } login || tls == request.Credentials.Tls
            || !Endpoint.TryParse(request.From ?? "", out Endpoint typed)) return request;
        return request with { FromCredentials = login with { Tls = tls.With(new HostNameGuard(request, typed.Host, cluster, log)) } };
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
        using (_deciding.Enter())
        {
            if (_policy == Policy.Undecided) _policy = Decide($"*** The {mismatch}, so this may be another server. {remedy}.");
            if (_policy == Policy.Accept) return null;
            HasRefused = true;
            return $"the {mismatch}, so nothing was sent to it. {remedy}";
        }
    }

    // Even a dry run sends the password, so it asks too.
    private Policy Decide(string warning)
    {
        if (IsClusterOfCreate() is not { } isStrict) return Policy.Undecided;
        if (isStrict) return Policy.Refuse;
        _log.Warn(warning);
        return Question.IsAcceptedIfAsked(_request with { DryRun = false }, _log, "Connect all the same? (type 'yes' to accept): ")
            ? Policy.Accept : Policy.Refuse;
    }

    // Null while the cluster cannot tell.
    private bool? IsClusterOfCreate()
    {
        CallResult<Connection> opened = NodeClient.Open(_cluster, _request.Credentials, new CallTimeouts(TimeoutMs));
        if (!opened.IsOk) return null;
        using Connection connection = opened.Value;
        try
        {
            return new ClusterFacts(connection).ReadCopy(ClusterGoal.CreatedEntry).Count > 0;
        }
        catch (FactsException e) when (!e.IsTransient)
        {
            // The node has no shared document.
            return false;
        }
        catch (Exception e) when (e is FactsException or ConnectionException)
        {
            return null;
        }
    }
}
