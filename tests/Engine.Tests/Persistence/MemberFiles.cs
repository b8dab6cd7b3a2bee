using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.SingleShard;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>What the tests of a member's start do with the nodes of a durable single shard.</summary>
internal static class MemberFiles
{
    public static void EverySecond(NodeOptions options) => options.AppendOnly = true;

    public static void Always(NodeOptions options) => (options.AppendOnly, options.AppendFsync) = (true, AppendFsync.Always);

    public static string Field(this ShardScene scene, NetHost host, string name) => scene.Ask(host, "INFO everything").Split("\r\n")
        .Single(line => line.StartsWith(name + ":", StringComparison.Ordinal))[(name.Length + 1)..];

    public static void Write(this ShardScene scene, int first, int count)
    {
        NetClient client = scene.Primary.Connect();
        for (int i = first; i < first + count; i++) Assert.Equal("+OK\r\n", scene.Ask(client, $"SET key{i} {i}"));
    }

    public static void Start(this ShardScene scene, params NetHost[] hosts)
    {
        foreach (NetHost host in hosts) host.Boot();
        scene.Until(() => hosts.All(static host => !host.IsUp || (host.Listens && host.Node.Storage.Persistence.IsReady)));
    }

    public static void TakeOver(this ShardScene scene, NetHost host)
    {
        NetClient client = host.Connect();
        Assert.Equal("+OK\r\n", scene.Ask(client, "CLUSTER FAILOVER TAKEOVER"));
        scene.Until(() => host.Node.SingleShard!.IsServing);
    }

    public static long KeyCount(this NetHost host) => host.Node.State.Databases.KeyCount;

    public static string LogPath(this NetHost host) => host.Node.Storage.Aof.Writer.Path;

    public static string LineWith(this NetHost host, string text) => host.Lines.Last(line => line.Contains(text, StringComparison.Ordinal));
}
