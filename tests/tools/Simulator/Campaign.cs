using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Threading;
using Hexad.Simulator.Schedules;

namespace Hexad.Simulator;

/// <summary>Many schedules, one after the other on each of some threads, and their counts added up.</summary>
public sealed class Campaign(Choices choices, TextWriter output)
{
    /// <summary>So many drawn schedules have to reach everything that is counted.</summary>
    public const int SchedulesForCoverage = 1_000;

    private readonly Lock _lock = new();
    private readonly Coverage _total = new();
    private readonly Stopwatch _watch = Stopwatch.StartNew();
    private readonly List<Scenario> _failed = [];
    private int _next;
    private int _done;
    private long _events;

    /// <summary>Why a run without violations fails all the same, or null.</summary>
    public static string? WhyIncomplete(int scheduleCount, Coverage coverage, bool isDurable = false) =>
        scheduleCount >= SchedulesForCoverage && (isDurable ? coverage.MissingOfDurable : coverage.Missing) is [_, ..] missing
            ? $"{scheduleCount} schedules never reached: {string.Join<Enum>(", ", missing)}" : null;

    /// <summary>Plays them; 0 when all is as it should be.</summary>
    public int Play()
    {
        var threads = new List<Thread>();
        for (int i = 1; i < choices.Jobs; i++)
        {
            var thread = new Thread(Work);
            thread.Start();
            threads.Add(thread);
        }

        Work();
        foreach (Thread thread in threads) thread.Join();
        if (choices.SeeksBug)
        {
            output.WriteLine($"{Choices.NameOf(choices.Bug)} was {(_failed.Count == 0 ? "NOT " : "")}found in {_done} schedules");
            return _failed.Count > 0 ? 0 : 1;
        }

        WriteTotals();
        foreach (Scenario scenario in _failed) output.WriteLine($"again: scripts/sim {choices.ArgumentsOf(scenario)}");
        string? gap = choices.DrawsEverything ? WhyIncomplete(_done, _total, choices.IsDurable) : null;
        if (gap is not null) output.WriteLine(gap);
        return _failed.Count == 0 && gap is null ? 0 : 1;
    }

    private void WriteTotals()
    {
        if (_done > 1) output.Write(_total);
        output.WriteLine($"{_done} schedules, {_failed.Count} with violations, {_events} events, {_watch.Elapsed.TotalSeconds:F1} s, " +
            $"{Environment.CpuUsage.TotalTime.TotalMilliseconds / Math.Max(1, _done):F0} ms of CPU a schedule");
        output.Flush();
    }

    private void Work()
    {
        while (true)
        {
            int number = Interlocked.Increment(ref _next) - 1;
            bool isFound;
            lock (_lock) isFound = choices.SeeksBug && _failed.Count > 0;
            if (isFound || number >= choices.Schedules) return;
            Scenario scenario = choices.ScenarioOf(choices.Seed + (ulong)number);
            ScheduleResult result = PlayOne(scenario, choices.Log);
            if (choices.Twice && PlayOne(scenario, logs: false) is var again && again.Trace != result.Trace)
                result = result with { Violations = [.. result.Violations, $"two runs gave {result.Trace:x16} and {again.Trace:x16}"] };
            bool shrinks = result.Kind is not null && choices is { Shrinks: true, Faults: null, Log: false };
            ScheduleResult shown = shrinks ? new Shrinker(each => PlayOne(each, logs: false)).Shrink(result) : result;
            lock (_lock) Report(result, shown);
        }
    }

    private ScheduleResult PlayOne(Scenario scenario, bool logs)
    {
        var schedule = new Schedule(scenario);
        if (logs) Log(schedule.Cluster);
        using var watchdog = new Watchdog(schedule.Cluster.World, output, $"scripts/sim {choices.ArgumentsOf(scenario)}");
        return schedule.Run();
    }

    private void Log(VirtualCluster cluster)
    {
        string places = "";
        cluster.World.LogSink = (ms, process, level, text) =>
        {
            string now = choices.Key is { } key ? cluster.Places(key) : "";
            if (now != places) output.WriteLine($"{ms,8} {choices.Key}: {now}");
            places = now;
            output.WriteLine($"{ms,8} {process.Name} {level,-7} {text}");
        };
    }

    private void Report(ScheduleResult result, ScheduleResult shown)
    {
        _done++;
        _events += result.Events;
        _total.Add(result.Coverage);
        if (!shown.IsClean) _failed.Add(shown.Scenario);
        if (choices.Verbose || !shown.IsClean)
        {
            output.WriteLine($"seed {shown.Scenario.Seed}: {shown.Kind ?? "clean"}, {shown.Scenario.Faults.Count} of " +
                $"{result.Scenario.Faults.Count} faults, {shown.VirtualUs / 1_000_000} s, {shown.Events} events, trace {shown.Trace:x16}");
            output.WriteLine(shown);
        }

        if (choices.ReportEvery > 0 && _done % choices.ReportEvery == 0 && _done < choices.Schedules) WriteTotals();
    }
}
