// LATENCY: events of the latency monitor (HISTORY, LATEST, GRAPH, DOCTOR), and histograms of commands while latency-tracking is on.
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Commands;
using Hexad.Serving;

namespace Hexad.Engine;

[Command("LATENCY", arity: -2, Flags.None, Group.Server, since: "2.8.13",
    Summary = "Contains the subcommands that report latency.", Complexity = "Depends on the subcommand.")]
internal static class LatencyCommands
{
    private const long MaxNs = 1_000_000_000;

    [Command("LATENCY|HISTOGRAM", arity: -2, Flags.Admin | Flags.NoScript | Flags.Loading | Flags.Stale, Group.Server, since: "7.0.0",
        syntax: "[command+]",
        Summary = "Returns a latency histogram for each of the given commands, or for all.",
        Complexity = "O(N) where N is the number of commands.",
        Tips = "nondeterministic_output request_policy:all_nodes response_policy:special")]
    internal static void Histogram(ref CommandContext call, Session session, NodeState node)
    {
        var rows = new List<CommandRow>();
        if (call.Count == 2) rows.AddRange(CommandTable.AllRows());
        for (int i = 2; i < call.Count; i++) AddNamed(rows, Encoding.Latin1.GetString(call[i]));
        call.Reply.BeginCounted();
        int count = 0;
        foreach (CommandRow row in rows)
        {
            if (node.Statistics.Latencies[row.Id] is not { Count: > 0 } latencies) continue;
            Describe(ref call, row, latencies);
            count++;
        }

        call.Reply.EndCountedMap(count);
    }

    [Command("LATENCY|LATEST", arity: 2, Flags.Admin | Flags.NoScript | Flags.Loading | Flags.Stale, Group.Server, since: "2.8.13",
        Summary = "Returns the latest latency sample of each event.",
        Complexity = "O(1)", Tips = "nondeterministic_output request_policy:all_nodes response_policy:special",
        Traits = Traits.CoversNodes)]
    internal static void Latest(ref CommandContext call, Session session, ServingModule serving)
    {
        LatencyMonitor monitor = serving.Latency;
        call.Reply.Array(monitor.All.Count);
        foreach ((string name, LatencySeries series) in monitor.All)
        {
            call.Reply.Array(4);
            call.Reply.Bulk(name);
            call.Reply.Integer(series.Samples[^1].UnixSeconds);
            call.Reply.Integer(series.Samples[^1].Milliseconds);
            call.Reply.Integer(series.MaxMs);
        }
    }

    [Command("LATENCY|HISTORY", arity: 3, Flags.Admin | Flags.NoScript | Flags.Loading | Flags.Stale, Group.Server, since: "2.8.13",
        syntax: "event",
        Summary = "Returns the recorded latency samples of an event.",
        Complexity = "O(1)", Tips = "nondeterministic_output request_policy:all_nodes response_policy:special",
        Traits = Traits.CoversNodes)]
    internal static void History(ref CommandContext call, Session session, ServingModule serving)
    {
        LatencySeries? series = serving.Latency.Find(Encoding.Latin1.GetString(call[2]));
        call.Reply.Array(series?.Samples.Count ?? 0);
        if (series is null) return;
        foreach (LatencySample sample in series.Samples)
        {
            call.Reply.Array(2);
            call.Reply.Integer(sample.UnixSeconds);
            call.Reply.Integer(sample.Milliseconds);
        }
    }

    [Command("LATENCY|RESET", arity: -2, Flags.Admin | Flags.NoScript | Flags.Loading | Flags.Stale, Group.Server, since: "2.8.13",
        syntax: "[event+]",
        Summary = "Deletes the latency samples of the given events, or of all.",
        Complexity = "O(1)", Tips = "request_policy:all_nodes response_policy:agg_sum", Traits = Traits.CoversNodes)]
    internal static void Reset(ref CommandContext call, Session session, ServingModule serving)
    {
        LatencyMonitor monitor = serving.Latency;
        int count = call.Count == 2 ? monitor.Reset() : 0;
        for (int i = 2; i < call.Count; i++)
            if (monitor.Reset(Encoding.Latin1.GetString(call[i]))) count++;
        call.Reply.Integer(count);
    }

    [Command("LATENCY|GRAPH", arity: 3, Flags.Admin | Flags.NoScript | Flags.Loading | Flags.Stale, Group.Server, since: "2.8.13",
        syntax: "event",
        Summary = "Returns a text graph of the latency samples of an event.",
        Complexity = "O(1)", Tips = "nondeterministic_output request_policy:all_nodes response_policy:special")]
    internal static void Graph(ref CommandContext call, Session session, ServingModule serving)
    {
        string name = Encoding.Latin1.GetString(call[2]);
        if (serving.Latency.Find(name) is { } series)
            call.Reply.Verbatim(Encoding.Latin1.GetBytes(serving.Latency.Graph(name, series)), "txt"u8);
        else call.Reply.Error($"ERR No samples available for event '{name}'");
    }

    [Command("LATENCY|DOCTOR", arity: 2, Flags.Admin | Flags.NoScript | Flags.Loading | Flags.Stale, Group.Server, since: "2.8.13",
        Summary = "Returns an analysis of the recorded latency samples in plain English.",
        Complexity = "O(1)", Tips = "nondeterministic_output request_policy:all_nodes response_policy:special")]
    internal static void Doctor(ref CommandContext call, Session session, ServingModule serving) =>
        call.Reply.Verbatim(Encoding.Latin1.GetBytes(serving.Latency.Diagnosis()), "txt"u8);

    [Command("LATENCY|HELP", arity: 2, Flags.Loading | Flags.Stale, Group.Server, since: "2.8.13",
        Summary = "Lists the subcommands of LATENCY.", Complexity = "O(1)")]
    internal static void Help(ref CommandContext call, Session session) => HelpText.Write(call.Reply, "LATENCY",
    [
        "DOCTOR", "    Return an analysis of the latency samples in plain English.",
        "GRAPH <event>", "    Return a text graph of the latency samples of <event>.",
        "HISTORY <event>", "    Return the recorded latency samples of <event>.",
        "LATEST", "    Return the latest latency sample of each event.",
        "RESET [<event> ...]", "    Delete the latency samples of the given events, or of all.",
        "HISTOGRAM [COMMAND ...]", "    Return a latency histogram, in microseconds, for each of the given commands, or for all.",
    ]);

    private static void AddNamed(List<CommandRow> rows, string name)
    {
        foreach (CommandRow row in CommandTable.AllRows())
        {
            bool named = row.FullName.Equals(name, StringComparison.OrdinalIgnoreCase);
            bool within = row.FullName.StartsWith(name + "|", StringComparison.OrdinalIgnoreCase);
            if (named || within) rows.Add(row);
        }
    }

    // Only the powers of two at which the sum grows are returned.
    private static void Describe(ref CommandContext call, CommandRow row, LatencyHistogram latencies)
    {
        var steps = new List<(long Us, long Count)>();
        long last = 0;
        for (long ns = 1024; last < latencies.Count; ns *= 2)
        {
            long sum = ns > MaxNs ? latencies.Count : latencies.CountUpTo(ns);
            if (sum > last) steps.Add((ns / 1000, sum));
            last = sum;
        }

        call.Reply.Bulk(row.FullName);
        call.Reply.Map(2);
        call.Reply.Bulk("calls"u8);
        call.Reply.Integer(latencies.Count);
        call.Reply.Bulk("histogram_usec"u8);
        call.Reply.Map(steps.Count);
        foreach ((long us, long sum) in steps)
        {
            call.Reply.Integer(us);
            call.Reply.Integer(sum);
        }
    }
}
