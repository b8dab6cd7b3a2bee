using System;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading;
using Hexad.Client;

namespace Hexad.Processes;

/// <summary>
/// Clients that transfer money between accounts of all shards, through <c>primary-port</c>. A transfer is one transaction, which also
/// writes a receipt. After an error, a client goes on with the next transfer at the next address.
/// </summary>
public sealed class Bank : IDisposable
{
    private const int Accounts = 40, RetryMs = 10;
    private static readonly ConnectOptions Options = new() { ConnectTimeoutMs = 1000, ReplyTimeoutMs = 20_000 };
    private readonly Thread[] _clients;
    private readonly int[] _ports;
    private volatile bool _isClosed;
    private int _begun;

    /// <summary>Starts the clients.</summary>
    public Bank(int clients, params int[] ports)
    {
        _ports = ports;
        _clients = [.. Enumerable.Range(0, clients).Select(_ => new Thread(Run) { IsBackground = true })];
        foreach (Thread client in _clients) client.Start();
    }

    /// <summary>The transfers that were acknowledged, in the order of their replies.</summary>
    public ConcurrentQueue<(int Number, long UnixMs, int Port)> Acknowledged { get; } = [];

    /// <summary>The key that a transfer writes.</summary>
    public static string Receipt(int number) => $"receipt:{number}";

    /// <summary>Waits until a port has acknowledged more transfers.</summary>
    public void AwaitTransfers(int port, int count)
    {
        int before = Acknowledged.Count;
        Patience.Until(() => Acknowledged.Skip(before).Count(each => each.Port == port) >= count, $"port {port} takes {count} transfers");
    }

    /// <summary>Returns the transfers whose receipts a port has.</summary>
    /// <exception cref="InvalidDataException">The balances are not those that these transfers give.</exception>
    public HashSet<int> Audit(int port)
    {
        using var connection = Connection.Open(new Endpoint("127.0.0.1", port), Options);
        string[] receipts = Read(connection, Enumerable.Range(1, _begun).Select(Receipt));
        HashSet<int> found = [.. Enumerable.Range(1, receipts.Length).Where(number => receipts[number - 1].Length > 0)];
        long[] expected = new long[Accounts];
        foreach ((int from, int to, int amount) in found.Select(TransferOf))
        {
            expected[from] -= amount;
            expected[to] += amount;
        }

        long[] balances = [.. Read(connection, Enumerable.Range(0, Accounts).Select(Account)).Select(static it => CNumber.Integer(it))];
        return balances.SequenceEqual(expected) ? found : throw new InvalidDataException(
            $"The balances have the sum {balances.Sum()}, and are\n{string.Join(' ', balances)} in place of\n{string.Join(' ', expected)}");
    }

    /// <summary>Ends the clients.</summary>
    public void Dispose()
    {
        _isClosed = true;
        foreach (Thread client in _clients) client.Join();
    }

    private static string Account(int index) => $"account:{index}";

    private static (int From, int To, int Amount) TransferOf(int number) => (number % Accounts, number * 7 / 3 % Accounts, number);

    private static string[] Read(Connection connection, IEnumerable<string> keys) => [.. keys.Chunk(500)
        .Select(chunk => connection.Call(["MGET", .. chunk]))
        .SelectMany(static reply => reply.IsError ? throw new InvalidOperationException(reply.Text) : reply.Elements)
        .Select(static value => value.Text)];

    private void Run()
    {
        for (int tries = 0; !_isClosed; tries++, Thread.Sleep(RetryMs))
        {
            try
            {
                using var connection = Connection.Open(new Endpoint("127.0.0.1", _ports[tries % _ports.Length]), Options);
                while (!_isClosed && Transfer(connection, Interlocked.Increment(ref _begun))) { }
            }
            catch (ConnectionException)
            {
                // The transfer may have run or not. The audit accepts both.
            }
        }
    }

    private bool Transfer(Connection connection, int number)
    {
        (int from, int to, int amount) = TransferOf(number);
        string[][] calls =
        [
            ["MULTI"], ["DECRBY", Account(from), $"{amount}"], ["INCRBY", Account(to), $"{amount}"], ["SET", Receipt(number), "1"],
            ["EXEC"],
        ];
        foreach (string[] call in calls) connection.Write(call);
        connection.Flush();
        if (Array.ConvertAll(calls, _ => connection.Read())[^1].Elements is not [_, _, { Text: "OK" }]) return false;
        Acknowledged.Enqueue((number, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), connection.Endpoint.Port));
        return true;
    }
}
