using System;
using System.IO;
using System.Linq;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;

using Hexad.Core;
using Hexad.Processes;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>The real program with <c>io-threads</c>.</summary>
public sealed class ThreadedServerTests
{
    private readonly int _port = FreePorts.Take(2);

    [Fact]
    public void Clients_on_threads_meet_limits_pauses_scripts_replicas_and_the_shutdown_as_on_one()
    {
        Assert.SkipUnless(Platform.IsNative, "The portable host has no I/O threads");
        using ServerUnderTest server = Start("native");
        using Socket admin = Connect(), other = Connect();
        Assert.Equal(("+PONG", "+PONG"), (Call(admin, "PING"), Call(other, "PING")));
        Assert.Matches("io_thread_0:clients=0,.*\r\nio_thread_1:clients=1,reads=[1-9].*\r\nio_thread_2:clients=1,",
            Call(admin, "INFO threads"));
        Assert.Contains(" io-thread=2 ", Call(other, "CLIENT INFO"), StringComparison.Ordinal);

        Assert.Matches("\navailable_cpus:[1-9]", Call(admin, "INFO server"));
        Patience.Until(() => Regex.IsMatch(Call(admin, "INFO stats"), @"main_thread_busy_percent:[1-8]?\d\r"), "waiting is not counted");
        MetricsShowTheThreads();
        ScriptIsKilled(admin, other);
        OutputLimitCountsWhatIsLent(admin);
        ReplicaReturns(admin);

        Assert.Equal("+OK", Call(admin, "CLIENT PAUSE 100000 WRITE"));
        other.Send("SET paused 1\r\n"u8);
        Patience.Until(() => Call(admin, "INFO clients").Contains("blocked_clients:1", StringComparison.Ordinal), "the write waits");
        Assert.Equal(("+OK", "+OK"), (Call(admin, "CLIENT UNPAUSE"), Reply(other)));
        Assert.Equal(":1", Call(admin, "CLIENT KILL TYPE normal"));
        Assert.Equal(0, other.Receive(new byte[1]));

        admin.Send("ECHO last\r\nSHUTDOWN NOSAVE NOW\r\n"u8);
        admin.Shutdown(SocketShutdown.Send);
        Assert.Equal(("last", 0), (Reply(admin), server.ExitCode()));
    }

    [Fact]
    public void The_portable_host_says_that_it_keeps_to_one_thread()
    {
        using ServerUnderTest server = Start("portable");
        server.Expect("keep to one thread");
        using Socket client = Connect();
        Assert.Contains("io_threads_active:0", Call(client, "INFO server"), StringComparison.Ordinal);
    }

    private void MetricsShowTheThreads()
    {
        using var reader = new StreamReader(new NetworkStream(ScriptedNode.Client("127.0.0.1", _port + 1), ownsSocket: true));
        reader.BaseStream.Write("GET /metrics HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n"u8);
        string page = reader.ReadToEnd();
        Assert.Contains("\nhexad_io_thread_clients{thread=\"2\"} 1\n", page, StringComparison.Ordinal);
        Assert.Contains("\nredis_config_io_threads 3\n", page, StringComparison.Ordinal);
        Assert.Matches(@"\nhexad_main_thread_cpu_percent \d+\n", page);
    }

    private void ScriptIsKilled(Socket admin, Socket other)
    {
        other.Send("EVAL 'while true do end' 0\r\nECHO behind\r\n"u8);
        Patience.Until(() => Call(admin, "PING").StartsWith("-BUSY", StringComparison.Ordinal), "the script runs");
        using Socket late = Connect();
        Assert.Equal("+OK", Call(late, "SCRIPT KILL"));
        Assert.StartsWith("-ERR Script killed", Reply(other), StringComparison.Ordinal);
        Assert.Equal(("behind", "+OK"), (Reply(other), Call(late, "QUIT")));
    }

    private void OutputLimitCountsWhatIsLent(Socket admin)
    {
        using Socket slow = Connect();
        Assert.Equal(":1000000", Call(admin, "SETRANGE long 999999 x"));
        Assert.Equal("+OK", Call(admin, "CONFIG SET client-output-buffer-limit 'normal 3mb 0 0'"));
        slow.Send(Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat("GET long\r\n", 100))));
        Patience.Until(() => Call(admin, "INFO stats").Contains("client_output_buffer_limit_disconnections:1", StringComparison.Ordinal),
            "the client that does not read is closed");
    }

    private void ReplicaReturns(Socket admin)
    {
        using Socket replica = Connect();
        Assert.Equal("+PONG", Call(replica, "PING"));
        Assert.StartsWith("+FULLRESYNC", Call(replica, "PSYNC ? -1"), StringComparison.Ordinal);
        Assert.Matches("flags=S .* io-thread=0 ", Call(admin, "CLIENT LIST TYPE replica"));
        Assert.Equal(":1", Call(admin, "CLIENT KILL TYPE replica"));
    }

    private ServerUnderTest Start(string host)
    {
        var server = new ServerUnderTest(null, ("HEXAD_HOST", host), "server", "--port", $"{_port}", "--bind", "127.0.0.1", "--save", "",
            "--io-threads", "3", "--busy-reply-threshold", "10", "--repl-diskless-sync-delay", "0", "--dbfilename", $"threads-{_port}.rdb",
            "--metrics-port", $"{_port + 1}");
        server.Expect("Ready to accept");
        return server;
    }

    private Socket Connect() => ScriptedNode.Client("127.0.0.1", _port);

    private static string Call(Socket client, string inline)
    {
        client.Send(Encoding.ASCII.GetBytes(inline + "\r\n"));
        return Reply(client);
    }

    // A line, or the text of a bulk string.
    private static string Reply(Socket client)
    {
        var line = new StringBuilder();
        while (line.Length < 2 || line[^2] != '\r') line.Append((char)ScriptedNode.Read(client, 1)[0]);
        string text = line.ToString().Trim();
        return text[0] == '$' ? Encoding.ASCII.GetString(ScriptedNode.Read(client, int.Parse(text[1..]) + 2))[..^2] : text;
    }
}
