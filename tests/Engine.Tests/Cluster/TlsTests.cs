using System;
using System.Linq;
using Hexad.Engine.Tests.Replication;
using Hexad.Options;
using Hexad.Serving.Seam;
using Hexad.Web;
using Xunit;

namespace Hexad.Engine.Tests.Cluster;

/// <summary>What a node does about TLS: ports, links, users of certificates, settings. The encryption is the host's.</summary>
public sealed class TlsTests
{
    private const int TlsOffset = 500;

    private static void UseTls(NodeOptions options)
    {
        (options.TlsPort, options.ClusterPort) = (options.Port + TlsOffset, options.Port + 10_000);
        options.TlsCluster = options.TlsReplication = true;
    }

    [Fact]
    public void Clients_are_sent_to_the_port_that_fits_their_connection()
    {
        NodeNet net = NetScene.Three(UseTls);
        NetHost first = net.Hosts[0], second = net.Hosts[1];
        string key = NetScene.KeyOf(second);
        NetClient plain = first.Connect(), secure = first.ConnectWithTls();
        Assert.EndsWith($" 127.0.0.1:{second.Port}\r\n", plain.Run($"GET {key}"));
        Assert.EndsWith($" 127.0.0.1:{second.Port + TlsOffset}\r\n", secure.Run($"GET {key}"));
        Assert.Contains($":{second.Port}\r\n", plain.Run("CLUSTER SLOTS"));
        Assert.Contains($":{second.Port + TlsOffset}\r\n", secure.Run("CLUSTER SLOTS"));
        Assert.Contains($" 127.0.0.1:{second.Port}@{second.Port + 10_000} ", plain.Run("CLUSTER NODES"));
        Assert.Contains($" 127.0.0.1:{second.Port + TlsOffset}@{second.Port + 10_000} ", secure.Run("CLUSTER NODES"));
        string shards = plain.Run("CLUSTER SHARDS");
        Assert.Contains($"$4\r\nport\r\n:{second.Port}\r\n$8\r\ntls-port\r\n:{second.Port + TlsOffset}\r\n", shards);
    }

    [Fact]
    public void A_replica_follows_the_TLS_port_of_its_primary_and_takes_over_from_it()
    {
        NodeNet net = NetScene.Three(UseTls);
        NetHost primary = net.Hosts[0], replica = net.Add(7004, UseTls);
        net.Run(100);
        NetClient client = replica.Connect();
        Assert.Equal("+OK\r\n", client.Run($"CLUSTER MEET 127.0.0.1 {primary.Port}"));
        Assert.NotEqual(-1, net.RunUntil(() => net.Hosts.TrueForAll(host => NetScene.Machine(host).Nodes.Count == 4), 20_000));
        Assert.Equal("+OK\r\n", client.Run($"CLUSTER REPLICATE {NetScene.Id(primary)}"));
        Assert.NotEqual(-1, net.RunUntil(() => replica.Node.Replication.Replica.IsLinkUp, 20_000));
        Assert.Contains($"master_port:{primary.Port + TlsOffset}\r\n", client.Run("INFO replication"));
        Assert.Contains($"port={replica.Port + TlsOffset},", primary.Connect().Run("INFO replication"));
        primary.Kill();
        Assert.NotEqual(-1, net.RunUntil(() => !replica.Node.Replication.IsReplica, 60_000));
    }

    [Fact]
    public void A_cluster_changes_to_TLS_node_by_node_without_a_failure()
    {
        NodeNet net = NetScene.Three(static options =>
            (options.TlsPort, options.ClusterPort) = (options.Port + TlsOffset, options.Port + 10_000));
        foreach (NetHost host in net.Hosts)
        {
            NetClient client = host.Connect();
            Assert.Equal("+OK\r\n", NetScene.Await(net, client, "CONFIG SET tls-cluster yes"));
            net.Run(500);
        }

        net.Run(10_000);
        Assert.All(net.Hosts, host => Assert.True(NetScene.Machine(host).IsHealthy));
        // A node that starts again finds the others with TLS.
        net.Hosts[2].Change = static options => options.TlsCluster = true;
        net.Hosts[2].Kill();
        net.Hosts[2].Boot();
        Assert.NotEqual(-1, net.RunUntil(() => net.Hosts.TrueForAll(h => NetScene.Machine(h) is { IsHealthy: true }), 60_000));
    }

