using System;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>What a node knows about the ways by which clients reach its cluster. Reading it needs no quorum.</summary>
/// <param name="Ports">The ports of each machine.</param>
/// <param name="Addresses">The machines that stay in the cluster.</param>
/// <param name="IsTlsOnly">Whether the port without TLS refuses new clients, even if it is open.</param>
/// <param name="MasterName">The name for which clients ask the sentinel port.</param>
internal sealed record ClientView(ClientPorts Ports, string[] Addresses, bool IsTlsOnly, string MasterName)
{
    public const string TlsOnlyOption = "primary-port-tls-only";

    private const string NameOption = "sentinel-master-name";

    /// <summary>The same machines as clients should name them: a container by its name, since its address changes.</summary>
    public string[] Hosts { get => field ?? Addresses; init; }

    public static ClientView Read(MachineDirectory machine, NodeSession node)
    {
        string[] addresses = node.KnownGoal()?.Machines.Where(static listed => listed.Stays).Select(static listed => listed.Name).ToArray()
            ?? throw new MachineException("The cluster is not set up, or not managed. See 'hexad status'.");
        Reply options = node.Call("CONFIG", "GET", TlsOnlyOption, NameOption);
        var ports = new ClientPorts(machine.Settings, node.Known(ClientPorts.Entry) ?? "");
        return new ClientView(ports, addresses, options.Find(TlsOnlyOption)?.Text == "yes", options.Find(NameOption)?.Text ?? "mymaster")
        {
            Hosts = Array.ConvertAll(addresses, Roster.Parse(node.Known(Roster.Entry)).HostAt),
        };
    }

    public (string, object?)[] ToResult() =>
    [
        ("kind", "ports"), ("machines", Hosts), ("tls_port", Ports.Settings.TlsPort),
        ("plain_port", Ports.HasPlain ? Ports.PlainPort : null), ("tls_only", IsTlsOnly),
        ("sentinel_port", Ports.HasSentinel ? Ports.SentinelPort : null), ("sentinel_tls", Ports.PrefersTls), ("sentinel_name", MasterName),
        ("close_isolated", Ports.ClosesWhenIsolated),
    ];

    public string Describe()
    {
        string plain = !Ports.HasPlain ? "off" : $"port {Ports.PlainPort}{(IsTlsOnly ? $", refused by {TlsOnlyOption}" : "")}";
        string sentinel = !Ports.HasSentinel ? "off"
            : $"port {Ports.SentinelPort}, {(Ports.PrefersTls ? "with" : "without")} TLS, for the name {MasterName}";
        return $"""
            Machines        {string.Join(", ", Hosts)}
            With TLS        port {Ports.Settings.TlsPort}
            Without TLS     {plain}
            Sentinel        {sentinel}
            When cut off    a machine {(Ports.ClosesWhenIsolated ? "disconnects" : "keeps")} its clients
            """;
    }
}
