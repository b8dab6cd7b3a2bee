using System;
using System.Collections.Generic;
using System.Globalization;
using System.Text;
using System.Threading;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Chaos.Cases;

/// <summary>
/// Counts up in many keys, one after the other, again and again, wherever a node lets it: mostly at the owner, but one time in four it asks
/// any node. Each count must be greater than the last one that had to be kept: because a replica had it, or because the node that
/// acknowledged it was not the one that is killed.
/// </summary>
internal sealed class CountingClient : IDisposable
{
    private const int ReplicaWaitMs = 200;

    private readonly Endpoint[] _nodes;
    private readonly Connection?[] _connections;
    private readonly string[] _keys;
    private readonly long[] _kept;
    private readonly long[] _last;
    private readonly SeededRandom _random;
    private readonly Thread _thread;
    private volatile bool _stops;
    private int _owner;
    private long _requests;
    private long _answeredAt = Environment.TickCount64;

    public CountingClient(Endpoint[] nodes, string[] keys, ulong seed)
    {
        (_nodes, _keys, _random) = (nodes, keys, new SeededRandom(seed));
        (_connections, _kept, _last) = (new Connection?[nodes.Length], new long[keys.Length], new long[keys.Length]);
        _thread = new Thread(Run);
        _thread.Start();
    }

    /// <summary>The node that will be killed; -1 if none.</summary>
    public volatile int Victim = -1;

    /// <summary>What must not have happened.</summary>
    public List<string> Violations { get; } = [];

    /// <summary>How many counts were acknowledged.</summary>
    public long Acknowledged { get; private set; }

    /// <summary>How many of them were lost with the node that was killed.</summary>
    public long Lost { get; private set; }

    /// <summary>The longest time without an acknowledged count, in milliseconds.</summary>
    public long LongestPauseMs { get; set; }

    /// <summary>Waits until requests that were sent before this call have ended.</summary>
    public void AwaitNext()
    {
        long until = Interlocked.Read(ref _requests) + 2;
        while (Interlocked.Read(ref _requests) < until && _thread.IsAlive) Thread.Sleep(1);
    }

    /// <summary>Stops to count.</summary>
    public void Dispose()
    {
        _stops = true;
        _thread.Join();
        foreach (Connection? connection in _connections) connection?.Dispose();
    }

    private void Run()
    {
        for (int i = 0; !_stops; i = (i + 1) % _keys.Length)
        {
            int node = _random.Below(4) == 0 ? _random.Below(_nodes.Length) : _owner;
            try
            {
                Count(i, node);
            }
            catch (ConnectionException)
            {
                _connections[node]?.Dispose();
                _connections[node] = null;
                if (node == _owner) _owner = _random.Below(_nodes.Length);
            }

            Interlocked.Increment(ref _requests);
        }
    }

    private void Count(int key, int node)
    {
        Connection connection = _connections[node] ??=
            Connection.Open(_nodes[node], new ConnectOptions { ConnectTimeoutMs = 300, ReplyTimeoutMs = 2_000 });
        Reply reply = connection.Call("INCR", _keys[key]);
        if (reply.Kind != ReplyKind.Integer)
        {
            Follow(reply.Text, node);
            return;
        }

        long count = reply.Integer;
        Acknowledged++;
        LongestPauseMs = Math.Max(LongestPauseMs, Environment.TickCount64 - _answeredAt);
        _answeredAt = Environment.TickCount64;
        if (count <= _kept[key])
            Violations.Add($"{_nodes[node].Port} has counted {_keys[key]} to {count}, but {_kept[key]} was acknowledged and kept");
        Lost += Math.Max(0, _last[key] - count + 1);
        _last[key] = count;
        if (node != Victim) _kept[key] = count;
        else if (connection.Call("WAIT", "1", ReplicaWaitMs.ToString(CultureInfo.InvariantCulture)).Integer > 0) _kept[key] = count;
    }

    private void Follow(string error, int node)
    {
        if (error.StartsWith("MOVED ", StringComparison.Ordinal))
            _owner = Array.FindIndex(_nodes, other => error.EndsWith($":{other.Port}", StringComparison.Ordinal));
        else if (node == _owner) _owner = _random.Below(_nodes.Length);
    }
}
