using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Core;
using Hexad.Processes;

namespace Hexad.Bench.Resharding;

/// <summary>What a move took.</summary>
/// <param name="Seconds">From the command until the target owns all slots and has all keys.</param>
/// <param name="Counts">How many writes were acknowledged meanwhile.</param>
/// <param name="LongestWaitMs">The longest that one of them took.</param>
/// <param name="LongestIterationMs">The longest iteration of either node's event loop; -1 if the server does not tell.</param>
/// <param name="Missing">What is gone; empty if nothing is.</param>
internal sealed record MoveResult(double Seconds, long Counts, double LongestWaitMs, double LongestIterationMs, string Missing);

/// <summary>Three primaries; the first has all keys, in slots 0 to 5460.</summary>
internal sealed class MovingThird : IDisposable
{
    private const int LastSlot = 5_460;
    private const int Counters = 1_000;
    private const int LimitMs = 1_800_000;

    private readonly ProcessCluster _cluster;
    private readonly string _tool;
    private readonly int _keys;

    public MovingThird(string[] program, string tool, int keys, int fields)
    {
        (_tool, _keys) = (tool, keys);
        _cluster = ProcessCluster.Of(program, [tool], FreePorts.Take(3), nodes: 3, replicas: 0, nodeTimeoutMs: 15_000);
        _cluster.AwaitHealth();
        using Connection connection = Connection.Open(Source.Endpoint);
        string value = new('v', 32);
        foreach (string[] page in Keys("key:").Take(keys - 1).Chunk(1_000))
            Pipeline(connection, page.Select(key => (string[])["SET", key, value]));
        string field = new('f', 90);
        string hash = Keys("hash:").First();
        foreach (int[] page in Enumerable.Range(0, fields).Chunk(1_000))
            Pipeline(connection, page.Select(i => (string[])["HSET", hash, $"field{i:D5}", field]));
        if (fields == 0) connection.Call("SET", hash, value);
    }

    private ServerProcess Source => _cluster.Nodes[0];

    private ServerProcess Target => _cluster.Nodes[1];

    /// <summary>Moves all slots of the first node to the second, while a client counts in them.</summary>
    public MoveResult Move(bool isAtomic)
    {
        Endpoint[] endpoints = [.. _cluster.Nodes.Select(static node => node.Endpoint)];
        using var client = new RedirectedClient(endpoints, [.. Keys("counter").Take(Counters)]);
        Patience.Until(() => client.Acknowledged > Counters, "every counter has begun");
        foreach (ServerProcess node in _cluster.Nodes) node.Ask("CONFIG", "RESETSTAT");
        long began = Stopwatch.GetTimestamp(), before = client.Acknowledged;
        if (isAtomic) Import();
        else Reshard();
        Patience.Until(OwnsAll, "the slots have moved", LimitMs, _cluster.Views);
        double seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        long counts = client.Acknowledged - before;
        client.Stop();
        int wrong = client.CountWrong();
        string there = Target.Ask("DBSIZE");
        string missing = there == $"{_keys + Counters}" ? "" : $"; {there} of {_keys + Counters} keys";
        if (wrong > 0) missing += $"; {wrong} wrong counts";
        return new MoveResult(seconds, counts, client.LongestWaitMs, Math.Max(LongestMs(Source), LongestMs(Target)), missing);
    }

    public void Dispose() => _cluster.Dispose();

    // Keys of the slots that move.
    private static IEnumerable<string> Keys(string prefix)
    {
        for (int i = 0; ; i++)
        {
            string key = prefix + i.ToString(CultureInfo.InvariantCulture);
            if (SlotIndex.Of(Encoding.ASCII.GetBytes(key)).Value <= LastSlot) yield return key;
        }
    }

    private static void Pipeline(Connection connection, IEnumerable<string[]> commands)
    {
        int sent = 0;
        foreach (string[] command in commands)
        {
            connection.Write(command);
            sent++;
        }

        for (; sent > 0; sent--)
            if (connection.Read() is { IsError: true } error) throw new InvalidOperationException(error.Text);
    }

    private static double LongestMs(ServerProcess node) =>
        double.TryParse(node.Field("eventloop_duration_max", "INFO", "DEBUG"), CultureInfo.InvariantCulture, out double us)
            ? us / 1000
            : -1;

    private void Import()
    {
        string task = Target.Ask("CLUSTER", "MIGRATION", "IMPORT", "0", $"{LastSlot}");
        if (task.Length != HexId.TextLength) throw new InvalidOperationException(task);
    }

    private void Reshard()
    {
        Outcome outcome = Shell.Run(_tool,
        [
            "--cluster", "reshard", Source.Address, "--cluster-slots", $"{LastSlot + 1}", "--cluster-yes",
            "--cluster-from", Source.Ask("CLUSTER", "MYID"), "--cluster-to", Target.Ask("CLUSTER", "MYID"),
        ], limitMs: LimitMs);
        if (outcome.Code == 0) return;
        // The tool writes a line for each slot, and the reason at the end.
        string reason = string.Join('\n', outcome.Output.Split('\n').TakeLast(3));
        throw new InvalidOperationException($"{_tool} ended with {outcome.Code}: {reason}");
    }

    private bool OwnsAll() => Target.Ask("CLUSTER", "NODES").Split('\n')
        .Any(line => line.Contains("myself", StringComparison.Ordinal) && line.Contains(" 0-", StringComparison.Ordinal));
}
