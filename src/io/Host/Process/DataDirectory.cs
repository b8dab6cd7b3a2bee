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
        string folder = Path.GetFullPath(options.Directory);
        try
        {
            File.Create(Path.Join(folder, Path.GetRandomFileName()), bufferSize: 0, FileOptions.DeleteOnClose).Dispose();
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // On a full disk, it can still serve what it has.
            if (e.HResult == NoSpace) return null;
            return $"Nothing can be saved in {folder}. {e.Message}\nMount a volume there, and give it to the container's user with chown. "
                + "For a server that keeps nothing, add: --save '' --appendonly no";
        }
    }
}
