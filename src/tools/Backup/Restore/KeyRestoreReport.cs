using System;
using Hexad.ClusterTool;
using Hexad.Reconciling;

namespace Hexad.Backup;

/// <summary>Prints what a <see cref="KeyRestore"/> has done, and what is left to do.</summary>
internal sealed class KeyRestoreReport(
    ClusterRequest request, RestoreSource source, RestoreAttempt attempt, RestoreCopy copy, ClusterLog log)
{
    private readonly Counts _counts = copy.Counts;

    // The keys of the backup that the cluster has now, with whatever value.
    private long KeyCount => _counts.Written + _counts.Kept;

    // Those that an earlier attempt has written count as restored, and so do equal ones that need not be overwritten.
    private long KeptCount => request.Replace ? 0 : Math.Max(0, _counts.Kept - attempt.Earlier.WrittenCount);

    private string Merging => log.Option(RestoreAdvice.MergeOption(log));

    private string ContinuingOption => request.Exact ? "exact" : request.Replace ? "replace"
        : request.KeepConflicts ? RestoreAdvice.ConflictsOption(log) : RestoreAdvice.MergeOption(log);

    public RestoreResult OfAllSteps(long evicted, bool lacksLibrary)
    {
        ConflictKeeper? conflicts = copy.Conflicts;
        bool expectsExisting = request.OnlyMissing || request.OnlyRegrouped;
        (string path, long count) = (source.Path, KeyCount - copy.ParkedCount - (expectsExisting ? KeptCount : 0));
        count += conflicts?.ReturnedCount ?? 0;
        if (!expectsExisting) TransferCommands.WarnOfKeptKeys(KeptCount, log);
        else log.Line($"{KeptCount} keys were in the cluster already, and keep their values.");
        if (request.OnlyMissing && conflicts is null && _counts.Different.Count > 0) WarnOfDifferences();
        if (request is { OnlyRegrouped: true, OnlyMissing: false } && KeptCount > 0)
            log.Warn("*** If these are keys of an earlier change of the groups, those of them that were deleted since have come back.");
        if (_counts.Expired > 0) log.Line($"{_counts.Expired} keys have expired since the backup, and are left out.");
        if (copy.ParkedCount > 0)
        {
            log.Warn($"*** At that time, keys were moving to other key groups. Not counted: {copy.ParkedCount} under temporary names."
                + (request.Chooses(database: 0) ? "" : " To get these under their own names, restore an earlier or a later time."));
        }

        if (request.Databases is not null && KeyCount + _counts.Expired == 0)
            log.Warn($"*** At that time, the backup has no such key in database {request.Databases}.");
        log.Report.Results.Add([("keys", count), ("expired", _counts.Expired)]);
        conflicts?.Report();
        bool lacksKeys = evicted > 0 && !request.AllowEviction;
        if (evicted > 0 && request.AllowEviction)
        {
            string fact = $"The cluster has evicted {evicted} keys meanwhile.";
            log.Report.Losses.Add(new Loss(LossCode.TargetEvicts, fact, log.Option("allow-eviction"), IsAccepted: true));
            log.Warn($"*** {fact}");
        }

        if (lacksKeys)
        {
            log.Bad($"[ERR] Copied {count} keys from {path}, but the cluster has evicted {evicted} keys meanwhile. Raise maxmemory or add "
                + $"shards, and run this command again{(request.KeepConflicts || request.Exact ? "" : $" with {Merging}")}.");
        }

        if (!source.IsComplete) log.Bad($"[ERR] Restored {count} keys from {path}, but this backup lacks the keys of some slots.");
        if (lacksLibrary) log.Bad($"[ERR] Restored {count} keys from {path}, but not all of its function libraries.");
        if (lacksKeys) return new(RestoreOutcome.Partial, 1);
        if (!source.IsComplete || lacksLibrary) return new(RestoreOutcome.Whole, 1);
        return attempt.Finish($"Restored {count} keys from {path}{conflicts?.Summary}", isEmpty: count == 0);
    }

    public RestoreResult OfFailure(long evicted)
    {
        (bool isFull, bool foundExisting) = (attempt.Failure is { IsLackOfRoom: true }, attempt.Failure?.Kind == FailureKind.KeyExists);
        if (isFull) copy.Conflicts?.WarnOfMemory();
        if (foundExisting) log.Bad(RestoreGuards.WaysWithKeys(log));
        if (!foundExisting && (KeyCount > 0 || isFull)) ReportPart(evicted, isFull);
        else attempt.AdviseAfterLoss();
        // After any other error, it is unknown what has become of the last batch. An exact restore has deleted keys by then.
        bool isRefused = (foundExisting || isFull) && !attempt.WasInterrupted && _counts.Written == 0 && !request.Exact;
        return new(isRefused ? RestoreOutcome.Refused : RestoreOutcome.Partial, 1) { FoundExisting = foundExisting };
    }

    private void ReportPart(long evicted, bool isFull)
    {
        long count = KeyCount - copy.ParkedCount - KeptCount;
        log.Report.Results.Add([("keys", count)]);
        if (attempt.Failure?.Kind == FailureKind.WouldEvict) log.Note($"*** {copy.DeclineEviction("The rest would evict keys.")}");
        log.Bad($"[ERR] The restore is partial: {count} keys have arrived"
            + (evicted > 0 ? $", and the cluster has evicted {evicted} keys meanwhile. " : ". ")
            + (isFull ? $"{copy.MemoryAdvice}." : "Fix the error above.")
            + $" Then this copies the rest:\n{attempt.Advice.SameKeysWith(ContinuingOption)}{attempt.Advice.PutBack}"
            + (request.AllowEviction ? $" {log.Option("allow-eviction")}" : "")
            + (request.WithSettings ? $" {log.Option("with-settings")}" : ""));
    }

    // The file may be the newer one: that of a member which returns after a backup has been restored.
    private void WarnOfDifferences() =>
        log.Warn($"*** {_counts.Different.Count} of them may have other values in {source.Path}, such as "
            + $"{_counts.Different.Examples.ToText()}. These values are not restored; "
            + $"{log.Option(RestoreAdvice.ConflictsOption(log))} keeps both. If those are the newer ones, this takes "
            + "them. It overwrites every key and function that it copies, also those that the cluster has changed since:\n"
            + attempt.Advice.SameKeysWith("replace"));
}
