using System;
using System.IO;
using System.Linq;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Backup;

/// <summary>
/// Does all of a restore of the latest time but the copying into a cluster. It reads only what that restore reads, so it can run beside
/// nodes. <see cref="HistoryCheck"/> reads everything.
/// </summary>
public sealed class RestoreRehearsal(ClusterLog log)
{
    /// <summary>The id that the backup must have; null for any.</summary>
    public string? RequiredId { get; init; }

    /// <summary>A time that the backup must have reached.</summary>
    public long RequiredUnixMs { get; init; }

    /// <summary>The directory, or the address of the one backup, that <see cref="Run(string, BucketOptions)"/> has read.</summary>
    public string Place { get; private set; } = "";

    /// <summary>What a run that has succeeded could restore.</summary>
    public (long KeyCount, long UnixMs) Restored { get; private set; }

    /// <summary>The same for <c>--json</c>.</summary>
    public static (string, object?)[] ResultOf(long? keyCount, long? unixMs) =>
        [("kind", "check"), ("keys", keyCount), ("unix_ms", unixMs)];

    /// <summary>Takes a directory or the address of a bucket, and returns the exit code.</summary>
    public int Run(string place, BucketOptions options) =>
        S3Store.IsAddress(place) ? BucketFiles.Use(place, options, log, Run) : Run(place, BackupFiles.OnDisk);

    /// <summary>The same; returns null, or the error.</summary>
    public ClusterError? Check(string place, BucketOptions options) => Procedures.Run(log, () => Run(place, options) == 0);

    private int Run(string path, BackupFiles files)
    {
        Place = path;
        var history = new HistoryFolder(path, files);
        try
        {
            history.RequireId(RequiredId);
            using BackupHold hold = history.Hold();
            HistoryIndex index = history.ReadIndex();
            if (index.Covering.LastOrDefault() is not { } latest) return log.Fail($"The backup in {path} covers no time yet.");
            string time = TimeText.Of(latest.Last + 1);
            log.Step($">>> Rehearsing a restore of {time} from {path}");
            long keyCount = Load(history, latest);
            if (latest.Last < RequiredUnixMs) return log.Fail($"{keyCount} keys can be restored, but the backup has nothing after {time}.");
            Restored = (keyCount, latest.Last + 1);
            log.Report.Results.Add(ResultOf(keyCount, Restored.UnixMs));
            log.Good($"[OK] {keyCount} keys of {time} can be restored. Earlier snapshots were not read, and the cluster was not changed.");
            return 0;
        }
        catch (Exception e) when (HistoryFolder.IsFault(e))
        {
            return log.Fail(e.Message);
        }
    }

    // Returns the number of keys.
    private long Load(HistoryFolder history, HistorySpan span)
    {
        using var replay = new Replay(history, span, span.Last, log);
        if (replay.Choose([span.Snapshots.Last(snapshot => snapshot.Stamp <= span.Last)]) is [var fault, ..])
            throw new InvalidDataException(fault);
        if (replay.Covered.Count < Layout.SlotCount) throw new InvalidDataException("The last snapshot does not have all slots.");
        log.Line($"{replay.Fill()} writes follow the last snapshot.");
        long keyCount = 0;
        foreach (BackupDump dump in replay.Dumps)
        {
            using var parts = DumpParts.ToRead(dump, log, isBesideNode: true);
            if (!parts.ForEach((server, node) => !server.Failures.Any() && Count(node)))
                throw new InvalidDataException($"{dump.File} cannot be loaded with all changes after it.");
        }

        return keyCount;

        bool Count(ClusterNode node) => node.Ask(out Reply info, "INFO", "keyspace")
            && InfoText.Databases(info.Text).TrueForAll(database => node.InDatabase(database, () =>
            {
                if (!node.Ask(out Reply size, "DBSIZE")) return false;
                keyCount += size.Integer;
                return true;
            }));
    }
}