    [Fact]
    public void A_replica_without_TLS_does_not_reach_a_primary_that_has_only_that()
    {
        var family = new Family();
        NetHost primary = family.Add(7001, options => (options.Port, options.TlsPort) = (0, 7001));
        NetHost replica = family.Add(7002, options => options.ReplicaOf = ReplicaSource.To("127.0.0.1", 7001));
        family.Net.Run(3_000);
        Assert.False(replica.Node.Replication.Replica.IsLinkUp);
        Assert.Equal("+OK\r\n", family.Run(replica, "CONFIG SET tls-replication yes"));
        Assert.NotEqual(-1, family.Net.RunUntil(() => replica.Node.Replication.Replica.IsLinkUp, 20_000));
        Assert.Contains("connected_slaves:1", primary.ConnectWithTls().Run("INFO replication"));
    }

    [Theory]
    [InlineData("off", "alice", "default")]
    [InlineData("CN", "alice", "alice")]
    [InlineData("CN", "nobody", "default")]
    [InlineData("CN", "disabled", "default")]
    [InlineData("CN", null, "default")]
    [InlineData("URI", "alice", "urn:team:b")]
    public void A_client_is_the_user_of_its_certificate(string field, string? commonName, string user)
    {
        var family = new Family();
        NetHost host = family.Add(7001, options => options.TlsPort = 7501);
        foreach (string line in (string[])["ACL SETUSER alice on +@all", "ACL SETUSER urn:team:b on +@all",
            "ACL SETUSER disabled off +@all", $"CONFIG SET tls-auth-clients-user {field}"])
            Assert.Equal("+OK\r\n", family.Run(host, line));
        NetClient client = host.ConnectWithTls(new PeerNames(commonName, ["urn:team:a", "urn:team:b"]));
        Assert.Equal($"${user.Length}\r\n{user}\r\n", client.Run("ACL WHOAMI"));
        bool isDenied = field == "CN" && user == "default";
        Assert.Contains($"acl_access_denied_tls_cert:{(isDenied ? 1 : 0)}\r\n", client.Run("INFO stats"));
        if (isDenied) Assert.Contains("$8\r\ntls-cert\r\n", client.Run("ACL LOG"));
    }

    [Fact]
    public void The_log_says_when_a_certificate_names_a_user_who_is_off()
    {
        var family = new Family();
        NetHost host = family.Add(7001, options => (options.TlsPort, options.TlsAuthClientsUser) = (7501, TlsUserField.CommonName));
        Assert.Equal("+OK\r\n", family.Run(host, "ACL SETUSER shop off +@all"));
        for (int i = 0; i < 3; i++) host.ConnectWithTls(new PeerNames("shop", []));
        Assert.Single(host.Lines, line => line.Contains("names the user 'shop', who is off", StringComparison.Ordinal));
        family.Net.Run(60_000);
        host.ConnectWithTls(new PeerNames("shop", []));
        Assert.EndsWith("who is off (2 more since the last such warning)", host.Lines[^1]);
    }

    [Fact]
    public void An_expired_certificate_is_not_taken_for_none()
    {
        var family = new Family();
        NetHost host = family.Add(7001, options => options.MetricsPort = 9121);
        Assert.Contains("tls_server_cert_expires_in_seconds:0\r\n", family.Run(host, "INFO tls"));
        Assert.DoesNotContain("cert_expires", host.Node.Web.Metrics());
        host.TlsCertificate = new TlsCertificate("AB", (family.Net.Time.Wall.Value / 1000) - 86_400, LifetimeSeconds: 86_400);
        Assert.Equal("+OK\r\n", family.Run(host, "CONFIG SET tls-cert-file old.crt tls-port 7501"));
        string date = DateTimeOffset.FromUnixTimeSeconds(host.TlsCertificate.ExpiresAtSeconds).ToString("yyyy-MM-dd");
        Assert.Contains(host.Lines, line => line.Contains($"The certificate in old.crt expired on {date}", StringComparison.Ordinal));
        Assert.Contains("tls_server_cert_expires_in_seconds:-864", family.Run(host, "INFO tls"));
        Assert.Contains("redis_tls_server_cert_expires_in_seconds -864", host.Node.Web.Metrics());
    }

