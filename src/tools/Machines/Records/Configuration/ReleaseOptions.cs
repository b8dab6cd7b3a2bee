using System;
using System.IO;
using System.Text;

using Hexad.Client;
using Hexad.Options;
using Hexad.Up;

namespace Hexad.Machines;

/// <summary>The options that this release gives the nodes of a machine.</summary>
internal static class ReleaseOptions
{
    public const string FileName = "release.conf";

    private const string Socket = "node.sock";
    private const int MaxSocketPathBytes = 107;
    private const int FewestCpusForThreads = 4, MaxThreads = 8;

    public static string Common(MachineDirectory machine)
    {
        MachineSettings settings = machine.Settings;
        var container = ContainerSettings.Of(machine);
        return $"""
            # Each start of the service writes this file anew, from machine.conf. Your own options belong in common.conf.
            bind {container?.Bind ?? settings.Address}
            logfile {(container is null ? "node.log" : "\"\"")}
            supervised auto
            hide-secrets-from-config-get yes

            port 0
            tls-cluster yes
            tls-replication yes
            tls-auth-clients no
            standby-tls yes
            {machine.Certificates.NodeFiles.Config}
            cluster-enabled yes
            {ShapeOf(machine, MachineSystem.Current.CpuCount)}
            cluster-node-timeout 5000
            cluster-require-full-coverage no
            cluster-allow-replica-migration no
            cluster-machine {(container is { RunsOn: [_, ..] computer } ? computer : settings.Address)}
            cluster-announce-ip {settings.Address}
            availability-zone {ConfigTokens.Quote(settings.Zone)}

            appendonly yes
            appendfsync always
            save ""
            maxmemory {settings.NodeMemoryBytes}

            primary-port {settings.TlsPort}
            primary-port-shared yes
            primary-port-close-when-isolated yes

            """
            + (container is { Name: var name } && PeerList.IsHostName(name)
                ? $"cluster-announce-hostname {name}\ncluster-preferred-endpoint-type hostname\n" : "")
            + (settings.RequiresClientTls ? "" : $"primary-port-plain {settings.Port}\n")
            + (settings.IsCache ? "maxmemory-policy allkeys-lru\nprimary-port-order relaxed\n"
                : "maxmemory-policy noeviction\nprimary-port-unknown-outcome close\nredelivery-window 10000\n");
    }

    /// <summary>The machine has only one node, which leaves one CPU to the disk, the service and the backup.</summary>
    public static string SingleShard(int cpuCount) => "cluster-single-shard yes" + Threads(cpuCount);

    public static string OfNode(MachineDirectory machine, int index) => $"""
        # Each start of the service writes this file anew, from machine.conf. Your own options belong in node.conf.
        dir {InstanceConfig.Quote(machine.NodeFolder(index))}
        tls-port {machine.Nodes[index].Port}
        metrics-port {machine.Settings.MetricsPort + index}

        """ + SocketOf(machine, index);

    /// <summary>The socket admits an operator while the node refuses all others. Linux limits the length of its whole path.</summary>
    public static string SocketOf(MachineDirectory machine, int index) =>
        Encoding.UTF8.GetByteCount(Path.Join(machine.NodeFolder(index), Socket)) <= MaxSocketPathBytes ? $"unixsocket {Socket}\n" : "";

    private static string ShapeOf(MachineDirectory machine, int cpuCount) => machine.IsSingleShard ? SingleShard(cpuCount)
        : "cluster-databases 16" + (machine.Settings is { IsSingleShard: true, NodeCount: 1 } ? Threads(cpuCount) : "");

    private static string Threads(int cpuCount) =>
        cpuCount < FewestCpusForThreads ? "" : $"\nio-threads {Math.Min(cpuCount - 1, MaxThreads)}";
}
