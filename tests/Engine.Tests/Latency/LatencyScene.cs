using System;
using System.Globalization;
using System.Text.RegularExpressions;

using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Web;
using Hexad.Options;

namespace Hexad.Engine.Tests.Latency;

internal static class LatencyScene
{
    public const string Ok = ShardedCluster.Ok;

    /// <summary>A node that syncs each write, and has a dashboard.</summary>
    public static void Synced(NodeOptions options)
    {
        WebScene.Monitored(options);
        (options.AppendOnly, options.AppendFsync) = (true, AppendFsync.Always);
    }

    /// <summary>The count and the sum of a line of INFO latency.</summary>
    public static (long Count, long Ms) Waits(this NetHost host, string kind)
    {
        Match line = Regex.Match(host.Connect().Run("INFO latency"), $@"latency_{kind}:.*?count=(\d+),usec=(\d+)");
        return (Number(line.Groups[1].ValueSpan), Number(line.Groups[2].ValueSpan) / 1000);

        static long Number(ReadOnlySpan<char> text) => long.Parse(text, CultureInfo.InvariantCulture);
    }
}
