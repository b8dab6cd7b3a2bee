using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using System.Linq;
using System.Text;
using System.Threading;
using Hexad.Client;
using Hexad.Core;
using Hexad.Processes;

namespace Hexad.Chaos.Cases;

/// <summary>
/// Three primaries and three replicas. Slots 0 to 2999, with all keys, go from one primary to the next; a client counts in them. The
/// source and the target are killed in turn: twice while keys are copied, and twice when the slots are handed over. No two nodes may take
/// writes to one slot, each slot must get one owner, and no write may be gone that a replica had, or that a surviving node acknowledged.
/// </summary>
internal sealed class MovingSlots : ICase
{
    private const int LastSlot = 2_999;
    private const int Counters = 200;
    private const int ValueBytes = 100;
    private const int RecoveryLimitMs = 120_000;

    private readonly ProcessCluster _cluster;
    private readonly CountingClient _client;
    private readonly SeededRandom _random;
    private readonly int _keys;
    private double _usualMs;

    public MovingSlots(string[] server, int nodeTimeoutMs, int keys, ulong seed)
    {
        (_keys, _random) = (keys, new SeededRandom(seed));
        _cluster = ProcessCluster.OfSix(server, [server[0], "cli"], FreePorts.Take(6), nodeTimeoutMs);
        _cluster.AwaitHealth();
        using Connection connection = Connection.Open(_cluster.Nodes[0].Endpoint);
        string value = new('v', ValueBytes);
        foreach (string[] page in Keys("key").Take(keys).Chunk(1_000))
        {
            foreach (string key in page) connection.Write("SET", key, value);
            foreach (string _ in page) connection.Read();
        }

        _client = new CountingClient([.. _cluster.Nodes.Select(static node => node.Endpoint)], [.. Keys("counter").Take(Counters)], seed);
        Patience.Until(() => _client.Acknowledged > Counters, "every counter has begun");
    }

    public IEnumerable<ServerProcess> Servers => _cluster.Nodes;

    public List<string> Violations => _client.Violations;

    public void Play(int faults)
    {
        for (int i = 0; i < 2; i++) Console.WriteLine($"undisturbed: {Undisturbed()}");
        for (int round = 0; round < faults && Violations.Count == 0; round++)
            Console.WriteLine($"{round + 1,3}  {Round(ofSource: round % 2 == 0, whenHandedOver: round % 4 >= 2)}");
    }

    /// <summary>Moves the slots without an accident, and notes how long that takes.</summary>
    private string Undisturbed()
    {
        (ServerProcess source, ServerProcess target, _) = Begin();
        _usualMs = Patience.Until(() => Owner() == target, "the slots have moved", explanation: _cluster.Views);
        return string.Create(CultureInfo.InvariantCulture, $"{_keys} keys from {source.Port} to {target.Port} in {_usualMs:F0} ms");
    }

    /// <summary>Moves the slots, kills one of the two nodes meanwhile, starts it again, and looks at what came of it.</summary>
    private string Round(bool ofSource, bool whenHandedOver)
    {
        _cluster.AwaitHealth();
        ServerProcess owner = Owner();
        ServerProcess victim = ofSource ? owner : Next(owner);
        _client.Victim = IndexOf(victim);
        _client.AwaitNext();
        Thread.Sleep(100);
        (long acknowledged, long lost) = (_client.Acknowledged, _client.Lost);
        _client.LongestPauseMs = 0;
        (ServerProcess source, ServerProcess target, string task) = Begin();
        string state = whenHandedOver ? AwaitHandOver(victim, task) : "";
        double afterMs = whenHandedOver ? _random.Fraction() * 10 : _random.Fraction() * _usualMs;
        Thread.Sleep(TimeSpan.FromMilliseconds(afterMs));
        if (!whenHandedOver) state = StateAt(victim, task);
        victim.Kill();
        long killedAt = Stopwatch.GetTimestamp();
        Thread.Sleep(_random.Below(3_000));
        _client.AwaitNext();
        _client.Victim = -1;
        victim.Start();
        victim.AwaitAnswer();
        Patience.Until(IsWell, "every slot has one owner, and nobody lacks keys", RecoveryLimitMs, Explain);
        return string.Create(CultureInfo.InvariantCulture,
            $"{source.Port} -> {target.Port}, {(ofSource ? "source" : "target")} killed in state {state,-20} now at {Owner().Port}; " +
            $"well after {Stopwatch.GetElapsedTime(killedAt).TotalMilliseconds,6:F0} ms; {_client.Acknowledged - acknowledged,6} counts, " +
            $"{_client.Lost - lost} lost with the node, longest pause {_client.LongestPauseMs} ms");
    }

