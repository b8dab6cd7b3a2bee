using System.Collections.Generic;
using System.Linq;
using System.Net;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Up;

/// <summary>
/// The <c>primary-port</c> of a local cluster with several shards. All instances share one address. By default that is the cluster's first
/// port on a loopback address of its own: so it needs no further port, and no two running clusters can have it in common. The portable host
/// has neither that address nor shared ports, so there each instance has its own port.
/// </summary>
internal sealed class OneServerPort(IReadOnlyList<LocalNode> nodes, ClusterFolder folder)
{
    public const string OutcomeOption = "primary-port-unknown-outcome";

    private const string OwnHost = "127.1.0.1", LocalHost = "127.0.0.1";
    private const string PortOption = "primary-port", BindOption = "primary-port-bind", SharedOption = "primary-port-shared";

    /// <summary>The value of <see cref="OutcomeOption"/> for a new port, so that workers survive a failover.</summary>
    public const string NewOutcome = "close";

    /// <summary>The default in place of the cluster's first port, if it is free.</summary>
    public int? PreferredPort { get; init; }

    /// <summary>The address in the configuration of each instance that has one, by the address of the instance.</summary>
    public Dictionary<string, Endpoint> Configured => nodes.Where(node => At(node) is not null)
        .ToDictionary(static node => node.ToString(), node => At(node)!);

    /// <summary>Why <c>--primary-port</c> cannot have this value, or null.</summary>
    public string? WhyNot(int port)
    {
        if (LocalPlan.IsSingleShard(nodes)) return "--primary-port is for several shards: a single shard uses the port after --port.";
        int lastPort = IPEndPoint.MaxPort - (Platform.IsNative ? 0 : nodes.Count - 1);
        if (port < 0 || port > lastPort) return $"--primary-port must be between 1 and {lastPort}, or 0 for none.";
        if (nodes.All(node => At(node) == Planned(node, port))) return null;
        if (nodes.Any(node => folder.ReadPid(node) is { } pid && ServerProcess.IsAlive(pid)))
            return $"--primary-port cannot change a running cluster. Stop it first, with {Invocation.Of("down")}.";
        return FirstTaken(port) is { } taken ? $"{taken} is taken by a node or another program. Choose another --primary-port." : null;
    }

    /// <summary>Puts a port into the configurations. 0 means none; null means the default, or none if that is taken.</summary>
    public void Write(int? port)
    {
        if (port is null && FirstTaken(port) is not null) return;
        foreach (LocalNode node in nodes.Where(node => At(node) != Planned(node, port)))
            Write(node, Planned(node, port), At(node) is null ? NewOutcome : folder.ReadOption(node, OutcomeOption));
    }

    /// <summary>Gives an instance with a new configuration the port of the others.</summary>
    public void Copy(LocalNode from, LocalNode to)
    {
        if (At(from) is { } at)
            Write(to, new Endpoint(at.Host, at.Port + OffsetOf(to) - OffsetOf(from)), folder.ReadOption(from, OutcomeOption));
    }

    /// <summary>
    /// The error if the port is in use although no instance runs; else null. The instances would share it with another cluster.
    /// </summary>
    public string? Conflict() => !LocalPlan.IsSingleShard(nodes)
        && Configured.Values.FirstOrDefault(static at => IPAddress.TryParse(at.Host, out _) && !IsFree(at)) is { } taken
            ? $"{taken}, the primary-port of this cluster, is taken by another program. Choose another with --primary-port.\n" : null;

    private static bool IsFree(Endpoint at) => ServerProcess.IsPortFree(at.Host, at.Port);

    private Endpoint? At(LocalNode node) =>
        CNumber.Int32(folder.ReadOption(node, PortOption) ?? "0") is > 0 and <= IPEndPoint.MaxPort and int port
        ? new Endpoint(folder.ReadOption(node, BindOption) is [_, ..] host ? host : node.Host, port) : null;

    private int OffsetOf(LocalNode node) => Platform.IsNative ? 0 : node.Port - nodes[0].Port;

    private Endpoint DefaultEndpoint() =>
        new(OwnHost, PreferredPort is { } port && ServerProcess.IsPortFree(OwnHost, port) ? port : nodes[0].Port);

    private Endpoint? Planned(LocalNode node, int? port) => port == 0 ? null
        : port is null && Platform.IsNative ? DefaultEndpoint()
        : new Endpoint(LocalHost, (port ?? nodes[0].Port + nodes.Count) + OffsetOf(node));

    private Endpoint? FirstTaken(int? port) => nodes.Select(node => Planned(node, port)).FirstOrDefault(at => at is not null
        && (!IsFree(at) || nodes.Any(node => node.Host == at.Host && at.Port - node.Port is 0 or Layout.BusPortOffset)));

    private void Write(LocalNode node, Endpoint? at, string? outcome)
    {
        bool isShared = at is not null && Platform.IsNative;
        folder.SetOptions(node, (PortOption, at is null ? null : $"{at.Port}"), (BindOption, isShared ? at!.Host : null),
            (SharedOption, isShared ? "yes" : null), (OutcomeOption, at is null ? null : outcome));
    }
}
