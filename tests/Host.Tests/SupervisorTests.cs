using System;
using System.IO;
using System.Net.Sockets;
using System.Text;

using Hexad.Processes;
using Xunit;

namespace Hexad.Host.Tests;

/// <summary>What a service manager learns from the server. The test opens the socket that systemd would.</summary>
public sealed class SupervisorTests : IDisposable
{
    private readonly int _port = FreePorts.Take(1);
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-unit-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("systemd", false)]
    [InlineData("auto", true)]
    public void Systemd_learns_that_the_server_is_ready_and_that_it_stops(string supervised, bool isAbstract)
    {
        string name = isAbstract ? "@hexad-" + Path.GetFileName(_folder) : Path.Combine(_folder, "notify");
        using var manager = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified) { ReceiveTimeout = 30_000 };
        manager.Bind(new UnixDomainSocketEndPoint(isAbstract ? "\0" + name[1..] : name));
        using var server = new ServerUnderTest(
            null, ("NOTIFY_SOCKET", name), "server", "--port", $"{_port}", "--bind", "127.0.0.1", "--dir", _folder, "--supervised",
                supervised, "--daemonize", "yes");
        Assert.Equal("STATUS=Loading the data", Next(manager));
        Assert.Equal("STATUS=Ready to accept connections\nREADY=1", Next(manager));
        Assert.Equal("+PONG\r\n", ServerUnderTest.Ask("127.0.0.1", _port, "PING"));
        server.Expect($"Ready to accept connections tcp on 127.0.0.1:{_port}");
        server.Signal("TERM");
        Assert.Equal("STATUS=Saving the data and stopping\nSTOPPING=1", Next(manager));
        Assert.Equal(0, server.ExitCode());
    }

    [Fact]
    public void A_service_manager_that_reads_late_gets_every_report()
    {
        string name = Path.Combine(_folder, "notify");
        using var manager = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified) { ReceiveTimeout = 30_000 };
        manager.Bind(new UnixDomainSocketEndPoint(name));
        using var other = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified) { Blocking = false };
        other.Connect(manager.LocalEndPoint!);
        int queued = 0;
        while (other.Send("x"u8, SocketFlags.None, out _) > 0) queued++;
        using var server = new ServerUnderTest(
            null, ("NOTIFY_SOCKET", name), "server", "--port", $"{_port}", "--bind", "127.0.0.1", "--dir", _folder, "--supervised", "auto");
        System.Threading.Thread.Sleep(3000);
        string[] reports = new string[queued + 1];
        for (int i = 0; i < reports.Length; i++) reports[i] = Next(manager);
        Assert.Contains("STATUS=Loading the data", reports);
        Assert.EndsWith("READY=1", Next(manager), StringComparison.Ordinal);
    }

    [Fact]
    public void Without_a_service_manager_the_option_says_that_it_has_no_effect()
    {
        using var server = new ServerUnderTest(null, "server", "--port", $"{_port}", "--bind", "127.0.0.1", "--dir", _folder,
            "--supervised", "systemd");
        server.Expect("the environment variable NOTIFY_SOCKET is not set");
        server.Expect("Ready to accept connections");
    }

    private static string Next(Socket manager)
    {
        var datagram = new byte[1024];
        return Encoding.UTF8.GetString(datagram, 0, manager.Receive(datagram));
    }
}
