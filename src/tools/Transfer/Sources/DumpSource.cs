using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;
using Hexad.Persistence.Rdb;

namespace Hexad.Transfer;

/// <summary>An RDB file as the source of a transfer, or a directory with one for each shard of a cluster.</summary>
public sealed class DumpSource(string path)
{
    /// <summary>The files, in the order of their names.</summary>
    internal IReadOnlyList<string> Dumps => field ??= List();

    internal bool IsDirectory => Files.FolderExists(path);

    internal KeyGroups Groups => FactsOf(Dumps[0]).KeyGroups;

    /// <summary>Whether the source of an import is meant as a path, and not as the address of a server.</summary>
    public static bool IsPath(string? source) => source is not null && !source.Contains("://", StringComparison.Ordinal)
        && !Endpoint.TryParse(source, out _) && (IsDump(source) || Files.PathExists(source));

    /// <summary>The aux fields of a dump.</summary>
    internal static RdbFacts FactsOf(string dump)
    {
        try
        {
            using Stream file = Files.OpenRead(dump);
            if (!file.CanSeek) throw new ImportException($"{dump} is a pipe, but a dump is read more than once. Save it as a file first.");
            return DumpFacts.Of(dump);
        }
        catch (Exception e) when (HistoryFolder.IsFault(e))
        {
            throw new ImportException(e.Message);
        }
    }

    /// <summary>Reports the number of keys so far now and then. The caller flushes the target.</summary>
    internal void CopyTo(ITransferTarget target, ClusterLog log, Action<long> copied)
    {
        long keyCount = 0;
        var distinct = new DistinctDefinitions(target);
        foreach (string dump in Dumps) keyCount += Copy(dump, distinct, log, count => copied(keyCount + count));
    }

    /// <summary>The same for one of the files; returns its number of keys.</summary>
    internal static long Copy(string dump, ITransferTarget target, ClusterLog log, Action<long> copied)
    {
        try
        {
            using Stream file = Files.OpenRead(dump);
            using var copy = new SnapshotCopy(target);
            var progress = new Progress(log, "bytes", file.Length);
            copy.Run(buffer => buffer[..file.Read(buffer)], log, length =>
            {
                progress.Advance(length);
                copied(copy.KeyCount);
            });
            return copy.KeyCount;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ImportException { Fault: ImportFault.Fatal })
        {
            throw new ImportException($"{dump} cannot be imported. {e.Message}");
        }
    }

    private static bool IsDump(string file) => file.EndsWith(".rdb", StringComparison.OrdinalIgnoreCase);

    private string[] List()
    {
        if (!Files.FolderExists(path)) return [path];
        // Their RDB files lack the later writes.
        if (new HistoryFolder(path).Exists || DumpServer.ManifestIn(path) is not null)
            throw new ImportException($"{path} has a continuous backup or an append-only file. The command restore takes these.");
        string[] dumps = [.. Files.ListFiles(path).Where(IsDump).Order(StringComparer.Ordinal)];
        return dumps.Length > 0 ? dumps : throw new ImportException($"{path} has no file whose name ends with .rdb."
            + (AppendOnlyFiles.In(path) is { } files ? $" It has append-only files at {files}, which the command restore takes." : ""));
    }
}
