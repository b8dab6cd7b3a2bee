using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Up;

/// <summary>One instance of a local cluster.</summary>
/// <param name="Host">The loopback address of its simulated machine.</param>
/// <param name="Port">Its port for clients.</param>
/// <param name="Shard">The shard that it belongs to.</param>
/// <param name="IsMaster">Whether it is the first primary of its shard.</param>
public sealed record LocalNode(string Host, int Port, int Shard, bool IsMaster)
{
    /// <summary>The name of its simulated machine, where its address does not show that.</summary>
    public string? Machine { get; init; }

    /// <summary>Its address.</summary>
    public Endpoint Endpoint => new(Host, Port);

    public override string ToString() => $"{Host}:{Port}";
}

/// <summary>
/// The addresses of the instances of a local cluster. Loopback addresses from 127.0.0.1 on simulate machines. Each shard uses one port, on
/// all machines. The primary of the first shard is on the first machine, and so on; its replicas are on the following machines:
///
/// <code>
///              machine 1     machine 2     machine 3
///   shard a    master :6379  replica :6379
///   shard b                  master :6380  replica :6380
///   shard c    replica :6381               master :6381
/// </code>
///
/// macOS has only one loopback address. So on the portable host, all instances have 127.0.0.1 and different ports, and the machines have
/// names.
/// </summary>
public static class LocalPlan
{
    private const int MinPrimaries = 2;
    private const int MinMachines = 3;
    private const int MaxMachines = 254;
    private const int SentinelPortOffset = 20_000;

    /// <summary>Whether these instances are a single shard. Any other local cluster has two primaries or more.</summary>
    public static bool IsSingleShard(IReadOnlyList<LocalNode> nodes) => nodes.Count(static node => node.IsMaster) == 1;

    /// <summary>The <c>primary-port</c> of an instance of a single shard with this port for clients.</summary>
    public static int PrimaryPort(int port) => port + 1;

    /// <summary>Its <c>sentinel-port</c>: 26379 for 6379, as is usual.</summary>
    public static int SentinelPort(int port) => port + SentinelPortOffset;

    /// <summary>The instances of a single shard, one on each machine; null if the numbers do not fit, with the reason.</summary>
    public static IReadOnlyList<LocalNode>? MakeSingleShard(int? nodes, int? replicas, int port, out string fault)
    {
        long count = nodes ?? (replicas + 1L) ?? MinMachines;
        // Each instance needs two ports in a row.
        int step = Platform.IsNative ? 0 : 2;
        long lastPort = ushort.MaxValue - SentinelPortOffset - (step * (count - 1));
        fault = replicas is not null && replicas != count - 1
            ? "A single shard has one primary, and all other nodes are its replicas. Use either --nodes or --replicas."
            : count is < MinMachines or > MaxMachines ? $"A single shard needs between {MinMachines} and {MaxMachines} nodes."
            : port < 1 || port > lastPort
                ? $"--port must be between 1 and {lastPort}: the sentinel port is {SentinelPortOffset} above."
                : "";
        return fault.Length > 0 ? null
            : [.. Enumerable.Range(0, (int)count).Select(i => OnMachine(i + 1, port + (step * i), 0, i == 0))];
    }

    /// <summary>The instances, primaries first; null if the numbers do not fit, with the reason in <paramref name="fault"/>.</summary>
    public static IReadOnlyList<LocalNode>? Make(int nodes, int replicas, int firstPort, out string fault)
    {
        fault = "";
        if (replicas < 0) fault = "The number of replicas per primary cannot be negative.";
        int shards = replicas < 0 ? 0 : (int)(nodes / (replicas + 1L));
        if (fault.Length == 0 && (shards < MinPrimaries || nodes < MinMachines))
        {
            fault = $"A cluster needs {MinPrimaries} primaries and {MinMachines} nodes, but {nodes} nodes with {replicas} replica(s) per "
                + $"primary have {shards}. Use --nodes {Math.Max(MinMachines, MinPrimaries * (replicas + 1L))} or more"
                + (nodes >= MinMachines ? ", or fewer --replicas." : ".")
                + (shards == 1 && nodes >= MinMachines ? " For one shard, add --single-shard." : "");
        }

        (int ports, string users) = Platform.IsNative ? (shards, "shards") : (nodes, "nodes");
        int lastPort = 65_536 - 10_000 - ports;
        if (fault.Length == 0 && (firstPort < 1 || firstPort > lastPort))
        {
            fault = $"--port must be between 1 and {lastPort}: each of the {ports} {users} uses the next port, and each node also the port "
                + "10000 above its own, for the cluster bus.";
        }

        if (fault.Length > 0) return null;

        int extra = nodes - (shards * (replicas + 1));
        int machines = Math.Max(MinMachines, replicas + 1 + ((extra + shards - 1) / shards));
        var plan = new List<LocalNode>();
        for (int i = 0; i < nodes; i++)
        {
            int shard = i % shards;
            int copy = i / shards;
            plan.Add(OnMachine(1 + ((shard + copy) % machines), firstPort + (i % ports), shard, copy == 0));
        }

        return plan;
    }

    private static LocalNode OnMachine(int machine, int port, int shard, bool isMaster) => Platform.IsNative
        ? new LocalNode($"127.0.0.{machine}", port, shard, isMaster)
        : new LocalNode("127.0.0.1", port, shard, isMaster) { Machine = $"machine-{machine}" };
}
