using System;
using System.IO;
using System.Linq;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>An <see cref="UploadSpool"/> without its writer. Its files continue the copy in its bucket.</summary>
/// <param name="root">Its directory.</param>
/// <param name="options">The address of that bucket, with a login and the key.</param>
/// <param name="log">For warnings.</param>
public sealed class SpoolRest(string root, BucketOptions options, ClusterLog log)
{
    private string RecordFile => Path.Combine(root, "upload.txt");

    /// <summary>As <see cref="HistoryUpload.MakeRoom"/>, for a spool that cannot be uploaded now. It needs no login.</summary>
    public static long? MakeRoom(HistoryFolder folder)
    {
        bool IsExhausted() => folder.Spool?.Measure().IsExhausted == true;
        if (!IsExhausted()) return null;
        using Stream? folderLock = BackupFolder.TryLock(folder.Root);
        if (folderLock is null) return null;
        // The half snapshot of a writer that was killed goes before any history.
        folder.Delete(folder.Draft, DeletionReason.Uncommitted);
        if (!IsExhausted() || HistoryEnds.Shortened(folder, folder.ReadIndex(), stored: null) is null) return null;
        using var writer = new HistoryWriter(folder);
        if (writer.Resume() is not null) return null;
        long? last = null;
        while (IsExhausted() && HistoryEnds.Shortened(folder, writer.Index, stored: null) is { } shorter)
        {
            writer.Shorten(shorter);
            last = shorter.Spans[^1].Last;
        }

        return last;
    }

    /// <summary>Whether these options lead to its copy. They do not if nothing has been uploaded, or to another server.</summary>
    /// <exception cref="IOException">The bucket cannot be asked.</exception>
    public bool FindsCopy()
    {
        Envelope objects = BucketAccess.Open(options.Address!, options, log);
        using IObjectStore store = objects.Store;
        return Files.Exists(RecordFile) && BucketCopy.IdsIn(store).Contains(new UploadRecord(RecordFile).Id);
    }

    /// <summary>Returns once the bucket can restore all that the directory has.</summary>
    /// <exception cref="IOException">It cannot.</exception>
    public void Upload(ChainLink link)
    {
        using Stream folderLock = BackupFolder.TryLock(root) ?? throw new IOException($"{root} is being written.");
        var folder = new HistoryFolder(root, new UploadSpool(root, static () => SpoolRoom.Unlimited));
        var lines = new ServiceLog(log);
        using var duty = new UploadDuty(options.Address!, new ClusterRequest { Command = "backup", Bucket = options }, folder, link, lines);
        duty.CatchUp();
        if (duty.Troubles.FirstOrDefault() is { } trouble) throw new IOException(trouble);
        lines.Print();
        if (folder.ReadIndex().Covering.LastOrDefault()?.Last >= duty.UploadedUntilMs)
            throw new IOException($"{options.Address} lacks the files that it continues.");
    }

    /// <summary>Runs a command on the directory, and downloads what has left it, without writing. Returns the exit code.</summary>
    public int Read(Func<string, BackupFiles, int> command)
    {
        Envelope objects = BucketAccess.Open(options.Address!, options, log);
        using IObjectStore store = objects.Store;
        using IScratchFolder scratch = ScratchFolder.Create();
        try
        {
            BackupFiles files = TryOpenCopy(objects) is { } copy ? new JoinedFiles(root, copy, scratch.Root) : BackupFiles.OnDisk;
            return command(root, files);
        }
        catch (Exception e) when (e is DeletedFileException or DownloadException || HistoryFolder.IsFault(e))
        {
            return log.Fail(e.Message);
        }
    }

    private BucketCopy? TryOpenCopy(Envelope objects)
    {
        try
        {
            return Files.Exists(RecordFile) ? BucketCopy.Open(objects, new UploadRecord(RecordFile).Id) : null;
        }
        catch (Exception e) when (e is IOException or DownloadException)
        {
            log.Warn($"*** {e.Message}\nWithout the bucket, only times after a snapshot that is in {root} can be restored.");
            return null;
        }
    }

    private sealed class JoinedFiles(string root, BucketCopy copy, string downloads) : BackupFiles
    {
        public override long? LengthOf(string path) => base.LengthOf(path) ?? copy.LengthOf(NameOf(path));

        public override string Fetch(string path)
        {
            if (Files.Exists(path)) return path;
            copy.Download(NameOf(path), downloads);
            return Path.Combine(downloads, NameOf(path));
        }

        private string NameOf(string path) => Path.GetRelativePath(root, path).Replace('\\', '/');
    }
}
