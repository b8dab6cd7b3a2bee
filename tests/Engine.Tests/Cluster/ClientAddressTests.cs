using System;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Engine.Tests.SingleShard;
using Hexad.Engine.Tests.Standby;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.Cluster;

/// <summary>What tells clients whether to use a node's primary-port: its closing, the probe, the sentinels and INFO.</summary>
public sealed class ClientAddressTests
{
    private const int TlsPort = 6378, PlainPort = 6379, SentinelPort = 26379, MetricsOffset = 3000;
    private const string Ok = "+OK\r\n", Where = "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster", Local = "127.0.0.1";

    [Theory]
    [InlineData(true, true)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void An_isolated_node_closes_both_ports_with_its_option_and_opens_them_again(bool isShared, bool closes)
    {
        var cluster = new ShardedCluster(change: options =>
        {
            Ports(options);
            (options.PrimaryPortShared, options.PrimaryPortCloseWhenIsolated) = (isShared, closes);
        });
        NetHost host = cluster[0];
        NetClient[] clients = [host.ConnectTo(TlsPort, Local), host.ConnectTo(PlainPort, Local)];
        NetClient tool = host.Connect();
        for (int round = 0; round < 2; round++)
        {
            cluster[1].IsFrozen = cluster[2].IsFrozen = true;
            cluster.Net.Run(3500);
            Assert.True(host.ListensOn(TlsPort));
            cluster.Net.Run(2000);
            Assert.Equal((!closes, !closes), (host.ListensOn(TlsPort), host.ListensOn(PlainPort)));
            Assert.All(clients, client => Assert.Equal(closes, client.IsClosed));
            Assert.Equal(closes, tool.Run("INFO cluster").Contains("cluster_port_isolated:1", StringComparison.Ordinal));
            Assert.Equal("503 isolated", Probe(cluster.Net, host));
            Assert.Equal("*-1\r\n", host.ConnectTo(SentinelPort, Local).Run(Where));

            cluster[1].IsFrozen = cluster[2].IsFrozen = false;
            cluster.Until(() => cluster.Net.Hosts.All(static each => each.Node.Cluster!.IsServingPrimary && each.ListensOn(PlainPort)));
            cluster.Net.Run(200);
            Assert.Equal(Ok, cluster.Ask(host.ConnectTo(TlsPort, Local), "MSET a 1 b 2"));
            Assert.Equal("200 serving", Probe(cluster.Net, host));
        }
    }

    [Fact]
    public void One_stopped_shard_closes_nothing_and_the_sentinels_name_another_primary()
    {
        var cluster = new ShardedCluster(change: Ports);
        NetClient client = cluster[1].ConnectTo(TlsPort, Local);
        cluster[0].Kill();
        cluster.Net.Run(15_000);
        Assert.False(client.IsClosed);
        Assert.Equal("200 serving", Probe(cluster.Net, cluster[1]));
        Assert.EndsWith($"{TlsPort}\r\n", cluster[1].ConnectTo(SentinelPort, Local).Run(Where));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Clients_of_a_single_shard_wait_for_an_election_but_not_at_a_node_that_is_alone(bool isDurable)
    {
        var scene = new ShardScene(isDurable, static it => (it.PrimaryPortCloseWhenIsolated, it.ClusterNodeTimeoutMs) = (true, 5000));
        scene.Net.Run(2000);
        scene[0].IsFrozen = true;
        scene.AwaitSuccessor();
        scene.Net.Run(6000);
        Assert.DoesNotContain(scene.Net.Hosts.SelectMany(static host => host.Lines), static line => line.Contains("closes primary-port"));

        NetHost replica = scene.Net.Hosts.Skip(1).Single(host => host != scene.Primary);
        NetClient relayed = ShardScene.Relayed(replica);
        Assert.Equal(Ok, scene.Ask(relayed, "SET a 1"));
        scene.Primary.IsFrozen = true;
        scene.Net.Run(5500);
        Assert.True(relayed.IsClosed);
        Assert.False(replica.ListensOn(replica.Port + ShardScene.PrimaryOffset));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_plain_port_and_the_sentinel_port_change_while_the_node_runs(bool isShared)
    {
        var cluster = new ShardedCluster(change: options =>
        {
            Ports(options);
            options.PrimaryPortShared = isShared;
        });
        NetHost host = cluster[0];
        NetClient secure = host.ConnectTo(TlsPort, Local), plain = host.ConnectTo(PlainPort, Local);
        Assert.True(host.ConnectTo(SentinelPort, Local).UsesTls);
        Assert.Equal(Ok, cluster.Ask(host, "CONFIG SET sentinel-port-target primary-port-plain"));
        cluster.Net.Run(200);
        NetClient sentinel = host.ConnectTo(SentinelPort, Local);
        Assert.False(sentinel.UsesTls);
        Assert.EndsWith($"{PlainPort}\r\n", sentinel.Run(Where));

        Assert.Contains("which is 0", cluster.Ask(host, "CONFIG SET primary-port-plain 0"));
        Assert.Equal(Ok, cluster.Ask(host, "CONFIG SET primary-port-plain 0 sentinel-port 0"));
        cluster.Net.Run(200);
        Assert.Equal((false, true, true), (secure.IsClosed, plain.IsClosed, sentinel.IsClosed));
        Assert.Equal((false, false), (host.ListensOn(PlainPort), host.ListensOn(SentinelPort)));
    }

    [Fact]
    public void A_shared_port_that_is_taken_is_reported_until_it_is_free()
    {
        var cluster = new ShardedCluster(change: Ports);
        cluster.Net.TakenPorts.Add(26380);
        Assert.Equal(Ok, cluster.Ask(cluster[0], "CONFIG SET sentinel-port 26380"));
        cluster.Net.Run(200);
        Assert.Equal("26380", Field(cluster.Ask(cluster[0], "INFO server"), "unavailable_ports"));
        cluster.Net.TakenPorts.Clear();
        cluster.Net.Run(1500);
        Assert.True(cluster[0].ListensOn(26380));
        Assert.Equal("", Field(cluster.Ask(cluster[0], "INFO server"), "unavailable_ports"));
    }

    [Fact]
    public void The_sentinel_port_has_the_logins_of_the_port_that_it_names()
    {
        var cluster = new ShardedCluster(change: Ports);
        NetClient admin = cluster[0].Connect();
        Assert.Equal(Ok + Ok, admin.Run("ACL SETUSER default >secret") + admin.Run("ACL SETUSER app on >word"));
        NetClient client = cluster[0].ConnectTo(SentinelPort, "10.0.0.9");
        Assert.StartsWith("-NOAUTH", client.Run(Where));
        Assert.StartsWith("-WRONGPASS", client.Run("AUTH word"));
        Assert.Equal(Ok, client.Run("AUTH secret"));
        Assert.StartsWith("-ERR This cluster is sharded", client.Run("SENTINEL FAILOVER mymaster"));
        client.Run("RESET");
        Assert.StartsWith("-NOAUTH", client.Run(Where));
        Assert.Equal(Ok, client.Run("AUTH app word"));
        Assert.StartsWith("*2", client.Run(Where));
        admin.Run("ACL DELUSER app");
        cluster.Net.Run(300);
        Assert.True(client.IsClosed);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_standby_serves_but_is_neither_writable_nor_named_until_it_is_promoted(int shards)
    {
        TwoRegions scene = new TwoRegions(shards, shards, change: static it =>
        {
            (it.MetricsPort, it.PrimaryPortCloseWhenIsolated) = (it.Port + MetricsOffset, true);
            (it.SentinelPort, it.SentinelPortTarget, it.StandbyNamesSource) = (SentinelPort, SentinelTarget.PrimaryPort, false);
        }).Follow();
        NetHost host = scene.Standby[0];
        NetClient listener = host.ConnectTo(SentinelPort, Local);
        Assert.Equal(("200 serving", "503 standby"), (Probe(scene.Net, host), Probe(scene.Net, host, "?writable")));
        Assert.StartsWith("400", Probe(scene.Net, host, "?writeable"));
        Assert.Equal("*-1\r\n", listener.Run(Where));
        listener.Run("SUBSCRIBE +switch-master");
        scene.Net.Run(200);
        scene.Switch();
        scene.Net.Run(200);
        Assert.Equal("200 serving", Probe(scene.Net, host, "?writable"));
        Assert.Contains("mymaster 127.0.0.1", listener.ReadAll());
    }

    [Fact]
    public void Nodes_that_share_a_port_have_one_INFO_and_a_node_with_another_port_has_its_own()
    {
        var cluster = new ShardedCluster(change: static it =>
            (it.PrimaryPort, it.PrimaryPortShared) = (it.Port < 7003 ? 6379 : 6380, true));
        NetClient[] clients = [.. cluster.Net.Hosts.Select(static host => host.ConnectTo(host.Node.State.Options.PrimaryPort, Local))];
        string[] own = [.. cluster.Net.Hosts.Select(host => cluster.Ask(host, "INFO"))];
        string[] shown = [.. clients.Select(client => cluster.Ask(client, "INFO"))];
        foreach (string name in (string[])["run_id", "tcp_port", "master_replid"])
            Assert.Equal([Field(own[0], name), Field(own[0], name), Field(own[2], name)], shown.Select(info => Field(info, name)));
        Assert.Equal(["20000", "20000", "10000"], shown.Select(static info => Field(info, "maxclients")));

        cluster[0].IsFrozen = true;
        Assert.Equal(Field(own[1], "run_id"), Field(cluster.Ask(clients[1], "INFO server"), "run_id"));
    }

    [Theory]
    [InlineData(false, 4)]
    [InlineData(true, 0)]
    public void A_rewrite_saves_the_ports_unless_a_service_chooses_them(bool isManaged, int lines)
    {
        var options = new NodeOptions { ClientPortsManaged = isManaged };
        Ports(options);
        Assert.Equal(lines, Regex.Count(ConfigRewriter.Rewrite("", options, null), "sentinel-port|port-plain|when-isolated"));
    }

    private static void Ports(NodeOptions options)
    {
        (options.TlsPort, options.TlsReplication, options.MetricsPort) = (options.Port + 100, true, options.Port + MetricsOffset);
        (options.PrimaryPort, options.PrimaryPortPlain, options.PrimaryPortShared) = (TlsPort, PlainPort, true);
        (options.SentinelPort, options.SentinelPortTarget) = (SentinelPort, SentinelTarget.PrimaryPort);
        (options.PrimaryPortCloseWhenIsolated, options.ClusterRequireFullCoverage) = (true, false);
    }

    private static string Field(string info, string name) =>
        info.Split("\r\n").Single(line => line.StartsWith($"{name}:", StringComparison.Ordinal))[(name.Length + 1)..];

    private static string Probe(NodeNet net, NetHost host, string query = "")
    {
        NetClient probe = host.ConnectToWeb();
        probe.Send(Encoding.ASCII.GetBytes($"GET /health/machine{query} HTTP/1.0\r\n\r\n"));
        net.Run(20);
        string response = probe.ReadAll();
        return $"{response.Split(' ')[1]} {response.Split("\r\n\r\n")[1].Trim()}";
    }
}
