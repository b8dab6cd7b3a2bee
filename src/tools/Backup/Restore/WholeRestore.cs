using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>The data with which a new cluster begins. It stays the same while the backup goes on.</summary>
/// <param name="Place">A directory, or the address of one backup in a bucket.</param>
/// <param name="Position">The value for <c>until</c>; null for a backup of one time.</param>
public sealed record ChosenBackup(string Place, string? Position);

/// <summary>A point, with the newest users and options of the whole backup, if it has any, and the time when they were saved.</summary>
public sealed record InspectedBackup(ChosenBackup Point, byte[]? Settings, long SettingsUnixMs)
{
    /// <summary>The time of the data; null for a backup of one time.</summary>
    public long? DataUnixMs { get; init; }
}

/// <summary>A restore that is chosen before its cluster exists, and gives that exactly the key groups of the backup.</summary>
public sealed class WholeRestore(ClusterRequest request, ClusterLog log)
{
    /// <summary>Reads no dump, unless the choice of the time needs one. Null after an error, which is printed.</summary>
    public InspectedBackup? Observe(string place)
    {
        InspectedBackup? observation = null;
        Use(place, (path, files) =>
        {
            observation = Observe(path, files);
            return 0;
        });
        return observation;
    }

    /// <summary>Returns null, or the error.</summary>
    public ClusterError? Run(Endpoint node, ChosenBackup point) => Procedures.Run(log, () => Use(point.Place, (path, files) =>
        new RestoreCommand(request with { Until = point.Position }, log) { Storage = files, IsForNewCluster = true }
            .Run(node, path)) == 0);

    // A snapshot can need an older key than the index. Without this, that would show only after all machines have joined.
    private static void RequireManifest(HistoryFolder history, IEnumerable<HistorySnapshot> snapshots)
    {
        List<string> faults = [];
        foreach (HistorySnapshot snapshot in snapshots.Reverse())
        {
            try
            {
                history.DumpsOf(snapshot);
                return;
            }
            catch (InvalidDataException e)
            {
                faults.Add(e.Message);
            }
        }

        throw new InvalidDataException(string.Join('\n', faults));
    }

    private int Use(string place, Func<string, BackupFiles, int> command)
    {
        try
        {
            return S3Store.IsAddress(place) ? BucketFiles.Use(place, request.Bucket, log, command) : command(place, BackupFiles.OnDisk);
        }
        catch (Exception e) when (HistoryFolder.IsFault(e))
        {
            return log.Fail(e.Message);
        }
    }

    private InspectedBackup Observe(string path, BackupFiles files)
    {
        var history = new HistoryFolder(path, files);
        if (!history.Exists && request is { Until: null, BeforeFlush: false })
        {
            List<BackupDump> dumps = new BackupFolder(path, files).Read(out string fault) ?? throw new InvalidDataException(fault);
            return new InspectedBackup(new ChosenBackup(path, null), dumps.FirstOrDefault()?.Settings, 0);
        }

        var time = new RestoreTime(request, log, history, cluster: null);
        (HistoryIndex index, HistorySpan span, ReplayEnd point) = time.Find();
        RequireManifest(history, span.Snapshots.Where(snapshot => snapshot.Stamp <= point.Stamp));
        string LaterRestore(string options) => log.Commands.Restore("", $"{Invocation.Word(path)} {options}");
        if (time.FlushesBeforeLatest is { } flushes)
            foreach (string warning in new FlushAdvice(request, log).OfLast(flushes, LaterRestore)) log.Warn(warning);
        SettingsRecord? newest = NewestSettings(history, index);
        return new InspectedBackup(new ChosenBackup(path, $"{point.Position}"), newest?.Settings, newest?.UnixMs ?? 0)
        {
            DataUnixMs = point.Stamp,
        };
    }

    // Damage at the end of a backup must not keep an earlier time from being restored.
    private SettingsRecord? NewestSettings(HistoryFolder history, HistoryIndex index)
    {
        try
        {
            return SettingsRecord.Newest(history, index);
        }
        catch (InvalidDataException e)
        {
            log.Warn($"*** The last users and options of the history cannot be read: {e.Message}");
            return null;
        }
    }
}
