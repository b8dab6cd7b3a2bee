using System;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>Prints what a <see cref="KeyRestore"/> has done, and what is left to do.</summary>
internal sealed class KeyRestoreReport(
    ClusterRequest request, RestoreSource source, RestoreAttempt attempt, KeyImport import, ClusterLog log)
{
    // Those that an earlier attempt has written count as restored.
    private long KeptCount => Math.Max(0, import.KeptCount - attempt.Earlier.WrittenCount);

    private string Merging => log.Option(RestoreAdvice.MergeOption(log));

    private string ContinuingOption => request.Exact ? "exact" : request.Replace ? "replace"
        : request.KeepConflicts ? RestoreAdvice.ConflictsOption(log) : RestoreAdvice.MergeOption(log);

    public RestoreResult OfAllSteps(long evicted, bool lacksLibrary, ConflictKeeper? conflicts)
    {
        bool expectsExisting = request.OnlyMissing || request.OnlyRegrouped;
        (string path, long count) = (source.Path, import.KeyCount - import.ParkedCount - (expectsExisting ? KeptCount : 0));
        count += conflicts?.ReturnedCount ?? 0;
        if (!expectsExisting) TransferCommands.WarnOfKeptKeys(KeptCount, log);
        else log.Line($"{KeptCount} keys were in the cluster already, and keep their values.");
        if (conflicts is null && import.DifferingCount > 0) WarnOfDifferences();
        if (request is { OnlyRegrouped: true, OnlyMissing: false } && KeptCount > 0)
            log.Warn("*** If these are keys of an earlier change of the groups, those of them that were deleted since have come back.");
        if (import.ExpiredCount > 0) log.Line($"{import.ExpiredCount} keys have expired since the backup, and are left out.");
        if (import.ParkedCount > 0)
        {
            log.Warn($"*** At that time, keys were moving to other key groups. Not counted: {import.ParkedCount} under temporary names."
                + (request.Chooses(database: 0) ? "" : " To get these under their own names, restore an earlier or a later time."));
        }

        if (request.Databases is not null && import.KeyCount + import.ExpiredCount == 0)
            log.Warn($"*** At that time, the backup has no such key in database {request.Databases}.");
        log.Report.Results.Add([("keys", count), ("expired", import.ExpiredCount)]);
        conflicts?.Report();
        if (evicted > 0)
        {
            log.Bad($"[ERR] Copied {count} keys from {path}, but the cluster has evicted {evicted} keys meanwhile. Raise maxmemory or add "
                + $"shards, and run this command again{(request.KeepConflicts || request.Exact ? "" : $" with {Merging}")}.");
        }

        if (!source.IsComplete) log.Bad($"[ERR] Restored {count} keys from {path}, but this backup lacks the keys of some slots.");
        if (lacksLibrary) log.Bad($"[ERR] Restored {count} keys from {path}, but not all of its function libraries.");
        if (evicted > 0) return new(RestoreOutcome.Partial, 1);
        if (!source.IsComplete || lacksLibrary) return new(RestoreOutcome.Whole, 1);
        return attempt.Finish($"Restored {count} keys from {path}{conflicts?.Summary}", isEmpty: count == 0);
    }

    public RestoreResult OfFailure(long evicted, ConflictKeeper? conflicts)
    {
        bool isFull = import.IsOutOfMemory || conflicts?.IsOutOfMemory == true;
        if (isFull) conflicts?.WarnOfMemory();
        if (import.FoundExisting) ReportExistingKey();
        if (!import.FoundExisting && (import.KeyCount > 0 || isFull)) ReportPart(evicted, isFull);
        else attempt.AdviseAfterLoss();
        // After any other error, it is unknown what has become of the last batch.
        bool isRefused = (import.FoundExisting || import.IsOutOfMemory) && !attempt.WasInterrupted && import.KeyCount == import.KeptCount;
        // An exact restore has deleted keys by then.
        isRefused &= !request.Exact;
        return new(isRefused ? RestoreOutcome.Refused : RestoreOutcome.Partial, 1) { FoundExisting = import.FoundExisting };
    }

    private void ReportExistingKey() =>
        log.Bad($"The cluster has this key already, and its value may be newer. To keep such keys, add {Merging}. "
            + $"After the loss of a shard, also name its slots with {log.Option("only-slots")}, so that other shards do not get deleted "
            + $"keys back. {log.Option("replace")} overwrites such keys, and so undoes all writes to them since the backup.");

    private void ReportPart(long evicted, bool isFull)
    {
        long count = import.KeyCount - import.ParkedCount - KeptCount;
        log.Report.Results.Add([("keys", count)]);
        log.Bad($"[ERR] The restore is partial: {count} keys have arrived"
            + (evicted > 0 ? $", and the cluster has evicted {evicted} keys meanwhile. " : ". ")
            + (isFull ? $"{import.MemoryAdvice}." : "Fix the error above.")
            + $" Then this copies the rest:\n{attempt.Advice.SameKeysWith(ContinuingOption)}{attempt.Advice.PutBack}"
            + (request.WithSettings ? $" {log.Option("with-settings")}" : ""));
    }

    // The file may be the newer one: that of a member which returns after a backup has been restored.
    private void WarnOfDifferences() =>
        log.Warn($"*** {import.DifferingCount} of them may have other values in {source.Path}, such as "
            + $"{string.Join(", ", import.Differing.Select(static key => QuotedText.Quote(key)))}. These values are not restored; "
            + $"{log.Option(RestoreAdvice.ConflictsOption(log))} keeps both. If those are the newer ones, this takes "
            + "them. It overwrites every key and function that it copies, also those that the cluster has changed since:\n"
            + attempt.Advice.SameKeysWith("replace"));
}
