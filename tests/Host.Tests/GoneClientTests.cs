using System;
using System.IO;
using System.Linq;
using System.Net.Sockets;
using System.Text;

using Hexad.Processes;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>The real program runs the requests of a client that has closed its connection without reading the replies.</summary>
public sealed class GoneClientTests : IDisposable
{
    private const int PushCount = 2000;

    private readonly int _port = FreePorts.Take(1);
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("hexad-gone-");

    public static MatrixTheoryData<bool, bool, int> Clients => new([false, true], [false, true], [1, 2]);

    private static ReadOnlySpan<byte> LongScript => "EVAL \"redis.log(redis.LOG_WARNING, 'looping') for i = 1, 3e7 do end\" 0\r\n"u8;

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [MemberData(nameof(Clients))]
    public void Requests_that_wait_behind_a_script_run_although_their_client_has_left(bool isUnix, bool hasUnreadReply, int threadCount)
    {
        string path = Path.Combine(_directory.FullName, "socket");
        using var server = new ServerUnderTest(null, "server", "--port", $"{_port}", "--bind", "127.0.0.1", "--save", "",
            "--unixsocket", path, "--io-threads", $"{threadCount}", "--busy-reply-threshold", "0");
        server.Expect("Ready to accept connections");
        using Socket leaving = isUnix ? new(AddressFamily.Unix, SocketType.Stream, default) : ScriptedNode.Client("127.0.0.1", _port);
        if (isUnix) leaving.Connect(new UnixDomainSocketEndPoint(path));
        leaving.Send("PING\r\n"u8);
        Assert.True(leaving.Poll(TimeSpan.FromMilliseconds(Patience.UsualMs), SelectMode.SelectRead));
        if (!hasUnreadReply) ScriptedNode.Read(leaving, "+PONG\r\n".Length);

        using Socket scripting = ScriptedNode.Client("127.0.0.1", _port);
        scripting.Send(LongScript);
        server.Expect("looping");
        // The node keeps the first request and stops reading, so the others stay in the socket.
        leaving.Send("RPUSH events 0\r\n"u8);
        leaving.Send(Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat("RPUSH events 1\r\n", PushCount - 1))));
        leaving.Close();

        Patience.Until(() => Ask("LLEN events") == $":{PushCount}\r\n", "all pushes have run", explanation: () => Ask("LLEN events"));
        Patience.Until(() => Ask("INFO clients").Contains("connected_clients:2\r", StringComparison.Ordinal), "its connection is closed");
    }

    [Fact]
    public void A_worker_that_has_reset_its_connection_during_a_script_takes_no_job()
    {
        Assert.SkipUnless(Core.Platform.IsNative, "The portable host notices a reset only when it reads");
        using var server = new ServerUnderTest(null, "server", "--port", $"{_port}", "--bind", "127.0.0.1", "--save", "",
            "--busy-reply-threshold", "0");
        server.Expect("Ready to accept connections");
        using Socket worker = Connect(), scripting = Connect();
        scripting.Send(LongScript);
        server.Expect("looping");
        worker.Send("BLPOP jobs 0\r\n"u8);
        worker.LingerState = new LingerOption(enable: true, seconds: 0);
        worker.Close();
        // A new connection is read two iterations later, when the host has noticed the reset.
        Assert.Equal(":1\r\n", Ask("RPUSH jobs a"));
        Assert.Equal(":1\r\n", Ask("LLEN jobs"));
    }

    private Socket Connect()
    {
        Socket client = ScriptedNode.Client("127.0.0.1", _port);
        client.Send("PING\r\n"u8);
        ScriptedNode.Read(client, "+PONG\r\n".Length);
        return client;
    }

    private string Ask(string inline) => ServerUnderTest.Ask("127.0.0.1", _port, inline);
}
