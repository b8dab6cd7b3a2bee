using System;
using System.IO;
using System.Linq;
using System.Net.Sockets;
using System.Text;

using Hexad.Processes;
using Xunit;

namespace Hexad.Host.Tests;

/// <summary>The nodes of a machine's service in a real process. The simulator has the tests of their supervision.</summary>
[Trait("length", "long")]
public sealed class ServiceNodeTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-service-").FullName;

    private string Machine => Path.Combine(_folder, "machine");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_node_that_crashes_or_is_shut_down_starts_again_in_the_same_process_and_systemd_hears_of_no_stop()
    {
        string name = Path.Combine(_folder, "notify");
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified) { ReceiveTimeout = 60_000 };
        systemd.Bind(new UnixDomainSocketEndPoint(name));
        // The metrics ports are not reserved, so the machine has an address that no other test uses.
        using var service = new ServerUnderTest(null, ("NOTIFY_SOCKET", name),
            "create", "--sharded", "--foreground", "--dir", Machine, "--address", "127.84.0.1", "--port", $"{FreePorts.Take(4)}");
        Assert.Equal("STATUS=Loading the data", Next(systemd));
        Assert.EndsWith("READY=1", Next(systemd), StringComparison.Ordinal);
        string[] files = OpenFilesOfFirstNode();
        File.AppendAllText($"{Machine}/node-1/node.conf", "enable-debug-command yes\n");

        SendToFirstNode("SHUTDOWN");
        service.Expect("has been stopped with SHUTDOWN");
        Patience.Until(() => File.Exists($"{Machine}/node-1.trouble"), "the tools can see that the node is down");
        Assert.NotEmpty(files);
        Assert.Empty(OpenFilesOfFirstNode());
        StartNodes();

        SendToFirstNode("DEBUG", "PANIC");
        service.Expect("It has crashed");
        StartNodes();
        Assert.Equal("PONG", SendToFirstNode("PING"));
        Assert.Equal(0, systemd.Available);

        service.Signal("TERM");
        Assert.EndsWith("STOPPING=1", Next(systemd), StringComparison.Ordinal);
        Assert.Equal(0, service.ExitCode());
    }

    private static string Next(Socket systemd)
    {
        byte[] datagram = new byte[256];
        return Encoding.UTF8.GetString(datagram, 0, systemd.Receive(datagram));
    }

    private void StartNodes()
    {
        Assert.Equal(0, Shell.Run(SourceTree.Hexad, ["service", "start", "--dir", Machine], limitMs: 90_000).Code);
        // The command returns when each node answers INFO, which a node does while it loads.
        Patience.Until(() => !SendToFirstNode("PING").StartsWith("LOADING", StringComparison.Ordinal), "the node has loaded its data");
    }

    private string SendToFirstNode(params string[] command)
    {
        string password = File.ReadAllText($"{Machine}/secrets/password").Trim();
        return Shell.Run(SourceTree.Hexad, ["cli", "-s", $"{Machine}/node-1/node.sock", "-a", password, .. command]).Output.Trim();
    }

    private string[] OpenFilesOfFirstNode() =>
    [
        .. Directory.GetFileSystemEntries($"/proc/{File.ReadAllText($"{Machine}/pid").Trim()}/fd")
            .Select(static link => new FileInfo(link).LinkTarget ?? "")
            .Where(path => path.StartsWith($"{Machine}/node-1/", StringComparison.Ordinal)),
    ];
}
