using System.Net.Sockets;
using Hexad.Client;
using Hexad.Processes;
using Hexad.Tls;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed class ServiceHandshakeTests
{
    private const int TcpCork = 3;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_hello_is_answered_unless_its_client_has_left(bool hasLeft)
    {
        using var certificates = new Certificates();
        (string certificate, string key) = certificates.Issue("service");
        var place = new Endpoint("127.0.0.1", FreePorts.Take());
        using var listener = new RequestListener(place, new TlsFiles(certificate, key, certificates.Authority), static _ => Reply.Null());
        using TlsContext context = TlsContext.Create(new TlsContextOptions { VerifiesServer = false });
        using TlsConnection client = TlsConnection.Connect(context, serverName: null);
        client.Handshake();
        var hello = new byte[client.OutputLength];
        client.Take(hello);

        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { ReceiveTimeout = 20_000 };
        socket.Connect(place.Host, place.Port);
        // The hello and the end arrive in one segment, as they are found after a stall.
        if (hasLeft) socket.SetRawSocketOption((int)ProtocolType.Tcp, TcpCork, [1, 0, 0, 0]);
        socket.Send(hello);
        if (hasLeft) socket.Shutdown(SocketShutdown.Send);
        Assert.Equal(hasLeft ? 0 : 1, socket.Receive(new byte[1]));
    }
}