    [Fact]
    public void Failed_handshakes_are_counted()
    {
        var family = new Family();
        NetHost host = family.Add(7001);
        host.Step(() => host.Node.HandshakeFailed());
        Assert.Contains("tls_failed_handshakes:1\r\n", family.Run(host, "INFO tls"));
        Assert.Contains("redis_tls_failed_handshakes_total 1\n", host.Node.Web.Metrics());
    }

    [Fact]
    public void A_certificate_replaces_the_password_of_the_default_user_but_only_with_a_user_of_its_own()
    {
        var family = new Family();
        NetHost host = family.Add(7001, options => (options.TlsPort, options.TlsAuthClientsUser) = (7501, TlsUserField.CommonName));
        Assert.Equal("+OK\r\n", family.Run(host, "ACL SETUSER alice on +@all"));
        Assert.Equal("+OK\r\n", family.Run(host, "CONFIG SET requirepass secret"));
        Assert.Equal("+PONG\r\n", host.ConnectWithTls(new PeerNames("alice", [])).Run("PING"));
        Assert.StartsWith("-NOAUTH", host.ConnectWithTls(new PeerNames("bob", [])).Run("PING"));
        Assert.StartsWith("-NOAUTH", host.ConnectWithTls().Run("PING"));
    }

    [Fact]
    public void Certificates_that_cannot_be_loaded_leave_all_options_as_they_were()
    {
        var family = new Family();
        NetHost host = family.Add(7001, options => options.TlsPort = 7501);
        host.TlsFault = "no such file";
        Assert.Equal("-ERR CONFIG SET failed (possibly related to argument 'tls-cert-file') - Unable to update TLS configuration. Check " +
            "server logs.\r\n", family.Run(host, "CONFIG SET maxclients 77 tls-cert-file nosuch"));
        Assert.Contains("Warning no such file", host.Lines);
        Assert.Equal("", host.Node.State.Options.TlsCertFile ?? "");
        Assert.NotEqual(77u, host.Node.State.Options.MaxClients);
        host.TlsFault = null;
        Assert.Equal("+OK\r\n", family.Run(host, "CONFIG SET tls-cert-file here"));
    }

    [Fact]
    public void A_node_whose_certificates_cannot_be_loaded_does_not_start()
    {
        var family = new Family();
        NetHost host = family.Add(7001, options => (options.TlsPort, options.TlsCertFile) = (7501, "nosuch"));
        Assert.Equal("+OK\r\n", family.Run(host, "PING").Replace("PONG", "OK"));
        host.TlsFault = "no such file";
        host.Kill();
        host.Boot();
        family.Net.Run(10);
        Assert.Equal(1, host.ExitCode);
        Assert.False(host.Listens);
    }

    [Fact]
    public void Changed_files_are_looked_for_at_the_interval_and_reloaded_after_a_signal()
    {
        var family = new Family();
        NetHost host = family.Add(7001, options => options.TlsPort = 7501);
        int before = host.TlsLoads.Count;
        family.Net.Run(5_000);
        Assert.Equal(before, host.TlsLoads.Count);
        Assert.Equal("+OK\r\n", family.Run(host, "CONFIG SET tls-auto-reload-interval 2"));
        family.Net.Run(5_000);
        Assert.Equal([true, true], host.TlsLoads.Skip(before).Select(work => work.OnlyIfChanged));
        host.Step(() => host.Node.ReloadRequested(family.Net.Time));
        family.Net.Run(2);
        Assert.False(host.TlsLoads[^1].OnlyIfChanged);
    }

    [Fact]
    public void The_port_moves_between_plain_and_TLS()
    {
        var family = new Family();
        NetHost host = family.Add(7001);
        NetClient client = host.Connect();
        foreach (string line in (string[])["CONFIG SET port 0", "CONFIG SET tls-port 7001", "CONFIG SET tls-port 0",
            "CONFIG SET port 7001"])
        {
            client.Run(line);
            family.Net.Run(10);
        }

        Assert.Equal("+PONG\r\n", host.Connect().Run("PING"));
        client.Run("CONFIG SET port 0 tls-port 7001");
        family.Net.Run(10);
        Assert.Equal("+PONG\r\n", host.ConnectWithTls().Run("PING"));
        Assert.Contains("listener2:name=tls,bind=*,bind=-::*,port=7001\r\n", host.ConnectWithTls().Run("INFO server"));
    }
}
