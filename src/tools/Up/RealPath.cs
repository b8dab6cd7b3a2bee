using System;
using System.IO;

namespace Hexad.Up;

/// <summary>Compares paths as the file system does: through symbolic links, and on Windows and macOS without regard to case.</summary>
internal static class RealPath
{
    // As many as Linux follows. Links may form a circle.
    private const int MaxLinks = 40;

    /// <summary>Whether two absolute paths lead to the same place.</summary>
    public static bool AreSame(string one, string other) =>
        Of(one).Equals(Of(other), OperatingSystem.IsLinux() ? StringComparison.Ordinal : StringComparison.OrdinalIgnoreCase);

    private static string Of(string path)
    {
        int links = 0;
        return Resolve(path, ref links);
    }

    private static string Resolve(string path, ref int links)
    {
        if (Path.GetDirectoryName(path) is not { Length: > 0 } parent) return path;
        string folder = Resolve(parent, ref links), resolved = Path.GetFullPath(Path.Join(folder, Path.GetFileName(path)));
        return Path.Exists(resolved) && new FileInfo(resolved).LinkTarget is { } target && ++links <= MaxLinks
            ? Resolve(Path.TrimEndingDirectorySeparator(Path.Combine(folder, target)), ref links) : resolved;
    }
}
