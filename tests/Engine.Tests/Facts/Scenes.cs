using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Standby;
using Hexad.Options;

namespace Hexad.Engine.Tests.Facts;

internal static class Scenes
{
    /// <summary>Three durable shards with the log of changes.</summary>
    public static Region Logging(int replicas = 0)
    {
        var region = new Region(new NodeNet(), 7001, shards: 3, replicas, Configure);
        region.SwitchLogOn();
        return region;
    }

    public static void Configure(NodeOptions options) => (options.ClusterNodeTimeoutMs, options.AppendFsync) = (1000, AppendFsync.Always);

    /// <summary>Kills nodes, and waits until the others know it.</summary>
    public static void Lose(this Region region, params NetHost[] lost)
    {
        foreach (NetHost host in lost) host.Kill();
        region.Until(() => region.Hosts.Where(static host => host.IsUp).All(host =>
            host.Node.Calls!.Nodes.All(node => node.IsMissing || !lost.Any(gone => gone.Port == node.Port))));
        region.Net.Run(1500);
    }
}
