using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Text;
using Hexad.Core;
using Hexad.Processes;
using Xunit;

namespace Hexad.Host.Tests;

/// <summary>The limit of open files changes while a node runs.</summary>
[SupportedOSPlatform("linux")]
public sealed class FileLimitTests : IDisposable
{
    private const int Limit = 300;
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-limit-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_node_saves_after_its_limit_was_lowered(bool isBelowUse)
    {
        Assert.SkipUnless(Platform.IsNative && File.Exists("/usr/bin/prlimit"), "This needs the native host and prlimit");
        HostLimits.Raise();
        int port = FreePorts.Take(1);
        using var server = new ServerUnderTest(null, "server", "--port", $"{port}", "--bind", "127.0.0.1", "--save", "", "--dir", _folder);
        server.Expect("Ready to accept connections");
        using var first = new TcpClient("127.0.0.1", port) { ReceiveTimeout = Patience.UsualMs };
        using var replies = new StreamReader(first.GetStream());
        Assert.Equal("+OK", Ask("SAVE"));
        if (!isBelowUse) Lower();
        List<TcpClient> others = [.. Enumerable.Range(0, Limit).Select(_ => new TcpClient("127.0.0.1", port))];
        if (isBelowUse)
        {
            Assert.StartsWith("+PONG", ServerUnderTest.Ask("127.0.0.1", port, "PING"));
            Lower();
        }
        else server.Expect("Too many open files");
        for (int i = 0; i < 10; i++) Assert.Equal("+OK", Ask("SAVE"));
        others.ForEach(static other => other.Dispose());

        void Lower() => Assert.Equal(0, Shell.Run("prlimit", ["--pid", $"{server.Id}", $"--nofile={Limit}"]).Code);

        string? Ask(string command)
        {
            first.Client.Send(Encoding.ASCII.GetBytes(command + "\r\n"));
            return replies.ReadLine();
        }
    }
}
