using System;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Processes;
using Hexad.Tls;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed class TlsTransportTests
{
    /// <summary>The cluster tool keeps such a connection while it cannot reconnect to a node.</summary>
    [Fact]
    public async Task A_closed_connection_fails_like_one_without_TLS_and_can_be_closed_again()
    {
        using var certificates = new Certificates();
        (string file, string key) = certificates.Issue("node");
        using var certificate = X509Certificate2.CreateFromPemFile(file, key);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var options = new ConnectOptions { Tls = new ClientTls(new TlsContextOptions { AuthorityFile = certificates.Authority }, null) };
        var endpoint = new Endpoint("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port);
        Task<Connection> opening = Ambient.Start(() => Connection.Open(endpoint, options));
        using TcpClient accepted = await listener.AcceptTcpClientAsync(TestContext.Current.CancellationToken);
        await using var server = new SslStream(accepted.GetStream());
        await server.AuthenticateAsServerAsync(
            new SslServerAuthenticationOptions { ServerCertificate = certificate }, TestContext.Current.CancellationToken);

        Connection connection = await opening;
        connection.Dispose();
        Assert.True(connection.WaitReadable(0));
        Assert.Throws<ConnectionException>(() => connection.Read());
        Assert.Throws<ConnectionException>(() => connection.Call("PING"));
        connection.Dispose();
    }

    [Fact]
    public void A_failed_handshake_frees_its_connection()
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        using var refused = new RefusedConnection();
        Assert.Throws<ConnectionException>(() => TlsTransport.OfClient(socket, refused));
        Assert.True(refused.IsDisposed);
    }

    [Fact]
    public void Another_server_name_loads_no_further_context()
    {
        using var certificates = new Certificates();
        var tls = new ClientTls(new TlsContextOptions { AuthorityFile = certificates.Authority }, null);
        tls.Connect().Dispose();
        Files.Delete(certificates.Authority);
        using TlsConnection connection = tls.For("other").Connect();
        Assert.Equal(HandshakeState.Waits, connection.Handshake());
    }

    private sealed class RefusedConnection : TlsConnection
    {
        public bool IsDisposed { get; private set; }

        public override bool IsResumed => false;

        public override bool HasInput => false;

        public override int OutputLength => 0;

        public override HandshakeState Handshake() => HandshakeState.Failed;

        public override void Dispose() => IsDisposed = true;

        public override void RequireName(string host) => throw new NotSupportedException();

        public override bool ServerHasName(string host) => throw new NotSupportedException();

        public override void Feed(ReadOnlySpan<byte> received) => throw new NotSupportedException();

        public override int Take(Span<byte> target) => throw new NotSupportedException();

        public override int Read(Span<byte> plain) => throw new NotSupportedException();

        public override bool Write(ReadOnlySpan<byte> plain) => throw new NotSupportedException();

        public override void End() => throw new NotSupportedException();
    }
}
