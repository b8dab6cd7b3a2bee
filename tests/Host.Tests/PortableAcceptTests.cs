using System;
using System.Net;
using System.Net.Sockets;
using Hexad.Host.Sockets;
using Xunit;
using HostAddress = Hexad.Host.Sockets.SocketAddress;

namespace Hexad.Host.Tests;

/// <summary>What macOS does with a connection that is reset before it has been accepted.</summary>
public sealed class PortableAcceptTests
{
    [Theory]
    [InlineData(null)]
    [InlineData(SocketError.InvalidArgument)]
    [InlineData(SocketError.NotConnected)]
    public void A_connection_without_an_address_is_dropped_and_the_next_one_is_accepted(SocketError? error)
    {
        using var sockets = new PortableSockets();
        int listener = sockets.Listen(HostAddress.Tcp(IPAddress.Loopback, 0), 8, static () => { });
        using var first = new TcpClient("127.0.0.1", sockets.Local(listener).Port);
        using var second = new TcpClient("127.0.0.1", sockets.Local(listener).Port);
        Func<Socket, Socket> usual = sockets.TakeConnection;
        sockets.TakeConnection = socket =>
        {
            socket.Accept().Dispose();
            if (error is { } code) throw new SocketException((int)code);
            // The runtime does this with the empty address that the kernel has returned.
            new IPEndPoint(IPAddress.IPv6Any, 0).Create(new System.Net.SocketAddress(AddressFamily.InterNetworkV6) { Size = 2 });
            throw new InvalidOperationException("The runtime has accepted an empty address");
        };
        Assert.Equal(SocketLayer.WouldBlock, sockets.Accept(listener, out _));
        sockets.TakeConnection = usual;
        Assert.True(sockets.Accept(listener, out HostAddress peer) >= 0);
        Assert.Equal(((IPEndPoint)second.Client.LocalEndPoint!).Port, peer.Port);
    }
}
