using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Up;

/// <summary>The standby of a local cluster: a second one of the same shape, in a directory within that of the first.</summary>
internal sealed class LocalStandby(LocalCluster source, LocalCluster standby)
{
    private const int PortOffset = 100, RoleTimeoutMs = 1000;

    public LocalCluster Cluster => standby;

    public static ClusterFolder FolderIn(ClusterFolder source) => new(Path.Combine(source.Root, "standby"));

    /// <summary>What starts the standby of these instances; null if they neither have one nor are to get one.</summary>
    public static UpRequest? RequestFor(UpRequest request, LocalCluster source)
    {
        ClusterFolder folder = FolderIn(source.Folder);
        var existing = new UpRequest(null, null, null, folder.Root, null, request.Detach, null) { Durable = true };
        if (folder.ReadList() is not null) return existing;
        IReadOnlyList<LocalNode> nodes = source.Nodes;
        string? databases = source.Folder.ReadOption(nodes[0], UpRequest.DatabasesOption(nodes));
        return !request.HasStandby ? null : existing with
        {
            Nodes = nodes.Count,
            Replicas = (nodes.Count / nodes.Count(static node => node.IsMaster)) - 1,
            Port = nodes.Min(static node => node.Port) + Math.Max(PortOffset, 2 * nodes.Count),
            NodeTimeoutMs = source.Folder.ReadNodeTimeoutMs(nodes[0]),
            SingleShard = LocalPlan.IsSingleShard(nodes),
            Databases = databases is null ? null : CNumber.Int32(databases),
        };
    }

    /// <summary>Lets it follow, unless the two have their roles already. False after an error, which is printed.</summary>
    public bool Pair(ToolConsole console, ManualResetEventSlim stop)
    {
        if (standby.Nodes.All(HasRole) || source.Nodes.Any(RefusesWrites)) return true;
        if (!source.LogChanges(stop)) return false;
        console.WriteLine("Copying the keys to the standby");
        console.Flush();
        var request = new ClusterRequest { Command = "standby" };
        return standby.RunTool(log => new StandbyCommand(request, log).Ensure(standby.Nodes[0].Endpoint, Entrance(source)), stop);
    }

    /// <summary>Switches its dashboard on. The returned function asks both sides for their roles, which can change at any time.</summary>
    public Func<PairHints> Hints(string program)
    {
        (Endpoint first, Endpoint second) = (Entrance(source), Entrance(standby));
        string? url = Dashboards.Open(standby.Nodes, standby.Folder).Values.FirstOrDefault();
        return () => new PairHints(program, SideOf(source, first), SideOf(standby, second), url);
    }

    // A replica may still have the former role.
    private static LocalSide SideOf(LocalCluster cluster, Endpoint entrance) => new(entrance, [.. cluster.Nodes
        .Select(static node => LocalCluster.Ask(node, RoleTimeoutMs, "INFO", "replication", "standby", "changes")?.Text ?? "")
        .Where(static info => InfoText.Field(info, "role") == "master")]);

    private static bool HasRole(LocalNode node) => StateOf(node) is not (null or "none");

    private static bool RefusesWrites(LocalNode node) => StateOf(node) is not (null or "none" or "promoted");

    private static string? StateOf(LocalNode node) =>
        LocalCluster.Ask(node, "INFO", "standby") is { } info ? InfoText.Field(info.Text, "standby_state") : null;

    /// <summary>A <c>primary-port</c> if there is one, which on Linux all instances of several shards share.</summary>
    private static Endpoint Entrance(LocalCluster cluster) =>
        new OneServerPort(cluster.Nodes, cluster.Folder).Configured.Values.FirstOrDefault() ?? cluster.Nodes[0].Endpoint;
}
