using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;
using Hexad.Reconciling;

namespace Hexad.Backup;

/// <summary>Compares the matching keys of a backup with those of a running cluster, shows the difference, and writes only that.</summary>
internal sealed class PatternRestore(ClusterRequest request, RestoreSource backup, RestoreAttempt attempt, ClusterLog log) : IRestoreMethod
{
    private const double Megabyte = 1 << 20;

    private RestoreCopy? _copy;
    private (long Writes, long Deletions) _unplannedCounts;

    public long WrittenCount => (_copy?.Counts.Written ?? 0) + (_copy?.Conflicts?.ReturnedCount ?? 0);

    private Policy Policy => request.KeepConflicts ? Policy.Merge : request.OnlyMissing ? Policy.OnlyMissing
        : request.DeleteKeys ? Policy.ReplaceAndDelete : Policy.Replace;

    public Plan? MakePlan()
    {
        if (!backup.IsComplete)
        {
            log.Fail("A restore of a pattern needs a backup of all slots.");
            return null;
        }

        if (!attempt.Prepare(backup.Dumps) || GroupState.Of(attempt.Map.Nodes[0]) is not { } cluster) return null;
        KeyScope scope = RestoreCopy.ScopeOf(request, cluster.Groups) with { Slots = backup.LimitingSlots };
        RestoreCopy copy = _copy = new RestoreCopy(attempt, scope, Policy);
        if (!copy.Prepare() || copy.Survey(SurveyDepth.Names | SurveyDepth.Values) is not { } survey || !Show(copy, survey)) return null;
        _unplannedCounts = survey.UnplannedCounts;
        if (attempt.Planned is null && !request.DryRun) copy.Limit(survey.ToPlan());
        List<PlanStep> steps = [.. backup.Dumps.Zip(survey.ChangeCounts).Where(static it => it.Second > 0)
            .Select(it => new PlanStep("restore", $"Copy {it.Second} keys of {it.First.File}", () => copy.Write(it.First)))];
        if (copy.Conflicts is { } conflicts && (steps.Count > 0 || copy.Engine.Continues)) steps.Add(conflicts.LastStep);
        if (request.DeleteKeys && survey.Surplus.Count is > 0 and var count)
            steps.Add(new PlanStep("delete", $"Delete {count} keys that the backup lacks", () => copy.Delete(survey)));
        return new Plan(steps) { Question = steps.Count > 0 ? "Do you want to proceed? (type 'yes' to accept): " : null };
    }

    public RestoreResult Conclude(bool areStepsDone)
    {
        (long copiedCount, long deletedCount) = (attempt.Progress.WrittenCount, attempt.Planned?.Deletions.HashCount ?? 0);
        if (!areStepsDone) return ReportPart(_copy!, copiedCount);
        if (attempt.CountEvictions() is > 0 and var evicted) log.Warn($"*** The cluster has evicted {evicted} keys meanwhile.");
        (long changedCount, long sparedCount) = _unplannedCounts;
        if (sparedCount > 0) log.Line($"{sparedCount} matching keys have been created since the plan was shown, and stay.");
        if (changedCount > 0) log.Line($"{changedCount} matching keys have changed since the plan was shown, and stay so.");
        string deletions = deletedCount > 0 ? $", and deleted {deletedCount}" : "";
        _copy!.Conflicts?.Report();
        return attempt.Finish($"Restored {copiedCount} keys from {backup.Path}{deletions}{_copy.Conflicts?.Summary}",
            isEmpty: copiedCount + deletedCount == 0);
    }

    public void Dispose() => _copy?.Dispose();

    private RestoreResult ReportPart(RestoreCopy copy, long copiedCount)
    {
        // The refusal of its plan has said how to go on.
        if (attempt is { Failure: null, Progress.HasBegun: false, WasInterrupted: false }) return new(RestoreOutcome.Refused, 1);
        bool isFull = attempt.Failure is { IsLackOfRoom: true };
        if (isFull) copy.Conflicts?.WarnOfMemory();
        string text = $"{copiedCount} keys have been restored.{(isFull ? $" {copy.MemoryAdvice}." : "")} To finish, run {log.Repetition}.";
        return new(RestoreOutcome.Partial, log.Fail(attempt.Failure?.Kind == FailureKind.WouldEvict ? copy.DeclineEviction(text) : text));
    }

    // Returns whether the keys fit.
    private bool Show(RestoreCopy copy, Survey survey)
    {
        ClusterLog log = attempt.PlanLog;
        (ClusterNode Primary, long Bytes)[] added = [.. copy.Primaries.Zip(survey.AddedBytes).Where(static it => it.Second > 0)];
        IEnumerable<string> patterns = request.Patterns.Select(static pattern => QuotedText.Quote(LosslessUtf8.GetBytes(pattern)));
        log.Line($"Of the keys that match {string.Join(" or ", patterns)}:");
        Line(survey.Missing.Count, survey.Missing.Examples, "are missing in the cluster, and come back");
        Line(survey.Different.Count, survey.Different.Examples, "differ or are too large to compare, and "
            + (request.KeepConflicts ? "are kept in both versions" : "get the value of the backup"));
        log.Line($"  {survey.KeptCount} {(Policy == Policy.OnlyMissing ? "exist" : "are equal")}, and stay");
        Line(survey.Surplus.Count, survey.Surplus.Read().Take(Tally.ExampleCount),
            $"are not in the backup, and {(request.DeleteKeys ? "are deleted" : "stay")}");
        if (survey.ExpiredCount > 0)
            log.Line($"  {survey.ExpiredCount} have expired since the backup, and stay as they are in the cluster");
        log.Line($"That needs about {survey.AddedBytes.Sum() / Megabyte:F1} MB more memory"
            + string.Concat(added.Select(static it => $", {it.Bytes / Megabyte:F1} MB in the shard of {it.Primary.Address}")) + ".");
        log.Report.Results.Add([("missing", survey.Missing.Count), ("differing", survey.Different.Count), ("kept", survey.KeptCount),
            ("not_in_backup", survey.Surplus.Count), ("added_bytes", survey.AddedBytes.Sum()), ("expired", survey.ExpiredCount)]);
        if (!copy.CheckRoom(survey) || attempt.Map.Observe(log) is not { } cluster) return false;
        var memory = new ShardRoom(cluster, request.AllowEviction);
        string[] lacks = [.. added.Select(it => memory.Lack(it.Primary.Id, it.Bytes)).OfType<string>()];
        foreach (string lack in lacks) log.Fail($"{lack}. Nothing was changed. Raise maxmemory, or choose fewer keys.");
        return lacks.Length == 0;

        void Line(long count, IEnumerable<SourceKey> examples, string text) => log.Line($"  {count} {text}"
            + (count == 0 ? "" : $": {examples.ToText()}{(count > Tally.ExampleCount ? ", ..." : "")}"));
    }
}
