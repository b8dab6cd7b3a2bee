using System.Linq;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>The refusals, questions and warnings about keys that the cluster has, or has deleted on purpose.</summary>
internal sealed class RestoreGuards(ClusterRequest request, RestoreSource source, ClusterMap map, ClusterLog log)
{
    /// <summary>Prints the ways on for a cluster that has keys, which a restore without options refuses.</summary>
    public void RefuseKeys(string fact, string time)
    {
        if (source.Replay is null)
        {
            log.Bad($"[ERR] {fact} Nothing was changed. {WaysWithKeys(log)}");
            return;
        }

        // Keys that were written later would make it the data of no time.
        int[] flushed = FlushedDatabases();
        string database = flushed.Length > 0 ? $"{log.Option("database")} {string.Join(',', flushed)} " : "";
        log.Bad($"[ERR] A restore to a time needs a cluster without keys. {fact} Nothing was changed. To bring the missing keys back, "
            + $"add {database}{log.Option(RestoreAdvice.MergeOption(log))}. "
            + $"To choose keys and see what would change, add {log.Option("pattern")} GLOB. "
            + $"To finish an interrupted restore, add neither: give {log.Option("until")} the position that it has printed."
            + (request.BeforeFlush ? $" After another flush, this data is that of{time}." : ""));
    }

    public static string WaysWithKeys(ClusterLog log) =>
        $"Its values may be newer. To keep them, add {log.Option(RestoreAdvice.MergeOption(log))}. "
        + $"After the loss of a shard, also name its slots with {log.Option("only-slots")}, so that other shards do not get deleted "
        + $"keys back. {log.Option("replace")} overwrites the cluster's keys, and so undoes all writes to them since the backup.";

    // Those that were flushed after the restored time, unless databases are chosen.
    private int[] FlushedDatabases()
    {
        if (source.Replay is not { UndoneFlush: null } || source.IsForNewCluster || request.DatabaseOption is not null
            || request.OnlyRegrouped) return [];
        // An empty cluster is to get all the data of that time.
        if (!request.OnlyMissing && map.Masters.All(static master => master.CountKeys() == 0)) return [];
        return source.Time?.FlushesAroundTime?.DatabasesAfter(source.Replay.Stamp) ?? [];
    }

    public bool ConfirmDatabases(DumpLoader loader) => FlushedDatabases() is not [_, ..] flushed
        || (loader.DatabasesOf(source.Dumps) is { } restored && new FlushAdvice(request, log).Confirm(flushed, restored));

    public void WarnOfWhatIsUndone()
    {
        string where = request.OnlySlots is not null ? " in the chosen slots" : log.Commands.HidesSlots() ? "" : " in all slots";
        if (request.Databases is not null) where += $" {(where.Length == 0 ? "in" : "of")} database {request.Databases}";
        string functions = request is { OnlySlots: null, Databases: null } ? ", and to its functions" : "";
        string overwriting = request.Exact ? log.Option("exact") : log.Option("replace");
        if (request.Replace)
            log.Warn($"*** {overwriting} undoes every write since the backup to its keys{where}{functions}.");
        else if (request.OnlyMissing)
            log.Warn($"*** Keys that have been deleted since the backup are missing, too, and come back{where}.");
        if (request is { OnlyMissing: true, KeepConflicts: false } && map.Masters.Any(master => request.CountChosenKeys(master) > 0))
        {
            log.Warn("*** A key that has been written again since, such as a queue, gets none of its old data back. "
                + $"{log.Option(RestoreAdvice.ConflictsOption(log))} keeps both versions.");
        }
    }
}
