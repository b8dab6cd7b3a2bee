using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Bench.Limits;

/// <summary>The limits of calls between nodes. <see cref="ProbedCluster"/> states where the keys are.</summary>
internal static class CallProbes
{
    private const int CallTimeoutMs = 2000;

    private static readonly string Megabyte = new('x', 1 << 20), Hasty = $"--cluster-call-timeout {CallTimeoutMs}";

    public static IEnumerable<Probe> All =>
    [
        new("open calls of a client", "", OpenCalls) { ClusterNodes = 3 },
        new("requests of a client that has closed", Hasty, ClosedClient) { ClusterNodes = 3 },
        new("new connections beyond", "", ExtraConnections) { ClusterNodes = 3 },
        new("attempts to reach", Hasty, static trial =>
        {
            trial.Nodes[1].Kill();
            trial.Awaits(CallTimeoutMs);
            trial.Refused("cannot be reached", "GET", "b");
            trial.Nodes[1].Start();
            Patience.Until(() => trial.Nodes[1].Field("cluster_state", "CLUSTER", "INFO") == "ok", "the owner is back");
        }) { ClusterNodes = 3 },
        new("a shard's part of a reply", "", static trial =>
        {
            for (int i = 0; i < 1025; i++) trial.Prepare("SET", $"{{{(i % 2 == 0 ? 'a' : 'b')}}}{i}{Megabyte}", "1");
            trial.BelowUntilReply("KEYS", "???[^9]*");
            trial.Refused("more than 1 GB", "KEYS", "*");
        }) { ClusterNodes = 3, CapMb = 8192 },
        new("events that wait", "", LostEvents) { ClusterNodes = 3 },
    ];

    private static void OpenCalls(Trial trial)
    {
        const int Sent = 1000, Open = 256;
        using Connection client = trial.Connect();
        client.Call("DEL", "b");
        long before = Count(trial, "node_calls_sent");
        trial.Nodes[1].Freeze();
        for (int i = 0; i < Sent; i++) client.Write("INCR", "b");
        client.Flush();
        Patience.Until(() => Count(trial, "node_calls_sent") >= before + Open, $"{Open} calls are sent", limitMs: 5000);
        trial.Expect(!client.WaitReadable(300) && Count(trial, "node_calls_sent") == before + Open, $"calls wait after the first {Open}");
        trial.Nodes[1].Thaw();
        trial.Expect(Enumerable.Range(1, Sent).All(count => client.Read().Integer == count), "all calls run in order");
    }

    private static void ClosedClient(Trial trial)
    {
        long id;
        using (Connection client = trial.Connect())
        {
            id = client.Call("CLIENT", "ID").Integer;
            // With a reply that has not been read, closing resets the connection.
            client.Write("SET", "b", "0");
            client.Flush();
            trial.Expect(client.WaitReadable(5000), "the first reply arrives");
            trial.Nodes[1].Freeze();
            for (int i = 0; i < 1000; i++) client.Write("INCR", "b");
            client.Write("SET", "a", "1");
            client.Flush();
            Patience.Until(() => Count(trial, "node_calls_sent") >= 256, "the requests have arrived");
        }

        trial.Awaits(CallTimeoutMs);
        trial.Timed("a closed client", () =>
            Patience.Until(() => trial.Nodes[0].Call("CLIENT", "LIST", "ID", $"{id}").Text == "", "its session ends", limitMs: 10_000));
        trial.Nodes[1].Thaw();
        trial.Expect(trial.Prepare("GET", "b").Text != "1000" && trial.Prepare("GET", "a").IsNull, "the rest is dropped");
    }

    private static void ExtraConnections(Trial trial)
    {
        using Connection admitted = Connection.Open(trial.Nodes[0].Endpoint, Trial.Patient);
        admitted.Call("CONFIG", "SET", "maxclients", "1");
        trial.Awaits(500);
        trial.Timed("silent connections", () =>
        {
            Connection[] extra = [.. Enumerable.Range(0, 17).Select(_ => Connection.Open(admitted.Endpoint, Trial.Patient))];
            trial.Expect(IsRefused(extra[^1]) && !extra[..^1].Any(static link => link.WaitReadable(0)), "only the 17th is refused at once");
            trial.Expect(extra[..^1].All(IsRefused), "the others are refused later");
            foreach (Connection link in extra) link.Dispose();
            admitted.Call("CONFIG", "SET", "maxclients", "100");
        });

        static bool IsRefused(Connection link) => link.Read().Text.Contains("max number of clients", StringComparison.Ordinal);
    }

    private static void LostEvents(Trial trial)
    {
        using Connection tracking = Connection.Open(ProbedCluster.PrimaryPortOf(trial.Nodes[2]), Trial.Patient);
        tracking.Call("HELLO", "3");
        tracking.Call("CLIENT", "TRACKING", "ON", "BCAST");
        trial.Prepare("SET", "a", "1");
        trial.Expect(tracking.Read().Elements is [_, { Elements: [{ Text: "a" }] }], "the other node gets events");
        trial.Nodes[2].Freeze();
        for (int i = 0; i < 100; i++) trial.Prepare("SET", $"{{a}}{i}{Megabyte}", "1");
        trial.Nodes[2].Thaw();
        int named = 0;
        trial.Timed("the loss of events", () =>
        {
            while (named < 100 && tracking.Read().Elements is [_, { IsNull: false } keys]) named += keys.Elements.Count;
        });
        trial.Expect(named < 100, "the client is to drop all copies instead of getting each key");
    }

    private static long Count(Trial trial, string field) => long.Parse(trial.Info(field), CultureInfo.InvariantCulture);
}
