using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Threading;

namespace Hexad.Bench.Harness;

/// <summary>The CPU time of each server for a call, in microseconds, round by round. The first server is ours.</summary>
public sealed record CaseResult(BenchCase Case, IReadOnlyList<(string Server, List<double> Us)> Samples, bool IsSystemBound)
{
    /// <summary>The time of the best other server divided by ours; null if no other server has the command.</summary>
    public Interval? Lead => Samples.Count < 2 ? null
        : Statistics.PairedRatio(Samples.Skip(1).MinBy(static s => Statistics.Median(s.Us)).Us, Samples[0].Us);

    /// <summary>The median time of a server; null if it lacks the command.</summary>
    public double? MedianUs(string server) =>
        Samples.FirstOrDefault(s => s.Server == server).Us is { } times ? Statistics.Median(times) : null;
}

/// <summary>
/// How long a case is measured: the CPU time of the slowest server in a round, the rounds of every case and of one in which we may be
/// behind, and the time for which the calls run before, which a server needs if it compiles them while it runs.
/// </summary>
public sealed record Effort(double SliceMs, int Rounds, int SuspectRounds, double WarmUpMs = 0);

/// <summary>
/// Measures cases. In a round, each server gets the same calls, one server after the other, so that a drift of the machine cancels out
/// in the ratio of the round.
/// </summary>
public sealed class Screening(Stage stage, Effort effort)
{
    private const int DefaultDepth = 64, LeastDepth = 4;
    private const int PipelineBytes = 128 << 10, SliceBytes = 64 << 20, SystemBoundBytes = 16 << 10;

    // Hexad begins to free a large value with its next periodic work, and is idle until then.
    private const int FreeingDelayMs = 120;

    private readonly Requests _requests = new();

    // Above the number of every element, so that it can be the ID of a new stream entry.
    private long _serial = 10_000_000;

    /// <summary>Measures a case; throws a <see cref="CaseException"/> if its replies are not what it is meant to measure.</summary>
    public CaseResult Measure(BenchCase row)
    {
        stage.Prepare(row.Section, row.Size);
        Load[] loads = [.. stage.Servers.Where((server, i) => i == 0 || TakesPart(row, server)).Select(server => new Load(row, server))];
        bool isClean = false;
        try
        {
            (int calls, int depth, long callBytes) = Calibrate(row, loads);
            bool isSystemBound = depth == 1 || row.Others is not null || callBytes > SystemBoundBytes;
            var result = new CaseResult(
                row, [.. loads.Select(static load => (load.Server.Command.Name, new List<double>()))], isSystemBound);
            for (int round = 0; round < effort.Rounds || (round < effort.SuspectRounds && IsSuspect(result, round)); round++)
                foreach ((int i, double us) in Round(row, loads, calls, depth, round).Index()) result.Samples[i].Us.Add(us);
            Check(row, loads);
            isClean = !row.Has("spoils");
            return result;
        }
        finally
        {
            foreach (Load load in loads) load.Dispose();
            if (!isClean) stage.Spoil();
        }
    }

    /// <summary>Whether another server than ours can run a case.</summary>
    public bool HasPeer(BenchCase row)
    {
        stage.Start(row.Section);
        return stage.Servers.Skip(1).Any(server => TakesPart(row, server));
    }

    private static bool TakesPart(BenchCase row, ServerUnderTest server) => server.Knows(row.Calls) && (server.Command.IsHexad
        || server.Command.Name.StartsWith(row.Options.GetValueOrDefault("only", ""), StringComparison.Ordinal));

    // Decided once, after the first rounds: to stop as soon as an interval looks good would make it too narrow.
    private bool IsSuspect(CaseResult result, int round) => round > effort.Rounds || result.Lead?.Low < 1;

    private (int Calls, int Depth, long CallBytes) Calibrate(BenchCase row, Load[] loads)
    {
        double us = Round(row, loads, 1, 1, 0).Max();
        long callBytes = _requests.Encode(row.Calls, [Draw.Numbered(row.Size, 0)], 1, loads[0].Payload).Bytes.Length
            + loads[0].Total(static tally => tally.Bytes);
        int depth = row.Number("depth", row.Number("waiters", (int)Math.Clamp(PipelineBytes / callBytes, LeastDepth, DefaultDepth)));

        // Calls that are prepared or undone must not meet at a key or an element, and must leave a large key large.
        long most = row.Before is null && row.After is null ? int.MaxValue
            : row.Has("per-key") ? row.Size.Keys : Math.Max(row.Size.Keys, row.Size.Elements / 5);
        most = Math.Min(most, SliceBytes / callBytes);
        us = Round(row, loads, Fitting(), depth, 1).Max();
        long began = Stopwatch.GetTimestamp();
        do us = Round(row, loads, Fitting(), depth, 2).Max();
        while (Stopwatch.GetElapsedTime(began).TotalMilliseconds < effort.WarmUpMs);
        return (Fitting(), depth, callBytes);

        int Fitting() => (int)Math.Clamp(Math.Max(effort.SliceMs, row.Number("slice", 0)) * 1000 / us, 1, most);
    }

    private double[] Round(BenchCase row, Load[] loads, int calls, int depth, int round)
    {
        Draw[] draws = [.. Enumerable.Range(0, calls).Select(i => Draw.Numbered(row.Size, _serial + i))];
        _serial += calls;
        RunUnmeasured(row.Before, loads, draws);
        _requests.Encode(row.Calls, draws, depth);
        ServerUnderTest[] measured =
            [.. loads.Select(load => row.Has("replica") ? stage.Replicas[stage.Servers.IndexOf(load.Server)] : load.Server)];
        stage.Settle();
        double[] before = [.. measured.Select(static server => server.CpuUs())];
        for (int i = 0; i < loads.Length; i++)
        {
            // No server is always the first.
            Load load = loads[(round + i) % loads.Length];
            load.Run(load.Payload is null ? _requests : _requests.Encode(row.Calls, draws, depth, load.Payload));
        }

        if (row.Has("frees")) Thread.Sleep(FreeingDelayMs);
        stage.Settle();
        double[] times = [.. measured.Select((server, i) => (server.CpuUs() - before[i]) / calls)];
        RunUnmeasured(row.After, loads, draws);
        return times;
    }

    private void RunUnmeasured(CallTemplate? calls, Load[] loads, Draw[] draws)
    {
        if (calls is null) return;
        _requests.Encode(calls, draws, 500);
        foreach (Load load in loads) load.Helper.Run(_requests);
    }

    private static void Check(BenchCase row, Load[] loads)
    {
        long ours = loads[0].Total(static tally => tally.Bytes);
        foreach (Load load in loads)
        {
            long empty = load.Total(static tally => tally.Empty), replies = load.Total(static tally => tally.Replies);
            long bytes = load.Total(static tally => tally.Bytes);
            if (row.Has("fails") && load.Total(static tally => tally.Error is null ? 0 : 1) == 0)
                throw new CaseException($"no call has failed on {load.Server.Command.Name}");
            if (!row.Has("zero") && empty > replies / 4)
                throw new CaseException($"{empty} of {replies} replies of {load.Server.Command.Name} are empty");
            if (!row.Has("differs") && Math.Abs(bytes - ours) > ours / 5)
                throw new CaseException($"the replies of {load.Server.Command.Name} have {bytes} bytes, ours {ours}");
        }
    }
}
