using System;
using System.Collections.Generic;
using System.IO;
using Hexad.Simulator.Schedules;

namespace Hexad.Simulator;

/// <summary>The schedules of consecutive seeds, and their counts added up.</summary>
public sealed class ScheduleCampaign(Choices choices, TextWriter output)
    : Campaign<ScheduleResult>(new Budget(choices.Seed, choices.Schedules, choices.Minutes, choices.Jobs))
{
    /// <summary>So many drawn schedules have to reach everything that is counted.</summary>
    public const int SchedulesForCoverage = 1_000;

    // A schedule has about 100,000.
    private const long MaxEvents = 50_000_000;

    private readonly Coverage _total = new();
    private readonly List<Scenario> _failed = [];
    private long _events;

    protected override bool HasFound => choices.SeeksBug && _failed.Count > 0;

    /// <summary>Why a run without violations fails all the same, or null.</summary>
    public static string? WhyIncomplete(int scheduleCount, Coverage coverage, bool isDurable = false) =>
        scheduleCount >= SchedulesForCoverage && (isDurable ? coverage.MissingOfDurable : coverage.Missing) is [_, ..] missing
            ? $"{scheduleCount} schedules never reached: {string.Join<Enum>(", ", missing)}" : null;

    protected override ScheduleResult PlaySeed(ulong seed)
    {
        Scenario scenario = choices.ScenarioOf(seed);
        ScheduleResult result = PlayOne(scenario, choices.Log);
        if (choices.Twice && PlayOne(scenario, logs: false) is var again && again.Trace != result.Trace)
            result = result with { Violations = [.. result.Violations, $"two runs gave {result.Trace:x16} and {again.Trace:x16}"] };
        return result;
    }

    protected override ScheduleResult Shrink(ScheduleResult result) =>
        result.Kind is not null && choices is { Shrinks: true, Faults: null, Log: false }
            ? new Shrinker(each => PlayOne(each, logs: false)).Shrink(result) : result;

    protected override bool Conclude()
    {
        if (choices.SeeksBug)
        {
            output.WriteLine($"{Choices.NameOf(choices.Bug)} was {(_failed.Count == 0 ? "NOT " : "")}found in {Done} schedules");
            return _failed.Count > 0;
        }

        WriteTotals();
        foreach (Scenario scenario in _failed) output.WriteLine($"again: scripts/sim {choices.ArgumentsOf(scenario)}");
        string? gap = choices.DrawsEverything ? WhyIncomplete(Done, _total, choices.IsDurable) : null;
        if (gap is not null) output.WriteLine(gap);
        return _failed.Count == 0 && gap is null;
    }

    private void WriteTotals()
    {
        if (Done > 1) output.Write(_total);
        output.WriteLine($"{Done} schedules, {_failed.Count} with violations, {_events} events, {Elapsed.TotalSeconds:F1} s, " +
            $"{Cpu.TotalMilliseconds / Math.Max(1, Done):F0} ms of CPU a schedule");
        output.Flush();
    }

    private ScheduleResult PlayOne(Scenario scenario, bool logs)
    {
        var schedule = new Schedule(scenario);
        if (logs) Log(schedule.Cluster);
        using var watchdog = new Watchdog(schedule.Cluster.World, output, $"scripts/sim {choices.ArgumentsOf(scenario)}", MaxEvents);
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

    protected override void Report(ScheduleResult result, ScheduleResult shrunk)
    {
        _events += result.Events;
        _total.Add(result.Coverage);
        if (!shrunk.IsClean) _failed.Add(shrunk.Scenario);
        if (choices.Verbose || !shrunk.IsClean)
        {
            output.WriteLine($"seed {shrunk.Scenario.Seed}: {shrunk.Kind ?? "clean"}, {shrunk.Scenario.Faults.Count} of " +
                $"{result.Scenario.Faults.Count} faults, {shrunk.VirtualUs / 1_000_000} s, {shrunk.Events} events, " +
                $"trace {shrunk.Trace:x16}");
            output.WriteLine(shrunk);
        }

        if (choices.ReportEvery > 0 && Done % choices.ReportEvery == 0 && Done < choices.Schedules) WriteTotals();
    }
}
