using System;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;
using Hexad.Tls;
using Xunit;

namespace Hexad.Compat.Tests.SingleShard;

/// <summary>The primary-port of a replica, with TLS and client certificates.</summary>
public sealed class SecureRelayTests
{
    private const int ValueBytes = 32 * 1024 * 1024;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_relayed_client_is_the_user_of_its_certificate_and_gets_a_large_reply_at_its_pace(int threads)
    {
        using var certificates = new Certificates();
        using var shard = new ShardOfThree(port => [.. certificates.ServerOptions, "--tls-port", $"{port + 3}", "--tls-replication", "yes",
            "--tls-auth-clients-user", "CN", "--user", "orders", "on", "~*", "+@all", "--user", "server", "on", "~*", "+@all",
            "--io-threads", $"{threads}"]);
        Assert.Equal(0, ShardOfThree.Tool(["create", .. shard.Addresses]).Code);
        Connection Open(string? name, int offset = 1)
        {
            (string? certificate, string? key) = name is null ? default : certificates.Issue(name);
            var tls = new TlsContextOptions { AuthorityFile = certificates.Authority, CertificateFile = certificate, KeyFile = key };
            return Connection.Open(new Endpoint("127.0.0.1", shard[1].Port + offset),
                new ConnectOptions { Tls = new ClientTls(tls, null), ReplyTimeoutMs = Patience.UsualMs });
        }

        using Connection orders = Open("orders"), stranger = Open("stranger"), sentinel = Open("orders", offset: 2);
        Assert.Equal(("orders", "default"), (orders.Call("ACL", "WHOAMI").Text, stranger.Call("ACL", "WHOAMI").Text));
        Assert.Contains($" addr={orders.Local} ", orders.Call("CLIENT", "INFO").Text, StringComparison.Ordinal);
        Assert.Equal(shard[0].Port + 3, int.Parse(sentinel.Call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster").Elements[1].Text));
        Assert.Throws<ConnectionException>(() =>
        {
            using Connection anonymous = Open(null);
            anonymous.Call("PING");
        });

        Assert.Equal("OK", shard[1].Ask("CONFIG", "RESETSTAT"));
        byte[] value = new byte[ValueBytes];
        new Random(1).NextBytes(value);
        Assert.Equal("OK", orders.Call("SET"u8.ToArray(), "large"u8.ToArray(), value).Text);
        for (int i = 0; i < 3; i++) orders.Write("GET", "large");
        orders.Flush();
        // What the client does not read stays with the primary, and other clients of the relay go on.
        Patience.Until(() => stranger.Call("CLIENT", "LIST", "USER", "orders").Text.Contains("cmd=get", StringComparison.Ordinal),
            "the primary has answered");
        Assert.DoesNotContain(" omem=0 ", stranger.Call("CLIENT", "LIST", "USER", "orders").Text, StringComparison.Ordinal);
        for (int i = 0; i < 3; i++) Assert.True(orders.Read().Bytes.SequenceEqual(value));
        // Both relays are with the I/O thread, which has not shown the node their hundreds of reads.
        if (threads > 1) Assert.Matches(@"io_thread_1:clients=[4-9],reads=\d,", shard[1].Ask("INFO", "threads"));
    }
}
