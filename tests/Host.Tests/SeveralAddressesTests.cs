using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Threading.Tasks;
using Hexad.Serving.Seam;
using Xunit;
using SocketAddress = Hexad.Host.Sockets.SocketAddress;

namespace Hexad.Host.Tests;

/// <summary>A link to a name with several addresses.</summary>
[SupportedOSPlatform("linux")]
public sealed class SeveralAddressesTests
{
    [Theory]
    [MemberData(nameof(LoopTests.Grounds), MemberType = typeof(LoopTests))]
    public void It_passes_over_a_closed_and_a_silent_address_and_can_begin_with_a_later_one(string ground)
    {
        using Socket closed = Bound(), silent = Bound(), first = Bound(), second = Bound(), filler = Bound();
        // A full accept queue makes the kernel drop the handshake, like a silent machine.
        silent.Listen(0);
        filler.Connect(silent.LocalEndPoint!);
        first.Listen(1);
        second.Listen(1);
        SocketAddress[] addresses = [.. new[] { closed, silent, first, second }
            .Select(static socket => SocketAddress.Tcp(IPAddress.Loopback, ((IPEndPoint)socket.LocalEndPoint!).Port))];
        using ScriptedNode node = new ScriptedNode(ground)
        {
            Resolver = (_, _) => Task.FromResult(addresses),
            OnOpened = static (n, _) => n.Note("open"),
        }.Start();
        foreach ((int index, Socket server) in ((int, Socket)[])[(0, first), (7, second)])
        {
            node.Do(n => n.Host.Connect(new Link(LinkKind.AsClient, n.Pool) { Remote = new Endpoint("name", 1), FirstAddress = index }));
            Assert.Equal("open", node.Next());
            Assert.True(server.Poll(20_000_000, SelectMode.SelectRead));
        }
    }

    private static Socket Bound()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return socket;
    }
}
