using System;
using System.Diagnostics;
using System.Globalization;
using System.Threading;
using Hexad.Client;

namespace Hexad.Bench.Resharding;

/// <summary>
/// Counts up in many keys, one after the other, and goes where MOVED and ASK send it, as every cluster client does. It writes at most
/// <see cref="PerSecond"/> times a second: a server that answers faster does not get more to do.
/// </summary>
internal sealed class RedirectedClient : IDisposable
{
    private const int PerSecond = 5_000;

    private readonly Endpoint[] _nodes;
    private readonly Connection?[] _connections;
    private readonly string[] _keys;
    private readonly long[] _counts;
    private readonly Thread _thread;
    private volatile bool _stops;
    private int _owner;

    public RedirectedClient(Endpoint[] nodes, string[] keys)
    {
        (_nodes, _keys) = (nodes, keys);
        (_connections, _counts) = (new Connection?[nodes.Length], new long[keys.Length]);
        _thread = new Thread(Run);
        _thread.Start();
    }

    /// <summary>How many counts were acknowledged.</summary>
    public long Acknowledged { get; private set; }

    /// <summary>The longest time from the first attempt to the acknowledgement.</summary>
    public double LongestWaitMs { get; private set; }

    /// <summary>Stops to count.</summary>
    public void Stop()
    {
        _stops = true;
        _thread.Join();
    }

    /// <summary>How many keys have another count than the last that was acknowledged.</summary>
    public int CountWrong()
    {
        int wrong = 0;
        for (int i = 0; i < _keys.Length; i++)
            if (Send(i, "GET").Text != _counts[i].ToString(CultureInfo.InvariantCulture)) wrong++;
        return wrong;
    }

    public void Dispose()
    {
        Stop();
        foreach (Connection? connection in _connections) connection?.Dispose();
    }

    private void Run()
    {
        long start = Stopwatch.GetTimestamp();
        for (int i = 0; !_stops; i = (i + 1) % _keys.Length)
        {
            while (Acknowledged > Stopwatch.GetElapsedTime(start).TotalSeconds * PerSecond) Thread.Sleep(1);
            long began = Stopwatch.GetTimestamp();
            _counts[i] = Send(i, "INCR").Integer;
            Acknowledged++;
            LongestWaitMs = Math.Max(LongestWaitMs, Stopwatch.GetElapsedTime(began).TotalMilliseconds);
        }
    }

    private Reply Send(int key, string command)
    {
        int node = _owner;
        bool asks = false;
        while (true)
        {
            Connection connection = _connections[node] ??= Connection.Open(_nodes[node]);
            if (asks) connection.Call("ASKING");
            Reply reply = connection.Call(command, _keys[key]);
            if (!reply.IsError) return reply;
            asks = reply.Text.StartsWith("ASK ", StringComparison.Ordinal);
            if (asks || reply.Text.StartsWith("MOVED ", StringComparison.Ordinal))
                node = Array.FindIndex(_nodes, other => reply.Text.EndsWith($":{other.Port}", StringComparison.Ordinal));
            else if (!reply.Text.StartsWith("TRYAGAIN", StringComparison.Ordinal))
                throw new InvalidOperationException($"{command} at {_nodes[node].Port}: {reply.Text}");
            if (!asks) _owner = node;
        }
    }
}
