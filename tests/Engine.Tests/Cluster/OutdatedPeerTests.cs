using System;
using System.Linq;
using Hexad.Cluster;
using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Engine.Tests.Cluster;

/// <summary>A member returns with a release from before the oldest that may run beside this one.</summary>
public sealed class OutdatedPeerTests
{
    private const int TimeoutMs = 2000;

    [Fact]
    public void It_counts_as_unreachable_is_replaced_and_is_welcome_after_its_upgrade()
    {
        NodeNet net = NetScene.Three(static options => options.ClusterNodeTimeoutMs = TimeoutMs);
        NetHost old = net.Hosts[0], other = net.Hosts[1];
        NetHost replica = NetScene.AddReplica(net, old, 7004, static options => options.ClusterNodeTimeoutMs = TimeoutMs);
        string key = NetScene.KeyOf(old);
        Assert.Equal("+OK\r\n", old.Connect().Run($"SET {key} kept"));
        net.Run(1000);

        old.ChangesOutput = AnnounceOlderRelease;

        Assert.True(net.RunUntil(() => replica.Connect().Run($"GET {key}") == "$4\r\nkept\r\n", 10 * TimeoutMs) >= 0);
        net.Run(5 * TimeoutMs);
        Assert.True(ViewOf(old, other).IsFailed);
        Assert.StartsWith("-", old.Connect().Run($"SET {key} lost"), StringComparison.Ordinal);
        Assert.All(net.Hosts, static host => Assert.Null(host.ExitCode));
        Assert.Single(other.Lines, static line => line.Contains("runs a Hexad older than", StringComparison.Ordinal));

        old.Kill();
        old.ChangesOutput = null;
        old.Boot();
        Assert.True(net.RunUntil(() => ViewOf(old, other) is { IsFailed: false, IsReplica: true }, 10 * TimeoutMs) >= 0);
    }

    [Fact]
    public void It_cannot_meet_a_cluster_from_either_side()
    {
        NodeNet net = NetScene.Three(static options => options.ClusterNodeTimeoutMs = TimeoutMs);
        NetHost old = net.Add(7004);
        old.ChangesOutput = AnnounceOlderRelease;
        net.Run(100);

        Assert.Equal("+OK\r\n", old.Connect().Run("CLUSTER MEET 127.0.0.1 7001"));
        Assert.Equal("+OK\r\n", net.Hosts[1].Connect().Run("CLUSTER MEET 127.0.0.1 7004"));
        net.Run(5 * TimeoutMs);

        Assert.All(net.Hosts.Take(3), static host => Assert.Equal(3, NetScene.Machine(host).Nodes.Count));
    }

    private static ClusterNode ViewOf(NetHost node, NetHost viewer) =>
        NetScene.Machine(viewer).Nodes.Find(NetScene.Machine(node).Myself.Id)!;

    private static void AnnounceOlderRelease(byte[] bytes)
    {
        const HexadFlags Newer = HexadFlags.HasVersion08Features | HexadFlags.HasVersion09Features;
        for (Span<byte> rest = bytes; rest.IndexOf("Hexad\x01"u8) is >= 0 and var at; rest = rest[(at + 1)..])
        {
            HexadStatus status = HexadStatus.Read(rest[at..])!.Value;
            (status with { HexadFlags = status.HexadFlags & ~Newer }).Write(rest[at..]);
        }
    }
}
