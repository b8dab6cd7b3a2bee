using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>Uploads an ordinary backup under a new id.</summary>
internal static class OrdinaryUpload
{
    /// <summary>Takes the backup, uploads it if the request says so, and returns the exit code.</summary>
    public static int Run(ClusterRequest request, ClusterLog log, string folder, string cluster, Func<int> takeBackup)
    {
        if (request.Bucket.Address is not { } address) return takeBackup();
        long? ageMs = request.MaxAge is null ? null : TimeText.DurationMsOf(request.MaxAge);
        if (request.MaxAge is not null && ageMs is null) return log.Fail($"'{request.MaxAge}' is no age such as 36h or 30d.");
        try
        {
            Envelope objects = BucketAccess.Open(address, request.Bucket, log);
            using IObjectStore store = objects.Store;
            long takenMs = Ambient.UnixMs;
            int exitCode = takeBackup();
            if (exitCode != 0 || request.DryRun) return exitCode;
            var upload = new Upload(objects, folder, new UploadRecord(null), text => log.Warn($"*** {text}"));
            log.Step($">>> Uploading it to {upload.Address}");
            Send(upload, new BackupFolder(folder), takenMs, cluster);
            if (ageMs is { } age) DeleteOthers(upload, objects, age, log);
            log.Good($"[OK] The bucket has the backup: {upload.Address}");
            log.Report.Results.Add([("uploaded", upload.Address)]);
            return 0;
        }
        catch (Exception e) when (HistoryFolder.IsFault(e))
        {
            return log.Fail($"The backup has not been uploaded. {e.Message}");
        }
    }

    private static void DeleteOthers(Upload upload, Envelope objects, long ageMs, ClusterLog log)
    {
        Dictionary<string, bool> results = [];
        upload.DeleteOthers(ageMs, id => results.TryGetValue(id, out bool isWhole) ? isWhole : results[id] = Verify(objects, id, log));
    }

    private static bool Verify(Envelope objects, string id, ClusterLog log)
    {
        string? fault;
        try
        {
            fault = ReadBack.DamageOf(objects, id, snapshot: null, CancellationToken.None);
        }
        catch (Exception e) when (ReadBack.IsInconclusive(e))
        {
            fault = e.Message;
        }

        if (fault is not null) log.Warn($"*** {objects.Store.Address}/{id} cannot be read back, so it replaces no older backup: {fault}");
        return fault is null;
    }

    private static void Send(Upload upload, BackupFolder backup, long takenMs, string cluster)
    {
        List<BackupDump> dumps = backup.Read(out string fault) ?? throw new InvalidDataException(fault);
        LocalFile[] files = [.. dumps.Select(static dump => dump.File)
            .Select(static file => new LocalFile(Path.GetFileName(file), Files.LengthOf(file), Compression.Brotli))];
        upload.Prepare(takenMs);
        foreach (LocalFile file in files) upload.Send(file);
        (string name, string text) = (Path.GetFileName(backup.Manifest), Files.ReadAllText(backup.Manifest));
        upload.Publish(new BackupSummary(name, text, takenMs, takenMs, dumps.Sum(static dump => dump.Keys), cluster), files, []);
    }
}
