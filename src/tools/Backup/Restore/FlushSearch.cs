using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Bucket;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>Finds the flushes for a <see cref="FlushAdvice"/>. It reads the backup at most once, and a failure stops no restore.</summary>
internal sealed class FlushSearch(HistoryFolder history, HistoryIndex index, ClusterLog log)
{
    // The last one may only have made room for the restore.
    private const int CountPerDatabase = 2;

    // The newest first.
    private List<Flush> All => field ??= Search();

    /// <summary>The last ones of each chosen database that can be undone, the oldest first.</summary>
    public List<Flush> LastOf(ClusterRequest request) =>
    [
        .. All.Where(flush => request.Chooses(flush) && index.Find(flush.Stamp - 1) is not null)
            .GroupBy(static flush => flush.Database).SelectMany(static same => same.Take(CountPerDatabase))
            .OrderBy(static flush => flush.Stamp),
    ];

    /// <summary>The databases that were flushed after a stamp; none if all were.</summary>
    public int[] DatabasesAfter(long stamp)
    {
        int?[] databases = [.. All.Where(flush => flush.Stamp > stamp).Select(static flush => flush.Database).Distinct()];
        return Array.Exists(databases, static database => database is null) ? [] : [.. databases.OfType<int>().Order()];
    }

    private List<Flush> Search()
    {
        try
        {
            // Advice is not worth the download of all changes.
            HistorySnapshot[] skipped = [.. index.Spans.SelectMany(static span => span.Snapshots).SkipLast(1)
                .Where(it => history.Storage is BucketFiles bucket && !bucket.HasFlushIndex(history.FolderOf(it)))];
            if (skipped.Length > 0) log.Line($"Older changes have no index of flushes. {log.Option("before-flush")} searches them too.");
            List<Flush> flushes = Flush.Latest(history, index.Without(skipped), int.MaxValue, Report);
            return [.. flushes.DistinctBy(static flush => (flush.Stamp, flush.Database))];
        }
        catch (Exception e) when (HistoryFolder.IsFault(e) || e is DeletedFileException or DownloadException)
        {
            Report(e.Message);
            return [];
        }
    }

    private void Report(string fault) => log.Note($"*** Not all of the backup can be searched for a flush: {fault}");
}
