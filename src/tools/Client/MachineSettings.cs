using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;

namespace Hexad.Client;

/// <summary>What <c>hexad create</c> and <c>hexad join</c> were asked for. A machine that joins inherits all but its own names.</summary>
public sealed record MachineSettings
{
    public const int DefaultPort = 6379;

    /// <summary>The distance of the bus ports from the nodes' ports, and of the service's port from that of the clients.</summary>
    public const int BusOffset = 10_000;

    private const int DefaultMetricsPort = 9121;
    private const int BacklogDivisor = 32;

    // The other machines and the stored data rely on these.
    private static readonly string[] FixedLines = ["cluster", "port", "nodes", "single-shard", "divided", "starts-alone"];

    /// <summary>A random name that distinguishes the cluster from others.</summary>
    public required string Cluster { get; init; }

    /// <summary>The IP address of this machine, which is also its name.</summary>
    public required string Address { get; init; }

    /// <summary>Further names and addresses for the certificate.</summary>
    public IReadOnlyList<string> HostNames { get; init; } = [];

    /// <summary>The availability zone; empty for none.</summary>
    public string Zone { get; init; } = "";

    /// <summary>The port for applications. All other ports follow from it.</summary>
    public int Port { get; init; } = DefaultPort;

    /// <summary>Whether the cluster was set up as a single shard. See also <see cref="MachineDirectory.IsSingleShard"/>.</summary>
    public bool IsSingleShard { get; init; }

    /// <summary>Whether that shard was divided before this machine was set up. Ports and threads stay those of a single shard.</summary>
    public bool IsDivided { get; init; }

    public bool IsUndivided => IsSingleShard && !IsDivided;

    /// <summary>Whether the first machine forms the cluster by itself. Otherwise it waits for two more.</summary>
    public bool StartsAlone { get; init; }

    public int NodeCount { get; init; } = 3;

    public long NodeMemoryBytes { get; init; }

    /// <summary>The <c>repl-backlog-size</c> with which a single shard is formed.</summary>
    public long BacklogBytes => BacklogBytesFor(NodeMemoryBytes);

    /// <summary>The replicas of each shard when the cluster is formed. From then on, the cluster stores its goal.</summary>
    public int ReplicaCount { get; init; } = 1;

    public bool HasSpares { get; init; } = true;

    public long LostAfterMs { get; init; } = 600_000;

    public bool IsCache { get; init; }

    public bool RequiresClientTls { get; init; } = true;

    /// <summary>The name of the cluster whose standby this one becomes when it is formed; empty for none.</summary>
    public string StandbyOf { get; init; } = "";

    /// <summary>The port for applications with TLS.</summary>
    public int TlsPort => RequiresClientTls ? Port : Port - 1;

    /// <summary>The metrics port of the first node.</summary>
    public int MetricsPort => Port - DefaultPort + DefaultMetricsPort;

    public static long BacklogBytesFor(long maxMemoryBytes) => Math.Max(1 << 20, maxMemoryBytes / BacklogDivisor);

    /// <summary>The megabytes of <c>maxmemory</c> that leave this many beside their backlog.</summary>
    public static long MegabytesWithBacklog(long dataMegabytes) => dataMegabytes + (dataMegabytes / (BacklogDivisor - 1)) + 1;

    /// <summary>The ordinary ports of a machine's nodes.</summary>
    public IReadOnlyList<Endpoint> NodesAt(string address) =>
        [.. Enumerable.Range(Port + 1, NodeCount).Select(port => new Endpoint(address, port))];

    /// <summary>The port at which a machine's service answers other machines.</summary>
    public Endpoint ServiceAt(string address) => new(address, Port + BusOffset);

    /// <summary>The text of the file: a name and a value on each line.</summary>
    public string Format() => string.Create(CultureInfo.InvariantCulture, $"""
        cluster {Cluster}
        address {Address}
        host-names {string.Join(' ', HostNames)}
        zone {Zone}
        port {Port}
        nodes {NodeCount}
        node-memory {NodeMemoryBytes}
        replicas {ReplicaCount}
        spares {(HasSpares ? "yes" : "no")}
        lost-after {LostAfterMs}
        cache {(IsCache ? "yes" : "no")}
        client-tls {(RequiresClientTls ? "yes" : "no")}
        standby-of {StandbyOf}
        single-shard {(IsSingleShard ? "yes" : "no")}

        """) + (IsDivided ? "divided yes\n" : "") + (StartsAlone ? "starts-alone yes\n" : "");

    /// <summary>The value of a line of <see cref="Format"/>; null if this release has no such line.</summary>
    public string? ValueOf(string name) => new SettingLines(Format(), "").Find(name)?.Value;

    /// <summary>Reads the text of <see cref="Format"/>, also after an edit. Comments and lines of later versions are ignored.</summary>
    /// <exception cref="IOException">
    /// A line is missing or invalid, or must not differ from <paramref name="accepted"/>. The message names <paramref name="source"/>.
    /// </exception>
    public static MachineSettings Parse(string text, string source, MachineSettings? accepted = null)
    {
        var lines = new SettingLines(text, source, accepted);
        int nodeCount = (int)lines.Number("nodes", byte.MaxValue, "a number from 1 to 255");
        int maxPort = ushort.MaxValue - BusOffset - nodeCount;
        var settings = new MachineSettings
        {
            Cluster = lines.Text("cluster"),
            Address = System.Net.IPAddress.TryParse(lines.Text("address"), out _) ? lines.Text("address")
                : throw lines.Invalid("address", "needs an IP address"),
            HostNames = lines.Text("host-names").Split([' ', ','], StringSplitOptions.RemoveEmptyEntries),
            Zone = lines.Text("zone"),
            Port = (int)lines.Number("port", maxPort, $"a number from 1 to {maxPort}"),
            NodeCount = nodeCount,
            NodeMemoryBytes = lines.Number("node-memory", long.MaxValue, "a number of bytes, without a unit"),
            ReplicaCount = (int)lines.Number("replicas", byte.MaxValue, "a number from 1 to 255"),
            HasSpares = lines.Flag("spares"),
            LostAfterMs = lines.Number("lost-after", long.MaxValue, "a number of milliseconds, without a unit"),
            IsCache = lines.Flag("cache"),
            RequiresClientTls = lines.Flag("client-tls"),
            StandbyOf = lines.Text("standby-of"),
            // The files of 0.6.0 lack this line.
            IsSingleShard = lines.Find("single-shard") is not null && lines.Flag("single-shard"),
            IsDivided = lines.Find("divided") is not null && lines.Flag("divided"),
            StartsAlone = lines.Find("starts-alone") is not null && lines.Flag("starts-alone"),
        };
        // Release 0.7.0 drops this line from the accepted settings.
        MachineSettings? former = accepted is null ? null : accepted with { StartsAlone = accepted.StartsAlone || settings.StartsAlone };
        if (former is not null && Array.Find(FixedLines, name => settings.ValueOf(name) != former.ValueOf(name)) is { } changed)
            throw lines.Invalid(changed, "cannot change after the set-up");
        return settings;
    }
}
