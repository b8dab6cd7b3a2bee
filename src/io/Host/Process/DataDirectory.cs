using System;
using System.IO;
using Hexad.Options;

namespace Hexad.Host.Process;

/// <summary>Redis starts in a directory that it cannot write. In a container nobody notices that until a restart.</summary>
internal static class DataDirectory
{
    /// <summary>The image's <c>redis-server</c> sets it.</summary>
    private const string Variable = "HEXAD_NEEDS_WRITABLE_DIR";

    private const int NoSpace = 28;

    /// <summary>Null if the server may start.</summary>
    public static string? RefusalOf(NodeOptions options)
    {
        if (Environment.GetEnvironmentVariable(Variable) != "yes" || options is { AppendOnly: false, Save.Rules: [] }) return null;
        string folder = Path.GetFullPath(options.Directory), ofLog = Path.Join(folder, options.AppendDirName);
        return RefusalOf(folder) ?? (options.AppendOnly && Directory.Exists(ofLog) ? RefusalOf(ofLog) : null);
    }

    private static string? RefusalOf(string folder)
    {
        try
        {
            File.Create(Path.Join(folder, Path.GetRandomFileName()), bufferSize: 0, FileOptions.DeleteOnClose).Dispose();
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // On a full disk, it can still serve what it has.
            if (e.HResult == NoSpace) return null;
            return $"Nothing can be saved in {folder}. {e.Message}\nRun the container as the owner of these files, "
                + "or give them to its user with chown -R. For a server that keeps nothing, add: --save '' --appendonly no";
        }
    }
}
