using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Threading;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Guide.Kubernetes;

/// <summary>
/// Clients in another namespace, each of which writes a new key ten times a second. Most stay with one slot, so that every shard is
/// watched all the time. A client follows redirects, looks names up in the DNS, and after any other error asks the Service again.
/// </summary>
internal sealed class Writers : IDisposable
{
    private const int PauseMs = 100, RetryMs = 20, PatienceMs = 180_000;

    // The last one writes to all slots.
    private static readonly string[] Tags = ["{0}", "{1}", "{2}", "{3}", "{b}", "{d}", "all"];

    private readonly ManualResetEventSlim _ended = new(initialState: false, spinCount: 0);
    private readonly Writer[] _writers;
    private readonly Thread[] _threads;

    public Writers(Endpoint service, Func<Credentials> credentials)
    {
        _writers = [.. Tags.Select(tag => new Writer(service, credentials, tag))];
        _threads = [.. _writers.Select(writer => new Thread(() => writer.Run(_ended)) { IsBackground = true })];
        foreach (Thread thread in _threads) thread.Start();
        TakeLongestWait();
    }

    /// <summary>Waits for another write of each client.</summary>
    public void AwaitWrites()
    {
        int[] before = [.. _writers.Select(static writer => writer.Count)];
        Patience.Until(() => _writers.Zip(before).All(static pair => pair.First.Count > pair.Second), "all clients have written",
            PatienceMs, () => string.Join('\n', _writers.Select(static writer => writer.LastFault)));
    }

    /// <summary>The same. Returns the longest wait since the last call, and the last error in it.</summary>
    public (long Ms, string Fault) TakeLongestWait()
    {
        AwaitWrites();
        return _writers.Select(static writer => writer.TakeLongest()).ToList().MaxBy(static wait => wait.Ms);
    }

    /// <summary>No write is sent during the action, and none waits.</summary>
    public void Hold(Action action)
    {
        foreach (Writer writer in _writers) writer.Turn.Enter();
        try
        {
            action();
        }
        finally
        {
            foreach (Writer writer in _writers) writer.Turn.Exit();
        }
    }

    /// <summary>Stops the clients, and reads every write that was acknowledged.</summary>
    public (int Acknowledged, int Lost) Verify()
    {
        Dispose();
        return (_writers.Sum(static writer => writer.Count), _writers.Sum(static writer => writer.CountLost()));
    }

    public void Dispose()
    {
        _ended.Set();
        foreach (Thread thread in _threads) thread.Join();
    }

    private sealed class Writer(Endpoint service, Func<Credentials> credentials, string tag)
    {
        private readonly Dictionary<Endpoint, Connection> _connections = [];
        private readonly Lock _lock = new();
        private Endpoint? _target;
        private (long Ms, string Fault) _longest = (0, "");
        private volatile int _count;

        public int Count => _count;

        /// <summary>Held from the first attempt of a write to its acknowledgement.</summary>
        public Lock Turn { get; } = new();

        public string LastFault { get; private set; } = "";

        public (long Ms, string Fault) TakeLongest()
        {
            lock (_lock)
            {
                (long, string) longest = _longest;
                _longest = (0, "");
                return longest;
            }
        }

        public void Run(ManualResetEventSlim ended)
        {
            while (!ended.Wait(PauseMs))
            {
                using Lock.Scope turn = Turn.EnterScope();
                long start = Stopwatch.GetTimestamp();
                LastFault = "";
                while (TryCall("SET", Key(_count), $"{_count}") is null)
                {
                    if (ended.Wait(RetryMs)) return;
                }

                long tookMs = (long)Stopwatch.GetElapsedTime(start).TotalMilliseconds;
                lock (_lock) _longest = tookMs > _longest.Ms ? (tookMs, LastFault) : _longest;
                _count++;
            }
        }

        public int CountLost() => Enumerable.Range(0, _count).Chunk(tag[0] == '{' ? 500 : 1).Sum(numbers =>
        {
            Reply? values = null;
            Patience.Until(() => (values = TryCall(["MGET", .. numbers.Select(Key)])) is not null, "a read", explanation: () => LastFault);
            return numbers.Where((number, at) => values!.Elements[at].Text != $"{number}").Count();
        });

        private string Key(int number) => $"shop:{tag}:{number}";

        private Reply? TryCall(params string[] command)
        {
            for (int redirects = 0; redirects < 3; redirects++)
            {
                Endpoint target = _target ?? service;
                _target = null;
                Reply? reply = Send(target, command);
                if (reply is { IsError: false })
                {
                    _target = target;
                    return reply;
                }

                if (reply?.Text.Split(' ') is not ["MOVED", _, var owner] || !Endpoint.TryParse(owner, out Endpoint named))
                {
                    if (_connections.Remove(target, out Connection? useless)) useless.Dispose();
                    break;
                }

                _target = named;
            }

            return null;
        }

        private Reply? Send(Endpoint target, string[] command)
        {
            try
            {
                if (!_connections.TryGetValue(target, out Connection? connection))
                {
                    var options = new ConnectOptions { ConnectTimeoutMs = 250, ReplyTimeoutMs = 10_000, Tls = credentials().Tls };
                    _connections[target] = connection = Connection.Open(target, options);
                    if (credentials().Authenticate(connection) is { } refusal)
                        throw new ConnectionException(ConnectionFault.Refused, refusal);
                }

                Reply reply = connection.Call(command);
                if (reply.IsError && !reply.StartsWith("MOVED "u8)) LastFault = $"{target.Host}: {reply.Text}";
                return reply;
            }
            catch (ConnectionException fault)
            {
                LastFault = $"{target.Host}: {fault.Message}";
                return null;
            }
        }
    }
}
