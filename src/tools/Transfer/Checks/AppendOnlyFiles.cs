using System;
using System.IO;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

/// <summary>A server with <c>appendonly yes</c> ignores the dump in its data directory, which may be months old.</summary>
internal static class AppendOnlyFiles
{
    /// <summary>The directory with a manifest, or the single file of Redis 6.2; null if a data directory has neither.</summary>
    public static string? In(string folder)
    {
        try
        {
            return Array.Find(Files.ListVisible(folder), static path => Files.FolderExists(path)
                ? HasManifest(path) : path.EndsWith(".aof", StringComparison.Ordinal) && HasData(path));
        }
        catch (UnauthorizedAccessException)
        {
            // A file can be readable in a directory that is not.
            return null;
        }
    }

    /// <summary>How the data of these files gets into the cluster.</summary>
    public static string Advice(string files, ClusterLog log) => Files.FolderExists(files) && log.Commands.IsOnMachine
        ? $"To load them instead: {log.Commands.MachineFrame.Around($"restore {Invocation.Word(files)}")}"
        : "To get their data, start the server on them, and import from its address or send it SAVE.";

    /// <summary>An operator who names the directory means its server's data, and one who names the dump means just that.</summary>
    public static void CheckBeside(string dump, bool isDirectoryNamed, ClusterLog log, ImportFindings findings)
    {
        if (In(Path.GetDirectoryName(Path.GetFullPath(dump))!) is not { } files) return;
        DateTime written = FilesAt(files).Max(Files.WriteTimeOf);
        // The dump records its time only to the second, and a copy of its file may have a later one.
        bool isStale = written > Files.WriteTimeOf(dump)
            || new DateTimeOffset(written).ToUnixTimeSeconds() > DumpSource.FactsOf(dump).CreatedAtSeconds;
        findings.Add("append-only-files", isStale && isDirectoryNamed ? ImportSeverity.Obstacle : ImportSeverity.Warning,
            $"The append-only files at {files} are not imported, although a server with 'appendonly yes' loads only these. "
            + (isStale ? $"They were written after {dump}. " : $"They are not newer than {dump}. ") + Advice(files, log));
    }

    private static bool HasData(string file)
    {
        try
        {
            return Files.LengthOf(file) > 0;
        }
        catch (IOException)
        {
            // A link may lead nowhere.
            return false;
        }
    }

    private static string[] FilesAt(string path)
    {
        try
        {
            return Files.FolderExists(path) ? Files.ListFiles(path) : [path];
        }
        catch (UnauthorizedAccessException)
        {
            // The directory was written by the last rewrite at least.
            return [path];
        }
    }

    private static bool HasManifest(string folder)
    {
        try
        {
            return DumpServer.ManifestIn(folder) is not null;
        }
        catch (UnauthorizedAccessException)
        {
            // Such as lost+found. The server's own directory has its default name at least.
            return Path.GetFileName(folder) == "appendonlydir";
        }
    }
}
