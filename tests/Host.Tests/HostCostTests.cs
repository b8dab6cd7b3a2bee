using System.IO;
using System.Net.Sockets;
using System.Runtime.Versioning;

using Hexad.Core;
using Hexad.Processes;
using Hexad.Serving.Seam;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>Work of the kernel that the host saves.</summary>
[SupportedOSPlatform("linux")]
public sealed class HostCostTests
{
    private readonly int _port = FreePorts.Take(1);

    [Fact]
    public void A_connection_inherits_its_keepalive_and_gets_another_one_if_the_node_wants_that()
    {
        Assert.SkipUnless(Platform.IsNative, "The portable host sets the options of each connection.");
        int wanted = 0;
        using ScriptedNode node = new("epoll", ScriptedNode.Tcp("127.0.0.1", _port));
        node.OnOpened = (n, link) =>
        {
            int before = KeepAliveOf(link);
            link.KeepAliveSeconds = wanted;
            n.Do(later => later.Note($"{before} to {KeepAliveOf(link)}"));
        };
        node.Start();
        foreach ((int seconds, string change) in new[] { (300, "0 to 300"), (300, "300 to 300"), (60, "300 to 60"), (0, "60 to 0") })
        {
            wanted = seconds;
            // The second one is in the queue of the listener when that changes.
            Socket? first = null, second = null;
            node.InOneWake(() => (first, second) = (ScriptedNode.Client("127.0.0.1", _port), ScriptedNode.Client("127.0.0.1", _port)));
            Assert.Equal([change, change], [node.Next(), node.Next()]);
            first!.Dispose();
            second!.Dispose();
            Assert.Equal(["closed ClosedByPeer", "closed ClosedByPeer"], [node.Next(), node.Next()]);
        }
    }

    [Fact]
    public void Scripts_use_the_memory_of_their_garbage_again_without_page_faults()
    {
        const string Script = "EVAL \"for i = 1, 4000 do local garbage = string.rep('x', 1000) end return 1\" 0";
        const int Calls = 25, PagesOfCall = 1000;
        Assert.SkipWhen(File.Exists(SourceTree.Hexad + ".dll"), "The compiler of the .NET runtime causes page faults of its own.");
        using var server = new ServerUnderTest(null, "server", "--port", $"{_port}", "--bind", "127.0.0.1", "--save", "");
        server.Expect("Ready to accept connections");
        Assert.StartsWith(":1", ServerUnderTest.Ask("127.0.0.1", _port, "EVAL \"return 1\" 0"));
        long before = PageFaults();
        for (int call = 0; call < Calls; call++) Assert.StartsWith(":1", ServerUnderTest.Ask("127.0.0.1", _port, Script));
        Assert.InRange(PageFaults() - before, 0, 5 * PagesOfCall / 2);

        long PageFaults() => long.Parse(File.ReadAllText($"/proc/{server.Id}/stat").Split(") ")[^1].Split(' ')[7]);
    }

    private static int KeepAliveOf(Link link)
    {
        using var socket = new Socket(new SafeSocketHandle(link.Descriptor, ownsHandle: false));
        return (int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive)! == 0 ? 0
            : (int)socket.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime)!;
    }
}
