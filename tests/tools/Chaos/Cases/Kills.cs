using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Threading;
using Hexad.Client;
using Hexad.Core;
using Hexad.Processes;

namespace Hexad.Chaos.Cases;

/// <summary>
/// Kills a server with <c>appendfsync always</c> again and again while clients count in keys of their own, each with up to eight requests
/// on their way. After the restart, a key must have at least the last count that was acknowledged, and not more than was sent.
/// </summary>
internal sealed class Kills(string[] program, ulong seed) : ICase
{
    private const int Clients = 20, MaxPipeline = 8;

    private readonly SeededRandom _random = new(seed);
    private readonly ServerProcess _server = ServerProcess.At(program, Directory.CreateTempSubdirectory("hexad-kills").FullName,
        "127.0.0.1", FreePorts.Take(),
        "--save", "", "--appendonly", "yes", "--appendfsync", "always", "--auto-aof-rewrite-min-size", "1mb");

    private sealed class Counter(string key)
    {
        public string Key => key;
        public long Sent { get; set; }
        public long Acknowledged { get; set; }
    }

    public IEnumerable<ServerProcess> Servers => [_server];

    public List<string> Violations { get; } = [];

    public void Play(int faults)
    {
        Counter[] counters = [.. Enumerable.Range(0, Clients).Select(static i => new Counter($"counter:{i}"))];
        StartAndCheck(counters);
        for (int round = 1; round <= faults; round++)
        {
            long Acknowledged() => counters.Sum(static counter => counter.Acknowledged);
            long before = Acknowledged();
            Thread[] threads = [.. counters.Select((counter, i) => new Thread(() => Count(counter, 1 + (i % MaxPipeline))))];
            foreach (Thread thread in threads) thread.Start();
            Patience.Until(() => Acknowledged() > before, "a write is acknowledged");
            Thread.Sleep(200 + _random.Below(1_500));
            // Some kills hit a rewrite.
            if (round % 3 == 0) _server.Ask("BGREWRITEAOF");
            _server.Kill();
            foreach (Thread thread in threads) thread.Join();
            Console.WriteLine($"{round,3}  killed after {Acknowledged() - before,7} acknowledged writes");
            StartAndCheck(counters);
        }
    }

    public void Dispose() => _server.Dispose();

    private void StartAndCheck(Counter[] counters)
    {
        _server.Start();
        _server.AwaitAnswer();
        Patience.Until(() => _server.Field("loading", "INFO", "persistence") == "0", "the data has been loaded");
        using Connection connection = Connection.Open(_server.Endpoint);
        foreach (Counter counter in counters)
        {
            Reply reply = connection.Call("GET", counter.Key);
            long count = reply.IsNull ? 0 : long.Parse(reply.Text, CultureInfo.InvariantCulture);
            if (count < counter.Acknowledged || count > counter.Sent)
                Violations.Add($"{counter.Key} is {count}: acknowledged {counter.Acknowledged}, sent {counter.Sent}");
            counter.Sent = counter.Acknowledged = count;
        }
    }

    private void Count(Counter counter, int pipeline)
    {
        try
        {
            using Connection connection = Connection.Open(_server.Endpoint);
            while (true)
            {
                counter.Sent += pipeline;
                for (int i = 0; i < pipeline; i++) connection.Write("INCR", counter.Key);
                for (int i = 0; i < pipeline; i++)
                    if (connection.Read() is { Kind: ReplyKind.Integer } reply) counter.Acknowledged = reply.Integer;
            }
        }
        catch (ConnectionException)
        {
            // The server has been killed.
        }
    }
}
