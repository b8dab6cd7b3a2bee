// Both servers get a whole episode in one pipeline. Each step is followed by two markers: one ends its replies, the other its
// notifications, which a second connection receives. Behind the port, each shard has its own such connection and marker, and only the
// notifications of one key have an order.
using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using Hexad.Compat.Tests.Commands;
using Hexad.Compat.Tests.Replication;
using Hexad.Processes;
using Xunit.Sdk;

namespace Hexad.Compat.Tests.Differential;

/// <summary>The first thing in a step in which the servers differ.</summary>
/// <param name="Subject">The command, and whether its reply or its notifications differ.</param>
/// <param name="IsHarmless">Both refused the call, so they still have the same data.</param>
internal sealed record Mismatch(int Step, string Subject, string Expected, string Actual, bool IsHarmless);

/// <summary>A real server and ours, with the same options.</summary>
internal sealed class ServerPair : IDisposable
{
    private const string Marker = "end of step";
    private readonly Side _real;
    private readonly Side _ours;

    public ServerPair(Reference reference, bool usesPort = false)
    {
        bool isCluster = reference == Reference.RedisCluster;

        // A blocked call ends at the next tick. The limit of strings keeps a stray offset from allocating 512 MB. Without
        // a limit for its time, a server knows at once that it is out of memory.
        string[] options =
        [
            "--enable-debug-command", "yes", "--save", "", "--hz", "500", "--proto-max-bulk-len", "1mb",
            "--maxmemory-eviction-tenacity", "100",
            .. isCluster ? (string[])["--cluster-enabled", "yes"] : [],
        ];
        _real = new Side([Server.OfVersion(reference == Reference.Valkey ? "valkey-9.1" : "redis-8.8", options)], usesPort);
        int? port = usesPort ? FreePorts.Take() : null;
        string[] shard = [.. options, "--cluster-enabled", "yes", "--cluster-databases", "16", "--rdb-version", "11"];
        string[][] nodes = usesPort ? [[.. shard, "--primary-port", $"{port}"], shard, shard] : [options];
        _ours = new Side([.. nodes.Select(Server.Ours)], usesPort);
        _real.Connect(isCluster, null);
        _ours.Connect(isCluster, port);
    }

    /// <summary>Runs the steps on both, and returns the mismatches up to the first after which the data may differ.</summary>
    public List<Mismatch> Run(IReadOnlyList<Call[]> steps, bool excuses = true)
    {
        long began = Stopwatch.GetTimestamp();
        _real.Send(steps);
        _ours.Send(steps);
        (List<string> Replies, string Events)[] expected = _real.Receive(steps), actual = _ours.Receive(steps);
        Comparison comparison = new((long)Stopwatch.GetElapsedTime(began).TotalMilliseconds + 2, excuses);
        List<Mismatch> found = [];
        for (int i = 0; i < steps.Count && found.All(mismatch => mismatch.IsHarmless); i++)
        {
            if (excuses && KnownDifferences.HasDiverged(steps[i], expected[i].Replies)) break;
            if (CompareReplies(comparison, i, steps[i], expected[i].Replies, actual[i].Replies) is { } mismatch) found.Add(mismatch);
            else if (Unspecified.Defined(steps[i], expected[i].Events) != Unspecified.Defined(steps[i], actual[i].Events))
                found.Add(new Mismatch(i, $"notifications of {Subject(steps[i])}", expected[i].Events, actual[i].Events, IsHarmless: true));
        }

        return found;
    }

    /// <summary>Returns what each server has published on a channel during an action.</summary>
    public (List<string> Expected, List<string> Actual) Listen(string channel, Action action)
    {
        using RawClient real = new(_real.Port), ours = new(_ours.Port);
        real.Call("SUBSCRIBE", channel);
        ours.Call("SUBSCRIBE", channel);
        action();
        return (Heard(real), Heard(ours));

        static List<string> Heard(RawClient subscriber)
        {
            List<string> messages = [];
            for (string next = subscriber.Call("PING"); Value.Parse(next).Items is [_, _, var text]; next = subscriber.Receive())
                messages.Add(text.Text);
            return messages;
        }
    }

    public void Dispose()
    {
        _real.Dispose();
        _ours.Dispose();
    }

