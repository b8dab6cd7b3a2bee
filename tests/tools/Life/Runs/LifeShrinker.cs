using System;
using System.Linq;

namespace Hexad.Life;

/// <summary>
/// Leaves episodes and faults out of a failing life while the same operation still breaks the same rule. A life takes seconds, so each part
/// is tried once.
/// </summary>
internal static class LifeShrinker
{
    private const int MaxRuns = 20;

    /// <param name="play">Plays a life, or returns null if no time is left.</param>
    public static LifeResult Shrink(LifeResult failure, Func<LifePlan, LifeResult?> play)
    {
        Violation violation = failure.FirstViolation!;
        int last = violation.Episode?.Number ?? 0, runs = 0;
        if (!Try(Episodes(from: last)) && !Try(Episodes(from: last - 1))) Try(Episodes(from: 0));
        foreach (string left in failure.Plan.Parts.Where(part => part != $"{last}")) Try(failure.Plan.Only(part => part != left));
        return failure;

        LifePlan Episodes(int from) =>
            failure.Plan with { Episodes = Array.FindAll(failure.Plan.Episodes, each => each.Number >= from && each.Number <= last) };

        bool Try(LifePlan smaller)
        {
            if (smaller.Parts.Length == failure.Plan.Parts.Length || runs++ >= MaxRuns) return false;
            if (play(smaller) is not { } result || result.FirstViolation?.Kind != violation.Kind) return false;
            failure = result;
            return true;
        }
    }
}
