using System;
using System.Linq;
using Hexad.Client;
using Hexad.Compat.Tests.Replication;
using Hexad.Processes;
using Hexad.Tls;
using Xunit;

namespace Hexad.Compat.Tests.OneServer;

/// <summary>The primary-port of a sharded cluster, with TLS, client certificates and I/O threads.</summary>
public sealed class SecurePortTests
{
    [Fact, Trait("stage", "smoke")]
    public void A_client_is_the_user_of_its_certificate_on_every_shard()
    {
        using var certificates = new Certificates();
        int port = FreePorts.Take();
        using Server first = Start("--primary-port", $"{port}"), second = Start(), third = Start();
        Server[] servers = [first, second, third];
        foreach (Server server in servers) server.Call("PING");
        Shell.Run(SourceTree.Hexad, ["cli", "--cluster", "create", .. servers.Select(one => $"127.0.0.1:{one.Port}"), "--cluster-yes"]);
        Server.Until(() => servers.All(one => one.Call("CLUSTER", "INFO").Contains("cluster_state:ok")), "the cluster is up");

        (string certificate, string key) = certificates.Issue("orders");
        var tls = new TlsContextOptions { AuthorityFile = certificates.Authority, CertificateFile = certificate, KeyFile = key };
        using var client = Connection.Open(
            new Endpoint("127.0.0.1", port), new ConnectOptions { Tls = new ClientTls(tls, null), ReplyTimeoutMs = Patience.UsualMs });
        byte[] value = new byte[4 << 20];
        new Random(1).NextBytes(value);
        Assert.Equal("OK", client.Call("SET"u8.ToArray(), "a"u8.ToArray(), value).Text);
        Assert.Equal("OK", client.Call("RENAME", "a", "c").Text);
        Assert.True(client.Call("GET", "c").Bytes.SequenceEqual(value));
        Assert.Contains("ACL failure", client.Call("EVAL", "return redis.call('GET', '{a}x')", "1", "a").Text, StringComparison.Ordinal);

        Server Start(params string[] more) => Server.Ours([
            .. certificates.ServerOptions, "--cluster-enabled", "yes", "--tls-port", $"{FreePorts.Take()}", "--tls-replication", "yes",
            "--tls-auth-clients-user", "CN", "--user", "orders", "on", "~?", "+@all", "--io-threads", "2", .. more]);
    }
}
