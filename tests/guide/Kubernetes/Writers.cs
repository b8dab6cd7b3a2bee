using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Threading;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide.Kubernetes;

/// <summary>
/// Clients in another namespace, each of which writes a new key fifty times a second. Most stay with one slot, so that every shard is
/// watched all the time. A client follows redirects, and after any other error asks the Service again.
/// </summary>
internal sealed class Writers : IDisposable
{
    private const int PauseMs = 20;

    // The last one writes to all slots.
    private static readonly string[] Tags = ["{0}", "{1}", "{2}", "{3}", "{b}", "{d}", "all"];

    private readonly ManualResetEventSlim _ended = new();
    private readonly Writer[] _writers;
    private readonly Thread[] _threads;
    private readonly Player _player;

    public Writers(Player player, Credentials credentials)
    {
        _player = player;
        _writers = [.. Tags.Select(tag => new Writer(player, credentials, tag))];
        _threads = [.. _writers.Select(writer => new Thread(() => writer.Run(_ended)) { IsBackground = true })];
        foreach (Thread thread in _threads) thread.Start();
        TakeLongestWaitMs();
    }

    /// <summary>Waits for another write of each client. Returns the longest time that one has taken since the last call.</summary>
    public long TakeLongestWaitMs()
    {
        int[] before = [.. _writers.Select(static writer => writer.Count)];
        Patience.Until(() => _writers.Zip(before).All(static pair => pair.First.Count > pair.Second), "all clients have written",
            explanation: () => string.Join('\n', _writers.Select(static writer => writer.LastFault)) + '\n' + _player.Logs());
        return _writers.Max(static writer => writer.TakeLongestMs());
    }

    /// <summary>Stops the clients, and reads every write that was acknowledged; returns their number.</summary>
    public int Verify()
    {
        Dispose();
        foreach (Writer writer in _writers) writer.Verify();
        return _writers.Sum(static writer => writer.Count);
    }

    public void Dispose()
    {
        _ended.Set();
        foreach (Thread thread in _threads) thread.Join();
    }

    private sealed class Writer(Player player, Credentials credentials, string tag)
    {
        private readonly Dictionary<(string, int), Connection> _connections = [];
        private (string Address, int Port)? _target;
        private long _longestMs;
        private volatile int _count;

        public int Count => _count;

        public string LastFault { get; private set; } = "";

        public long TakeLongestMs() => Interlocked.Exchange(ref _longestMs, 0);

        public void Run(ManualResetEventSlim ended)
        {
            while (!ended.Wait(PauseMs))
            {
                long start = Stopwatch.GetTimestamp();
                while (TryCall("SET", Key(_count), $"{_count}") is null)
                    if (ended.Wait(PauseMs)) return;
                long tookMs = (long)Stopwatch.GetElapsedTime(start).TotalMilliseconds;
                if (tookMs > Interlocked.Read(ref _longestMs)) Interlocked.Exchange(ref _longestMs, tookMs);
                _count++;
            }
        }

        public void Verify()
        {
            foreach (int[] numbers in Enumerable.Range(0, _count).Chunk(tag[0] == '{' ? 500 : 1))
            {
                Reply? values = null;
                Patience.Until(() => (values = TryCall(["MGET", .. numbers.Select(Key)])) is not null, "a read",
                    explanation: () => LastFault);
                Assert.Equal(numbers.Select(static number => $"{number}"), values!.Elements.Select(static value => value.Text));
            }
        }

        private string Key(int number) => $"shop:{tag}:{number}";

        private Reply? TryCall(params string[] command)
        {
            for (int redirects = 0; redirects < 3; redirects++)
            {
                if (_target is null && player.Endpoints("redis") is { Count: > 0 } all) _target = all[Random.Shared.Next(all.Count)];
                if (_target is not { } target) break;
                _target = null;
                Reply? reply = Send(target, command);
                if (reply is { IsError: false })
                {
                    _target = target;
                    return reply;
                }

                if (reply?.Text.Split(' ') is not ["MOVED", _, var owner] || !Endpoint.TryParse(owner, out Endpoint named)
                    || player.Network.Resolve(named.Host) is not { } address) break;
                _target = (address, named.Port);
            }

            return null;
        }

        private Reply? Send((string Address, int Port) target, string[] command)
        {
            try
            {
                if (!_connections.TryGetValue(target, out Connection? connection))
                {
                    var options = new ConnectOptions { ConnectTimeoutMs = 250, ReplyTimeoutMs = 10_000, Tls = credentials.Tls };
                    _connections[target] = connection = Connection.Open(new Endpoint(target.Address, target.Port), options);
                    if (credentials.Authenticate(connection) is { } refusal)
                        throw new ConnectionException(ConnectionFault.Refused, refusal);
                }

                Reply reply = connection.Call(command);
                if (reply.IsError) LastFault = reply.Text;
                return reply;
            }
            catch (ConnectionException fault)
            {
                LastFault = fault.Message;
                if (_connections.Remove(target, out Connection? broken)) broken.Dispose();
                return null;
            }
        }
    }
}
