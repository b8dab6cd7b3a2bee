using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>
/// A dump with its changes, of which one part at a time is in memory. Each key is in one part, and the first has the definitions. A small
/// dump is its only part, and so is an append-only file.
/// </summary>
internal sealed class DumpParts : IDisposable
{
    // Files below this share of a part are not even weighed. Compressed bytes expand to at most 88 times their size.
    private const int SmallShare = 128;

    private readonly ClusterLog _log;
    private readonly int _databases;
    private readonly List<BackupDump> _parts;
    private readonly Dictionary<int, PartExtract> _extracts = [];
    private long _limitBytes;
    private IScratchFolder? _folder;

    /// <summary>Divides a dump, for servers that have a number of databases and may take some memory.</summary>
    public DumpParts(BackupDump dump, int databases, long limitBytes, ClusterLog log)
    {
        (_log, _databases, _limitBytes, _parts) = (log, databases, limitBytes, [dump]);
        try
        {
            long partBytes = PartBytes = RestoreMemory.PartBytes(FileBytesOf(dump with { Changes = null }), limitBytes);
            IsSmall = FileBytesOf(dump) <= partBytes / SmallShare;
            if (IsSmall || Files.FolderExists(dump.Fetch())) return;
            _folder = ScratchFolder.Create();
            // The disk may be that of a node, which needs room for the restored keys.
            if (2 * FileBytesOf(dump) is var neededBytes && _folder.FreeBytes < neededBytes)
                throw new IOException($"Less than {HistoryListing.SizeText(neededBytes)} are free there.");
            using var changes = new ChangeDivision(log);
            _parts = new DumpDivision(_folder.Root, partBytes, changes).Run(dump);
        }
        catch (Exception e) when (HistoryFolder.IsFault(e) || e is ImportException)
        {
            log.Warn($"*** {dump.File} is loaded whole, since it cannot be split into parts in TMPDIR: {e.Message}");
        }

        if (_parts.Count == 1) Dispose();
    }

    public int Count => _parts.Count;

    /// <summary>The size for which it was divided. The same dump then has the same parts.</summary>
    public long PartBytes { get; }

    /// <summary>Whether its files are so short that it needs no trial.</summary>
    public bool IsSmall { get; }

    /// <summary>Whether a part has needed more memory than it may take.</summary>
    public bool IsTooLarge { get; private set; }

    /// <summary>The parts for a command that only reads them.</summary>
    public static DumpParts ToRead(BackupDump dump, ClusterLog log, bool isBesideNode = false) =>
        new(dump, dump.Options is null ? DumpServer.MaxDatabases : 1, RestoreMemory.LimitBytes(isBesideNode), log);

    public static long FileBytesOf(BackupDump dump)
    {
        string path = dump.Fetch();
        string[] files = Files.FolderExists(path) ? Files.ListFiles(path) : [path];
        return files.Sum(LengthOf) + (dump.Changes is null ? 0 : LengthOf(dump.Changes));

        // Also through a symbolic link.
        static long LengthOf(string file)
        {
            using Stream stream = Files.OpenRead(file);
            return stream.Length;
        }
    }

    /// <summary>Loads one part after the other for an action, always in the same order; false after an error, which is printed.</summary>
    public bool ForEach(Func<DumpServer, ClusterNode, bool> action) => ForEach(static _ => true, (_, server, node) => action(server, node));

    /// <summary>The same for some of the parts, with their numbers.</summary>
    public bool ForEach(Func<int, bool> isWanted, Func<int, DumpServer, ClusterNode, bool> action)
    {
        foreach ((int index, BackupDump part) in _parts.Index().Where(it => isWanted(it.Index)).ToList())
        {
            if (Count > 1) RestoreMemory.FreeGarbage(PartBytes);
            using DumpServer? server = DumpServer.Load(part, _databases, _log, out ClusterNode? node, bytes => Admits(part, bytes));
            using (node)
            {
                if (server is null || !action(index, server, node!)) return false;
            }
        }

        // A later pass must not fail halfway because it sees a peak that this one has missed.
        _limitBytes = long.MaxValue;
        return true;
    }

    /// <summary>Null if the server of that part has its keys.</summary>
    public PartExtract? ExtractOf(int index) => _extracts.GetValueOrDefault(index);

    /// <summary>Lets a function fill an extract of a loaded part. After true, that has the keys, and the part's files are empty.</summary>
    public void Extract(int index, Func<PartExtract, bool> tryFill)
    {
        if (_folder is null || index == KeyPartition.Definitions) return;
        (BackupDump part, var extract) = (_parts[index], new PartExtract(Path.Combine(_folder.Root, $"{index}")));
        string empty = Path.Combine(_folder.Root, $"{index}.empty.rdb");
        try
        {
            if (!tryFill(extract)) return;
            Files.WriteAllBytes(empty, DumpServer.EmptyDump);
            (_parts[index], _extracts[index]) = (part with { PartFile = empty, Changes = null }, extract);
            Files.Delete(part.Fetch());
            if (part.Changes is not null) Files.Delete(part.Changes);
        }
        catch (IOException e)
        {
            _log.Warn($"*** A part of {part.File} is loaded again later, since its keys cannot be stored in TMPDIR: {e.Message}");
        }
        finally
        {
            if (!_extracts.ContainsKey(index)) extract.Delete();
        }
    }

    public void KeepOnlyDefinitions() => _parts.RemoveRange(1, _parts.Count - 1);

    public void Dispose()
    {
        _folder?.Dispose();
        _folder = null;
    }

    private bool Admits(BackupDump part, long usedBytes)
    {
        if (usedBytes <= _limitBytes) return true;
        IsTooLarge = true;
        _log.Bad($"[ERR] {part.File} has keys that must be loaded together, and need more than the {HistoryListing.SizeText(_limitBytes)} "
            + $"of memory that this machine can spare. {RestoreMemory.LimitVariable} sets another limit.");
        return false;
    }
}
