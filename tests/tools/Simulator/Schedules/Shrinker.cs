using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Simulator.Schedules;

/// <summary>
/// Leaves faults out of a failing scenario for as long as the same check still fails. Without a fault all later timing is different, so a
/// smaller scenario gets several variants before it counts as clean.
/// </summary>
/// <param name="play">Plays a scenario.</param>
public sealed class Shrinker(Func<Scenario, ScheduleResult> play)
{
    private const int Variants = 3, MaxRuns = 80;
    private int _runs;

    /// <summary>Returns the result of the smallest scenario that it finds.</summary>
    public ScheduleResult Shrink(ScheduleResult failure)
    {
        _runs = 0;
        while (Smaller(failure.Scenario).Select(scenario => Reproduce(scenario, failure.Kind)).OfType<ScheduleResult>().FirstOrDefault()
            is { } smaller)
            failure = smaller;
        return failure;
    }

    /// <summary>The candidates, the boldest first: the last episodes alone, without one episode, without one fault.</summary>
    private static IEnumerable<Scenario> Smaller(Scenario scenario)
    {
        int[] episodes = [.. scenario.Faults.Select(static fault => fault.Episode).Distinct()];
        if (episodes.Length == 0) yield break;
        if (episodes.Length > 1) yield return scenario.Only(fault => fault.Episode == episodes[^1]);
        if (episodes.Length > 2) yield return scenario.Only(fault => fault.Episode >= episodes[^2]);
        foreach (int episode in episodes.Length > 1 ? episodes : [])
            yield return scenario.Only(fault => fault.Episode != episode);
        foreach (PlannedFault left in scenario.Faults)
            if (episodes.Length == 1 || scenario.Faults.Count(fault => fault.Episode == left.Episode) > 1)
                yield return scenario.Only(fault => fault != left);
    }

    private ScheduleResult? Reproduce(Scenario scenario, string? kind)
    {
        for (int i = 0; i < Variants && _runs++ < MaxRuns; i++)
            if (play(scenario with { Variant = (scenario.Variant + i) % Variants }) is var result && result.Kind == kind) return result;
        return null;
    }
}
