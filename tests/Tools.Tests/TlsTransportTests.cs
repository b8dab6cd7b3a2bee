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
}
