using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Bench.Harness;
using Hexad.Processes;

namespace Hexad.Bench.Background;

/// <summary>What clients notice of background work, and how long it takes.</summary>
internal static class BackgroundBenchmark
{
    public static readonly Subcommand Command = new("background", "what clients notice of snapshots, copies, moves and index builds", """
        [--server "out/hexad server"] [--peer redis-server,valkey-server] [--keys 4000000] [--rounds 5] [--cores 0,1]
        [--cases snapshot,rewrite,copy,discarded-copy,move,index] [--module redisearch.so]
        The thread that runs commands has the first core. All else has the second: its other threads, forked processes, the client, and
        the replica or the target. The replica of discarded-copy only reads its socket, as if it were on another machine. A move takes
        half of the slots, and the client uses the others. Without a module, which is for the first peer, only Hexad builds an index.
        """, Run);

    private static readonly Figure[] Figures =
    [
        new("rate kept", "F2", static round => round.RateKept, IsMoreBetter: true),
        new("99 %, µs", "F0", static round => round.Percentile99Us),
        new("idle, s", "F2", static round => round.IdleSeconds),
        new("full load, s", "F2", static round => round.LoadedSeconds),
    ];

    private static bool Run(GivenOptions given)
    {
        int[] cores = given.Numbers("cores", "0,1");
        string[] peers = given.Text("peer", "redis-server").Split(',', StringSplitOptions.RemoveEmptyEntries);
        string[] cases = given.Text("cases", string.Join(',', BackgroundWork.Names)).Split(',');
        if (cases.Except(BackgroundWork.Names).FirstOrDefault() is { } unknown) throw new UsageException($"there is no case {unknown}");
        var setup = new Setup(new DataSize("", given.Number("keys", 4_000_000, 1000), 32), cores[0], cores[1]);
        int rounds = given.Number("rounds", 5, 1);
        Cores.PinProcess(setup.OtherCore);
        ServerCommand[] servers = [.. peers.Select(static peer => peer.Split(' ')).Prepend(given.Server("server"))
            .Select(words => ServerFacts.Of(words, setup.NodeCore).Command)];
        ServerCommand[] searching = given.Find("module") is { } module && servers is [var ours, var first, ..]
            ? [ours, first with { Words = [.. first.Words, "--loadmodule", Path.GetFullPath(module)] }]
            : servers[..1];

        Console.WriteLine($"""
            On {setup.Size.Keys:N0} keys; the median of {rounds} rounds, and their range. The rate is that of one client without pipelines.
            The percentile is of {Callers.FixedRate:N0} calls a second. The longest step of a round is in µs of CPU time: at that rate,
            idle, and under full load. Ratios are to the better peer, with their confidence intervals.

            | work | server | {string.Join(" | ", Figures.Select(static figure => figure.Title))} | longest step |
            |---|---|{string.Concat(Figures.Select(static _ => "---|"))}---|
            """);
        foreach (string name in cases) Measure(name, name == "index" ? searching : servers, setup, rounds);
        return true;
    }

    private static void Measure(string name, ServerCommand[] servers, Setup setup, int rounds)
    {
        List<ServerUnderTest> started = [];
        List<Round>[] results = [.. servers.Select(static _ => new List<Round>())];
        try
        {
            BackgroundWork[] works = [.. servers.Select(server => BackgroundWork.Prepare(name, server, setup, started))];
            var callers = new Callers(setup.Size, works[0].IsForClients);
            for (int round = 0; round < rounds; round++)
            {
                for (int turn = 0; turn < works.Length; turn++)
                    results[(round + turn) % works.Length].Add(callers.Measure(works[(round + turn) % works.Length]));
            }
        }
        finally
        {
            foreach (ServerUnderTest server in started) server.Dispose();
        }

        foreach ((ServerCommand server, List<Round> own) in servers.Zip(results))
            Row([name, server.Name, .. Figures.Select(figure => figure.Cell(own)), LongestSteps(own)]);
        if (servers.Length > 1) Row([name, "ratio", .. Figures.Select(figure => figure.Ratio(results[0], results[1..])), ""]);
    }

    private static string LongestSteps(List<Round> rounds) => rounds[0].LongestStepsUs.Contains(double.NaN) ? ""
        : string.Join(" / ", rounds[0].LongestStepsUs.Select((_, i) => Statistics.Median(rounds.Select(round => round.LongestStepsUs[i]))));

    private static void Row(string[] cells) => Console.WriteLine($"| {string.Join(" | ", cells)} |");

    private sealed record Figure(string Title, string Format, Func<Round, double> Of, bool IsMoreBetter = false)
    {
        public string Cell(List<Round> rounds) => Show(new Interval(rounds.Min(Of), Median(rounds), rounds.Max(Of)), Format);

        public string Ratio(List<Round> ours, List<Round>[] peers) =>
            Show(Statistics.PairedRatio(ours.Select(Of), (IsMoreBetter ? peers.MaxBy(Median) : peers.MinBy(Median))!.Select(Of)), "F2");

        private static string Show(Interval values, string format) =>
            $"{values.Middle.ToString(format)} ({values.Low.ToString(format)}–{values.High.ToString(format)})";

        private double Median(List<Round> rounds) => Statistics.Median(rounds.Select(Of));
    }
}
