using System;
using System.IO;
using System.Linq;
using System.Text;
using System.Threading;
using Hexad.Bucket;

namespace Hexad.Backup;

/// <summary>
/// Verifies a snapshot before older ones are deleted: reads its dumps, and the changes up to its stamp, and compares their checksums. It
/// loads nothing, and needs no disk space. Each method returns the damage, or null.
/// </summary>
internal static class ReadBack
{
    public static string? DamageOf(HistoryFolder folder, HistoryIndex index, HistorySnapshot snapshot)
    {
        HistorySpan span = index.SpanThatRestores(snapshot) ?? throw new DeletedFileException(folder.FolderOf(snapshot));
        try
        {
            _ = folder.Read(span, snapshot.Start, snapshot.Stamp).LongCount();
            return folder.DumpsOf(snapshot).Select(BackupFolder.FaultOf).OfType<string>().FirstOrDefault();
        }
        catch (InvalidDataException e)
        {
            return e.Message;
        }
    }

    /// <summary>For a copy in a bucket. Without a snapshot, it reads the first one, or the dumps of an ordinary backup.</summary>
    /// <exception cref="DownloadException">The bucket fails, so nothing is known.</exception>
    /// <exception cref="DeletedFileException">The copy no longer has the snapshot.</exception>
    public static string? DamageOf(Envelope objects, string id, HistorySnapshot? snapshot, CancellationToken stop)
    {
        BucketCopy copy = BucketCopy.Open(objects, id) ?? throw new DeletedFileException($"{objects.Store.Address}/{id}");
        var files = new StreamedFiles(copy, stop);
        if (copy.Summary.ManifestName != HistoryFolder.IndexName)
        {
            return new BackupFolder(copy.Address, files).Read(out string fault) is not { } dumps ? fault
                : dumps.Select(BackupFolder.FaultOf).OfType<string>().FirstOrDefault();
        }

        var index = HistoryIndex.Parse(copy.Summary.Manifest);
        return DamageOf(new HistoryFolder(copy.Address, files), index, snapshot ?? index.Covering.First().Snapshots[0]);
    }

    /// <summary>Whether an exception of these methods leaves open if there is damage.</summary>
    public static bool IsInconclusive(Exception e) => e is DownloadException or DeletedFileException || HistoryFolder.IsFault(e);

    private sealed class StreamedFiles(BucketCopy copy, CancellationToken stop) : BackupFiles
    {
        public override long? LengthOf(string path) => copy.LengthOf(NameOf(path));

        public override Stream OpenRead(string path) => NameOf(path) == copy.Summary.ManifestName
            ? new MemoryStream(Encoding.UTF8.GetBytes(copy.Summary.Manifest)) : copy.OpenRead(NameOf(path), stop);

        private string NameOf(string path) => path[(copy.Address.Length + 1)..].Replace('\\', '/');
    }
}
