using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;

namespace Hexad.Client;

/// <summary>
/// The address, TLS and login that a tool takes from a machine's directory. They apply only to the addresses of that machine's cluster, so
/// a command line for any other server does what it does elsewhere, and sends no secret.
/// </summary>
public sealed class MachineAccess
{
    private const int ProofTimeoutMs = 3000;

    private readonly MachineDirectory _machine;
    private readonly MachineSettings _settings;
    private readonly Credentials _login;
    private readonly string[] _hosts;
    private readonly bool _isNamed;

    private MachineAccess(MachineDirectory machine, bool isNamed)
    {
        (_machine, _settings, _isNamed) = (machine, machine.Settings, isNamed);
        _login = machine.Login with { Machine = this };
        _hosts = [_settings.Address, .. _settings.HostNames, .. MembersOf(machine)];
    }

    /// <summary>The ordinary port of a node on this machine, if possible of one that is in no trouble.</summary>
    public Endpoint Node => _machine.SoundNode;

    /// <summary>The addresses of the machines that the nodes know, or knew when they stopped.</summary>
    public static IEnumerable<string> MembersOf(MachineDirectory machine) =>
        Enumerable.Range(0, machine.Settings.NodeCount).Where(index => !Files.Exists(machine.TroubleFile(index)))
            .DefaultIfEmpty(0).SelectMany(machine.HostsKnownTo).Distinct();

    /// <summary>Null if this is no such machine, or if the user may not read its directory.</summary>
    public static MachineAccess? Find(Func<string, string?> environment, Action<string> warn)
    {
        string? named = environment(MachineDirectory.Variable) is { Length: > 0 } path ? path : MachineDirectory.FindContainer();
        var machine = new MachineDirectory(named ?? MachineDirectory.PackagePath);
        try
        {
            return named is not null || machine.Exists ? new MachineAccess(machine, isNamed: named is not null) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            warn($"Warning: The address and login of the machine in {machine.Root} are not used: {e.Message}");
            return null;
        }
    }

    /// <summary>A line for a user who has tried the default address because the machine's is unreadable; otherwise empty.</summary>
    public static string AdviceIfUnreachable(Endpoint server, string directory = MachineDirectory.PackagePath)
    {
        if (server is not { Host: "127.0.0.1", Port: MachineSettings.DefaultPort }) return "";
        try
        {
            Files.OpenRead(new MachineDirectory(directory).SettingsFile).Dispose();
            return "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The package's directory is closed too, so this user cannot tell a machine from a single server.
            return e is IOException ? "" : "If 'hexad create' or 'hexad join' has set up this machine, run hexad with sudo: "
                + $"this user may not read the address and login in {directory}.\n";
        }
    }

    /// <summary>The port of this cluster that a command line means, with null for what it leaves out; null for another server.</summary>
    public Endpoint? Resolve(string program, string? host, int? port)
    {
        // Scripts for a Redis beside this cluster rely on the defaults of redis-cli.
        if (!_isNamed && Path.GetFileName(program).Split('-')[0] is "redis" or "valkey")
            (host, port) = (host ?? "127.0.0.1", port ?? MachineSettings.DefaultPort);
        var meant = new Endpoint(host ?? _settings.Address, port ?? _settings.TlsPort);
        return Has(meant) ? meant : null;
    }

    /// <summary>Whether this is a TLS port of the cluster.</summary>
    public bool Has(Endpoint server) =>
        (server.Port == _settings.TlsPort || _machine.Nodes.Any(node => node.Port == server.Port))
        && _hosts.Contains(IPAddress.TryParse(server.Host, out IPAddress? ip) ? $"{ip}" : server.Host, StringComparer.OrdinalIgnoreCase);

    /// <summary>For the client port of a single shard, which answers only while that has a primary: a node. Otherwise null.</summary>
    public Endpoint? NodeBehind(Endpoint server)
    {
        if (!_machine.IsSingleShard || server.Port != _settings.TlsPort || !Has(server)) return null;
        // A host name may be that of a load balancer, which has no other ports.
        return _settings.HostNames.Contains(server.Host, StringComparer.OrdinalIgnoreCase) ? Node : _settings.NodesAt(server.Host)[0];
    }

    /// <summary>Whether this is the TLS port for clients, on any machine of the cluster.</summary>
    public bool IsClientPort(Endpoint server) => server.Port == _settings.TlsPort && Has(server);

    /// <summary>Whether a command for these servers may have the login. Besides this cluster, it may name that of another region.</summary>
    public bool Covers(IReadOnlyCollection<Endpoint> servers) =>
        // The cluster's authority signs no strangers, so TLS keeps the login from them. That of the operator may sign any.
        servers.Any(Has) && (!_machine.Certificates.AreOwn || servers.All(server => Has(server) || ProvesMembership(server)));

    /// <summary>Adds TLS, and the machine's login unless the user has given one.</summary>
    public Credentials Complete(Credentials typed) => typed is { User: null, Password: null } ? _login : typed with { Tls = _login.Tls };

    /// <summary>Sends a request to the service of this machine.</summary>
    /// <exception cref="ConnectionException">It does not answer.</exception>
    public Reply CallService(int timeoutMs, string request, string[] arguments)
    {
        var options = new ConnectOptions { ConnectTimeoutMs = ProofTimeoutMs, ReplyTimeoutMs = timeoutMs, Tls = _machine.ServiceTls };
        using var connection = Connection.Open(_settings.ServiceAt(_settings.Address), options);
        return connection.Call([request, _machine.Secret(MachineSecrets.ServiceKey), .. arguments]);
    }

    private bool ProvesMembership(Endpoint server)
    {
        try
        {
            var options = new ConnectOptions { ConnectTimeoutMs = ProofTimeoutMs, ReplyTimeoutMs = ProofTimeoutMs };
            Connection.Open(_settings.ServiceAt(server.Host), options with { Tls = _machine.ServiceTls }).Dispose();
            return Has(server with { Host = _settings.Address });
        }
        catch (ConnectionException)
        {
            return false;
        }
    }
}
