using System.Collections.Generic;
using System.Linq;

using Hexad.Control;

namespace Hexad.Machines;

/// <summary>What <c>hexad status</c> counts and prints as one problem: a finding, with those that follow from it.</summary>
internal sealed record Problem(Finding Cause, IReadOnlyList<Finding> Effects)
{
    public Severity Severity => Findings.Max(static found => found.Severity);

    public IEnumerable<Finding> Findings => Effects.Select(effect => effect with { Follows = Cause.Code }).Prepend(Cause);

    public static string TextOf(Finding found) =>
        $"{found.Severity}: {found.Problem}{(found.Reason.Length > 0 ? " " : "")}{found.Reason}\n    {found.Remedy}";

    /// <summary>The cause in full, and one line for each kind of effect.</summary>
    public IEnumerable<string> Lines()
    {
        yield return TextOf(Cause with { Severity = Severity });
        foreach (Finding[] alike in Effects.Where(effect => effect.Code != Cause.Code).GroupBy(static effect => effect.Code)
            .Select(static kind => kind.ToArray()))
        {
            yield return $"    As a result: {alike[0].Problem}{(alike.Length > 1 ? $" ({alike.Length - 1} more like this)" : "")}";
        }

        // Shards that do not serve need more than the remedy of the cause, if that is impossible.
        if (Cause.Remedy.Advises("recover") || Cause.Code == FindingCode.DamagedSecret) yield break;
        if (Effects.SelectMany(static effect => effect.Remedy.Commands).FirstOrDefault(static it => it.Verb == "recover") is { } recover)
            yield return $"    If you cannot fix the cause, see the recovery options for these shards, and what each loses: {recover}";
    }
}