    public void Dispose()
    {
        _client.Dispose();
        _cluster.Dispose();
    }

    // Keys of the slots that move.
    private static IEnumerable<string> Keys(string prefix)
    {
        for (int i = 0; ; i++)
        {
            string key = prefix + i.ToString(CultureInfo.InvariantCulture);
            if (SlotIndex.Of(Encoding.ASCII.GetBytes(key)).Value <= LastSlot) yield return key;
        }
    }

    private (ServerProcess Source, ServerProcess Target, string Task) Begin()
    {
        ServerProcess source = Owner(), target = Next(source);
        string task = "";
        Patience.Until(() => (task = target.Ask("CLUSTER", "MIGRATION", "IMPORT", "0", $"{LastSlot}")).Length == HexId.TextLength,
            "the target begins", explanation: () => task);
        return (source, target, task);
    }

    private static string AwaitHandOver(ServerProcess node, string task)
    {
        string state = "";
        using Connection connection = Connection.Open(node.Endpoint);
        while (state is not ("takeover" or "handoff" or "completed" or "failed")) state = StateOf(connection, task);
        return state;
    }

    private static string StateAt(ServerProcess node, string task)
    {
        using Connection connection = Connection.Open(node.Endpoint);
        return StateOf(connection, task);
    }

    // The sixth field is the state.
    private static string StateOf(Connection connection, string task)
    {
        IReadOnlyList<Reply> tasks = connection.Call("CLUSTER", "MIGRATION", "STATUS", "ID", task).Elements;
        return tasks.Count == 0 ? "none" : tasks[0].Elements[11].Text;
    }

    private int IndexOf(ServerProcess node) => _cluster.Nodes.ToList().IndexOf(node);

    // In CLUSTER NODES: id, address, flags, primary, ping, pong, epoch, link, slots.
    private List<string[]> Primaries(ServerProcess asked) =>
    [
        .. asked.Ask("CLUSTER", "NODES").Split('\n').Select(static line => line.Split(' '))
            .Where(static words => words.Length > 8 && words[2].Contains("master", StringComparison.Ordinal))
                .OrderBy(static words => words[1], StringComparer.Ordinal),
    ];

    private ServerProcess Owner()
    {
        string[]? owner = null;
        Patience.Until(() => (owner = Primaries(_cluster.Nodes.First(static node => node.Runs)).Find(HasSlot0)) is not null,
            "slot 0 has an owner", explanation: _cluster.Views);
        return At(owner!);
    }

    private static bool HasSlot0(string[] words) =>
        Array.Exists(words[8..], static range => range == "0" || range.StartsWith("0-", StringComparison.Ordinal));

    // The primary after another in the order of their ports.
    private ServerProcess Next(ServerProcess owner)
    {
        List<string[]> primaries = [];
        Patience.Until(() => (primaries = Primaries(owner)).Count > 1, "the owner knows the others", explanation: _cluster.Views);
        return At(primaries[(primaries.FindIndex(words => At(words) == owner) + 1) % primaries.Count]);
    }

    private ServerProcess At(string[] words) =>
        _cluster.Nodes.First(node => words[1].StartsWith(node.Address + "@", StringComparison.Ordinal));

    private bool IsWell()
    {
        List<string> views = [.. _cluster.Nodes.Select(Slots)];
        return views.TrueForAll(view => view == views[0])
            && _cluster.Nodes.All(static node => node.Field("cluster_slots_ok", "CLUSTER", "INFO") == "16384")
            && CountKeys() == _keys + Counters;
    }

    private string Slots(ServerProcess node) =>
        string.Join('\n', Primaries(node).Select(static words => $"{words[1]} {string.Join(' ', words[8..])}"));

    private long CountKeys() =>
        Primaries(_cluster.Nodes[0]).Sum(words => long.TryParse(At(words).Ask("DBSIZE"), out long count) ? count : -1);

    private string Explain() => $"{CountKeys()} of {_keys + Counters} keys\n{_cluster.Views()}\n{string.Join('\n', Violations)}";
}
