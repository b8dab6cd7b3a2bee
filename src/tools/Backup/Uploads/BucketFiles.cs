using System;
using System.Collections.Generic;
using System.IO;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>The files of a backup in a bucket. Their paths begin with its address, and each is downloaded when it is first read.</summary>
public sealed class BucketFiles : BackupFiles
{
    private readonly BackupChain _chain;
    private readonly string _directory;
    private readonly Dictionary<BucketCopy, FlushIndex> _flushes = [];

    /// <summary>Takes an empty directory for the downloads.</summary>
    public BucketFiles(BackupChain chain, string directory)
    {
        (_chain, _directory) = (chain, directory);
        Files.WriteAllText(Path.Combine(directory, chain.Last.Summary.ManifestName), chain.Manifest);
    }

    /// <inheritdoc cref="BackupChain.WarningOfRegions"/>
    internal string? WarningOfRegions { get; private init; }

    /// <summary>Names the backups of other clusters in the same prefix; null if there are none.</summary>
    internal string? NoteOfOthers => _chain.Others.Count == 0 ? null
        : "The prefix has other backups, which only their own clusters prune. To restore from one, give its address:\n  "
            + string.Join("\n  ", _chain.Others);

    /// <summary>Runs a command on the backup at an address, and returns its exit code.</summary>
    public static int Use(string address, BucketOptions options, ClusterLog log, Func<string, BackupFiles, int> command)
    {
        try
        {
            (string prefix, string? id) = BucketCopy.Split(address);
            Envelope objects = BucketAccess.Open(prefix, options, log);
            using IObjectStore store = objects.Store;
            var chain = BackupChain.Find(objects, id, options.Chain, text => log.Warn($"*** {text}"), options.CommandFor);
            string? warning = chain.WarningOfRegions(objects, isOwn: options.Chain is not null);
            if (warning is not null) log.Warn($"*** {warning}");
            using IScratchFolder scratch = ScratchFolder.Create();
            return command(chain.Last.Address, new BucketFiles(chain, scratch.Root) { WarningOfRegions = warning });
        }
        catch (DeletedFileException e)
        {
            return log.Fail($"{e.Message} A running backup does that with old files. Run the command again. If this recurs, raise the "
                + "backup's max-age.");
        }
        catch (Exception e) when (e is DownloadException || HistoryFolder.IsFault(e))
        {
            return log.Fail(e.Message);
        }
    }

    public override long? LengthOf(string path)
    {
        (BucketCopy copy, string name) = Locate(path);
        return copy.LengthOf(name) ?? base.LengthOf(Path.Combine(FolderOf(copy), name));
    }

    public override string Fetch(string path)
    {
        (BucketCopy copy, string name) = Locate(path);
        copy.Download(name, FolderOf(copy));
        return Path.Combine(FolderOf(copy), name);
    }

    /// <inheritdoc cref="BucketCopy.ForgetLostFiles"/>
    internal void ForgetLostFiles() => _chain.ForgetLostFiles();

    /// <summary>Whether the writer of a file has kept a <see cref="FlushIndex"/>. Release 0.6.0 has not.</summary>
    internal bool HasFlushIndex(string path) => Locate(path) is ({ Summary.Flushes: not null }, _);

    /// <inheritdoc cref="FlushIndex.PartsIn"/>
    internal List<Flush>? FlushesIn(string segment)
    {
        (BucketCopy copy, string name) = Locate(segment);
        if (!_flushes.TryGetValue(copy, out FlushIndex? index))
            _flushes[copy] = index = new FlushIndex(copy.Summary.Flushes, HistoryIndex.Parse(copy.Summary.Manifest));
        return index.PartsIn(HistoryFolder.NumberOf(name));
    }

    private string FolderOf(BucketCopy copy) => copy == _chain.Last ? _directory : Path.Combine(_directory, copy.Id);

    private (BucketCopy, string) Locate(string path) => _chain.Locate(path[(_chain.Last.Address.Length + 1)..].Replace('\\', '/'));
}
