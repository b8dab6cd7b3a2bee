using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading;
using Hexad.Client;
using Hexad.Core;
using static System.FormattableString;

namespace Hexad.Bench.Series;

/// <summary>
/// Memory by used_memory, and CPU time of the server, with one sample a second. Both servers get the same calls, in turns, and the median
/// of the rounds counts. The index of labels is in use throughout.
/// </summary>
internal sealed class Costs(MeasuredServer ours, MeasuredServer peer, int rounds)
{
    private const long Start = 1_800_000_000_000;
    private const int Million = 1_000_000, SeriesCount = 1000, SecondsPerRound = 512, NewSeries = 20_000;

    private bool _meetsGoals = true;

    public bool Run()
    {
        Console.WriteLine("| | Hexad | Redis | ratio | goal |\n|---|---|---|---|---|");
        Both(["TS.ADD first 1 1 LABELS kind first", "TS.MGET FILTER kind=first"]);
        Memory("a series with one sample and two labels", NewSeries, peerBytes => 500 / peerBytes,
            Enumerable.Range(0, NewSeries).Select(static i => $"TS.ADD new:{i} {Start} 20.5 LABELS sensor {i} area {i % 100}"));
        Samples("constant", "a constant", 1, static (_, last) => last);
        Samples("counter", "a counter with steps up to 100", 1, static (random, last) => last + random.Below(101));
        Samples("walk", "a random walk with two decimals", 1 / 3.0, Walk);
        Samples("random", "random values", 1, static (random, _) => random.Fraction());

        Both(Enumerable.Range(0, SeriesCount).Select(static i => $"TS.CREATE s:{i} LABELS rack {i / 100} kind {i % 5}"));
        Time("TS.ADD", 0.5, 64, static round => Ticks(round).Select(static sample => "TS.ADD " + sample));
        Time("TS.MADD of 100 samples", 0.5, 16, round => Ticks(rounds + round).Chunk(100).Select(Many));
        Time("TS.RANGE of 10 samples", 0.5, 64, static _ => Ranges(20_000, 10));
        Time("TS.RANGE of 1,000 samples", 0.5, 16, static _ => Ranges(500, 1000));
        string window = $"{Start + 600_000} {Start + 699_000}";
        Time("TS.MRANGE of 100 series with 100 samples", 0.5, 4, _ => Racks($"TS.MRANGE {window} FILTER rack=#"));
        Time("the same with GROUPBY", 0.5, 4, _ => Racks($"TS.MRANGE {window} FILTER rack=# GROUPBY kind REDUCE max"));
        Time("hourly averages of a million samples", 0.1, 4, static _ =>
            Enumerable.Repeat("TS.RANGE walk - + AGGREGATION avg 3600000", 20));
        return _meetsGoals;
    }

    // Steps of up to 1.00 in either direction.
    private static double Walk(SeededRandom random, double last) => Math.Round(last * 100 + random.Below(201) - 100) / 100;

    private static string Many(string[] samples) => "TS.MADD " + string.Join(' ', samples);

    private static IEnumerable<string> Ticks(int round)
    {
        var random = new SeededRandom((ulong)round);
        double[] values = [.. Enumerable.Repeat(100.0, SeriesCount)];
        for (long second = round * SecondsPerRound; second < (round + 1) * SecondsPerRound; second++)
            for (int i = 0; i < SeriesCount; i++)
                yield return Invariant($"s:{i} {Start + second * 1000} {values[i] = Walk(random, values[i])}");
    }

    private static IEnumerable<string> Ranges(int calls, int samples) => Enumerable.Range(0, calls)
        .Select(i => Start + i * 7919L % (Million - samples) * 1000).Select(from => $"TS.RANGE walk {from} {from + samples * 1000 - 1}");

    private static IEnumerable<string> Racks(string call) => Enumerable.Range(0, 50).Select(i => call.Replace('#', (char)('0' + i % 10)));

    private void Samples(string key, string title, double goal, Func<SeededRandom, double, double> next)
    {
        Memory($"a sample of {title}", Million, _ => goal, Drawn().Chunk(100).Select(Many).Prepend($"TS.CREATE {key}"));

        IEnumerable<string> Drawn()
        {
            (var random, double value) = (new SeededRandom(1), 100);
            for (long i = 0; i < Million; i++) yield return Invariant($"{key} {Start + i * 1000} {value = next(random, value)}");
        }
    }

    private void Memory(string title, int count, Func<double, double> goal, IEnumerable<string> calls)
    {
        // Both servers give the buffers of clients back after a while.
        const int SettleMs = 3000;
        Thread.Sleep(SettleMs);
        (double ourBefore, double peerBefore) = (ours.Info("used_memory"), peer.Info("used_memory"));
        Both(calls);
        Thread.Sleep(SettleMs);
        double peerBytes = (peer.Info("used_memory") - peerBefore) / count;
        Report($"bytes for {title}", (ours.Info("used_memory") - ourBefore) / count, peerBytes, goal(peerBytes));
    }

    private void Time(string title, double goal, int depth, Func<int, IEnumerable<string>> calls)
    {
        List<double> ourUs = [], peerUs = [];
        for (int round = 0; round < rounds; round++)
        {
            string[] drawn = [.. calls(round)];
            foreach ((MeasuredServer server, List<double> us) in new[] { (ours, ourUs), (peer, peerUs) })
            {
                double before = server.CpuSeconds;
                Send(server, drawn, depth);
                us.Add((server.CpuSeconds - before) * 1e6 / drawn.Length);
            }
        }

        Report($"µs for {title}", Statistics.Median(ourUs), Statistics.Median(peerUs), goal);
    }

    private void Both(IEnumerable<string> calls)
    {
        string[] drawn = [.. calls];
        Send(ours, drawn, depth: 8);
        Send(peer, drawn, depth: 8);
    }

    /// <summary>Sends calls in pipelines, on a connection that is closed afterwards.</summary>
    private static void Send(MeasuredServer server, string[] calls, int depth)
    {
        using var connection = Connection.Open(server.Process.Endpoint);
        foreach (string[] batch in calls.Chunk(depth))
        {
            foreach (string call in batch) connection.Write(call.Split(' '));
            connection.Flush();
            foreach (string call in batch)
            {
                Reply reply = connection.Read();
                if (reply.IsError || reply is { IsAggregate: true, Elements: [] or [{ IsError: true }, ..] })
                    throw new InvalidOperationException($"{call} has failed or found nothing: {reply.Text}");
            }
        }
    }

    private void Report(string title, double our, double peers, double goal)
    {
        _meetsGoals &= our / peers <= goal;
        Console.WriteLine(Invariant($"| {title} | {our:N2} | {peers:N2} | {our / peers:F2} | {goal:F2} |"));
    }
}
