using System.IO;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>A file whose lock ends with its process. <see cref="FileShare.Read"/> is a shared lock, and None an exclusive one.</summary>
internal static class LockFile
{
    private const int MaxAttempts = 20, PauseMs = 10;

    /// <summary>Whether a present lock excludes one of this kind. To find out, it takes that briefly.</summary>
    public static bool Excludes(string file, FileShare share)
    {
        if (!Files.Exists(file)) return false;
        using Stream? free = TryOpen(file, FileMode.Open, share);
        return free is null;
    }

    /// <summary>Null if another lock lasts longer than that of <see cref="Excludes"/>.</summary>
    public static Stream? Acquire(string file, FileMode mode, FileShare share)
    {
        for (int attempt = 0; attempt < MaxAttempts; attempt++, Ambient.Sleep(PauseMs))
            if (TryOpen(file, mode, share) is { } held) return held;
        return null;
    }

    private static Stream? TryOpen(string file, FileMode mode, FileShare share)
    {
        try
        {
            return Files.Open(file, mode, FileAccess.Read, share);
        }
        catch (IOException) when (Files.Exists(file))
        {
            return null;
        }
    }
}
