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
    private const int PortOffset = 100;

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

    /// <summary>Switches its dashboard on, and returns the commands to try.</summary>
    public IReadOnlyList<string> Hints(string program)
    {
        (Endpoint first, Endpoint second) = (Entrance(source), Entrance(standby));
        return
        [
            $"The standby:       {program} cli -h {second.Host} -p {second.Port}",
            .. Dashboards.Open(standby.Nodes, standby.Folder).Values.Take(1).Select(static url => $"Its dashboard:     {url}"),
            $"Its lag:           {program} cli --cluster lag {second}",
            $"Switch to it:      {program} cli --cluster switch {first} {second}",
            $"Switch back:       {program} cli --cluster switch {second} {first}",
        ];
    }

    private static bool HasRole(LocalNode node) => StateOf(node) is not (null or "none");

    private static bool RefusesWrites(LocalNode node) => StateOf(node) is not (null or "none" or "promoted");

    private static string? StateOf(LocalNode node) =>
        LocalCluster.Ask(node, "INFO", "standby") is { } info ? InfoText.Field(info.Text, "standby_state") : null;

    /// <summary>A <c>primary-port</c> if there is one, which on Linux all instances of several shards share.</summary>
    private static Endpoint Entrance(LocalCluster cluster) =>
        new OneServerPort(cluster.Nodes, cluster.Folder).Configured.Values.FirstOrDefault() ?? cluster.Nodes[0].Endpoint;
}
