using System;
using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading;
using Hexad.Processes;

namespace Hexad.Bench.Failover;

/// <summary>The CPU time of one server with many connections: while they are idle, and when XADD wakes them in XREADGROUP.</summary>
internal sealed class ManyConnections : IDisposable
{
    private const int IdleSeconds = 5;
    private const int Rounds = 7;
    private const int PauseMs = 250;

    private readonly List<Socket> _clients = [];
    private readonly byte[] _reply = new byte[1024];
    private readonly MeasuredServer _server;

    private ManyConnections(string[] server, int clients) => _server = new MeasuredServer(server, "--maxclients", $"{clients + 100}");

    public static List<Figure> Compare(string[] ours, string[] peer, int clients)
    {
        string[] names =
        [
            $"{clients} idle connections: ms of CPU a second",
            $"XADD for {clients} blocked consumers of one group: ms of CPU",
            $"XADD that wakes {clients} consumers, each in its group: ms of CPU",
        ];
        return [.. names.Zip(Measure(ours, clients), Measure(peer, clients))
            .Select(static row => new Figure(row.First, row.Second, row.Third))];
    }

    public void Dispose()
    {
        _server.Dispose();
        foreach (Socket client in _clients) client.Dispose();
    }

    private static double[] Measure(string[] server, int clients)
    {
        Scale.Progress($"opening {clients} connections to {server[0]}");
        using var scene = new ManyConnections(server, clients);
        for (int i = 0; i < clients; i++) scene.Connect();
        Scale.Progress("measuring them idle, and then blocked");
        return [scene.Idle(), scene.OneGroup(), scene.ManyGroups()];
    }

    private void Connect()
    {
        var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { ReceiveTimeout = Patience.UsualMs };
        _clients.Add(client);
        client.Connect(IPAddress.Loopback, _server.Port);
        client.Send("PING\r\n"u8);
        client.Receive(_reply);
    }

    private double Idle()
    {
        Thread.Sleep(4_000);
        return CpuMsOf(static () => Thread.Sleep((IdleSeconds * 1000) - PauseMs)) / IdleSeconds;
    }

    // Each entry serves one consumer; the calls of all others find nothing.
    private double OneGroup()
    {
        _server.Call("XGROUP", "CREATE", "one", "group", "$", "MKSTREAM");
        Block(static i => $"group consumer{i}", "one");
        double ms = Statistics.Median(Enumerable.Range(0, Rounds).Select(_ => CpuMsOf(() =>
        {
            _server.Call("XADD", "one", "*", "field", "value");
            _server.Call("PING");
        })));
        _server.Call("EVAL", $"for i = 1, {_clients.Count} do redis.call('XADD', KEYS[1], '*', 'field', 'value') end", "1", "one");
        ReadEntries();
        return ms;
    }

    private double ManyGroups()
    {
        _server.Call("EVAL", $"for i = 0, {_clients.Count} do redis.call('XGROUP', 'CREATE', KEYS[1], 'group' .. i, '$', 'MKSTREAM') end",
            "1", "many");
        return Statistics.Median(Enumerable.Range(0, Rounds).Select(_ =>
        {
            Block(static i => $"group{i} consumer", "many");
            return CpuMsOf(() =>
            {
                _server.Call("XADD", "many", "*", "field", "value");
                ReadEntries();
            });
        }));
    }

    private void Block(Func<int, string> groupAndConsumer, string key)
    {
        for (int i = 0; i < _clients.Count; i++)
            _clients[i].Send(Encoding.ASCII.GetBytes($"XREADGROUP GROUP {groupAndConsumer(i)} COUNT 1 BLOCK 600000 STREAMS {key} >\r\n"));
        Patience.Until(() => _server.Process.Field("blocked_clients", "INFO", "clients") == $"{_clients.Count}", "all are blocked");
    }

    private void ReadEntries()
    {
        foreach (Socket client in _clients)
        {
            ReadOnlySpan<byte> reply = _reply.AsSpan(0, client.Receive(_reply));
            if (!reply.EndsWith("value\r\n"u8)) throw new InvalidOperationException($"No entry: {Encoding.ASCII.GetString(reply)}");
        }
    }

    // The kernel adds the time of a running thread late, and freeing buffers belongs to the work: both need a pause.
    private double CpuMsOf(Action work)
    {
        double before = Scale.CpuMs(_server.Process.ProcessId);
        work();
        Thread.Sleep(PauseMs);
        return Scale.CpuMs(_server.Process.ProcessId) - before;
    }
}
