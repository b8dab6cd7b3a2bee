using System.Net.Sockets;
using System.Runtime.Versioning;
using Hexad.Core;
using Hexad.Processes;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Host.Tests;

/// <summary>A port on which several nodes listen.</summary>
[SupportedOSPlatform("linux")]
public sealed class SharedListenerTests
{
    [Fact]
    public void A_node_that_leaves_the_port_serves_the_connections_in_its_backlog()
    {
        Assert.SkipUnless(Platform.IsNative, "The portable host has no shared ports");
        int port = FreePorts.Take(1);
        var shared = new Listener { Kind = LinkKind.Client, At = new Endpoint("127.0.0.1", port), Backlog = 511, IsShared = true };
        using ScriptedNode node = new ScriptedNode("epoll", shared).Start();
        using Socket client = node.Ask(() =>
        {
            Socket waiting = ScriptedNode.Client("127.0.0.1", port);
            node.Host.StopListening(shared);
            return waiting;
        });
        client.Send([7]);
        Assert.Equal([7], ScriptedNode.Read(client, 1));
        // A child that another test is starting holds the listener until it runs its program.
        Patience.Until(() => Record.Exception(() => ScriptedNode.Client("127.0.0.1", port).Dispose()) is SocketException, "it is closed");
    }
}
