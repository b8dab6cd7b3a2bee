using System;
using System.IO;
using System.Linq;

namespace Hexad.Simulator.RealHost;

/// <summary>The schedules of the real host for consecutive seeds. It ends at the first violation.</summary>
public sealed class HostCampaign(Choices choices, TextWriter output)
    : Campaign<HostResult>(new Budget(choices.Seed, choices.Schedules, choices.Minutes, choices.Jobs))
{
    /// <summary>The number of schedules that have to reach each <see cref="HostEvent"/>.</summary>
    public const int SchedulesForCoverage = 100;

    private readonly long[] _counts = new long[Enum.GetValues<HostEvent>().Length];
    private int _failedCount;

    protected override bool HasFound => _failedCount > 0;

    protected override HostResult PlaySeed(ulong seed)
    {
        HostResult result = HostSchedule.Play(seed, choices.Log ? output : null);
        return choices.Twice && result.Violation is null && HostSchedule.Play(seed).Trace != result.Trace
            ? result with { Violation = "a second run differs" }
            : result;
    }

    // A schedule has a few clients and takes milliseconds.
    protected override HostResult Shrink(HostResult result) => result;

    protected override void Report(HostResult result, HostResult shrunk)
    {
        for (int i = 0; i < _counts.Length; i++) _counts[i] += result.Counts[i];
        if (result.Violation is null) return;
        _failedCount++;
        output.WriteLine($"seed {result.Seed} ({result.Setting}): {result.Violation}");
        output.WriteLine($"again: scripts/sim host --seed {result.Seed} --log");
    }

    protected override bool Conclude()
    {
        HostEvent[] events = Enum.GetValues<HostEvent>(), missing = Array.FindAll(events, each => _counts[(int)each] == 0);
        output.WriteLine(string.Join(", ", events.Select(each => $"{each} {_counts[(int)each]}")));
        output.WriteLine($"{Done} schedules, {_failedCount} with violations, {Elapsed.TotalSeconds:F1} s, {Cpu.TotalSeconds:F1} s of CPU");
        bool isIncomplete = Done >= SchedulesForCoverage && missing.Length > 0;
        if (isIncomplete) output.WriteLine($"They never reached: {string.Join(", ", missing)}");
        return _failedCount == 0 && !isIncomplete;
    }
}
