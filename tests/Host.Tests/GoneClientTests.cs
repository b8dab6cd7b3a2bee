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
        scripting.Send("EVAL \"redis.log(redis.LOG_WARNING, 'looping') for i = 1, 3e7 do end\" 0\r\n"u8);
        server.Expect("looping");
        // The node keeps the first request and stops reading, so the others stay in the socket.
        leaving.Send("RPUSH events 0\r\n"u8);
        leaving.Send(Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat("RPUSH events 1\r\n", PushCount - 1))));
        leaving.Close();

        Patience.Until(() => Ask("LLEN events") == $":{PushCount}\r\n", "all pushes have run", explanation: () => Ask("LLEN events"));
        Patience.Until(() => Ask("INFO clients").Contains("connected_clients:2\r", StringComparison.Ordinal), "its connection is closed");
    }

    private string Ask(string inline) => ServerUnderTest.Ask("127.0.0.1", _port, inline);
}
