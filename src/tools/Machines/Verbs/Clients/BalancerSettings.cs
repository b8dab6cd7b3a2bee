using System.Linq;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>The settings for a client that knows one address, and for the load balancer that has it.</summary>
internal static class BalancerSettings
{
    public static string RedisCli(ClientTarget target)
    {
        string password = target.Password is { } shown ? Invocation.Word(shown) : $"\"${ClientTarget.PasswordVariable}\"";
        return $"REDISCLI_AUTH={password} redis-cli -h {target.Balancer ?? target.Ports.Settings.Address} -p {target.Ports.PreferredPort}"
            + $" --user {Invocation.Word(target.User)}{target.IfTls($" --tls --cacert {Invocation.Word(target.AuthorityFile)}")}";
    }

    public static string HaProxy(ClientTarget target) => $"""
        # TLS passes through. Clients that verify the balancer's name need it among the host-names of each machine.conf.
        # The checks need port {target.Ports.Settings.MetricsPort} of each machine: open it for the balancer.
        global
            maxconn 4000

        defaults
            mode tcp
            balance leastconn
            option redispatch 1
            option tcpka
            timeout connect 1s
            timeout check 2s
            # Subscribers and blocked clients are silent for long. The check ends the connections to a machine that fails.
            timeout client 24d
            timeout server 24d

        {Listener(target, "hexad", target.Ports.Settings.TlsPort)}
        """ + (target.Ports.HasPlain ? $"\n\n{Listener(target, "hexad-plain", target.Ports.PlainPort)}" : "");

    private static string Listener(ClientTarget target, string name, int port)
    {
        string At(string host) => ClientTarget.HostAndPort(new Endpoint(host, port));
        MachineSettings settings = target.Ports.Settings;

        // All ports of a machine follow from its "init --port", which may differ between regions.
        string OfOtherRegion(Endpoint service, int index)
        {
            int shift = service.Port - MachineSettings.BusOffset - settings.Port;
            return $"\n    server remote-{index + 1} {ClientTarget.HostAndPort(service with { Port = port + shift })}"
                + (shift == 0 ? "" : $" port {settings.MetricsPort + shift}");
        }

        return $"""
            listen {name}
                bind {At(target.Balancer ?? "127.0.0.1")}
                option httpchk GET /health/machine{(target.OtherRegions.Length > 0 ? "?writable" : "")}
                default-server check port {settings.MetricsPort} inter 1s fall 2 rise 1 on-marked-down shutdown-sessions
            {string.Join('\n', target.View.Hosts.Select((address, index) => $"    server machine-{index + 1} {At(address)}"))}
            """ + string.Concat(target.OtherRegions.Select(OfOtherRegion));
    }
}
