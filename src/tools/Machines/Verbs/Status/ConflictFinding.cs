using System.Collections.Generic;
using System.Linq;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Machines;

/// <summary>The old versions of keys that restores have kept. One of the <see cref="PendingDecisions"/>.</summary>
internal static class ConflictFinding
{
    public static IEnumerable<Finding> Of(StatusReport report, List<OperationStatus> unfinished)
    {
        // A standby cannot change them. A restore has a finding of its own until it ends, and needs its copies until then.
        if (report.IsStandby || unfinished.Exists(static it => it.Operation.Kind == OperationKind.Restore)) yield break;
        long count = report.State.Cluster.Nodes.Where(static node => node.Serves)
            .Sum(static node => node.Info.Number(ConflictName.CountField) ?? 0);
        if (count == 0) yield break;
        yield return Finding.Risk(FindingCode.Conflicts, "", $"Restores have left {(count == 1 ? "1 conflict" : $"{count} conflicts")}.",
            "Applications do not see the backup's version of such a key, so the old jobs of a queue do not run.",
            "To list them: " + Verb(Precondition.Chosen)
            + "\n    To put the old elements of lists back: " + Verb(Precondition.Chosen, "--put-back", "tail")
            + "\n    To delete the backup's versions: " + Verb(Precondition.DataUnneeded, "--delete"));

        AdvisedCommand Verb(Precondition condition, params Argument[] options) =>
            report.Commands.ForMachine("conflicts", options).If(condition);
    }
}