    public static Mismatch? CompareReplies(Comparison comparison, int index, Call[] step, List<string> expected, List<string> actual)
    {
        if (expected.Count != actual.Count)
            return new Mismatch(index, $"number of replies to {Subject(step)}", Text(expected), Text(actual), IsHarmless: false);
        for (int i = 0; i < expected.Count; i++)
        {
            if (expected[i] == actual[i]) continue;

            // With subscriptions or CLIENT REPLY, replies do not belong to calls one by one.
            Call call = expected.Count == step.Length ? step[i] : i == expected.Count - 1 ? step[^1] : new Call(step[0].Name);
            (Value first, Value second) = (Value.Parse(expected[i]), Value.Parse(actual[i]));
            if (comparison.Agree(call, first, second)) continue;
            return new Mismatch(index, $"reply to {Subject([call])}", first.ToString(), second.ToString(), first.IsError && second.IsError);
        }

        return null;
    }

    private static string Subject(IReadOnlyList<Call> calls) =>
        calls.FirstOrDefault(call => call.Inner.Count > 0) is { } outer ? Subject(outer.Inner) : calls[0].Name;

    private static string Text(List<string> replies) => string.Join(", ", replies.Select(Value.Parse));

    private sealed class Side(Server[] servers, bool sortsEvents) : IDisposable
    {
        // In the order of the shards.
        private static readonly string[] ShardKeys = ["b", "c", "a"];

        private RawClient[] _subscribers = [], _idle = [];

        public int Port { get; private set; }

        private RawClient Client { get; set; } = null!;

        public void Connect(bool isCluster, int? primaryPort)
        {
            foreach (Server server in servers) server.Call("PING");
            if (isCluster) servers[0].Call("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            string[] create = ["cli", "--cluster", "create", .. servers.Select(server => $"127.0.0.1:{server.Port}"), "--cluster-yes"];
            if (primaryPort is not null) Shell.Run(SourceTree.Hexad, create);
            if (isCluster || primaryPort is not null)
                Server.Until(() => servers.All(server => server.Call("CLUSTER", "INFO").Contains("cluster_state:ok")), "the cluster is up");
            Client = new RawClient(Port = primaryPort ?? servers[0].Port);
            // The port lists the clients of all nodes, so one server gets as many.
            int missing = sortsEvents ? ShardKeys.Length - servers.Length : 0;
            _idle = [.. Enumerable.Range(0, missing).Select(_ => new RawClient(servers[0].Port))];
            _subscribers = [.. Enumerable.Range(0, servers.Length + missing).Select(i => new RawClient(servers[i % servers.Length].Port))];
            foreach (RawClient subscriber in _subscribers) subscriber.Call("PSUBSCRIBE", "__*");
        }

        public void Send(IReadOnlyList<Call[]> steps)
        {
            string[][] markers = servers.Length == 1 ? [["PUBLISH", "__0", Marker]]
                : [.. ShardKeys.Select((key, i) => (string[])["EVAL", $"redis.call('PUBLISH', '__{i}', '{Marker}')", "1", key])];
            Client.Send([.. steps.SelectMany(step => step.Select(call => call.Arguments).Concat([["ECHO", Marker], .. markers]))]);
        }

        public (List<string> Replies, string Events)[] Receive(IReadOnlyList<Call[]> steps) =>
            [.. steps.Select(step => (Replies(step), Events()))];

        public void Dispose()
        {
            Client?.Dispose();
            foreach (RawClient other in _subscribers.Concat(_idle)) other.Dispose();
            foreach (Server server in servers) server.Dispose();
        }

        private string Events()
        {
            List<(string Channel, string Text)> events = [];
            for (int i = 0; i < _subscribers.Length; i++)
            {
                if (i < servers.Length) Client.Receive();
                for (Value[] message; (message = Value.Parse(_subscribers[i].Receive()).Items)[2].Text != $"__{i % servers.Length}";)
                    if (message[3].Text != Marker && i < servers.Length) events.Add((message[2].Text, message[3].Text));
            }

            if (sortsEvents) events = [.. events.OrderBy(KeyOf, StringComparer.Ordinal)];
            return string.Concat(events.Select(one => $"{Call.Quoted(one.Channel)} {Call.Quoted(one.Text)}; "));
        }

        // With its database.
        private static string KeyOf((string Channel, string Text) one) =>
            one.Channel.Contains("keyevent@") ? $"{one.Text}@{one.Channel.Split('@', ':')[1]}" : one.Channel;

        private List<string> Replies(Call[] step)
        {
            List<string> replies = [];
            try
            {
                for (string reply; !IsMarker(reply = Client.Receive());) replies.Add(reply);
                return replies;
            }
            catch (Exception e) when (e is IOException or XunitException)
            {
                throw new IOException($"No reply to: {string.Join("; ", step.Select(call => call.ToString()))}\n{servers[0].Log}", e);
            }
        }

        private static bool IsMarker(string reply) => reply.EndsWith($"\n{Marker}\r\n", StringComparison.Ordinal);
    }
}
